// Database 16 gets the policy `allkeys-lru`, and another program writes eight times its limit into it. No other data may go.
import type { Column } from '../column.ts'

const FILLER = 'filler:'
const ROUNDS = 8

export const evictionPolicy: Column = {
  name: 'allkeys-lru in database 16',
  outcome: 'kept',
  run: async (scenario) => {
    const app = await scenario.start({ shards: 1, flags: { 'max-bytes': '12MiB' } })
    await scenario.write(() => app)
    await app.quorate('redis', '--eviction-policy', '0=allkeys-lru', '--yes')
    const redis = app.redis(16)
    const value = Buffer.alloc(2 ** 18)
    // Each round writes as much as the database's limit.
    for (let round = 0; round < ROUNDS; round += 1)
      for (let index = 0; index < 24; index += 1) await redis.set(`${FILLER}${round}:${index}`, value)
    return () => app
  },
}
