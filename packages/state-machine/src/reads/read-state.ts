// The shard state that a read needs in addition to the entry tables. These values change as log entries are applied and checkpoints are
// released.
export interface ReadState {
  readonly onAccess: AccessListener | null
  /** The log clock, in ms. */
  readonly clock: number
  readonly lastVersion: number
  /**
   * The number of checkpoints that have finished and released their changes from memory. If this number changes during a store read, the
   * fetched rows may lack those changes.
   */
  readonly releases: number
}

export type AccessKind = 'hit' | 'miss' | 'write'

/** `key` is valid only during the call. */
export type AccessListener = (key: Uint8Array, access: AccessKind) => void

/** Learns of each hit, by the key's hash, so that eviction can spare the entry. */
export interface UseListener {
  used(hash: number): void
}
