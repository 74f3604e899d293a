// Each way to read runs a load whose hits and misses are known, and `status`, the dashboard and Grafana must all show them. Real clients
// and Redis connections talk to a real node in virtual time. application-reads.test.ts has more cases of `getOrSet` and tags.
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'
import { runInNewContext } from 'node:vm'
import { type Client, connect, type ConnectOptions } from '@quorate/client'
import type { NodeMeasures } from '@quorate/node'
import type { HistoryReader } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { QuorateSessionStore } from '../../../express-session/src/index.ts'
import { QuorateKeyv } from '../../../keyv/src/index.ts'
import { HandlerStore } from '../../../next/src/handler-store.ts'
import { clientAddress } from '../../../node/test/support/machine.ts'
import { startNodes } from '../../../redis/test/support/node-ports.ts'
import { quorateDriver } from '../../../unstorage/src/quorate-driver.ts'
import { cacheTotals } from '../../../inspection/src/cluster/cache-totals.ts'
import { totalsTable } from '../../../cli/src/operator/cluster-tables.ts'
import { type EntryClient, listEntries, openEntry } from '../../src/dashboard/entries.ts'
import { mergeHistories } from '../../src/dashboard/history.ts'
import { LedRemovals } from '../../src/redis-port/led-removals.ts'
import { metricDefinitions } from '../../src/metrics/node-metrics.ts'
import { estimateClusterStats } from '../../src/redis-port/redis-port.ts'

const { panels } = JSON.parse(
  readFileSync(new URL('../../../../docs/deploy/grafana.json', import.meta.url), 'utf8'),
) as { panels: { title: string; targets: { expr: string }[] }[] }
const formulas = panels.filter(({ title }) => title === 'Hit rate').flatMap(({ targets }) => targets)

/** Evaluates a panel's query with the increase of each metric in place of its rate. What remains of PromQL is JavaScript too. */
function evaluate(expr: string, before: NodeMeasures, after: NodeMeasures): number {
  const total = (name: string, measures: NodeMeasures): number =>
    (metricDefinitions.find((one) => one.name === name) ?? expect.unreachable(`no metric is named ${name}`))
      .read(measures)
      .reduce((sum, { value }) => sum + value, 0)
  const arithmetic = expr
    .replaceAll(/sum\(rate\((\w+).*?\]\)\)/g, (_, name) => String(total(name, after) - total(name, before)))
    .replaceAll(' or vector(0)', '')
  return runInNewContext(arithmetic, { clamp_min: Math.max })
}

const limited = { timeout: 10_000, signal: new AbortController().signal }

async function start(options: ConnectOptions = {}, database = 0) {
  const { cluster, open } = await startNodes(['n1'])
  const { node } = cluster.machine('n1')
  const { clock, timers } = cluster.time
  const runtime = {
    clock,
    timers,
    random: createSeededRandom(7),
    network: cluster.hub.networkFor('client-app'),
  }
  const cache = await cluster.wait(connect([clientAddress('n1')], { ...options, runtime }))
  const { ask } = await open({ database, countReads: node.portLink().countReads })
  const sample = () => ({
    nodes: [node.status()],
    measures: node.measures() as NodeMeasures,
  })
  const expectShown = async (load: () => Promise<unknown>, hits: number, misses: number) => {
    const before = sample()
    await load()
    // A near cache reports its hits with its next renewal or request.
    await cluster.run(1_000)
    await cluster.wait(cache.del('unused'))
    const after = sample()
    const totals = cacheTotals(after.nodes, cache.shardMap())
    const rate = hits / (hits + misses)
    expect(totals).toMatchObject({ hits, misses })
    expect(totalsTable(totals, false)).toContain(` ${(100 * rate).toFixed(1)} %`)
    // A node ends its sample within a second.
    await cluster.run(1_100)
    const history = await cluster.wait(
      (cache as Client & HistoryReader).readHistory(clientAddress('n1'), 0, limited),
    )
    expect(mergeHistories([{ node: 'n1', history }]).history.recentReads).toMatchObject({ hits, misses })
    expect(formulas.map(({ expr }) => evaluate(expr, before.measures, after.measures))).toEqual([rate, rate])
    return estimateClusterStats(after.measures)
  }
  return { cluster, cache, ask, expectShown }
}

async function repeat(times: number, step: (at: number) => unknown): Promise<void> {
  for (let at = 0; at < times; at += 1) await step(at)
}

/** Reads each of five keys four times, and writes it after a miss: 15 hits and 5 misses. */
const cacheAside = (get: (key: string) => unknown, set: (key: string) => unknown): Promise<void> =>
  repeat(20, async (at) => (await get(`key:${at % 5}`)) ?? set(`key:${at % 5}`))

const keyvOf = (cache: Client): QuorateKeyv => Object.assign(new QuorateKeyv(cache), { namespace: 'keyv' })

function sessionsOf(cache: Client) {
  const store = new QuorateSessionStore(cache)
  const call = (name: 'get' | 'set' | 'touch' | 'destroy') => promisify(store[name].bind(store))
  return { get: call('get'), set: call('set'), touch: call('touch'), destroy: call('destroy') }
}

