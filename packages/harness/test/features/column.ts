// A column of the table in which features meet.
import type { AppOf } from './row.ts'
import type { Scenario } from './scenario.ts'

/** Something that happens to data. */
export interface Column {
  readonly name: string
  /** Matches the names of the rows that the thing can happen to. Default: all rows. */
  readonly rows?: RegExp
  /** The outcome of every row that no limit names. */
  readonly outcome: 'kept' | 'lost'
  /** Matches the names of the rows that the thing is meant to delete. They are `lost` instead. Default: none. */
  readonly deletes?: RegExp
  /** Starts a cluster, has all rows written, and lets the thing happen once. Returns the apps that read. */
  readonly run: (scenario: Scenario) => Promise<AppOf>
}
