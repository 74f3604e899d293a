/**
 * Chooses eviction victims among the entries in memory, using SIEVE (Zhang et al., NSDI 2024). A hand cycles through the records from
 * oldest to newest. A record gets a second chance if it has been used since it was inserted or since the hand last passed. Any other record
 * is a victim. Surviving records keep their position, and new records are added ahead of the hand.
 *
 * The queue is simply the order of the records in their tables, hot tables before overlays, and the visited flag is a bit in each record.
 * SIEVE therefore needs no extra memory or object per key. A write after a checkpoint moves its key to the newest table.
 */
import { isCollectionKey, slotOf, type Victim } from '@quorate/protocol'
import type { EntryTable } from '../entries/entry-table.ts'
import { collectionOf, ENTRY_OVERHEAD_BYTES } from '../entries/entry.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import type { SlotTable } from '../slots/slot-table.ts'

/** The maximum number of records examined per call. This keeps a call to about 0.5 ms. */
const STEPS_MAX = 2048
/**
 * The search for eviction victims gives up after reaching the end of the records this many times. The first pass may start in the middle,
 * and the second may only clear visited flags, so a victim may first turn up in the third.
 */
const ENDS_WITHOUT_VICTIM = 3

export class EvictionHand {
  readonly #known: InMemoryEntries
  readonly #slots: SlotTable
  #table: EntryTable | null = null
  #ref = 0
  /** How many times the hand has reached the end since it last found a victim. */
  #ends = 0

  constructor(known: InMemoryEntries, slots: SlotTable) {
    this.#known = known
    this.#slots = slots
  }

  /**
   * Returns up to `count` victims that would free `bytes` in total. Returns fewer if the hand reaches its step limit or the last record.
   * Returns null if the hand has passed every entry and found nothing evictable.
   */
  choose(bytes: number, count: number): readonly Victim[] | null {
    const victims: Victim[] = []
    let found = 0
    for (let step = 0; step < STEPS_MAX && found < bytes && victims.length < count; step++) {
      const table = this.#advance()
      if (table === null) {
        this.#ends += 1
        break
      }
      const { records } = table
      const ref = this.#ref
      if (records.isAbsent(ref) || records.isPinned(ref) || !this.#isNewest(table, ref)) continue
      if (records.isVisited(ref)) {
        records.setVisited(ref, false)
        continue
      }
      const key = table.key(ref)
      // Skip slots that have moved away or are still arriving, because an eviction in such a slot would be ignored when applied.
      if (!this.#slots.isServed(slotOf(key))) continue
      // Skip pages. They are evicted only through their head, which counts with the size of the whole collection.
      if (isCollectionKey(key)) continue
      const valueAt = records.valueAt(ref)
      found +=
        collectionOf(records.chunk(ref).bytes.subarray(valueAt, valueAt + records.valueLength(ref)))
          ?.pageBytes ?? 0
      victims.push({ key, version: records.version(ref) })
      found += records.keyLength(ref) + records.valueLength(ref) + ENTRY_OVERHEAD_BYTES
    }
    if (victims.length === 0 && this.#ends < ENDS_WITHOUT_VICTIM) return victims
    this.#ends = 0
    return victims.length === 0 ? null : victims
  }

  /** Advances the hand to the next record and returns that record's table. At the end, returns null and resets the hand to the start. */
  #advance(): EntryTable | null {
    const tables = this.#tables()
    // The hand's table may have been dropped as the oldest, or merged into an older table. In that case, continue with the oldest remaining
    // table.
    let at = this.#table === null ? 0 : tables.indexOf(this.#table)
    let ref = at < 0 ? 0 : this.#ref
    if (at < 0) at = 0
    for (; at < tables.length; at++) {
      const table = tables[at]
      const next = table === undefined ? 0 : nextKept(table, ref)
      if (table !== undefined && next !== 0) {
        this.#table = table
        this.#ref = next
        return table
      }
      ref = 0
    }
    this.#table = null
    this.#ref = 0
    return null
  }

  /** All tables, oldest first. */
  #tables(): readonly EntryTable[] {
    const { hot, overlay } = this.#known
    return overlay.frozen === null
      ? [...hot.tables, overlay.active]
      : [...hot.tables, overlay.frozen, overlay.active]
  }

  #isNewest(table: EntryTable, ref: number): boolean {
    const { records } = table
    const { bytes } = records.chunk(ref)
    const found = this.#known.locate(bytes, records.keyAt(ref), records.keyLength(ref), records.keyHash(ref))
    const isNewest = found.table === table && found.ref === ref
    this.#known.clearLastResult()
    return isNewest
  }
}

/** Returns the next record after `ref` that the table has not dropped; 0 if there is none. */
function nextKept(table: EntryTable, ref: number): number {
  let next = table.next(ref)
  while (next !== 0 && table.records.isDropped(next)) next = table.next(next)
  return next
}
