/**
 * Checks the answers of `limit` (docs/correctness.md, rule 35). Positions order the calls of a key, and give their times on the log clock.
 * Each answer shows how much of `max` was in use. That amount must include every allowed call whose window has not ended, and must not
 * include a refused call, an expired call, or a retry. The checker knows the promised precision, but not how buckets work.
 */
import type { Operation } from '../history/history.ts'
import { answersOf, checkPositioned, checkRealTime, type Positioned, sortByPosition } from './positioned.ts'
import { type Violation, violationsOf } from './violation.ts'

export interface LimitRule {
  readonly max: number
  readonly windowMs: number
}

/** Up to this `max` a window is exact. Above it, a call may count longer by the window divided by this number. */
const PRECISION = 32

const violation = violationsOf('limits')

/**
 * Checks the history of one key, whose calls all used `rule`. A call is recorded as an `incr` with its cost as `argument`. It is `applied`
 * if it was allowed, and `seen.value` is what remained.
 */
export function checkRateLimit(operations: readonly Operation[], rule: LimitRule): Violation[] {
  const ordered = sortByPosition(answersOf(operations))
  const misplaced = [...checkPositioned('limits', operations), ...checkRealTime(ordered)]
  if (misplaced.length > 0) return misplaced
  const { max, windowMs } = rule
  const longestMs = windowMs + (max <= PRECISION ? 0 : Math.ceil(windowMs / PRECISION))
  const excesses: Excess[] = []
  let allowed: Positioned[] = []
  for (const answer of ordered) {
    if (answer.f === 'evict') {
      allowed = []
      continue
    }
    const { t } = answer.position
    allowed = allowed.filter(({ position }) => position.t + longestMs > t)
    const counting = allowed.filter(({ position }) => position.t + windowMs > t)
    const problem = problemOf(answer, totalCost(counting), max)
    if (problem !== null) return [violation(`${answer.key} ${problem}`, ...counting, answer)]
    const cost = usedBefore(answer, max) - totalCost(allowed)
    if (cost > 0) excesses.push({ answer, cost })
    if (answer.applied) allowed.push(answer)
  }
  const unknown = operations.filter(({ type }) => type === 'info')
  return checkExcesses(excesses, unknown, longestMs)
}

/** An answer that shows more of `max` in use than the acknowledged calls can explain. */
interface Excess {
  readonly answer: Positioned
  readonly cost: number
}

const costOf = ({ argument }: Operation): number => Number(argument)
const totalCost = (calls: readonly Operation[]): number => calls.reduce((sum, call) => sum + costOf(call), 0)
const usedBefore = (answer: Operation, max: number): number =>
  max - Number(answer.seen?.value) - (answer.applied ? costOf(answer) : 0)

/** `counted` is the cost of the acknowledged calls whose windows had not ended at the time of the answer. */
function problemOf(answer: Operation, counted: number, max: number): string | null {
  const [cost, used] = [costOf(answer), usedBefore(answer, max)]
  if (answer.applied && counted + cost > max)
    return `allowed a cost of ${cost} while ${counted} of ${max} were in use`
  if (used < counted)
    return `counted ${used}, but allowed calls that cost ${counted} were within their windows`
  if (!answer.applied && used + cost <= max)
    return `refused a cost of ${cost} while only ${used} of ${max} were in use`
  return null
}

/**
 * Only calls with an unknown outcome can explain an excess. Such a call counts for at most `longestMs`, so it cannot explain two answers
 * that lie further apart.
 */
function checkExcesses(
  excesses: readonly Excess[],
  unknown: readonly Operation[],
  longestMs: number,
): Violation[] {
  let earlierCost = 0
  let highest = { cost: 0, t: -Infinity }
  let latestReturnMs = 0
  for (const { answer, cost } of excesses.toSorted((a, b) => a.answer.position.t - b.answer.position.t)) {
    const { t } = answer.position
    const isApart = t >= highest.t + longestMs
    if (isApart) earlierCost += highest.cost
    if (isApart || cost > highest.cost) highest = { cost, t }
    latestReturnMs = Math.max(latestReturnMs, answer.returnMs ?? Infinity)
    const calledUntilMs = latestReturnMs
    if (earlierCost + highest.cost > totalCost(unknown.filter(({ callMs }) => callMs <= calledUntilMs)))
      return [violation(`${answer.key} counted a cost of ${cost} that no allowed call explains`, answer)]
  }
  return []
}
