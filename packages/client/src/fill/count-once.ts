// Makes one `getOrSet` count as one read in the hit rate, however often it reads its key.
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import type { ReadCorrections } from '../observe/read-corrections.ts'
import { leaseUntilIn } from '../values/placeholder.ts'

/** Wraps the handle of one call. The call is a hit if its first read finds a value, and otherwise a miss. */
export function countOnce<V>(access: KeyHandle<V>, corrections: ReadCorrections): KeyHandle<V> {
  let isFirst = true
  const correct = (seen: KeyState<V>): KeyState<V> => {
    const { stored, value } = seen
    const isHit = isFirst && value !== undefined
    // A node counts every entry as a hit, except a placeholder.
    if (stored !== null && !isHit) {
      if (leaseUntilIn(stored) === null) corrections.falseHit()
      if (isFirst) corrections.unseenMiss()
    }
    if (stored === null && !isFirst) corrections.falseMiss()
    isFirst = false
    return seen
  }
  return { ...access, read: (options) => access.read(options).then(correct) }
}
