// Checks registers whose values are each written once, in O(n log n), using the zones of Gibbons and Korach ("Testing Shared Memories",
// SIAM J. Comput. 1997, section 4), extended to compare-and-set.
//
// The operations that write or read one value are contiguous in every legal order, and form a cluster. A successful compare-and-set from e
// to w puts the cluster of w directly after the cluster of e. Clusters joined in this way form a block. Block A must precede block B if
// some operation of A ends before some operation of B begins, that is, if A's earliest end is before B's latest call. If no two blocks must
// each precede the other, sorting by the left ends of their zones gives a legal order: if A.end < B.call and not B.end < A.call, then A has
// the smaller left end.
import { isOpen } from './problem.ts'
import { countWriters, type ValueOperation, type ValueProblem } from './value-problem.ts'
import { chainBlocks } from './value-blocks.ts'
import { orderBlocks, type UniqueFinding } from './zones.ts'

/**
 * Returns null if this engine does not apply, which is the case if:
 * - a value is written twice
 * - an operation has an unknown outcome
 * - an operation rejects a value, as a failed compare-and-set does
 */
export function checkUniqueValues(problem: ValueProblem): UniqueFinding | null {
  if (!isApplicable(problem)) return null
  const blocks = chainBlocks(problem)
  if ('conflict' in blocks) return { kind: 'conflict', conflict: blocks.conflict }
  return orderBlocks(problem, blocks)
}

function isApplicable(problem: ValueProblem): boolean {
  return (
    problem.operations.every(isCertainAndNotRejecting) &&
    countWriters(problem).every((writers, value) => (value === 0 ? writers === 0 : writers <= 1))
  )
}

function isCertainAndNotRejecting(operation: ValueOperation): boolean {
  return operation.rejects < 0 && !isOpen(operation)
}
