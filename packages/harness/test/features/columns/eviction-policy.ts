// Database 16 gets the policy `allkeys-lru`, and another program fills it until its earlier keys are evicted. No other data may go.
import { expect } from 'vitest'
import type { Column } from '../column.ts'

const FILLER = 'filler:'
const ROUNDS_MAX = 8

export const evictionPolicy: Column = {
  name: 'allkeys-lru in database 16',
  outcome: 'kept',
  run: async (scenario) => {
    const app = await scenario.start({ shards: 1, flags: { 'max-bytes': '12MiB' } })
    await scenario.write(() => app)
    await app.quorate('redis', '--eviction-policy', '16=allkeys-lru', '--yes')
    const redis = app.redis(16)
    const value = Buffer.alloc(2 ** 18)
    let left: string[] = []
    for (let round = 0; round < ROUNDS_MAX; round += 1) {
      // Each round writes as much as the database's limit.
      for (let index = 0; index < 24; index += 1) await redis.set(`${FILLER}${round}:${index}`, value)
      left = (await redis.keys('*')).filter((key) => !key.startsWith(FILLER))
      if (left.length === 0) break
    }
    expect(left).toEqual([])
    return () => app
  },
}
