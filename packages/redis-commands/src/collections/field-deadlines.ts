// The second tree of a hash, which holds the deadlines of its fields (docs/internals/collections.md, "Expiry of fields").
//
// A field with a deadline has two records. The key of one is `deadline | name`, so the expired fields have the first ranks. The key of the
// other is `Infinity | name`, and its value is the deadline. Times are written as scores.
import { decodeDeadlineSummary, encodeDeadlineSummary, type FieldDeadlineSummary } from '@quorate/protocol'
import { type ItemCursor, NO_BYTES, UNREADABLE_PAGE } from '../formats/page.ts'
import type { PrefixedItem } from '../formats/prefixed-item.ts'
import type { Collection } from './collection.ts'
import type { CollectionHost } from './host.ts'
import { readScore, SCORE_BYTES, scoreItem, scoreKey } from './score.ts'

const NO_DEADLINES: FieldDeadlineSummary = { own: Infinity, first: Infinity, last: Infinity, offset: 0 }

const nameOf = (cursor: ItemCursor): Buffer => cursor.view(cursor.keyAt + SCORE_BYTES, cursor.valueAt)

/** Deadlines are on the log clock, and `Infinity` means none. */
export class FieldDeadlines {
  readonly #host: CollectionHost
  readonly #collection: Collection
  /** As the command has found it. */
  readonly #summary: FieldDeadlineSummary

  constructor(host: CollectionHost, collection: Collection) {
    const summary = collection.index.length === 0 ? NO_DEADLINES : decodeDeadlineSummary(collection.counters)
    if (summary === null || collection.index.length % 2 !== 0) throw UNREADABLE_PAGE
    this.#host = host
    this.#collection = collection
    this.#summary = summary
  }

  /** The number of fields that have a deadline. */
  get length(): number {
    return this.#collection.index.length / 2
  }

  /** Reads no page. A command never stores a deadline that has passed, so this holds until its end. */
  get mayHaveExpired(): boolean {
    return this.#summary.first <= this.#host.now
  }

  countExpired(): number {
    if (!this.mayHaveExpired) return 0
    const { rank } = this.#collection.index.seek(
      scoreKey(this.#host.now + 1 - this.#summary.offset, NO_BYTES),
    )
    if (rank > 0) this.#host.sawExpiry(this.#deadlineAt(rank - 1))
    return rank
  }

  /** Returns the names of the fields that have expired first. */
  expiredNames(countMax: number = Infinity): Buffer[] {
    return this.#collection.index.slice(0, Math.min(countMax, this.countExpired()), nameOf)
  }

  /** The deadlines may have passed. */
  getAll(names: readonly Buffer[]): number[] {
    if (this.length === 0) return names.map(() => Infinity)
    const items = names.map((name) => scoreItem(Infinity, name))
    this.#collection.index.locate(items)
    return items.map(({ stored }) => {
      const deadline = stored === null ? Infinity : this.#timeIn(stored)
      if (deadline <= this.#host.now) this.#host.sawExpiry(deadline)
      return deadline
    })
  }

  /** Gives the fields one deadline. Names may repeat. */
  set(names: readonly Buffer[], deadline: number): void {
    const { index } = this.#collection
    const old = this.getAll(names)
    const removed = names.flatMap((name, at) => this.#recordsOf(name, old[at] ?? Infinity))
    index.removeEach(index.locate(removed).flatMap(({ stored, rank }) => (stored === null ? [] : rank)))
    const added = index.locate(names.flatMap((name) => this.#recordsOf(name, deadline)))
    index.put(added.filter((item, at) => !item.hasKeyOf(added[at + 1])))
  }

  /** Returns the summary for the head, or null if all fields have expired. The draft fills in the key's own deadline. */
  summarize(): Buffer | null {
    const { length } = this
    if (length === 0) return NO_BYTES
    const last = length < this.#collection.tree.length ? Infinity : this.#deadlineAt(length - 1)
    if (last <= this.#host.now) return null
    return encodeDeadlineSummary({ ...this.#summary, first: this.#deadlineAt(0), last })
  }

  #recordsOf(name: Buffer, deadline: number): PrefixedItem[] {
    if (deadline === Infinity) return []
    const time = deadline - this.#summary.offset
    const byName = scoreItem(Infinity, name)
    byName.value = scoreKey(time, NO_BYTES)
    return [scoreItem(time, name), byName]
  }

  #deadlineAt(rank: number): number {
    return this.#collection.index.at(rank, ({ key }) => this.#timeIn(key))
  }

  #timeIn(bytes: Buffer): number {
    const time = bytes.length < SCORE_BYTES ? NaN : readScore(bytes, 0) + this.#summary.offset
    if (!Number.isSafeInteger(time)) throw UNREADABLE_PAGE
    return time
  }
}
