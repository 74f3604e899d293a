// Recognises the entries of Quorate's native locks. They are not cached data, so database-wide commands skip them. Otherwise FLUSHDB, or
// SCAN with DEL, could delete a held lock, and the next waiter would start while the holder is still working.
import { isDecodedLock } from '@quorate/protocol'

const ONCE = ':once'

/** Returns true for a held lock, and for the record that `quorate lock --once` writes to stop other hosts from repeating a job. */
export function belongsToNativeLock({
  key,
  value,
}: {
  readonly key: Uint8Array
  readonly value: unknown
}): boolean {
  if (typeof value !== 'object' || value === null) return false
  if (isDecodedLock(value)) return true
  const { startedAt, keptMs } = value as Readonly<Record<string, unknown>>
  return (
    typeof startedAt === 'number' &&
    typeof keptMs === 'number' &&
    String.fromCodePoint(...key.subarray(-ONCE.length)) === ONCE
  )
}
