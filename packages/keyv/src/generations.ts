// Reports which entries of a namespace have been cleared. One entry stands for the namespace, and its version is the generation.
import type { Keyspace, OperationOptions } from '@quorate/client'

/**
 * Versions of a key never repeat, also over deletion, eviction and moves. So a generation never comes a second time: deleting its entry
 * clears the namespace for good. If the cluster evicts that entry, the namespace is empty too, and nothing that was cleared comes back.
 */
export class Generations {
  readonly #entries: Keyspace<number>

  constructor(entries: Keyspace<number>) {
    this.#entries = entries
  }

  /** Resolves with the present generation; 0 if there is none: then every entry of the namespace is cleared. */
  async current(namespace: string): Promise<number> {
    const entry = await this.#entries.getEntry(nameOf(namespace))
    return entry?.version ?? 0
  }

  /** Resolves with the generation to write under, and begins one if there is none. */
  async getOrCreate(namespace: string, options: OperationOptions = {}): Promise<number> {
    const current = await this.current(namespace)
    if (current > 0) return current
    // If another process began one first, the result has its version.
    const { version } = await this.#entries.set(nameOf(namespace), 1, { ...options, ifAbsent: true })
    return version
  }

  /** Clears the namespace. */
  async clear(namespace: string): Promise<void> {
    await this.#entries.del(nameOf(namespace))
  }
}

/** Returns the key of the generation's entry. The slash is for the empty namespace: a key must not be empty. */
const nameOf = (namespace: string): string => `/${namespace}`
