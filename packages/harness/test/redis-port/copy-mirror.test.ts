// What `quorate copy --mirror` deletes, and what it must leave (docs/correctness.md, rule 44).
import { expect, onTestFinished, test } from 'vitest'
import { KeyFilter } from '../../../cli/src/copy/key-filter.ts'
import { KeyError, listOf, textsOf } from '../../../cli/src/copy/resp.ts'
import { openTerminal } from '../../../cli/test/support/fake-cache.ts'
import { PINNED_DATABASE, storedKey } from '../../src/shared/workload/program-calls.ts'
import { type CopyEnd, useCopyEnds } from '../support/copy-ends.ts'
import { checkMirror, type MirrorEnd } from '../support/mirror-property.ts'
import { type Overrides, startProxy } from '../support/redis-proxy.ts'
import { runCopy } from '../support/run-copy.ts'

let source: CopyEnd
let target: CopyEnd
useCopyEnds((...ends) => ([source, target] = ends))

const keysOf = async (end: CopyEnd, number = 0): Promise<string[]> =>
  (await end.db(number).keys('*')).toSorted()
/** Returns the name under which Quorate's client finds a key of the plain port's database 0. */
const nativeKey = (key: string): string => storedKey(PINNED_DATABASE, key).toString()
const mirror = (from: string, to: string, ...flags: string[]) => runCopy(from, to, '--mirror', ...flags)

/** The source has deleted `ended` and changed `visits` since an earlier copy. */
async function copyEarlier(number = 0): Promise<void> {
  await source.db(number).mset('visits', 2, 'user', 'ada')
  await target.db(number).mset('visits', 1, 'user', 'ada', 'ended', 'session')
}

test('without --mirror, a key that only the target has gets a warning, also in a database that the source has emptied', async () => {
  await copyEarlier()
  await target.db(3).rpush('jobs', 'finished')
  const warning: unknown = expect.stringMatching(
    /2 keys that the source lacks.*jobs run again.*--mirror.*these databases.*after the switch/,
  )
  const expected = { code: 0, onlyInTarget: 2, deleted: 0, warnings: expect.arrayContaining([warning]) }
  expect(await runCopy(source.url, target.url, '--replace', '--check')).toMatchObject(expected)
  expect(await runCopy(source.url, target.url, '--replace')).toMatchObject(expected)
  expect([await keysOf(target), await keysOf(target, 3)]).toEqual([['ended', 'user', 'visits'], ['jobs']])
})

test('the hint after a difference names --mirror and its dangers, and --check --mirror names the keys that would go', async () => {
  await copyEarlier(1)
  const type = (...flags: string[]) =>
    openTerminal().type('copy', `${source.url}/1`, `${target.url}/1`, ...flags)
  expect((await type()).err).toMatch(
    /hint: stop all writers, and run with --mirror.*these databases.*destroys new data/,
  )
  expect((await type('--check', '--mirror')).out).toMatch(
    /1 only in the target, and would be deleted\n.*key ended \(database 1\)/,
  )
  expect(await keysOf(target, 1)).toContain('ended')
})

test("a mirror deletes the entries of Quorate's client, but neither deletes nor overwrites its locks", async () => {
  await copyEarlier()
  const lock = await target.cache.lock(nativeKey('leader'))
  onTestFinished(() => lock.release())
  const held = await target.db(0).get('leader')
  await target.cache.set(nativeKey('entry'), 'cached')
  expect(await mirror(source.url, target.url, '--db', '0')).toMatchObject({ code: 0, deleted: 2 })
  await source.db(0).set('leader', 'a value')
  const refused = { code: 1, refusals: [{ key: 'leader', reason: expect.stringContaining('has a lock') }] }
  expect(await mirror(source.url, target.url, '--db', '0', '--check')).toMatchObject(refused)
  expect(await mirror(source.url, target.url, '--db', '0')).toMatchObject(refused)
  expect(await target.db(0).get('leader')).toBe(held)
})

test('a mirror spares a lock and a record of lock --once that were written after SCAN had listed their names', async () => {
  await copyEarlier()
  const lock = await target.cache.lock(nativeKey('leader'))
  onTestFinished(() => lock.release())
  await target.db(0).set('job:once', JSON.stringify({ startedAt: 1, keptMs: 2 }))
  const to = await startProxy(target.port, {
    SCAN: async (_, forward) => {
      const [cursor = null, keys] = listOf(await forward())
      return [cursor, [...textsOf(keys), 'leader']]
    },
  })
  expect(await mirror(source.url, to, '--db', '0')).toMatchObject({ code: 0, deleted: 1 })
  expect(await target.db(0).exists('leader', 'job:once')).toBe(2)
})

