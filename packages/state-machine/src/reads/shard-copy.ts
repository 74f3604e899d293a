/**
 * A paged copy of all rows of the given slots, regardless of the slots' state (docs/internals/shards.md, "Moving slots").
 *
 *     let step = state.beginCopy(request)
 *     while (step.type === 'fetch') step = state.completeCopy(step.ticket, await store.walk(..., step.walk))
 *     step.page
 *
 * Each page is a consistent view of its key range, as of the call that returned the page.
 */
import type { ScanCursor, StagedEntry } from '@quorate/protocol'
import type { EntryWalk } from './shard-scan.ts'

export interface CopyRequest {
  /** The slots that remain to be copied, in ascending order. Must not be empty. */
  readonly slots: readonly number[]
  /** The last key already copied from `slots[0]`, or empty to start at the beginning of that slot. */
  readonly after: Uint8Array
  /** If set, only the keys that begin with it are copied. */
  readonly prefix?: Uint8Array
  /** If set, only the flushed entries are copied, or only the others. */
  readonly isFlushed?: boolean
  /** The maximum number of entries in the page. */
  readonly limit: number
  /** The page ends as soon as it reaches or exceeds this size. */
  readonly bytesMax: number
  /** Whether to return complete entries instead of only keys and versions. */
  readonly values: boolean
  /** If true, the values are not copied, and are valid only until the state changes. */
  readonly areViews?: boolean
}

/** A copied entry. If the request's `values` is false, only the key and version are set. */
export type CopyPageEntry = Pick<StagedEntry, 'key' | 'version'> & Partial<StagedEntry>

export interface CopiedPage {
  /** The entries in (slot, key) order, including expired entries. Empty only if nothing is left to copy. */
  readonly entries: readonly CopyPageEntry[]
  /** The cursor for the next page, or null if this is the last page. */
  readonly next: ScanCursor | null
}

export type CopyStep =
  | { readonly type: 'page'; readonly page: CopiedPage }
  | { readonly type: 'fetch'; readonly ticket: CopyTicket; readonly walk: EntryWalk }

/** The state of a copy that is waiting for rows. A ticket is single-use and opaque to the host. */
export interface CopyTicket {
  /** The state object that made the ticket. */
  readonly owner: object
  readonly request: CopyRequest
  /**
   * The number of finished checkpoints when the ticket was issued. If another finishes before the rows arrive, they may be stale and are
   * fetched again.
   */
  readonly releases: number
}
