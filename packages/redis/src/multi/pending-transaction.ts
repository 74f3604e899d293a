// A transaction's private view of its keys, which buffers writes until the commit. Each read becomes a condition: the transaction commits
// only if the key is still unchanged.
import {
  type Change,
  type ConditionalResult,
  type Entry,
  type OperationEvent,
  type OperationOptions,
  QuorateError,
  type Transacted,
} from '@quorate/client'
import { slotOf } from '@quorate/protocol'
import { CommandError } from '../commands/arguments.ts'
import {
  isConsistentSnapshot,
  type KeyRead,
  readKey,
  readSnapshot,
  type KeyReads,
  nameOf,
} from '../keyspace/key-read.ts'
import { crossSlot } from '../cluster/slots.ts'
import type { Store, StoreOptions, Watched } from '../keyspace/store.ts'
import type { TransactionMemory } from './transaction-memory.ts'

/** A ttl in ms, measured from `since`. `ttl` is undefined if the key never expires. */
interface Expiry {
  readonly ttl: number | undefined
  readonly since: number
}

interface PendingValue {
  readonly value: unknown
  /** True if `value` is still the value that was read from the cluster. */
  readonly isUnchanged: boolean
  /** If false, the value that the transaction wrote is exempt from eviction. */
  readonly evict?: false | undefined
  readonly expiry: Expiry
}

type ReadOptions = Pick<OperationOptions, 'observer'>

interface KeyState {
  readonly key: Buffer
  /** The version that was read: 0 if the key was missing, and null if it has not been read. */
  readonly seen: number | null
  /** The entry that was read. The commit rewrites its value or expiry only if `held` differs from it. */
  readonly read: PendingValue | null
  readonly held: PendingValue | null
  /** Equals `seen` until the transaction writes the key, and is a transaction-local version afterwards. */
  readonly version: number
  /** True if a command deleted the key. This also removes a `getOrSet` placeholder, so that the result of its load is discarded. */
  readonly isDeleted: boolean
}

export class PendingTransaction implements Store {
  readonly #store: Store
  readonly #now: () => number
  readonly #memory: TransactionMemory
  readonly #states = new Map<string, KeyState>()
  /** The latest read of each key from the cluster. */
  readonly #reads: Map<string, KeyRead>
  /** Transaction-local versions are negative, so they cannot collide with the cluster's versions, which start at 1. */
  #lastVersion = 0
  #handledBytes = 0
  /** Invariant: all keys of `#states` are in this slot. */
  #slot: number | undefined
  /** The key states from before the innermost `withRollback` changed them; undefined for a key that had no state. */
  #undo = new Map<string, KeyState | undefined>()

  /** `reads` are earlier reads to reuse instead of fetching those keys again. `slot` defaults to the slot of the first key used. */
  constructor(store: Store, now: () => number, memory: TransactionMemory, reads: KeyReads, slot?: number) {
    this.#memory = memory
    this.#slot = slot
    this.#store = store
    this.#now = now
    this.#reads = new Map(reads)
  }

  /** The total value bytes that commands have read or written, including repeated accesses. It is a proxy for their running time. */
  get handledBytes(): number {
    return this.#handledBytes
  }

  get reads(): KeyReads {
    return this.#reads
  }

  /** Rolls back the writes of `run` if it throws. Its reads remain conditions of the transaction, because the error depends on them. */
  async withRollback<Result>(run: () => Promise<Result>): Promise<Result> {
    const outer = this.#undo
    const own = new Map<string, KeyState | undefined>()
    this.#undo = own
    try {
      const result = await run()
      for (const [name, state] of own) if (!outer.has(name)) outer.set(name, state)
      return result
    } catch (error) {
      for (const [name, state] of own)
        if (state === undefined) this.#states.delete(name)
        else this.#states.set(name, state)
      throw error
    } finally {
      this.#undo = outer
    }
  }

