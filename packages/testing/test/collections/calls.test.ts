// The calls on collections, against a real node in memory (docs/guide/collections.md).
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { CallTrace, Collections, OperationEvent } from '@quorate/client'
import { describe, expect, onTestFinished, test } from 'vitest'
import type { TestClient } from '../../src/index.ts'
import { open, redis, refused, upTo } from './open.ts'

describe.each<[string, (cache: TestClient) => Collections]>([
  ['the cache', (cache) => cache],
  ['a keyspace', (cache) => cache.keyspace('app:', { codec: 'raw' })],
  ['a database', (cache) => cache.database(2)],
])('in %s', (_, viewOf) => {
  test('a sorted set ranks its members', async () => {
    const board = viewOf(await open()).sortedSet('board')
    expect([await board.range(0, -1), await board.rangeByScore(0, 1), await board.addMany([])]).toEqual([
      [],
      [],
      0,
    ])
    expect([await board.add('ada', 3), await board.add('ada', 0.1)]).toEqual([true, false])
    expect(
      await board.addMany(
        new Map([
          ['bob', -Infinity],
          ['zoë', 1e21],
          ['', Infinity],
        ]),
      ),
    ).toBe(3)
    expect([await board.incr('ada', 0.2), await board.incr('eve')]).toEqual([0.1 + 0.2, 1])
    expect([await board.score('bob'), await board.score('nobody')]).toEqual([-Infinity, undefined])
    expect([
      await board.rank('bob'),
      await board.rank('bob', { reverse: true }),
      await board.rank('x'),
    ]).toEqual([0, 4, undefined])
    expect(await board.range(0, 1, { reverse: true })).toEqual([
      { member: '', score: Infinity },
      { member: 'zoë', score: 1e21 },
    ])
    expect(await board.rangeByScore(0, 1)).toEqual([
      { member: 'ada', score: 0.1 + 0.2 },
      { member: 'eve', score: 1 },
    ])
    expect(await board.rangeByScore(0, 1, { reverse: true, limit: 1 })).toEqual([{ member: 'eve', score: 1 }])
    await expect(board.incr('bob', Infinity)).rejects.toMatchObject(refused('NOT_A_NUMBER'))
    expect([
      await board.del('eve'),
      await board.del('eve'),
      await board.size(),
      await board.clear(),
      await board.size(),
    ]).toEqual([true, false, 4, 4, 0])
  })

  test('a list keeps the order of its values', async () => {
    const line = viewOf(await open()).list('line')
    expect([await line.shift(), await line.range(0, -1), await line.pushMany([])]).toEqual([undefined, [], 0])
    expect([
      await line.push({ name: 'ada' }),
      await line.pushMany([null, '5', 5, 5, [1.5]]),
      await line.unshift(true),
    ]).toEqual([1, 6, 7])
    expect(await line.range(0, -1)).toEqual([true, { name: 'ada' }, null, '5', 5, 5, [1.5]])
    expect([await line.del(5), await line.shift(), await line.pop(), await line.trim(1, -1)]).toEqual([
      2,
      true,
      [1.5],
      undefined,
    ])
    expect([await Array.fromAsync(line), await line.shift(), await line.clear()]).toEqual([
      [null, '5'],
      null,
      1,
    ])
  })

  test('a hash has values by their fields', async () => {
    const user = viewOf(await open()).hash('user')
    expect([await user.getAll(), await user.getMany([]), await user.get('a')]).toEqual([
      new Map(),
      new Map(),
      undefined,
    ])
    expect([
      await user.set('a', null),
      await user.set('a', [1]),
      await user.setMany([
        ['n', 5],
        ['__proto__', {}],
      ]),
    ]).toEqual([true, false, 2])
    expect([await user.incr('n', -7), await user.incr('m'), await user.get('n')]).toEqual([-2, 1, -2])
    expect(await user.getMany(['a', 'missing'])).toEqual(new Map([['a', [1]]]))
    await expect(user.incr('a')).rejects.toMatchObject(refused('NOT_A_NUMBER'))
    expect([await user.has('a'), await user.del('a'), await user.has('a'), await user.size()]).toEqual([
      true,
      true,
      false,
      3,
    ])
    expect(await user.getAll()).toEqual(
      new Map<string, unknown>([
        ['n', -2],
        ['m', 1],
        ['__proto__', {}],
      ]),
    )
  })

  test('a set has each member once', async () => {
    const seen = viewOf(await open()).stringSet('seen')
    expect([
      await seen.getAll(),
      await seen.add('a'),
      await seen.add('a'),
      await seen.addMany(['a', '\uFEFFb', '1']),
    ]).toEqual([new Set(), true, false, 2])
    expect([await seen.has('1'), await seen.del('1'), await seen.getAll()]).toEqual([
      true,
      true,
      new Set(['a', '\uFEFFb']),
    ])
  })
})

