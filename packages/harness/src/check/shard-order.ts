/**
 * Checks the counter of a shard, which covers all its keys and which every answer carries: an operation called after another one
 * had ended must not get a lower counter, also at another key. So the first answer of a deposed leader gives it away (D3, D4),
 * long before two clients meet at a key.
 */
import { groupBy, type Operation } from '../workload/history.ts'
import { isPositioned, type Positioned } from './positioned.ts'
import type { Violation } from './violation.ts'

/** Checks the operations of all clients; returns at most one violation for each shard. */
export function checkShardOrder(operations: readonly Operation[]): Violation[] {
  // Stale reads may be behind; the system's own evictions have no call.
  const current = operations
    .filter(isPositioned)
    .filter(({ shard, how, f }) => shard !== null && how !== 'stale' && f !== 'evict')
  return [...groupBy(current, ({ shard }) => shard).values()].flatMap(checkShard)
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
    // A near cache knows the counter of its grant only. Users are promised the order of each key and of each transaction, which other checks
    // judge, and nothing about the counter of a shard.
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
