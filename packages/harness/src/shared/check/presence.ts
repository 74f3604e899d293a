// Checks that every acknowledged write is present at the end, unless a later write replaced it or its eviction was reported. It reports
// every missing write, whereas the history checkers stop at the first contradiction.
import { isWrite, type Operation, type Seen } from '../history/history.ts'
import { isTtlKey } from '../history/plan.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('presence')

/** `finalReads` maps each key to the result of a linearizable read made after all operations had ended. */
export function checkPresence(
  history: readonly Operation[],
  finalReads: ReadonlyMap<string, Seen>,
): Violation[] {
  const newest = new Map<string, Operation>()
  for (const operation of history) {
    // A key with a TTL may have expired, so it is left to expiry.ts.
    if (operation.type !== 'ok' || !isWrite(operation) || isTtlKey(operation.key)) continue
    const other = newest.get(operation.key)
    if (other === undefined || (operation.position?.version ?? 0) > (other.position?.version ?? 0))
      newest.set(operation.key, operation)
  }
  const hasUnknown = new Set(history.filter(({ type }) => type === 'info').map(({ key }) => key))
  return [...newest].flatMap(([key, operation]) => {
    const seen = finalReads.get(key)
    if (seen === undefined) return [violation(`${key} could not be read at the end`, operation)]
    const version = operation.position?.version ?? 0
    const removes = operation.f === 'del' || operation.f === 'evict'
    if (removes && seen.version === null) return []
    if (seen.version !== null && seen.version >= version && !removes) return []
    // The eviction may have happened after the read, because evictions continue during the final reads.
    if (operation.f === 'evict' && seen.version === operation.expectedVersion) return []
    // A write of unknown outcome may have deleted the key, or written it after the deletion.
    if (hasUnknown.has(key) && (seen.version === null || seen.version > version)) return []
    return [
      violation(`lost write: ${key} is ${String(seen.value)}#${seen.version ?? '-'} at the end`, operation),
    ]
  })
}
