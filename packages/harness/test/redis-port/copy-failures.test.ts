// `quorate copy` while its servers fail for a time. A proxy before a node imitates that.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { KeyError } from '../../../cli/src/copy/resp.ts'
import { openTerminal } from '../../../cli/test/support/fake-cache.ts'
import { SeededRandom } from '../../src/shared/seeded-random.ts'
import { type CopyEnd, useCopyEnds } from '../support/copy-ends.ts'
import { contentsOf } from '../support/database-contents.ts'
import { type Overrides, startProxy } from '../support/redis-proxy.ts'
import { runCopy } from '../support/run-copy.ts'

let source: CopyEnd
let target: CopyEnd
useCopyEnds((...ends) => ([source, target] = ends))

const noLeader = (): KeyError => new KeyError('ERR NO_LEADER: the shard has no leader; nothing was done')
const timeout = (): KeyError => new KeyError('ERR TIMEOUT: the deadline passed; it may have been done')
const disconnect = (): never => {
  throw new Error('the proxy closes the connection')
}

/** The list and the stream need several transactions each. */
async function fillSource(): Promise<void> {
  const redis = source.db(1)
  await redis.rpush('list', ...Array.from({ length: 6 }, (_, at) => String(at).repeat(100_000)))
  await Promise.all(Array.from({ length: 600 }, (_, at) => redis.xadd('stream', `${at + 1}-0`, 'job', at)))
  await redis.xgroup('CREATE', 'stream', 'all', '0')
  await redis.xreadgroup('GROUP', 'all', 'ada', 'COUNT', 20, 'STREAMS', 'stream', '>')
  await Promise.all([redis.set('text', 'a'), redis.set('session', 'b', 'EX', 900), redis.rpush('short', 'c')])
}

test('whatever fails for a time at either server, with or without an effect, the target ends equal to the source', async () => {
  await fillSource()
  const expected = await contentsOf(source.db(1))
  const property = fc.asyncProperty(fc.nat(), fc.constantFrom([], ['--mirror']), async (seed, flags) => {
    const random = new SeededRandom(seed, 'failures')
    const failing =
      (chance: number, refuse: Overrides[string]): Overrides[string] =>
      async (args, forward) => {
        if (!random.chance(chance)) return forward()
        const isDone = random.chance(0.6)
        await (isDone ? forward() : refuse(args, forward))
        return random.chance(0.5) ? disconnect() : isDone ? timeout() : noLeader()
      }
    const names = ['SCAN', 'TYPE', 'GET', 'LRANGE', 'XRANGE', 'XPENDING', 'MSETNX']
    const overrides = {
      ...Object.fromEntries(names.map((name) => [name, failing(0.04, () => null)])),
      EXEC: failing(0.35, (_, forward) => forward(['DISCARD'])),
    }
    await target.db(1).flushdb()
    const [from, to] = [await startProxy(source.port, overrides), await startProxy(target.port, overrides)]
    expect(await runCopy(`${from}/1`, `${to}/1`, ...flags)).toMatchObject({
      code: 0,
      identical: 5,
      refusals: [],
    })
    expect(await contentsOf(target.db(1))).toEqual(expected)
  })
  await fc.assert(property, { numRuns: 4, seed: propertySeed(1), endOnFailure: true })
})

test('no page is applied twice, or read again, if the reply to every transaction is lost once', async () => {
  await fillSource()
  let [transactions, firstPages] = [0, 0]
  const from = await startProxy(source.port, {
    XRANGE: ([, start], forward) => ((firstPages += Number(start === '0-0')), forward()),
  })
  const to = await startProxy(target.port, {
    EXEC: async (_, forward) => {
      const reply = await forward()
      return (transactions += 1) % 2 === 1 ? timeout() : reply
    },
  })
  for (const key of ['list', 'stream'])
    expect(await runCopy(`${from}/1`, `${to}/1`, '--prefix', key)).toMatchObject({ code: 0, copied: 1 })
  const { list, stream } = await contentsOf(source.db(1))
  expect(await contentsOf(target.db(1))).toEqual({ list, stream })
  // The stream is read for the copy, after its repeated rename, and for the comparison.
  expect(firstPages).toBe(3)
})

test('a copy ends with the last error of a server that fails for the whole timeout', async () => {
  await source.db(1).set('key', 'value')
  const to = await startProxy(target.port, { MSETNX: noLeader })
  expect(await runCopy(source.url, to, '--timeout', '1s')).toMatchObject({
    code: 1,
    err: expect.stringMatching(/has failed for 1 s: ERR NO_LEADER.*longer --timeout/s),
  })
})

