// Another program fills the cluster until it has evicted all that it may.
import { expect } from 'vitest'
import type { App } from '../app.ts'
import type { Column } from '../column.ts'

const FILLER = 'filler:'
const ROUNDS_MAX = 8

export const fullCluster: Column = {
  name: 'full cluster',
  outcome: 'kept',
  run: async (scenario) => {
    const app = await scenario.start({ shards: 1, flags: { 'max-bytes': '12MiB' } })
    await scenario.write(() => app)
    let left: string[] = []
    for (let round = 0; round < ROUNDS_MAX; round += 1) {
      await fill(app, round)
      left = await evictableKeys(app)
      if (left.length === 0) break
    }
    expect(left).toEqual([])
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

async function evictableKeys(app: App): Promise<string[]> {
  const keys = await app.keys()
  return keys.filter(({ key, isPinned }) => !isPinned && !key.startsWith(FILLER)).map(({ key }) => key)
}
