// The generations of Keyv's namespaces in a backup or an export. They tell which entries of the file are Keyv's, and which were cleared.
import { keyvCompanionOf } from '@quorate/protocol'
import { HintedError } from '../exit-code.ts'
import {
  DEFAULT_KEYV_PREFIX,
  generationKeyOf,
  type KeyvNamespace,
  type KeyvValue,
  parseKeyvValue,
} from './keyv-entry.ts'

/** An entry of a file, with its value as a client with the codec `raw` sees it. */
export interface SavedEntry {
  readonly key: Uint8Array
  readonly stored: number | Uint8Array
  /** Missing in files that were not made by Quorate. */
  readonly version?: number | undefined
  /** Missing or 0 if the entry has no deadline. */
  readonly expiresAt?: number | undefined
  readonly ttl?: number | undefined
}

/** What an entry of a file is to Keyv. Generations are named by their keys. */
export type KeyvRole =
  | { readonly type: 'generation'; readonly generation: string }
  | { readonly type: 'current'; readonly generation: string; readonly value: KeyvValue }
  | { readonly type: 'cleared' }
  /** The file lacks the generation: the namespace was cleared, or an older release selected the entries alone. */
  | { readonly type: 'orphan'; readonly generations: readonly string[]; readonly value: KeyvValue }

/** These bound the memory that a file can ask for: the number of generations, and the bytes of their keys (32 MiB). */
const GENERATIONS_MAX = 500_000
const KEY_BYTES_MAX = 33_554_432
/** The adapter stores this in every generation's entry. */
export const GENERATION_VALUE = 1

export class SavedGenerations {
  /** The saved version of each generation, by its key. */
  readonly #versions = new Map<string, number>()
  /** For each prefix of an adapter, a namespace that had each version. */
  readonly #namespaces = new Map<string, Map<number, string>>()
  #count = 0
  #keyBytes = 0

  /** Notes the entry if it is a generation. Of two entries with one key, the later counts. @throws HintedError */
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

  /** Returns null for an entry that is not certainly Keyv's. Such an entry must be written as it is. */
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
      .filter((one) => isSerialized || one.prefix === DEFAULT_KEYV_PREFIX || this.#isSaved(one))
  }

  /** Version 0.1.0 of the adapter wrote no length, and with `useKeyPrefix: false` not even the namespace. */
  #firstVersionNamespaces(prefix: string, rest: string, { generation }: KeyvValue): KeyvNamespace[] {
    const byVersion = this.#namespaces.get(prefix)
    if (byVersion === undefined && prefix !== DEFAULT_KEYV_PREFIX) return []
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
