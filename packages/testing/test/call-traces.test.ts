// The channel `quorate:call`, as a tracer sees it (docs/guide/observing.md, "Traces"). These tests need a test cache, because the
// virtual timers of the client's own tests carry no async context.
import { AsyncLocalStorage } from 'node:async_hooks'
import { subscribe, tracingChannel, unsubscribe } from 'node:diagnostics_channel'
import { inspect } from 'node:util'
import type { Cache, CallTrace, CommandTrace, Keyspace } from '@quorate/client'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createTestCache, type TestCacheOptions } from '../src/index.ts'

const keyOf = (trace: CallTrace | CommandTrace | undefined): string =>
  Buffer.from(trace?.['quorate.key'] ?? []).toString()
const nameOf = (call: CallTrace | undefined): string =>
  call === undefined ? 'none' : `${call['db.operation.name']} ${keyOf(call)}`.trim()
const ignore = (): undefined => undefined

function listen(name: string, listener: (trace: never) => void): void {
  const untyped = listener as (trace: unknown) => void
  subscribe(name, untyped)
  onTestFinished(() => void unsubscribe(name, untyped))
}

async function open(options?: TestCacheOptions) {
  const cache = await createTestCache({ timeout: '60s', ...options })
  onTestFinished(() => cache.close())
  const current = new AsyncLocalStorage<CallTrace>()
  // An enabled storage slows down every promise of the later tests in this process.
  onTestFinished(() => current.disable())
  const { start } = tracingChannel<CallTrace>('quorate:call')
  start.bindStore(current)
  onTestFinished(() => void start.unbindStore(current))
  const calls: CallTrace[] = []
  const commands: { key: string; parent: string }[] = []
  listen('tracing:quorate:call:asyncEnd', (trace: CallTrace) => calls.push(trace))
  listen('tracing:quorate:command:start', (trace: CommandTrace) =>
    commands.push({ key: keyOf(trace), parent: nameOf(current.getStore()) }),
  )
  return {
    cache,
    calls,
    commands,
    current: () => nameOf(current.getStore()),
    /** Returns the calls that have ended since it was last called. */
    ended: () => calls.splice(0).map((call) => `${nameOf(call)}: ${call['quorate.outcome']}`),
    /** Returns the calls that have sent an operation on a key which contains `text`. */
    parentsOf: (text: string) => [
      ...new Set(commands.filter(({ key }) => key.includes(text)).map(({ parent }) => parent)),
    ],
  }
}

async function drain(entries: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of entries);
}

