// A walk through the entries of a shard, page by page: the request and its result.
import type { GroupId } from './identity.ts'
import type { Value } from './value.ts'

/** Asks for the next page of the entries whose keys begin with a prefix. The order is that of slots, and of bytes within one. */
export interface ScanSection {
  readonly group: GroupId
  /** The slots that are left: 2,048 bytes, bit `slot & 7` of byte `slot >> 3`; at least one, all of them the group's. */
  readonly slots: Uint8Array
  /** The last key that was seen in the first of these slots; it begins with the prefix. Empty if none was. */
  readonly after: Uint8Array
  /** 0 to 1,024 bytes. */
  readonly prefix: Uint8Array
  /** Wanted entries: 1 to `limits.scanEntries`. A page may hold fewer, or none, and still not be the last one. */
  readonly limit: number
}

export interface ScannedEntry {
  readonly key: Uint8Array
  readonly version: number
  readonly value: Value
  /** Log-clock ms; 0 = never. */
  readonly expiresAt: number
  /** Written with `evict: false`. Travels only to a client that announced `FEATURE_PINNED_IN_PAGES`: any other would refuse the page. */
  readonly pinned?: true
}

/** Entries of a scan, as they were at one moment. */
export interface Page {
  readonly entries: readonly ScannedEntry[]
  /** Null if these were the last ones. */
  readonly next: ScanCursor | null
}

/** The beginning of the next page. All slots before it are done. */
export interface ScanCursor {
  readonly slot: number
  readonly after: Uint8Array
}
