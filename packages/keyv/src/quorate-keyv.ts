// A store for Keyv that keeps its entries in Quorate.
//
// Namespaces stay separate even with `useKeyPrefix: false`. If several Keyvs share one adapter, `clear()` is refused and iterators show
// the newest namespace; Keyv 6 refuses the second namespace at once. In Keyv 5, namespaces such as `a` and `a:b` share some keys, so a
// `set` in one can cause a miss in the other, but never a wrong value. A `ttl` of `NaN` or `Infinity` means no expiry.
import { type Cache, isWriteRefused, recountRead } from '@quorate/client'
import { KeyMap, type KeyReservation, type ReservedFor } from '@quorate/protocol'
import { EventEmitter } from './event-emitter.ts'
import { withLocalExpiry } from './envelope.ts'
import { Generations } from './generations.ts'
import { normalizeTtl } from './ttl.ts'
import { eachInBatches, inBatches, BATCH_KEYS } from './in-batches.ts'
import { Namespaces } from './namespaces.ts'
import type { KeyLocation } from './key-location.ts'
import { KeyLayout } from './key-layout.ts'

/** Options of {@link QuorateKeyv}. */
export interface QuorateKeyvOptions {
  /** Prefix of all keys in the cluster. Default `keyv`. Prefix, namespace and key have at most 16,000 bytes together. */
  readonly prefix?: string
}

export interface KeyvEntryToSet {
  readonly key: string
  readonly value: unknown
  readonly ttl?: number
}

interface Write extends Omit<KeyvEntryToSet, 'ttl'> {
  readonly ttlMs: number | undefined
}

/** A location of a key, with the place of one call among the client's calls on it. */
interface Reserved {
  readonly location: KeyLocation
  readonly place: KeyReservation
}

/** The first location is the one that is written. */
type ReservedKey = readonly [Reserved, ...Reserved[]]

/**
 * A store for Keyv 5 or 6. Reads see every write that was acknowledged before them. Failures reject with a `QuorateError`; where Keyv would
 * hide a failed read, the store also emits `error`. The store neither opens nor closes the cache. Create one store per Keyv instance;
 * stores are cheap.
 */
export class QuorateKeyv extends EventEmitter {
  /** Keyv 5 iterates only over stores whose dialect it knows, so the adapter claims a known dialect. */
  readonly opts: Record<string, unknown> = { dialect: 'etcd' }
  readonly #cache: Cache
  readonly #layout: KeyLayout
  readonly #generations: Generations
  readonly #namespaces = new Namespaces()
  /** The latest `set` of each key, while it is in flight. */
  readonly #latest = new KeyMap<string, Write>()

  /**
   * Creates a store on a connected client.
   * @param cache The client from `connect`.
   * @param options The prefix of the store's keys.
   */
  constructor(cache: Cache, { prefix = 'keyv' }: QuorateKeyvOptions = {}) {
    super()
    // Each Keyv adds a listener, and any number of them may share the adapter.
    this.setMaxListeners(0)
    this.#cache = cache
    this.#layout = new KeyLayout(cache, prefix)
    this.#generations = new Generations(cache, prefix)
  }

  /** The namespace, which Keyv sets. */
  get namespace(): string | undefined {
    return this.#namespaces.newest || undefined
  }

  set namespace(namespace: string | undefined) {
    // Each Keyv instance adds an error listener before it sets its namespace, so the listener count is the number of instances.
    this.#namespaces.add(namespace ?? '', this.listenerCount('error') < 2)
  }

  /**
   * Only Keyv 6 reads this, when it attaches a store. Undefined makes Keyv pass TTLs instead of deadlines, and delegate namespaces to the
   * store.
   */
  get capabilities(): undefined {
    this.#namespaces.markAdapterManaged()
    return undefined
  }

  /** Resolves with the value, or undefined on a miss. */
  async get<Value>(key: string): Promise<Value | undefined> {
    return this.#emittingErrors(() => this.#read<Value>(key, this.#currentOf(key)))
  }

