// Checks a key's history without relying on the order that the system reported:
// 1. Drop operations of unknown outcome whose effect was never observed.
// 2. If all written values are unique, use the zone algorithm.
// 3. Otherwise, fall back to a search.
import type { KeyHistory } from '../history/key-history.ts'
import type { CheckBudget } from './budget.ts'
import { placeRejecting } from './place-rejecting.ts'
import { type Finding, problemOf } from './problem.ts'
import { mergeUnobserved, reduce, withoutRejecting } from './reduce.ts'
import { search } from './search.ts'
import { checkUniqueValues } from './unique-values.ts'
import type { Conflict } from './value-blocks.ts'
import { asProblem, type ValueOperation, type ValueProblem, valueProblemOf } from './value-problem.ts'

export type Engine = 'witness' | 'unique-values' | 'search'

/** An engine's result. An order lists indexes into the key's history, and may omit operations with an unknown outcome. */
export type Decision = Finding & {
  readonly engine: Engine
  /** The operations that prove that no legal order exists, by index in the key's history. Set only by the unique-values engine. */
  readonly conflict?: readonly ConflictOperation[]
}

export interface ConflictOperation {
  readonly index: number
  /** True if the conflict holds regardless of which value this operation expects to find. */
  readonly loose: boolean
}

export function decide(keyHistory: KeyHistory, budget: CheckBudget): Decision {
  const values = valueProblemOf(keyHistory)
  if (values === null) return { ...search(problemOf(keyHistory), budget), engine: 'search' }
  return decideValues(values, budget)
}

export function decideValues(problem: ValueProblem, budget: CheckBudget): Decision {
  const rest = reduce(withoutRejecting(problem))
  const unique = checkUniqueValues(rest)
  if (unique?.kind === 'conflict')
    return { kind: 'illegal', engine: 'unique-values', conflict: explain(problem, rest, unique.conflict) }
  if (unique?.kind === 'order') {
    const order = Array.from(unique.order, (at) => rest.operations[at] as ValueOperation)
    const rejecting = problem.operations.filter(({ rejects, leadsTo }) => rejects >= 0 && leadsTo < 0)
    const all = rejecting.length === 0 ? order : placeRejecting(order, rejecting)
    if (all !== null) return { kind: 'order', order: indexes(all), engine: 'unique-values' }
  }
  return searchValues(problem, budget)
}

function searchValues(problem: ValueProblem, budget: CheckBudget): Decision {
  const reduced = reduce(problem)
  // An operation whose effect was observed before its call rules out any legal order. Check this first, because `EventList` cannot
  // represent it.
  if (reduced.operations.some((operation) => operation.return < operation.call))
    return { kind: 'illegal', engine: 'search' }
  const merged = mergeUnobserved(reduced)
  const finding = search(asProblem(merged), budget)
  if (finding.kind !== 'order') return { ...finding, engine: 'search' }
  const order = Array.from(finding.order, (at) => merged.operations[at] as ValueOperation)
  return { kind: 'order', order: indexes(order), engine: 'search' }
}

function indexes(order: readonly ValueOperation[]): Int32Array {
  return Int32Array.from(order, ({ index }) => index)
}

/** Returns the conflicting operations, plus the observers that prove how early those operations must have taken effect. */
function explain(problem: ValueProblem, rest: ValueProblem, conflict: Conflict): ConflictOperation[] {
  const endedBy = new Map<number, number>()
  for (const operation of rest.operations)
    if (operation.endedBy !== undefined) endedBy.set(operation.index, operation.endedBy)
  const involved = new Map<number, ConflictOperation>()
  const pending = conflict.operations.map(({ at, loose }): ConflictOperation => {
    const { index = -1, needs = -1 } = rest.operations[at] ?? {}
    return { index, loose: loose && needs >= 0 }
  })
  for (let part = pending.pop(); part !== undefined; part = pending.pop()) {
    if (involved.has(part.index)) continue
    involved.set(part.index, part)
    const observer = endedBy.get(part.index)
    if (observer !== undefined) pending.push({ index: observer, loose: false })
  }
  return problem.operations.flatMap(({ index }) => involved.get(index) ?? [])
}
