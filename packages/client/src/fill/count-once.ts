// Makes one `getOrSet` count as one read in the hit rate, however often it reads its key.
import type { FillTimes } from '../api/get-or-set-options.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import type { ReadCorrections } from '../observe/read-corrections.ts'
import { leaseUntilIn } from '../values/placeholder.ts'
import { isServable } from './fill.ts'

/** Wraps the handle of one call. The call is a hit if its first read finds a value to return, and otherwise a miss. */
export function countOnce<V>(
  access: KeyHandle<V>,
  corrections: ReadCorrections,
  times: FillTimes,
): KeyHandle<V> {
  let isFirst = true
  const correct = (seen: KeyState<V>): KeyState<V> => {
    const { stored } = seen
    const isHit = isFirst && isServable(seen, times)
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

/** Wraps the handle of a lease key. A node counts a read that finds no lease there as a miss. */
export function countNever(access: KeyHandle, corrections: ReadCorrections): KeyHandle {
  const correct = (seen: KeyState): KeyState => {
    if (seen.stored === null) corrections.falseMiss()
    return seen
  }
  return { ...access, read: (options) => access.read(options).then(correct) }
}
