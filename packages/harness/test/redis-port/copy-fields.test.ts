// `quorate copy` with hashes whose fields expire.
import { expect, test } from 'vitest'
import { KeyError, listOf } from '../../../cli/src/copy/resp.ts'
import { type CopyEnd, useCopyEnds } from '../support/copy-ends.ts'
import { type Overrides, startProxy } from '../support/redis-proxy.ts'
import { runCopy } from '../support/run-copy.ts'

let source: CopyEnd
let target: CopyEnd
useCopyEnds((...ends) => ([source, target] = ends))

const LATER = Date.now() + 3_600_000
const copyFrom = (url: string, ...flags: string[]) => runCopy(`${url}/0`, `${target.url}/0`, ...flags)
const expire = (end: CopyEnd, key: string, field: string, deadline = LATER): Promise<unknown> =>
  end.db(0).call('HPEXPIREAT', key, deadline, 'FIELDS', 1, field)
const deadlinesOf = (key: string, ...fields: string[]): Promise<unknown> =>
  target.db(0).call('HPEXPIRETIME', key, 'FIELDS', fields.length, ...fields)
/** Matches a time within half a second. */
const near = (time: number): unknown => expect.closeTo(time, -3)
const manyFields = Array.from({ length: 1_500 }, (_, at) => [`f${at}`, at]).flat()

test('a copy keeps the deadlines of fields, and that of their key', async () => {
  await Promise.all([
    source.db(0).hset('small', 'f0', 1, 'f1', 1, 'f2', 1),
    source.db(0).hset('large', ...manyFields),
  ])
  for (const key of ['small', 'large'])
    await Promise.all([expire(source, key, 'f0'), expire(source, key, 'f1', LATER + 9_000)])
  await source.db(0).pexpireat('small', LATER + 5_000)
  expect(await copyFrom(source.url)).toMatchObject({ code: 0, copied: 2, identical: 2 })
  for (const key of ['small', 'large'])
    expect(await deadlinesOf(key, 'f0', 'f1', 'f2')).toEqual([near(LATER), near(LATER + 9_000), -1])
  expect([await target.db(0).pexpiretime('small'), await target.db(0).pttl('large')]).toEqual([
    near(LATER + 5_000),
    -1,
  ])
})

test('a deadline or a field that only one side has is a difference, which a mirror corrects', async () => {
  const keys = ['ours', 'theirs', 'other', 'further']
  await Promise.all([source, target].flatMap((end) => keys.map((key) => end.db(0).hset(key, 'f', 1))))
  await Promise.all([
    ...['ours', 'other', 'further'].map((key) => expire(source, key, 'f')),
    ...['theirs', 'further'].map((key) => expire(target, key, 'f')),
    expire(target, 'other', 'f', LATER + 9_000),
    target.db(0).hset('further', 'g', 1),
  ])
  expect(await copyFrom(source.url)).toMatchObject({ code: 1, different: 4 })
  expect(await copyFrom(source.url, '--mirror')).toMatchObject({ code: 0, copied: 4 })
  expect([await deadlinesOf('theirs', 'f'), await deadlinesOf('further', 'f', 'g')]).toEqual([
    [-1],
    [near(LATER), -2],
  ])
})

test('fields that expire during the copy are no change and no difference, also if they are the last', async () => {
  const redis = source.db(0)
  await Promise.all([
    redis.hset('large', ...manyFields),
    redis.hset('small', 'f0', 1, 'f1', 1),
    redis.hset('last', 'f0', 1),
  ])
  // Redis counts a field until it has removed it. The field f0 expires just after it was listed.
  const from = await startProxy(source.port, {
    HLEN: async (_, forward) => String(Number(await forward()) + 1),
    HPEXPIRETIME: async (args, forward) =>
      listOf(await forward()).map((time, at) => (args[3 + at] === 'f0' ? '1000' : time)),
  })
  expect(await copyFrom(from)).toMatchObject({ code: 0, identical: 3 })
  expect(await Promise.all(['large', 'small', 'last'].map((key) => target.db(0).hlen(key)))).toEqual([
    1_499, 1, 0,
  ])
})

test('a hash whose last field expires while it is written still replaces the old one', async () => {
  await Promise.all([source.db(0).hset('key', 'new', 1), target.db(0).hset('key', 'old', 1)])
  const from = await startProxy(source.port, { HPEXPIRETIME: () => ['1000'] })
  expect(await copyFrom(from, '--replace')).toMatchObject({ code: 0, refusals: [] })
  expect(await target.db(0).exists('key')).toBe(0)
})

