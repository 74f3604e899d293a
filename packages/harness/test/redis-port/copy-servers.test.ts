// `quorate copy` with servers that tell less than Redis does, or whose keys change. A proxy before a node imitates them.
import { expect, test } from 'vitest'
import { KeyError, textsOf } from '../../../cli/src/copy/resp.ts'
import { type CopyEnd, useCopyEnds } from '../support/copy-ends.ts'
import { type Overrides, startProxy } from '../support/redis-proxy.ts'
import { runCopy } from '../support/run-copy.ts'

let source: CopyEnd
let target: CopyEnd
useCopyEnds((...ends) => ([source, target] = ends))

const refused = (): KeyError => new KeyError('NOPERM this user has no permissions')
const unknown = (): KeyError => new KeyError('ERR unknown command')
const infoWith = (...lines: string[]): Overrides => ({
  INFO: () => ['redis_version:7.0.0', 'redis_mode:standalone', 'role:master', ...lines].join('\r\n'),
  HPEXPIRETIME: unknown,
  FIELDTTL: unknown,
})
const copyFrom = async (overrides: Overrides, ...flags: string[]) =>
  runCopy(await startProxy(source.port, overrides), target.url, ...flags)
const warning = (text: string): unknown => expect.arrayContaining([expect.stringContaining(text)])

test.each<[string, Overrides]>([
  ['has no keyspace in INFO', infoWith()],
  ['counts 0 keys', { ...infoWith('db0:keys=0,expires=0'), DBSIZE: () => '0' }],
  ['refuses INFO and HELLO', { INFO: refused, HELLO: unknown, CLUSTER: unknown }],
])('all databases are copied from a source that %s', async (_, overrides) => {
  await Promise.all([0, 3, 15].map((number) => source.db(number, source.clusterPort).set('key', number)))
  const from = await startProxy(source.clusterPort, overrides)
  expect(await runCopy(from, target.url)).toMatchObject({ code: 0, copied: 3 })
  expect(await target.db(15).get('key')).toBe('15')
  expect(await runCopy(from, target.url, '--db', '0', '--db', '15')).toMatchObject({
    warnings: warning('database 3 of the source has keys'),
  })
})

test('a source with more databases than Quorate has is copied only with a mapping', async () => {
  await source.db(15).set('key', 'value')
  // The proxy has 32 databases, of which only database 20 has a key.
  const SELECT: Overrides['SELECT'] = ([number], forward) =>
    forward(['SELECT', Number(number) === 20 ? '15' : Number(number) < 32 ? '0' : '99'])
  const from = await startProxy(source.port, { ...infoWith(), SELECT })
  expect(await runCopy(from, target.url)).toMatchObject({
    code: 1,
    err: expect.stringContaining('--db 20:0'),
  })
  expect(await runCopy(from, target.url, '--db', '20:4')).toMatchObject({ code: 0, copied: 1 })
  expect(await target.db(4).get('key')).toBe('value')
})

test('a source that ignores SELECT is copied once, into database 0', async () => {
  await source.db(0).set('key', 'value')
  expect(await copyFrom({ ...infoWith(), SELECT: () => 'OK' })).toMatchObject({
    code: 0,
    databases: [{ from: 0, to: 0 }],
  })
})

test('a user without SELECT must name the database, unless INFO lists the databases', async () => {
  await source.db(0).set('key', 'value')
  expect(await copyFrom({ ...infoWith(), SELECT: refused })).toMatchObject({
    code: 1,
    err: expect.stringContaining('--db 0'),
  })
  expect(await copyFrom({ ...infoWith(), SELECT: refused }, '--db', '0')).toMatchObject({
    code: 0,
    identical: 1,
  })
  expect(await copyFrom({ ...infoWith('db0:keys=1'), SELECT: refused })).toMatchObject({
    code: 0,
    identical: 1,
  })
  expect(await copyFrom({ ...infoWith('db0:keys=1', 'db1:keys=1'), SELECT: refused })).toMatchObject({
    code: 1,
  })
})

test('a cluster whose INFO names no mode is copied from all its primaries', async () => {
  // The slots of these keys are 3300 and 15495.
  await Promise.all([source.db(1).set('b', 'first'), source.db(2).set('a', 'second')])
  const [first, second] = await Promise.all(
    ['1', '2'].map(async (number) => {
      const url = await startProxy(source.port, {
        ...infoWith(),
        PING: (_, forward) => forward(['SELECT', number]),
        SELECT: unknown,
      })
      return ['127.0.0.1', new URL(url).port]
    }),
  )
  const slots = [
    ['0', '8191', first ?? null],
    ['8192', '16383', second ?? null],
  ]
  expect(
    await copyFrom({ INFO: () => 'redis_version:7.0.0', HELLO: unknown, CLUSTER: () => slots }),
  ).toMatchObject({ code: 0, copied: 2 })
})

test('a copy that finds no key says so', async () => {
  expect(await runCopy(source.url, target.url)).toMatchObject({
    code: 0,
    warnings: warning('no key was found'),
  })
})

