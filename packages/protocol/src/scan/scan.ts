// The request and result types for scanning a shard's entries page by page.
import type { GroupId } from '../identity.ts'
import type { Value } from '../values/value.ts'

/** Requests the next page of entries whose keys start with `prefix`. Entries are ordered by slot, then by key bytes. */
export interface ScanSection {
  readonly group: GroupId
  /**
   * The slots that remain to be scanned, as a bitmap of 2,048 bytes (bit `slot & 7` of byte `slot >> 3`). It must be non-empty, and contain
   * only slots of this group.
   */
  readonly slots: Uint8Array
  /**
   * The scan resumes after this key in the first of `slots`. The key starts with `prefix`, or is empty to scan the slot from the beginning.
   */
  readonly after: Uint8Array
  /** Empty, or at most as long as a key. */
  readonly prefix: Uint8Array
  /** The maximum number of entries to return, from 1 to `limits.scanEntries`. A short or even empty page is not necessarily the last. */
  readonly limit: number
  /**
   * Asks for a `KeyPage` or a `CountPage` instead of entries, and requires `FEATURE_KEY_SCANS`. A count covers whole slots, so it ignores
   * `after` and `limit`. It covers the databases whose keys all start with `prefix`.
   */
  readonly returns?: 'keys' | 'counts'
  /**
   * A glob for the part of a key behind `prefix`, which requires `FEATURE_SCAN_PATTERNS`. A `KeyPage` may then leave out keys that do not
   * match, but the caller must still filter it.
   */
  readonly pattern?: Uint8Array
}

export interface ScannedEntry {
  readonly key: Uint8Array
  readonly version: number
  readonly value: Value
  /** The expiry time on the log clock, in ms; 0 if the entry never expires. */
  readonly expiresAt: number
  /**
   * Set if the entry was written with `evict: false`. Sent only to clients that announced `FEATURE_PINNED_IN_PAGES`, because other clients
   * would reject the page.
   */
  readonly pinned?: true
}

/** One page of a scan. All its entries are from the same point in time. */
export interface Page {
  readonly entries: readonly ScannedEntry[]
  /** Null if this is the last page. */
  readonly next: ScanCursor | null
}

/** The position at which the next page starts. All earlier slots have been fully scanned. */
export interface ScanCursor {
  readonly slot: number
  readonly after: Uint8Array
}

/** Asks the shard that owns the first of `slots` for one page. Slots of other shards are left out. */
export interface PageRequest extends Pick<ScanSection, 'prefix' | 'after' | 'limit'> {
  readonly slots: readonly [first: number, last: number]
}

/** The low-level client method behind the key browser, which needs stored values, and a cursor that outlives its HTTP request. */
export interface PageScanner {
  /** `t` is the time of the read on the log clock. */
  scanPage(
    request: PageRequest,
    options: { readonly timeout: number; readonly signal: AbortSignal },
  ): Promise<Page & { readonly t: number }>
}
