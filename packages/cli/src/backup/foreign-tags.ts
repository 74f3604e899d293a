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

/** The longest scope that is guessed. It bounds the hashes for one entry. */
const GUESSED_SCOPE_BYTES_MAX = 128

/**
 * Returns a test for the lines of an export, which does not name its cluster. An entry has only a hash of its cluster and its scope, so
 * the test tries `scope` and each prefix of the key's name, including the empty one.
 */
export function foreignTagsTest(clusterId: string, scope = ''): (entry: SavedEntry) => boolean {
  const known = new Set<string>()
  const isOriginOf = (origin: string, name: string): boolean => {
    const own = tagOriginOf(clusterId, name)
    return origin === own || origin === wildcardOriginOf(own)
  }
  return ({ key, stored }) => {
    const header = typeof stored === 'number' ? null : decodeTaggedValue(stored)
    const window = windowIn(header)
    const origin = (window === null ? header : window.tagged)?.origin
    if (origin === undefined || known.has(origin)) return false
    const name = Buffer.from(splitKey(key).name.subarray(0, GUESSED_SCOPE_BYTES_MAX))
    const prefixes = Array.from({ length: name.length + 1 }, (_, length) => name.toString('utf8', 0, length))
    if ([scope, ...prefixes].some((one) => isOriginOf(origin, one))) known.add(origin)
    return !known.has(origin)
  }
}
