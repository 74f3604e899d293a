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

test('staleIfError does not serve a value from a near cache whose tag was invalidated during the reload', async () => {
  const near = await NearWorld.start()
  const [{ cache: writer }, { cache }] = [await near.program(), await near.reader()]
  const options = { tags, ttl: '5s', staleIfError: '1m' } as const
  for (let second = 0; second < 5; second += 1) {
    expect(await near.wait(cache.getOrSet('a', () => 'old', options))).toBe('old')
    await near.pass(1_000)
  }
  const loader = () => writer.invalidate(tags).then(() => Promise.reject(new Error('the source is down')))
  await expect(near.wait(cache.getOrSet('a', loader, options))).rejects.toThrow('the source is down')
})

test('a near cache obeys a failed invalidation, although the tag state in its memory is still valid', async () => {
  const near = await NearWorld.start()
  const [{ cache: other }, { cache, events }] = [
    await near.program(),
    await near.reader({ retryInvalidations: true }),
  ]
  await near.wait(
    other.setMany(
      [
        ['a', 'old'],
        ['b', 'old'],
        ['c', 'old'],
      ],
      { tags, ttl: '1h' },
    ),
  )
  // Let the followers apply the writes, because the stale read may ask one of them.
  await near.pass(1_000)
  const read = () =>
    near.wait(
      Promise.all([
        cache.get('a'),
        cache.get('b', { consistency: 'stale', maxAge: '1m' }),
        cache.getOrSet('c', () => 'new', { tags }),
      ]),
    )
  for (let reads = 0; reads === 0 || events.some(({ attempts }) => attempts > 0); reads += 1) {
    expect(reads).toBeLessThan(2_000)
    events.length = 0
    expect(await read()).toEqual(['old', 'old', 'old'])
  }
  await expect(near.wait(cache.invalidate(tags, { signal: AbortSignal.abort() }))).rejects.toThrow('aborted')
  expect(await read()).toEqual([undefined, undefined, 'new'])
  await near.pass(1_000)
  expect(await near.wait(other.get('a'))).toBeUndefined()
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
  const lines = ['a=1', 'a=2', 'dead deleted', 'a=4']
  await expectLines(near, listener, lines)

  const pending = paused.next()
  await paused.return()
  expect(await pending).toMatchObject({ done: true })
  await expectLines(near, new Listener(cache.watch(all, { cursor: paused.cursor })), lines)
  await expectLines(near, new Listener(cache.watch(all, { current: true })), ['a=4', 'current'])
})
