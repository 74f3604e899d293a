// Determines which entries of a namespace have been cleared. Each namespace has a marker entry, whose version is the namespace's current
// generation.
import { type Cache, FOR_ADAPTER, type Keyspace, uncounted } from '@quorate/client'
import { AS_KEPT, keepRemoval } from '@quorate/protocol'

/**
 * A key's versions never repeat, even across deletion, eviction and slot moves. A generation therefore never recurs, and deleting the
 * marker entry clears the namespace permanently. Evicting the marker also empties the namespace, and never brings cleared entries back.
 */
export class Generations {
  readonly #cache: Cache
  readonly #entries: Keyspace<number>
  /** The same entries with the client's own `retryInvalidations`. */
  readonly #repeated: Keyspace<number>
  /** The latest `getOrCreate` of each namespace, while it runs. */
  readonly #creating = new Map<string, Promise<unknown>>()
  #clears = 0
  #failedClears = 0

  constructor(cache: Cache, prefix: string) {
    this.#cache = cache
    this.#repeated = cache.keyspace<number>(`${prefix}/generation`, FOR_ADAPTER)
    // The client's own repeat of a `del` would spare the marker, which is kept.
    this.#entries = cache.keyspace<number>(`${prefix}/generation`, {
      ...FOR_ADAPTER,
      retryInvalidations: false,
    })
  }

  /** Resolves with the current generation, or 0 if there is none, in which case all entries of the namespace are cleared. */
  async current(namespace: string): Promise<number> {
    const creating = this.#creating.get(namespace)
    const generation = await this.#read(namespace)
    if (generation > 0 || creating === undefined) return generation
    // The call has to see an earlier `set`, which is about to create the generation.
    await creating
    return this.#read(namespace)
  }

  async #read(namespace: string): Promise<number> {
    const failedClears = this.#failedClears
    const entry = await uncounted(this.#cache, this.#entries.getEntry(nameOf(namespace)))
    // Only a read that begins after a failed `clear` waits for its repeat, which would otherwise end the entry that is about to be written.
    if (failedClears !== this.#failedClears) return this.#read(namespace)
    return entry?.version ?? 0
  }

  /** Resolves with the generation for new writes, creating it if necessary. */
  getOrCreate(namespace: string): Promise<number> {
    const generation = this.#readOrCreate(namespace)
    const forget = (): void =>
      void (this.#creating.get(namespace) === ended && this.#creating.delete(namespace))
    const ended: Promise<void> = generation.then(forget, forget)
    this.#creating.set(namespace, ended)
    return generation
  }

  async #readOrCreate(namespace: string): Promise<number> {
    const clears = this.#clears
    const current = await this.#read(namespace)
    // A new generation would let the entry survive a `clear` that was called after its `set`. No read shows an entry of generation 0.
    if (current > 0 || clears !== this.#clears) return current
    // If another process created the marker first, the failed set returns that marker's version.
    const { version } = await this.#entries.set(nameOf(namespace), 1, {
      ...AS_KEPT,
      ifAbsent: true,
    })
    return version
  }

  async clear(namespace: string): Promise<void> {
    this.#clears += 1
    try {
      await this.#entries.del(nameOf(namespace))
    } catch (error) {
      this.#failedClears += 1
      // The repeat ends any generation, because a newer one than this store has seen may also hold entries from before the call.
      throw keepRemoval(this.#repeated, nameOf(namespace), error, 'any')
    }
  }
}

/** Returns the key of a namespace's marker entry. The slash keeps the key non-empty when the namespace is empty. */
const nameOf = (namespace: string): string => `/${namespace}`
