// The calls on one key take effect in their order, even if they are not awaited.
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { QuorateKeyv } from '../src/index.ts'
import { openVirtualCache } from './support/virtual-cache.ts'

test('a read finds what the last un-awaited call before it wrote', async () => {
  const virtual = await openVirtualCache()
  onTestFinished(() => virtual.close())
  const kinds = fc.constantFrom('set', 'setMany', 'expired', 'refused', 'delete', 'deleteMany', 'clear')
  let run = 0
  await fc.assert(
    fc.property(fc.array(kinds, { minLength: 1, maxLength: 6 }), async (series) => {
      // A new prefix has no generation yet, so the first set must create one.
      const store = new QuorateKeyv(virtual.cache, { prefix: `run${(run += 1)}` })
      const calls = series.map((kind, at) => {
        if (kind === 'set') return store.set('key', at)
        if (kind === 'setMany') return store.setMany([{ key: 'key', value: at }])
        if (kind === 'expired') return store.set('key', at, -1)
        if (kind === 'refused') return store.set('key', () => at).catch(() => undefined)
        if (kind === 'clear') return store.clear()
        return kind === 'delete' ? store.delete('key') : store.deleteMany(['key'])
      })
      const [first] = await virtual.run(Promise.all([store.get('key'), ...calls]))
      const expected = series.at(-1)?.startsWith('set') === true ? series.length - 1 : undefined
      // A refused set deletes the old value only after it has failed.
      expect(series.at(-1) === 'refused' ? undefined : first).toBe(expected)
      expect(await virtual.run(store.get('key'))).toBe(expected)
    }),
    { numRuns: 100 },
  )
})

test('many deletes of one key do not wait for each other', async () => {
  const virtual = await openVirtualCache()
  onTestFinished(() => virtual.close())
  const store = new QuorateKeyv(virtual.cache)
  const elapsedMs = async (count: number): Promise<number> => {
    await virtual.run(store.set('key', 1))
    const startedAt = virtual.cluster.time.nowMs
    const existed = await virtual.run(Promise.all(Array.from({ length: count }, () => store.delete('key'))))
    expect(existed.filter(Boolean)).toHaveLength(1)
    return virtual.cluster.time.nowMs - startedAt
  }
  expect(await elapsedMs(200)).toBeLessThanOrEqual(2 * (await elapsedMs(1)))
})
