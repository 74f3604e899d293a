// `quorate copy --follow` with Debian's redis-server (docs/correctness.md, rule 44).
import { setTimeout as sleep } from 'node:timers/promises'
import { type Cluster, Redis } from 'ioredis'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { freePort } from '../../../cli/test/support/shell.ts'
import type { RespReply } from '../../../cli/src/copy/resp.ts'
import { redisPackage } from '../../src/real/redis-comparison/redis-server.ts'
import {
  send,
  type Server,
  spawnRedis,
  startCluster,
  startQuorate,
  startRedis,
  WAIT,
} from '../support/copy-servers.ts'
import { SeededRandom } from '../../src/shared/seeded-random.ts'
import { contentsOf } from '../support/database-contents.ts'
import { startProxy } from '../support/redis-proxy.ts'
import { runCopy, startFollowing } from '../support/run-copy.ts'
import { INSTALL_MS_MAX, skipWithout } from '../support/skip.ts'

beforeEach((context) => skipWithout(context, redisPackage), INSTALL_MS_MAX)

function databaseOf({ port }: Pick<Server, 'port'>, db: number): Redis {
  const redis = new Redis(port, '127.0.0.1', { db })
  onTestFinished(() => redis.disconnect())
  return redis
}

async function expectEqual(source: Server, target: Server): Promise<void> {
  for (const number of [0, 1, 2])
    expect(await contentsOf(databaseOf(target, number))).toEqual(await contentsOf(databaseOf(source, number)))
}

const callsOf = async ({ redis }: Server, name: string): Promise<number> =>
  Number(new RegExp(`cmdstat_${name}:calls=(\\d+)`).exec(await redis.info('commandstats'))?.[1] ?? 0)

/** Repeats a command until the result is called, or the test ends. */
function keepSending(write: () => Promise<unknown>): () => Promise<void> {
  const state = { isOver: false }
  const loop = (async () => {
    while (!state.isOver) await write()
  })()
  const stop = (): Promise<void> => ((state.isOver = true), loop)
  onTestFinished(stop)
  return stop
}

const WRITES =
  `SET K V|SET K V EX 900|APPEND K V|DEL K|DEL K|PERSIST K|EXPIRE K 900|RENAME K L|COPY K L|HSET K V V|HDEL K V|SADD K V|SPOP K
|ZINCRBY K 1 V|RPUSH K V|LPOP K|XADD S * job V|XADD S * job V|XTRIM S MAXLEN 3|XGROUP CREATE S all 0 MKSTREAM|XREADGROUP GROUP all V COUNT 2 STREAMS S >
|XAUTOCLAIM S all V 0 0 COUNT 1|XGROUP DELCONSUMER S all V|RENAME S T`.split(/\s*\|/)

/** Errors are expected, because the keys change their types. */
function writeAtRandom(
  redis: Redis | Cluster,
  random: SeededRandom,
  more: readonly string[] = [],
): Promise<unknown> {
  const [tag, draw] = [random.pick(['{a}', '{b}']), (): number => Math.floor(random.next() * 6)]
  const words: Record<string, string> = {
    K: `${tag}k${draw()}`,
    L: `${tag}k${draw()}`,
    S: `${tag}s${draw()}`,
    T: `${tag}s${draw()}`,
    V: `v${draw()}`,
  }
  const [name = '', ...args] = random
    .pick([...WRITES, ...more])
    .split(' ')
    .map((word) => words[word] ?? word)
  return redis.call(name, ...args).catch(() => null)
}

