// A slot that moves to another shard gets a higher epoch there, and the versions of its keys go on (docs/correctness.md, rule 25).
import type { Operation } from '../workload/history.ts'
import { isPositioned } from './positioned.ts'
import type { Violation } from './violation.ts'

/** Checks that no version of a key goes back from one epoch to the next. */
export function checkEpochs(operations: readonly Operation[]): Violation[] {
  const ordered = operations
    .filter(isPositioned)
    .filter(({ inPage }) => inPage !== true)
    .toSorted(
      ({ position: left }, { position: right }) => left.epoch - right.epoch || left.version - right.version,
    )
  for (const [at, operation] of ordered.entries()) {
    const next = ordered[at + 1]
    if (next !== undefined && next.position.version < operation.position.version)
      return [
        {
          checker: 'epochs',
          message: 'the version decreased when the slot moved',
          operations: [operation, next],
        },
      ]
  }
  return []
}

/**
 * Returns the operations of one key with positions that can be compared. All slots of a page share one position, with the epoch of the
 * first. As versions never go back, they are an order without the epochs.
 */
export function withoutPageEpochs(operations: readonly Operation[]): readonly Operation[] {
  if (!operations.some(({ inPage }) => inPage === true)) return operations
  return operations.map((operation) => {
    const { position } = operation
    return position === null ? operation : { ...operation, position: { ...position, epoch: 0 } }
  })
}
