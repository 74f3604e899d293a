// Copies of whole shards, for backups: what a client asks the node that leads a shard, and the answers.
import type { ErrorCode } from './errors.ts'
import type { GroupId } from './identity.ts'

export type ShardCopyRequest =
  /**
   * Begins a copy of the shard as it is now, with everything that was acknowledged before. `slots` has a bit for each slot that is wanted:
   * `slot & 7` of byte `slot >> 3`.
   */
  | { readonly type: 'begin'; readonly group: GroupId; readonly slots: Uint8Array }
  /** Asks for the next entries. One question at a time for each copy. */
  | { readonly type: 'next'; readonly copy: number }
  | { readonly type: 'end'; readonly copy: number }
  /**
   * Makes the versions of the shard begin above all that any shard has given so far, in whatever cluster, so that entries of a backup may
   * come. `ahead`: by how much the versions of the copied cluster were above 1,000 for each millisecond of its log clock; mostly 0.
   */
  | { readonly type: 'raise'; readonly group: GroupId; readonly ahead: number }

export type CopyAnswer =
  | StartedCopy
  /** In the order of slots and, within one, of the bytes of their keys. Nothing follows the last page. */
  | { readonly type: 'entries'; readonly entries: readonly CopiedEntry[]; readonly isLast: boolean }
  | { readonly type: 'ended' }
  /** `clock`: L, the log clock as the leader reads it, whole ms. */
  | { readonly type: 'raised'; readonly lastVersion: number; readonly clock: number }
  /** `leader`: where the client should ask instead, as in a reply. */
  | {
      readonly type: 'refused'
      readonly code: ErrorCode
      readonly leader: string | null
      readonly message: string
    }

export interface StartedCopy {
  readonly type: 'begun'
  /** Names the copy on this connection. */
  readonly copy: number
  /** The log of the shard is in the copy up to this index. */
  readonly index: number
  /** The log clock at that index, ms. */
  readonly clock: number
  readonly lastVersion: number
  /** Those of the wanted slots that the shard served at that index. The copy has all entries of these and no others. */
  readonly slots: Uint8Array
  /** What these slots hold, with entries that have expired and that the copy leaves out. */
  readonly count: number
  readonly bytes: number
}

/** An entry as it was when the copy began. */
export interface CopiedEntry {
  readonly key: Uint8Array
  /** The value in its tagged form. */
  readonly value: Uint8Array
  readonly version: number
  /** Log-clock ms; 0 = never. */
  readonly expiresAt: number
  /** Written with `evict: false`. */
  readonly pinned: boolean
}
