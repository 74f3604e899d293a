// Simplifies a `ValueProblem` before the search. Each step preserves the verdict: the reduced problem is linearizable if and only if the
// original is.
import { isOpen } from './problem.ts'
import {
  countNeeding,
  countWriters,
  lastRejection,
  type ValueOperation,
  type ValueProblem,
} from './value-problem.ts'
import { OPEN } from '../history/key-history.ts'
import { UNKNOWN } from '../history/model.ts'

/** Tightens the return times of observed writes, and drops uncertain writes that were never observed. */
export function reduce(problem: ValueProblem): ValueProblem {
  return dropUnobserved(endObserved(problem))
}

/**
 * Moves the return times of observed writes earlier. If a value has only one writer, then that write must have taken effect before any
 * operation that saw the value returned. A conditional write has itself seen a value, so the bound propagates to the writer of that value.
 */
export function endObserved(problem: ValueProblem): ValueProblem {
  const { operations, values } = problem
  const writers = countWriters(problem)
  const writerOf = new Int32Array(values).fill(-1)
  for (const [at, { leadsTo }] of operations.entries()) if (leadsTo >= 0) writerOf[leadsTo] = at
  const ends = Int32Array.from(operations, (operation) => operation.return)
  const endedBy = new Int32Array(operations.length).fill(-1)
  const pending = Array.from(operations.keys()).filter((at) => ends[at] !== OPEN)
  for (let at = pending.pop(); at !== undefined; at = pending.pop()) {
    const { needs = UNKNOWN } = operations[at] ?? {}
    // Skip the initial value (0), which can be observed without any writer.
    if (needs <= 0 || writers[needs] !== 1) continue
    const writer = writerOf[needs] ?? 0
    if ((ends[writer] ?? 0) <= (ends[at] ?? 0)) continue
    ends[writer] = ends[at] ?? 0
    endedBy[writer] = operations[at]?.index ?? -1
    pending.push(writer)
  }
  return {
    values,
    operations: operations.map((operation, at) => {
      const end = ends[at] ?? OPEN
      return end === operation.return ? operation : { ...operation, return: end, endedBy: endedBy[at] ?? -1 }
    }),
  }
}

/**
 * Drops writes of unknown outcome whose value no operation requires, since they were never observed.
 *
 * Such a write is kept if an operation that *rejects* a value (such as a failed compare-and-set) returns after the write's call, because
 * the write may explain the rejection.
 */
function dropUnobserved(problem: ValueProblem): ValueProblem {
  const rejected = lastRejection(problem)
  const needing = countNeeding(problem)
  const byValue = new Map<number, number[]>()
  const dropped = new Set<number>()
  const pending: number[] = []
  for (const [at, operation] of problem.operations.entries()) {
    if (!isOpen(operation) || operation.leadsTo < 0 || operation.call < rejected) continue
    const writers = byValue.get(operation.leadsTo)
    if (writers === undefined) byValue.set(operation.leadsTo, [at])
    else writers.push(at)
    if (needing[operation.leadsTo] === 0) pending.push(at)
  }
  for (let at = pending.pop(); at !== undefined; at = pending.pop()) {
    if (dropped.has(at)) continue
    dropped.add(at)
    const { needs = UNKNOWN } = problem.operations[at] ?? {}
    if (needs < 0) continue
    needing[needs] = (needing[needs] ?? 0) - 1
    if (needing[needs] === 0) pending.push(...(byValue.get(needs) ?? []))
  }
  if (dropped.size === 0) return problem
  return { ...problem, operations: problem.operations.filter((_, at) => !dropped.has(at)) }
}

/** Removes operations that reject a value without writing. If the remainder is not linearizable, neither is the full problem. */
export function withoutRejecting(problem: ValueProblem): ValueProblem {
  const operations = problem.operations.filter(({ rejects, leadsTo }) => rejects < 0 || leadsTo >= 0)
  return operations.length === problem.operations.length ? problem : { ...problem, operations }
}

/**
 * Merges all values that no operation requires or rejects into one value, since they are indistinguishable. Uncertain operations that
 * differ only in such a value become equivalent, so the search tries just one of them.
 */
export function mergeUnobserved(problem: ValueProblem): ValueProblem {
  const needing = countNeeding(problem)
  for (const { rejects } of problem.operations)
    if (rejects >= 0) needing[rejects] = (needing[rejects] ?? 0) + 1
  const merged = problem.values
  const mergedValue = (value: number) => (value > 0 && needing[value] === 0 ? merged : value)
  return {
    values: problem.values + 1,
    operations: problem.operations.map((operation): ValueOperation => ({
      ...operation,
      leadsTo: mergedValue(operation.leadsTo),
    })),
  }
}
