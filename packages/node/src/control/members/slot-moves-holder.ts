// This node's copy of the slot moves in progress, which the meta group's leader broadcasts. It is briefly empty after startup.
import type { SlotMove } from '@quorate/protocol'

/** Invariant: the epoch never goes back. */
export class SlotMovesHolder {
  #epoch = 0
  #moves: readonly SlotMove[] = []
  readonly #listeners: (() => void)[] = []

  /** The meta log index of the last update, or 0 if none is known. */
  get epoch(): number {
    return this.#epoch
  }

  /** The moves, in the order in which they started. Every update creates a new array. */
  get moves(): readonly SlotMove[] {
    return this.#moves
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener)
  }

  offer({ epoch, moves }: { readonly epoch: number; readonly moves: readonly SlotMove[] }): void {
    if (epoch <= this.#epoch) return
    this.#epoch = epoch
    this.#moves = moves
    for (const listener of this.#listeners) listener()
  }
}
