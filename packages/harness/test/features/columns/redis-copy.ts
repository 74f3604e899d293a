// `quorate copy` takes the keys of the plain port into a new cluster with other shards.
import { expect } from 'vitest'
import type { Column } from '../column.ts'

export const redisCopy: Column = {
  name: 'copy',
  rows: /^Redis/,
  outcome: 'kept',
  run: async (scenario) => {
    const [source, target] = await Promise.all([scenario.start(), scenario.start({ shards: 3 })])
    source.usesOnlyPlainPort = target.usesOnlyPlainPort = true
    await scenario.write(() => source)
    const output = await source.quorate('copy', source.redisUrl, target.redisUrl, '--output', 'json')
    expect(JSON.parse(output)).toMatchObject({ skipped: 0, different: 0 })
    return () => target
  },
}