test('a target that counts 0 keys is searched for keys that the source lacks, and one that refuses SCAN gets a warning', async () => {
  await Promise.all([source.db(0).set('key', 'value'), target.db(0).set('ended', 'session')])
  const copyTo = async (overrides: Overrides) => runCopy(source.url, await startProxy(target.port, overrides))
  expect(await copyTo({ ...infoWith(), DBSIZE: () => '0' })).toMatchObject({ code: 0, onlyInTarget: 1 })
  expect(await copyTo({ SCAN: refused })).toMatchObject({
    code: 0,
    warnings: warning('may have keys that the source lacks'),
  })
})

test('a set whose members expire, as in Dragonfly, can never be copied', async () => {
  await Promise.all([source.db(0).sadd('tokens', 'other', 'token'), source.db(0).sadd('lasting', 'name')])
  const FIELDTTL: Overrides[string] = ([, member]) => (member === 'token' ? '60' : '-1')
  expect(await copyFrom({ ...infoWith(), FIELDTTL }, '--db', '0')).toMatchObject({ code: 1, unsupported: 1 })
  expect(await target.db(0).keys('*')).toEqual(['lasting'])
})

test.each([[[]], [['--check']]])(
  'with the flags %j, a target without the commands refuses only the hashes whose fields expire',
  async (flags) => {
    await Promise.all([source.db(0).hset('expiring', 'token', 1), source.db(0).hset('lasting', 'name', 1)])
    const HPEXPIRETIME: Overrides[string] = ([key]) => [key === 'expiring' ? '4000000000000' : '-1']
    const from = await startProxy(source.port, { ...infoWith('db0:keys=2,subexpiry=0'), HPEXPIRETIME })
    expect(
      await runCopy(from, await startProxy(target.port, infoWith()), '--db', '0', ...flags),
    ).toMatchObject({
      code: 1,
      copied: 1,
      unsupported: 1,
      refusals: [{ key: 'expiring', reason: expect.stringContaining('lacks HPEXPIREAT') }],
    })
    expect(await target.db(0).exists('expiring')).toBe(0)
  },
)

test('--check says what it cannot learn from the servers', async () => {
  await source.db(0, source.clusterPort).rpush('jobs', 'job')
  const from = await startProxy(source.clusterPort, {
    ...infoWith('cmdstat_get:calls=1'),
    FUNCTION: () => [['library_name', 'lib']],
  })
  const to = await startProxy(target.port, { ...infoWith(), COMMAND: refused })
  expect(await runCopy('--check', from, to, '--db', '0')).toMatchObject({
    code: 0,
    missingCommands: null,
    warnings: [
      'has functions',
      'whether it evicts',
      'memory was not checked',
      'no commands were checked',
    ].map((text): unknown => expect.stringContaining(text)),
  })
})

test('--check passes a cluster that was resharded, and a server that an earlier check has read', async () => {
  const names = ['migrate', 'restore-asking', 'asking', 'cluster|setslot', 'hpexpiretime', 'geoadd']
  const stats = infoWith(...names.map((name) => `cmdstat_${name}:calls=1`))
  expect(await copyFrom(stats, '--check', '--db', '0')).toMatchObject({
    missingCommands: [{ name: 'geoadd' }],
  })
})

test.each<[string, Overrides]>([
  ['a list that shrinks', { LRANGE: () => [] }],
  ['a string that goes', { GET: () => null }],
  ['a key that changes its type', { LLEN: () => new KeyError('WRONGTYPE Operation against a key') }],
  ['a stream that goes', { XINFO: () => new KeyError('ERR no such key') }],
])('%s while it is read fails a copy, but not a check', async (_, overrides) => {
  const redis = source.db(1)
  await Promise.all([
    redis.rpush('list', 'job'),
    redis.set('string', 'value'),
    redis.xadd('stream', '*', 'job', 1),
  ])
  expect(await copyFrom(overrides, '--db', '1', '--check')).toMatchObject({ code: 0, skipped: 0 })
  expect(await copyFrom(overrides, '--db', '1')).toMatchObject({ code: 1, skipped: 1 })
})

test.each<[string, string, RegExp]>([
  ['is loading its data', 'LOADING Redis is loading the dataset in memory', /LOADING.*has loaded its data/s],
  ['runs a long script', 'BUSY Redis is busy running a script', /SCRIPT KILL/],
  ['is a replica that serves nothing', 'MASTERDOWN Link with MASTER is down', /name the primary/],
  ['needs a password', 'NOAUTH Authentication required.', /--from-password-file/],
  ['has too many clients', 'ERR max number of clients reached', /max number of clients.*at the server/s],
])('the error for a source that %s names the way out', async (_, reply, text) => {
  const { code, err } = await copyFrom({ PING: () => new KeyError(reply) })
  expect([code, err]).toEqual([4, expect.stringMatching(text)])
  expect(err.includes('password')).toBe(reply.startsWith('NOAUTH'))
})

