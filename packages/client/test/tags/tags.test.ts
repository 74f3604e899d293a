// Tags, one rule or race at a time (docs/internals/tags.md).
import { KEEPS_TAG_HEADER, READS_SLICES, STORED_VALUE_BYTES_MAX, tagStatePrefix } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { resolveCodec } from '../../src/values/value.ts'
import type { CommandTrace, LoadContext } from '../../src/index.ts'
import { commandChannel } from '../../src/observe/channels.ts'
import { must, type ReceivedRequest } from '../support/fake-cluster.ts'
import { inVirtualTime, slow } from '../support/loaders.ts'
import { ending, refused } from '../support/scripted.ts'

const STATE = tagStatePrefix('')
const tags = ['user:1']
const lenient = { tags, ttl: '1h', staleWhileRevalidate: '1h' } as const
const invalid = { code: 'ARGUMENT_INVALID', outcome: 'not-done' }
const text = (key: Uint8Array): string => Buffer.from(key).toString()
const readsState = (request: ReceivedRequest): boolean =>
  request.type === 'read' && request.keys.some((key) => text(key).startsWith(STATE))

test('an invalidation hides the entries with that tag from reads, scans and conditions', () =>
  inVirtualTime(async ({ cache, other }) => {
    await cache.setMany(
      [
        ['a', 1],
        ['b', 'two'],
      ],
      { tags: ['news', ...tags] },
    )
    await cache.set('c', 3, { tags: ['user:2'] })
    expect(await other.getEntry('b')).toMatchObject({ value: 'two', tags: ['news', 'user:1'] })
    expect(await other.set('a', 0, { ifAbsent: true })).toMatchObject({ applied: false, value: 1 })
    await other.invalidate('user:1')
    expect(await cache.getMany(['a', 'b', 'c'])).toEqual(new Map([['c', 3]]))
    expect(await other.set('a', 0, { ifAbsent: true })).toMatchObject({ applied: false, value: undefined })
    const scanned = []
    for await (const { key, value } of cache.scan()) scanned.push(`${key}=${String(value)}`)
    expect(scanned.toSorted()).toEqual(['c=3', 'warm up=0'])
    expect(await ending(cache.update('c', () => 4))).toEqual(invalid)
  }))

test('a loaded value is not stored if its tag is invalidated during the load', () =>
  inVirtualTime(async ({ cache, other }) => {
    const overtaken = () => other.invalidate(tags).then(() => 'old')
    expect(await cache.getOrSet('known', overtaken, { tags })).toBe('old')
    expect(await cache.get('known')).toBeUndefined()
    // This codec would show a dead value.
    const codec = { ...resolveCodec('raw'), [KEEPS_TAG_HEADER]: true, [READS_SLICES]: true }
    expect(await cache.keyspace('k', { codec }).get('nown')).toBeUndefined()
    await cache.getOrSet('late', ({ tag }) => overtaken().finally(() => tag(tags)))
    expect(await cache.get('late')).toBeUndefined()
    const since = await cache.moment()
    await cache.set('set', await overtaken(), { tags, since })
    expect(await cache.get('set')).toBeUndefined()
    expect(since < (await cache.moment())).toBe(true)
  }))

test('a loaded value is stored even if other tags are invalidated during the load', () =>
  inVirtualTime(async ({ cache, other }) => {
    await cache.getOrSet('a', () => other.invalidate('user:2').then(() => 1), { tags })
    expect(await cache.get('a')).toBe(1)
  }))

test('a value that its loader tags is stored at the first load if the loader destructures tag, else at the second', () =>
  inVirtualTime(async ({ cache }) => {
    const loader = ({ tag }: LoadContext) => {
      tag('user:1')
      return 1
    }
    await cache.getOrSet('a', loader)
    expect(await cache.getEntry('a')).toMatchObject({ tags })
    await cache.getOrSet('b', (context) => loader(context))
    expect(await cache.get('b')).toBeUndefined()
    await cache.getOrSet('b', (context) => loader(context))
    expect(await cache.getEntry('b')).toMatchObject({ tags })
  }))

test('a load without tags touches no other key', () =>
  inVirtualTime(async ({ cache, events }) => {
    await cache.getOrSet('a', ({ signal }) => signal.aborted)
    expect(events.map(({ key }) => text(key))).toEqual(['a', 'a', 'a'])
  }))

