// The protocol-independent interface between a node and its client servers.
import type {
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
import type { ReadRequest, Requester } from '../base/requests.ts'
import type { ShardWatch } from '../shard/watch/shard-watch.ts'
import type { Rejection } from '../base/overloads.ts'

export interface Service {
  identity(): { readonly name: string; readonly boot: number; readonly clusterId: string | null }
  /** Null while the node belongs to no cluster. */
  map(): ShardMap | null
  /** Returns the group's shard; null if no replica of it is up here. */
  shard(group: number): ServedShard | null
  /** Returns true if the map has the group, here or on other nodes. */
  isMapped(group: number): boolean
  /**
   * Returns the client address of the group's leader, if known. For a group that is not hosted here, it returns one of the group's hosts,
   * which can redirect the client further.
   */
  leaderHint(group: number): string | null
  /** Returns the group that has a slot, or will have it in a moment, if `former` does not serve it; null if this node does not know. */
  newOwnerOf(slot: number, former: number): number | null
  /** Returns the slots that have left the group together with this one, as far as its replica here knows: at least this one. */
  slotsMovedWith(slot: number, group: number): readonly number[]
  /** Returns the status document, short enough for one frame; `withTokens` for those who may change tokens. */
  statusJson(withTokens: boolean): string
  /** Returns why requests that need this cluster level must be refused now; null if they are allowed. */
  levelRefusal(level: number): Rejection | null
  /** Executes an operation on the cluster, here or at the node that decides. Takes and returns JSON texts; never rejects. */
  operate(json: string): Promise<string>
  /**
   * Opens a point-in-time copy of the local replica for a backup. `slots` is a bitmap of the wanted slots. All errors of the copy have a
   * `code`.
   */
  copyShard(group: GroupId, slots: Uint8Array): Promise<ShardCopy>
  /** Raises the shard's versions above all existing ones. `ahead` is as in `ShardCopyRequest`. Resolves with a code on failure. */
  raiseVersions(group: GroupId, ahead: number): Promise<RaisedVersions | Rejection>
  /** Monotonic ms. */
  now(): number
}

/** A shard as it was at one moment. */
export interface ShardCopy {
  readonly index: number
  readonly content: Pick<StartedCopy, 'clock' | 'lastVersion' | 'slots' | 'count' | 'bytes'>
  /** Resolves with the next entries. One call at a time. */
  next(): Promise<{ readonly entries: readonly CopiedEntry[]; readonly isLast: boolean }>
  close(): void
}

export interface RaisedVersions {
  readonly lastVersion: number
  /** The leader's reading of the log clock, in whole ms. */
  readonly clock: number
}

/** A shard as clients use it. Every request is answered exactly once (rule 19). */
export interface ServedShard {
  /** The leader's reading of the log clock, against which deadlines are checked; null if this node does not lead the shard. */
  readonly leaderTime: number | null
  /** The local replica's log clock, which may be far behind `leaderTime`. */
  readonly clock: number
  readonly locks: Pick<ShardLocks, 'table'>
  readonly watch: Pick<ShardWatch, 'join' | 'leave' | 'delivered'>
  /** Proposes a section that was validated, with the header that the validation returned. The shard keeps the bytes. */
  write(section: Uint8Array, header: SectionHeader, requester: Requester, client: NearClient | null): void
  /** Answers a linearizable read. */
  read(read: ReadRequest, nearCaller: NearCaller | null): void
  relaxedRead(read: ReadRequest, how: RelaxedRead, nearCaller: NearCaller | null): void
}
