// Compares the state hashes of a group's replicas at the same index. A replica that differs from a majority is quarantined (rule 21).
import type { ReplicaHost } from './host.ts'
import type { Replica } from './replica.ts'

/** Number of hashes kept per replica. A replica that lags by up to this many hashes can still be compared. */
const HASHES_MAX = 8

export class StateHashes {
  readonly #host: ReplicaHost
  readonly #replica: Replica
  /**
   * Hashes by replica and index, oldest first. Each replica has its own map, so a replica that sends bogus indexes evicts only its own
   * hashes.
   */
  readonly #hashes = new Map<number, Map<number, string>>()

  constructor(host: ReplicaHost, replica: Replica) {
    this.#host = host
    this.#replica = replica
  }

  /** Sends this replica's state hash at `index` to all other members, and compares it with their hashes. */
  publish(index: number, hash: string): void {
    const { group, incarnation, raft } = this.#replica
    const { voters, outgoing, learners } = raft.configuration
    for (const peer of new Set([...voters, ...outgoing, ...learners]))
      if (peer !== incarnation)
        this.#host.peers.send(this.#host.map.nodeOf(group, peer), {
          type: 'stateHash',
          group,
          from: incarnation,
          index,
          hash,
        })
    this.record(incarnation, index, hash)
  }

  record(replica: number, index: number, hash: string): void {
    let hashes = this.#hashes.get(replica)
    if (hashes === undefined) {
      this.#forgetFormerReplicas()
      hashes = new Map()
      this.#hashes.set(replica, hashes)
    }
    hashes.set(index, hash)
    for (const oldest of hashes.keys()) if (hashes.size > HASHES_MAX) hashes.delete(oldest)
    this.#compare(index)
  }

  /** Incarnations are never reused, so each change of members would otherwise leave hashes behind. */
  #forgetFormerReplicas(): void {
    for (const replica of this.#hashes.keys())
      if (this.#host.map.nodeOf(this.#replica.group, replica) === null) this.#hashes.delete(replica)
  }

  #compare(index: number): void {
    const own = this.#hashes.get(this.#replica.incarnation)?.get(index)
    if (own === undefined || this.#replica.condition !== 'live') return
    const { voters } = this.#replica.raft.configuration
    const votes = new Map<string, number>()
    for (const voter of voters) {
      const hash = this.#hashes.get(voter)?.get(index)
      if (hash !== undefined) votes.set(hash, (votes.get(hash) ?? 0) + 1)
    }
    for (const [hash, count] of votes)
      if (hash !== own && count * 2 > voters.length) {
        const reason = `state at index ${index} is ${own}, a majority has ${hash}`
        this.#host.flight.recordStateMachineFailure(this.#replica, reason)
        return this.#replica.quarantine(reason)
      }
    // If all voters have reported and no majority agrees, the correct state cannot be determined, so every replica stops.
    const reportedCount = [...votes.values()].reduce((sum, count) => sum + count, 0)
    if (
      votes.size > 1 &&
      reportedCount === voters.length &&
      ![...votes.values()].some((count) => count * 2 > voters.length)
    )
      this.#replica.stopApplying(new Error(`states at index ${index} differ and no majority agrees`))
  }
}
