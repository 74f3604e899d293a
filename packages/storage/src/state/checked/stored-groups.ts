// Tracks the groups in a state store: the current generation of each group, and whether its head or rows are corrupt.
import type { OpenedRows } from './open-rows.ts'
import type { ReplicaHead } from '../state-store.ts'

/** The changes that a batch makes to head rows. */
export interface HeadChanges {
  readonly heads?: readonly ReplicaHead[]
  /** The group whose head the batch deletes. */
  readonly deletedGroup?: number
}

export class StoredGroups {
  /** Groups whose head cannot be read. */
  readonly damagedHeads: Set<number>
  /** The groups that have an unreadable row other than their head. */
  readonly damagedRows: Set<number>
  /** The current generation of each group that has a readable head. */
  readonly #generations: Map<number, number>
  /** Groups that have a head row, readable or not. */
  readonly #heads: Set<number>

  constructor({ heads, damagedRows }: Pick<OpenedRows, 'heads' | 'damagedRows'>) {
    this.damagedHeads = new Set(heads.damaged)
    this.damagedRows = new Set(damagedRows)
    this.#generations = new Map(heads.heads.map((head) => [head.group, head.generation]))
    this.#heads = new Set(heads.groups)
  }

  /** The groups that have an unreadable head or row, in ascending order. */
  get damaged(): readonly number[] {
    return [...new Set([...this.damagedHeads, ...this.damagedRows])].toSorted((a, b) => a - b)
  }

  has(group: number): boolean {
    return this.#heads.has(group) || this.damagedHeads.has(group) || this.damagedRows.has(group)
  }

  /** Returns the group's current generation, or undefined if the group has no readable head. */
  generationOf(group: number): number | undefined {
    return this.#generations.get(group)
  }

  /** Returns how many head rows the store will have after a batch with these changes is written. */
  headCountAfter({ heads = [], deletedGroup }: HeadChanges): number {
    const groups = new Set(this.#heads)
    for (const { group } of heads) groups.add(group)
    if (deletedGroup !== undefined) groups.delete(deletedGroup)
    return groups.size
  }

  /** Updates the in-memory state after a batch has been written. */
  apply({ heads = [], deletedGroup }: HeadChanges): void {
    for (const { group, generation } of heads) {
      if (this.#generations.get(group) !== generation) this.damagedRows.delete(group)
      this.damagedHeads.delete(group)
      this.#heads.add(group)
      this.#generations.set(group, generation)
    }
    if (deletedGroup === undefined) return
    this.#heads.delete(deletedGroup)
    this.#generations.delete(deletedGroup)
    this.damagedHeads.delete(deletedGroup)
    this.damagedRows.delete(deletedGroup)
  }
}
