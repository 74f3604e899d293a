// Chooses where the keys of a namespace are stored.
import { type Cache, FOR_ADAPTER, type Keyspace, type Scanned } from '@quorate/client'
import { SEPARATOR, isPrefixed } from './namespaces.ts'
import { KeyLocation, type Stored, dataOf } from './key-location.ts'

/**
 * Keys are stored in one of two places:
 * - A key that is prefixed with its namespace keeps the name that Keyv 5 gives it.
 * - A key without that prefix (`useKeyPrefix: false`, or no namespace) is stored in an isolated keyspace if it could collide with a key of
 *   another namespace.
 */
export class KeyLayout {
  readonly #cache: Cache
  readonly #joined: Keyspace<Stored>
  readonly #isolated: Keyspace<Stored>

  constructor(cache: Cache, prefix: string) {
    this.#cache = cache
    // Return binary values as Buffers, so that Express sends a cached image as binary data.
    const options = { ...FOR_ADAPTER, bytes: 'buffer' } as const
    this.#joined = cache.keyspace<Stored>(`${prefix}:`, options)
    this.#isolated = cache.keyspace<Stored>(`${prefix}/apart/`, options)
  }

  /**
   * Returns the location to which the key is written. If Keyv 5 passed the key without its namespace, the location that release 0.1.0 used
   * follows.
   *
   * With `isBare`, the key is never treated as prefixed, even if it starts with the namespace.
   */
  of(namespace: string, key: string, isBare: boolean): readonly [KeyLocation, ...KeyLocation[]] {
    const { length } = namespace
    if (isBare && isPlain(namespace))
      return [new KeyLocation(this.#cache, this.#joined, namespace + SEPARATOR + key, length)]
    if (!isBare && isPrefixed(key, namespace))
      return [new KeyLocation(this.#cache, this.#joined, key, length)]
    const isolated = new KeyLocation(this.#cache, this.#isolated, isolatedPrefixOf(namespace) + key)
    return isBare ? [isolated] : [isolated, new KeyLocation(this.#cache, this.#joined, key)]
  }

  /** Iterates over the entries of a namespace, with keys in the form that Keyv uses. */
  async *scan(namespace: string, generation: number, isBare: boolean): AsyncGenerator<Scanned> {
    const prefix = namespace === '' ? '' : namespace + SEPARATOR
    if (!isBare || isPlain(namespace))
      for await (const entry of this.#joined.scan(prefix)) {
        const found = dataOf(entry, generation, namespace.length)
        if (found !== undefined) yield isBare ? { ...found, key: found.key.slice(prefix.length) } : found
      }
    if (isBare && isPlain(namespace)) return
    const isolated = isolatedPrefixOf(namespace)
    for await (const entry of this.#isolated.scan(isolated)) {
      const found = dataOf(entry, generation, undefined)
      if (found !== undefined) yield { ...found, key: found.key.slice(isolated.length) }
    }
  }
}

/** Whether the prefix `namespace:` is enough to distinguish this namespace's keys from those of all others. */
const isPlain = (namespace: string): boolean => namespace !== '' && !namespace.includes(SEPARATOR)

/** Returns a namespace's prefix in the isolated keyspace. The length makes the end of the namespace unambiguous. */
const isolatedPrefixOf = (namespace: string): string => `${namespace.length}/${namespace}/`