test.each([2, 3_000])(
  'a hash that Redis keeps with only expired fields replaces the old one too, with %i words',
  async (words) => {
    await Promise.all([
      source.db(0).hset('key', ...manyFields.slice(0, words)),
      target.db(0).hset('key', 'old', 1),
    ])
    const from = await startProxy(source.port, { HSCAN: () => ['0', []] })
    expect(await copyFrom(from, '--replace')).toMatchObject({ code: 0, refusals: [] })
    expect(await target.db(0).exists('key')).toBe(0)
  },
)

test('keys and fields keep their times to live if the source has a wrong clock, and does not tell it', async () => {
  await source.db(0).hset('key', 'f', 1)
  await Promise.all([expire(source, 'key', 'f'), source.db(0).set('plain', 1, 'PXAT', LATER)])
  const from = await startProxy(source.port, {
    TIME: () => new KeyError('NOPERM'),
    PEXPIRETIME: async (_, forward) => ((await forward()) === '-1' ? '-1' : '1000'),
    HPEXPIRETIME: () => ['1000'],
  })
  expect(await copyFrom(from)).toMatchObject({ code: 0, copied: 2, identical: 2 })
  expect([await target.db(0).pexpiretime('plain'), await deadlinesOf('key', 'f')]).toEqual([
    near(LATER),
    [near(LATER)],
  ])
})

test('a field that expires just after it was listed differs from one that stays in the target', async () => {
  await Promise.all([source, target].map((end) => end.db(0).hset('key', 'f0', 1, 'f1', 1)))
  const from = await startProxy(source.port, {
    HSCAN: async (_, forward) => {
      const page = await forward()
      await expire(source, 'key', 'f0', 1)
      return page
    },
  })
  expect(await copyFrom(from)).toMatchObject({ code: 1, different: 1 })
})

test('a large hash is read again if its only expiring field goes before its page', async () => {
  await source.db(0).hset('large', ...manyFields)
  const from = await startProxy(source.port, {
    HSCAN: async (_, forward) => (await expire(source, 'large', 'f0', 1), forward()),
  })
  expect(await copyFrom(from)).toMatchObject({ code: 0, copied: 1, identical: 1 })
})

test('a hash is written again if its temporary key goes with the fields that it has so far', async () => {
  await source.db(0).hset('key', ...['a', 'b', 'c'].flatMap((field) => [field, field.repeat(200_000)]))
  let transactions = 0
  const to = await startProxy(target.port, {
    EXEC: async (_, forward) => {
      const reply = await forward()
      if ((transactions += 1) === 1) await target.db(0).flushdb()
      return reply
    },
  })
  expect(await runCopy(`${source.url}/0`, `${to}/0`)).toMatchObject({ code: 0, copied: 1, identical: 1 })
})

test('a target whose upgrade is not finalized gives its advice, and the key can be copied later', async () => {
  await source.db(0).hset('key', 'f', 1)
  await expire(source, 'key', 'f')
  const to = await startProxy(target.port, {
    HPEXPIRETIME: () => new KeyError("ERR unknown command 'hpexpiretime': run: quorate finalize-upgrade"),
  })
  const refusals = [{ reason: expect.stringContaining('run: quorate finalize-upgrade') }]
  expect(await runCopy(`${source.url}/0`, `${to}/0`)).toMatchObject({ skipped: 1, unsupported: 0, refusals })
})

test('a source that has FIELDTTL instead, as Dragonfly does, gives its fields their deadlines too', async () => {
  await source.db(0).hset('key', 'token', 1, 'name', 1)
  const overrides: Overrides = {
    INFO: () => 'redis_version:7.0.0\r\nredis_mode:standalone\r\nrole:master',
    HPEXPIRETIME: () => new KeyError('ERR unknown command'),
    TIME: () => new KeyError('NOPERM'),
    FIELDTTL: ([, field]) => (field === 'token' ? String(Math.round((LATER - Date.now()) / 1_000)) : '-1'),
  }
  expect(await copyFrom(await startProxy(source.port, overrides))).toMatchObject({ code: 0, identical: 1 })
  expect(await deadlinesOf('key', 'token', 'name')).toEqual([expect.closeTo(LATER, -3.5), -1])
})
