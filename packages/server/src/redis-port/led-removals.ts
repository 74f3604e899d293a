// The evictions and expiries that a master of the cluster port reports. Every replica counts a removal, and a cluster client adds up the
// figures of all nodes, so only one of them may report it.
import type { ShardMeasures } from '@quorate/node'

type Removals = Record<'evictions' | 'expiries', number>

export class LedRemovals {
  /** Invariant: never falls, because a monitor would take that for a restart. */
  readonly #total: Removals = { evictions: 0, expiries: 0 }
  #before = new Map<number, Removals>()

  /** Adds what the shards that this node now leads have removed since the last call. The sum is right if all nodes are read together. */
  update(shards: readonly Pick<ShardMeasures, 'group' | 'role' | keyof Removals>[]): Removals {
    for (const shard of shards.filter(({ role }) => role === 'leader'))
      for (const name of ['evictions', 'expiries'] as const) {
        const before = this.#before.get(shard.group)?.[name] ?? 0
        // A replica that was created anew counts from 0.
        this.#total[name] += shard[name] < before ? shard[name] : shard[name] - before
      }
    this.#before = new Map(shards.map(({ group, evictions, expiries }) => [group, { evictions, expiries }]))
    return { ...this.#total }
  }
}