function nextOf(cache: Client) {
  const store = new HandlerStore(cache, {
    prefix: 'next:',
    ttlMs: 3_600_000,
    timeoutMs: 60_000,
    report: (_, cause) => expect.unreachable(String(cause)),
  })
  store.keepHistory()
  return {
    store,
    get: (key: string) => store.get({ kind: 'fetch', key }, []),
    set: (key: string) =>
      store.set({ kind: 'fetch', key }, 1, {
        tags: ['news'],
        since: store.moments.latest,
        expireSeconds: undefined,
      }),
  }
}

const clientWays: readonly (readonly [
  way: string,
  hits: number,
  misses: number,
  load: (cache: Client) => Promise<unknown>,
])[] = [
  [
    'get',
    15,
    5,
    (cache) =>
      cacheAside(
        (key) => cache.get(key),
        (key) => cache.set(key, 1),
      ),
  ],
  ['get of a key that stays missing', 0, 20, (cache) => repeat(20, () => cache.get('absent'))],
  [
    'has and getMany',
    2,
    3,
    async (cache) => {
      await cache.set('key', 1)
      await Promise.all([cache.has('key'), cache.has('absent'), cache.getMany(['key', 'a', 'b'])])
    },
  ],
  [
    'getOrSet with tags',
    15,
    5,
    (cache) => repeat(20, (at) => cache.getOrSet(`key:${at % 5}`, () => 1, { tags: ['news'] })),
  ],
  [
    'get during a load',
    0,
    4,
    (cache) => cache.getOrSet('key', () => repeat(3, () => cache.get('key')).then(() => 1)),
  ],
  [
    'get of a large value',
    1,
    1,
    async (cache) => {
      await cache.get('key')
      await cache.set('key', new Uint8Array(2 ** 20 + 100))
      await cache.get('key')
    },
  ],
  [
    'one miss among locks and updates',
    0,
    1,
    async (cache) => {
      await repeat(3, () =>
        cache.lock('lock', () => cache.update<number>('counter', (count = 0) => count + 1)),
      )
      await cache.get('absent')
    },
  ],
  [
    'Keyv',
    15,
    5,
    (cache) => {
      const keyv = keyvOf(cache)
      return cacheAside(
        (key) => keyv.get(`keyv:${key}`),
        (key) => keyv.set(`keyv:${key}`, '1'),
      )
    },
  ],
  [
    'Keyv without its key prefix, with a delete and a clear',
    1,
    2,
    async (cache) => {
      const keyv = keyvOf(cache)
      await keyv.setMany([
        { key: 'a', value: '1' },
        { key: 'b', value: '1' },
      ])
      await keyv.delete('a')
      await keyv.getMany(['a', 'b'])
      await keyv.clear()
      await keyv.get('b')
    },
  ],
  [
    'sessions',
    15,
    5,
    async (cache) => {
      const { get, set, touch, destroy } = sessionsOf(cache)
      const data = { cookie: { originalMaxAge: null } }
      await cacheAside(get, (id) => set(id, { ...data }))
      await touch('key:0', { ...data })
      await destroy('key:0')
    },
  ],
  [
    'unstorage',
    15,
    5,
    (cache) => {
      const driver = quorateDriver(cache)
      return cacheAside(
        (key) => driver.getItem(key),
        (key) => driver.setItem?.(key, '1', {}),
      )
    },
  ],
  [
    'Next.js, with a stale entry',
    16,
    5,
    async (cache) => {
      const { store, get, set } = nextOf(cache)
      await cacheAside(get, set)
      await store.readBack({ kind: 'fetch', key: 'key:0' })
      await store.invalidate(['news'], { expire: 600 })
      expect(await get('key:0')).toMatchObject({ isStale: true })
    },
  ],
]

test.each(clientWays)('%s shows %i hits and %i misses', async (_, hits, misses, load) => {
  const { cluster, cache, expectShown } = await start()
  await expectShown(() => cluster.wait(load(cache)), hits, misses)
})

test.each(clientWays)('with a near cache, %s shows %i hits and %i misses', async (_, hits, misses, load) => {
  const { cluster, cache, expectShown } = await start({ nearCacheBytes: 2 ** 20, consistency: 'lease' })
  await expectShown(() => cluster.wait(load(cache)), hits, misses)
})

const times = (count: number, ...commands: string[]): string[] =>
  Array.from({ length: count }, () => commands).flat()
const script = (body: string): string => `EVAL "${body}" 2 {s}k {s}absent`

