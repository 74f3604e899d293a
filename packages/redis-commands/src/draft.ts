// One program's view of its slot: the host's entries, with the program's own writes and messages on top. Every use of a key passes
// through here, so this is where slots and rights are checked.
import assert from 'node:assert/strict'
import type { WorkBudget } from '@quorate/lua'
import {
  asKeyMap,
  type ChannelMessage,
  type Effect,
  type EntryClass,
  isCollectionKey,
  limits,
  pinnedDatabaseOf,
  programLimits,
  slotOf,
  type Value,
  exceedsKeyLimit,
  UNHASHED_LENGTH,
} from '@quorate/protocol'
import { continueRow, effectsOf, inheritClass } from './draft-effects.ts'
import { type DraftEntry, draftEntry, editedSizeOf, sizeOf } from './draft-entry.ts'
import { DraftEvents } from './draft-events.ts'
import {
  checkLargeWrites,
  checkUsedKeys,
  checkWrittenBytes,
  PUBLISHED_BYTES_MAX,
  publishedBytesOf,
} from './draft-limits.ts'
import { CommandError, CrossSlotError, keyNotAllowed, notAllowed, wrongKeyLength } from './errors.ts'
import type { ProgramHost } from './host.ts'
import { type ListedAccess, withAccess } from './listed-access.ts'
import type { KeyListing } from './key-listing.ts'
import { type Attempt, isFlushed, newRow, type Row, type Savepoint } from './draft-rows.ts'
import { RecentRows } from './recent-rows.ts'
import { storedEntryOf, visible } from './visible-entry.ts'
import { exceedsMainThreadBudget } from './work-limit.ts'

export { type DraftEntry, draftEntry } from './draft-entry.ts'

type Access = 'read' | 'write'

/** An entry counts towards `touchedBytes` with this many bytes more than its value. */
const ENTRY_BYTES = 100
/** `sizeOf` counts one byte for the type of a value. */
const ROW_BYTES_MAX = 1 + limits.valueBytes
const ACCESS_WORK = 0.5
const NEW_ROW_WORK = 1.5
/** A key of 16 KiB is looked up by its digest. */
const DIGEST_WORK = 64
const WRITTEN_BYTES_PER_WORK = 2_048

export class Draft {
  readonly messages: ChannelMessage[] = []
  /** Null while keyspace notifications are off. */
  readonly events: DraftEvents | null
  /** True once a message has had receivers, even if it was rolled back. */
  hasReceivers = false
  /** The number of key accesses so far, including those that were rolled back. */
  accesses = 0
  /** How many more bytes of pages the program may delete together with their heads. It is 0 at the port, which reads no pages. */
  freeableBytes = 0
  /** See `ProgramBody.hasMainThreadBudget`. */
  hasMainThreadBudget = false
  hasRunScript = false
  /** True once an entry was written with `isNewLock`, which must not hold for a later program. */
  hasNewLock = false
  /** The counted lookups so far. A command that fails keeps its own, as in Redis. */
  hits = 0
  misses = 0
  lastAccess: ListedAccess | null = null
  /** False during a command that protects nothing from eviction. */
  touches = true
  /** The number of earlier programs in the lane. */
  #program = 0
  /** The number of commands that have begun. */
  #command = 0
  #isInScript = false
  #listings = new Map<string, KeyListing>()
  readonly #host: ProgramHost
  readonly #budget: WorkBudget
  #rows = new Map<string, Row>()
  /** Invariant: exactly the rows whose `written` is defined, in the order of their first writes. */
  readonly #changed: Row[] = []
  readonly #savepoints: Savepoint[] = []
  readonly #recent = new RecentRows()
  #attempt: Attempt | null = null
  #validUtf8: WeakMap<Value, number> | null = null
  #writtenBytes = 0
  /** The part of `#writtenBytes` in rows that were changed only in places. */
  #editedBytes = 0
  /** The rows whose `written` is an entry. */
  #writtenEntries = 0
  /** The two parts of `touchedBytes`. */
  #foundBytes = 0
  #writtenBytesPeak = 0
  #listedKeys = 0
  #messageBytes = 0
  /** Whether the program's first write removed something. Null until the first write. */
  #removesFirst: boolean | null = null
  /** The prefix of the database that the program has flushed. Invariant: no row has a `written` from before the flush that it removes. */
  #flushed: Buffer | null = null

