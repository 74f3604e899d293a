// The types of the JSON responses that the key browser receives.

export interface EntryPage {
  /** Sorted by name. The pages themselves follow the order of shards and slots. */
  readonly rows: readonly EntryRow[]
  /** The cursor of the next page, or null after the last. A page may be short or empty, because a search has a time limit. */
  readonly next: string | null
  /** How many keys were read for this page. */
  readonly scanned: number
  /** The fraction of the slots that have been searched so far; null in the middle of a search that covers a single slot. */
  readonly progress: number | null
}

export interface StoreCount {
  readonly database: number
  /** Locks and internal keys do not count. */
  readonly keys: number
}

export interface EntryRow {
  /** The stored key, in hexadecimal. */
  readonly id: string
  /** The key without the prefix of its database. */
  readonly name: string
  /** True if the key is not UTF-8, so that `name` has escapes such as `\xff`. */
  readonly isBinary: boolean
  readonly database: number
  /** For example `string`, `object`, `lock` or `zset`. */
  readonly type: string
  /** The stored size of the value. */
  readonly bytes: number
  /** Null if the entry never expires. */
  readonly leftMs: number | null
  /** Absent for an entry without tags, unless it is `expired`: in its stale window. */
  readonly tagStatus?: TagStatus
}

/** `stale` follows a soft invalidation. `unchecked` means that the entry's tag scope is unknown, or that its state could not be read. */
export type TagStatus = 'valid' | 'stale' | 'invalidated' | 'unchecked' | 'expired'

export interface EntryDetails extends EntryRow {
  readonly version: number
  readonly slot: number
  readonly shard: number
  /** True if a full shard, or a full database, may evict the entry. */
  readonly isEvictable: boolean
  readonly tags: readonly string[]
  /** Null for a collection, and while `getOrSet` loads the value. */
  readonly value: ShownValue | null
  /** Null unless the entry is a collection. */
  readonly members: MemberPage | null
}

export interface ShownValue {
  readonly format: 'json' | 'text' | 'hex'
  readonly text: string
  readonly isCut: boolean
}

export interface MemberPage {
  /** The number of members in the whole collection. */
  readonly length: number
  /** The number of members on the earlier pages. */
  readonly offset: number
  readonly columns: readonly string[]
  readonly rows: readonly (readonly string[])[]
  /** The cursor of the next page, or null after the last. */
  readonly next: string | null
}
