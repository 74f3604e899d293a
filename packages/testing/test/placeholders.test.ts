// The placeholder of a load, or of a Redis client's WATCH, is no entry (decision 20).
import type { Cache } from '@quorate/client'
import { VACANT } from '@quorate/protocol'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createTestCache } from '../src/index.ts'

type View = Pick<Cache, 'set' | 'del' | 'delMany' | 'touch' | 'persist' | 'getOrSet'>

const placeholders: Record<string, (view: View, key: string) => Promise<unknown>> = {
  // The Redis port writes this value for WATCH.
  watched: (view, key) => view.set(key, VACANT, { ttl: '1m' }),
  loading: (view, key) =>
    new Promise<void>((started) => {
      view.getOrSet(key, () => new Promise(() => started())).catch(() => undefined)
    }),
}

describe.each<[string, (cache: Cache) => View]>([
  ['a cache', (cache) => cache],
  ['a database', (cache) => cache.database(3)],
])('in %s', (_, viewOf) => {
  test.each<[string, (view: View, key: string) => Promise<unknown>]>([
    ['del', (view, key) => view.del(key)],
    ['delMany', async (view, key) => (await view.delMany([key])).get(key)],
    ['touch', (view, key) => view.touch(key, '1h')],
    ['persist', (view, key) => view.persist(key)],
  ])('%s finds an entry, but no placeholder', async (_method, call) => {
    const cache = await createTestCache()
    onTestFinished(() => cache.close())
    const view = viewOf(cache)
    await view.set('stored', 1, { ttl: '1m' })
    const found: Record<string, unknown> = { stored: await call(view, 'stored') }
    for (const [key, write] of Object.entries(placeholders)) {
      await write(view, key)
      found[key] = await call(view, key)
    }
    expect(found).toEqual({ stored: true, watched: false, loading: false })
  })
})
