// The clock's hand over the entries in memory. It lowers the counter of a used entry, and chooses any other as a victim.
import { isCollectionKey, slotAt } from '@quorate/protocol'
import type { EntryTable } from '../entries/entry-table.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import { RecordCursor } from '../entries/record-cursor.ts'
import type { SlotTable } from '../slots/slot-table.ts'
import { isKeptAt } from './kept-entries.ts'
import type { S3Fifo } from './s3-fifo.ts'
import { bytesFreedBy, type VictimBatch } from './victim-batch.ts'

/** The maximum number of records examined per call. This keeps a call to about 1 ms. */
const STEPS_MAX = 4_096

export class EvictionHand {
  readonly #known: InMemoryEntries
  readonly #slots: SlotTable
  readonly #policy: S3Fifo
  readonly #cursor: RecordCursor = new RecordCursor()
  /** Holds the cursor's table, or is null at the start. It is weak, because the hand may rest for long in an overlay that has been merged. */
  #current: WeakSet<EntryTable> | null = null

  constructor(known: InMemoryEntries, slots: SlotTable, policy: S3Fifo) {
    this.#known = known
    this.#slots = slots
    this.#policy = policy
  }

  /**
   * Adds victims from `tables`, which are ordered from oldest to newest, until the batch is full or the steps are used up. Returns true if
   * the hand has reached the end, in which case the next call starts over.
   */
  advance(tables: readonly EntryTable[], batch: VictimBatch): boolean {
    let at = tables.findIndex((table) => this.#current?.has(table) === true)
    if (at < 0) {
      this.#cursor.reset()
      // If the hand's table has gone, its records are behind the hand now.
      at = this.#current === null ? 0 : Math.max(0, tables.length - 1)
    }
    let table = tables[at]
    for (let step = 0; table !== undefined && step < STEPS_MAX && !batch.isFull; step++) {
      const ref = this.#cursor.next(table)
      if (ref === 0) table = tables[(at += 1)]
      else this.#examine(table, ref, batch)
    }
    this.#current = table === undefined ? null : new WeakSet([table])
    return table === undefined
  }

  #examine(table: EntryTable, ref: number, batch: VictimBatch): void {
    const { records } = table
    if (records.isSuperseded(ref) || records.isAbsent(ref) || records.isPinned(ref)) return
    const { bytes } = records.chunk(ref)
    const [at, length, hash] = [records.keyAt(ref), records.keyLength(ref), records.keyHash(ref)]
    const isKept = isKeptAt(
      records.entryClass(ref),
      bytes,
      records.valueAt(ref) + 1,
      records.valueLength(ref) - 1,
      records.deadline(ref),
    )
    if (isKept && batch.sparesKept) return
    const isNewest = this.#known.locate(bytes, at, length, hash).table === table
    this.#known.clearLastResult()
    // Pages are evicted only through their head. An eviction in a slot that has moved away or is still arriving would be ignored.
    if (!isNewest || isCollectionKey(bytes, at, length) || !this.#slots.isServed(slotAt(bytes, at, length)))
      return
    const version = records.version(ref)
    if (this.#policy.isQueued(version) || this.#policy.age(hash) > 0) return
    const key = table.key(ref)
    batch.add(key, version, bytesFreedBy(key, table.view(ref)), isKept)
  }
}
