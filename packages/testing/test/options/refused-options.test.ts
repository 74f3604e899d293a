// A call obeys an option or refuses it (docs/guide/client.md, "Wrong options").
import type { Cache, Keyspace, OperationEvent } from '@quorate/client'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createTestCache, type TestCacheOptions } from '../../src/index.ts'

type View = Keyspace<unknown>
type Call = (view: View, options: never) => unknown

const REFUSED = { code: 'ARGUMENT_INVALID', outcome: 'not-done' }
const CONDITIONS = [{ ifVersion: 1 }, { ifVersion: undefined }, { ifAbsent: true }, { ifPresent: true }]
const [TTL, EVICT, TAGS] = [{ ttl: 1_000 }, { evict: false }, { tags: ['a'] }]
const FOREIGN = [
  { EX: 60 },
  { expirationTtl: 60 },
  { NX: true },
  { xx: true },
  { condition: 'NX' },
  { tag: 'a' },
]
const NOT_OBJECTS = ['secret', 60, ['secret'], Buffer.from('secret'), null, true]

const change =
  (fields: object): Call =>
  (view, options) =>
    view.transact([{ key: 'k', ...fields, ...(options as object) } as never])

/** Each call, with the options of Quorate that it cannot obey. */
const calls: [name: string, call: Call, refused: readonly object[]][] = [
  ['get', (view, options) => view.get('k', options), []],
  ['getEntry', (view, options) => view.getEntry('k', options), []],
  ['has', (view, options) => view.has('k', options), []],
  ['getMany', (view, options) => view.getMany(['k'], options), []],
  ['scan', (view, options) => view.scan('k', options).next(), [TAGS]],
  ['watch', (view, options) => view.watch({ key: 'k' }, options).return(), [TAGS]],
  ['moment', (view, options) => view.moment(options), []],
  ['set', (view, options) => view.set('k', 1, options), [{ maxAge: 1 }, { ifAbsent: 1 }, { evict: 0 }]],
  ['setMany', (view, options) => view.setMany([['k', 1]], options), [{ maxAge: 1 }]],
  [
    'getOrSet',
    (view, options) => view.getOrSet('k', () => 1, options),
    [...CONDITIONS, EVICT, { maxAge: 1 }],
  ],
  ['update', (view, options) => view.update('k', () => 1, options), [...CONDITIONS, TAGS]],
  ['incr', (view, options) => view.incr('k', 1, options), [...CONDITIONS, EVICT, TAGS]],
  ['touch', (view, options) => view.touch('k', '1h', options), [TTL, EVICT, TAGS]],
  ['persist', (view, options) => view.persist('k', options), [TTL, EVICT, TAGS]],
  ['del', (view, options) => view.del('k', options), []],
  ['delMany', (view, options) => view.delMany(['k'], options), CONDITIONS],
  ['invalidate', (view, options) => view.invalidate('t', options), [...CONDITIONS, TAGS]],
  ['invalidateAll', (view, options) => view.invalidateAll(options), [...CONDITIONS, TAGS]],
  ['lock', (view, options) => view.lock('job', options, () => 1), [...CONDITIONS, TAGS]],
  [
    'transact',
    (view, options) => view.transact([{ op: 'del', key: 'k' }], options),
    [...CONDITIONS, TTL, EVICT, TAGS],
  ],
]

/** These get only objects, because the test adds fields of its own. */
const objectCalls: typeof calls = [
  [
    'limit',
    (view, options) => view.limit('r', { max: 9, window: '1m', ...(options as object) }),
    [...CONDITIONS, TTL, EVICT, TAGS],
  ],
  [
    'lead',
    (view, options) => view.lead('job', () => 1, { signal: AbortSignal.abort(), ...(options as object) }),
    [...CONDITIONS, TAGS],
  ],
  ['the change set', change({ op: 'set', value: 1 }), [TAGS]],
  ['the change replace', change({ op: 'replace', value: 1 }), [TTL, EVICT, TAGS]],
  ['the change touch', change({ op: 'touch', ttl: 1_000 }), [EVICT, TAGS]],
  ['the change persist', change({ op: 'persist' }), [TTL, EVICT, TAGS]],
  ['the change del', change({ op: 'del' }), []],
  ['the change check', change({ op: 'check' }), []],
]

async function open(options: TestCacheOptions = {}) {
  const sent: OperationEvent[] = []
  const cache = await createTestCache({ ...options, observer: (event) => sent.push(event) })
  onTestFinished(() => cache.close())
  return { cache, sent }
}

const failureOf = (call: () => unknown): Promise<unknown> =>
  Promise.resolve()
    .then(call)
    .then(
      () => null,
      (error: unknown) => error,
    )

