// A row of the table in which features meet.
import type { App } from './app.ts'

/** A kind of data. */
export interface Row {
  readonly name: string
  /** The prefix that the data's user would give to `--prefix`, for a filter or a token. */
  readonly prefix: string
  /** Writes the data as its user would, and returns the function that reads it back. */
  readonly write: (app: App) => Promise<Read>
  /** What the read returns if the data is `kept`, if it is `lost`, and in any other outcome that a limit names. */
  readonly outcomes: { readonly kept: unknown; readonly lost: unknown; readonly [other: string]: unknown }
}

/** Is called once. The app may be another one than the writer, and belong to another cluster. */
export type Read = (app: App) => Promise<unknown>

export type AppOf = (row: Row) => App