test.each(['tag/user:1', 'family/user'])(
  'recreating the lost tag state %s does not undo a concurrent invalidation',
  (name) =>
    inVirtualTime(async ({ cluster, cache, other }) => {
      await cache.set('a', 'old', { tags })
      await cache.delMany([`${STATE}tag/user:1`, STATE + name])
      const isRefill = (request: ReceivedRequest) =>
        request.type === 'write' &&
        request.section.kind === 'commands' &&
        request.section.commands.some(
          (one) => one.op === 'set' && text(one.key) === STATE + name && one.value.type === 'integer',
        )
      const reading = cache.get('a')
      await new Promise<void>((resolve) => {
        cluster.script = (request) => {
          if (!isRefill(request)) return 'serve'
          resolve()
          return refused('OVERLOADED')
        }
      })
      await other.invalidate(tags)
      cluster.script = () => 'serve'
      await reading
      expect(await other.get('a')).toBeUndefined()
    }),
)

test('losing the head entry of the tag state neither revives invalidated entries nor hides valid entries', () =>
  inVirtualTime(async ({ cache }) => {
    await cache.set('a', 1, { tags })
    await cache.set('b', 2, { tags: ['news'] })
    await cache.invalidate(tags)
    expect(await cache.del(`${STATE}head`)).toBe(true)
    expect(await cache.getMany(['a', 'b'])).toEqual(new Map([['b', 2]]))
  }))

test('a stale read of a tagged entry reads the tag state with lease consistency', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    await cache.set('a', 1, { tags })
    cluster.received.length = 0
    expect(await cache.get('a', { consistency: 'stale' })).toBe(1)
    expect(cluster.received.filter(({ request }) => readsState(request))).toMatchObject([
      { request: { how: { consistency: 'lease' } } },
    ])
  }))

test('tags that reads name are fetched once, in the same request as the entries', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    await cache.setMany(
      [
        ['a', 1],
        ['b', 2],
      ],
      { tags },
    )
    cluster.received.length = 0
    await Promise.all([cache.get('a', { tags }), cache.getOrSet('b', () => 0, { tags })])
    expect(cluster.received.map(({ request }) => request.type === 'read' && request.keys.length)).toEqual([3])
  }))

test('getOrSet with tags never returns an invalidated or untagged value, even if that value was written first', () =>
  inVirtualTime(async ({ cache, other }) => {
    const since = await cache.moment()
    await cache.invalidate(tags)
    for (const [key, options] of Object.entries({ dead: { tags, since }, untagged: {} })) {
      const beaten = () => other.set(key, 'old', options).then(() => 'new')
      expect(await cache.getOrSet(key, beaten, { tags })).toBe('new')
      expect(await cache.getOrSet(key, () => 'newer', { tags })).toBe('newer')
    }
  }))

test('callers share an invalidated load only if they called before the invalidation', () =>
  inVirtualTime(async ({ cache, other }) => {
    const errors: unknown[] = []
    cache.on('error', (event) => errors.push(event))
    let loads = 0

    const call = (): Promise<number> => cache.getOrSet('a', loader, { tags })
    const loader = async () => {
      const load = (loads += 1)
      await other.invalidate(tags)
      invalidated()
      await other.moment()
      return load
    }
    let invalidated: () => void
    const late = new Promise<void>((resolve) => (invalidated = resolve)).then(call)
    expect(await Promise.all([call(), call(), call(), late])).toEqual([1, 1, 1, 2])
    expect(errors).toEqual([])
  }))

test('after a soft invalidation, only reads with allowStale get the old value, until it is reloaded', () =>
  inVirtualTime(async ({ cache }) => {
    await cache.getOrSet('a', () => 'old', lenient)
    const since = await cache.moment()
    await cache.set('b', 'old', { tags, since, allowStale: true })
    await cache.invalidate(tags, { stale: true })
    expect(await cache.get('a')).toBeUndefined()
    expect(await cache.getEntry('b', { allowStale: true })).toMatchObject({
      value: 'old',
      stale: true,
      tags,
      moment: since,
    })
    expect(await cache.getOrSet('a', () => 'new', lenient)).toBe('old')
    for (let reads = 0; (await cache.get('a')) !== 'new'; reads += 1) expect(reads).toBeLessThan(50)
    await cache.invalidate(tags)
    expect(await cache.getEntry('b', { allowStale: true })).toBeUndefined()
  }))

