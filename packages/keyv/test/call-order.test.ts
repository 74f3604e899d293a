// Calls that write one key take effect in their order, even if they are not awaited.
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { QuorateKeyv } from '../src/index.ts'
import { openVirtualCache } from './support/virtual-cache.ts'

test('a key ends with what its last un-awaited call wrote', async () => {
  const virtual = await openVirtualCache()
  onTestFinished(() => virtual.close())
  const kinds = fc.constantFrom('set', 'setMany', 'expired', 'refused', 'delete', 'deleteMany')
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
        return kind === 'delete' ? store.delete('key') : store.deleteMany(['key'])
      })
      await virtual.run(Promise.all(calls))
      const expected = series.at(-1)?.startsWith('set') === true ? series.length - 1 : undefined
      expect(await virtual.run(store.get('key'))).toBe(expected)
    }),
    { numRuns: 60 },
  )
})
