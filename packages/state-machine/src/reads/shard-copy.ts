/**
 * Pages of a copy: the rows of some slots as they are, whatever the state of the slots (docs/internals/shards.md, "Moving slots").
 *
 *     let step = state.beginCopy(request)
 *     while (step.type === 'fetch') step = state.completeCopy(step.ticket, await store.walk(..., step.walk))
 *     step.page
 *
 * A page shows its part of the slots as it was at one moment: that of the call that returned it.
 */
import type { ScanCursor, StagedEntry } from '@quorate/protocol'
import type { EntryWalk } from './shard-scan.ts'

export interface CopyRequest {
  /** The slots that are left: ascending, at least one. */
  readonly slots: readonly number[]
  /** The last key that was copied in the first of them. Empty if none was. */
  readonly after: Uint8Array
  /** The most entries of the page. */
  readonly limit: number
  /** The page ends with the entry that reaches this many bytes. */
  readonly bytesMax: number
  /** Whole entries, and not only their keys and versions. */
  readonly values: boolean
}

/** An entry; without values only its key and version. */
export type CopiedEntry = Pick<StagedEntry, 'key' | 'version'> & Partial<StagedEntry>

export interface CopiedPage {
  /** In the order of slots, and of keys within one. Also expired ones. At least one, if there is any. */
  readonly entries: readonly CopiedEntry[]
  /** Where the next page begins; null if these were the last ones. */
  readonly next: ScanCursor | null
}

export type CopyStep =
  | { readonly type: 'page'; readonly page: CopiedPage }
  | { readonly type: 'fetch'; readonly ticket: CopyTicket; readonly walk: EntryWalk }

/** A copy that waits for rows; used once. Opaque to the host. */
export interface CopyTicket {
  /** The state object that made the ticket. */
  readonly owner: object
  readonly request: CopyRequest
  /** Must not have changed when the rows arrive. */
  readonly releases: number
}
