// Represents a collection while one command reads, changes and saves it (docs/internals/collections.md).
import type { CollectionType } from '@quorate/protocol'
import { CommandError, wrongType } from '../errors.ts'
import { freePages } from './free-pages.ts'
import { emptyHead, type Head, HeadValue, NO_PAGES, totalBytes } from './head.ts'
import type { CollectionHost } from './host.ts'
import { checkCollectionSize, checkHeadSize } from './limits.ts'
import { StoredPages } from './stored-pages.ts'
import { EMPTY_LEAF, heightOf, itemBytes, itemOf } from './tree/page.ts'
import { Tree } from './tree/tree.ts'

// When most members are removed, it is cheaper to rebuild the collection from the remaining ones, provided that they fit easily into one
// log entry.
const REBUILD_REMOVED_PAGES_MIN = 64
const REBUILD_KEPT_BYTES_MAX = 1_048_576

export class Collection {
  readonly type: CollectionType
  /** False for a missing key, which commands see as an empty collection. */
  readonly exists: boolean
  /** The average stored size of a member when the collection was opened; at least 1. */
  readonly memberBytes: number
  readonly tree: Tree
  /** The second tree of a hashed sorted set. Empty otherwise. */
  readonly index: Tree
  /** Only a stream has counters. */
  counters: Buffer
  seed: number
  readonly #host: CollectionHost
  readonly #key: Buffer
  readonly #opened: Head
  #pages: StoredPages

  private constructor(host: CollectionHost, key: Buffer, head: Head, exists: boolean) {
    this.type = head.type
    this.exists = exists
    this.memberBytes = (head.pages.bytes + head.root.length) / Math.max(1, head.length)
    this.seed = head.seed
    this.counters = head.trailer
    this.#host = host
    this.#key = key
    this.#opened = head
    this.#pages = new StoredPages(host, key, head.pages, this.memberBytes)
    this.tree = new Tree(this.#pages, head.root, head.length)
    this.index = this.#hasIndex
      ? new Tree(this.#pages, head.trailer, head.length)
      : new Tree(this.#pages, EMPTY_LEAF, 0)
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

  get isHashed(): boolean {
    return this.seed !== 0
  }

  get #hasIndex(): boolean {
    return this.type === 'zset' && this.isHashed
  }

  charge(work: number): void {
    this.#host.charge(work)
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
    const { tree } = this
    const kept = this.prefersRebuild(tree.length - (to - from)) ? tree.slice(from, to, itemOf) : null
    if (kept !== null && this.mayRebuild(kept.reduce((sum, item) => sum + itemBytes(item), 0))) {
      this.clear()
      tree.insert(0, kept)
    } else {
      tree.remove(to, tree.length)
      tree.remove(0, from)
    }
  }

  /** Writes the pages and the head. The head is written even if its bytes are the same, because WATCH looks only at its version. */
  save(): void {
    const { type, seed, tree } = this
    const host = this.#host
    const { length, root } = tree
    if (length < this.#opened.length) host.noteRemoval()
    const trailer = this.#hasIndex ? this.index.root : this.counters
    const head: Head = { type, length, pages: this.#pages.save(), seed, root, trailer }
    if (length === 0 && type !== 'stream') return host.writeHead(this.#key, null, false)
    if (totalBytes(head) > this.openedBytes) checkCollectionSize(totalBytes(head), host.bytesMaxOf(this.#key))
    const value = new HeadValue(head)
    checkHeadSize(value.bytes)
    host.writeHead(this.#key, value, this.exists)
  }

  transferPagesTo(key: Buffer): void {
    this.#pages.transferTo(key)
  }

  /** Saves a copy with pages of its own. */
  copyTo(key: Buffer): void {
    const copy = new Collection(this.#host, key, emptyHead(this.type), false)
    copy.seed = this.seed
    copy.counters = this.counters
    copy.tree.insert(0, this.tree.slice(0, this.tree.length, itemOf))
    copy.index.insert(0, this.index.slice(0, this.index.length, itemOf))
    copy.save()
  }
}