  /** Returns the conditional changes that commit the transaction, or null if a watched key has changed. */
  changes(watched: Watched): Change[] | null {
    const changes: Change[] = []
    for (const [name, { key, version }] of watched) {
      if ((this.#reads.get(name)?.version ?? version) !== version) return null
      if (!this.#states.has(name)) changes.push({ op: 'check', key, ...conditionOf(version) })
    }
    for (const [name, state] of this.#states) {
      const seen = state.seen ?? watched.get(name)?.version ?? null
      changes.push({ ...changeOf(state), ...(seen !== null && conditionOf(seen)) })
    }
    return changes
  }

  /** Returns true if all these keys have been read, and the reads were valid at a single point in time. */
  sawConsistentSnapshot(keys: readonly Buffer[]): boolean {
    const reads = keys.flatMap((key) => this.#reads.get(nameOf(key)) ?? [])
    return reads.length === keys.length && isConsistentSnapshot(reads)
  }

  async get(key: Buffer): Promise<unknown> {
    const { held } = await this.#load(key)
    this.#handledBytes += sizeOf(held)
    return held?.value
  }

  async getEntry(key: Buffer, { observer }: ReadOptions = {}): Promise<Entry | undefined> {
    const { held, version } = await this.#load(key)
    if (held === null) {
      // The key holds a placeholder. Report its version to the observer, as the real client does during a `getOrSet` load.
      if (version > 0)
        observer?.({ result: { type: 'entry', version, value: { type: 'integer' } } } as OperationEvent)
      return undefined
    }
    this.#handledBytes += sizeOf(held)
    const { ttl, since } = held.expiry
    if (ttl === undefined) return { value: held.value, version, expiresAt: undefined }
    const left = Math.max(1, ttl - (this.#now() - since))
    return { value: held.value, version, expiresAt: this.#now() + left, ttl: left }
  }

  async getMany(keys: readonly Buffer[]): Promise<Map<Buffer, unknown>> {
    await this.#prefetch(keys)
    const found = new Map<Buffer, unknown>()
    for (const key of keys) {
      const { held } = await this.#load(key)
      if (held !== null) found.set(key, held.value)
    }
    return found
  }

  async set(key: Buffer, value: unknown, options: StoreOptions = {}): Promise<ConditionalResult> {
    const { ttl, evict, signal: _, ...condition } = options
    const isBlind = Object.keys(condition).length === 0
    const state = isBlind ? this.#stateOf(key) : await this.#load(key)
    if (!holds(condition, state)) return notApplied(state)
    return this.#change(state, { value, isUnchanged: false, evict, expiry: this.#expiryOf(ttl) })
  }

  del(key: Buffer): Promise<boolean>
  del(key: Buffer, condition: StoreOptions): Promise<ConditionalResult>
  async del(key: Buffer, condition?: StoreOptions): Promise<boolean | ConditionalResult> {
    const state = { ...(await this.#load(key)), isDeleted: true }
    const isThere = state.held !== null
    this.#put(state)
    if (condition !== undefined && !holds(condition, state)) return notApplied(state)
    const done = isThere ? this.#change(state, null) : notApplied(state)
    return condition === undefined ? isThere : done
  }

  async delMany(keys: readonly Buffer[]): Promise<Map<Buffer, boolean>> {
    await this.#prefetch(keys)
    const results = new Map<Buffer, boolean>()
    for (const key of keys) results.set(key, await this.del(key))
    return results
  }

  async touch(key: Buffer, ttl: number): Promise<boolean> {
    const state = await this.#load(key)
    if (state.held === null) return false
    this.#change(state, { ...state.held, expiry: this.#expiryOf(ttl) })
    return true
  }

  async incr(key: Buffer, by: number): Promise<number> {
    const state = await this.#load(key)
    const { value = 0, expiry = this.#expiryOf() } = state.held ?? {}
    if (typeof value !== 'number' || !Number.isSafeInteger(value))
      throw new QuorateError('NOT_A_NUMBER', 'not-done', 'the value is not an integer')
    const sum = value + by
    if (!Number.isSafeInteger(sum)) throw new QuorateError('OVERFLOW', 'not-done', 'the sum is too large')
    this.#change(state, { value: sum, isUnchanged: false, expiry })
    return sum
  }

  scan(): never {
    throw new CommandError('ERR database-wide commands are not supported in this transaction')
  }

  /** Conditions are not checked, because the transaction's state is private and cannot have changed since the command read it. */
  async transact(changes: Iterable<Change>): Promise<Transacted> {
    for (const change of changes) {
      const state = await this.#load(change.key as Buffer)
      const { held } = state
      if (change.op === 'del') await this.del(state.key)
      else if (change.op === 'set') {
        const { value, ttl, evict } = change
        this.#change(state, {
          value,
          isUnchanged: false,
          evict: evict === false ? evict : undefined,
          expiry: this.#expiryOf(ttl),
        })
      } else if (held === null) continue
      else if (change.op === 'replace')
        this.#change(state, { ...held, value: change.value, isUnchanged: false })
      else if (change.op === 'touch') this.#change(state, { ...held, expiry: this.#expiryOf(change.ttl) })
      else if (change.op === 'persist') this.#change(state, { ...held, expiry: this.#expiryOf() })
    }
    return { applied: true, version: this.#lastVersion }
  }

  /** @throws CommandError */
  #checkSlot(key: Buffer): void {
    const slot = slotOf(key)
    this.#slot ??= slot
    if (slot !== this.#slot) throw new CommandError(crossSlot)
  }

  /** Returns the key's state without reading it from the cluster. */
  #stateOf(key: Buffer): KeyState {
    this.#checkSlot(key)
    return this.#states.get(nameOf(key)) ?? newKeyState(key, null, null)
  }

  /** Fetches all keys that have not been read yet in one batch, instead of one by one. */
  async #prefetch(keys: readonly Buffer[]): Promise<void> {
    const unknown = new Map<string, Buffer>()
    for (const key of keys) {
      this.#checkSlot(key)
      const name = nameOf(key)
      if (!this.#states.has(name) && !this.#reads.has(name)) unknown.set(name, key)
    }
    for (const [name, seen] of await readSnapshot(this.#store, [...unknown.values()]))
      this.#remember(name, seen)
  }

  #remember(name: string, seen: KeyRead): void {
    this.#memory.hold(name, seen.bytes)
    this.#reads.set(name, seen)
  }

  async #load(key: Buffer): Promise<KeyState> {
    const name = nameOf(key)
    const known = this.#states.get(name)
    if (known !== undefined) return known
    this.#checkSlot(key)
    const seen = this.#reads.get(name) ?? (await readKey(this.#store, key))
    this.#remember(name, seen)
    const { entry, version } = seen
    const read =
      entry === undefined
        ? null
        : { value: entry.value, isUnchanged: true, expiry: this.#expiryOf(entry.ttl) }
    const state = newKeyState(key, version, read)
    this.#states.set(name, state)
    return state
  }

  #change(state: KeyState, held: PendingValue | null): ConditionalResult {
    const bytes = sizeOf(held)
    this.#memory.hold(nameOf(state.key), bytes)
    this.#handledBytes += bytes
    this.#lastVersion -= 1
    this.#put({ ...state, held, version: this.#lastVersion })
    return { applied: true, version: this.#lastVersion }
  }

  #put(state: KeyState): void {
    const name = nameOf(state.key)
    if (!this.#undo.has(name)) this.#undo.set(name, this.#states.get(name))
    this.#states.set(name, state)
  }

  #expiryOf(ttl?: number): Expiry {
    return { ttl, since: this.#now() }
  }
}

function sizeOf(held: PendingValue | null): number {
  const value = held?.value
  return typeof value === 'string' || value instanceof Uint8Array ? value.length : 0
}

const newKeyState = (key: Buffer, seen: number | null, read: PendingValue | null): KeyState => ({
  key,
  seen,
  read,
  held: read,
  version: seen ?? 0,
  isDeleted: false,
})

/**
 * Returns the smallest change that commits the key's state. In particular, an unchanged expiry is not rewritten, so the key keeps its
 * deadline on the cluster's clock.
 */
function changeOf({ key, seen, read, held, isDeleted }: KeyState): Change {
  if (held === null) return isDeleted && seen !== 0 ? { op: 'del', key } : { op: 'check', key }
  const { value, isUnchanged, evict, expiry } = held
  const isSameExpiry = expiry === read?.expiry
  if (isUnchanged && isSameExpiry) return { op: 'check', key }
  if (isSameExpiry) return { op: 'replace', key, value }
  const { ttl } = expiry
  if (!isUnchanged)
    return { op: 'set', key, value, ...(ttl !== undefined && { ttl }), ...(evict === false && { evict }) }
  return ttl === undefined ? { op: 'persist', key } : { op: 'touch', key, ttl }
}

const conditionOf = (version: number): { readonly ifAbsent: true } | { readonly ifVersion: number } =>
  version === 0 ? { ifAbsent: true } : { ifVersion: version }

const holds = ({ ifAbsent, ifPresent, ifVersion }: StoreOptions, { held, version }: KeyState): boolean =>
  (ifAbsent !== true || held === null) &&
  (ifPresent !== true || held !== null) &&
  (ifVersion === undefined || (held !== null && version === ifVersion))

const notApplied = ({ held, version }: KeyState): ConditionalResult => ({
  applied: false,
  version: held === null ? 0 : version,
  value: held?.value,
})
