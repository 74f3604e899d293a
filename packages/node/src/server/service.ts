// The interface between a node and its client-facing servers. Each server implements one protocol, while everything below this interface is
// protocol-independent.
import type {
  ChannelMessage,
  ConnectionMeter,
  ProgramAttempt,
  StartedCopy,
  CopiedEntry,
  GroupId,
  RelaxedRead,
  SectionHeader,
  ShardMap,
} from '@quorate/protocol'
import type { ShardLocks } from '../shard/locks/shard-locks.ts'
import type { NearCaller } from '../shard/near/invalidation-barrier.ts'
import type { NearClient } from '../shard/near/near-client.ts'
import type { ProgramRequest, ReadRequest, Requester } from '../base/requests.ts'
import type { ShardWatch } from '../shard/watch/shard-watch.ts'
import type { Rejection } from '../base/overloads.ts'

export interface Service {
  identity(): { readonly name: string; readonly boot: number; readonly clusterId: string | null }
  /** Null while the node belongs to no cluster. */
  map(): ShardMap | null
  /** Returns the group's shard, or null if this node has no running replica of it, or lacks `LEVEL_MIN`. */
  shard(group: number): ServedShard | null
  /** Returns true if the group is in the map, whichever nodes host it. */
  isMapped(group: number): boolean
  /**
   * Returns the client address of the group's leader, as far as this node knows it. If only other nodes host the group, returns the address
   * of one of them, which can redirect the client further.
   */
  leaderHint(group: number): string | null
  /** Returns the group that owns, or is about to own, a slot that `former` does not serve. Returns null if unknown. */
  newOwnerOf(slot: number, former: number): number | null
  /** Returns the slots that moved out of the group together with `slot`, as far as the local replica knows. Always includes `slot`. */
  slotsMovedWith(slot: number, group: number): readonly number[]
  /** Returns the status document, truncated to fit one frame. Set `withTokens` only for an `asker` that may manage tokens. */
  statusJson(withTokens: boolean, asker: ConnectionMeter): string
  /** Returns the node's `NodeHistory` from the sample with the number `first` on. */
  historyJson(first: number): string
  /** Counts the subscribers in the cluster that would receive the message. Yields after each pattern. */
  countReceivers(message: ChannelMessage): Generator<void, number, void>
  /** Executes a cluster operation, locally or on the meta group's leader. Takes and returns JSON strings, and never rejects. */
  operate(json: string): Promise<string>
  /**
   * Opens a frozen copy of the local replica for a backup. `slots` is a bitmap of the slots to copy. This call and the copy's methods
   * reject with errors that have a `code`.
   */
  copyShard(group: GroupId, slots: Uint8Array): Promise<ServedCopy>
  /**
   * Raises the shard's version counter above all existing versions. For `ahead`, see `ShardCopyRequest`. Resolves with a refusal code on
   * failure.
   */
  raiseVersions(group: GroupId, ahead: number): Promise<RaisedVersions | Rejection>
  /** Monotonic time in ms. */
  now(): number
}

/** A point-in-time copy of a shard. */
export interface ServedCopy {
  readonly index: number
  readonly content: Pick<StartedCopy, 'clock' | 'lastVersion' | 'slots' | 'count' | 'bytes'>
  /** Resolves with the next entries. Calls must not overlap. */
  next(): Promise<{ readonly entries: readonly CopiedEntry[]; readonly isLast: boolean }>
  close(): void
}

export interface RaisedVersions {
  readonly lastVersion: number
  /** The leader's log clock, in whole ms. */
  readonly clock: number
}

/** A shard as clients use it. Every request is answered exactly once (rule 19). */
export interface ServedShard {
  readonly isLeader: boolean
  /** The leader's current log clock (L), at which commands and reads are evaluated. Null if this node does not lead the shard. */
  readonly leaderTime: number | null
  /** The local replica's applied log clock, which may lag far behind `leaderTime`. */
  readonly clock: number
  readonly locks: Pick<ShardLocks, 'table'>
  readonly watch: Pick<ShardWatch, 'join' | 'leave' | 'delivered'>
  /** Proposes a validated section, with the header that validation returned. The shard takes ownership of the bytes. */
  write(section: Uint8Array, header: SectionHeader, requester: Requester, client: NearClient | null): void
  /** Runs a writing program, and proposes its effects. */
  runProgram(request: ProgramRequest, attempt: ProgramAttempt, requester: Requester): void
  /** Runs a program in the node's worker. Without an attempt it is read-only, and its outcome is never open. */
  runLargeProgram(request: ProgramRequest, attempt: ProgramAttempt | null, requester: Requester): void
  /** Answers a linearizable read. */
  read(read: ReadRequest, nearCaller: NearCaller | null): void
  relaxedRead(read: ReadRequest, how: RelaxedRead, nearCaller: NearCaller | null): void
}