  /** Resolves with the value of each key, or undefined for a miss. */
  async getMany<Value>(keys: string[]): Promise<(Value | undefined)[]> {
    if (typeof keys === 'string') return this.getMany([keys])
    if (keys.length > BATCH_KEYS) return inBatches(keys, (slice) => this.getMany<Value>(slice))
    const [first] = keys
    if (first === undefined) return []
    return this.#emittingErrors(() => {
      const current = this.#currentOf(first)
      return Promise.all(keys.map((key) => this.#read<Value>(key, current)))
    })
  }

  /**
   * Writes the value. `ttl` is in ms, rounded up. If it is missing, 0 or above ten years, the entry never expires. A negative `ttl` deletes
   * the key.
   */
  async set(key: string, value: unknown, ttl?: number): Promise<void> {
    await this.setMany([{ key, value, ...(ttl === undefined ? {} : { ttl }) }])
  }

  /** Waits for all writes, then resolves with true per entry or rejects with the first failure. */
  async setMany(entries: readonly KeyvEntryToSet[]): Promise<boolean[]>
  /** The same method, with the result type that Keyv 5 declares. @hidden */
  async setMany(entries: readonly KeyvEntryToSet[]): Promise<void>
  async setMany(entries: readonly KeyvEntryToSet[]): Promise<unknown> {
    const [first] = entries
    if (first === undefined) return []
    const writes = entries.map(({ key, value, ttl }): Write => ({ key, value, ttlMs: normalizeTtl(ttl) }))
    const generation = this.#generations.getOrCreate(this.#namespaces.of(first.key))
    const reserved = this.#reserve(writes.map(({ key, ttlMs }) => [key, ttlMs === 0 ? 'delete' : 'set']))
    for (const write of writes) this.#latest.set(write.key, write)
    await eachInBatches([...writes.entries()], ([at, write]) =>
      this.#write(generation, write, reserved[at] as ReservedKey),
    )
    return entries.map(() => true)
  }

  /** Deletes the entry. Resolves with true if there was one. */
  async delete(key: string): Promise<boolean> {
    return this.#delete(key, this.#reserve([[key, 'delete']])[0] as ReservedKey)
  }

  /** Deletes the entries. Resolves with true if any existed (Keyv 5), or with one boolean per key (Keyv 6). */
  async deleteMany(keys: string[]): Promise<boolean>
  /** The same method, with the result type that Keyv 6 declares. @hidden */
  async deleteMany(keys: string[]): Promise<boolean[]>
  async deleteMany(keys: string[]): Promise<boolean | boolean[]> {
    // A string is iterable, so the keys named by its characters would be deleted.
    if (typeof keys === 'string') return this.deleteMany([keys])
    const distinct = [...new Set(keys)]
    const reserved = this.#reserve(distinct.map((key) => [key, 'delete']))
    const existed = await eachInBatches([...distinct.entries()], ([at, key]) =>
      this.#delete(key, reserved[at] as ReservedKey),
    )
    const deleted = new Set(distinct.filter((_, at) => existed[at]))
    const answers = keys.map((key) => deleted.has(key))
    return this.#namespaces.areAdapterManaged ? answers : answers.includes(true)
  }