test.each([{ tags }, lenient])(
  'a nested read in a loader with the options %j gets no softly invalidated value',
  (options) =>
    inVirtualTime(async ({ cache }) => {
      const page = (row: string) =>
        cache.getOrSet('page', () => cache.getOrSet('row', () => row, lenient), options)
      await page('old')
      await cache.invalidate(tags, { stale: true })
      await page('new')
      for (let reads = 0; (await cache.get('page')) !== 'new'; reads += 1) expect(reads).toBeLessThan(50)
    }),
)

test("a read that names a tag misses an untagged entry whose `since` precedes the tag's invalidation", () =>
  inVirtualTime(async ({ cache }) => {
    await cache.set('a', 1, { since: await cache.moment() })
    expect(await cache.get('a', { tags })).toBe(1)
    await cache.invalidate(tags)
    expect([await cache.get('a', { tags }), await cache.get('a')]).toEqual([undefined, 1])
  }))

test('invalidating the tag of a keyspace clears the keyspace, which refuses writes that cannot carry tags', () =>
  inVirtualTime(async ({ cache }) => {
    const users = cache.keyspace<number>('u:', { tags: ['users'] })
    await users.set('a', 1)
    await users.getOrSet('b', () => 2)
    expect((await cache.getMany(['u:a', 'u:b'])).size).toBe(2)
    await users.invalidate('users')
    expect((await cache.getMany(['u:a', 'u:b'])).size).toBe(0)
    const writes = [
      users.incr('c'),
      users.update('c', () => 1),
      users.transact([{ op: 'set', key: 'c', value: 1 }]),
    ]
    expect(await Promise.all(writes.map(ending))).toEqual([invalid, invalid, invalid])
  }))

test('tag scopes share no invalidations, entries or moments', () =>
  inVirtualTime(async ({ cache }) => {
    const shop = cache.keyspace('shop:', { tagScope: 'shop:' })
    await cache.set('a', 0, { tags })
    await shop.set('a', 1, { tags })
    expect(await cache.get('shop:a')).toBeUndefined()
    await cache.invalidate(tags)
    expect(await shop.get('a')).toBe(1)
    expect(await ending(shop.set('a', 2, { tags, since: await cache.moment() }))).toEqual(invalid)
  }))

test('invalidate and invalidateAll handle long tags, and more tags than fit in one transaction', () =>
  inVirtualTime(async ({ cache }) => {
    const many = [...Array.from({ length: 340 }, (_, at) => `${at}:x`), '€'.repeat(4096)]
    for (const invalidate of [() => cache.invalidate(many), () => cache.invalidateAll()]) {
      await cache.set('a', 1, { tags: many.slice(-1), allowStale: true })
      expect(await cache.get('a')).toBe(1)
      await invalidate()
      expect(await cache.getEntry('a', { allowStale: true })).toBeUndefined()
    }
  }))

test('the state entry of a tag expires later than the entries that have the tag', () =>
  inVirtualTime(async ({ cache }) => {
    const hours = async () =>
      Math.round((must(await cache.getEntry(`${STATE}tag/user:1`)).ttl ?? Infinity) / 3_600_000)
    await cache.set('a', 1, { tags, ttl: '1h' })
    expect(await hours()).toBe(2)
    await cache.touch('a', '5h')
    await cache.get('a')
    expect(await hours()).toBe(10)
    await cache.set('b', 1, { tags })
    expect(await hours()).toBe(Infinity)
  }))

test('a reader without the right to write still tells valid entries from invalidated entries', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    await cache.set('a', 1, { tags })
    await cache.set('b', 2, { tags: ['item:1'] })
    await cache.invalidate(tags)
    await cache.del(`${STATE}tag/item:1`)
    cluster.script = ({ type }) => (type === 'write' ? refused('NOT_ALLOWED') : 'serve')
    expect(await other.getMany(['a', 'b'])).toEqual(new Map([['b', 2]]))
    await expect(other.invalidate(tags)).rejects.toMatchObject({ hint: expect.stringContaining('tagScope') })
  }))

