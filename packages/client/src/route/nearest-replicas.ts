// Chooses the replica for a stale read. Prefers the lowest recent latency, and avoids replicas that have just failed.
import type { GroupId } from '@quorate/protocol'
import { REPLICA_LATENCY_TTL_MS, REPLICA_RETRY_MS, REPLICA_LATENCY_SMOOTHING } from '../limits.ts'
import type { Topology } from './topology.ts'

/** The measured latency of one node. */
interface ReplicaLatency {
  /** The smoothed round-trip time in ms; null if it has not been measured since the last failure. */
  readonly roundTripMs: number | null
  readonly lastContactAt: number
  readonly failedAt: number
}

/** Never modifies the topology, because any replica may answer a stale read, so an answer reveals nothing about the leader. */
export class NearestReplicas {
  readonly #topology: Topology
  readonly #latencies = new Map<string, ReplicaLatency>()

  constructor(topology: Topology) {
    this.#topology = topology
  }

  /**
   * Returns the next address to try, skipping the addresses in `tried`. Once all have been tried, clears the set and starts over. Returns
   * null if the map lists no replica.
   */
  addressFor(group: GroupId, tried: Set<string>, now: number): string | null {
    const addresses = this.#topology.replicasOf(group)
    const { length } = addresses
    // Rotate by group, so that different groups start at different replicas while no latencies are known.
    const rotated = addresses.map((_, at) => addresses[(at + group) % length] ?? '')
    let candidates = rotated.filter((address) => !tried.has(address))
    if (candidates.length === 0) {
      tried.clear()
      candidates = rotated
    }
    // After a refusal, try the leader next, because its data is never too old for the read.
    const leader = this.#topology.leaderOf(group)
    if (tried.size > 0 && leader !== null && candidates.includes(leader)) return leader
    const [nearest] = candidates.toSorted((one, other) => this.#costOf(one, now) - this.#costOf(other, now))
    return nearest ?? null
  }

  answered(address: string, roundTripMs: number, now: number): void {
    const before = this.#roundTripMs(address, now) ?? roundTripMs
    this.#latencies.set(address, {
      roundTripMs: before + REPLICA_LATENCY_SMOOTHING * (roundTripMs - before),
      lastContactAt: now,
      failedAt: -Infinity,
    })
  }

  /** Records that the node refused a read, was unreachable, or did not answer in time. */
  failed(address: string, now: number): void {
    this.#latencies.set(address, { roundTripMs: null, lastContactAt: -Infinity, failedAt: now })
  }

  /** Returns the sort key of a replica. An unmeasured replica costs 0 and sorts first, because it would otherwise never be measured. */
  #costOf(address: string, now: number): number {
    const failedAt = this.#latencies.get(address)?.failedAt ?? -Infinity
    if (now - failedAt < REPLICA_RETRY_MS) return Number.MAX_VALUE
    return this.#roundTripMs(address, now) ?? 0
  }

  #roundTripMs(address: string, now: number): number | null {
    const known = this.#latencies.get(address)
    return known === undefined || now - known.lastContactAt > REPLICA_LATENCY_TTL_MS
      ? null
      : known.roundTripMs
  }
}
