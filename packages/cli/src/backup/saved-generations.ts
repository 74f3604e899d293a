// Tracks the generations of the Keyv namespaces in a backup or export. They determine which entries in the file belong to Keyv, and which
// of those were cleared.
import { keyvCompanionOf } from '@quorate/protocol'
import { HintedError } from '../exit-code.ts'
import {
  generationKeyOf,
  isDefaultKeyvPrefix,
  type KeyvNamespace,
  type KeyvValue,
  parseKeyvValue,
} from './keyv-entry.ts'

/** An entry from a backup or export, with its value in the form that `storedCodec` returns. */
export interface SavedEntry {
  readonly key: Uint8Array
  readonly stored: number | Uint8Array
  /** Missing in files that were not made by Quorate. */
  readonly version?: number | undefined
  /** Missing or 0 if the entry does not expire. */
  readonly expiresAt?: number | undefined
  readonly ttl?: number | undefined
}

/** The role that a saved entry has for the Keyv adapter. Generations are identified by their keys. */
export type KeyvRole =
  | { readonly type: 'generation'; readonly generation: string }
  | { readonly type: 'current'; readonly generation: string; readonly value: KeyvValue }
  | { readonly type: 'cleared' }
  /** The entry's generation is not in the file, because the namespace was cleared or an older release saved the entries without it. */
  | { readonly type: 'orphan'; readonly generations: readonly string[]; readonly value: KeyvValue }

/** Limits on the number of generations and the total size of their keys (32 MiB), which bound the memory that a file can consume. */
const GENERATIONS_MAX = 500_000
const KEY_BYTES_MAX = 33_554_432
/** The value that the Keyv adapter stores under every generation key. */
export const GENERATION_VALUE = 1

export class SavedGenerations {
  /** Maps each generation key to its saved version. */
  readonly #versions = new Map<string, number>()
  /** For each adapter prefix, maps a generation's version to a namespace that had this version. */
  readonly #namespaces = new Map<string, Map<number, string>>()
  #count = 0
  #keyBytes = 0

  /**
   * Records the entry if it is a generation key. If a key occurs twice, the later entry wins.
   * @throws HintedError
   */
  add(entry: SavedEntry): void {
    const { version } = entry
    const keyv = generationIn(entry)
    if (keyv === null || version === undefined) return
    this.#versions.set(generationKeyOf(keyv), version)
    const namespaces = this.#namespaces.get(keyv.prefix) ?? new Map<number, string>()
    this.#namespaces.set(keyv.prefix, namespaces.set(version, keyv.namespace))
    this.#count += 1
    this.#keyBytes += entry.key.length
    if (this.#count > GENERATIONS_MAX || this.#keyBytes > KEY_BYTES_MAX)
      throw new HintedError(
        `the file has more than ${GENERATIONS_MAX} Keyv namespaces, or their names exceed 32 MiB: nothing was written`,
        'use --prefix to select fewer namespaces at a time',
      )
  }

  /** Returns null unless the entry definitely belongs to Keyv. In the null case the entry must be written unchanged. */
  roleOf(entry: SavedEntry): KeyvRole | null {
    const keyv = generationIn(entry)
    if (keyv !== null) return { type: 'generation', generation: generationKeyOf(keyv) }
    const value = parseKeyvValue(entry.stored)
    if (value === null) return null
    const generations = this.#namespacesOf(entry.key, value).map(generationKeyOf)
    if (generations.length === 0) return null
    const generation = generations.find((one) => this.#versions.get(one) === value.generation)
    if (generation !== undefined) return { type: 'current', generation, value }
    return generations.some((one) => this.#versions.has(one))
      ? { type: 'cleared' }
      : { type: 'orphan', generations, value }
  }

  /** Returns the namespaces that the entry may belong to. Prefixes and namespaces can contain colons, so there may be several. */
  #namespacesOf(key: Uint8Array, value: KeyvValue): KeyvNamespace[] {
    const { length, isSerialized } = value
    const keyv = length === undefined ? keyvCompanionOf(key) : null
    if (keyv?.type === 'apart') return [keyv]
    const splits = splitsOf(Buffer.from(key).toString())
    if (length === undefined)
      return isSerialized
        ? splits.flatMap(([prefix, rest]) => this.#firstVersionNamespaces(prefix, rest, value))
        : []
    return splits
      .filter(([, rest]) => length > 0 && rest[length] === ':')
      .map(([prefix, rest]) => ({ prefix, namespace: rest.slice(0, length) }))
      .filter((one) => isSerialized || isDefaultKeyvPrefix(one.prefix) || this.#isSaved(one))
  }

  /**
   * Handles entries from version 0.1.0 of the adapter, which did not store the namespace length. With `useKeyPrefix: false`, it also left
   * the namespace out of the key.
   */
  #firstVersionNamespaces(prefix: string, rest: string, { generation }: KeyvValue): KeyvNamespace[] {
    const byVersion = this.#namespaces.get(prefix)
    if (byVersion === undefined && !isDefaultKeyvPrefix(prefix)) return []
    const named = splitsOf(rest).map(([namespace]) => ({ prefix, namespace }))
    if (named.some((one) => this.#isSaved(one))) return named
    return [...named, { prefix, namespace: byVersion?.get(generation) ?? '' }]
  }

  #isSaved(namespace: KeyvNamespace): boolean {
    return this.#versions.has(generationKeyOf(namespace))
  }
}

function generationIn({ key, stored, expiresAt = 0, ttl }: SavedEntry): KeyvNamespace | null {
  const keyv =
    stored === GENERATION_VALUE && expiresAt === 0 && ttl === undefined ? keyvCompanionOf(key) : null
  return keyv?.type === 'generation' ? keyv : null
}

/** Returns the text before and after each colon. */
export const splitsOf = (text: string): (readonly [string, string])[] =>
  Array.from(text.matchAll(/:/g), ({ index }) => [text.slice(0, index), text.slice(index + 1)])