test('while the tag state is unavailable, get fails by its deadline and getOrSet loads without storing', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    await cache.set('a', 'old', { tags })
    cluster.script = (request) => (readsState(request) ? refused('OVERLOADED') : 'serve')
    const startedAt = cluster.time.nowMs
    expect(await ending(cache.get('a', { timeout: 100 }))).toMatchObject({ outcome: 'not-done' })
    expect(cluster.time.nowMs - startedAt).toBeLessThanOrEqual(101)
    for (const key of ['a', 'b'])
      expect(await cache.getOrSet(key, slow(cluster, 'new').loader, { tags })).toBe('new')
    cluster.script = () => 'serve'
    expect(await cache.getMany(['a', 'b'])).toEqual(new Map([['a', 'old']]))
  }))

test('a hit that waits for its tag state ends at its deadline, and when its signal aborts', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    await cache.set('a', 'old', { tags })
    cluster.script = (request) => (readsState(request) ? refused('OVERLOADED') : 'serve')
    const hit = (options: { timeout: number; signal?: AbortSignal }): Promise<unknown> =>
      ending(cache.getOrSet('a', () => new Promise(() => {}), { tags, ...options }))
    // The two calls share one lookup, which has the longer timeout.
    const startedAt = cluster.time.nowMs
    const caller = new AbortController()
    const patient = hit({ timeout: 60_000, signal: caller.signal })
    const read = ending(cache.get('a', { tags, timeout: 100 }))
    expect(await hit({ timeout: 100 })).toMatchObject({ code: 'TIMEOUT' })
    expect(await read).toMatchObject({ code: 'TIMEOUT' })
    caller.abort()
    expect(await patient).toMatchObject({ code: 'ABORTED' })
    expect(cluster.time.nowMs - startedAt).toBeLessThanOrEqual(101)
  }))

test('the raw codec gets a value without its tag header, and a tagged set copies its input', () =>
  inVirtualTime(async ({ cache }) => {
    const raw = cache.keyspace<Uint8Array>('r:', { codec: 'raw' })
    const bytes = Buffer.of(7)
    const writing = raw.set('a', bytes, { tags })
    bytes.fill(0)
    await writing
    expect(await raw.get('a')).toEqual(Uint8Array.of(7))
    expect(await ending(raw.set('a', new Uint8Array(STORED_VALUE_BYTES_MAX), { tags }))).toMatchObject({
      code: 'VALUE_TOO_LARGE',
    })
  }))

test('invalid tags, moments and scopes are refused before any request is sent', () =>
  inVirtualTime(async ({ cache, events }) => {
    const tooMany = Array.from({ length: 1001 }, (_, at) => String(at))
    for (const bad of ['', 7, null, [''], [7], ['\uD800'], ['x'.repeat(4097)], tooMany]) {
      const options = { tags: bad as string[] }
      const calls = [
        cache.set('a', 1, options),
        cache.setMany([['a', 1]], options),
        cache.get('a', options),
        cache.getOrSet('a', () => 1, options),
      ]
      expect(await Promise.all(calls.map(ending))).toEqual(calls.map(() => invalid))
    }
    expect(await ending(cache.invalidate(undefined as never))).toEqual(invalid)
    for (const second of ['news', ['news'], null])
      expect(await ending(cache.invalidate('user:1', second as never))).toEqual(invalid)
    expect(await ending(cache.set('a', 1, { since: 7 as never }))).toEqual(invalid)
    expect(() => cache.keyspace('a', { tagScope: 'a{}' })).toThrow('hash tags')
    expect(events).toEqual([])
  }))

test('the reads of getOrSet are traced, and an invalidated entry is traced as a miss', () =>
  inVirtualTime(async ({ cache }) => {
    const hits: unknown[] = []
    const record = (message: unknown) => {
      const trace = message as CommandTrace
      if (trace['db.operation.name'] === 'get' && text(trace['quorate.key']) === 'a')
        hits.push(trace['quorate.hit'])
    }
    commandChannel.asyncEnd.subscribe(record)
    const call = () => cache.getOrSet('a', () => 1, { tags })
    await call()
      .then(call)
      .then(() => cache.invalidate(tags))
      .then(call)
    commandChannel.asyncEnd.unsubscribe(record)
    expect(hits).toEqual([false, true, false])
  }))
