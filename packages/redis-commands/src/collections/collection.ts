// Represents a collection while one command reads, changes and saves it (docs/internals/collections.md).
//
// A trim that removes at least four fifths of a large collection, and keeps at most about 1 MiB, writes the remaining members under a new
// id. The collector frees the old pages.
import { type CollectionType, GROUPS_MARK } from '@quorate/protocol'
import { CommandError, wrongType } from '../errors.ts'
import { freePages } from './free-pages.ts'
import {
  emptyHead,
  encodeTrailer,
  type Head,
  HeadValue,
  NO_PAGES,
  totalBytes,
  trailerOf,
} from '../formats/head.ts'
import type { CollectionHost } from './host.ts'
import { checkCollectionSize, checkHeadSize } from './limits.ts'
import { StoredPages } from './stored-pages.ts'
import { heightOf, type Item, itemBytes, itemOf } from '../formats/page.ts'
import { COPY_WORK, Tree } from './tree/tree.ts'

// When most members are removed, it is cheaper to rebuild the collection from the remaining ones, provided that they fit easily into one
// log entry.
const REBUILD_REMOVED_PAGES_MIN = 64
const REBUILD_KEPT_BYTES_MAX = 1_048_576
/** A rebuild also copies the records of a stream's groups. This many take about 1 MiB. */
const REBUILD_RECORDS_MAX = 25_000
/** Consumers may grow a full stream by a quarter. Otherwise they could not read the entries that they are to delete. */
const DRAINING_FACTOR = 1.25
/** With this many random lookups for each full page, they reach 98% even of pages that are a quarter full. */
const LOOKUPS_PER_PAGE_MIN = 16

export interface SaveOptions {
  /** True for the change of a consumer group, which counts as a removal even if it adds pending entries. */
  readonly isDraining?: boolean
}

const bytesOf = (items: readonly Item[]): number => items.reduce((sum, item) => sum + itemBytes(item), 0)

export class Collection {
  readonly type: CollectionType
  /** False for a missing key, which commands see as an empty collection. */
  readonly exists: boolean
  /** The average stored size of a member when the collection was opened; at least 1. The records of groups and deadlines count as members. */
  readonly memberBytes: number
  readonly tree: Tree
  /** The second tree of a hashed sorted set, the consumer groups of a stream, or the deadlines of a hash's fields. Empty otherwise. */
  readonly index: Tree
  /** The counters of a stream, or the summary of a hash's deadlines. */
  counters: Buffer
  seed: number
  readonly #host: CollectionHost
  readonly #key: Buffer
  readonly #opened: Head
  #pages: StoredPages

