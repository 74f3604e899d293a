// A collection command's interface to its program. All reads and work pass through here, and count towards the command's limits.
import { bufferOf, type LargeProgramLimits, limits, type Value } from '@quorate/protocol'
import { type CommandContext, keyOf } from '../command.ts'
import { draftEntry } from '../draft.ts'
import { CommandError, wrongType } from '../errors.ts'
import type { EventName } from '../event-names.ts'
import { isUnderLockPrefix } from '../lock-prefixes.ts'
import { type Head, HeadValue } from '../formats/head.ts'
import { checkMembersHeld, checkPagesRead, checkWork, isNearLimit } from './limits.ts'
import { UNREADABLE_PAGE } from '../formats/page.ts'
import { exceedsMainThreadBudget, readExceedsMainThreadBudget, mainThreadBudget } from '../work-limit.ts'

const HEAD_WORK = 1
const READ_BYTES_PER_WORK = 1024
/** After this many uses of keys and pages, a script is probably in a loop over members. */
const LOOP_ACCESSES = 200

const bytesOf = (value: Value | undefined): Buffer | null =>
  value?.type === 'bytes' ? bufferOf(value.bytes) : null

/** A *name* is a key as the command gives it. A *key* includes the prefix of the database. */
export class CollectionHost {
  readonly now: number
  readonly clockLeadMs: number
  readonly slot: number
  readonly pageBytes: number
  /** Undefined in an ordinary program. */
  readonly largeLimits: LargeProgramLimits | undefined
  readonly #context: CommandContext
  readonly #workBefore: number
  #pagesRead = 0
  #membersHeld = 0
  /** The collections that the command has read, and whose pin is not what today's lock prefixes would give them. */
  #exceptions: Buffer[] | undefined
  /** The collection that the command has saved empty. A command empties at most one, and calls `notify` once for it. */
  #emptied: { readonly key: Buffer; readonly wasStored: boolean } | null = null

  constructor(context: CommandContext) {
    this.now = context.host.now
    this.clockLeadMs = context.host.clockLeadMs ?? 0
    this.slot = context.host.slot
    this.pageBytes = context.host.pageBytes
    this.#context = context
    this.largeLimits = context.host.large?.limits
    this.#workBefore = context.budget.spent
  }

  get rowBytes(): number {
    return this.#context.host.rowBytes ?? limits.valueBytes
  }

