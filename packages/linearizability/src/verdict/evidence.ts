// Explains an "illegal" verdict by finding a small counterexample and the operation to blame.
import type { CheckBudget } from '../engines/budget.ts'
import { decide, type Decision } from '../engines/decide.ts'
import { isOpen } from '../engines/problem.ts'
import { OPEN, type Operation, type KeyHistory } from '../history/key-history.ts'
import { CONFIRM_STEPS, SUSPECTS_TRIED_MAX } from '../limits.ts'
import { UNKNOWN } from '../history/model.ts'
import { bruteForce } from './brute-force.ts'
import { ShrinkBudget, shortestIllegalPrefix, shrink } from './minimise.ts'
import { type OperationRef, SubHistories } from './sub-histories.ts'
import type { Evidence } from './verdict.ts'

export function gatherEvidence(keyHistory: KeyHistory, decision: Decision, now: () => number): Evidence {
  const histories = new SubHistories(keyHistory)
  const effort = new ShrinkBudget(now)
  const conflict = decision.conflict?.map((ref): OperationRef => ({ ...ref, cut: false }))
  const start = conflict ?? shortestIllegalPrefix(histories, histories.all(), effort)
  const minimised = shrink(histories, start, effort)
  const confirmation = bruteForce(histories.problem(minimised), CONFIRM_STEPS)
  if (confirmation === 'ok')
    throw new Error('bug in the checker: brute force found an order where an engine found none')
  const blame = new ShrinkBudget(now)
  const suspects = findSuspects(histories, minimised, blame)
  return {
    parts: minimised.map((ref) => ({ row: histories.operation(ref).row, loose: ref.loose, cut: ref.cut })),
    confirmed: confirmation === 'illegal',
    suspects: suspects.map((ref) => histories.operation(ref).row),
    firstIllegal: suspects.length > 0 ? null : firstIllegal(histories, minimised, blame),
  }
}

/**
 * Returns the suspects. An operation is a suspect if ignoring it alone makes the whole history legal. Read-only operations are tried first.
 * If none qualifies, writes are tried, since their acknowledgement may have been wrong.
 */
function findSuspects(
  histories: SubHistories,
  minimised: readonly OperationRef[],
  effort: ShrinkBudget,
): OperationRef[] {
  const latestFirst = minimised
    .filter((ref) => !isOpen(histories.operation(ref)))
    .toSorted((a, b) => histories.operation(b).return - histories.operation(a).return)
  for (const changes of [false, true]) {
    const suspects = latestFirst
      .filter((ref) => histories.operation(ref).changes === changes)
      .slice(0, SUSPECTS_TRIED_MAX)
      .filter(
        ({ index }) => effort.seconds > 0 && isLegalWithout(histories.keyHistory, index, effort.budget()),
      )
    if (suspects.length > 0) return suspects
  }
  return []
}

function isLegalWithout(keyHistory: KeyHistory, index: number, budget: CheckBudget): boolean {
  const operations = keyHistory.operations.flatMap((operation, at): Operation[] => {
    if (at !== index) return [operation]
    return operation.changes ? [{ ...operation, result: UNKNOWN, clock: UNKNOWN, return: OPEN }] : []
  })
  return decide({ ...keyHistory, operations }, budget).kind === 'order'
}

/**
 * Returns the row of the operation whose return first made the history illegal. This takes O(log n) checks, so it runs only if no single
 * operation is to blame.
 */
function firstIllegal(
  histories: SubHistories,
  minimised: readonly OperationRef[],
  effort: ShrinkBudget,
): number | null {
  if (effort.seconds <= 0) return null
  const last = shortestIllegalPrefix(histories, minimised, effort)
    .filter(({ cut }) => !cut)
    .map((ref) => histories.operation(ref))
    .toSorted((a, b) => b.return - a.return)[0]
  return last?.row ?? null
}
