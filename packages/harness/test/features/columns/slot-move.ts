// Every key moves to another shard: first all keys of shard 1 to shard 2, and then all to shard 1.
import { expect, vi } from 'vitest'
import { applyShardChange } from '../../../src/real/named-runs/apply-shard-change.ts'
import { slotsOf } from '../../../src/shared/history/key-slots.ts'
import { TIMEOUT_MS } from '../app.ts'
import type { Column } from '../column.ts'

export const slotMove: Column = {
  name: 'slot move',
  outcome: 'kept',
  run: async (scenario) => {
    const app = await scenario.start()
    await scenario.write(() => app)
    // A row may use its prefix as a key that does not exist now, such as a lock that was released.
    const keys = scenario.rows.map(({ prefix }) => prefix)
    keys.push(...(await app.keys()))
    const slots = slotsOf(keys)
    for (const to of [2, 1]) await applyShardChange(app.cache, { do: 'move', to, slots })
    const owners = (): Set<unknown> => new Set(slots.map((slot) => app.cache.shardMap().slots[slot]))
    await vi.waitFor(() => expect(owners()).toEqual(new Set([1])), TIMEOUT_MS)
    return () => app
  },
}