  get isLarge(): boolean {
    return Boolean(this.#context.host.large)
  }

  get isInScript(): boolean {
    return this.#context.scriptArgs !== null
  }

  /**
   * True if a missing page should be fetched together with its siblings. A script stops or waits at each missing page, so a long script
   * would otherwise need a fetch for every page.
   */
  get readsAhead(): boolean {
    return this.isInScript && this.#context.draft.accesses > LOOP_ACCESSES
  }

  /** True if the command has nearly used up the pages or the work of an ordinary program's command. */
  get isNearLimit(): boolean {
    return isNearLimit(this.#pagesRead, this.#context.budget.spent - this.#workBefore)
  }

  /** True if the command has read half of the pages that a large program may use. The rest remains for the pages that it creates. */
  get isNearLargeLimit(): boolean {
    return this.#pagesRead > (this.largeLimits?.keys ?? Infinity) / 2
  }

  keyOf(name: Buffer): Buffer {
    return keyOf(this.#context, name)
  }

  bytesMaxOf(key: Buffer): number {
    return this.#context.draft.isInPinnedDatabase(key) ? Infinity : this.#context.host.collectionBytesMax
  }

  randomBelow(end: number): number {
    return Math.floor(this.#context.host.random() * end)
  }

  /** Charges work to the command, and throws if that exceeds its limit. Call this before doing the work. */
  charge(work: number): void {
    const { budget } = this.#context
    checkWork(budget.spent - this.#workBefore + work, this.largeLimits)
    this.expectWork(work)
    budget.charge(work)
  }

  /** Throws if this much further work would exceed `mainThreadBudget`. A command that knows its size early wastes less on the main thread. */
  expectWork(work: number): void {
    const { budget, draft, host } = this.#context
    if (!draft.hasMainThreadBudget) return
    // Only a writing program pauses between its commands. A script's earlier work counts more, because Lua takes longer than its estimate.
    const weight = draft.hasRunScript ? mainThreadBudget.work / mainThreadBudget.readWork : 1
    const earlier = host.isReadOnly ? weight * this.#workBefore : 0
    if (earlier + budget.spent - this.#workBefore + work > mainThreadBudget.work)
      throw host.isReadOnly ? readExceedsMainThreadBudget(this.#workBefore) : exceedsMainThreadBudget()
  }

  /** Call this before the command makes an object for each of this many members. */
  reserveMembers(count: number): void {
    this.#membersHeld += count
    if (this.largeLimits !== undefined) checkMembersHeld(this.#membersHeld, this.largeLimits)
  }

  holdsCollection(key: Buffer): boolean {
    const entry = this.#context.draft.get(key)
    return entry !== null && HeadValue.headOf(entry.value) !== null
  }

  /** Answers WRONGTYPE for a string. */
  readHead(key: Buffer): Head | null {
    this.charge(HEAD_WORK)
    const entry = this.#context.draft.get(key)
    if (entry === null) return null
    const head = HeadValue.headOf(entry.value)
    if (head === null) throw new CommandError(wrongType)
    const { draft, host, settings } = this.#context
    if (
      !host.isReadOnly &&
      entry.pinned !== isUnderLockPrefix(key, settings) &&
      !draft.isInPinnedDatabase(key)
    )
      (this.#exceptions ??= []).push(key)
    return head
  }

  /** Null deletes the key. */
  writeHead(key: Buffer, value: HeadValue | null, keepsDeadline: boolean): void {
    const { draft } = this.#context
    const expiresAt = keepsDeadline ? (draft.get(key)?.expiresAt ?? 0) : 0
    if (value !== null) draft.put(key, draftEntry(value, expiresAt, this.#isPinned(key)))
    else this.#emptied = { key, wasStored: draft.delete(key) }
  }

  /** Announces keyspace events of a collection, followed by `del` if the command has emptied it. Call this after the collection's `save`. */
  notify(name: Buffer | undefined, ...events: readonly EventName[]): void {
    const { draft } = this.#context
    if (draft.events === null || name === undefined) return
    const key = this.keyOf(name)
    const emptied = this.#emptied?.key.equals(key) === true ? this.#emptied : null
    // HSETEX with a past time creates a hash that the draft never sees.
    const isNew = emptied?.wasStored === false && events.length > 0
    if (isNew) draft.events.add('new', key)
    for (const event of events) draft.events.add(event, key)
    if (isNew || emptied?.wasStored === true) draft.events.add('del', key)
  }

  /** Works like `notify` for a command that replaces a key by its result. An empty result only deletes the key. */
  notifyStored(name: Buffer, event: EventName, length: number): void {
    if (length > 0) this.notify(name, event)
    else this.notify(name)
  }

  /** Called for a write with NX, which often takes a lock. */
  noteClaim(name: Buffer): void {
    this.#context.draft.setClass(this.keyOf(name), 'keptIfSmall')
  }

  /**
   * A new collection is a lock if its key has a lock prefix, and a stored one stays what it is. Pinning the head of an older one would
   * protect pages that the quota of locks has never admitted.
   */
  #isPinned(key: Buffer): boolean {
    return this.#isPinnedByName(key) !== (this.#exceptions?.some((one) => one.equals(key)) ?? false)
  }

  #isPinnedByName(key: Buffer): boolean {
    return this.#context.draft.isInPinnedDatabase(key) || isUnderLockPrefix(key, this.#context.settings)
  }

  /** Reads a page. A missing page is charged as `expectedBytes`, so that one command cannot make the leader fetch gigabytes. */
  readPage(key: Uint8Array, expectedBytes: number): Buffer | null {
    this.#pagesRead += 1
    checkPagesRead(this.#pagesRead, this.largeLimits)
    const page = this.readInternal(key)
    this.charge((page?.length ?? expectedBytes) / READ_BYTES_PER_WORK)
    return page
  }

  /** Reads a page or an owner record. */
  readInternal(key: Uint8Array): Buffer | null {
    return bytesOf(this.#context.draft.getInternal(bufferOf(key))?.value)
  }

  /** Returns true if no row has this random key. */
  isUnused(key: Uint8Array): boolean {
    this.#context.host.waits?.expectMissing?.(key)
    return this.readInternal(key) === null
  }

  /** Writes a page or an owner record, or deletes it with null. */
  writeInternal(headKey: Buffer, key: Uint8Array, bytes: Uint8Array | null): void {
    const { draft } = this.#context
    const pinned = this.#isPinned(headKey)
    draft.setInternal(bufferOf(key), bytes === null ? null : draftEntry({ type: 'bytes', bytes }, 0, pinned))
  }

  /** Returns the value that a write to the key would replace, or null. This needs no right to read. */
  replacedValue(key: Buffer): Value | null {
    return this.#context.draft.get(key, 'write')?.value ?? null
  }

  /** Returns false if the program must leave this many bytes of pages to the garbage collector. */
  reserveFreeing(bytes: number): boolean {
    const { draft } = this.#context
    if (bytes > draft.freeableBytes) return false
    draft.freeableBytes -= bytes
    return true
  }

  sawExpiry(deadline: number): void {
    this.#context.host.sawExpiry?.(deadline)
  }

  noteRemoval(): void {
    this.#context.draft.noteRemoval()
  }
}

/**
 * Runs a command. If a page was only missing from memory, no client sees the error, because the leader runs the program again. The error
 * does not abort a transaction, so that one run finds the missing pages of all its commands.
 */
export function withHost<Result>(context: CommandContext, run: (host: CollectionHost) => Result): Result {
  try {
    return run(new CollectionHost(context))
  } catch (error) {
    if (error !== UNREADABLE_PAGE) throw error
    throw new CommandError(
      'ERR the collection is damaged: a page is missing or malformed, or belongs to another key. DEL removes it',
    )
  }
}
