// Decides which invalidations one tracking connection gets, and when (docs/correctness.md, rule 45).
//
// The connection's node keeps the table of tracked keys, and learns of changes from a watch (`change-feed.ts`), which loses nothing or
// reports a gap. Shards and their logs therefore know nothing of tracking.
//
// - A key enters the table before its read starts, so the watch reports every change that the read has not seen.
// - A change may arrive before the reply of a read that has not seen it. The invalidation then follows that reply, because the client would
//   otherwise keep the old value.
// - The connection's own write invalidates its keys directly after its reply, without waiting for the watch. A native write
//   does so for the node's other connections of its token too, because a program often writes on one connection and reads on another.
// - A watch does not say who made a change. The version of a native write identifies it, but a program returns no version, and a leader
//   may merge the changes of several programs. NOLOOP therefore spares only native writes.
// - If the watch has a gap or an outage, all keys are invalidated. If the table is full, its oldest keys are.
import { type CommandSettings, ErrorReply, prefixOf, shownDatabase } from '@quorate/commands'
import { databaseOfKey, UNHASHED_LENGTH } from '@quorate/protocol'
import type { PortReply } from '../protocol/reply.ts'
import type { ChangeFeed, FeedListener } from './change-feed.ts'
import type { KeyUse } from './key-uses.ts'
import type { TrackingOptions } from './options.ts'
import type { Invalidation } from './redirects.ts'
import { SeenChanges } from './seen-changes.ts'
import type { PrefixTable, TrackingTable } from './table.ts'

export interface TrackerDeps {
  readonly feed: ChangeFeed<Tracker>
  readonly table: TrackingTable<Tracker>
  readonly prefixes: PrefixTable<Tracker>
  readonly settings: CommandSettings
  readonly send: (names: Invalidation) => void
  readonly endOfTurn: (run: () => void) => void
  /** Closes the connection. */
  readonly close: () => void
}

/** The state of a stored key while unanswered commands use it. */
interface KeyInFlight {
  /** The number of uses in unanswered commands, and of the writes among them. */
  uses: number
  writes: number
  /** The number of the last command that reads the key. The reads up to `staleThrough` may have missed a change. */
  lastRead: number
  staleThrough: number
  /** True if the client may have a value from an earlier reply. */
  isCached: boolean
}

interface TrackedUse extends Pick<KeyUse, 'isWrite' | 'commandIndex'> {
  readonly key: string
  /** True if the client has named a key of another database from database 0, by spelling out its prefix. */
  readonly isAlias: boolean
  readonly state: KeyInFlight
}

interface CommandInFlight {
  /** Null if the command has too many keys to track. */
  readonly uses: readonly TrackedUse[] | null
  /** The version that a native write has given its key. */
  version: number | null
}

export class Tracker implements FeedListener {
  readonly feed: ChangeFeed<Tracker>
  readonly #deps: TrackerDeps
  #options: TrackingOptions
  readonly #keys = new Map<string, KeyInFlight>()
  /** Indexed by the command's number on its connection. */
  readonly #commands = new Map<number, CommandInFlight>()
  /** The versions of the changes that wait for the reply to an own write of their key, which may have caused them. */
  readonly #held = new Map<string, number[]>()
  /** The own writes that the watch has yet to report. */
  readonly #ownChanges = new SeenChanges()
  /** The number of an unanswered command that flushes a database, or 0. Its reply is followed by one invalidation of all keys. */
  #flushNumber = 0
  #owesAll = false
  /** True if invalidations were already waiting for a reply at the last tick. */
  #wasHolding = false
  /** In BCAST mode, the names that changed in this turn, by prefix. */
  readonly #broadcast = new Map<string, Set<string>>()

  constructor(options: TrackingOptions, deps: TrackerDeps) {
    this.feed = deps.feed
    this.#deps = deps
    this.#options = options
    deps.feed.listeners.add(this)
    for (const prefix of options.prefixes) deps.prefixes.add(prefix, this)
  }

