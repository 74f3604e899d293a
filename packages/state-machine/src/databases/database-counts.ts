// Counts the data keys of each Redis database in each slot, for DBSIZE and INFO (docs/internals/redis-port.md, "Whole databases"). The
// counts are derived from the entries, so they are neither stored nor hashed.
import {
  databaseOfKey,
  type DatabaseCount,
  decodeValue,
  isCollectionKey,
  isDataKind,
  keyKindOf,
  mayBeLockOrPlaceholder,
  hasTagStateMark,
  isTagStateKey,
  nextSlotIn,
  TAG_BYTES,
} from '@quorate/protocol'
import { failInvariant } from '../assert.ts'
import type { EntryFields, ShardEntry } from '../entries/entry.ts'
import type { LoadListener } from '../loading/shard-loader.ts'
import type { Flushes } from '../slots/flushes.ts'

/** What an entry adds to its database if its key is counted at all: 0 for nothing, 1 for a key, 3 for a key with a deadline. */
export type Weight = 0 | 1 | 3

/**
 * Returns the weight of an entry with the key `keys[keyAt..keyAt + keyLength)` and the tagged value `bytes[at..at + length)`. For almost
 * every entry it reads two or three bytes, and allocates nothing.
 */
export function weightAt(
  keys: Uint8Array,
  keyAt: number,
  keyLength: number,
  bytes: Uint8Array,
  at: number,
  length: number,
  deadline: number,
): Weight {
  if (bytes[at] === TAG_BYTES && mayBeLockOrPlaceholder(keys, keyAt, keyLength, bytes, at + 1, length - 1)) {
    const kind = keyKindOf(
      keys.subarray(keyAt, keyAt + keyLength),
      decodeValue(bytes.subarray(at, at + length)),
    )
    if (!isDataKind(kind)) return 0
  }
  return deadline === 0 ? 1 : 3
}

type WeighedEntry = Pick<ShardEntry, 'value' | 'deadline'>

export const weightOf = (key: Uint8Array, entry: WeighedEntry | null): Weight =>
  entry === null ? 0 : weightAt(key, 0, key.length, entry.value, 0, entry.value.length, entry.deadline)

/** A database's counts are allocated in blocks of 2^8 slots, so that a database with few keys needs little memory. */
const BLOCK_BITS = 8
const BLOCK_SLOTS = 1 << BLOCK_BITS

/** Invariant: the counts cover exactly the entries that the loader has passed, and that are not flushed. A shard that began empty has nothing to load. */
export class DatabaseCounts implements LoadListener {
  /** By database and block: two numbers for each slot, the keys and those of them with a deadline. Unserved slots are counted too. */
  readonly #blocks: ((Uint32Array | undefined)[] | undefined)[] = []
  readonly #listeners: (((key: Uint8Array, weight: Weight) => void) | undefined)[] = []
  readonly #flushes: Pick<Flushes, 'hides'>

  constructor(flushes: Pick<Flushes, 'hides'>) {
    this.#flushes = flushes
  }

  /** Sets the function that is called when a key joins the database, or gets a deadline. The key may be a view. */
  onGrowth(database: number, listener: (key: Uint8Array, weight: Weight) => void): void {
    this.#listeners[database] = listener
  }

  /** Calls the database's listener for a key that is no longer kept, and so may be evicted like a new one. */
  released(key: Uint8Array, weight: Weight): void {
    this.#listeners[databaseOfKey(key)]?.(key, weight)
  }

  loaded(key: Uint8Array, _hash: number, slot: number, entry: EntryFields): void {
    if (!this.#flushes.hides(key, entry)) this.change(key, slot, 0, weightOf(key, entry))
  }

  finished(): void {}

  /** Records the flush of a pinned database. It leaves only locks, which have no weight. */
  flushed(database: number): void {
    this.#blocks[database] = undefined
  }

  /** Records that the weight of a key's entry has changed. Call it only for a key that the loader has passed. */
  change(key: Uint8Array, slot: number, before: Weight, after: Weight): void {
    const database = databaseOfKey(key)
    if (database < 0 || isCollectionKey(key) || (hasTagStateMark(key) && isTagStateKey(key))) return
    const block = ((this.#blocks[database] ??= [])[slot >> BLOCK_BITS] ??= new Uint32Array(2 * BLOCK_SLOTS))
    const at = 2 * (slot & (BLOCK_SLOTS - 1))
    const keys = (block[at] ?? 0) + (after & 1) - (before & 1)
    const expiring = (block[at + 1] ?? 0) + (after >> 1) - (before >> 1)
    if (expiring < 0 || expiring > keys)
      failInvariant(`slot ${slot}: database ${database} has ${keys} keys, of which ${expiring} expire`)
    block[at] = keys
    block[at + 1] = expiring
    if (after > before) this.#listeners[database]?.(key, after)
  }

  /** Returns the number of the database's keys in one slot, or of those with a deadline. */
  countIn(database: number, slot: number, counted: 'keys' | 'expiring'): number {
    const at = 2 * (slot & (BLOCK_SLOTS - 1)) + (counted === 'keys' ? 0 : 1)
    return this.#blocks[database]?.[slot >> BLOCK_BITS]?.[at] ?? 0
  }

  /** Adds up the slots of the bitmap below `end`, and omits the databases that have no keys there. */
  sum(slots: Uint8Array, end: number): Omit<DatabaseCount, 'isExact'>[] {
    const sums: Omit<DatabaseCount, 'isExact'>[] = []
    for (const [database, blocks] of this.#blocks.entries()) {
      if (blocks === undefined) continue
      let [keys, expiring] = [0, 0]
      for (let slot = nextSlotIn(slots, 0); slot < end;) {
        const block = blocks[slot >> BLOCK_BITS]
        const at = 2 * (slot & (BLOCK_SLOTS - 1))
        keys += block?.[at] ?? 0
        expiring += block?.[at + 1] ?? 0
        slot = nextSlotIn(slots, (block === undefined ? slot | (BLOCK_SLOTS - 1) : slot) + 1)
      }
      if (keys > 0) sums.push({ database, keys, expiring })
    }
    return sums
  }
}
