// Additional checks of positions and versions. linearizable.ts only checks that the positions form a valid linearization of the history.
import { isWrite, type Operation } from '../history/history.ts'
import { answersOf, checkPositioned, type Positioned } from './positioned.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('positions')

/** Checks one key that does not expire; returns the first violation only. */
export function checkPositions(operations: readonly Operation[]): Violation[] {
  const unplaced = checkPositioned('positions', operations)
  if (unplaced.length > 0) return unplaced
  const answered = answersOf(operations)
  const writes = new Map<string, Positioned>()
  for (const operation of answered) {
    const { f, applied, seen, expectedVersion, position } = operation
    if (f === 'cas' && !applied && seen !== null && (seen.version ?? 0) === expectedVersion)
      return [violation('a conditional set failed although its condition held', operation)]
    if (!isWrite(operation)) continue
    if (seen !== null && seen.version !== null && seen.version !== position.version)
      return [violation('a write returned a version that differs from its position', operation)]
    const name = `${position.epoch}.${position.version}`
    const other = writes.get(name)
    if (other !== undefined) return [violation('two writes have the same version', other, operation)]
    writes.set(name, operation)
  }
  return checkShown(answered, [...writes.values()])
}

/**
 * Checks that each version has only one value, and that a value written once has only one version. The linearizability checker does not
 * verify this pairing: it compares counters by value alone, and accepts a register's value and version as they were returned.
 */
function checkShown(answered: readonly Operation[], writes: readonly Positioned[]): Violation[] {
  const written = new Map(writes.map((write) => [write.position.version, write]))
  const unique = new Map(writes.map((write) => [write.argument, write]))
  for (const operation of answered) {
    const { seen } = operation
    if (operation.applied || seen === null || seen.version === null) continue
    const write = written.get(seen.version)
    if (write !== undefined && write.seen !== null && write.seen.value !== seen.value)
      return [violation('an answer shows the version of another value', write, operation)]
    const own = typeof seen.value === 'string' ? unique.get(seen.value) : undefined
    if (own !== undefined && own.position.version !== seen.version)
      return [violation('an answer shows a value with the wrong version', own, operation)]
  }
  return []
}