  get options(): TrackingOptions {
    return this.#options
  }

  set options(options: TrackingOptions) {
    this.#sendBroadcast()
    for (const prefix of this.#options.prefixes) this.#deps.prefixes.delete(prefix, this)
    for (const prefix of options.prefixes) this.#deps.prefixes.add(prefix, this)
    this.#options = options
  }

  stop(): void {
    this.#release()
    this.options = { ...this.#options, prefixes: [] }
    this.feed.listeners.delete(this)
    this.#deps.table.deleteReader(this)
  }

  /** Call this before the command starts. */
  added(number: number, given: readonly KeyUse[], flushes: boolean): void {
    const { table } = this.#deps
    const isBroadcast = this.#options.mode === 'bcast'
    const uses: TrackedUse[] = []
    if (flushes) this.#flushNumber = number
    for (const { key: stored, database, isWrite, commandIndex } of given) {
      const key = stored.toString('latin1')
      const isAlias = databaseOf(key) !== database
      if (isBroadcast && !isAlias && this.#prefixOf(key) === undefined) continue
      const isCached = isBroadcast || table.has(key, this)
      const state = this.#keys.get(key) ?? { uses: 0, writes: 0, lastRead: 0, staleThrough: 0, isCached }
      this.#keys.set(key, state)
      uses.push({ key, state, isAlias, isWrite, commandIndex })
      state.uses += 1
      if (isWrite) state.writes += 1
      else {
        state.lastRead = number
        // No change of this key would reach the client, so the client must not keep the reply.
        if (isAlias || !this.feed.covers(stored)) state.staleThrough = number
        // Such keys would make each lookup in the table linear.
        else if (key.length >= UNHASHED_LENGTH && !isBroadcast) state.staleThrough = number
        else if (!isBroadcast) table.add(key, this)
      }
    }
    if (uses.length > 0) this.#commands.set(number, { uses, version: null })
    table.evict(evicted)
  }

  /** Like `added`, for a command whose reply the client must not keep. */
  addedUntracked(number: number): void {
    this.#commands.set(number, { uses: null, version: null })
  }

  wrote(number: number, version: number): void {
    const command = this.#commands.get(number)
    if (command !== undefined) command.version = version
  }

  /** Call this directly after the reply is written. */
  answered(number: number, reply: PortReply): void {
    const command = this.#commands.get(number)
    if (number === this.#flushNumber) {
      this.#flushNumber = 0
      if (this.#owesAll) this.invalidateAll()
    }
    if (command === undefined) return
    this.#commands.delete(number)
    if (command.uses === null) return this.invalidateAll()
    for (const { key, state, isAlias, isWrite, commandIndex } of command.uses) {
      const own: unknown = commandIndex !== null && Array.isArray(reply) ? reply[commandIndex] : reply
      if (isWrite)
        this.#answeredWrite(key, state, number, own instanceof ErrorReply ? 'failed' : command.version)
      else if (number > state.staleThrough) state.isCached = true
      // A token must not hear of a key that it was not allowed to read.
      else if (!(own instanceof ErrorReply && own.text.startsWith('NOPERM'))) {
        if (isAlias) this.#deps.send([key])
        else this.#send(key)
      }
      state.uses -= 1
      if (state.uses === 0) this.#keys.delete(key)
    }
    this.#sendBroadcast()
  }

  #answeredWrite(key: string, state: KeyInFlight, number: number, version: number | null | 'failed'): void {
    const { mode, noLoop, redirect } = this.#options
    state.writes -= 1
    const held = this.#held.get(key) ?? []
    const isKnown = typeof version === 'number'
    const heldAt = isKnown ? held.indexOf(version) : -1
    if (heldAt >= 0) held.splice(heldAt, 1)
    else if (isKnown) this.#ownChanges.add(key, version)
    // Another connection has no order with this reply, so it would only get the same invalidation twice.
    const awaitsWatch = !isKnown && mode === 'bcast' && redirect !== 0
    const isDue = isKnown ? !noLoop : version !== 'failed' && !awaitsWatch
    if (state.writes === 0 && this.#held.delete(key) && held.length > 0) return this.invalidate(key)
    if (!state.isCached || !isDue) return
    this.#sendCached(key, state)
    if (state.lastRead < number) this.#deps.table.delete(key, this)
  }

  /** Called for a change of a key that is in the table for this connection, or that matches one of its prefixes. */
  changed(key: string, version: number): void {
    if (this.#ownChanges.take(key, version)) return
    const state = this.#keys.get(key)
    if (state === undefined || state.writes === 0) return this.invalidate(key)
    const held = this.#held.get(key)
    if (held === undefined) this.#held.set(key, [version])
    else held.push(version)
  }

  invalidate(key: string): void {
    this.#deps.table.delete(key, this)
    const state = this.#keys.get(key)
    if (state === undefined) return this.#send(key)
    state.staleThrough = state.lastRead
    if (state.isCached) this.#sendCached(key, state)
  }

  invalidateAll(): void {
    this.#owesAll = this.#flushNumber !== 0
    if (!this.#owesAll) this.#sendAll()
  }

  missedChanges(): void {
    this.#ownChanges.clear()
    if (this.#options.mode === 'bcast' || this.#deps.table.hasReader(this)) this.invalidateAll()
  }

  feedEnded(): void {
    this.#sendAll()
    this.#deps.close()
  }

  /** A write may be blocked or wait for a leader, so an invalidation waits for its reply only until the second tick. */
  tick(): void {
    if (this.#wasHolding) this.#release()
    this.#wasHolding = this.#held.size > 0 || this.#owesAll
  }

  #release(): void {
    for (const key of this.#held.keys()) this.invalidate(key)
    this.#held.clear()
    if (this.#owesAll) this.#sendAll()
  }

  #sendAll(): void {
    this.#owesAll = false
    this.#held.clear()
    this.#broadcast.clear()
    this.#deps.table.deleteReader(this)
    for (const state of this.#keys.values()) {
      state.staleThrough = state.lastRead
      state.isCached = this.#options.mode === 'bcast'
    }
    this.#deps.send(null)
  }

  #sendCached(key: string, state: KeyInFlight): void {
    // In BCAST mode, the client may read the key on any connection.
    state.isCached = this.#options.mode === 'bcast'
    this.#send(key)
  }

  #send(key: string): void {
    if (this.#flushNumber !== 0) return void (this.#owesAll = true)
    if (this.#options.mode !== 'bcast') return this.#deps.send([nameOfStored(key)])
    const prefix = this.#prefixOf(key)
    if (prefix === undefined) return
    if (this.#broadcast.size === 0) this.#deps.endOfTurn(this.#sendBroadcast)
    this.#broadcast.set(prefix, (this.#broadcast.get(prefix) ?? new Set()).add(nameOfStored(key)))
  }

  readonly #sendBroadcast = (): void => {
    if (this.#broadcast.size === 0) return
    for (const names of this.#broadcast.values()) this.#deps.send([...names])
    this.#broadcast.clear()
  }

  /** As in Redis, a prefix applies to all databases that the client can select. */
  #prefixOf(key: string): string | undefined {
    if (shownDatabase(databaseOf(key), this.#deps.settings) === null) return undefined
    const name = nameOfStored(key)
    return this.#options.prefixes.find((prefix) => name.startsWith(prefix))
  }
}

export const evicted = (key: string, tracker: Tracker): void => tracker.invalidate(key)

/** No prefix of a database is longer. */
const DATABASE_PREFIX_LENGTH_MAX = 16

const databaseOf = (key: string): number =>
  key.startsWith('\0')
    ? Math.max(0, databaseOfKey(Buffer.from(key.slice(0, DATABASE_PREFIX_LENGTH_MAX), 'latin1')))
    : 0

export const nameOfStored = (key: string): string => key.slice(prefixOf(databaseOf(key)).length)
