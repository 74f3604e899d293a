import type { Configuration, ReplicaId } from './configuration.ts'
import type { Message } from './message.ts'

/** Every input carries the current time and a random number, so the core needs no clock or random generator. */
export interface InputContext {
  /** The host's monotonic time, in ms. */
  readonly now: number
  /** Uniform in [0, 1); fresh for every input. */
  readonly draw: number
}

export type Input = InputContext &
  (
    | { readonly type: 'tick' }
    | { readonly type: 'message'; readonly from: ReplicaId; readonly message: Message }
    /**
     * A heartbeat from `from`, which leads this group in `term`. The leader has already capped `commitIndex` at its `matchIndexOf` for this
     * replica.
     */
    | {
        readonly type: 'heartbeat'
        readonly from: ReplicaId
        readonly term: number
        readonly commitIndex: number
      }
    /** The leader's node has restarted, is unreachable, or no longer lists this group in its heartbeats. */
    | { readonly type: 'leaderLost'; readonly from: ReplicaId }
    /**
     * `from` has confirmed this leader in `term` for every read round up to `round`. `sentAt` is the send time of the confirmed heartbeat.
     * It is -Infinity if the round was no heartbeat. Such a confirmation renews no lease, and is no contact for CheckQuorum.
     */
    | {
        readonly type: 'confirmed'
        readonly from: ReplicaId
        readonly term: number
        readonly round: number
        readonly sentAt: number
      }
    /** Proposes one entry with a payload of size `bytes`. This step's effects report the result in `appended` or `dropped`. */
    | { readonly type: 'propose'; readonly bytes: number }
    /** Changes the membership to `voters` and `learners`. Any change to the voters uses a joint configuration. */
    | {
        readonly type: 'proposeConfiguration'
        readonly voters: readonly ReplicaId[]
        readonly learners: readonly ReplicaId[]
      }
    | { readonly type: 'transferLeadership'; readonly to: ReplicaId }
    /** Steps down without choosing a successor, for example when the disk hangs or the state machine has stopped. */
    | { readonly type: 'stepDown' }
    /** A batch of linearizable reads, identified by `tag`. `round` is the first read round that starts after they arrived. */
    | { readonly type: 'read'; readonly round: number; readonly tag: number }
    /** The persist with this number, and all before it, are durable. */
    | { readonly type: 'persisted'; readonly number: number }
    /**
     * The host's state machine has applied up to `index`. The host must report a configuration entry immediately, and other entries at the
     * latest before `compacted`.
     */
    | { readonly type: 'applied'; readonly index: number }
    /** The host dropped the log up to `index`, which a durable checkpoint covers. */
    | { readonly type: 'compacted'; readonly index: number }
    /** The host could not send an append because its payloads have been compacted, so the peer needs a snapshot. */
    | { readonly type: 'unavailable'; readonly peer: ReplicaId }
    /** A snapshot has been durably installed on this replica and replaces the log. If `from` is given, it gets the acknowledgement. */
    | {
        readonly type: 'snapshotInstalled'
        readonly from: ReplicaId | null
        readonly index: number
        readonly term: number
        readonly configuration: Configuration
        /** Index of the configuration's entry; default `index`. */ readonly configurationIndex?: number
      }
    /** The outcome of sending a snapshot to `peer`. On success, `index` is the last index that the snapshot covers. */
    | { readonly type: 'snapshotSent'; readonly peer: ReplicaId; readonly index: number }
    | { readonly type: 'snapshotFailed'; readonly peer: ReplicaId }
  )
