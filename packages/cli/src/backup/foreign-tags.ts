// Finds the tagged entries of another cluster, which every read would miss (docs/operations/backup.md, "Tagged entries").
import {
  decodeTaggedValue,
  findTagScope,
  isOriginOf,
  isTaggedValue,
  isUntaggedWindow,
  windowIn,
} from '@quorate/protocol'
import type { SavedEntry } from './saved-generations.ts'

/** An entry with only a stale window has the same header, but no tags. The first 33 bytes of the value are enough to tell. */
export const hasTags = (bytes: Uint8Array): boolean => isTaggedValue(bytes) && !isUntaggedWindow(bytes)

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
  /** The first key of each origin. */
  readonly #keys = new Map<string, Uint8Array>()

  add(entry: Pick<SavedEntry, 'key' | 'stored'>): void {
    const origin = originOfTags(entry)
    if (origin === undefined || this.#keys.has(origin) || this.#keys.size >= ORIGINS_MAX) return
    this.#keys.set(origin, Uint8Array.from(entry.key))
  }

  /** One known scope proves the cluster for the entries of all scopes. */
  areForeign(clusterId: string, scope = ''): boolean {
    for (const [origin, key] of this.#keys)
      if (isOriginOf(origin, clusterId, scope) || findTagScope(origin, clusterId, key) !== undefined)
        return false
    return this.#keys.size > 0
  }
}
