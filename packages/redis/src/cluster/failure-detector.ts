// Notices that this node is cut off, or that another node has failed (docs/internals/redis-port.md, "Failure detection").
import { type ClusterContact, type ClusterMember, ErrorReply } from '@quorate/protocol'

export const CHECK_MS = 250
/** A node that has reached no leader for five seconds is isolated. An election takes about one. */
const ISOLATION_CHECKS = 5_000 / CHECK_MS
/** A peer has failed after seven seconds. If it is only cut off, it knows that by then, and no longer names itself to Sentinel clients. */
const FAILURE_CHECKS = 7_000 / CHECK_MS

const ISOLATION_REASON = 'this node has reached the leader of no shard for 5 seconds; use another node'
export const isolated: ErrorReply = new ErrorReply(`CLUSTERDOWN ${ISOLATION_REASON}`)
/** Stands for `isolated` where a retry by the client could repeat a write. */
export const isolatedFailure: ErrorReply = new ErrorReply(
  `ERR NO_LEADER: ${ISOLATION_REASON}; nothing was done`,
)

export interface FailureListener {
  /** Called once when the node becomes isolated, and once when it reaches a leader again. */
  isolationChanged(isIsolated: boolean): void
  /** Called once for each failure of a peer. */
  peerFailed(peer: ClusterMember, own: ClusterMember): void
}

/** It counts checks instead of reading a clock, so a process that was paused first gets the time to hear from its peers. */
export class FailureDetector {
  readonly #contact: ClusterContact
  readonly #listener: FailureListener
  /** The number of consecutive checks that have found no leader. */
  #leaderless = 0
  /** The same for each peer that has been active, by its name. A peer that was down from the start has no clients to move. */
  #silent = new Map<string, number>()

  constructor(contact: ClusterContact, listener: FailureListener) {
    this.#contact = contact
    this.#listener = listener
  }

  /** Ends as soon as the node reaches a leader, so that a node whose `/readyz` passes never fails a PING. */
  get isIsolated(): boolean {
    return this.#leaderless >= ISOLATION_CHECKS && !this.#contact.reachesLeader()
  }

  /** The owner calls this every `CHECK_MS`. */
  check(): void {
    const wasIsolated = this.#leaderless >= ISOLATION_CHECKS
    this.#leaderless = this.#contact.reachesLeader() ? 0 : this.#leaderless + 1
    const isIsolated = this.#leaderless >= ISOLATION_CHECKS
    if (isIsolated !== wasIsolated) this.#listener.isolationChanged(isIsolated)
    // An isolated node cannot tell which of its peers have failed, and must not draw their clients to itself.
    if (isIsolated) this.#silent.clear()
    else this.#checkPeers()
  }

  #checkPeers(): void {
    const members = this.#contact.members()
    const own = members.find(({ isOwn }) => isOwn)
    const before = this.#silent
    this.#silent = new Map()
    for (const peer of members) {
      const checks = peer.isActive ? 0 : before.get(peer.name)
      if (checks === undefined || own === undefined) continue
      if (checks < FAILURE_CHECKS) this.#silent.set(peer.name, checks + 1)
      else this.#listener.peerFailed(peer, own)
    }
  }
}
