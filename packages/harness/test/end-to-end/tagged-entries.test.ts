// Tags with near caches and watches, on real nodes in a simulated world (rules 29 and 34).
import { expect, test } from 'vitest'
import { NearWorld } from '../support/near-world.ts'
import { expectLines, listen, Listener } from '../support/watch-world.ts'

const tags = ['user:1']

test('a near cache serves a tagged entry without a request, until its tag is invalidated', async () => {
  const near = await NearWorld.start({ shards: 2 })
  const [{ cache: writer }, { cache, events }] = [await near.program(), await near.reader()]
  await near.wait(writer.set('a', 'old', { tags, ttl: '1h' }))
  await near.wait(writer.set('b', 'old', { tags, ttl: '1h' }))
  const readUntilInMemory = async (read: () => Promise<unknown>, value: unknown) => {
    for (let reads = 0; reads === 0 || events.some(({ attempts }) => attempts > 0); reads += 1) {
      expect(reads).toBeLessThan(2_000)
      events.length = 0
      expect(await near.wait(read())).toBe(value)
    }
  }
  const load = () => cache.getOrSet('b', () => 'new', { tags })
  await readUntilInMemory(() => cache.get('a'), 'old')
  await readUntilInMemory(load, 'old')
  await near.wait(writer.invalidate(tags))
  await readUntilInMemory(() => cache.get('a'), undefined)
  await readUntilInMemory(load, 'new')
})

test('a watch emits valid tagged entries in order, and its cursor does not pass an entry that is being checked', async () => {
  const near = await NearWorld.start()
  const { cache } = await near.program()
  const all = { prefix: '' }
  const listener = await listen(near, cache.watch(all))
  const paused = cache.watch(all)
  await near.wait(paused.ready)
  const since = await near.wait(cache.moment())
  await near.wait(cache.invalidate(tags))
  await near.wait(cache.set('a', 1, { tags }))
  await near.wait(cache.set('a', 2))
  await near.wait(cache.set('dead', 3, { tags, since }))
  await near.wait(cache.set('a', 4, { tags }))
  const lines = ['a=1', 'a=2', 'a=4']
  await expectLines(near, listener, lines)

  const pending = paused.next()
  await paused.return()
  expect(await pending).toMatchObject({ done: true })
  await expectLines(near, new Listener(cache.watch(all, { cursor: paused.cursor })), lines)
  await expectLines(near, new Listener(cache.watch(all, { current: true })), ['a=4', 'current'])
})
