// Counts how often clients use each key and prefix during a hot key sample.
import { type AccessKind, keyName } from '@quorate/state-machine'
import { FrequentItems } from './frequent-items.ts'
import { prefixesOf } from './key-name.ts'

interface Accesses {
  reads: number
  misses: number
  writes: number
}

const noDetails = (): undefined => undefined

export class KeyCounts {
  /** The operations, by the key that a request names first. */
  readonly keys: FrequentItems = new FrequentItems(noDetails)
  readonly prefixes: FrequentItems = new FrequentItems(noDetails)
  /** These follow the shards' counters of hits and misses instead, so a script counts for each key that its commands use. */
  readonly #accesses = new FrequentItems<Accesses>(() => ({ reads: 0, misses: 0, writes: 0 }))
  readonly #below: string

  /** Only keys with the prefix `below` count. */
  constructor(below: string) {
    this.#below = below
  }

  add(key: Uint8Array): void {
    const name = keyName(key)
    const prefixes = prefixesOf(name, this.#below)
    if (prefixes === null) return
    this.keys.add(name)
    for (const prefix of prefixes) this.prefixes.add(prefix)
  }

  accessed(key: Uint8Array, access: AccessKind): void {
    for (const prefix of prefixesOf(keyName(key), this.#below) ?? []) {
      const counts = this.#accesses.add(prefix)
      counts[access === 'write' ? 'writes' : 'reads'] += 1
      if (access === 'miss') counts.misses += 1
    }
  }

  /** Returns the `count` prefixes with the most misses, followed by the `count` with the most accesses and those in `wanted`. */
  accessesByPrefix(count: number, wanted: readonly string[]): (Accesses & { readonly name: string })[] {
    const all = this.#accesses.top(Infinity)
    const names = new Set([...wanted, ...all.slice(0, count).map(({ name }) => name)])
    return all
      .toSorted((one, other) => other.details.misses - one.details.misses)
      .filter(({ name }, rank) => rank < count || names.has(name))
      .map(({ name, details }) => ({ name, ...details }))
  }
}
