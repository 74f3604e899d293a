// The requests and answers with which a client copies a whole shard from its leader, for backups.
import type { ErrorCode } from '../errors/errors.ts'
import type { GroupId } from '../identity.ts'
import type { EntryRetention } from '../values/entry-class.ts'

export type ShardCopyRequest =
  /**
   * Starts a point-in-time copy of the shard, which includes every write acknowledged so far. `slots` is a bitmap of the requested slots:
   * bit `slot & 7` of byte `slot >> 3`.
   */
  | { readonly type: 'begin'; readonly group: GroupId; readonly slots: Uint8Array }
  /** Requests the next page of entries. Each copy may have only one request in flight. */
  | { readonly type: 'next'; readonly copy: number }
  | { readonly type: 'end'; readonly copy: number }
  /**
   * Prepares a restore by raising the shard's version counter above every version that any shard of any cluster has issued so far. The
   * counter is raised to a baseline of 1,000 times the log clock in ms, plus `ahead`. `ahead` is how far the backed-up cluster's versions
   * exceeded that baseline, usually 0.
   */
  | { readonly type: 'raise'; readonly group: GroupId; readonly ahead: number }

export type CopyAnswer =
  | StartedCopy
  /** A page of entries, ordered by slot and then by key bytes. Nothing is sent after the last page. */
  | { readonly type: 'entries'; readonly entries: readonly CopiedEntry[]; readonly isLast: boolean }
  | { readonly type: 'ended' }
  /** `clock` is the leader's current reading of the log clock (L), in whole ms. */
  | { readonly type: 'raised'; readonly lastVersion: number; readonly clock: number }
  /** `leader` is the address at which the client should retry, as in an ordinary refusal. */
  | {
      readonly type: 'refused'
      readonly code: ErrorCode
      readonly leader: string | null
      readonly message: string
    }

export interface StartedCopy {
  readonly type: 'begun'
  /** The id of the copy on this connection. */
  readonly copy: number
  /** The copy reflects the shard's log up to this index. */
  readonly index: number
  /** The log clock at `index`, in ms. */
  readonly clock: number
  readonly lastVersion: number
  /** The requested slots that the shard served at `index`. The copy contains exactly the entries of these slots. */
  readonly slots: Uint8Array
  /** The number and size of the entries in `slots`, including expired entries, which the copy omits. */
  readonly count: number
  readonly bytes: number
}

/** An entry as it was when the copy began. */
export interface CopiedEntry extends EntryRetention {
  readonly key: Uint8Array
  /** The value in its tagged form. */
  readonly value: Uint8Array
  readonly version: number
  /** The expiry time on the log clock, in ms; 0 if the entry never expires. */
  readonly expiresAt: number
}
