// A hash as commands see it: without its expired fields, which stay stored until a write purges them.
import type { EventName } from '../event-names.ts'
import type { Item, ItemCursor } from '../formats/page.ts'
import { Collection } from './collection.ts'
import { Dictionary } from './dictionary.ts'
import { FieldDeadlines } from './field-deadlines.ts'
import type { CollectionHost } from './host.ts'
import { DECODE_WORK } from './tree/tree.ts'

/** A write purges this many expired fields more than it names, so they are removed faster than writes can add them. */
const PURGED_MIN = 16
/** The purged fields may be this much larger than the written ones (64 KiB), so that a small write stays small. */
const PURGED_BYTES_MIN = 65_536
/** More than a field takes beside its name and value. */
const FIELD_OVERHEAD_BYTES = 64

const bytesOf = (fields: readonly Item[]): number =>
  fields.reduce((sum, { key, value }) => sum + key.length + value.length + FIELD_OVERHEAD_BYTES, 0)

export class RedisHash {
  /** Includes the expired fields. */
  readonly stored: Dictionary
  readonly #host: CollectionHost
  readonly #name: Buffer
  /** Null while no field has a deadline. */
  #deadlines: FieldDeadlines | null
  /** True once the command has removed expired fields. */
  isPurged = false

  constructor(host: CollectionHost, name: Buffer, collection: Collection) {
    this.stored = new Dictionary(collection)
    this.#host = host
    this.#name = name
    this.#deadlines = collection.index.length === 0 ? null : new FieldDeadlines(host, collection)
  }

  static open(host: CollectionHost, name: Buffer): RedisHash {
    return new RedisHash(host, name, Collection.open(host, name, 'hash'))
  }

  get length(): number {
    return this.stored.length - (this.#deadlines?.countExpired() ?? 0)
  }

  get mayHaveExpired(): boolean {
    return this.#deadlines?.mayHaveExpired === true
  }

  get(name: Buffer): Buffer | null {
    return this.mayHaveExpired ? (this.getAll([name])[0] ?? null) : this.stored.get(name)
  }

  getAll(names: readonly Buffer[]): (Buffer | null)[] {
    const values = this.stored.getAll(names)
    if (!this.mayHaveExpired) return values
    const areExpired = this.#areExpired(names)
    return values.map((value, at) => (areExpired[at] === true ? null : value))
  }

  /** Returns null for a missing field, and `Infinity` for one without a deadline. */
  deadlinesOf(names: readonly Buffer[]): (number | null)[] {
    const deadlines = this.#deadlines?.getAll(names) ?? []
    return this.stored.getAll(names).map((value, at) => {
      const deadline = deadlines[at] ?? Infinity
      return value === null || deadline <= this.#host.now ? null : deadline
    })
  }

  withoutExpired<Field>(fields: Field[], nameOf: (field: Field) => Buffer): Field[] {
    if (!this.mayHaveExpired) return fields
    const areExpired = this.#areExpired(fields.map(nameOf))
    return fields.filter((_, at) => areExpired[at] !== true)
  }

  #areExpired(names: readonly Buffer[]): boolean[] {
    return (this.#deadlines?.getAll(names) ?? []).map((deadline) => deadline <= this.#host.now)
  }

  /** Returns the ranks of the expired fields in `stored`, in ascending order. */
  expiredRanks(): number[] {
    if (this.#deadlines === null) return []
    return this.stored.ranksOf(this.#deadlines.expiredNames()).toSorted((left, right) => left - right)
  }

  decodeAll<Field>(decode: (cursor: ItemCursor) => Field): Field[] {
    const { collection, tree } = this.stored
    if (!this.mayHaveExpired) return tree.slice(0, tree.length, decode)
    const expired = new Set(this.expiredRanks())
    collection.reserveMembers(tree.length - expired.size)
    collection.charge((tree.length - expired.size) * DECODE_WORK)
    const fields: Field[] = []
    tree.forEach(0, tree.length, (cursor, rank) => {
      if (!expired.has(rank)) fields.push(decode(cursor))
    })
    return fields
  }

  /** Returns the number of new fields. */
  set(fields: readonly Item[], keepsDeadlines: boolean): number {
    if (this.#deadlines !== null) {
      const names = fields.map(({ key }) => key)
      this.#purge(names, bytesOf(fields))
      if (!keepsDeadlines) this.#deadlines.set(names, Infinity)
    }
    return this.stored.set(fields)
  }

  /** Returns the number of fields that existed. */
  delete(names: readonly Buffer[]): number {
    this.#purge(names)
    return this.#remove(names)
  }

  /** The fields must exist. A deadline that has passed deletes them, and `Infinity` removes their deadlines. */
  setDeadline(names: readonly Buffer[], deadline: number): void {
    this.#purge(names)
    if (deadline <= this.#host.now) this.#remove(names)
    else (this.#deadlines ??= new FieldDeadlines(this.#host, this.stored.collection)).set(names, deadline)
  }

  /** Deletes the key if it has only expired fields left. Announces the purge, if there was one, and then the events. */
  save(...events: readonly EventName[]): void {
    const { collection } = this.stored
    const summary = this.#deadlines?.summarize()
    if (summary === null) collection.clear()
    else if (summary !== undefined) collection.counters = summary
    collection.save()
    this.#host.notify(this.#name, ...(this.isPurged ? (['hexpired', ...events] as const) : events))
  }

  /** Removes the expired ones of the fields that the command is about to change, and some others. */
  #purge(names: readonly Buffer[], writtenBytes = 0): void {
    if (this.#deadlines?.mayHaveExpired !== true || this.isPurged) return
    this.isPurged = true
    const areExpired = this.#areExpired(names)
    const fitting = Math.ceil((PURGED_BYTES_MIN + writtenBytes) / this.stored.collection.memberBytes)
    const others = this.#deadlines.expiredNames(Math.min(PURGED_MIN + names.length, fitting))
    this.#remove([...names.filter((_, at) => areExpired[at]), ...others])
  }

  #remove(names: readonly Buffer[]): number {
    this.#deadlines?.set(names, Infinity)
    return this.stored.delete(names)
  }
}