describe.each<[string, (cache: Cache) => View]>([
  ['a cache', (cache) => cache as unknown as View],
  ['a keyspace with a ttl', (cache) => cache.keyspace('p:', { ttl: '1h' })],
  ['a database', (cache) => cache.database(3) as unknown as View],
])('in %s', (_, viewOf) => {
  test('every call refuses wrong options each time, before it sends anything', async () => {
    const { cache, sent } = await open()
    const view = viewOf(cache)
    for (const [name, call, refused] of [...calls, ...objectCalls]) {
      // This change has a `ttl` of its own, beside which a foreign name for it is allowed.
      const foreign = name === 'the change touch' ? FOREIGN.slice(2) : FOREIGN
      const wrong = [...refused, ...foreign, ...(calls.some(([one]) => one === name) ? NOT_OBJECTS : [])]
      for (const options of [...wrong, ...wrong]) {
        const error = await failureOf(() => call(view, options as never))
        const operation = name.startsWith('the change') ? 'transact' : name
        expect(error, `${name} ${JSON.stringify(options)}`).toMatchObject({ ...REFUSED, operation })
        expect(String(error)).not.toContain('secret')
      }
    }
    expect(sent).toEqual([])
  })

  test('every call takes the other options of Quorate, their defaults, and fields of the application', async () => {
    const view = viewOf((await open()).cache)
    const idle = { ifAbsent: false, evict: true, NX: false, EX: undefined, owner: 'billing' }
    for (const [name, call, refused] of [...calls, ...objectCalls])
      for (const options of [idle, { ifAbsent: true }, TTL, EVICT, TAGS]) {
        if (refused.some((one) => JSON.stringify(one) === JSON.stringify(options))) continue
        await view.del('k')
        expect(
          await failureOf(() => call(view, options as never)),
          `${name} ${JSON.stringify(options)}`,
        ).toBeNull()
      }
  })

  test('setMany obeys a condition, also with tags, and refuses options in an entry', async () => {
    const view = viewOf((await open()).cache)
    await view.set('k', 'first')
    for (const options of [{ ifAbsent: true }, { ifAbsent: true, ...TAGS }])
      expect((await view.setMany([['k', 'second']], options as never)).get('k')).toMatchObject({
        applied: false,
      })
    await expect(view.setMany([['k', 'third', TTL] as never])).rejects.toMatchObject(REFUSED)
    expect(await view.get('k')).toBe('first')
  })
})

test('a read is refused although it would hit the near cache, however many reads came before', async () => {
  const { cache } = await open({ nearCacheBytes: 100_000, consistency: 'lease' })
  await cache.set('k', 1)
  const options: Record<string, unknown> = { timeout: 1_000 }
  for (let read = 0; read < 200; read += 1) await cache.get('k', options)
  options['tag'] = 'a'
  await expect(cache.get('k', options)).rejects.toMatchObject(REFUSED)
  await expect(cache.getOrSet('k', () => 1, options)).rejects.toMatchObject(REFUSED)
  await expect(cache.get('k', 'other' as never)).rejects.toMatchObject(REFUSED)
})

test('an object may have both names of an option, and the maxAge of a stale read', async () => {
  const { cache } = await open()
  for (const options of [
    { ttl: 1_000, EX: 1, maxAge: 1 },
    { consistency: 'stale', maxAge: 1 },
    { tag: 'a', tags: ['a', 'b'] },
    { tag: ['a', 'b'], tags: ['b', 'a'] },
  ])
    expect(await cache.set('k', 1, options as never)).toMatchObject({ applied: true })
})

test('a tag that is missing from the tags is refused', async () => {
  const { cache } = await open()
  for (const options of [
    { tag: 'a', tags: [] },
    { tag: 'a', tags: ['b'] },
    { tag: ['a', 'b'], tags: ['b'] },
  ])
    await expect(cache.set('k', 1, options as never)).rejects.toMatchObject(REFUSED)
})

test('connect, keyspace, clear and close refuse wrong options too', async () => {
  const { cache } = await open()
  const wrong = [
    () => createTestCache({ stdTTL: 60 } as never),
    ...[{ stdTTL: 60 }, { maxAge: 60 }, EVICT, { ifAbsent: true }, 60].map(
      (options) => () => cache.keyspace('p:', options as never),
    ),
    () => cache.keyspace('p:').clear(TAGS as never),
    () => cache.database(3).clear('p:' as never),
    () => cache.close(5_000 as never),
  ]
  for (const call of wrong) expect(await failureOf(call)).toMatchObject(REFUSED)
})

describe.each<[string, (cache: Cache) => Pick<Cache, 'keyspace'>]>([
  ['a cache', (cache) => cache],
  ['a database', (cache) => cache.database(3)],
])('in a keyspace of %s', (_, ownerOf) => {
  test.each([{}, { ifAbsent: true }])(
    "a replace with %j gives the keyspace's ttl to an entry that it creates",
    async (condition) => {
      const { cache } = await open()
      const holds = ownerOf(cache).keyspace('hold:', { ttl: '10m' })
      await holds.transact([{ op: 'replace', key: 'seat', value: 'Ada', ...condition }])
      await cache.advanceTime('9m')
      await holds.transact([{ op: 'replace', key: 'seat', value: 'Grace' }])
      expect(await holds.get('seat')).toBe('Grace')
      await cache.advanceTime('2m')
      expect(await holds.get('seat')).toBeUndefined()
    },
  )
})

test('transact refuses a function, and points to transaction', async () => {
  const own = await createTestCache()
  onTestFinished(() => own.close())
  for (const view of [own, own.database(0), own.keyspace('user:')])
    await expect(view.transact((() => 1) as never)).rejects.toMatchObject({
      code: 'ARGUMENT_INVALID',
      operation: 'transact',
      hint: 'pass a function to transaction',
    })
})
