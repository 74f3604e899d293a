/**
 * Checks a shard's version counter, which covers all its keys and is included in every answer. If operation A ended before B was called, B
 * must not get a lower version, even for a different key. This exposes a deposed leader on its first answer (D3, D4), long before two
 * clients happen to use the same key.
 */
import type { Operation } from '../history/history.ts'
import { isPositioned, type Positioned } from './positioned.ts'
import type { Violation } from './violation.ts'

/** Checks the operations of all clients; returns at most one violation for each shard. */
export function checkShardOrder(operations: readonly Operation[]): Violation[] {
  // Stale reads are skipped because they may lag, and evictions because they have no call time.
  const current = operations
    .filter(isPositioned)
    .filter(({ shard, how, f }) => shard !== null && how !== 'stale' && f !== 'evict')
  return [...Map.groupBy(current, ({ shard }) => shard).values()].flatMap(checkShard)
}

function checkShard(operations: readonly Positioned[]): Violation[] {
  const ended = operations.toSorted((left, right) => (left.returnMs ?? 0) - (right.returnMs ?? 0))
  let next = 0
  let newest: Positioned | null = null
  for (const operation of operations.toSorted((left, right) => left.callMs - right.callMs)) {
    for (let one = ended[next]; one !== undefined; one = ended[next]) {
      if ((one.returnMs ?? Infinity) >= operation.callMs) break
      if (one.position.version > (newest?.position.version ?? 0)) newest = one
      next += 1
    }
    // A near cache read carries the shard version from when the key was cached, so it may be lower. That is allowed: users are only
    // promised an order per key and per transaction, which other checks verify.
    if (operation.isFromMemory === true) continue
    if (newest !== null && operation.position.version < newest.position.version)
      return [
        {
          checker: 'shard-order',
          message: `shard ${operation.shard} answered with a lower version than it gave to an earlier operation`,
          operations: [newest, operation],
        },
      ]
  }
  return []
}
