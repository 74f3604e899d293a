// Checks a group of keys that every write increments together. All keys then hold the same number, the generation, so the group must behave
// like one counter, whichever of its keys is read.
import type { Operation } from '../history/history.ts'
import { isPositioned, type Positioned } from './positioned.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('generations')

const generationOf = ({ seen }: Operation): number => Number(seen?.value ?? 0)
const versionOf = ({ seen }: Operation): number => seen?.version ?? 0
const returnMsOf = ({ returnMs }: Operation): number => returnMs ?? Infinity

/** Takes the increments of the group and the reads of its keys. Returns at most one violation of each rule. */
export function checkGenerations(history: readonly Operation[]): Violation[] {
  const answered = history.filter(({ type }) => type === 'ok')
  const increments = history.filter(({ f, type }) => f === 'incr' && type !== 'fail')
  const epochs = Map.groupBy(answered.filter(isPositioned), ({ position }) => position.epoch)
  return [
    checkUnique(increments.filter(({ type }) => type === 'ok')),
    checkCount(answered, increments),
    checkOrder(answered.filter(({ how }) => how !== 'stale')),
    [...epochs.values()].flatMap(checkPositions),
  ].flatMap((violations) => violations.slice(0, 1))
}

function checkUnique(increments: readonly Operation[]): Violation[] {
  return [...Map.groupBy(increments, generationOf)]
    .filter(([, writers]) => writers.length > 1)
    .map(([generation, writers]) => violation(`several programs wrote generation ${generation}`, ...writers))
}

/** Finds a program that ran twice, or that ran although it was refused. */
function checkCount(answered: readonly Operation[], increments: readonly Operation[]): Violation[] {
  const callsMs = increments.map(({ callMs }) => callMs).toSorted((left, right) => left - right)
  return answered
    .filter((one) => generationOf(one) > 0 && (callsMs[generationOf(one) - 1] ?? Infinity) > returnMsOf(one))
    .map((one) => violation(`generation ${generationOf(one)} is more than the programs sent until then`, one))
}

/** Finds a lost program, and a key that lags behind another key of the group. */
function checkOrder(operations: readonly Operation[]): Violation[] {
  const ended = operations.toSorted((left, right) => returnMsOf(left) - returnMsOf(right))
  let next = 0
  let newest: Operation | null = null
  for (const operation of operations.toSorted((left, right) => left.callMs - right.callMs)) {
    for (let one = ended[next]; one !== undefined && returnMsOf(one) < operation.callMs; one = ended[next]) {
      if (newest === null || generationOf(one) > generationOf(newest)) newest = one
      next += 1
    }
    const found = generationOf(operation) - (operation.f === 'incr' ? 1 : 0)
    if (newest !== null && found < generationOf(newest))
      return [violation(`generation ${found} was found after ${generationOf(newest)}`, newest, operation)]
  }
  return []
}

/**
 * Finds a read whose position lies between two changes of one program. Stale reads have no order in time, so only this rule shows that a
 * follower has answered from half a log entry. The reads must be of one slot epoch.
 */
function checkPositions(reads: readonly Positioned[]): Violation[] {
  const spans = [...Map.groupBy(reads, generationOf).values()].map((same) => {
    const sorted = same.toSorted((left, right) => versionOf(left) - versionOf(right))
    return { first: sorted[0], last: sorted.at(-1) }
  })
  return reads.flatMap((read) =>
    spans.flatMap(({ first, last }) => {
      if (first === undefined || last === undefined) return []
      const { version } = read.position
      const isShown = generationOf(read) >= generationOf(first)
      if (isShown ? version >= versionOf(last) : version < versionOf(first)) return []
      return [violation(`a read saw half of generation ${generationOf(first)}`, read, first, last)]
    }),
  )
}
