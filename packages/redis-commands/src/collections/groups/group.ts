// One consumer group of a stream while a command reads and changes it (docs/internals/collections.md, "Consumer groups").
//
// A group's counts are differences of ranks, and destroying it removes one range and its name. A change of a group counts as a removal,
// so consumers may exceed the size limit of a collection or database by a quarter. Otherwise they could not drain a full stream.
//
// A read that finds nothing does not refresh its consumer's `idle`, because each poll would then be a write.
import { checkNameSize } from '../limits.ts'
import { ID_MAX, idBytesOf, type Stream, type StreamId } from '../stream.ts'
import { readAll } from '../tree/page-store.ts'
import { type Item, itemOf, NO_BYTES, UNREADABLE_PAGE } from '../../formats/page.ts'
import {
  type Consumer,
  decodeConsumer,
  decodeNumber,
  decodeOwner,
  decodePending,
  decodeDeliveryProgress,
  encodeConsumer,
  encodeNumber,
  encodePending,
  encodeDeliveryProgress,
  idAtEndOf,
  kinds,
  type PendingEntry,
  type DeliveryProgress,
  recordKey,
  REST_AT,
} from './layout.ts'
import { Records } from './records.ts'

/** The work of encoding or decoding one record, beside that of the tree. */
const RECORD_WORK = 1.5
/** The work of decoding a consumer, sorting it by its name and describing it in a reply. */
const CONSUMER_WORK = 8
/** Visiting this many neighbouring records costs no more than finding one by its key. */
const VISITS_PER_SEEK = 8
const PASS_GROWTH = 4

type Ranks = readonly [from: number, to: number]

export interface PendingRange {
  /** Only this consumer's entries. */
  readonly owner?: Consumer | undefined
  readonly start?: StreamId
  readonly end?: StreamId
  /** How many entries the caller is likely to take. */
  readonly expected: number
  /** How many entries the caller takes at most. */
  readonly limit?: number
  /** Set if the caller looks up each id in the stream. The leader then fetches those pages together. */
  readonly readsEntries?: boolean
}

const idOf = ({ key }: Item): StreamId => idAtEndOf(key)
const pendingOf = (record: Item): PendingEntry => decodePending(idOf(record), record.value)
const nameKeyOf = (name: Buffer): Buffer => recordKey(0, kinds.groupName, name)

/**
 * Splits a range that the caller may leave early into passes that grow, beginning with `expected` ranks. A pass that misses a page makes
 * the leader run the command again, so passes of one length would need quadratic work after a restart.
 */
function* passesOf([from, to]: Ranks, expected: number): Generator<Ranks, void> {
  for (let start = from, length = Math.max(1, expected); start < to; length *= PASS_GROWTH) {
    yield [start, Math.min(to, start + length)]
    start += length
  }
}

/** Counts and listings show the group as it was opened, whereas lookups also see the command's changes. */
export class Group {
  readonly stream: Stream
  readonly name: Buffer
  /** True once the command has created a consumer. */
  hasNewConsumer = false
  readonly #number: number
  readonly #records: Records

  private constructor(stream: Stream, name: Buffer, number: number) {
    this.stream = stream
    this.name = name
    this.#number = number
    this.#records = new Records(stream.collection.index)
  }

  /** Returns null if the stream or the group is missing. */
  static open(stream: Stream, name: Buffer): Group | null {
    const { value } = stream.collection.index.seek(nameKeyOf(name))
    return value === null ? null : new Group(stream, name, decodeNumber(value))
  }

  /** Adds a group with an unused name. */
  static create(stream: Stream, name: Buffer, progress: DeliveryProgress): void {
    checkNameSize(name)
    const { index } = stream.collection
    // Each group has a `progress` record, so the tree ends with a record of the greatest number in use.
    const number = index.length === 0 ? 1 : 1 + index.at(index.length - 1, ({ key }) => decodeNumber(key))
    const group = new Group(stream, name, number)
    group.#records.set(nameKeyOf(name), encodeNumber(number))
    group.progress = progress
    group.#records.flush()
    stream.save()
  }

  static countIn({ collection: { index } }: Stream): number {
    return index.length === 0 ? 0 : index.seek(encodeNumber(1)).rank
  }

  /** Returns the groups in the order of their names. */
  static allOf(stream: Stream): Group[] {
    return stream.collection.index.slice(
      0,
      Group.countIn(stream),
      ({ key, value }) => new Group(stream, key.subarray(REST_AT), decodeNumber(value)),
    )
  }