test('the last step finds the changes that Redis does not report, and reads no key or entry that has not changed', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  await send(source.redis, 'HSET idle field value')
  for (const key of ['read', 'claimed', 'acked', 'same'])
    await send(
      source.redis,
      `XADD ${key} 1-1 job x\nXADD ${key} 2-1 job x\nXGROUP CREATE ${key} all 0\nXREADGROUP GROUP all ada COUNT 1 STREAMS ${key} >`,
    )
  const copy = await startFollowing(source.url, target.url)
  const hscans = await callsOf(source, 'hscan')
  await send(
    source.redis,
    `XREADGROUP GROUP all ada STREAMS read >
    XCLAIM claimed all ada 0 1-1 RETRYCOUNT 7
    XACK acked all 1-1
    SELECT 1
    XGROUP CREATE new all 0 MKSTREAM`,
  )
  const monitor = await source.redis.monitor()
  onTestFinished(() => monitor.disconnect())
  const ranges = new Set<string>()
  monitor.on('monitor', (_, [name, key = '']: string[]) => name === 'XRANGE' && ranges.add(key))
  expect(await copy.end()).toMatchObject({ code: 0, copied: 9 })
  expect([await callsOf(source, 'hscan'), [...ranges].toSorted()]).toEqual([
    hscans,
    ['acked', 'claimed', 'new', 'read'],
  ])
  await expectEqual(source, target)
})

test.each([
  ['a flush', 'MULTI\nFLUSHDB\nSET new 1\nEXEC', { copied: 4, deleted: 2 }],
  ['SWAPDB', 'SWAPDB 0 1', { copied: 6, deleted: 3 }],
  [
    'a lost connection',
    'MULTI\nCLIENT KILL TYPE pubsub\nSET a changed\nDEL b\nEXEC',
    { copied: 4, deleted: 1 },
  ],
])('after %s, all keys are compared again, and the counts go on', async (_, lines, counts) => {
  const [source, target] = [await startRedis(), await startQuorate()]
  await send(source.redis, 'SELECT 1\nSET c 1\nSELECT 0\nMSET a 1 b 1')
  const copy = await startFollowing(source.url, target.url)
  await send(source.redis, lines)
  expect(await copy.end()).toMatchObject({ code: 0, ...counts })
  await expectEqual(source, target)
})

test('it deletes nothing in a database whose source looks empty, although a key of that name changes in another', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  await target.redis.set('user', 'ada')
  const copy = await startFollowing(source.url, target.url, '--db', '5:0')
  await source.redis.set('user', 'bob')
  expect(await copy.end()).toMatchObject({
    code: 1,
    deleted: 0,
    mirrorFailures: [expect.stringContaining('looks empty')],
  })
  expect(await target.redis.get('user')).toBe('ada')
})

test.each(['from', 'to'])(
  'after random writes before and during a copy %s Redis, the target equals the source',
  async (direction) => {
    const [redis, quorate] = [await startRedis(), await startQuorate()]
    const [source, target] = direction === 'from' ? [redis, quorate] : [quorate, redis]
    const random = new SeededRandom(propertySeed(1), 'writes')
    const [first, second] = [databaseOf(source, 0), databaseOf(source, 2)]
    await Promise.all([first.set('stays', 1), target.redis.set('ended', 'session')])
    const stop = keepSending(() => writeAtRandom(first, random))
    const copy = await startFollowing(source.url, target.url)
    // The second database gets its first key only now.
    await second.set('stays', 2)
    for (let count = 0; count < 1_000; count += 1)
      await writeAtRandom(second, random, direction === 'from' ? ['MOVE K 0'] : [])
    await stop()
    expect(await copy.end()).toMatchObject({ code: 0, skipped: 0, different: 0, mirrorFailures: [] })
    await expectEqual(source, target)
  },
)

test('a Redis Cluster is followed at each primary, also after a slot has moved', async () => {
  const [{ one, other, cluster }, target] = [await startCluster(), await startQuorate()]
  const random = new SeededRandom(propertySeed(2), 'writes')
  await cluster.set('stays', 1)
  const copy = await startFollowing(one.url, target.url)
  const id = await other.redis.cluster('MYID')
  for (const { redis } of [other, one]) await send(redis, `CLUSTER SETSLOT 0 NODE ${id}`)
  await copy.says('following the changes', 2)
  for (let count = 0; count < 1_000; count += 1) await writeAtRandom(cluster, random)
  expect(await copy.end()).toMatchObject({ code: 0 })
  expect(await contentsOf(target.redis)).toEqual(await contentsOf(cluster))
})