test('a Redis client and the collections read what the other has written', async () => {
  const cache = await open()
  await cache.list('line').pushMany([{ a: 1 }, 'text', 7])
  await cache.list('line', { codec: 'text' }).push('plain')
  expect(await redis(cache, 'lrange', 'line', '0', '-1')).toEqual(
    ['{"a":1}', '"text"', '7', 'plain'].map((text) => Buffer.from(text)),
  )
  await redis(cache, 'hset', 'user', 'name', 'ada', 'id', '9007199254740993', 'age', '36')
  expect(await cache.hash('user').get('age')).toBe(36)
  for (const field of ['name', 'id'])
    await expect(cache.hash('user').get(field)).rejects.toMatchObject(
      refused('VALUE_INVALID', /codec: 'text'/),
    )
  expect(await cache.hash('user', { codec: 'text' }).get('id')).toBe('9007199254740993')
  await redis(
    cache,
    'rpush',
    'jobs',
    '{"id":9007199254740993}',
    '{"id":"9007199254740993","at":[0.30000000000000004,100000000000000000000]}',
  )
  await expect(cache.list('jobs').shift()).rejects.toMatchObject(refused('VALUE_INVALID'))
  expect(await cache.list('jobs').pop()).toEqual({ id: '9007199254740993', at: [0.1 + 0.2, 1e20] })
  await redis(cache, 'sadd', 'binary', Buffer.of(0xff))
  await expect(cache.stringSet('binary').getAll()).rejects.toMatchObject(
    refused('VALUE_INVALID', /Redis client/),
  )
})

test('a pop loses no value that it cannot decode', async () => {
  const cache = await open()
  await redis(cache, 'rpush', 'line', 'ada', Buffer.of(0xc1))
  await expect(cache.list('line').shift()).rejects.toMatchObject(refused('VALUE_INVALID', /codec: 'text'/))
  await expect(cache.list('line', { codec: 'text' }).pop()).rejects.toMatchObject(
    refused('VALUE_INVALID', /codec: 'raw'/),
  )
  await expect(cache.list('line', { codec: 'msgpack' }).pop()).rejects.toMatchObject({
    outcome: 'unknown',
    cause: Uint8Array.of(0xc1),
  })
  expect(await cache.list('line', { codec: 'text' }).range(0, -1)).toEqual(['ada'])
})

test('a value comes back as it was set, or the write fails', async () => {
  const cache = await open()
  for (const value of [undefined, new Date(0), NaN, { a: 1n }, new Map()])
    await expect(cache.list('line').pushMany([1, value])).rejects.toMatchObject(refused('VALUE_INVALID'))
  for (const value of [5, '\uD800'])
    await expect(cache.list('line', { codec: 'text' }).push(value)).rejects.toMatchObject(
      refused('VALUE_INVALID'),
    )
  expect(await cache.has('line')).toBe(false)
  const dates = cache.hash('dates', { codec: 'msgpack' })
  await dates.setMany([
    ['at', new Date(5)],
    ['n', 5],
  ])
  expect(await dates.getAll()).toEqual(
    new Map<string, unknown>([
      ['at', new Date(5)],
      ['n', 5],
    ]),
  )
  await expect(dates.incr('n')).rejects.toMatchObject(refused('ARGUMENT_INVALID'))
  await cache.hash('counts').set('n', Number.MAX_SAFE_INTEGER)
  await expect(cache.hash('counts').incr('n', 2)).rejects.toMatchObject({
    code: 'OVERFLOW',
    outcome: 'unknown',
  })
})

