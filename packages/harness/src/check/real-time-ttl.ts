// Checks by real time how long keys with a time to live were there; expiry.ts checks them by the log clock alone.
import { limits } from '@quorate/protocol'
import type { Operation } from '../workload/history.ts'
import { isTtlKey } from '../workload/plan.ts'
import { operationsByKey } from './judge.ts'
import { answersOf, type Positioned } from './positioned.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('lifetime')

/** The tolerated skew, and one more, as the log clock counts whole milliseconds. */
const EARLY_MS_MAX = limits.clockSkewMs + 1
/** An idle shard may lose the time of elections and restarts, but not the hour by which a wrong clock is off. */
const LATE_MS_MAX = 60_000

/** Checks that no key is gone more than the tolerated skew before its time, nor there so long after it. */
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

/** Returns the write that set the deadline by which the read found the key there or gone: the last in `deadlineWrites` that is not above it. */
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
  // A stale read shows an earlier moment, for example from before a pause of its node. Only its age says how much earlier.
  const ageMs = read.how === 'stale' ? (read.age ?? Infinity) : 0
  const lateMs = read.callMs - ageMs - ((returnMs ?? Infinity) + ttl)
  if (isPresent && lateMs > lateMsMax)
    return [violation(`the key still existed ${Math.ceil(lateMs)} ms after its TTL ran out`, read)]
  return []
}
