// What operations and traces need to know of the database in which they run.
import type { PinnedDatabase } from '@quorate/protocol'

export interface DatabaseAccess {
  /** The number that the user gave. */
  readonly number: number
  readonly stored: PinnedDatabase
  /** The prefix of the stored keys. */
  readonly prefix: string
}

/** The option that marks an operation of a database. */
export const IN_DATABASE: unique symbol = Symbol('quorate.inDatabase')

export interface InDatabaseOption {
  readonly [IN_DATABASE]?: DatabaseAccess | undefined
}

export const databaseIn = (options: object): DatabaseAccess | undefined =>
  (options as InDatabaseOption)[IN_DATABASE]
