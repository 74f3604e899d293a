// A queue is found by the hash of its key, so that a call copies nothing. Keys with equal hashes share a queue, which is still correct.
import { borrowKeyBytes } from '../api/key.ts'
import type { Key } from '../api/options.ts'

/** FNV-1a, cut to the 30 bits that V8 keeps without a heap number on every platform. */
export function queueIdOf(key: Uint8Array): number {
  let hash = 0x811c9dc5
  for (let at = 0; at < key.length; at += 1) hash = Math.imul(hash ^ (key[at] ?? 0), 0x01000193)
  return hash >>> 2
}

/** An invalid key has no queue, and its call refuses it. */
export function queueIdIfValid(key: Key): number | null {
  try {
    return queueIdOf(borrowKeyBytes(key))
  } catch {
    return null
  }
}

/** The ids of tags are negative, so that no tag shares the queue of a key. */
export const queueIdOfTag = (scope: string, tag: string): number =>
  ~queueIdOf(Buffer.from(`${scope.length}/${scope}${tag}`))
