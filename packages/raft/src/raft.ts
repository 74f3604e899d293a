import type { Configuration, ReplicaId } from './configuration.ts'
import type { Effects, Role } from './effects.ts'
import type { RaftImage } from './image.ts'
import type { Input } from './input.ts'
import type { RaftLimits } from './limits.ts'
import type { Recovered } from './recovered.ts'

export interface RaftOptions {
  readonly self: ReplicaId
  readonly recovered: Recovered
  /**
   * The monotonic time of the process start, in ms. The replica neither votes nor campaigns for the maximum election timeout after this
   * time (docs/internals/time.md, "Leases"), unless it is the sole voter or the target of a transfer.
   */
  readonly startedAt: number
  /**
   * Names the voter that should win the first election of a new group, and the monotonic time at which this replica was created. That voter
   * campaigns at once, and the others after an election timeout from that time. Only timing depends on it, so hosts may disagree.
   */
  readonly firstElection?: { readonly candidate: ReplicaId; readonly at: number } | undefined
  readonly draw: number
  readonly limits?: Partial<RaftLimits>
}

/**
 * The Raft core of one replica. It is deterministic: the same inputs produce the same effects. `step` throws `InvariantViolation` if an
 * invariant is violated.
 */
export interface Raft {
  readonly self: ReplicaId
  readonly role: Role
  readonly currentTerm: number
  readonly leader: ReplicaId | null
  readonly commitIndex: number
  readonly lastIndex: number
  /** The newest configuration in the log, committed or not. */
  readonly configuration: Configuration
  /** The log index of the entry that holds `configuration`. */
  readonly configurationIndex: number
  /** Returns the configuration in effect at `index`, with the index of its entry. `index` must not be compacted. */
  configurationAt(index: number): { readonly index: number; readonly configuration: Configuration }
  /** Term of the entry at `index`, null outside the log. */
  termAt(index: number): number | null
  /** The last index that is durable on this replica. */
  readonly durableIndex: number
  /** The latest term that is durable on this replica. A heartbeat answer may confirm only a durable term. */
  readonly durableTerm: number
  /** Returns the last index known to be durable at `peer`. Returns null if this replica is not the leader, or `peer` is not a member. */
  matchIndexOf(peer: ReplicaId): number | null
  /** On a leader: true once an entry of its term is committed. */
  readonly servesReads: boolean
  /**
   * Returns the send time (monotonic, in ms) of the newest heartbeat that a quorum has confirmed. Stale reads derive `confirmedAge` from
   * it. The leader confirms itself at `now`, and a joint configuration needs both majorities.
   *
   * Returns null if this replica is not the leader, has not committed an entry of its term, or has no confirmation yet.
   */
  confirmedSentAt(now: number): number | null
  /**
   * Returns the time (monotonic, in ms) until which no other leader can be elected: `confirmedSentAt` plus a quarter of the minimum
   * election timeout (dissertation 6.4.1). Returns 0 if this replica:
   * - is not the leader, or is not a voter,
   * - has not yet committed an entry of its term, or
   * - has started a leadership transfer in this term.
   *
   * Call this for each read, and do not cache the result. The host must account for stalls and clock drift, and wait until the commit index
   * is applied.
   */
  leaseUntil(now: number): number
  /** The number of reads that are waiting for a read round to be confirmed. While it is 0, the host may delay `confirmed` inputs. */
  readonly readsWaiting: number
  /**
   * Returns the time (monotonic, in ms) of the next election, retry or transfer timeout, assuming that heartbeats keep arriving. Returns
   * Infinity if there is none. Earlier ticks change nothing. The result is valid until the next step.
   *
   * A host that delays `confirmed` inputs must pass `confirmedAt`, which returns when a peer's latest confirmation arrived. The leader
   * needs this because it retries appends sooner for a responsive peer.
   */
  nextTickAt(confirmedAt?: (peer: ReplicaId) => number): number
  /**
   * The time (monotonic, in ms) at which a follower gives up on its leader, or a leader steps down, unless a `heartbeat` or `confirmed`
   * input arrives first. Infinity if there is no leader.
   *
   * The host may safely buffer these two inputs. It must deliver them before any other input, with `now` set to their arrival times.
   */
  readonly silentAt: number
  /** Returns a copy of all state that later steps depend on. `raftFromImage` resumes from it. */
  image(): RaftImage
  /** Returns false if the leader would drop a proposal of this size because too many bytes are uncommitted. */
  hasCapacityFor(bytes: number): boolean
  step(input: Input): Effects
}
