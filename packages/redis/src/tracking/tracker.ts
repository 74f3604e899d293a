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
// - A watch does not say who made a change, so NOLOOP spares a write only if its result names versions that are this connection's alone.
//   A NOLOOP client keeps what it writes, so an invalidation that has overtaken the reply of a write is repeated after that reply.
// - The keys of a large command enter the table after its reply, in slices. Those that have changed meanwhile are invalidated instead.
// - If the watch has a gap or an outage, all keys are invalidated. If the table is full, its oldest keys are.
import { shownDatabase } from '@quorate/redis-commands'
import { type CommandSettings, type ErrorReply, KeyMap, KeySet, type VersionRange } from '@quorate/protocol'
import { causeOf } from '../protocol/error-causes.ts'
import type { PortReply } from '../protocol/reply.ts'
import { Backlog, type KeySteps } from './backlog.ts'
import type { ChangeFeed, FeedListener } from './change-feed.ts'
import type { ChangedKeys } from './changed-keys.ts'
import { errorIn, type KeyUse } from './key-uses.ts'
import { LargeCommands } from './large-commands.ts'
import type { TrackingOptions } from './options.ts'
import { includes, OwnChanges } from './own-changes.ts'
import type { InvalidatedNames } from './redirects.ts'
import type { SliceQueue } from './slice-queue.ts'
import { databaseOf, nameOfStored } from './stored-keys.ts'
import type { PrefixTable, TrackingTable } from './table.ts'

export interface TrackerDeps {
  readonly feed: ChangeFeed<Tracker>
  readonly table: TrackingTable<Tracker>
  readonly prefixes: PrefixTable<Tracker>
  readonly slices: SliceQueue
  readonly settings: CommandSettings
  readonly send: (names: InvalidatedNames) => void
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
  /** The number of the last command that writes the key. An invalidation has overtaken the replies of the writes up to `overtakenThrough`. */
  lastWrite: number
  overtakenThrough: number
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
  readonly uses: readonly TrackedUse[]
  /** The versions of the command's changes, if its result has named them. */
  versions: VersionRange | null
}

/** The changes of a key that wait for the reply to an own write of it, which may have caused them. */
interface HeldChanges {
  readonly versions: number[]
  hasWaitedForTick: boolean
}

export class Tracker implements FeedListener {
  readonly feed: ChangeFeed<Tracker>
  readonly #deps: TrackerDeps
  #options: TrackingOptions
  readonly #keys = new KeyMap<string, KeyInFlight>()
  /** The unanswered commands, by their number on the connection. */
  readonly #commands = new Map<number, CommandInFlight>()
  readonly #largeCommands: LargeCommands
  readonly #held = new KeyMap<string, HeldChanges>()
  readonly #ownChanges = new OwnChanges()
  /** The number of an unanswered command that flushes a database, or 0. Its reply is followed by one invalidation of all keys. */
  #flushNumber = 0
  #owesAll = false
  /** True if `#owesAll` was already set at the last tick. */
  #wasOwingAll = false
  /** In BCAST mode, the names that changed in this turn, by prefix. */
  readonly #broadcast = new KeyMap<string, KeySet<string>>()
  readonly #backlog: Backlog
  /** The keys that are still to be named before the next null, last first. Null unless `#backlog` has that work. */
  #unnamed: string[] | null = null