  private constructor(host: CollectionHost, key: Buffer, head: Head, exists: boolean) {
    this.type = head.type
    this.exists = exists
    const { counters, index } = trailerOf(head)
    const items = head.length + (head.type !== 'zset' && head.pages.bytes > 0 ? index.length : 0)
    this.memberBytes = (head.pages.bytes + head.root.length) / Math.max(1, items)
    this.seed = head.seed
    this.counters = counters
    this.#host = host
    this.#key = key
    this.#opened = head
    this.#pages = new StoredPages(host, key, head.pages, this.memberBytes)
    this.tree = new Tree(this.#pages, head.root, head.length)
    this.index = new Tree(this.#pages, index.root, index.length)
  }

  /** Opens a collection of any type. Returns null if the key is missing. */
  static at(host: CollectionHost, key: Buffer): Collection | null {
    const head = host.readHead(key)
    return head === null ? null : new Collection(host, key, head, true)
  }

  /** Answers WRONGTYPE unless the key is missing or has one of the types. */
  static open(
    host: CollectionHost,
    name: Buffer,
    type: CollectionType,
    otherType: CollectionType = type,
  ): Collection {
    const key = host.keyOf(name)
    const collection = Collection.at(host, key) ?? new Collection(host, key, emptyHead(type), false)
    if (collection.type !== type && collection.type !== otherType) throw new CommandError(wrongType)
    return collection
  }

  /** Starts an empty collection, which must be saved. It replaces the key's value and deadline, so read all inputs first. */
  static replace(host: CollectionHost, name: Buffer, type: CollectionType): Collection {
    const key = host.keyOf(name)
    freePages(host, key)
    return new Collection(host, key, emptyHead(type), false)
  }

  get openedBytes(): number {
    return totalBytes(this.#opened)
  }

  get headBytesMax(): number {
    return this.#host.pageBytes
  }

  get isHashed(): boolean {
    return this.seed !== 0
  }

  get #hasIndex(): boolean {
    return this.type === 'zset' && this.isHashed
  }

  charge(work: number): void {
    this.#host.charge(work)
  }

  /** Throws now if later charges of this much would, so that the main thread does not begin work that the worker must repeat. */
  expectWork(work: number): void {
    this.#host.charge(work)
    this.#host.charge(-work)
  }

  /** Like `expectWork`, but only for `mainThreadBudget`, so that an estimate above the later charges changes no reply. */
  expectTurnWork(work: number): void {
    this.#host.expectWork(work)
  }

  reserveMembers(count: number): void {
    this.#host.reserveMembers(count)
  }

  randomBelow(end: number): number {
    return this.#host.randomBelow(end)
  }

  /** Returns true if the tree can grow by this many bytes without needing a page. */
  fitsHead(growth: number): boolean {
    return heightOf(this.tree.root) === 0 && this.tree.root.length + growth <= this.#host.pageBytes
  }

  /**
   * Reads all pages of a tree if this many random lookups would reach nearly all of them. A large program begins without pages and repeats
   * a command for each level that it misses, so the command should miss them before it has hashed and sorted its names.
   */
  expectLookups(tree: Tree, count: number): void {
    const pages = tree.length * Math.min(1, this.memberBytes / this.#host.pageBytes)
    if (count >= LOOKUPS_PER_PAGE_MIN * pages && this.#host.isLarge) tree.readPages()
  }

  startHashing(): void {
    this.seed = 1 + this.randomBelow(2 ** 32 - 1)
  }

  /** Returns true if it is cheaper to call `clear` and add the remaining members again than to remove this many members. */
  prefersRebuild(removed: number): boolean {
    const removedBytes = removed * this.memberBytes
    const keptBytes = (this.tree.length - removed) * this.memberBytes
    return (
      removedBytes > REBUILD_REMOVED_PAGES_MIN * this.#host.pageBytes &&
      keptBytes <= Math.min(removedBytes / 4, REBUILD_KEPT_BYTES_MAX)
    )
  }

  /**
   * Returns true if a rebuild that writes this many bytes fits into one log entry, and frees much more than it writes. `prefersRebuild`
   * assumes members of average size, but the remaining ones may be the largest.
   */
  mayRebuild(keptBytes: number): boolean {
    return keptBytes <= Math.min(2 * REBUILD_KEPT_BYTES_MAX, this.openedBytes / 3)
  }

  /** Empties the collection, leaving its pages to the garbage collector. The seed is kept, so that a running scan can continue. */
  clear(): void {
    this.#pages = new StoredPages(this.#host, this.#key, NO_PAGES, this.memberBytes)
    this.tree.reset(this.#pages)
    this.index.reset(this.#pages)
  }

  /** Keeps only the ranks `[from, to)` of a list or stream. */
  trim(from: number, to: number): void {
    const { tree, index } = this
    const triesRebuild = index.length <= REBUILD_RECORDS_MAX && this.prefersRebuild(tree.length - (to - from))
    const kept = triesRebuild ? tree.slice(from, to, itemOf) : []
    const records = triesRebuild ? index.slice(0, index.length, itemOf) : []
    if (triesRebuild && this.mayRebuild(bytesOf(kept) + bytesOf(records))) {
      this.clear()
      tree.insert(0, kept)
      index.insert(0, records)
    } else {
      tree.remove(to, tree.length)
      tree.remove(0, from)
    }
  }

  /** Writes the pages and the head. The head is written even if its bytes are the same, because WATCH looks only at its version. */
  save({ isDraining = false }: SaveOptions = {}): void {
    const { type, tree } = this
    const host = this.#host
    const { length, root } = tree
    const hasRecords = type !== 'zset' && this.index.length > 0
    if (isDraining || length < this.#opened.length) host.noteRemoval()
    const seed = type !== 'stream' ? this.seed : hasRecords ? GROUPS_MARK : 0
    const trailer = hasRecords ? encodeTrailer(this) : this.#hasIndex ? this.index.root : this.counters
    const head: Head = { type, length, pages: this.#pages.save(), seed, root, trailer }
    if (length === 0 && type !== 'stream') return host.writeHead(this.#key, null, false)
    if (totalBytes(head) > this.openedBytes)
      checkCollectionSize(totalBytes(head), host.bytesMaxOf(this.#key) * (isDraining ? DRAINING_FACTOR : 1))
    const value = HeadValue.of(head)
    checkHeadSize(value.length)
    host.writeHead(this.#key, value, this.exists)
  }

  transferPagesTo(key: Buffer): void {
    this.#pages.transferTo(key)
  }

  /** Saves a copy with pages of its own. */
  copyTo(key: Buffer): void {
    this.expectWork((this.tree.length + this.index.length) * COPY_WORK)
    const copy = new Collection(this.#host, key, emptyHead(this.type), false)
    copy.seed = this.seed
    copy.counters = this.counters
    copy.tree.insert(0, this.tree.slice(0, this.tree.length, itemOf))
    copy.index.insert(0, this.index.slice(0, this.index.length, itemOf))
    copy.save()
  }
}
