/**
 * Raft consensus for one group, as a deterministic function: `step` takes an input and returns the effects that the host must execute. The
 * core does no I/O and stores no payloads. Each input supplies the time and a random number. This comment is the contract between the core
 * and its host. In a server, the host is `Replica` in packages/node/src/replication/group/replica.ts.
 *
 * ## The loop
 *
 *     const raft = createRaft({ self, recovered, startedAt, draw })
 *
 *     function run(input: Input): void {
 *       const { persist, send, sendAfterPersist, ... } = raft.step(input)
 *       if (persist !== null) log.append(persist)    // queued for the disk: hard state first, then entries
 *       for (const envelope of send) ship(envelope)  // does not wait for the disk
 *       holdUntilSynced(sendAfterPersist)            // waits for the disk, see "Persisting"
 *       ...                                          // reads, snapshots, committed entries
 *     }
 *
 * The host calls `step` with one input at a time, never reentrantly. It ticks every replica, including followers, at the heartbeat rate. It
 * may skip ticks that have no effect: a tick changes nothing while it is before both `nextTickAt` and `silentAt`, provided that the host
 * first delivers everything that it has received. After a stall, the host must read from the network before it ticks. Otherwise it would
 * mistake its own pause for a silent leader.
 *
 * ## Persisting
 *
 * - The host writes persists in the order of their numbers. Entries that start at index i replace everything in the log from i on.
 * - The `persisted` input reports that the given persist *and all earlier persists* are durable, so one input may cover several. The host
 *   never reports a write that failed.
 * - The host sends `sendAfterPersist` once every persist up to and including this step is durable, or immediately if none is pending. This
 *   also applies to a step without its own persist: the acknowledgement of a duplicate append waits for the write that the original
 *   started.
 *
 * ## Sending
 *
 * - An `appendRequest` refers to entries by index. The host attaches their payloads from its log during the same step, while the log still
 *   has exactly these entries. If they do not fit in a frame, the host may send any non-empty prefix, because the response reports how much
 *   was accepted. If the log no longer has them, the host responds with the `unavailable` input.
 * - `appended` lists the entries that this replica created as leader. These include a new leader's no-op and the entry that exits a joint
 *   configuration, so they can also appear in steps without a proposal. The host creates their payloads.
 * - `EntryMeta.bytes` is exact for proposals and for entries from the wire. The core assumes 64 KiB for a recovered entry and 256 bytes for
 *   a configuration, because it does not know their payloads.
 *
 * ## Applying and compacting
 *
 * - Entries up to `commitIndex` may be applied, even before they are on the local disk. After a restart, the host resumes applying after
 *   its checkpoint.
 * - The host must report `applied` immediately for a configuration entry, because a replica does not campaign while it has a committed but
 *   unapplied configuration. For other entries, it must report `applied` before `compacted`.
 * - `compacted` with index i reports that everything up to i is applied and locally durable. From then on the log may lack these entries.
 *
 * ## Heartbeats
 *
 * One heartbeat per pair of nodes serves all groups, so the host sends the heartbeats and translates them into inputs for each group:
 *
 * - `heartbeat`, to a follower: the sender leads the group. The sender caps the commit index at its `matchIndexOf` for the follower. A
 *   commit index beyond the end of the follower's log therefore proves that acknowledged entries were lost, and `step` throws
 *   `LOST_ACKNOWLEDGED`.
 * - `confirmed`, to a leader: the follower accepted the heartbeat, and its *durable* term equals the leader's. `sentAt` is the send time of
 *   the answered heartbeat, not of the latest heartbeat, or -Infinity for a read round that was no heartbeat.
 * - `leaderLost`, to a follower: the leader's node has restarted, is unreachable, or no longer leads the group.
 *
 * ## Reads
 *
 * - The host numbers its read rounds and never reuses a number. A read specifies the first round that *starts after* the read arrived,
 *   because an earlier round does not prove current leadership.
 * - A read in `reads` may be evaluated once the state machine has applied `index`. Reads in `readsDropped` are refused.
 * - The host must call `leaseUntil` and `confirmedSentAt` at the time of each read, and never cache the results. A lease read takes the
 *   current `commitIndex` and waits until it is applied. A stall, or drift between the wall clock and the monotonic clock, ends the lease,
 *   and only the host can detect either. If the commit index sent to a peer was capped, the age of that peer's data is unknown.
 *
 * ## Snapshots
 *
 * - The core lists a peer in `snapshotWanted` once. The host responds with exactly one of `snapshotSent` (the peer has installed the
 *   snapshot) and `snapshotFailed`. After a failure, the core retries a second later.
 * - Before installing a snapshot, the host compares it with the core's state. It ignores a snapshot at or below `commitIndex`. If `termAt`
 *   of the snapshot's index equals the snapshot's term, the log keeps the later entries, which may have been acknowledged. Otherwise the
 *   log is discarded.
 * - The host reports `snapshotInstalled` once the rows, the state machine's metadata, the marker in the log and all earlier persists are
 *   durable. Between the comparison and that report, it must deliver no input that could write entries, commit or elect a leader. A
 *   candidate gets `stepDown` first.
 *
 * ## Broken invariants
 *
 * `step` throws `InvariantViolation`, and the replica must never be stepped again. `LOST_ACKNOWLEDGED` and `COMMITTED_CONFLICT` mean that
 * this replica's log is wrong, so it is quarantined. Every other code indicates a bug in the core, the host or a peer.
 */
export type { Configuration, ReplicaId } from './configuration.ts'
export type { DropReason, Effects, HardState, Persist, ReadReady, Role, Status } from './effects.ts'
export type { EntryMeta } from './entry.ts'
export type { Input, InputContext } from './input.ts'
export type {
  AppendAccepted,
  AppendRejected,
  AppendRequest,
  Envelope,
  Message,
  TermNotice,
  TimeoutNow,
  VoteReply,
  VoteRequest,
} from './message.ts'
export type { Raft, RaftOptions } from './raft.ts'
export type { RaftLimits } from './limits.ts'
export type { Recovered } from './recovered.ts'
export type { RaftImage } from './image.ts'
export { createRaft, raftFromImage } from './create-raft.ts'
export { isQuorum } from './quorum.ts'
export { noEffects } from './outbox.ts'
export { InvariantViolation } from './invariant.ts'
export type { InvariantCode } from './invariant.ts'
