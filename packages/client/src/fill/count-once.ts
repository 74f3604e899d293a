// Makes one `getOrSet` count as one read in the hit rate, however often it reads its key.
import { outcomeOfValue } from '@quorate/protocol'
import type { FillTimes } from '../api/get-or-set-options.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import type { ReadCorrections } from '../observe/read-corrections.ts'
import { isServable } from './fill.ts'

/** Wraps the handle of one call. The call is a hit if its first read finds a value to return, and otherwise a miss. */
export function countOnce<V>(
  access: KeyHandle<V>,
  corrections: ReadCorrections,
  times: FillTimes,
): KeyHandle<V> {
  let isFirst = true
  const correct = (seen: KeyState<V>): KeyState<V> => {
    const actual = !isFirst ? 'nothing' : isServable(seen, times) ? 'hit' : 'miss'
    corrections.recount(outcomeOfValue(seen.stored), actual)
    isFirst = false
    return seen
  }
  return { ...access, read: (options) => access.read(options).then(correct) }
}

/** Wraps the handle of a lease key, or that of an `update`, which is a write. */
export function countNever<V>(access: KeyHandle<V>, corrections: ReadCorrections): KeyHandle<V> {
  const correct = (seen: KeyState<V>): KeyState<V> => {
    corrections.recount(outcomeOfValue(seen.stored), 'nothing')
    return seen
  }
  return { ...access, read: (options) => access.read(options).then(correct) }
}
