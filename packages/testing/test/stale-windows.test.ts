// An entry of a test cache knows its own time to live, like a real one.
import { tagStatePrefix } from '@quorate/protocol'
import { expect, onTestFinished, test } from 'vitest'
import { createTestCache } from '../src/index.ts'

test.each([[undefined], [['tag']]])(
  'with the tags %j, only a call that asks gets an expired value',
  async (tags) => {
    const cache = await createTestCache({ timeout: '60s' })
    onTestFinished(() => cache.close())
    const options = { ttl: '1h', staleWhileRevalidate: '1d', tags } as const
    await cache.getOrSet('key', () => 'old', options)
    await cache.advanceTime('59m')
    expect(await cache.get('key')).toBe('old')
    await cache.advanceTime('1m')
    for (const consistency of ['linearizable', 'lease', 'stale'] as const)
      expect(await cache.get('key', { consistency }), consistency).toBeUndefined()
    expect(await cache.getOrSet('key', () => 'new', options)).toBe('old')
    await cache.settled()
    expect(await cache.get('key')).toBe('new')
    const { done: hasNoTagState } = await cache.scan(tagStatePrefix('')).next()
    expect(hasNoTagState).toBe(tags === undefined)
  },
)

test('update takes a tagged entry in its stale window for an expired one', async () => {
  const cache = await createTestCache()
  onTestFinished(() => cache.close())
  await cache.getOrSet('key', () => 1, { ttl: '1m', staleIfError: '1h', tags: ['tag'] })
  const update = () => cache.update<number>('key', (count = 10) => count + 1)
  await expect(update()).rejects.toMatchObject({ code: 'ARGUMENT_INVALID' })
  await cache.advanceTime('1m')
  expect(await update()).toMatchObject({ applied: true, value: 11 })
})
