// The prefixes with which an operator names the keys that are locks (docs/guide/from-redis.md, "Locks").
import { type CommandSettings, databaseOfKey, startsWith } from '@quorate/protocol'
import { prefixOf } from './databases.ts'

/** Returns true if the operator's prefixes make this stored key a lock, whatever its type, and whichever command writes it. */
export function isUnderLockPrefix(key: Buffer, { lockPrefixes }: CommandSettings): boolean {
  if (lockPrefixes === null) return false
  const name = key.subarray(prefixOf(Math.max(0, databaseOfKey(key))).length)
  return lockPrefixes.some((prefix) => startsWith(name, prefix))
}
