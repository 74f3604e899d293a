/**
 * A paged scan (rule 27). As for a read, the host first confirms a read position and applies the log up to it, then runs:
 *
 *     let step = state.beginScan(section, t, budget)
 *     while (step.type === 'search') step = step.next() // each in a later turn, and not within a log entry
 *     while (step.type === 'fetch') step = state.completeScan(step.ticket, await store.walk(..., step.walk))
 *     step.answers[0]
 *
 * A `tick` step is handled as for a read. Each page is a consistent view of its key range, as of the call that returned the page.
 */
import type { Answer, ScanSection } from '@quorate/protocol'
import type { RowKey } from '../replicated-state.ts'

export type ScanStep =
  | { readonly type: 'answers'; readonly answers: readonly [Answer] }
  | { readonly type: 'tick'; readonly t: number }
  | { readonly type: 'fetch'; readonly ticket: ScanTicket; readonly walk: EntryWalk }
  /** The host calls either `next` or `cancel`, unless it discards the state. */
  | {
      readonly type: 'search'
      readonly work: number
      readonly next: () => ScanStep
      readonly cancel: () => void
    }

/** The work that a scan may spend on searching the entries in memory for one page. Visiting a record with a short key is one unit. */
export interface SearchBudget {
  readonly workMax: number
  readonly stepWork: number
}

/**
 * Describes the rows that the host must read: in each slot, the rows of `kind` whose keys start with `prefix`. In the first slot, reading
 * starts at `key`.
 */
export interface EntryWalk {
  readonly kind: number
  readonly slots: readonly number[]
  readonly key: Uint8Array
  readonly prefix: Uint8Array
  readonly limit: number
  readonly bytesMax: number
}

export interface WalkedEntries {
  readonly rows: readonly (RowKey & { readonly value: Uint8Array })[]
  /** False if the store has more matching rows than were returned. */
  readonly isWhole: boolean
}

/** The state of a scan that is waiting for rows. A ticket is single-use and opaque to the host. */
export interface ScanTicket {
  /** The state object that made the ticket. */
  readonly owner: object
  readonly section: ScanSection
  readonly t: number
  /** The slot at which the walk ends (exclusive). */
  readonly end: number
  /**
   * The number of finished checkpoints when the ticket was issued. If another finishes before the rows arrive, they may be stale and are
   * fetched again.
   */
  readonly releases: number
}