test.each([
  ['writes the same value', 'SET key 1', 'the key key has changed'],
  ['pushes and pops', 'MULTI\nRPUSH queue job\nLPOP queue\nEXEC', 'the key queue has come and gone'],
  ['reads with a group', 'XREADGROUP GROUP all ada STREAMS stream >', 'streams or their groups are in use'],
])('it exits 1 while a program %s', async (_, lines, reason) => {
  const [source, target] = [await startRedis(), await startQuorate()]
  await send(source.redis, 'SET key 1\nXGROUP CREATE stream all 0 MKSTREAM')
  const copy = await startFollowing(source.url, target.url, '--timeout', '2s')
  keepSending(() => send(source.redis, lines))
  expect(await copy.end()).toMatchObject({ code: 1, mirrorFailures: [expect.stringContaining(reason)] })
})

test('it exits 1 while a program creates and deletes keys, although more keys than that expire', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  await source.redis.set('app:stays', 1)
  const copy = await startFollowing(source.url, target.url, '--prefix', 'app:', '--timeout', '2s')
  keepSending(() => send(source.redis, 'SET other 1 PX 1\nMULTI\nSET app:lock 1\nDEL app:lock\nEXEC'))
  expect(await copy.end()).toMatchObject({ mirrorFailures: [expect.stringContaining('come and gone')] })
})

test('it exits 1 while a program creates and deletes keys that it never uses again', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  await source.redis.set('stays', 1)
  const copy = await startFollowing(source.url, target.url, '--timeout', '2s')
  let count = 0
  keepSending(() =>
    source.redis
      .multi()
      .set(`lock:${(count += 1)}`, 1)
      .del(`lock:${count}`)
      .exec(),
  )
  expect(await copy.end()).toMatchObject({ mirrorFailures: [expect.stringContaining('further writes')] })
})

test('writes to a database that is not followed are no writers', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  await send(source.redis, 'SET stays 1\nSELECT 1')
  keepSending(() => source.redis.incr('other'))
  const copy = await startFollowing(source.url, target.url, '--db', '0')
  expect(await copy.end()).toMatchObject({ code: 0, err: expect.not.stringContaining('waiting') })
})

test('it says that it has caught up only when it is at most a second behind, and reads a reported key once', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  await source.redis.set('key', 0)
  // The first two writes are slow, and the key changes during each.
  const slowly = async (forward: () => Promise<RespReply>): Promise<RespReply> => {
    await Promise.all([source.redis.incr('key'), sleep(1_200)])
    await source.redis.config('RESETSTAT')
    return forward()
  }
  const to = await startProxy(target.port, {
    MSETNX: (_, forward) => slowly(forward),
    SET: ([, value], forward) => (value === '1' ? slowly(forward) : forward()),
  })
  await startFollowing(source.url, to)
  expect(await target.redis.get('key')).toBe('2')
  expect([await callsOf(source, 'type'), await callsOf(source, 'get')]).toEqual([1, 1])
})

test('keys that expire, and writes outside the selection, are no writers', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  await source.redis.set('app:stays', 1)
  const copy = await startFollowing(source.url, target.url, '--prefix', 'app:', '--except', 'app:own')
  await Promise.all(
    Array.from({ length: 600 }, (_, at) => source.redis.set(`app:${at}`, 1, 'PX', 1 + 100 * at)),
  )
  keepSending(() => send(source.redis, 'INCR other\nINCR app:own'))
  expect(await copy.end()).toMatchObject({ code: 0, err: expect.not.stringContaining('waiting') })
  expect(await target.redis.exists('app:599', 'other', 'app:own')).toBe(1)
})

