// What a read needs of the state beside its tables: all of it changes with the log entries, or with a checkpoint.
export interface ReadState {
  /** The log clock, ms. */
  readonly clock: number
  readonly lastVersion: number
  /** How many checkpoints have been released: rows that were asked for before the last one may lack what only memory had. */
  readonly releases: number
}
