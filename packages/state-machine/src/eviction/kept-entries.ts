// Tells which entries are kept, and adds up their sizes (docs/internals/eviction.md, "Classes"). The sums are derived from the entries, so
// they are neither stored nor hashed.
import {
  type EntryClass,
  isCollectionHead,
  isLargeValueHead,
  isLimitValue,
  isPinnedDatabaseSlot,
  limits,
  ownDeadlineAt,
  pageBytesAt,
} from '@quorate/protocol'
import { ENTRY_OVERHEAD_BYTES, type EntryFields } from '../entries/entry.ts'
import type { LoadListener } from '../loading/shard-loader.ts'
import type { SlotTable } from '../slots/slot-table.ts'

/** Kept entries are spared while they take at most this fraction of a shard's limit, or of a database's quota. */
export const KEPT_FRACTION: number = 1 / 2

/** Returns true for a collection without a deadline, given the untagged value in bytes[at..at + length). */
export const isLastingCollection = (
  bytes: Uint8Array,
  at: number,
  length: number,
  deadline: number,
): boolean =>
  isCollectionHead(bytes, at, length) &&
  !isLargeValueHead(bytes, at, length) &&
  ownDeadlineAt(deadline, bytes, at, length) === 0

/**
 * Returns true if an entry with the untagged value bytes[at..at + length) is kept. A rate limit and a collection show it by their values, so
 * they are kept whichever release wrote them, and a collection follows its deadline.
 */
export const isKeptAt = (
  entryClass: EntryClass | undefined,
  bytes: Uint8Array,
  at: number,
  length: number,
  deadline: number,
): boolean =>
  entryClass === 'kept' || isLimitValue(bytes, at, length) || isLastingCollection(bytes, at, length, deadline)

export const isKept = ({ entryClass, value, deadline }: EntryFields): boolean =>
  isKeptAt(entryClass, value, 1, value.length - 1, deadline)

/** A client can store a head that claims any size. With this bound (64 GiB), the sums stay exact beside 100,000 such heads. */
const PAGE_BYTES_MAX = 2 ** 36

/** Returns the size of a kept entry together with its pages, and 0 for any other. The tagged value is bytes[at..at + length). */
export const keptBytesAt = (
  keyLength: number,
  entryClass: EntryClass | undefined,
  bytes: Uint8Array,
  at: number,
  length: number,
  deadline: number,
): number =>
  isKeptAt(entryClass, bytes, at + 1, length - 1, deadline)
    ? keyLength +
      length +
      ENTRY_OVERHEAD_BYTES +
      Math.min(PAGE_BYTES_MAX, pageBytesAt(bytes, at + 1, length - 1))
    : 0

export const keptBytesOf = (key: Uint8Array, entry: EntryFields | null): number =>
  entry === null
    ? 0
    : keptBytesAt(key.length, entry.entryClass, entry.value, 0, entry.value.length, entry.deadline)

/** Invariant: the sums cover exactly the entries that the loader has passed. */
export class KeptEntries implements LoadListener {
  readonly #slots: Pick<SlotTable, 'unserved' | 'slotsIn'>
  /** The entries that are not pinned, by slot and in all. Unserved slots are counted too. A shard without such entries needs no array. */
  #bySlot: Float64Array | null = null
  #total = 0
  /** The pinned entries in the slot of each pinned database. Other pinned entries are never evicted. */
  readonly #pinned = new Map<number, number>()

  constructor(slots: Pick<SlotTable, 'unserved' | 'slotsIn'>) {
    this.#slots = slots
  }

  /** The size of the kept entries that count against the shard's limit. */
  get bytes(): number {
    let bytes = this.#total
    if (this.#slots.unserved.count === 0) return bytes
    for (const state of ['gone', 'arriving'] as const)
      for (const slot of this.#slots.slotsIn(state)) bytes -= this.#bySlot?.[slot] ?? 0
    return bytes
  }

  /** Returns the size of the kept entries that count against the quota of the database in this slot. */
  pinnedBytesIn(slot: number): number {
    return this.#pinned.get(slot) ?? 0
  }

  loaded(key: Uint8Array, _hash: number, slot: number, entry: EntryFields): void {
    this.add(slot, entry.pinned, keptBytesOf(key, entry))
  }

  finished(): void {}

  /** Adds an entry's `keptBytesOf`, or subtracts it if `bytes` is negative. Call it only for a key that the loader has passed. */
  add(slot: number, pinned: boolean, bytes: number): void {
    if (bytes === 0 || (pinned && !isPinnedDatabaseSlot(slot))) return
    if (pinned) return void this.#pinned.set(slot, this.pinnedBytesIn(slot) + bytes)
    this.#bySlot ??= new Float64Array(limits.slots)
    this.#bySlot[slot] = (this.#bySlot[slot] ?? 0) + bytes
    this.#total += bytes
  }
}
