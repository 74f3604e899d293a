// Chooses where the keys of a namespace are stored.
import type { Cache, Keyspace, Scanned } from '@quorate/client'
import { SEPARATOR, isPrefixed } from './namespaces.ts'
import { KeyLocation, type Stored, dataOf } from './key-location.ts'

/**
 * A key with its namespace is stored where Keyv 5 puts it. If Keyv does not give the namespace (`useKeyPrefix: false`, or there is none),
 * and another key could look the same, the key is stored apart, where keys of different namespaces never meet.
 */
export class KeyLayout {
  readonly #joined: Keyspace<Stored>
  readonly #isolated: Keyspace<Stored>

  constructor(cache: Cache, prefix: string) {
    // A picture comes back as it was given, so that Express sends it as one.
    const options = { bytes: 'buffer' } as const
    this.#joined = cache.keyspace<Stored>(`${prefix}:`, options)
    this.#isolated = cache.keyspace<Stored>(`${prefix}/apart/`, options)
  }

  /**
   * Returns the key's location, and also its location in version 0.1.0 if that differs, as it does for a key that Keyv 5 passes without its
   * namespace. `isBare` means that keys never include their namespace.
   */
  of(namespace: string, key: string, isBare: boolean): readonly [KeyLocation, ...KeyLocation[]] {
    const { length } = namespace
    if (isBare && isPlain(namespace))
      return [new KeyLocation(this.#joined, namespace + SEPARATOR + key, length)]
    if (!isBare && isPrefixed(key, namespace)) return [new KeyLocation(this.#joined, key, length)]
    const isolated = new KeyLocation(this.#isolated, isolatedPrefixOf(namespace) + key)
    return isBare ? [isolated] : [isolated, new KeyLocation(this.#joined, key)]
  }

  /** Goes through the entries of a namespace, with keys as Keyv gives them. */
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

/** Whether the namespace and a colon before the key are enough to tell its keys from those of all other namespaces. */
const isPlain = (namespace: string): boolean => namespace !== '' && !namespace.includes(SEPARATOR)

/** Returns what keys that are stored apart begin with. The length tells where the namespace ends. */
const isolatedPrefixOf = (namespace: string): string => `${namespace.length}/${namespace}/`
