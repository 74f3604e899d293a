// Finds the tagged entries of another cluster, which every read would miss (docs/operations/backup.md, "Tagged entries").
import {
  decodeTaggedValue,
  isTaggedValue,
  isUntaggedWindow,
  splitKey,
  tagOriginOf,
  wildcardOriginOf,
  windowIn,
} from '@quorate/protocol'
import type { SavedEntry } from './saved-generations.ts'

/** An entry with only a stale window has the same header, but no tags. The first 33 bytes of the value are enough to tell. */
export const hasTags = (bytes: Uint8Array): boolean => isTaggedValue(bytes) && !isUntaggedWindow(bytes)

/** The longest scope that is guessed. It bounds the hashes for one origin. */
const GUESSED_SCOPE_BYTES_MAX = 512
/** A file has one or two origins for each scope of its cluster. */
const ORIGINS_MAX = 1_000

/** Returns the hash of the entry's cluster and scope, or undefined if it has no tags. */
export function originOfTags({ stored }: Pick<SavedEntry, 'stored'>): string | undefined {
  const header = typeof stored === 'number' ? null : decodeTaggedValue(stored)
  const window = windowIn(header)
  return (window === null ? header : window.tagged)?.origin
}

/** Finds out from its tagged entries whether an export, which does not name its cluster, was made of a given one. */
export class SavedOrigins {
  /** The beginning of the first key's name, for each origin. */
  readonly #names = new Map<string, Buffer>()

  add(entry: Pick<SavedEntry, 'key' | 'stored'>): void {
    const origin = originOfTags(entry)
    if (origin === undefined || this.#names.has(origin) || this.#names.size >= ORIGINS_MAX) return
    this.#names.set(origin, Buffer.from(splitKey(entry.key).name.subarray(0, GUESSED_SCOPE_BYTES_MAX)))
  }

  /** Tries `scope` and each prefix of a name, including the empty one. One match proves the cluster for the entries of all scopes. */
  areForeign(clusterId: string, scope = ''): boolean {
    for (const [origin, name] of this.#names) {
      const prefixes = Array.from({ length: name.length + 1 }, (_, end) => name.toString('utf8', 0, end))
      const own = [scope, ...prefixes].map((one) => tagOriginOf(clusterId, one))
      if (own.some((one) => origin === one || origin === wildcardOriginOf(one))) return false
    }
    return this.#names.size > 0
  }
}
