// Reports the collections whose pages may have become garbage (docs/internals/collections.md, "Garbage collection").
import { collectionIdOf, compareBytes, decodeOwnerRecord, isOwnerKey } from '@quorate/protocol'
import { collectionOf, type MaybeEntry } from '../entries/entry.ts'

/** A collection that has lost a head, or whose owner record was written. It may still be alive, for example after RENAME. */
export interface GarbageCandidate {
  readonly slot: number
  /** The collection's id, as a copy rather than a view. */
  readonly id: Uint8Array
  /** The size of its pages, or 0 if that is not known. */
  readonly bytes: number
  /** True if the pages are known to be pinned. */
  readonly pinned: boolean
}

export function garbageCandidateOf(
  key: Uint8Array,
  slot: number,
  before: MaybeEntry,
  after: MaybeEntry,
): GarbageCandidate | null {
  // A script can create a paged collection and delete it again, so that its head never reaches the log. A restore that gives up
  // rewrites its owner record to end the grace period.
  if (isOwnerKey(key))
    return after !== null && decodeOwnerRecord(after.value.subarray(1))?.isDead === false
      ? { slot, id: Uint8Array.from(collectionIdOf(key)), bytes: 0, pinned: false }
      : null
  if (before === null) return null
  const lost = collectionOf(before.value)
  if (lost === null || lost.pageBytes === 0) return null
  const kept = after === null ? null : collectionOf(after.value)
  if (kept !== null && compareBytes(kept.id, lost.id) === 0) return null
  return { slot, id: Uint8Array.from(lost.id), bytes: lost.pageBytes, pinned: before.pinned }
}