  /** Resolves with true if the key exists. */
  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined
  }

  /** Resolves with whether each key exists. */
  async hasMany(keys: string[]): Promise<boolean[]> {
    return (await this.getMany(keys)).map((data) => data !== undefined)
  }

  /**
   * Iterates over Keyv's keys and their values, as `get` returns them. Entries are fetched in pages, each read at a different time
   * (docs/guide/consistency.md, "Scans"). If several namespaces share the store, Keyv always requests the newest one.
   */
  async *iterator<Value>(
    namespace: string = this.#namespaces.newest,
  ): AsyncGenerator<[string, Awaited<Value>], void> {
    const generation = await this.#generations.current(namespace)
    if (generation === 0) return
    for await (const entry of this.#layout.scan(namespace, generation, this.#namespaces.areAdapterManaged)) {
      const data = withLocalExpiry(entry)
      if (data !== undefined) yield [entry.key, data as Awaited<Value>]
    }
  }

  /**
   * Clears the whole namespace at once, with one write. Cleared entries use space until they expire or are evicted. If a `set` overlaps the
   * clear, its key may be missing afterwards, even if another `set` of the key followed the clear.
   *
   * If the cluster is away, the call rejects, and the client repeats it. This client's later calls come after the repeat. The `set` of
   * another client overlaps the clear until the repeat has arrived.
   */
  async clear(): Promise<void> {
    await this.#generations.clear(this.#namespaces.only())
  }

  /** Does nothing: the application that opened the cache closes it. */
  async disconnect(): Promise<void> {}

  async #read<Value>(key: string, current: Promise<number>): Promise<Value | undefined> {
    const reads = await Promise.all(this.#locationsOf(key).map((location) => location.read(current)))
    // Prefer an entry at the legacy location. It must be the newer of the two, because every write by this release deletes the legacy
    // entry.
    const found = reads.findLast(({ entry }) => entry !== undefined) ?? reads[0]
    const value = found?.entry === undefined ? undefined : (withLocalExpiry(found.entry) as Value | undefined)
    const outcome = value === undefined ? 'miss' : 'hit'
    for (const read of reads) recountRead(this.#cache, read.counted, read === found ? outcome : 'nothing')
    return value
  }

  /** All locations are found first, so that no place stays reserved if a key is refused. */
  #reserve(calls: readonly (readonly [key: string, kind: ReservedFor])[]): ReservedKey[] {
    return calls
      .map(([key, kind]) => [this.#locationsOf(key), kind] as const)
      .map(([[location, ...former], kind]) => [
        { location, place: location.reserve(kind) },
        ...former.map((one) => ({ location: one, place: one.reserve('delete') })),
      ])
  }

  async #write(generation: Promise<number>, write: Write, reserved: ReservedKey): Promise<void> {
    const { key, value, ttlMs } = write
    const [{ location, place }, ...former] = reserved
    try {
      if (ttlMs === 0) return void (await this.#delete(key, reserved))
      const removals = former.map((one) => one.location.tryRemove(generation, one.place))
      const [current] = await Promise.all([generation, ...removals])
      const written = place.within(() => location.write(current, value, ttlMs))
      release(reserved)
      await written
    } catch (error) {
      release(reserved)
      // A page that has grown too large to cache must not be served in its old form. The caller gets the original error in any case.
      const isOutdated = ttlMs !== 0 && this.#latest.get(key) === write && isWriteRefused(error)
      if (isOutdated) await this.delete(key).catch(() => false)
      throw error
    } finally {
      if (this.#latest.get(key) === write) this.#latest.delete(key)
    }
  }

  async #delete(key: string, reserved: ReservedKey): Promise<boolean> {
    try {
      const current = this.#currentOf(key)
      const removed = await Promise.all(
        reserved.map(({ location, place }) => location.remove(current, place)),
      )
      return removed.includes(true)
    } finally {
      release(reserved)
    }
  }

  #locationsOf(key: string): readonly [KeyLocation, ...KeyLocation[]] {
    return this.#layout.of(this.#namespaces.of(key), key, this.#namespaces.areAdapterManaged)
  }

  /**
   * Resolves with the generation of the key's namespace.
   * @throws TypeError synchronously, because a rejected promise might go unhandled.
   */
  #currentOf(key: string): Promise<number> {
    return this.#generations.current(this.#namespaces.of(key))
  }

  /**
   * Runs `read`, and under Keyv 5 emits `error` if it fails. Keyv 5 emits no event for a failed read and may turn a rejected `get` into a
   * miss, whereas Keyv 6 emits an event for every rejection.
   */
  async #emittingErrors<T>(read: () => Promise<T>): Promise<T> {
    try {
      return await read()
    } catch (error) {
      if (!this.#namespaces.areAdapterManaged && this.listenerCount('error') > 0) this.emit('error', error)
      throw error
    }
  }
}

function release(reserved: ReservedKey): void {
  for (const { place } of reserved) place.release()
}
