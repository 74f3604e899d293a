// Inherited tags with near caches, on real nodes in a simulated world (rule 34).
import { expect, test } from 'vitest'
import { NearWorld } from '../support/near-world.ts'

async function start() {
  const near = await NearWorld.start({ shards: 2 })
  const [{ cache: writer }, { cache, events }] = [await near.program(), await near.reader()]
  const readUntilInMemory = async (read: () => Promise<unknown>, value: unknown) => {
    for (let reads = 0; reads === 0 || events.some(({ attempts }) => attempts > 0); reads += 1) {
      expect(reads).toBeLessThan(2_000)
      events.length = 0
      expect(await near.wait(read())).toBe(value)
    }
  }
  return { near, writer, cache, readUntilInMemory }
}

test.each(['get', 'getOrSet'])(
  'a page inherits the tags of a row that %s finds in the near cache',
  async (method) => {
    const { near, writer, cache, readUntilInMemory } = await start()
    await near.wait(writer.set('row', 'old', { tags: ['row:1'], ttl: '1h' }))
    const row = () => (method === 'get' ? cache.get('row') : cache.getOrSet('row', () => 'new'))
    await readUntilInMemory(row, 'old')
    await near.wait(cache.getOrSet('page', row, { ttl: '1h' }))
    expect(await near.wait(writer.get('page'))).toBe('old')
    await near.wait(writer.invalidate('row:1'))
    expect(await near.wait(cache.get('page'))).toBeUndefined()
  },
)

test.each([40, 501])(
  'a near cache serves a page of twice %i tags without a request, until one is invalidated',
  async (length) => {
    const { near, writer, cache, readUntilInMemory } = await start()
    const keys = ['a', 'b']
    for (const key of keys)
      await near.wait(writer.set(key, 1, { tags: Array.from({ length }, (_, at) => `row:${key}${at}`) }))
    const page = () => cache.getOrSet('page', async () => (await writer.getMany(keys)).size, { ttl: '1h' })
    await readUntilInMemory(page, 2)
    await near.wait(writer.invalidate('row:b7'))
    expect(await near.wait(page())).toBe(1)
  },
)