/** `{s}k` is a string, and `{s}h` a hash. Redis 7 gives the same counts. */
const redisWays: readonly (readonly [
  way: string,
  hits: number,
  misses: number,
  commands: string[],
  database?: number,
])[] = [
  ['GET', 1, 1, ['GET {s}k', 'GET {s}absent']],
  ['merged GETs', 100, 10, [...times(100, 'GET {s}k'), ...times(10, 'GET {s}absent')]],
  ['GETs among writes in a pinned database', 20, 20, times(20, 'SET k 1', 'GET k', 'GET absent'), 16],
  [
    'HGET of a missing field or key',
    20,
    10,
    times(10, 'HGET {s}h f', 'HGET {s}h other', 'HGETALL {s}absent'),
  ],
  ['MGET and EXISTS', 3, 2, ['MGET {s}k {s}k {s}absent', 'EXISTS {s}h {s}absent']],
  [
    'GETEX, SET GET and GETDEL',
    3,
    2,
    ['GETEX {s}k EX 100', 'GETEX {s}absent', 'SET {s}k 2 GET', ...times(2, 'GETDEL {s}k')],
  ],
  ['TYPE and MEMORY USAGE', 1, 1, ['TYPE {s}k', 'TYPE {s}absent', 'MEMORY USAGE {s}k']],
  [
    'MULTI with GET and EXPIRE',
    10,
    5,
    times(5, 'MULTI', 'GET {s}k', 'EXPIRE {s}k 100', 'GET {s}k', 'GET {s}absent', 'EXEC'),
  ],
  [
    'a script that writes',
    10,
    5,
    times(
      5,
      script(
        "redis.call('MGET', KEYS[1], KEYS[2]) redis.call('INCR', KEYS[1]) return redis.call('GET', KEYS[1])",
      ),
    ),
  ],
  [
    'a large script',
    1,
    1,
    ['SET {s}k 1', script("redis.call('MGET', KEYS[1], KEYS[2]) return redis.call('KEYS', '*')")],
    16,
  ],
  ['a GET beside a PFADD, which is probed first', 1, 0, ['MULTI', 'GET {s}k', 'PFADD {s}log a', 'EXEC']],
]

test.each(redisWays)(
  'at the Redis port, %s shows %i hits and %i misses, also in INFO',
  async (_, hits, misses, commands: string[], database = 0) => {
    const { ask, expectShown } = await start({}, database)
    await ask('SET {s}k 1', 'HSET {s}h f 1')
    const load = async () =>
      expect((await ask(...commands)).filter((reply) => reply.startsWith('-'))).toEqual([])
    expect(await expectShown(load, hits, misses)).toMatchObject({ hits, misses })
  },
)

test('MGET and EXISTS count a key each time that they name it, also in INFO', async () => {
  const { ask, expectShown } = await start()
  await ask('SET a 1')
  const load = () => ask('MGET a a a {a}missing', 'EXISTS a {a}missing {a}missing')
  expect(await expectShown(load, 3 + 1, 1 + 2)).toMatchObject({ hits: 4, misses: 3 })
})

test('an MGET counts a large value and its neighbours once', async () => {
  const { ask, expectShown } = await start()
  await ask('SET {s}k 1', `SETRANGE {s}large ${2 ** 20 + 100} x`)
  await expectShown(() => ask('MGET {s}large {s}k {s}absent {s}missing'), 2, 2)
})

test('browsing keys and the members of a collection does not count', async () => {
  const { cluster, cache, ask, expectShown } = await start()
  await ask('SET k 1', 'HSET h f 1')
  const browse = async () => {
    const entry = await openEntry(cache as Client & EntryClient, limited, Buffer.from('h'), '0', {})
    expect(entry?.members?.rows).toEqual([['f', '1']])
    await openEntry(cache as Client & EntryClient, limited, Buffer.from('k'), '0', {})
    await listEntries(cache as Client & EntryClient, limited, {
      database: null,
      pattern: 'absent',
      cursor: null,
    })
    await cache.get('absent')
  }
  await expectShown(() => cluster.wait(browse()), 0, 1)
})

test('the read of a WATCH does not count', async () => {
  const { ask, expectShown } = await start()
  await expectShown(() => ask('WATCH a', 'UNWATCH', 'GET b'), 0, 1)
})

test('the reads of a DEL of many keys do not count', async () => {
  const { ask, expectShown } = await start()
  await ask('SET {a}1 1', 'SET {a}3 1')
  await expectShown(() => ask('DEL {a}1 {a}2 {a}3 {a}4', 'GET b'), 0, 1)
})

test('the masters of the cluster port report each expiry once, and each plain port reports all', async () => {
  const { cluster, open } = await startNodes(['n1', 'n2', 'n3'], 2)
  await (await open()).ask(...Array.from({ length: 10 }, (_, at) => `SET key:${at} 1 PX 100`))
  const expiries = (isCluster: boolean): number[] =>
    cluster.machines.map(
      ({ node }) => estimateClusterStats(node.measures(), isCluster ? new LedRemovals() : undefined).expiries,
    )
  await cluster.until('all replicas have swept', () => expiries(false).every((count) => count === 10))
  expect(expiries(true).reduce((sum, count) => sum + count)).toBe(10)
})

test('the removals that a master reports neither fall nor jump when the leadership moves', () => {
  const [former, next] = [new LedRemovals(), new LedRemovals()]
  const read = (evictions: number, leader: LedRemovals): number[] =>
    [former, next].map(
      (node) =>
        node.update([{ group: 1, role: node === leader ? 'leader' : 'follower', evictions, expiries: 0 }])
          .evictions,
    )
  expect(read(1_000, former)).toEqual([1_000, 0])
  expect(read(1_005, next)).toEqual([1_000, 5])
})