  constructor(host: ProgramHost, budget: WorkBudget) {
    this.#host = host
    this.#budget = budget
    this.events = (host.enabledEvents ?? 0) === 0 ? null : new DraftEvents(host)
  }

  get removesFirst(): boolean {
    return this.#removesFirst === true
  }

  get hasFlushed(): boolean {
    return this.#flushed !== null
  }

  /**
   * The size of the values and messages that the program has produced. One row's worth of edited values does not count, so that pipelined
   * changes of a long string share a program, and with it one copy of the row.
   */
  get bytes(): number {
    return this.#writtenBytes - Math.min(this.#editedBytes, ROW_BYTES_MAX) + this.#messageBytes
  }

  /** The size of the entries that the program has found, and the most that it has held in writes. Using an entry again adds nothing. */
  get touchedBytes(): number {
    return this.#foundBytes + this.#writtenBytesPeak + ENTRY_BYTES * this.#listedKeys
  }

  /** The listings of KEYS and SCAN, by their prefixes in Latin-1. */
  get listings(): ReadonlyMap<string, KeyListing> {
    return this.#listings
  }

  keepListing(prefix: string, listing: KeyListing): void {
    if (prefix.length >= UNHASHED_LENGTH) this.#listings = asKeyMap(this.#listings)
    this.#listings.set(prefix, listing)
    this.#attempt?.newListings.push(prefix)
    this.#listedKeys += listing.keys.length
    checkUsedKeys(this.#rows.size + this.#listedKeys, this.#host.large?.limits)
  }

  /** Returns the keys with this prefix that the program has written or deleted, and that the token may read. */
  writtenKeys(prefix: Buffer): Buffer[] {
    const start = prefix.toString('latin1')
    const keys: Buffer[] = []
    this.#budget.charge(this.#changed.length * ACCESS_WORK)
    for (const { key, name } of this.#changed)
      if (name.startsWith(start) && this.#host.may('read', key)) keys.push(key)
    return keys
  }

  /** Takes a key in Latin-1. Returns null if the program has deleted or flushed it, and undefined if the program has not changed it. */
  writtenEntry(name: string): DraftEntry | null | undefined {
    const written = this.#rows.get(name)?.written
    return written === undefined && this.hasFlushed ? null : written
  }

  /** Returns null for a missing key and for a placeholder. A command that reveals no value may ask for the right to write instead. */
  get(key: Buffer, access: Access = 'read'): DraftEntry | null {
    const row = this.#userRow(key, access)
    const entry = visible(this.#current(row), row, this.#host)
    if (row.lookedUpBy !== this.#command) {
      row.lookedUpBy = this.#command
      row.wasFound = entry !== null
    }
    return entry
  }

  /** Called before each further program of a lane. */
  beginProgram(): void {
    this.#program += 1
    this.accesses = 0
    this.hasRunScript = false
  }

  beginCommand(touches: boolean, isInScript: boolean): void {
    this.#isInScript = isInScript
    this.#command += 1
    this.touches = touches
  }

  /** Counts the key as the current command first found it, or not at all if the command has not looked it up. */
  countLookup(key: Buffer): void {
    const row = this.#recent.find(key) ?? this.#rows.get(key.toString('latin1'))
    if (row?.lookedUpBy !== this.#command) return
    if (row.wasFound) this.hits += 1
    else this.misses += 1
    if (this.#host.listsKeys === true) this.#list(row.key, row.wasFound ? 'hit' : 'miss')
  }

  #list(key: Buffer, access: ListedAccess['access']): void {
    this.lastAccess = withAccess({ key, access, command: this.#command, previous: this.lastAccess })
  }

  /** Returns the version that the key had before the program, or 0. A placeholder has a version too. */
  versionOf(key: Buffer, access: Access = 'read'): number {
    this.#userRow(key, access)
    return this.#host.read(key)?.version ?? 0
  }

  /** In a pinned database, the entry is always pinned. `isCounted` gives the change the notification of `INCR`. */
  put(key: Buffer, { value, expiresAt, pinned, isNewLock }: DraftEntry, isCounted = false): void {
    const row = this.#userRow(key, 'write')
    this.events?.addIfNew(row, this.#flushed)
    if (isCounted) row.counted = value
    this.hasNewLock ||= isNewLock === true
    if (this.#isInScript) row.entryClass = 'keptIfSmall'
    this.#write(row, draftEntry(value, expiresAt, pinned || this.isInPinnedDatabase(key), isNewLock))
  }

  /** Returns the class that the key had before the program. */
  storedClassOf(key: Buffer): EntryClass | undefined {
    return this.#host.read(key)?.entryClass
  }

  /** Returns the class that a write would give the key, which must have been read. */
  classOf(key: Buffer): Row['entryClass'] {
    return this.#row(key).entryClass
  }

  /** Gives a class to the entry that the command has just written. */
  setClass(key: Buffer, entryClass: Row['entryClass']): void {
    this.#row(key).entryClass = entryClass
  }

  /** Sets the time to live in ms, or removes it with null. A time of 0 or less deletes the key. Returns false if the key is missing. */
  expire(key: Buffer, ttl: number | null): boolean {
    if (ttl !== null && ttl <= 0) return this.delete(key)
    const row = this.#userRow(key, 'write')
    const entry = visible(this.#current(row), row, this.#host)
    if (entry === null) return false
    this.#write(
      row,
      draftEntry(entry.value, ttl === null ? 0 : this.#host.now + ttl, entry.pinned, entry.isNewLock),
    )
    return true
  }

  /** Returns false if the key was missing. A placeholder is deleted too, so that `getOrSet` discards the value that it is loading. */
  delete(key: Buffer): boolean {
    const row = this.#userRow(key, 'write')
    const entry = this.#current(row)
    if (entry !== null) this.#write(row, null)
    return visible(entry, row, this.#host) !== null
  }

  /** Removes all keys of the pinned database with this prefix, except native locks. The collector frees their pages. */
  flush(prefix: Buffer): void {
    this.checkKey(prefix)
    // Rights are given by prefixes, so the right to write this key covers the whole database.
    if (!this.#host.may('write', prefix)) throw notAllowed('write all keys of the database')
    this.#budget.charge(this.#changed.length * ACCESS_WORK)
    this.#removesFirst ??= true
    this.#flushed = prefix
    for (const row of this.#changed) if (isFlushed(row, row.written ?? null, prefix)) this.#write(row, null)
  }

  /** Reads a collection's page or owner record. The caller has checked the rights at the collection's own key. */
  getInternal(key: Buffer): DraftEntry | null {
    return this.#current(this.#row(key))
  }

  /** Writes a collection's page or owner record, or deletes it with null. The same command must also write the collection's own key. */
  setInternal(key: Buffer, entry: DraftEntry | null): void {
    this.#write(this.#row(key), entry)
  }

  /** Returns the length of the prefix of a value's string that the program has found to be valid UTF-8. */
  validUtf8Bytes(value: Value): number {
    return this.#validUtf8?.get(value) ?? 0
  }

  /** Call this at most once for a value. */
  noteValidUtf8(value: Value, bytes: number): void {
    this.#validUtf8 ??= new WeakMap()
    this.#validUtf8.set(value, bytes)
    this.#attempt?.checkedValues.push(value)
  }

  /** Call this before the writes of a command that removes members from a collection. */
  noteRemoval(): void {
    this.#removesFirst ??= true
  }

  isInPinnedDatabase(key: Buffer): boolean {
    return pinnedDatabaseOf(key) !== undefined
  }

  /** Checks the key's length and slot without reading it. */
  checkKey(key: Buffer): void {
    this.#row(key)
  }

  /** Keeps a message until the commit, and returns the number of its receivers. */
  publish(message: ChannelMessage): number {
    const bytes = publishedBytesOf(message)
    if (this.#messageBytes + bytes > PUBLISHED_BYTES_MAX)
      throw new CommandError(`ERR a transaction can publish at most ${PUBLISHED_BYTES_MAX} bytes`)
    const receivers = this.#host.receivers(message)
    if (receivers === null) throw notAllowed('write to this channel')
    this.#messageBytes += bytes
    this.messages.push(message)
    this.hasReceivers ||= receivers > 0
    return receivers
  }

  /** Opens a savepoint, which `release` or `rollBack` must close. Savepoints nest. */
  save(): void {
    this.#savepoints.push({
      rows: [],
      changed: this.#changed.length,
      messages: this.messages.length,
      messageBytes: this.#messageBytes,
      events: this.events?.length ?? 0,
      removesFirst: this.#removesFirst,
      flushed: this.#flushed,
    })
  }

  release(): void {
    const { rows } = this.#savepoints.pop() ?? assert.fail('no savepoint is open')
    for (const { row, written, savedIn } of rows) {
      row.savedIn = savedIn
      this.#remember(row, written)
    }
  }

  rollBack(): void {
    const savepoint = this.#savepoints.pop() ?? assert.fail('no savepoint is open')
    for (const { row, written, savedIn } of savepoint.rows) {
      row.savedIn = savedIn
      this.#assign(row, written)
    }
    this.#changed.length = savepoint.changed
    this.messages.length = savepoint.messages
    this.#messageBytes = savepoint.messageBytes
    this.events?.truncate(savepoint.events)
    this.#removesFirst = savepoint.removesFirst
    this.#flushed = savepoint.flushed
  }

  /** Opens a savepoint that also covers reads, for a command that may have to be repeated. Attempts do not nest. */
  beginAttempt(): void {
    this.save()
    this.#attempt = {
      hits: this.hits,
      misses: this.misses,
      lastAccess: this.lastAccess,
      accesses: this.accesses,
      freeableBytes: this.freeableBytes,
      foundBytes: this.#foundBytes,
      writtenBytesPeak: this.#writtenBytesPeak,
      listedKeys: this.#listedKeys,
      newListings: [],
      newRows: [],
      readRows: [],
      checkedValues: [],
    }
  }

  keepAttempt(): void {
    this.release()
    this.#attempt = null
  }

  /** Undoes the attempt and forgets its reads, so that the next attempt asks the host again. */
  retractAttempt(): void {
    const attempt = this.#attempt ?? assert.fail('no attempt is open')
    this.rollBack()
    for (const row of attempt.readRows) row.stored = undefined
    for (const { name } of attempt.newRows) this.#rows.delete(name)
    for (const prefix of attempt.newListings) this.#listings.delete(prefix)
    for (const value of attempt.checkedValues) this.#validUtf8?.delete(value)
    this.hits = attempt.hits
    this.misses = attempt.misses
    this.lastAccess = attempt.lastAccess
    this.accesses = attempt.accesses
    this.freeableBytes = attempt.freeableBytes
    this.#foundBytes = attempt.foundBytes
    this.#writtenBytesPeak = attempt.writtenBytesPeak
    this.#listedKeys = attempt.listedKeys
    this.#attempt = null
    this.#recent.clear()
  }

  effects(): Effect[] {
    const effects = effectsOf(this.#changed, this.#host.now)
    return this.#flushed === null ? effects : [{ op: 'flush', key: this.#flushed }, ...effects]
  }

  #userRow(key: Buffer, access: Access): Row {
    const row = this.#row(key)
    if (isCollectionKey(key)) throw new CommandError('ERR this key is reserved for the pages of collections')
    if (!this.#host.may(access, key)) throw keyNotAllowed(access, key)
    return row
  }

  #row(key: Buffer): Row {
    const row = this.#recent.find(key) ?? this.#recent.add(key, this.#lookUp(key))
    if (row.program !== this.#program) {
      continueRow(row, this.#program)
      // Each program of a lane earns work for the entries that it uses, as it does alone. Rewriting one would not raise the peak.
      this.#foundBytes += sizeOf(row.written ?? row.stored) + sizeOf(row.written)
    }
    this.accesses += 1
    this.#budget.charge(ACCESS_WORK)
    return row
  }

  #lookUp(key: Buffer): Row {
    if (key.length === 0 || (key.length > limits.keyBytes && exceedsKeyLimit(key)))
      throw new CommandError(wrongKeyLength)
    const name = key.toString('latin1')
    if (name.length >= UNHASHED_LENGTH) {
      this.#rows = asKeyMap(this.#rows)
      this.#budget.charge(DIGEST_WORK)
    }
    let row = this.#rows.get(name)
    if (row === undefined) {
      if (slotOf(key) !== this.#host.slot) throw new CrossSlotError(key)
      row = newRow(key, name, this.#program)
      this.#rows.set(name, row)
      this.#attempt?.newRows.push(row)
      this.#budget.charge(NEW_ROW_WORK)
      checkUsedKeys(this.#rows.size + this.#listedKeys, this.#host.large?.limits)
    }
    return row
  }

  #current(row: Row): DraftEntry | null {
    const entry = row.written === undefined ? this.#stored(row) : row.written
    inheritClass(row)
    return row.written === undefined && isFlushed(row, entry, this.#flushed) ? null : entry
  }

  #stored(row: Row): DraftEntry | null {
    if (row.stored !== undefined && (row.isTouched || !this.touches)) return row.stored
    const entry = this.#host.read(row.key, row.name, this.touches)
    row.isTouched = this.touches
    if (row.stored !== undefined) return row.stored
    row.stored = entry === null ? null : storedEntryOf(entry, this.#host)
    if (row.earlierValue === undefined) row.earlierClass = entry?.entryClass
    this.#attempt?.readRows.push(row)
    if (row.stored !== null) this.#foundBytes += sizeOf(row.stored) + ENTRY_BYTES
    return row.stored
  }

  #write(row: Row, entry: DraftEntry | null): void {
    if (this.#host.isReadOnly) throw notAllowed('write this key')
    if (this.#host.listsKeys === true && !isCollectionKey(row.key)) this.#list(row.key, 'write')
    if (entry === null) this.#stored(row)
    const size = sizeOf(entry)
    assert(size <= ROW_BYTES_MAX, 'a row is too large')
    checkWrittenBytes(this.#writtenBytes + size)
    // An edited row is copied once, so its later changes pay only for its growth.
    const paid = Math.min(editedSizeOf(entry), editedSizeOf(row.written))
    this.#budget.charge((size - paid) / WRITTEN_BYTES_PER_WORK)
    this.#removesFirst ??= entry === null
    this.#remember(row, row.written)
    this.#assign(row, entry)
    this.#writtenBytesPeak = Math.max(
      this.#writtenBytesPeak,
      this.#writtenBytes + ENTRY_BYTES * this.#writtenEntries,
    )
    const large = this.#host.large?.limits
    if (large !== undefined)
      checkLargeWrites(this.#writtenEntries, this.#writtenBytes - this.#foundBytes, large)
    // The leader would refuse so many entries too, but only after the whole run.
    if (this.hasMainThreadBudget && this.#writtenEntries > programLimits.keys) throw exceedsMainThreadBudget()
  }

  /** Records a row's state for rollback. The savepoint keeps only the oldest state. */
  #remember(row: Row, written: Row['written']): void {
    const savepoint = this.#savepoints.at(-1)
    if (savepoint === undefined || row.savedIn === savepoint) return
    savepoint.rows.push({ row, written, savedIn: row.savedIn })
    row.savedIn = savepoint
  }

  #assign(row: Row, written: Row['written']): void {
    this.#writtenBytes += sizeOf(written) - sizeOf(row.written)
    this.#editedBytes += editedSizeOf(written) - editedSizeOf(row.written)
    this.#writtenEntries += Number(Boolean(written)) - Number(Boolean(row.written))
    if (row.written === undefined) this.#changed.push(row)
    row.written = written
  }
}
