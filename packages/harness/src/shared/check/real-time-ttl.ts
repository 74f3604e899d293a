// Checks the expiry of keys against real time. expiry.ts only checks it against the log clock.
import { limits } from '@quorate/protocol'
import type { Operation } from '../history/history.ts'
import { isTtlKey } from '../history/plan.ts'
import { operationsByKey } from './judge.ts'
import { answersOf, type Positioned } from './positioned.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('lifetime')

/** The tolerated clock skew, plus 1 ms because the log clock has millisecond resolution. */
const EARLY_MS_MAX = limits.clockSkewMs + 1
/**
 * How late a key may expire. Elections and restarts may delay an idle shard's log clock, but by far less than a faulty clock's one-hour
 * offset.
 */
const LATE_MS_MAX = 60_000

/** Checks that no key expires early by more than the tolerated clock skew, or late by more than `lateMsMax`. */
export function checkRealTimeTtls(
  history: readonly Operation[],
  lateMsMax: number = LATE_MS_MAX,
): Violation[] {
  return [...operationsByKey(history)].flatMap(([key, operations]) =>
    isTtlKey(key) ? checkKey(operations, lateMsMax) : [],
  )
}

function checkKey(operations: readonly Operation[], lateMsMax: number): Violation[] {
  const known = answersOf(operations)
  const deadlineWrites = known
    .filter(({ f, seen }) => f !== 'get' && seen?.version != null)
    .toSorted((left, right) => left.position.version - right.position.version)
  const firstUnknownMs = Math.min(
    ...operations.filter(({ type }) => type === 'info').map(({ callMs }) => callMs),
  )
  return known
    .filter(({ f }) => f === 'get')
    .flatMap((read) => {
      // An operation of unknown outcome may have changed what this read saw.
      if (firstUnknownMs <= (read.returnMs ?? Infinity)) return []
      const last = newestBefore(deadlineWrites, read)
      return last === undefined ? [] : judge(read, last, lateMsMax)
    })
}

/** Returns the write that set the deadline in effect for `read`: the last of `deadlineWrites` whose version does not exceed the read's. */
function newestBefore(deadlineWrites: readonly Positioned[], read: Positioned): Positioned | undefined {
  let low = 0
  let high = deadlineWrites.length
  while (low < high) {
    const middle = (low + high) >> 1
    if ((deadlineWrites[middle]?.position.version ?? 0) <= read.position.version) low = middle + 1
    else high = middle
  }
  return deadlineWrites[low - 1]
}

function judge(read: Positioned, { callMs, returnMs, ttl }: Positioned, lateMsMax: number): Violation[] {
  if (ttl === undefined) return []
  const isPresent = read.seen?.version != null
  const earlyMs = callMs + ttl - EARLY_MS_MAX - (read.returnMs ?? Infinity)
  if (!isPresent && earlyMs > 0)
    return [violation(`the key expired ${Math.ceil(earlyMs)} ms too early`, read)]
  // A stale read reflects an earlier moment, for example from before its node was paused, so its reported age is subtracted.
  const ageMs = read.how === 'stale' ? (read.age ?? Infinity) : 0
  const lateMs = read.callMs - ageMs - ((returnMs ?? Infinity) + ttl)
  if (isPresent && lateMs > lateMsMax)
    return [violation(`the key still existed ${Math.ceil(lateMs)} ms after its TTL ran out`, read)]
  return []
}