test('a server that cannot save is a source, but no target', async () => {
  await source.db(0).set('key', 'value')
  const failing = { PING: () => new KeyError('MISCONF Errors writing to the AOF file') }
  expect(await runCopy(source.url, await startProxy(target.port, failing))).toMatchObject({
    code: 1,
    err: expect.stringMatching(/refuses writes: MISCONF.*BGSAVE/s),
  })
  expect(await copyFrom(failing)).toMatchObject({ code: 0, copied: 1 })
})

test('a pending entry without a consumer is skipped with the way out, unless a consumer has the empty name', async () => {
  const redis = source.db(0)
  for (const [key, consumer] of [
    ['released', 'ada'],
    ['nameless', ''],
  ]) {
    await redis.xadd(key, '1-1', 'job', 'x')
    await redis.xgroup('CREATE', key, 'all', '0')
    await redis.xreadgroup('GROUP', 'all', consumer, 'STREAMS', key, '>')
  }
  const XPENDING: Overrides[string] = ([key], forward) =>
    key === 'released' ? [['1-1', '', '-1', '1']] : forward()
  const refusals = [{ key: 'released', reason: expect.stringMatching(/XNACK.*XAUTOCLAIM/) }]
  expect(await copyFrom({ XPENDING }, '--check')).toMatchObject({ code: 1, refusals })
  expect(await copyFrom({ XPENDING })).toMatchObject({ code: 1, copied: 1, identical: 1, refusals })
  expect(await target.db(0).keys('*')).toEqual(['nameless'])
})

test('members that are far larger than the estimate are read a few at a time', async () => {
  const redis = source.db(0)
  const elements = Array.from({ length: 60 }, (_, at) =>
    String(at).padEnd(at === 50 ? 1_000_000 : at > 29 ? 20_000 : 0),
  )
  await redis.rpush('list', ...elements)
  await Promise.all(elements.map((element) => redis.xadd('stream', '*', 'job', element)))
  const counts: number[] = []
  const result = await copyFrom({
    MEMORY: () => '60',
    LRANGE: async (_, forward) => {
      const reply = await forward()
      counts.push(textsOf(reply).length)
      return reply
    },
  })
  expect(result).toMatchObject({ code: 0, copied: 2, identical: 2 })
  expect(await target.db(0).lrange('list', 0, -1)).toEqual(elements)
  expect(await target.db(0).xrange('stream', '-', '+')).toEqual(await redis.xrange('stream', '-', '+'))
  expect(Math.min(...counts)).toBeLessThan(30)
})

test.each<[string, (redis: CopyEnd) => Promise<unknown>]>([
  ['a string', (end) => end.db(0).set('key', 'ours')],
  ['a short string with a deadline', (end) => end.db(0).set('key', 'ours', 'EX', 900)],
  ['a long string with a deadline', (end) => end.db(0).set('key', 'x'.repeat(200), 'EX', 900)],
  ['a hash', (end) => end.db(0).hset('key', 'field', 'ours')],
])('%s neither overwrites a key that has just appeared, nor becomes a lock', async (_, write) => {
  await write(source)
  const from = await startProxy(source.port, {
    TYPE: async (__, forward) => (await target.db(0).set('key', 'theirs'), forward()),
  })
  expect(await runCopy(from, target.url)).toMatchObject({ code: 1, copied: 0, existing: 1, different: 1 })
  expect([await target.db(0).get('key'), await target.db(0).ttl('key')]).toEqual(['theirs', -1])
  await target.db(0).del('key')
  // Only the cluster port tells locks from other keys, because the plain port pins them all.
  const to = `redis://127.0.0.1:${target.clusterPort}`
  expect(await runCopy(source.url, to)).toMatchObject({ code: 0, copied: 1 })
  const [{ status }] = await target.cache.status()
  expect(new Set(status.shards.map(({ pinnedBytes }) => pinnedBytes))).toEqual(new Set([0]))
})

test('a key that Quorate cannot hold is skipped, even if the target has its name', async () => {
  await Promise.all([source, target].map((end) => end.db(0).set('key', 'value')))
  expect(await copyFrom({ TYPE: () => 'ReJSON-RL' })).toMatchObject({ skipped: 1, existing: 0, different: 0 })
})

test('pending entries are copied from a server whose XPENDING takes no id as its end', async () => {
  const redis = source.db(0)
  await redis.xadd('stream', '1-1', 'job', 'x')
  await redis.xgroup('CREATE', 'stream', 'all', '0')
  await redis.xreadgroup('GROUP', 'all', 'ada', 'STREAMS', 'stream', '>')
  const XPENDING: Overrides[string] = (args, forward) => (args[3] === '+' ? forward() : [])
  expect(await copyFrom({ XPENDING })).toMatchObject({ code: 0, identical: 1 })
})

test("a copy between cluster ports warns that it changes the entries of Quorate's client", async () => {
  await source.cache.set('native', 1)
  const [from = '', to = ''] = [source, target].map(({ clusterPort }) => `redis://127.0.0.1:${clusterPort}`)
  expect(await runCopy(from, to)).toMatchObject({ code: 0, copied: 1, warnings: warning('quorate backup') })
})