describe.each([
  ['a cache', '', (cache: Cache) => cache as unknown as Keyspace<unknown>],
  ['a keyspace', 'p:', (cache: Cache) => cache.keyspace<unknown>('p:', { codec: 'json' })],
])('through %s', (_, p, viewOf) => {
  test('each call has one trace with its outcome, and is the parent of all its operations', async () => {
    const { cache, commands, ended } = await open()
    const view = viewOf(cache)
    const rule = { max: 1, window: '1h' } as const
    const expected: [() => Promise<unknown>, string][] = [
      [() => view.get('k'), `get ${p}k: miss`],
      [() => view.set('k', 1), `set ${p}k: ok`],
      [() => view.set('k', 1, { ifAbsent: true }), `set ${p}k: not-applied`],
      [() => view.get('k'), `get ${p}k: hit`],
      [() => view.has('k'), `has ${p}k: hit`],
      [() => view.has('none'), `has ${p}none: miss`],
      [() => view.getEntry('k'), `getEntry ${p}k: hit`],
      [() => view.touch('k', '1h'), `touch ${p}k: ok`],
      [() => view.persist('k'), `persist ${p}k: ok`],
      [() => view.update('k', () => 2), `update ${p}k: ok`],
      [() => view.transact([{ op: 'del', key: 'k' }]), 'transact: ok'],
      [() => view.del('k'), `del ${p}k: ok`],
      [
        () =>
          view.setMany([
            ['a', 1],
            ['b', 2],
          ]),
        'setMany: ok',
      ],
      [
        () =>
          view
            .setMany([
              ['a', 1],
              ['', 2],
            ])
            .catch(() => undefined),
        'setMany: unknown',
      ],
      [() => view.getMany(['a', 'b']), 'getMany: ok'],
      [() => view.set('t', 1, { tags: ['x'], allowStale: true }), `set ${p}t: ok`],
      [() => drain(view.scan('t')), `scan ${p}t: ok`],
      [() => view.invalidate('x', { stale: true }), 'invalidate: ok'],
      [() => view.getEntry('t', { allowStale: true }), `getEntry ${p}t: stale`],
      [() => view.get('t'), `get ${p}t: miss`],
      [() => view.invalidateAll(), 'invalidateAll: ok'],
      [() => view.moment(), 'moment: ok'],
      [() => view.delMany(['a', 'b']), 'delMany: ok'],
      [() => view.incr('n'), `incr ${p}n: ok`],
      [() => view.limit('r', rule), `limit ${p}r: ok`],
      [() => view.limit('r', rule), `limit ${p}r: refused`],
      [() => view.lock('l', () => 1), `lock ${p}l: ok`],
      [() => view.get('k', { timeout: -1 }).catch(ignore), `get ${p}k: not-done`],
      [() => cache.keyspace(`${p}n`).set('1', 1), `set ${p}n1: ok`],
      [() => cache.keyspace(`${p}n`).clear(), `clear ${p}n: ok`],
      [() => cache.health(), 'health: ok'],
      [() => cache.status(), 'status: ok'],
    ]
    for (const [call, trace] of expected) {
      await call()
      expect(ended()).toEqual([trace])
      for (const { parent } of commands.splice(0)) expect(parent).toBe(trace.slice(0, trace.lastIndexOf(':')))
    }
  })
})

test('getOrSet reports how it got its value, and is the parent of its loader, its lease and its tag state', async () => {
  const { cache, commands, current, ended } = await open()
  const options = { ttl: '1m', staleWhileRevalidate: '1h', tags: ['x'] } as const
  expect(await cache.getOrSet('k', current, options)).toBe('getOrSet k')
  await cache.getOrSet('k', current, options)
  await cache.advanceTime('2m')
  await cache.getOrSet('k', current, options)
  await cache.advanceTime(0)
  expect(ended()).toEqual(['getOrSet k: loaded', 'getOrSet k: hit', 'getOrSet k: stale'])
  expect(new Set(commands.map(({ parent }) => parent))).toEqual(new Set(['getOrSet k']))
  await Promise.all([cache.getOrSet('two', () => 1), cache.getOrSet('two', () => 1)])
  expect(ended().toSorted()).toEqual(['getOrSet two: loaded', 'getOrSet two: waited'])
  await cache.goAway()
  await cache.getOrSet('k', () => 1)
  await cache.limit('r', { max: 1, window: '1m', whenAway: 'allow' })
  expect(ended()).toEqual(['getOrSet k: not-stored', 'limit r: away'])
})

test('a hit of the near cache is traced', async () => {
  const { cache, ended } = await open({ nearCacheBytes: 1_000_000, consistency: 'lease' })
  await cache.set('k', 1)
  for (let read = 0; read < 5; read += 1) await cache.get('k')
  await cache.get('k')
  await cache.getOrSet('k', () => 2)
  expect(ended().slice(-2)).toEqual(['get k: hit', 'getOrSet k: hit'])
})

