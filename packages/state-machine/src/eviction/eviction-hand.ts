/**
 * Chooses victims among the entries in memory, by SIEVE (Zhang et al., NSDI 2024). A hand goes from the oldest record to the newest,
 * round and round. It spares a record once if it was used since it came, or since the hand passed; any other record is a victim. Spared
 * records stay in their place, and new ones are added in front of the hand.
 *
 * The order is that of the records in their tables, hot ones before overlays, and the mark of a use is a bit in the record: that costs
 * neither memory nor an object for any key. A write after a checkpoint moves its key to the newest table.
 */
import { slotOf, type Victim } from '@quorate/protocol'
import type { EntryTable } from '../entries/entry-table.ts'
import { ENTRY_OVERHEAD_BYTES } from '../entries/entry.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import type { SlotTable } from '../slots/slot-table.ts'

/** The most records that one call looks at: about half a millisecond. */
const STEPS_MAX = 2048
/** The hand may begin in the middle, then spare every entry in a whole round, and find a victim only in the next. */
const ENDS_WITHOUT_VICTIM = 3

export class EvictionHand {
  readonly #known: InMemoryEntries
  readonly #slots: SlotTable
  #table: EntryTable | null = null
  #ref = 0
  /** How often the hand has come to the end since the last victim. */
  #ends = 0

  constructor(known: InMemoryEntries, slots: SlotTable) {
    this.#known = known
    this.#slots = slots
  }

  /**
   * Returns victims worth `bytes`, at most `count`; fewer if the hand takes too many steps or comes to the end. Null if it has passed
   * every entry and none can go.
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
      // Apply would not evict it: slots that have moved away, or are arriving, are not this shard's to change.
      if (!this.#slots.isServed(slotOf(key))) continue
      victims.push({ key, version: records.version(ref) })
      found += records.keyLength(ref) + records.valueLength(ref) + ENTRY_OVERHEAD_BYTES
    }
    if (victims.length === 0 && this.#ends < ENDS_WITHOUT_VICTIM) return victims
    this.#ends = 0
    return victims.length === 0 ? null : victims
  }

  /** Goes to the next record and returns its table; null at the end, from where the hand begins anew. */
  #advance(): EntryTable | null {
    const tables = this.#tables()
    // If the hand's table is gone, it was older than all others or was merged into an older one: the hand goes on with the oldest.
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
