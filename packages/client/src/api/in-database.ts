// What operations, locks and watches need to know of the database in which they run. The folder `database` implements it.
import type { QuorateError } from '@quorate/protocol'

export interface DatabaseAccess {
  /** The number that the user gave, which is 0 to 31. */
  readonly number: number
  /** False until the client has seen that the cluster serves the database. It never becomes false again. */
  readonly isOpen: boolean
  /**
   * Waits until `isOpen`, through outages of up to `timeout` ms, and resolves with the rest of that time. One attempt may take the client's
   * timeout. Rejects as an operation would, or with the step that the cluster needs.
   */
  opened(options: { readonly timeout: number; readonly signal?: AbortSignal | undefined }): Promise<number>
  /** Resolves with the error for a write that does not fit, by `deadlineAt` in monotonic ms. Never rejects. */
  fullError(deadlineAt: number): Promise<QuorateError>
}

/** The option that marks an operation of a database. */
export const IN_DATABASE: unique symbol = Symbol('quorate.inDatabase')

export interface InDatabaseOption {
  readonly [IN_DATABASE]?: DatabaseAccess | undefined
}

export const databaseIn = (options: object): DatabaseAccess | undefined =>
  (options as InDatabaseOption)[IN_DATABASE]
