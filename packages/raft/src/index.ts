/**
 * Consensus of one replicated group as a deterministic function: `step` takes an input and returns what the host has to do. The core
 * does no I/O and keeps no payloads; time and chance come with each input. This comment is the contract between the core and its host.
 * In a server the host is `Replica` in packages/node/src/replication/group/replica.ts.
 *
 * ## The loop
 *
 *     const raft = createRaft({ self, recovered, startedAt, draw })
 *
 *     function run(input: Input): void {
 *       const { persist, send, sendAfterPersist, ... } = raft.step(input)
 *       if (persist !== null) log.append(persist)    // queued for the disk: hard state first, then entries
 *       for (const envelope of send) ship(envelope)  // does not wait for the disk
 *       holdUntilSynced(sendAfterPersist)            // waits for it, see "Persisting"
 *       ...                                          // reads, snapshots, what is committed
 *     }
 *
 * The host steps one input after another, never from within `step`. It sends ticks to followers too, at the rate of heartbeats, and may
 * leave out those that have no effect: a tick changes nothing before `nextTickAt`, nor before `silentAt` if the host steps what it has
 * heard first. After a stall the host reads the network before it ticks, or it would take its own pause for the leader's silence.
 *
 * ## Persisting
 *
 * - The host writes persists in the order of their numbers. Entries that begin at index i replace everything that the log has from i on.
 * - `persisted` with a number says that this persist *and all before it* are durable; one input may cover several. The host never
 *   reports a write that failed.
 * - `sendAfterPersist` leaves when every persist up to and including this step is durable, or at once if none is pending. This holds
 *   for a step without a persist of its own as well: a repeated append is acknowledged behind the write that its first copy began.
 *
 * ## Sending
 *
 * - An `appendRequest` names entries by index; the host adds their payloads from its log during the step, when the log still has exactly
 *   these entries. If they do not fit a frame, the host may send the first of them, at least one: the answer says how far it went. If the
 *   log does not hold them any more, the input is `unavailable`.
 * - `appended` lists the entries that this replica made as leader. Besides the proposal these are the no-op of a new leader and the
 *   configuration that leaves a joint one, so they also come in steps that proposed nothing. The host makes their payloads.
 * - `EntryMeta.bytes` is exact for proposals and for entries from the wire. A recovered entry counts 64 KiB and a configuration 256
 *   bytes, as the core does not know their payloads.
 *
 * ## Applying and compacting
 *
 * - Entries up to `commitIndex` may be applied, also before the own disk holds them. After a start the host begins behind its checkpoint.
 * - `applied` is due at once for a configuration, since a replica with a committed and unapplied one does not campaign; for other entries
 *   it is due before `compacted`.
 * - `compacted` with index i says that everything up to i is applied and durable here. From then on the log may lack these entries.
 *
 * ## Heartbeats
 *
 * One heartbeat per pair of nodes serves all groups, so the host sends them and gives each group its part:
 *
 * - `heartbeat`, to a follower: the sender leads the group. The sender caps the commit index by `matchIndexOf` the follower. A commit index
 *   behind the end of the follower's log therefore proves that acknowledged entries are lost: `step` throws `LOST_ACKNOWLEDGED`.
 * - `confirmed`, to a leader: the follower answered and did not object, and its *durable* term is the leader's. `sentAt` is the time at
 *   which the answered heartbeat left, not the latest one.
 * - `leaderLost`, to a follower: the leader's node rebooted, was lost, or leads the group no more.
 *
 * ## Reads
 *
 * - The host numbers its rounds of heartbeats and never uses a number twice. A read names the first round that *begins after* the read
 *   arrived: an older heartbeat proves nothing about the time since.
 * - A read in `reads` may be evaluated once the state machine has applied `index`. Reads in `readsDropped` are refused.
 * - `leaseUntil` and `confirmedSentAt` are asked at the moment of the read and never remembered. A read within the lease takes the
 *   `commitIndex` of that moment and waits until it is applied. Only the host sees a stall, or a wall clock that drifts from the monotonic
 *   one: either ends the lease. If the commit index for a peer was capped, the age of that peer's data is unknown.
 *
 * ## Snapshots
 *
 * - A peer is named in `snapshotWanted` once. The host answers with exactly one of `snapshotSent` (it is installed there) and
 *   `snapshotFailed`; after a failure the core asks again a second later.
 * - Before an installation the host compares the snapshot with the core. At or below `commitIndex` it installs nothing. If `termAt` of the
 *   snapshot's index is the snapshot's term, the log keeps what follows, which may have been acknowledged; otherwise it is discarded.
 * - `snapshotInstalled` comes when rows, head and the log's mark are durable, behind all earlier persists. From the comparison until then
 *   the host steps nothing that could write entries, commit or make a leader; a candidate gets `stepDown` first.
 *
 * ## Broken invariants
 *
 * `step` throws `InvariantViolation`, and the replica is never stepped again. `LOST_ACKNOWLEDGED` and `COMMITTED_CONFLICT` condemn this
 * replica, whose log is wrong; every other code is a bug of the core, the host or a peer.
 */
export type { Configuration, ReplicaId } from './configuration.ts'
export type { DropReason, Effects, HardState, Persist, ReadReady, Role, Status } from './effects.ts'
export type { EntryMeta } from './entry.ts'
export type { Input, Moment } from './input.ts'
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