test('a mirror deletes nothing in any database if a key was skipped', async () => {
  await Promise.all([copyEarlier(1), copyEarlier(2)])
  await source.db(2).set('secret', 'value')
  const from = await startProxy(source.port, {
    GET: ([key], forward) => (key === 'secret' ? new KeyError('NOPERM') : forward()),
  })
  expect(await mirror(from, target.url)).toMatchObject({ code: 1, skipped: 1, deleted: 0, onlyInTarget: 2 })
  expect(await keysOf(target, 1)).toContain('ended')
})

test.each([
  ['looks for keys that only the target has', 1],
  ['deletes', 2],
])('a mirror keeps the copied keys if the source is emptied while it %s', async (_, scanOfTarget) => {
  await copyEarlier(1)
  let [hasCopied, scans] = [false, 0]
  const to = await startProxy(target.port, {
    GETRANGE: (__, forward) => ((hasCopied = true), forward()),
    SCAN: async ([cursor], forward) => {
      if (hasCopied && cursor === '0' && (scans += 1) === scanOfTarget) await source.db(1).flushdb()
      return forward()
    },
  })
  const result = await mirror(source.url, to, '--db', '1')
  expect(result).toMatchObject({ code: 1, identical: 2, mirrorFailures: [expect.any(String)] })
  expect(await keysOf(target, 1)).toEqual(expect.arrayContaining(['user', 'visits']))
})

test('a tagged entry is skipped and counted, also by a check', async () => {
  await source.cache.database(0).set('page', 'old', { tags: ['pages'] })
  await source.db(0).set('plain', 1)
  const refusals = [{ key: 'page', reason: expect.stringContaining('it has tags') }]
  for (const flags of [['--check'], []])
    expect(await runCopy(`${source.url}/0`, `${target.url}/0`, ...flags)).toMatchObject({
      code: 1,
      skipped: 1,
      refusals,
    })
  expect(await keysOf(target, 0)).toEqual(['plain'])
})

test('a mirror of a source without any key fails, even if the target is empty too', async () => {
  const failure: unknown = expect.stringContaining('FLUSHDB')
  expect(await mirror(source.url, target.url, '--db', '1')).toMatchObject({
    code: 1,
    mirrorFailures: [failure],
  })
})

const withoutVisits: Overrides[string] = async (_, forward) => {
  const [cursor = null, keys] = listOf(await forward())
  return [cursor, textsOf(keys).filter((key) => key !== 'visits')]
}

test.each<[string, Overrides]>([
  ['looks empty', { SCAN: () => ['0', []], EXISTS: () => '0' }],
  [
    'refuses SCAN halfway',
    { SCAN: ([cursor]) => (cursor === '0' ? ['7', ['user']] : new KeyError('ERR busy')) },
  ],
  ['leaves a key out of SCAN', { SCAN: withoutVisits }],
  [
    'is moving a slot',
    { EXISTS: ([key], forward) => (key === 'visits' ? new KeyError('ASK 1 127.0.0.1:1') : forward()) },
  ],
  [
    'is a replica without its primary',
    { INFO: () => 'redis_version:7.0.0\r\nredis_mode:standalone\r\nrole:slave\r\nmaster_link_status:down' },
  ],
  [
    'is a replica that does not tell its link',
    { INFO: () => 'redis_version:7.0.0\r\nredis_mode:standalone\r\nrole:slave' },
  ],
])('a mirror deletes nothing, exits 1 and names FLUSHDB if the source %s', async (_, overrides) => {
  await copyEarlier(1)
  const result = await mirror(await startProxy(source.port, overrides), target.url, '--db', '1')
  expect(result.code).toBe(1)
  expect(`${String(result['mirrorFailures'])} ${result.err}`).toContain('FLUSHDB')
  expect(await keysOf(target, 1)).toEqual(['ended', 'user', 'visits'])
})

test('a key that the target does not let a mirror delete is reported', async () => {
  await copyEarlier(1)
  const to = await startProxy(target.port, {
    DEL: ([key], forward) => (key === 'ended' ? new KeyError('NOPERM') : forward()),
  })
  expect(await mirror(source.url, to, '--db', '1')).toMatchObject({
    code: 1,
    onlyInTarget: 1,
    mirrorFailures: [expect.stringContaining('could not delete the key ended')],
  })
})

test('a mirror refuses a source that is its target under another address', async () => {
  await Promise.all([1, 2].map((number) => source.db(number).set(`only-${number}`, 'value')))
  const result = await mirror(source.url, await startProxy(source.port, {}), '--db', '1:2', '--db', '2:3')
  expect(result).toMatchObject({ code: 2, err: expect.stringContaining('are the same database') })
  expect([await keysOf(source, 2), await keysOf(source, 3)]).toEqual([['only-2'], []])
})