test('calls whose reads and lookups travel together each get the operations on their own tags', async () => {
  const { cache, commands, parentsOf } = await open()
  for (const name of ['red', 'blue']) await cache.set(`key ${name[0]}`, 1, { tags: [name] })
  // The first reads learn of the tags from their answers, and the others name them.
  for (const isNamed of [false, true]) {
    commands.length = 0
    await Promise.all(
      ['red', 'blue'].map((name) => cache.get(`key ${name[0]}`, isNamed ? { tags: [name] } : {})),
    )
    expect([parentsOf('red'), parentsOf('blue')]).toEqual([['get key r'], ['get key b']])
  }
  commands.length = 0
  await Promise.all(
    ['green', 'pink'].map((name) => cache.getOrSet(`key ${name[0]}`, () => 1, { tags: [name] })),
  )
  expect([parentsOf('green'), parentsOf('pink')]).toEqual([['getOrSet key g'], ['getOrSet key p']])
})

test('a repeated invalidation belongs to no call', async () => {
  const { cache, commands } = await open({ retryInvalidations: true })
  await cache.goAway()
  await cache.invalidate('x').catch(ignore)
  commands.length = 0
  // The retry has to start from its own timer, because `advanceTime` would fire it in the context of the test.
  await vi.waitFor(() => expect(commands).not.toEqual([]), { timeout: 30_000 })
  expect(commands[0]?.parent).toBe('none')
  await cache.comeBack()
})

test('the operations of a watch and the listeners of events belong to no call', async () => {
  const { cache, commands, current, parentsOf } = await open()
  await cache.set('k', 1, { tags: ['red'] })
  const client = await cache.connect({ timeout: '60s' })
  const inListener = vi.fn<() => string>(current)
  client.on('leader', inListener)
  await client.get('other')
  expect(inListener).toHaveLastReturnedWith('none')
  commands.length = 0
  await client.lock('l', () => client.watch({ key: 'k' }, { current: true })[Symbol.asyncIterator]().next())
  expect([parentsOf('k'), parentsOf('red')]).toEqual([['none'], ['none']])
})

test('a scan is one call that ends when its loop is left or fails, and the loop is not its child', async () => {
  const { cache, current, ended } = await open()
  await cache.setMany([
    ['a1', 1],
    ['a2', 2],
  ])
  ended()
  for await (const _ of cache.scan('a')) {
    expect([current(), ended()]).toEqual(['none', []])
    break
  }
  await cache.goAway()
  await expect(drain(cache.scan('a'))).rejects.toMatchObject({ code: 'CANNOT_CONNECT' })
  expect(ended()).toEqual(['scan a: ok', 'scan a: not-done'])
})

test('the trace of a lock shows how long it waited for another holder', async () => {
  const { cache, calls } = await open()
  const held = await cache.lock('job')
  const waiting = cache.lock('job', () => 1)
  await cache.advanceTime('2s')
  await held.release()
  await waiting
  expect(calls.map((call) => call['quorate.outcome'])).toEqual(['ok', 'waited'])
  expect(calls[1]?.['quorate.wait_ms']).toBeGreaterThanOrEqual(2_000)
})

test('a trace has no value, and no error that could quote one, but the caller gets its own error', async () => {
  const { cache, calls } = await open()
  await cache.set('k', 'secret')
  await cache.getOrSet('loaded', () => 'secret')
  await cache.keyspace('r', { codec: 'raw' }).set('aw', Buffer.from('secret'))
  await expect(cache.keyspace('r', { codec: 'json' }).get('aw')).rejects.toMatchObject({
    code: 'VALUE_INVALID',
  })
  const quote = (value: unknown): never => {
    throw new RangeError(`bad: ${String(value)}`)
  }
  await expect(cache.update('k', quote)).rejects.toThrow('bad: secret')
  await expect(cache.get('k', { signal: AbortSignal.abort('secret') })).rejects.toMatchObject({
    cause: 'secret',
  })
  expect(calls.slice(3).map((call) => [call['quorate.outcome'], call['error.type']])).toEqual([
    ['not-done', 'VALUE_INVALID'],
    ['threw', 'RangeError'],
    ['not-done', 'ABORTED'],
  ])
  expect(inspect(calls, { depth: null, showHidden: true })).not.toContain('secret')
})