test.each([
  ['the same process', 1, { code: 0, copied: 1 }],
  ['a Redis that has restarted', 2, { code: 1, err: expect.stringContaining('has restarted') }],
])('after a lost connection, a copy that reaches %s ends accordingly', async (_, laterId, expected) => {
  await source.db(1).set('key', 'value')
  let isLater = false
  const from = await startProxy(source.port, {
    INFO: () =>
      `redis_version:7.0.0\r\nredis_mode:standalone\r\nrole:master\r\nrun_id:${isLater ? laterId : 1}`,
    TYPE: (__, forward) => (isLater ? forward() : ((isLater = true), disconnect())),
  })
  expect(await runCopy(`${from}/1`, `${target.url}/1`)).toMatchObject(expected)
})

test('a scan at the cluster port begins again after a lost connection, because a new one may list other slots', async () => {
  const redis = source.db(0, source.clusterPort)
  await Promise.all(['a', 'b', 'c'].map((key) => redis.set(key, 1)))
  let [resumptions, isCopying] = [0, false]
  // The copy lists the target just before it lists the source.
  const to = await startProxy(target.port, { SCAN: (_, forward) => ((isCopying = true), forward()) })
  const from: string = await startProxy(source.clusterPort, {
    CLUSTER: () => [['0', '16383', ['127.0.0.1', new URL(from).port]]],
    SCAN: ([cursor], forward) => {
      if (cursor === 'rest') return (resumptions += 1) === 1 ? disconnect() : ['0', []]
      return isCopying && resumptions === 0 ? ['rest', []] : forward()
    },
  })
  expect(await runCopy(from, to, '--db', '0')).toMatchObject({ code: 0, copied: 3 })
  expect(resumptions).toBe(2)
})

test('a stream that gets an entry while it is copied has changed, and has not failed', async () => {
  const redis = source.db(1)
  await redis.xadd('stream', '1-1', 'job', 'x')
  const from = await startProxy(source.port, {
    XRANGE: async (_, forward) => (await redis.xadd('stream', 'MAXLEN', 1, '*', 'job', 'x'), forward()),
  })
  expect(await openTerminal().type('copy', from, target.url)).toMatchObject({
    code: 1,
    err: expect.stringMatching(/XSETID is smaller.*hint: stop all writers/s),
  })
})

test('the summary tells the keys that can never be copied from those that failed', async () => {
  await source.db(1).mset('json', 1, 'secret', 2, 'hidden', 3)
  const from = await startProxy(source.port, {
    TYPE: ([key]) => (key === 'json' ? 'ReJSON-RL' : new KeyError('NOPERM')),
  })
  expect(await runCopy(from, target.url)).toMatchObject({ code: 1, skipped: 3, unsupported: 1 })
  expect((await openTerminal().type('copy', from, target.url)).out).toMatch(
    /1 skipped, and can never be copied.*\n2 skipped after a failure/,
  )
})

const clockAt = (leadMs: number): Overrides => ({
  TIME: () => [String(Math.floor((Date.now() + leadMs) / 1_000)), '0'],
})

test.each([
  [
    'is an hour ahead',
    clockAt(3_600_000),
    { code: 1, err: expect.stringMatching(/ahead of the source's.*NTP/s) },
  ],
  [
    'is an hour behind',
    clockAt(-3_600_000),
    { code: 1, err: expect.stringContaining("behind the source's") },
  ],
  ['is kept secret', { TIME: () => new KeyError('NOPERM') }, { code: 0, copied: 1 }],
])('a copy to a target whose clock %s ends accordingly', async (_, overrides, expected) => {
  await source.db(1).set('key', 'value')
  expect(await runCopy(source.url, await startProxy(target.port, overrides))).toMatchObject(expected)
})

test('a failure counts although the key has expired by the clock of the machine that runs the copy', async () => {
  await source.db(1).set('key', 'value')
  const from = await startProxy(source.port, {
    ...clockAt(-3_600_000),
    PEXPIRETIME: () => String(Date.now()),
  })
  const to = await startProxy(target.port, clockAt(-3_600_000))
  await target.db(1).set('key', 'other')
  expect(await runCopy(from, to)).toMatchObject({ code: 1, different: 1 })
})
