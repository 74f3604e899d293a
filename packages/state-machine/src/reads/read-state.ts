// The shard state that a read needs in addition to the entry tables. These values change as log entries are applied and checkpoints are
// released.
export interface ReadState {
  /** The log clock, in ms. */
  readonly clock: number
  readonly lastVersion: number
  /**
   * The number of checkpoints released so far. Rows requested before the latest release may be missing changes that were only in memory at
   * that time.
   */
  readonly releases: number
}
