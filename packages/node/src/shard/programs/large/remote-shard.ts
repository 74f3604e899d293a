// The worker's copy of what a large program has asked its leader: rows, lists of keys, rights and subscribers. The leader's state stands
// still during the run, so nothing in it becomes outdated. What is not known yet is guessed, and `confirmGuesses` asks for it.
//
// The worker does not block on a missing row: a queue's script uses five missing keys for each job, and each would cost a turn of the
// leader's event loop.
import assert from 'node:assert/strict'
import { rowsOfSmallCollection } from '@quorate/redis-commands'
import {
  type ChannelMessage,
  KeyMap,
  KeySet,
  type ProgramEntry,
  programLimits,
  type ScannedKey,
} from '@quorate/protocol'
import { isExpired, keyFromName, keyName } from '@quorate/state-machine'
import type { ProgramCaller } from '../../../base/requests.ts'
import { READ_AHEAD_KEYS_MIN } from '../../fetch-rows.ts'
import type { RowAccess, LargeJob, ListedName, QueryAnswer, Querying } from './messages.ts'
import { unpackRows } from './packed-rows.ts'

/** The leader looks up this many keys in a few milliseconds. */
const KEYS_PER_QUERY = 1_024
/** A program may list this many times the keys that it may use. */
const LISTED_KEYS_FACTOR = 4

type Receivers = ReturnType<ProgramCaller['receivers']>
type ListedKey = Pick<ScannedKey, 'key' | 'kind'>

export class RemoteShard implements ProgramCaller {
  /** Set once the worker holds more than the program may read. Nothing further is fetched. */
  exceeded: 'keys' | 'read_bytes' | null = null
  readonly #job: LargeJob
  readonly #rows = new KeyMap<string, ProgramEntry | null>()
  readonly #lists = new KeyMap<string, readonly ListedKey[]>()
  readonly #rights: Record<RowAccess, Map<string, boolean>> = { read: new KeyMap(), write: new KeyMap() }
  readonly #receivers = new KeyMap<string, Receivers>()
  readonly #guessedLists = new KeySet<string>()
  readonly #guessedRights: Record<RowAccess, Set<string>> = { read: new KeySet(), write: new KeySet() }
  readonly #guessedChannels = new KeyMap<string, ChannelMessage>()
  #bytes = 0
  #listedKeys = 0
  #listedBytes = 0
  /** How many more bytes of pages may be read in advance. They do not count as read. */
  #readAheadBytes: number = programLimits.readBytes / 2

  constructor(job: LargeJob) {
    this.#job = job
  }

  /** Returns undefined if the row must be fetched. */
  read(_key: Uint8Array, name: string): ProgramEntry | null | undefined {
    return this.#rows.get(name)
  }

