// Deletes the keys under a prefix, for a keyspace's `clear` and for `quorate del --prefix` (docs/guide/client.md, "Clearing a keyspace").
import { QuorateError } from '../errors/errors.ts'
import { namesWholeCache, storeOfKey } from '../keys/database-of-key.ts'
import { limits } from '../limits.ts'
import { isDataKind } from '../scan/key-kind.ts'
import type { ScannedKey } from '../scan/key-scan.ts'
import { resultsByKey } from './key-results.ts'
import type { RawClient } from './raw-client.ts'

export interface KeyDeletion {
  readonly delMany: (keys: Uint8Array[]) => Promise<ReadonlyMap<Uint8Array, boolean | QuorateError>>
  /** Called for each key that existed, also if the deletion of another key fails. */
  readonly onDeleted: (key: Uint8Array) => void
}

export interface PrefixDeletion extends KeyDeletion {
  readonly cache: Pick<RawClient, 'scanKeys'>
  readonly listing: Parameters<RawClient['scanKeys']>[2]
  /** Narrows the keys that begin with the prefix. */
  readonly includes: (key: Uint8Array) => boolean
  /** Chooses the keys of the kind `lock` to delete. By default all stay, or the next waiter would start while the holder is still working. */
  readonly includesLock?: (key: Uint8Array) => Promise<boolean>
}

const ALL_SLOTS = [{ first: 0, last: limits.slots - 1 }]

/**
 * Deletes the keys page by page. It lists them without their values, so it also finds tagged entries that are invalidated or belong to
 * another scope.
 */
export async function deletePrefix(prefix: Uint8Array, deletion: PrefixDeletion): Promise<void> {
  const { cache, listing, includes, includesLock } = deletion
  const isInStore = (key: Uint8Array): boolean => !namesWholeCache(prefix) || storeOfKey(key) === 0
  for await (const page of cache.scanKeys({ prefix, slots: ALL_SLOTS }, limits.scanEntries, listing)) {
    const chosen: ScannedKey[] = []
    for (const one of page.keys.filter(({ key }) => isInStore(key) && includes(key)))
      if (isDeleted(one) || (one.kind === 'lock' && (await includesLock?.(one.key)))) chosen.push(one)
    await deleteKeys(chosen, deletion)
  }
}

/**
 * A placeholder is deleted so that its load, which may have read old data, is not stored. Tag state stays, because entries outside the
 * prefix may depend on it.
 */
const isDeleted = ({ kind }: ScannedKey): boolean => isDataKind(kind) || kind === 'placeholder'

/** @throws QuorateError if any key could not be deleted. It prefers an error whose outcome is unknown. */
export async function deleteKeys(
  keys: readonly Pick<ScannedKey, 'key'>[],
  { delMany, onDeleted }: KeyDeletion,
): Promise<void> {
  const results = await resultsByKey(delMany(keys.map(({ key }) => key)))
  const failures: QuorateError[] = []
  for (const { key } of keys) {
    const result = results.get(key)
    if (result instanceof QuorateError) failures.push(result)
    else if (result === true) onDeleted(key)
  }
  const failure = failures.find(({ outcome }) => outcome === 'unknown') ?? failures[0]
  if (failure !== undefined) throw failure
}
