// Deletes a key, or changes when it expires, with the keyspace event that Redis sends for that.
import type { Draft } from './draft.ts'

/** Returns false if the key was missing. */
export function deleteKey(draft: Draft, key: Buffer): boolean {
  const existed = draft.delete(key)
  if (existed) draft.events?.add('del', key)
  return existed
}

/** Works like `Draft.expire`. */
export function expireKey(draft: Draft, key: Buffer, ttl: number | null): boolean {
  const existed = draft.expire(key, ttl)
  if (existed) draft.events?.add(ttl === null ? 'persist' : ttl > 0 ? 'expire' : 'del', key)
  return existed
}