test('a mirror refuses two databases of a target that ignores SELECT', async () => {
  await Promise.all([1, 2].map((number) => source.db(number).set(`only-${number}`, 'value')))
  const to = await startProxy(target.port, {
    SELECT: () => 'OK',
    INFO: () => 'redis_version:7.0.0\r\nredis_mode:standalone',
  })
  expect(await mirror(source.url, to)).toMatchObject({
    code: 2,
    err: expect.stringContaining('are the same database'),
  })
  expect(await keysOf(target)).toEqual([])
})

test('a mirror deletes nothing outside its prefix at a target that ignores MATCH', async () => {
  await copyEarlier(1)
  const to = await startProxy(target.port, {
    SCAN: ([cursor = ''], forward) => forward(['SCAN', cursor, 'COUNT', '1000']),
  })
  await target.db(1).set('visitor', 'gone')
  expect(await mirror(source.url, to, '--db', '1', '--prefix', 'visit')).toMatchObject({
    code: 0,
    deleted: 1,
  })
  expect(await keysOf(target, 1)).toEqual(['ended', 'user', 'visits'])
})

const WRITES = ['SET', 'MSETNX', 'RENAME', 'RENAMENX']

test('a mirror writes only the keys that differ, whatever their type and size', async () => {
  const redis = source.db(1)
  const long = Array.from({ length: 2_500 }, (_, at) => `member ${at}`)
  for (const name of ['same', 'new'])
    await Promise.all([
      redis.set(`${name}:string`, 'a'),
      redis.set(`${name}:deadline`, 'a', 'EX', 900),
      redis.hset(`${name}:hash`, 'f', 'a'),
      redis.sadd(`${name}:set`, 'a', 'b'),
      redis.zadd(`${name}:zset`, 1, 'a'),
      redis.rpush(`${name}:list`, ...long),
      redis.xadd(`${name}:stream`, '1-1', 'f', 'a'),
    ])
  expect(await runCopy(source.url, target.url)).toMatchObject({ code: 0, copied: 14 })
  await Promise.all([
    redis.set('new:string', 'b'),
    redis.expire('new:deadline', 1_800),
    redis.hset('new:hash', 'f', 'b'),
    redis.srem('new:set', 'b'),
    redis.zincrby('new:zset', 1, 'a'),
    redis.lset('new:list', -1, 'b'),
    redis.xgroup('CREATE', 'new:stream', 'all', '0'),
  ])
  const written: string[] = []
  const note: Overrides[string] = (args, forward) => {
    written.push(...args.filter((arg) => /^(?:same|new):\w+$/.test(arg)))
    return forward()
  }
  const to = await startProxy(target.port, Object.fromEntries(WRITES.map((name) => [name, note])))
  expect(await mirror(source.url, to, '--check')).toMatchObject({ copied: 7, existing: 7 })
  expect(await mirror(source.url, to)).toMatchObject({ code: 0, copied: 7, existing: 7, identical: 14 })
  expect(written.toSorted()).toEqual((await keysOf(source, 1)).filter((key) => key.startsWith('new:')))
  expect(await mirror(source.url, to)).toMatchObject({ code: 0, copied: 0, identical: 14 })
})

test.each<[string, () => Promise<unknown>]>([
  ['a write evicts a key that it has found equal', () => target.db(1).del('user')],
  ['a program changes a key that it has written', () => source.db(1).incr('visits')],
])('a mirror exits 1 and deletes nothing if %s', async (_, disturb) => {
  await copyEarlier(1)
  const to = await startProxy(target.port, {
    SET: async ([key], forward) => (key === 'visits' && (await disturb()), forward()),
  })
  expect(await mirror(source.url, to, '--db', '1')).toMatchObject({ code: 1, different: 1, deleted: 0 })
})

test('a mirror compares a key that only its second scan lists', async () => {
  await copyEarlier(1)
  let hasCopied = false
  const from = await startProxy(source.port, {
    GET: (_, forward) => ((hasCopied = true), forward()),
    SCAN: (args, forward) => (hasCopied ? forward() : withoutVisits(args, forward)),
  })
  expect(await mirror(from, target.url, '--db', '1')).toMatchObject({
    code: 1,
    refusals: [{ key: 'visits' }],
  })
})

test('the filter of listed keys knows each of a million keys, and takes few others for listed', () => {
  const listed = new KeyFilter()
  const keys = Array.from({ length: 1_000_000 }, (_, at) => `session:${at}`)
  for (const key of keys) listed.add(0, key)
  expect(keys.every((key) => listed.mayHave(0, key))).toBe(true)
  expect(keys.filter((key) => listed.mayHave(1, key)).length).toBeLessThan(10_000)
})

test('a mirror makes the selection equal to the source, and changes nothing else', async () => {
  const endOf = (end: CopyEnd): MirrorEnd => ({
    url: end.url,
    databases: new Map([0, 5].map((number) => [number, end.db(number)])),
  })
  await checkMirror(endOf(source), endOf(target), 15)
})
