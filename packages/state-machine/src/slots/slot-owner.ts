// The owner of a slot, as its shard has it replicated.

/** `leaving`, `gone` and `arriving` belong to a move m; `none` and `owned` to no move (m = 0). */
export type SlotState = 'none' | 'owned' | 'leaving' | 'gone' | 'arriving'

/** The state of one slot in a shard's replicated state. */
export interface SlotOwner {
  /** The shard serves the slot while it is `owned` or `leaving`. */
  readonly state: SlotState
  /** The move of the present state; 0 if the state has none. */
  readonly move: number
  /** The epoch in which the slot is or was last owned here; 0 = never, or some of its rows are deleted since. */
  readonly epoch: number
  /** The highest move (or founding) that touched the slot; 0 if none did, and then all fields are 0. */
  readonly lastMove: number
}

/** True if commands and reads are answered here. */
export function isServed(state: SlotState): boolean {
  return state === 'owned' || state === 'leaving'
}
