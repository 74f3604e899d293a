// How many requests in a row the calls with tags wait for, and what makes it safe to send some of them together.
import { tagStatePrefix } from '@quorate/protocol'
import { expect, test } from 'vitest'
import type { Cache } from '../../src/index.ts'
import type { ReceivedRequest } from '../support/fake-cluster.ts'
import { inVirtualTime, setRoundTrip, sleep, timed } from '../support/loaders.ts'

const STATE = tagStatePrefix('')
const tags = ['user:1']
const text = (key: Uint8Array): string => Buffer.from(key).toString()
const writtenKeys = (request: ReceivedRequest): string[] =>
  request.type === 'write' && request.section.kind === 'commands'
    ? request.section.commands.map(({ key }) => text(key))
    : []

test.each([{}, { ttl: '1h' }, { ttl: '1h', staleIfError: '1h' }] as const)(
  'with %j, a miss takes three round trips, and four after an invalidation',
  (options) =>
    inVirtualTime(async ({ cluster, cache }) => {
      setRoundTrip(cluster, 100)
      const roundTrips = async (key: string) =>
        (await timed(cluster, () => cache.getOrSet(key, () => 1, { ...options, tags }))).ms / 100
      const counts = {
        newTag: await roundTrips('a'),
        knownTag: await roundTrips('b'),
        hit: await roundTrips('a'),
      }
      await cache.invalidate(tags)
      expect({ ...counts, invalidated: await roundTrips('a') }).toEqual({
        newTag: 3,
        knownTag: 3,
        hit: 1,
        invalidated: 4,
      })
      expect(await roundTrips('a')).toBe(1)
    }),
)

test('a set takes three round trips with a new tag, and two with a known one', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    setRoundTrip(cluster, 100)
    for (const ms of [300, 200])
      expect(await timed(cluster, () => cache.set('a', 1, { tags }))).toMatchObject({ ms })
  }))

test('a refill does not use a number that its parent had before the placeholder existed', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    await cache.set('a', 'old', { tags })
    await cache.del(`${STATE}tag/user:1`)
    // The shard applies the writes to the parents, then an invalidation, and then the write of the placeholder.
    cluster.script = (request) => {
      if (request.type !== 'write' || request.section.kind !== 'commands') return 'serve'
      const { section } = request
      const [placeholder, ...parents] = section.commands
      if (placeholder === undefined || parents.length === 0) return 'serve'
      expect(text(placeholder.key)).toBe(`${STATE}tag/user:1`)
      cluster.script = () => 'serve'
      const group = cluster.group(1)
      const early = cluster.apply(group, { ...section, commands: parents })
      group.entries.delete(`${STATE}family/user`)
      group.entries.set(`${STATE}head`, {
        version: (group.lastVersion += 1),
        value: { type: 'integer', integer: 0 },
      })
      return [...cluster.apply(group, { ...section, commands: [placeholder] }), ...early]
    }
    await cache.get('a')
    await sleep(cluster, 10)
    expect(await other.get('a')).toBeUndefined()
  }))

test('a lookup uses the number of a refill in flight only for that refill’s placeholder', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    await cache.set('a', 'old', { tags })
    await cache.del(`${STATE}tag/user:1`)
    const holdRefillOf = (client: Cache) =>
      new Promise<void>((resolve) => {
        cluster.script = (request) => {
          const keys = writtenKeys(request)
          if (!keys.includes(`${STATE}tag/user:1`) || keys.includes(`${STATE}head`)) return 'serve'
          cluster.script = () => 'serve'
          resolve()
          return 'silent'
        }
        client.get('a').catch(() => undefined)
      })
    await holdRefillOf(cache)
    await other.invalidate(tags)
    await holdRefillOf(other)
    expect(await cache.get('a')).toBeUndefined()
  }))

test('a new tag extends the state of its family only if that would expire too soon', () =>
  inVirtualTime(async ({ cache }) => {
    const family = () => cache.getEntry(`${STATE}family/user`)
    await cache.set('a', 1, { tags, ttl: '1h' })
    const first = await family()
    await cache.set('b', 1, { tags: ['user:2'], ttl: '1h' })
    expect(await family()).toMatchObject({ version: first?.version })
    await cache.set('c', 1, { tags: ['user:3'], ttl: '5h' })
    await family()
    expect((await family())?.ttl).toBeGreaterThan(9 * 3_600_000)
  }))