test('wrong arguments are refused before anything is sent, and the error names the call', async () => {
  const cache = await open()
  const [board, line, user] = [cache.sortedSet('k'), cache.list('k'), cache.hash('k')]
  const calls = [
    () => board.add(5, 5),
    () => board.add('\uD800', 5),
    () => board.add('a', NaN),
    () => board.add(5, 'a'),
    () => board.range(0),
    () => board.range(0, 1, { limit: 1 }),
    () => board.rangeByScore(0, 1, { limit: 0 }),
    () => line.pushMany('abc'),
    () => line.push(1, 2),
    () => line.push({ name: 'ada' }, { name: 'bob' }),
    () => board.range(0, 9, { rev: true }),
    () => board.rangeByScore(9, 0, { reverse: true }),
    () => line.push(1, { ttl: 5 }),
    () => line.range(0, 1, { reverse: true }),
    () => user.setMany({ a: 1 }),
    () => user.setMany(['ab']),
    () => user.incr('a', 0.5),
  ]
  for (const call of calls)
    await expect(call()).rejects.toMatchObject({
      ...refused('ARGUMENT_INVALID'),
      key: 'k',
      operation: expect.stringMatching(/^\w+\.\w+$/),
    })
  expect(await cache.has('k')).toBe(false)
  expect(() => cache.keyspace('a:', { tags: ['t'] }).list('k')).toThrow(/with tags/)
  expect(() => cache.database(0).list('')).toThrow(expect.objectContaining(refused('KEY_INVALID')))
  expect(() => cache.stringSet('k', { evict: false } as object)).toThrow(
    expect.objectContaining(refused('ARGUMENT_INVALID', /database/)),
  )
})

test('a key of another type stays as it is, and the error says what to call', async () => {
  const cache = await open()
  await cache.set('plain', 1)
  const line = cache.list('plain', { ttl: '1s' })
  for (const call of [line.push(1), line.clear(), line.shift(), line.size()])
    await expect(call).rejects.toMatchObject(refused('WRONG_TYPE', /with get/))
  expect(await cache.getEntry('plain')).toEqual({ value: 1, version: expect.any(Number) })
  await cache.sortedSet('board').add('a', 1)
  await expect(cache.get('board')).rejects.toMatchObject(refused('WRONG_TYPE', /sortedSet\(key\)/))
})

test("each addition renews the ttl, which is by default the keyspace's", async () => {
  const cache = await open()
  const line = cache.keyspace<number>('a:', { ttl: '10s' }).list('line')
  await line.pushMany([1, 2, 3])
  await cache.advanceTime('8s')
  await line.push(4)
  await cache.advanceTime('8s')
  expect([await line.shift(), await cache.list('a:line').push(5)]).toEqual([1, 4])
  await cache.advanceTime('3s')
  expect(await line.size()).toBe(0)
})

test('calls that are not awaited keep their order, also beside plain calls on the key', async () => {
  const cache = await open()
  const line = cache.list<number>('line')
  const early = [line.push(-1), cache.del('line'), line.size()]
  const sizes = upTo(3_000).map((n) => line.push(n))
  const late = [line.shift(), line.range(0, -1), cache.has('line')]
  expect(await Promise.all(early)).toEqual([1, true, expect.any(Number)])
  expect(await Promise.all(sizes)).toEqual(upTo(3_000).map((n) => n + 1))
  expect(await Promise.all(late)).toEqual([0, upTo(3_000).slice(1), true])
})

test('a call that is aborted before it is sent has no effect, and the calls around it do', async () => {
  const cache = await open()
  const line = cache.list('line')
  const abort = new AbortController()
  const calls = [
    line.push(1),
    line.push(2, { signal: abort.signal }),
    line.push(3),
    line.push(4, { signal: AbortSignal.abort() }),
  ]
  abort.abort()
  const results = await Promise.allSettled(calls)
  expect(results).toMatchObject([
    { value: 1 },
    { reason: refused('ABORTED') },
    { value: 2 },
    { reason: refused('ABORTED') },
  ])
  expect(await line.range(0, -1)).toEqual([1, 3])
})

test('calls fail while the cache is away, and close waits for those in flight', async () => {
  const cache = await open()
  await cache.goAway()
  const away = cache
    .list('line')
    .push(1)
    .catch((error: unknown) => error)
  await cache.advanceTime(100)
  expect(await away).toMatchObject(refused('CANNOT_CONNECT'))
  await cache.comeBack()
  const other = await cache.connect()
  const pushes = upTo(3).map((n) => other.list('line').push(n))
  await other.close()
  expect(await Promise.all(pushes)).toEqual([1, 2, 3])
  await expect(other.list('line').size()).rejects.toMatchObject(refused('CLOSED'))
})

test("getOrSet resolves with its loader's value if the key has become a collection during the load", async () => {
  const cache = await open()
  const load = async () => {
    await cache.list('key').push('element')
    return 'loaded'
  }
  expect(await cache.getOrSet('key', load)).toBe('loaded')
  expect(await cache.list('key').range(0, -1)).toEqual(['element'])
})

test("getOrSet resolves with its loader's value if the key has become a lock during the load", async () => {
  const cache = await open()
  const load = async () => {
    await cache.del('key')
    await cache.lock('key')
    return 'loaded'
  }
  expect(await cache.getOrSet('key', load)).toBe('loaded')
})

