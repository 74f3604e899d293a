// This node's copy of the open moves of slots. The leader of the meta group sends it; a node that has just started knows none for a moment.
import type { SlotMove } from '@quorate/protocol'

/** Invariant: the epoch never goes back. */
export class SlotMovesHolder {
  #epoch = 0
  #moves: readonly SlotMove[] = []
  readonly #listeners: (() => void)[] = []

  /** Index in the meta log of the last change; 0 = none is known. */
  get epoch(): number {
    return this.#epoch
  }

  /** In the order in which they were begun. Each change makes a new list. */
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
