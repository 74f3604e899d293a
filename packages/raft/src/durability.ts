// Tracks how much of the local state is on disk. Each persist (disk write) gets a number, and their completions determine the durable index
// and term (dissertation 10.2.1).
import type { EntryMeta } from './entry.ts'
import type { HardState, Persist } from './effects.ts'
import { violated } from './invariant.ts'

interface PendingPersist {
  readonly number: number
  /** The first index that the persist writes; null if it writes no entries. */
  readonly firstIndex: number | null
  /** The term that the persist records; null if it records none. */
  readonly term: number | null
}

export interface DurabilityImage {
  readonly number: number
  readonly endedNumber: number
  readonly pending: readonly PendingPersist[]
  readonly durableIndex: number
  readonly durableTerm: number
}

/**
 * Tracks the durable index. A persist (disk write) at index i truncates everything above i, so an index is durable only while it is below
 * the first index of every pending persist.
 *
 * It would not be enough to compare a completed persist's index and term with the log. The entry may since have been replaced and then
 * written again, with those writes still pending (B12).
 */
export class Durability {
  #number = 0
  #endedNumber = 0
  #pending: PendingPersist[] = []
  #durableIndex: number
  #durableTerm: number

  constructor(lastIndex: number, term: number) {
    this.#durableIndex = lastIndex
    this.#durableTerm = term
  }

  static of({ number, endedNumber, pending, durableIndex, durableTerm }: DurabilityImage): Durability {
    const durability = new Durability(durableIndex, durableTerm)
    durability.#number = number
    durability.#endedNumber = endedNumber
    durability.#pending = [...pending]
    return durability
  }

  image(): DurabilityImage {
    return {
      number: this.#number,
      endedNumber: this.#endedNumber,
      pending: [...this.#pending],
      durableIndex: this.#durableIndex,
      durableTerm: this.#durableTerm,
    }
  }

  get durableIndex(): number {
    return this.#durableIndex
  }

  get durableTerm(): number {
    return this.#durableTerm
  }

  /** Records that the entries from `firstIndex` on have changed in memory, so they are no longer durable. */
  overwritten(firstIndex: number): void {
    if (firstIndex <= this.#durableIndex) this.#durableIndex = firstIndex - 1
  }

  begin(hardState: HardState | null, entries: readonly EntryMeta[]): Persist {
    const number = ++this.#number
    this.#pending.push({
      number,
      firstIndex: entries[0]?.index ?? null,
      term: hardState?.currentTerm ?? null,
    })
    return { number, hardState, entries }
  }

  /** Records that all persists up to `number` have completed. `lastIndex` is the last index of the log. */
  end(number: number, lastIndex: number): void {
    if (!Number.isSafeInteger(number) || number > this.#number) {
      violated('HOST', `persist ${number} ended, the last one begun is ${this.#number}`)
    }
    if (number <= this.#endedNumber) return
    this.#endedNumber = number
    let ended = 0
    for (const pending of this.#pending) {
      if (pending.number > number) break
      if (pending.term !== null) this.#durableTerm = pending.term
      ended++
    }
    this.#pending.splice(0, ended)
    this.#durableIndex = lastIndex
    for (const { firstIndex } of this.#pending) {
      if (firstIndex !== null) this.overwritten(firstIndex)
    }
  }

  /**
   * Records that a durable snapshot covers everything up to `index`. If `replaced`, the snapshot replaced the whole log, so the entries of
   * pending persists no longer matter.
   */
  covered(index: number, replaced: boolean): void {
    if (replaced) {
      this.#pending = this.#pending.map((pending) => ({ ...pending, firstIndex: null }))
      this.#durableIndex = index
      return
    }
    // The snapshot makes the entries up to `index` durable, so pending persists now matter only for later entries.
    this.#pending = this.#pending.map((pending) => {
      const { firstIndex } = pending
      return firstIndex !== null && firstIndex <= index ? { ...pending, firstIndex: index + 1 } : pending
    })
    this.#durableIndex = Math.max(this.#durableIndex, index)
  }
}
