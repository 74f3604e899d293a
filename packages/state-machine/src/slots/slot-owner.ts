// The ownership of a slot, as recorded in a shard's replicated state.

/** The states `leaving`, `gone` and `arriving` belong to a specific slot move. In the states `none` and `owned`, the move number is 0. */
export type SlotState = 'none' | 'owned' | 'leaving' | 'gone' | 'arriving'

/** The state of one slot in a shard's replicated state. */
export interface SlotOwner {
  /** The shard serves the slot while it is `owned` or `leaving`. */
  readonly state: SlotState
  /** The number of the move that the current state belongs to, or 0 if the slot is not moving. */
  readonly move: number
  /** The epoch in which this shard owns or last owned the slot. 0 if it never owned the slot, or a purge has left only some of its rows. */
  readonly epoch: number
  /** The highest number of any move (or bootstrap) that has touched the slot. For an untouched slot, all numeric fields are 0. */
  readonly lastMove: number
}

/** Returns true if the shard answers commands and reads for a slot in this state. */
export function isServed(state: SlotState): boolean {
  return state === 'owned' || state === 'leaving'
}
