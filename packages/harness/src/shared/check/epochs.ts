// When a slot moves to another shard it gets a higher epoch, and the versions of its keys keep increasing (docs/correctness.md, rule 25).
import type { Operation } from '../history/history.ts'
import { isPositioned } from './positioned.ts'
import type { Violation } from './violation.ts'

/** Checks that a key's version never decreases from one epoch to the next. */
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
 * Drops the slot epochs from one key's operations if a scan read the key. A scan page reports only the epoch of its first slot, which may
 * be wrong for this key. Versions never decrease, so they are enough to order the operations.
 */
export function withoutPageEpochs(operations: readonly Operation[]): readonly Operation[] {
  if (!operations.some(({ inPage }) => inPage === true)) return operations
  return operations.map((operation) => {
    const { position } = operation
    return position === null ? operation : { ...operation, position: { ...position, epoch: 0 } }
  })
}