test('getOrSet resolves with a value that was set during the load, even if it looks like a summary', async () => {
  const cache = await open()
  const newer = { quorateCollection: 'list', length: 1 }
  expect(await cache.getOrSet('key', () => cache.set('key', newer).then(() => 'loaded'))).toEqual(newer)
})

test('getMany fails at a collection, unless onUnreadable skips it', async () => {
  const cache = await open()
  await Promise.all([cache.set('plain', 1), cache.list('list').push(1)])
  const expected = { ...refused('WRONG_TYPE', /onUnreadable/), key: 'list' }
  await expect(cache.getMany(['list', 'plain'])).rejects.toMatchObject(expected)
  const skipped: unknown[] = []
  const found = await cache.getMany(['list', 'plain'], { onUnreadable: (_error, key) => skipped.push(key) })
  expect([[...found], skipped]).toEqual([[['plain', 1]], ['list']])
})

test.each([{}, { tags: ['t'] }])(
  'getOrSet with the options %o leaves a collection alone',
  async (options) => {
    const cache = await open()
    await cache.list('key').push('element')
    await expect(cache.getOrSet('key', () => 'loaded', options)).rejects.toMatchObject(refused('WRONG_TYPE'))
    expect(await cache.list('key').size()).toBe(1)
  },
)

test('a near cache loses a key that becomes a collection', async () => {
  const cache = await open({ nearCacheBytes: 1_000_000, consistency: 'lease' })
  for (const _ of upTo(3)) expect(await cache.get('k')).toBeUndefined()
  await (await cache.connect()).list('k').push(1)
  await expect(cache.get('k')).rejects.toMatchObject(refused('WRONG_TYPE'))
})

test('a call beyond the limits of an ordinary program runs as a large one, in its order', async () => {
  const cache = await open()
  const line = cache.database(0).list<string>('line', { codec: 'text' })
  const big = 'x'.repeat(2_500_000)
  expect(await Promise.all([line.push('a'), line.pushMany([big, big]), line.push('z')])).toEqual([1, 3, 4])
  expect((await line.range(0, -1)).map(({ length }) => length)).toEqual([1, big.length, big.length, 1])
  expect((await Promise.all([line.shift(), line.shift(), line.pop()])).map((one) => one?.length)).toEqual([
    1,
    big.length,
    1,
  ])
  await expect(line.pushMany(upTo(11).map(() => big))).rejects.toMatchObject(refused('VALUE_TOO_LARGE'))
  expect(await line.size()).toBe(1)
})

test('observers and traces see each call, with the key in its database', async () => {
  const events: OperationEvent[] = []
  const traces: CallTrace[] = []
  const cache = await open({ observer: (event) => events.push(event) })
  const listener = (trace: unknown) => void traces.push(trace as CallTrace)
  subscribe('tracing:quorate:call:asyncEnd', listener)
  onTestFinished(() => void unsubscribe('tracing:quorate:call:asyncEnd', listener))
  await cache.database(1).stringSet('k').add('a')
  const key = Uint8Array.of(0x6b)
  expect(events).toMatchObject([{ op: 'collection', key, database: 1, outcome: 'ok', attempts: 1 }])
  expect(traces).toMatchObject([
    { 'db.operation.name': 'stringSet.add', 'quorate.key': key, 'quorate.outcome': 'ok' },
  ])
})

test('an observer sees the error of a call that the leader refuses, but no error for a commit that starts over', async () => {
  const events: OperationEvent[] = []
  const cache = await open({ observer: (event) => events.push(event) })
  const [other, line] = [await cache.connect({ observer: () => undefined }), cache.list('k')]
  await other.set('k', 1)
  await expect(line.push(1)).rejects.toMatchObject(refused('WRONG_TYPE'))
  await expect(line.size()).rejects.toMatchObject(refused('WRONG_TYPE'))
  await expect(cache.transaction((tx) => tx.on(line).push(1))).rejects.toMatchObject(refused('WRONG_TYPE'))
  await expect(cache.transaction((tx) => tx.on(line).size())).rejects.toMatchObject(refused('WRONG_TYPE'))
  expect(events.splice(0)).toMatchObject(upTo(4).map(() => ({ ...refused('WRONG_TYPE'), result: null })))
  await other.del('k')
  await cache.transaction(async (tx) => {
    if ((await tx.on(line).size()) === 0) await other.list('k').push(1)
    tx.on(line).push(2)
  })
  expect(events.map(({ outcome }) => outcome)).toEqual(['ok', 'ok', 'ok', 'ok'])
})