  /** Guesses that the caller may use the key. */
  may(access: RowAccess, key: Uint8Array): boolean {
    if (this.#job.mayUseAllKeys) return true
    const name = keyName(key)
    const known = this.#rights[access].get(name)
    if (known === undefined) this.#guessedRights[access].add(name)
    return known ?? true
  }

  /** Guesses that nobody has subscribed. */
  receivers(message: ChannelMessage): Receivers {
    const name = `${message.kind} ${keyName(message.channel)}`
    const known = this.#receivers.get(name)
    if (known === undefined) this.#guessedChannels.set(name, message)
    return known === undefined ? 0 : known
  }

  /** Guesses that there is no such key. */
  listKeys(prefix: Uint8Array): readonly ListedKey[] {
    const known = this.#lists.get(keyName(prefix))
    if (known === undefined) this.#guessedLists.add(keyName(prefix))
    return known ?? []
  }

  /** Fetches the rows, and with many rows also the pages of the small collections among them. */
  *fetch(keys: readonly Uint8Array[]): Querying<void> {
    const names = keys.map((key) => keyName(key))
    this.#bytes += yield* this.#fetchRows(names, this.#job.limits.readBytes - this.#bytes)
    if (this.#bytes > this.#job.limits.readBytes) this.exceeded ??= 'read_bytes'
    if (this.exceeded !== null || names.length < READ_AHEAD_KEYS_MIN) return
    const pages: string[] = []
    for (const name of names) {
      const value = this.#rows.get(name)?.value
      const collection = value === undefined ? null : rowsOfSmallCollection(this.#job.slot, value)
      if (collection === null || collection.bytes > this.#readAheadBytes) continue
      this.#readAheadBytes -= collection.bytes
      pages.push(...collection.keys.map((key) => keyName(key)))
    }
    yield* this.#fetchRows(pages, Infinity)
  }

  /** Asks for all that a run has guessed, including these keys, which it took for absent. Returns true if every guess was right. */
  *confirmGuesses(keys: readonly Uint8Array[]): Querying<boolean> {
    const areAllowed = yield* this.#confirmRights()
    const areUnheard = yield* this.#confirmReceivers()
    let areEmpty = true
    for (const prefix of this.#guessedLists) if ((yield* this.#list(prefix)) > 0) areEmpty = false
    this.#guessedLists.clear()
    yield* this.fetch(keys)
    return areAllowed && areUnheard && areEmpty && keys.every((key) => this.#rows.get(keyName(key)) === null)
  }

  /** Stops once it has fetched more than `bytesMax`. Returns the size of the new rows. */
  *#fetchRows(all: readonly string[], bytesMax: number): Querying<number> {
    const names = all.filter((name) => !this.#rows.has(name))
    let bytes = 0
    for (let at = 0; at < names.length && bytes <= bytesMax;) {
      const answer = yield { type: 'rows', names: names.slice(at, at + KEYS_PER_QUERY) }
      assert(answer.type === 'rows', 'the leader answered another query')
      bytes += answer.packed.length
      for (const entry of unpackRows(answer.packed)) this.#rows.set(names[at++] ?? '', entry)
    }
    return bytes
  }

  *#confirmRights(): Querying<boolean> {
    const uses = (['read', 'write'] as const).flatMap((access) =>
      Array.from(this.#guessedRights[access], (name) => [access, name] as const),
    )
    this.#guessedRights.read.clear()
    this.#guessedRights.write.clear()
    let areAllowed = true
    for (let at = 0; at < uses.length; at += KEYS_PER_QUERY) {
      const some = uses.slice(at, at + KEYS_PER_QUERY)
      const answer = yield { type: 'rights', uses: some }
      assert(answer.type === 'rights', 'the leader answered another query')
      for (const [index, [access, name]] of some.entries())
        this.#rights[access].set(name, answer.allowed[index] === true)
      areAllowed &&= !answer.allowed.includes(false)
    }
    return areAllowed
  }

  *#confirmReceivers(): Querying<boolean> {
    let areUnheard = true
    for (const [name, { kind, channel }] of this.#guessedChannels) {
      const answer = yield { type: 'receivers', kind, channel: keyName(channel) }
      assert(answer.type === 'receivers', 'the leader answered another query')
      this.#receivers.set(name, answer.count)
      areUnheard &&= answer.count === 0
    }
    this.#guessedChannels.clear()
    return areUnheard
  }

  /** Returns the number of keys with the prefix. */
  *#list(prefix: string): Querying<number> {
    const listed: ListedName[] = []
    for (let after: string | null = ''; after !== null && this.exceeded === null;) {
      const answer: QueryAnswer = yield { type: 'keys', prefix, after }
      assert(answer.type === 'keys', 'the leader answered another query')
      listed.push(...answer.keys)
      after = answer.after
      this.#listedKeys += answer.keys.length
      for (const { name } of answer.keys) this.#listedBytes += name.length
      if (this.#listedBytes > this.#job.limits.readBytes) this.exceeded = 'read_bytes'
      if (this.#listedKeys > LISTED_KEYS_FACTOR * this.#job.limits.keys) this.exceeded = 'keys'
    }
    // The leader lists at its log clock, which may be earlier than the run.
    yield* this.fetch(listed.filter(({ isExpiring }) => isExpiring).map(({ name }) => keyFromName(name)))
    const live = listed.filter(({ name }) => !isExpired(this.#rows.get(name)?.expiresAt ?? 0, this.#job.now))
    this.#lists.set(
      prefix,
      live.map(({ name, kind }) => ({ key: keyFromName(name), kind })),
    )
    return live.length
  }
}
