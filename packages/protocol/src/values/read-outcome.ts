// Defines the hits and misses of the hit rate (docs/operations/monitoring.md, "The four numbers").
//
// Each read of the application counts once, by what the application got: a hit if it got a value, and otherwise a miss. A read that
// Quorate makes for its own purposes counts as nothing. A Redis command counts as in Redis (`redis-commands/src/lookups.ts`).
//
// A node sees only the stored entry, and counts what `outcomeAtNode` says. Where the application got something else, as with an invalidated
// entry, its client sends a `ReadCorrection`. `inspection/src/cluster/application-reads.ts` adds these counters up.
import { isPlaceholder } from './placeholder.ts'
import { hasTagStateMark } from './tags.ts'
import type { Value } from './value.ts'

export type ReadOutcome = 'hit' | 'miss' | 'nothing'

/** `stored` is null for a missing key. The state of a tag is an integer, so a hit of other bytes never looks at its key. */
export function outcomeAtNode(key: Uint8Array, stored: Value | null): ReadOutcome {
  if (stored?.type === 'bytes') return outcomeOfValue(stored)
  return hasTagStateMark(key) ? 'nothing' : outcomeOfValue(stored)
}

/** Like `outcomeAtNode`, for a key that is not the state of a tag. Many callers poll a fill lease, so only they know what it counts as. */
export function outcomeOfValue(stored: Value | null): ReadOutcome {
  if (stored === null) return 'miss'
  return stored.type === 'bytes' && isPlaceholder(stored.bytes) ? 'nothing' : 'hit'
}
