// Another program fills the cluster until it has evicted all that it may.
import type { App } from '../app.ts'
import type { Column } from '../column.ts'

const FILLER = 'filler:'
/** No scan shows which keys are kept, so the column writes enough to outlast every other key. The rows tell what is left. */
const ROUNDS = 8

export const fullCluster: Column = {
  name: 'full cluster',
  outcome: 'kept',
  run: async (scenario) => {
    const app = await scenario.start({ shards: 1, flags: { 'max-bytes': '12MiB' } })
    await scenario.write(() => app)
    for (let round = 0; round < ROUNDS; round += 1) await fill(app, round)
    return () => app
  },
}

/** Writes as much as the cluster's limit. Eviction takes unused entries first, so each one is also read. */
async function fill({ cache }: App, round: number): Promise<void> {
  const value = new Uint8Array(2 ** 19)
  for (let index = 0; index < 24; index += 1) {
    await cache.set(`${FILLER}${round}:${index}`, value)
    await cache.get(`${FILLER}${round}:${index}`)
  }
}
