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
   * Monotonic ms of the process start. For the longest election timeout after it this replica neither votes nor campaigns
   * (docs/internals/time.md, "Leases"), unless it is the sole voter or target of a transfer.
   */
  readonly startedAt: number
  readonly draw: number
  readonly limits?: Partial<RaftLimits>
}

/**
 * The consensus of one replica. Deterministic: the same inputs give the same effects. `step` throws `InvariantViolation` if an invariant
 * breaks.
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
  /** Index of that configuration's entry. */
  readonly configurationIndex: number
  /** The configuration in force at `index`, which is not compacted, and the index of its entry. */
  configurationAt(index: number): { readonly index: number; readonly configuration: Configuration }
  /** Term of the entry at `index`, null outside the log. */
  termAt(index: number): number | null
  /** The last index durable here. */
  readonly durableIndex: number
  /** The last term that is durable here; the answer to a heartbeat confirms only a durable term. */
  readonly durableTerm: number
  /** On a leader: the last index known to be durable at `peer`. Null on others, and for a replica that is no member. */
  matchIndexOf(peer: ReplicaId): number | null
  /** On a leader: true once an entry of its term is committed. */
  readonly servesReads: boolean
  /**
   * On a leader: the send time, in monotonic ms of this host, of the newest heartbeat that a quorum (of both halves of a joint
   * configuration) has confirmed. `now` is the present, at which the leader confirms itself. `now` less the result is the `confirmedAge`
   * of stale reads. Null on others, before an entry of the term is committed, and before any confirmation.
   */
  confirmedSentAt(now: number): number | null
  /**
   * On a leader: until when, in monotonic ms of this host, nobody else can be elected. That is `confirmedSentAt` and a quarter of the
   * shortest election timeout (dissertation 6.4.1). 0 without a lease: on others, before an entry of the term is committed, once a
   * transfer began in the term, and on a leader that is no voter. To be asked at the moment of the read, not remembered. The host has to
   * take account of stalls and drifting clocks, and to wait for `applied`.
   */
  leaseUntil(now: number): number
  /** The number of reads that wait for a round to be confirmed. Without any, the input `confirmed` is not urgent. */
  readonly readsWaiting: number
  /**
   * Monotonic ms of the earliest tick that can have an effect whatever is heard until then (an election, a retry, the end of a transfer);
   * Infinity if none can. Valid until the next step; an earlier tick changes nothing. A host that steps `confirmed` late tells with
   * `confirmedAt` when it last heard one from a peer, as a peer that answers is asked again sooner than a silent one.
   */
  nextTickAt(confirmedAt?: (peer: ReplicaId) => number): number
  /**
   * Monotonic ms from which a tick gives up the known leader, or the own leadership, unless `heartbeat` or `confirmed` is heard
   * meanwhile; Infinity without either. A host may step what it heard meanwhile late, if it does so before any other input and with the
   * `now` at which each came: the result is the same.
   */
  readonly silentAt: number
  /** A copy of everything that later steps depend on: `raftFromImage` goes on from it. */
  image(): RaftImage
  /** On a leader: false if it would drop a proposal of so many bytes now, as too much waits to be committed. */
  hasCapacityFor(bytes: number): boolean
  step(input: Input): Effects
}
