// Determines which entries of a namespace have been cleared. Each namespace has a marker entry, whose version is the namespace's current
// generation.
import { type Cache, FOR_ADAPTER, type Keyspace, type OperationOptions, uncounted } from '@quorate/client'
import { AS_KEPT } from '@quorate/protocol'

/**
 * A key's versions never repeat, even across deletion, eviction and slot moves. A generation therefore never recurs, and deleting the
 * marker entry clears the namespace permanently. Evicting the marker also empties the namespace, and never brings cleared entries back.
 */
export class Generations {
  readonly #cache: Cache
  readonly #entries: Keyspace<number>

  constructor(cache: Cache, prefix: string) {
    this.#cache = cache
    // A repeated `del` would spare the marker, which is kept.
    this.#entries = cache.keyspace<number>(`${prefix}/generation`, {
      ...FOR_ADAPTER,
      retryInvalidations: false,
    })
  }

  /** Resolves with the current generation, or 0 if there is none, in which case all entries of the namespace are cleared. */
  async current(namespace: string): Promise<number> {
    const entry = await uncounted(this.#cache, this.#entries.getEntry(nameOf(namespace)))
    return entry?.version ?? 0
  }

  /** Resolves with the generation for new writes, creating it if necessary. */
  async getOrCreate(namespace: string, options: OperationOptions = {}): Promise<number> {
    const current = await this.current(namespace)
    if (current > 0) return current
    // If another process created the marker first, the failed set returns that marker's version.
    const { version } = await this.#entries.set(nameOf(namespace), 1, {
      ...options,
      ...AS_KEPT,
      ifAbsent: true,
    })
    return version
  }

  async clear(namespace: string): Promise<void> {
    await this.#entries.del(nameOf(namespace))
  }
}

/** Returns the key of a namespace's marker entry. The slash keeps the key non-empty when the namespace is empty. */
const nameOf = (namespace: string): string => `/${namespace}`
