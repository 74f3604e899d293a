// Recognises the entries of Quorate's own locks. They are not cached data, so commands about all keys leave them out: if a deployment
// cleared a held lock with FLUSHDB, or with SCAN and DEL, the next waiter would begin while the holder still works.
import type { Scanned } from '@quorate/client'
import { isDecodedLock } from '@quorate/protocol'

const ONCE = ':once'

/** Returns true for a held lock, and for the record with which `quorate lock --once` keeps other hosts from repeating a job. */
export function belongsToNativeLock({
  key,
  value,
}: Pick<Scanned<unknown, Uint8Array>, 'key' | 'value'>): boolean {
  if (typeof value !== 'object' || value === null) return false
  if (isDecodedLock(value)) return true
  const { startedAt, keptMs } = value as Readonly<Record<string, unknown>>
  return (
    typeof startedAt === 'number' &&
    typeof keptMs === 'number' &&
    String.fromCodePoint(...key.subarray(-ONCE.length)) === ONCE
  )
}