test('a large key that keeps changing is copied only once the writers have stopped', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  await source.redis.zadd('board', ...Array.from({ length: 3_000 }, (_, at) => [at, `player ${at}`]).flat())
  const copy = await startFollowing(source.url, target.url)
  const reads = await callsOf(source, 'zrange')
  const stop = keepSending(() => source.redis.zincrby('board', 1, 'player 7'))
  for (const round of ['1', '2', '3']) {
    await source.redis.set('round', round)
    await vi.waitFor(async () => expect(await target.redis.get('round')).toBe(round), WAIT)
  }
  expect(await callsOf(source, 'zrange')).toBe(reads)
  const result = copy.end()
  await copy.says('waiting for the writers to stop, because the key board has changed')
  await stop()
  expect(await result).toMatchObject({ code: 0 })
  await expectEqual(source, target)
})

test('only the keys that still fail at the end count', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  const [gone, stays] = ['a', 'b'].map((letter) => letter.repeat(16_385))
  await source.redis.mset('key', 1, gone, 1, stays, 1)
  const copy = await startFollowing(source.url, target.url)
  await source.redis.del(gone)
  const refusals = [{ key: expect.stringMatching(/^bbb/) }]
  expect(await copy.end()).toMatchObject({ code: 1, skipped: 1, unsupported: 1, refusals })
})

test('the last step restores a key that an evicting target has lost', async () => {
  const [source, quorate] = [await startRedis(), await startQuorate(67_108_864)]
  const target = new Redis(quorate.clusterUrl)
  onTestFinished(() => target.disconnect())
  await source.redis.mset('a', 1, 'b', 2)
  const copy = await startFollowing(source.url, quorate.clusterUrl)
  await copy.says('the target may evict')
  await target.del('a')
  expect(await copy.end()).toMatchObject({ code: 0 })
  expect(await target.get('a')).toBe('1')
})

test('it ends, and deletes nothing, if the source restarts', async () => {
  const [port, target] = [await freePort(), await startQuorate()]
  const flags = ['--bind', '127.0.0.1', '--port', String(port), '--save', '']
  await spawnRedis(flags, 'Ready to accept connections')
  const [url, before] = [`redis://127.0.0.1:${port}`, new Redis(port, { retryStrategy: null })]
  await before.set('old', 1)
  const copy = await startFollowing(url, target.url)
  await expect(before.shutdown('NOSAVE')).rejects.toThrow('closed')
  await spawnRedis(flags, 'Ready to accept connections')
  await databaseOf({ port }, 0).set('new', 1)
  expect(await copy.end()).toMatchObject({ err: expect.stringContaining('has restarted') })
  expect(await target.redis.keys('*')).toEqual(['old'])
})

test('deletions resume once the keys that kept the first mirror from deleting are gone', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  const misfit = 'k'.repeat(16_385)
  await Promise.all([source.redis.mset('key', 1, misfit, 1), target.redis.set('ended', 'session')])
  await startFollowing(source.url, target.url)
  expect(await target.redis.exists('ended')).toBe(1)
  await source.redis.del(misfit)
  await vi.waitFor(async () => expect(await target.redis.exists('ended')).toBe(0), WAIT)
})

test('a second signal aborts', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  keepSending(() => source.redis.incr('key'))
  const copy = await startFollowing(source.url, target.url)
  void copy.end()
  await copy.says('waiting for the writers')
  expect(await copy.abort()).toMatchObject({ code: 130 })
})

test('a source without tracking is refused before anything is written, and the hint names the mirror', async () => {
  const [source, target] = [await startRedis('--rename-command', 'CLIENT', ''), await startQuorate()]
  await source.redis.set('key', 'value')
  expect(await runCopy('--follow', source.url, target.url)).toMatchObject({
    code: 1,
    err: expect.stringMatching(/does not report its changes.*--mirror/s),
  })
  expect(await target.redis.dbsize()).toBe(0)
})