  get progress(): DeliveryProgress {
    return decodeDeliveryProgress(this.#records.get(this.#key(kinds.progress)))
  }

  set progress(progress: DeliveryProgress) {
    this.#records.set(this.#key(kinds.progress), encodeDeliveryProgress(progress))
  }

  get consumerCount(): number {
    const [from, to] = this.#ranksOf(kinds.consumerName)
    return to - from
  }

  get pendingCount(): number {
    const [from, to] = this.#ranksOf(kinds.pending)
    return to - from
  }

  /** Returns the consumers in the order of their names. */
  consumers(): Consumer[] {
    const [from, to] = this.#ranksOf(kinds.consumer)
    this.stream.collection.charge((to - from) * CONSUMER_WORK)
    return this.#records.tree
      .slice(from, to, itemOf)
      .map(({ key, value }) => decodeConsumer(decodeNumber(key, REST_AT), value))
      .toSorted((left, right) => left.name.compare(right.name))
  }

  consumerNamed(name: Buffer): Consumer | null {
    const number = this.#records.get(this.#key(kinds.consumerName, name))
    return number === null ? null : this.consumerAt(decodeNumber(number))
  }

  consumerAt(number: number): Consumer {
    return decodeConsumer(number, this.#records.get(this.#consumerKey(number)))
  }

  /** Notes that the consumer is active, and creates it if necessary. A command may create only one consumer. Returns its number. */
  touchConsumer(name: Buffer, now: number): number {
    const consumer = this.consumerNamed(name) ?? this.#nameConsumer(name)
    this.#setConsumer({ ...consumer, seenAt: now })
    return consumer.number
  }

  /** Creates the consumer. If it exists, this writes nothing, so that only a consumer's first empty poll is a write. */
  addConsumer(name: Buffer, now: number): void {
    if (this.#records.get(this.#key(kinds.consumerName, name)) === null) this.touchConsumer(name, now)
  }

  /** Returns the pending entry of each id, or null. */
  findPending(ids: readonly StreamId[]): (PendingEntry | null)[] {
    return readAll(ids, (id) => this.pendingAt(id))
  }

  pendingAt(id: StreamId): PendingEntry | null {
    this.#charge(1)
    const value = this.#records.get(this.#pendingKey(id))
    return value === null ? null : decodePending(id, value)
  }

  /** Yields pending entries in the order of their ids. */
  *pending(range: PendingRange): Generator<PendingEntry, void> {
    const { owner, start = 0n, end = ID_MAX, expected, limit = Infinity, readsEntries = false } = range
    const keyOf = (id: StreamId): Buffer =>
      owner === undefined ? this.#pendingKey(id) : this.#ownedKey(owner.number, id)
    const from = this.#rankOf(keyOf(start))
    const last = this.#records.tree.seek(keyOf(end))
    const to = last.rank + (last.value === null ? 0 : 1)
    for (const pass of passesOf([from, Math.min(to, from + limit)], expected)) {
      this.#charge(pass[1] - pass[0])
      const entries =
        owner === undefined
          ? this.#records.tree.slice(...pass, pendingOf)
          : this.#mapOwned(owner.number, pass, pendingOf)
      if (readsEntries) readAll(entries, ({ id }) => this.stream.has(id))
      yield* entries
    }
  }

  /** Returns the least and the greatest pending id, or null if nothing is pending. */
  pendingBounds(): [first: StreamId, last: StreamId] | null {
    const [from, to] = this.#ranksOf(kinds.pending)
    const idAt = (rank: number): StreamId => this.#records.tree.at(rank, idOf)
    return from === to ? null : [idAt(from), idAt(to - 1)]
  }

  /** Makes the entry pending, and takes it from its previous owner. */
  setPending(entry: PendingEntry): void {
    const { id, owner } = entry
    const previous = this.pendingAt(id)
    this.#records.set(this.#pendingKey(id), encodePending(entry))
    if (previous?.owner === owner) return
    if (previous !== null) this.#setOwned(previous, false)
    this.#setOwned(entry, true)
  }

  /** Returns false if the entry was not pending. */
  removePending(id: StreamId): boolean {
    const entry = this.pendingAt(id)
    if (entry === null) return false
    this.#records.set(this.#pendingKey(id), null)
    this.#setOwned(entry, false)
    return true
  }

  /** Asks for the records of the entries' owners, so that the leader fetches their pages together. */
  readOwners(entries: readonly (PendingEntry | null)[]): void {
    const owners = new Set(entries.flatMap((entry) => (entry === null ? [] : entry.owner)))
    readAll([...owners], (owner) => this.consumerAt(owner))
  }

  /** Writes the changes. Without any it writes nothing, so a command that finds nothing can run in a read-only program. */
  save(): void {
    if (this.#records.flush()) this.stream.save({ isDraining: true })
  }

  /** Deletes a consumer with its pending entries, and saves the stream. */
  deleteConsumer({ number, name }: Consumer): void {
    const { tree } = this.#records
    const ownedFrom = (owner: number): number => this.#rankOf(this.#key(kinds.owned, encodeNumber(owner)))
    const owned: Ranks = [ownedFrom(number), ownedFrom(number + 1)]
    this.#charge(owned[1] - owned[0])
    // A consumer may have a million entries, so this keeps only their ranks. Later ranks go first, so that the earlier ones stay valid.
    tree.removeEach(this.#mapOwned(number, owned, (_, rank) => rank))
    tree.remove(...owned)
    tree.removeEach(
      [this.#key(kinds.consumerName, name), this.#consumerKey(number)].map((key) => this.#stored(key).rank),
    )
    this.stream.save({ isDraining: true })
  }

  /** Deletes the group with all its records, and saves the stream. */
  destroy(): void {
    const { tree } = this.#records
    tree.remove(this.#rankOf(encodeNumber(this.#number)), this.#rankOf(encodeNumber(this.#number + 1)))
    tree.removeEach([this.#rankOf(nameKeyOf(this.name))])
    this.stream.save({ isDraining: true })
  }

  /** Decodes the `pending` record of each of a consumer's `owned` records with the ranks `[from, to)`. */
  #mapOwned<Decoded>(
    owner: number,
    [from, to]: Ranks,
    decode: (record: Item, rank: number) => Decoded,
  ): Decoded[] {
    const { tree } = this.#records
    const pendingRankAt = (rank: number): number => this.#stored(this.#pendingKey(tree.at(rank, idOf))).rank
    if (to - from > VISITS_PER_SEEK) {
      const [first = 0, last = 0] = readAll([from, to - 1], pendingRankAt)
      if (last - first < (to - from) * VISITS_PER_SEEK) {
        this.stream.collection.reserveMembers(to - from)
        this.#charge((last - first) / VISITS_PER_SEEK)
        const decoded: Decoded[] = []
        tree.forEach(first, last + 1, (record, rank) => {
          if (decodeOwner(record.value) === owner) decoded.push(decode(record, rank))
        })
        return decoded
      }
    }
    this.#charge(to - from)
    return readAll(tree.slice(from, to, idOf), (id) => {
      const record = this.#stored(this.#pendingKey(id))
      return decode(record, record.rank)
    })
  }

  #nameConsumer(name: Buffer): Consumer {
    checkNameSize(name)
    const [from, to] = this.#ranksOf(kinds.consumer)
    const number =
      from === to ? 0 : 1 + this.#records.tree.at(to - 1, ({ key }) => decodeNumber(key, REST_AT))
    this.#records.set(this.#key(kinds.consumerName, name), encodeNumber(number))
    this.hasNewConsumer = true
    return { number, name, seenAt: 0, pendingCount: 0 }
  }

  #setConsumer(consumer: Consumer): void {
    this.#records.set(this.#consumerKey(consumer.number), encodeConsumer(consumer))
  }

  #setOwned({ id, owner }: PendingEntry, isOwned: boolean): void {
    this.#charge(3)
    const consumer = this.consumerAt(owner)
    this.#setConsumer({ ...consumer, pendingCount: consumer.pendingCount + (isOwned ? 1 : -1) })
    this.#records.set(this.#ownedKey(owner, id), isOwned ? NO_BYTES : null)
  }

  #charge(records: number): void {
    this.stream.collection.charge(records * RECORD_WORK)
  }

  #rankOf(key: Buffer): number {
    return this.#records.tree.seek(key).rank
  }

  /** Returns a record that must exist, as it was when the group was opened. */
  #stored(key: Buffer): Item & { readonly rank: number } {
    const { rank, value } = this.#records.tree.seek(key)
    if (value === null) throw UNREADABLE_PAGE
    return { key, value, rank }
  }

  #ranksOf(kind: number): Ranks {
    return [this.#rankOf(this.#key(kind)), this.#rankOf(this.#key(kind + 1))]
  }

  #key(kind: number, rest?: Buffer): Buffer {
    return recordKey(this.#number, kind, rest)
  }

  #consumerKey(number: number): Buffer {
    return this.#key(kinds.consumer, encodeNumber(number))
  }

  #pendingKey(id: StreamId): Buffer {
    return this.#key(kinds.pending, idBytesOf(id))
  }

  #ownedKey(owner: number, id: StreamId): Buffer {
    return this.#key(kinds.owned, Buffer.concat([encodeNumber(owner), idBytesOf(id)]))
  }
}