  constructor(options: TrackingOptions, deps: TrackerDeps) {
    this.feed = deps.feed
    this.#deps = deps
    this.#options = options
    this.#backlog = new Backlog(deps)
    this.#largeCommands = new LargeCommands({
      recordings: deps.feed.recordings,
      backlog: this.#backlog,
      track: (use, changed, error) => this.#trackLate(use, changed, error),
      overflowed: () => this.invalidateAll(),
    })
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
    for (const key of this.#held.keys()) this.invalidate(key)
    if (this.#owesAll) this.#sendAll()
    this.#backlog.clear()
    this.#largeCommands.clear()
    this.options = { ...this.#options, prefixes: [] }
    this.feed.listeners.delete(this)
    this.#deps.table.deleteReader(this)
  }

  /** Call this before the command starts. */
  added(number: number, given: Iterable<KeyUse>, flushes: boolean): void {
    const { table } = this.#deps
    const isBroadcast = this.#options.mode === 'bcast'
    const uses: TrackedUse[] = []
    if (flushes) this.#flushNumber = number
    for (const { key: stored, database, isWrite, commandIndex } of given) {
      const key = stored.toString('latin1')
      const isAlias = databaseOf(key) !== database
      if (isBroadcast && !isAlias && this.#prefixOf(key) === undefined) continue
      const isCached = isBroadcast || table.has(key, this)
      const state = this.#keys.get(key) ?? newKeyInFlight(isCached)
      this.#keys.set(key, state)
      uses.push({ key, state, isAlias, isWrite, commandIndex })
      state.uses += 1
      if (isWrite) {
        state.writes += 1
        state.lastWrite = number
      } else {
        state.lastRead = number
        // No change of this key would reach the client, so the client must not keep the reply.
        if (isAlias || !this.feed.covers(stored)) state.staleThrough = number
        else if (!isBroadcast) table.add(key, this)
      }
    }
    if (uses.length > 0) this.#commands.set(number, { uses, versions: null })
    table.evict(evicted)
  }

  /** Like `added`, for a command with too many keys to track in one step. `uses` is read after the reply. */
  addedLarge(number: number, uses: Iterable<KeyUse>, bytes: number, flushes: boolean): void {
    if (flushes) this.#flushNumber = number
    this.#largeCommands.add(number, uses, bytes)
  }

  /** Call this before the reply, if no other connection has a part in the changes with these versions. */
  wrote(number: number, versions: VersionRange): void {
    const command = this.#commands.get(number)
    if (command !== undefined) command.versions = versions
  }

  /** Call this directly after the reply is written. */
  answered(number: number, reply: PortReply): void {
    const command = this.#commands.get(number)
    if (number === this.#flushNumber) {
      this.#flushNumber = 0
      if (this.#owesAll) this.#sendAll()
    }
    if (command === undefined) return this.#largeCommands.answered(number, reply)
    this.#commands.delete(number)
    for (const { key, state, isAlias, isWrite, commandIndex } of command.uses) {
      const error = errorIn(reply, commandIndex)
      if (isWrite) this.#answeredWrite(key, state, number, error === null ? command.versions : 'failed')
      else if (number > state.staleThrough) state.isCached = true
      else if (!isDenial(error)) {
        if (isAlias) this.#backlog.send(key)
        else this.#send(key)
      }
      state.uses -= 1
      if (state.uses === 0) this.#keys.delete(key)
    }
    this.#sendBroadcast()
  }

  #answeredWrite(
    key: string,
    state: KeyInFlight,
    number: number,
    versions: VersionRange | null | 'failed',
  ): void {
    const { mode, noLoop, redirect } = this.#options
    state.writes -= 1
    const held = this.#held.get(key)?.versions ?? []
    const isKnown = versions !== null && versions !== 'failed'
    const heldAt = isKnown ? held.findIndex((version) => includes(versions, version)) : -1
    if (heldAt >= 0) held.splice(heldAt, 1)
    else if (isKnown && versions.upTo > versions.after) this.#ownChanges.add(key, versions)
    // Another connection has no order with this reply, so it would only get the same invalidation twice.
    const awaitsWatch = !isKnown && mode === 'bcast' && redirect !== 0
    const isDue = isKnown ? !noLoop : versions !== 'failed' && !awaitsWatch
    const isOvertaken = noLoop && number <= state.overtakenThrough && versions !== 'failed'
    state.isCached ||= isOvertaken
    if (state.writes === 0 && this.#held.delete(key) && held.length > 0) return this.invalidate(key)
    if (!state.isCached || !(isDue || isOvertaken)) return
    this.#sendCached(key, state)
    if (state.lastRead < number) this.#deps.table.delete(key, this)
  }

  /** Does for one key of an answered large command what `added` and `answered` do for the keys of others. */
  #trackLate(
    { key: stored, database, isWrite }: KeyUse,
    changed: ChangedKeys,
    error: ErrorReply | null,
  ): void {
    const { table } = this.#deps
    const isBroadcast = this.#options.mode === 'bcast'
    const key = stored.toString('latin1')
    if (isWrite) {
      if (error === null && (isBroadcast || table.has(key, this))) this.invalidate(key)
      return
    }
    if (isDenial(error)) return
    if (databaseOf(key) !== database) return this.#backlog.send(key)
    if (changed.has(key) || !this.feed.covers(stored)) return this.#send(key)
    if (isBroadcast) return
    table.add(key, this)
    // A later write of the key may be in flight, whose change the watch would not report again.
    const state = this.#keys.get(key)
    if (state !== undefined) state.isCached = true
    table.evict(evicted)
  }

  /** Called for a change of a key that is in the table for this connection, or that matches one of its prefixes. */
  changed(key: string, version: number): void {
    if (this.#ownChanges.take(key, version)) return
    const state = this.#keys.get(key)
    if (state === undefined || state.writes === 0) return this.invalidate(key)
    const held = this.#held.get(key)
    if (held === undefined) this.#held.set(key, { versions: [version], hasWaitedForTick: false })
    else held.versions.push(version)
  }

  invalidate(key: string): void {
    this.#deps.table.delete(key, this)
    const state = this.#keys.get(key)
    if (state === undefined) return this.#send(key)
    state.overtakenThrough = state.lastWrite
    state.staleThrough = state.lastRead
    if (state.isCached) this.#sendCached(key, state)
  }

  /** Called after a flush, for which Redis sends only the null too. */
  flushed(): void {
    this.#owesAll = this.#flushNumber !== 0
    if (!this.#owesAll) this.#sendAll()
  }

  /** Names the tracked keys before the null, because some clients, such as Lettuce, cannot handle a null. BCAST has no keys to name. */
  invalidateAll(): void {
    if (this.#options.mode === 'bcast') return this.flushed()
    const isNaming = this.#unnamed !== null
    this.#unnamed = this.#deps.table.keysOf(this).toReversed()
    if (!isNaming) this.#backlog.add(this.#nameKeys())
  }

  /** A key that the client reads meanwhile stays in the table, because a client that ignores the null keeps it. */
  *#nameKeys(): KeySteps {
    for (let key = this.#unnamed?.pop(); key !== undefined; key = this.#unnamed?.pop()) {
      if (this.#deps.table.has(key, this)) this.invalidate(key)
      yield key.length
    }
    this.#unnamed = null
    this.#backlog.sendCollected()
    if (this.#flushNumber === 0) this.#deps.send(null)
    else this.#owesAll = true
  }

  /** Like `invalidateAll`, for a tracker that is about to stop and has no later turn. */
  invalidateAllNow(): void {
    this.#backlog.finish()
    this.invalidateAll()
    this.#backlog.finish()
  }

  missedChanges(isFlushing: boolean): void {
    this.#ownChanges.clear()
    if (this.#options.mode !== 'bcast' && !this.#deps.table.hasReader(this)) return
    if (isFlushing) this.flushed()
    else this.invalidateAll()
  }

  feedEnded(): void {
    this.#sendAll()
    this.#deps.close()
  }

  /** A write may be blocked or wait for a leader, so an invalidation waits for its reply only until the second tick. */
  tick(): void {
    for (const [key, held] of this.#held) {
      if (held.hasWaitedForTick) {
        this.#held.delete(key)
        this.invalidate(key)
      }
      held.hasWaitedForTick = true
    }
    if (this.#owesAll && this.#wasOwingAll) this.#sendAll()
    this.#wasOwingAll = this.#owesAll
  }

  #sendAll(): void {
    this.#owesAll = false
    this.#held.clear()
    this.#broadcast.clear()
    this.#deps.table.deleteReader(this)
    for (const state of this.#keys.values()) {
      if (state.isCached || state.lastRead > 0) state.overtakenThrough = state.lastWrite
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
    if (this.#options.mode !== 'bcast') return this.#backlog.send(nameOfStored(key))
    const prefix = this.#prefixOf(key)
    if (prefix === undefined) return
    if (this.#broadcast.size === 0) this.#deps.endOfTurn(this.#sendBroadcast)
    this.#broadcast.set(prefix, (this.#broadcast.get(prefix) ?? new KeySet()).add(nameOfStored(key)))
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

const newKeyInFlight = (isCached: boolean): KeyInFlight => ({
  uses: 0,
  writes: 0,
  lastRead: 0,
  staleThrough: 0,
  lastWrite: 0,
  overtakenThrough: 0,
  isCached,
})

/** A token must not hear of a key that it was not allowed to read. */
const isDenial = (error: ErrorReply | null): boolean => causeOf(error) === 'notAllowed'
