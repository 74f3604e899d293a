// The interface between a node and its doors for clients. Each door speaks one protocol; everything behind this interface is the same for
// all.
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
   * Returns the address for clients of the group's leader, as far as this node knows it. Of a group that other nodes host it is the address
   * of one of them: a client with an older map goes on from there.
   */
  leaderHint(group: number): string | null
  /** Returns the group that has a slot, or will have it in a moment, if `former` does not serve it; null if this node does not know. */
  newOwnerOf(slot: number, former: number): number | null
  /** Returns the slots that have left the group together with this one, as far as its replica here knows: at least this one. */
  slotsMovedWith(slot: number, group: number): readonly number[]
  /** Returns the status document, short enough for one frame; `withTokens` for those who may change tokens. */
  statusJson(withTokens: boolean): string
  /** Returns why nothing can be taken now that needs this level of the plan; null if it can. */
  levelRefusal(level: number): Rejection | null
  /** Carries out an operation on the cluster, here or at the node that decides. Takes and returns JSON texts; never rejects. */
  operate(json: string): Promise<string>
  /**
   * Freezes the shard as the replica here has it, for a backup. `slots` has a bit for each slot that is wanted. Rejects with an error that has
   * a `code`, as everything about the copy does.
   */
  copyShard(group: GroupId, slots: Uint8Array): Promise<ShardCopy>
  /** Makes versions of the shard begin above all that exist. `ahead` is as in `ShardCopyRequest`. Resolves with a code if this node could not. */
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
  /** L, whole ms. */
  readonly clock: number
}

/** A shard as clients use it. Every request is answered exactly once (rule 19). */
export interface ServedShard {
  /** L, by which commands and reads are judged; null if this node does not lead the shard. */
  readonly leaderTime: number | null
  /** The log clock of the replica here, which may be far behind L. */
  readonly clock: number
  readonly locks: Pick<ShardLocks, 'table'>
  readonly watch: Pick<ShardWatch, 'join' | 'leave' | 'delivered'>
  /** Proposes a section that was validated, with the header that the validation returned. The shard keeps the bytes. */
  write(section: Uint8Array, header: SectionHeader, requester: Requester, client: NearClient | null): void
  /** Answers a linearizable read. */
  read(read: ReadRequest, nearCaller: NearCaller | null): void
  relaxedRead(read: ReadRequest, how: RelaxedRead, nearCaller: NearCaller | null): void
}
