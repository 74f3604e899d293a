/**
 * Indexes the records of an entry table by slot, so that a scan page need not examine every record. The first scan builds the index, and
 * later scans add the records inserted since.
 */
import { limits, slotAt } from '@quorate/protocol'
import type { EntryTable } from '../entries/entry-table.ts'

const INITIAL_CAPACITY = 256

export class RecordsBySlot {
  readonly #table: EntryTable
  /** The head of each slot's linked list: 1 + the index in `#refs` of the slot's newest record, or 0 if the list is empty. */
  readonly #newest: Int32Array = new Int32Array(limits.slots)
  // The references of all indexed records.
  #refs: Int32Array = new Int32Array(INITIAL_CAPACITY)
  /** The list links: for each record, 1 + the index of the previous record in the same slot, or 0 at the end of the list. */
  #before: Int32Array = new Int32Array(INITIAL_CAPACITY)
  #used = 0
  /** The last indexed record, in the order of the arena. */
  #last = 0
  /**
   * The last indexed record in the chunk that was still being filled. Records appended to that chunk later can precede `#last` in arena
   * order.
   */
  #growing = 0
  #reusedChunks = 0

  constructor(table: EntryTable) {
    this.#table = table
  }

  /** Returns references to the newest records of the slot's keys, in any order. */
  of(slot: number): number[] {
    this.#catchUp()
    const { records } = this.#table
    const refs: number[] = []
    for (let index = this.#newest[slot] ?? 0; index !== 0; index = this.#before[index - 1] ?? 0) {
      const ref = this.#refs[index - 1] ?? 0
      // A reference into a freed chunk has a key length of 0.
      if (records.keyLength(ref) > 0 && !records.isSuperseded(ref)) refs.push(ref)
    }
    return refs
  }

  #catchUp(): void {
    const { records } = this.#table
    // A record in a reused chunk precedes `#last` and would be missed, so rebuild the index.
    if (records.reusedChunks !== this.#reusedChunks) this.#reset()
    const grown = this.#growing
    if (grown !== 0)
      for (let ref = records.next(grown); records.inSameChunk(ref, grown); ref = records.next(ref))
        this.#add(ref)
    for (let ref = records.next(this.#last); ref !== 0; ref = records.next(ref)) this.#add(ref)
  }

  #add(ref: number): void {
    const { records } = this.#table
    if (ref >>> 0 > this.#last >>> 0) this.#last = ref
    if (records.isGrowing(ref)) this.#growing = ref
    if (records.isSuperseded(ref)) return
    const slot = slotAt(records.chunk(ref).bytes, records.keyAt(ref), records.keyLength(ref))
    if (this.#used === this.#refs.length) this.#grow()
    this.#refs[this.#used] = ref
    this.#before[this.#used] = this.#newest[slot] ?? 0
    this.#used += 1
    this.#newest[slot] = this.#used
  }

  #reset(): void {
    this.#newest.fill(0)
    this.#used = 0
    this.#last = 0
    this.#growing = 0
    this.#reusedChunks = this.#table.records.reusedChunks
  }

  #grow(): void {
    const [refs, before] = [this.#refs, this.#before]
    this.#refs = new Int32Array(2 * refs.length)
    this.#refs.set(refs)
    this.#before = new Int32Array(2 * before.length)
    this.#before.set(before)
  }
}
