// Defines the hits and misses of the hit rate (docs/operations/monitoring.md, "The four numbers").
//
// Each read of the application counts once, by what the application got: a hit if it got a value, and otherwise a miss. A read that
// Quorate makes for its own purposes counts as nothing. A Redis command counts as in Redis (`redis-commands/src/lookups.ts`).
//
// A node sees only the stored entry, and counts what `outcomeAtNode` says. Where the application got something else, as with an invalidated
// entry, its client sends a `ReadCorrection`. `applicationReads` adds these counters up.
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

/** The counters of a replica that make up the hit rate. Only the replica that answers a read counts it, even if it is a follower. */
export type ReplicaReadCounter = 'hits' | 'misses' | 'internalHits' | 'internalMisses'
/** The counters of a node that make up the hit rate. */
export type NodeReadCounter = 'falseHits' | 'falseMisses' | 'unseenMisses' | 'redisHits' | 'redisMisses'

/** A count is negative if a client's correction is counted without the reads that it corrects, as after the restart of a node. */
export interface ApplicationReads {
  /** Includes `nearHits`. */
  readonly hits: number
  /** Reads that clients answered from their near caches. */
  readonly nearHits: number
  readonly misses: number
}

/** Takes the total, or the increase, of each counter. The panels "Hit rate" in docs/deploy/grafana.json have the same formula. */
export function applicationReads(
  ofReplicas: (counter: ReplicaReadCounter) => number,
  ofNodes: (counter: NodeReadCounter) => number,
  nearHits: number,
): ApplicationReads {
  const hits = ofReplicas('hits') - ofReplicas('internalHits')
  const misses = ofReplicas('misses') - ofReplicas('internalMisses')
  return {
    hits: hits + nearHits + ofNodes('redisHits') - ofNodes('falseHits'),
    nearHits,
    misses: misses + ofNodes('redisMisses') - ofNodes('falseMisses') + ofNodes('unseenMisses'),
  }
}
