// Limits how often `gap` events may occur. A gap is always legal, so without this limit a store that emitted only gaps would pass.
import type { LeadersSample, RunEvents } from '../../history/run-events.ts'
import type { Stream } from './stream.ts'

const META_GROUP = '0'

/** Counts the `gap` events. Gaps caused by a watcher that stopped before `current` are excluded, because a cursor cannot resume a scan. */
export function countGaps({ received, hasCurrent }: Stream): number {
  let [gaps, isScanning] = [0, hasCurrent]
  for (const [at, { event }] of received.entries()) {
    if (event.type === 'current') isScanning = false
    if (event.type !== 'gap') continue
    if (!isScanning || received[at - 1]?.event.type !== 'resumed') gaps += 1
    isScanning = hasCurrent
  }
  return gaps
}

/** Counts how often a shard elected a leader in a new term. */
export function countLeaderChanges(leaders: readonly LeadersSample[]): number {
  const terms = new Map<string, number>()
  let changes = 0
  for (const { group, term } of leaders.flatMap(({ leading }) => leading)) {
    const before = terms.get(group)
    if (group === META_GROUP || (before !== undefined && term <= before)) continue
    if (before !== undefined) changes += 1
    terms.set(group, term)
  }
  return changes
}

/** Returns an error message if there are too many gaps, or null otherwise. */
export function tooManyGaps(gaps: number, watchers: number, { faults, leaders }: RunEvents): string | null {
  if (gaps === 0) return null
  if (faults.length === 0) return `${gaps} gaps without a fault, expected none`
  const changes = countLeaderChanges(leaders)
  if (gaps < watchers * changes) return null
  return `${gaps} gaps for ${watchers} watchers and ${changes} leader changes, expected fewer than one per watcher per change`
}
