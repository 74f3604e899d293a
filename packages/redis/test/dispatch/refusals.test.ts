// A refusal concerns only its own command, although many commands share a batch.
import { storedKey } from '@quorate/redis-commands'
import assert from 'node:assert/strict'
import type { Cache } from '@quorate/client'
import { describe, expect, it, vi } from 'vitest'
import { requestOf } from '../../src/dispatch/execute-command.ts'
import { ClientPool } from '../../src/state/client-pool.ts'
import { delayCalls } from '../support/delayed-calls.ts'
import { startNodes } from '../support/node-ports.ts'
import { testRuntime } from '../support/test-runtime.ts'

type Open = Awaited<ReturnType<typeof startNodes>>['open']

/** Sends each pipeline on a connection of its own, all in one turn. Resolves with the replies, and with only the code of an error. */
async function together(
  open: Open,
  cache: Cache,
  database: number,
  pipelines: readonly (readonly string[])[],
): Promise<string[]> {
  const ports = []
  for (const lines of pipelines) ports.push({ lines, ...(await open({ cache, database })) })
  for (const { send, lines } of ports) send(lines)
  const replies: string[] = []
  for (const { answers } of ports)
    replies.push((await answers()).map((line) => line.replace(/^(-\w+) .*/, '$1')).join(' '))
  return replies
}

describe('with tokens', async () => {
  const { cluster, open } = await startNodes(['n1'], 1, { tokens: { admin: 'first-admin-token' } })

  it.each([0, 16])("in database %i, only the commands outside a token's prefix fail", async (database) => {
    const { admin } = (await open({ token: 'first-admin-token' })).cache
    const token = await cluster.wait(
      admin.createToken(`web${database}`, { rights: ['read', 'write'], prefixes: ['web:'] }),
    )
    const { cache } = await open({ token })
    const writes = [
      ['SET web:a 1'],
      ['SET other 1'],
      ['HSET web:h f 1'],
      ['HSET other f 1'],
      ['SADD web:s a'],
    ]
    expect(await together(open, cache, database, writes)).toEqual(['+OK', '-NOPERM', ':1', '-NOPERM', ':1'])
    const reads = [
      ['GET web:a'],
      ['GET other'],
      ['HGET web:h f'],
      ['HGET other f'],
      ['GET web:a', 'GET other', 'GET web:a'],
    ]
    expect(await together(open, cache, database, reads)).toEqual([
      '1',
      '-NOPERM',
      '1',
      '-NOPERM',
      '1 -NOPERM 1',
    ])
    const mixed = ['INCR web:a', 'MULTI', 'INCR other', 'EXEC', 'INCR other', 'MULTI', 'INCR web:a', 'EXEC']
    expect(await together(open, cache, database, [mixed])).toEqual([
      expect.stringMatching(/^:2 \+OK \+QUEUED (\*1 )?-NOPERM -NOPERM \+OK \+QUEUED \*1 :3$/),
    ])
  })

  it.each([0, 16])(
    'in database %i, a read-only token gets its reads before a refused transaction',
    async (database) => {
      const { admin } = (await open({ token: 'first-admin-token' })).cache
      const token = await cluster.wait(admin.createToken(`reader${database}`, { rights: ['read'] }))
      const { cache } = await open({ token })
      const read = ['MULTI', 'GET {k}a', 'EXEC']
      const lines = [...read, 'MGET {k}a {k}b', 'MULTI', 'SET {k}a 1', 'EXEC', ...read]
      expect(await together(open, cache, database, [lines])).toEqual([
        '+OK +QUEUED *1 $-1 *2 $-1 $-1 +OK +QUEUED -NOPERM +OK +QUEUED *1 $-1',
      ])
    },
  )

  it("in a pipeline on one hash tag, only the writes outside a token's prefix fail", async () => {
    const { admin } = (await open({ token: 'first-admin-token' })).cache
    const token = await cluster.wait(
      admin.createToken('tagged', { rights: ['read', 'write'], prefixes: ['web:'] }),
    )
    const { cache } = await open({ token })
    const sets = ['SET web:{t}a 1', 'SET other:{t} 1', 'SET web:{t}b 1']
    expect(await together(open, cache, 0, [sets])).toEqual(['+OK -NOPERM +OK'])
    const deletions = ['DEL web:{t}a', 'DEL other:{t}', 'DEL web:{t}b']
    expect(await together(open, cache, 0, [deletions])).toEqual([':1 -NOPERM :1'])
  })

  it('a write-only token sets a key with NX, but gets no old value', async () => {
    const { admin } = (await open({ token: 'first-admin-token' })).cache
    const token = await cluster.wait(admin.createToken('writer', { rights: ['write'] }))
    const { cache } = await open({ token })
    const lines = ['SET lock me NX PX 9000', 'SETNX lock you', 'SET lock you NX GET', 'MSETNX lock you']
    expect(await together(open, cache, 0, [lines])).toEqual(['+OK :0 -NOPERM :0'])
  })

  it.each([
    ['read', '-NOPERM $-1 -NOPERM $-1'],
    ['write', '+OK -NOPERM +OK -NOPERM'],
  ] as const)(
    'a token that may only %s gets just that from SETs and GETs of one key',
    async (right, replies) => {
      const { admin } = (await open({ token: 'first-admin-token' })).cache
      const { cache } = await open({
        token: await cluster.wait(admin.createToken(right, { rights: [right] })),
      })
      const lines = [1, 2].flatMap((value) => [`SET ${right} ${value}`, `GET ${right}`])
      expect(await together(open, cache, 0, [lines])).toEqual([replies])
    },
  )

  it('a connection that changes its token has the rights of the new one', async () => {
    const { admin } = (await open({ token: 'first-admin-token' })).cache
    const caches = new Map<string | null, Cache>()
    for (const name of ['one', 'two']) {
      const token = await cluster.wait(admin.createToken(name, { rights: ['write'], prefixes: [name] }))
      caches.set(name, (await open({ token })).cache)
    }
    const clientPool = new ClientPool(
      testRuntime.timers,
      async (name) => caches.get(name) ?? assert.fail('no such token'),
    )
    const { ask } = await open({ clientPool, token: 'first-admin-token' })
    const replies = await ask(...['one', 'two'].flatMap((name) => [`AUTH ${name}`, 'SET one 1', 'SET two 1']))
    expect(replies.map((line) => line.split(' ')[0]).join(' ')).toBe('+OK +OK -NOPERM +OK -NOPERM +OK')
  })
})

it('a full database refuses only the commands and transactions that add data', async () => {
  const { open } = await startNodes(['n1'], 1, { maxBytes: 200_000 })
  const { cache, ask } = await open({ port: 'plain' })
  await ask(`SET filler ${'x'.repeat(60_000)}`, 'RPUSH q a b c d')
  const large = `SET large ${'x'.repeat(50_000)}`
  const pipelines = [['LPOP q'], [large], ['SET small 1'], ['INCR n', large, 'INCR n']]
  expect(await together(open, cache, 16, pipelines)).toEqual(['a', '-OOM', '+OK', ':1 -OOM :2'])
  const transactions = [['LPOP q'], [large, 'INCR n'], ['LPOP q']].flatMap((lines) => [
    'MULTI',
    ...lines,
    'EXEC',
  ])
  expect(await together(open, cache, 16, [transactions])).toEqual([
    '+OK +QUEUED *1 b +OK +QUEUED +QUEUED -OOM +OK +QUEUED *1 c',
  ])
})

it.each([
  [
    'is too large for an ordinary program',
    `EVAL "redis.call('KEYS','none') return redis.call('RPUSH',KEYS[1],2)" 1 log`,
  ],
  ['has a script that the leader lacks', `EVAL "local unseen return redis.call('RPUSH',KEYS[1],2)" 1 log`],
])('a transaction that %s is sent again before the later ones of its connection', async (_, script) => {
  const { open } = await startNodes(['n1'])
  const { ask } = await open({ port: 'plain' })
  await ask(
    ...['RPUSH log 1', script, 'RPUSH log 3'].flatMap((line) => ['MULTI', line, 'EXEC']),
    'RPUSH log 4',
  )
  expect(await ask('LRANGE log 0 -1')).toEqual(['*4', '1', '2', '3', '4'])
})

it.each([0, 16])(
  'in database %i, a full disk refuses a transaction, but not the reads and deletions around it',
  async (database) => {
    const { cluster, open } = await startNodes(['n1'])
    const { cache, ask } = await open({ database })
    await ask('SET {k}a 1', 'SET {k}b 2', 'HSET {k}h f 3')
    await cluster.fill(cluster.machine('n1').disk)
    await cluster.run(2_000)
    const write = ['MULTI', 'APPEND {k}a a-longer-string', 'EXEC']
    const pipelines = [
      ['MULTI', 'GET {k}a', 'EXEC', ...write, 'MGET {k}a {k}h', ...write, 'MULTI', 'DEL {k}b', 'EXEC'],
      ['HDEL {k}h f'],
      ['HSET {k}other f 1'],
    ]
    expect(await together(open, cache, database, pipelines)).toEqual([
      '+OK +QUEUED *1 1 +OK +QUEUED -ERR *2 1 $-1 +OK +QUEUED -ERR +OK +QUEUED *1 :1',
      ':1',
      '-ERR',
    ])
  },
)

it("a key that is too long fails no other connection's command", async () => {
  const { open } = await startNodes(['n1'])
  const { cache } = await open()
  const long = 'k'.repeat(16_385)
  const pipelines = [
    [`BLPOP ${long} 0`],
    ['HGET h f'],
    [`SET ${long} 1`],
    ['SET a 1'],
    [`GET ${long}`],
    ['GET b'],
  ]
  expect(await together(open, cache, 16, pipelines)).toEqual(['-ERR', '$-1', '-ERR', '+OK', '-ERR', '$-1'])
})

it('additions of several connections to one collection each succeed or fail alone', async () => {
  const { open } = await startNodes(['n1'], 1, { maxBytes: 20_000 })
  const { cache, ask } = await open({ port: 'plain' })
  await ask(`SET filler ${'x'.repeat(8_500)}`, 'RPUSH q first')
  const pipelines = [['RPUSH q a'], ['RPUSH q b c'], ['SADD q d'], ['LTRIM q 0 -1']]
  expect(await together(open, cache, 16, pipelines)).toEqual([':2', ':4', '-WRONGTYPE', '+OK'])
  const withLarge = [['RPUSH q e'], [`RPUSH q ${'x'.repeat(2_000)}`], ['RPUSH q f']]
  expect(await together(open, cache, 16, withLarge)).toEqual([':5', '-OOM', ':6'])
})

it("near a quota, one connection's deletion makes no room for another's earlier write", async () => {
  const { open } = await startNodes(['n1'], 1, { maxBytes: 20_000 })
  const { cache, ask } = await open({ port: 'plain' })
  await ask(`SET filler ${'x'.repeat(8_500)}`)
  const pipelines = [[`RPUSH q ${'x'.repeat(2_000)}`], ['LPOP r'], ['LTRIM q 1 0']]
  expect(await together(open, cache, 16, pipelines)).toEqual(['-OOM', '$-1', '+OK'])
})

it('additions of connections with different tokens keep their rights', async () => {
  const { cluster, open } = await startNodes(['n1'], 1, { tokens: { admin: 'first-admin-token' } })
  const { admin } = (await open({ token: 'first-admin-token' })).cache
  const openWith = async (...rights: ('read' | 'write')[]) =>
    open({ token: await cluster.wait(admin.createToken(rights.join('-'), { rights })) })
  const [writer, reader] = [await openWith('read', 'write'), await openWith('read')]
  for (const { ask } of [writer, reader]) await ask('LLEN q')
  for (const { send } of [writer, reader]) send(['RPUSH q a'])
  expect([await writer.answers(), await reader.answers()]).toEqual([
    [':1'],
    [expect.stringMatching(/^-NOPERM/)],
  ])
})

it('a native SET in a pinned database evicts nothing from a full shard', async () => {
  const { cluster, open } = await startNodes(['n1'], 1, { maxBytes: 100_000 })
  const { cache, ask } = await open()
  const keys = Array.from({ length: 8 }, (_, at) => `k${at}`)
  for (const key of keys) await ask(`SET ${key} ${'x'.repeat(10_500)}`)
  const { definition, args } = requestOf(['SET', 'k', 'x'.repeat(47_000)].map((word) => Buffer.from(word)))
  const write = { key: storedKey(16, Buffer.from('k')), command: definition.native(args, Date.now, true) }
  expect(await cluster.wait(cache.writeInOrder([write], true))).toMatchObject([{ type: 'written' }])
  await cluster.run(1_000)
  expect(await ask(...keys.map((key) => `EXISTS ${key}`))).toEqual(keys.map(() => ':1'))
})

it('an MSETNX of one key needs a program only if the key exists, and later writes are applied once', async () => {
  const { open } = await startNodes(['n1'])
  const { cache, ask } = await open()
  const runProgram = vi.spyOn(cache, 'runProgram')
  expect(await ask('MSETNX k 5')).toEqual([':1'])
  expect(runProgram).not.toHaveBeenCalled()
  expect(await ask('MSETNX k 9', 'INCR k', 'MSETNX k 9', 'GET k')).toEqual([':0', ':6', ':0', '6'])
  expect(await ask('MSETNX k 9', 'MSETNX {k}a 1', 'MSETNX {k}a 2', 'GET {k}a')).toEqual([
    ':0',
    ':1',
    ':0',
    '1',
  ])
})

it('a native MSETNX keeps its order among the writes of its slot', async () => {
  const { cluster, open } = await startNodes(['n1'])
  const { cache, ask } = await open()
  // The first call is slow, so a command that did not wait for it would overtake it.
  const delays = [50]
  delayCalls(cache, cluster.time.timers, () => delays.shift() ?? 0)
  expect(await ask('MSETNX {k}a 1', 'MSETNX {k}b 2', 'SET {k}c 3')).toEqual([':1', ':1', '+OK'])
  const entries = await cluster.wait(Promise.all(['{k}a', '{k}b', '{k}c'].map((key) => cache.getEntry(key))))
  const versions = entries.map((entry) => entry?.version ?? assert.fail('a key is missing'))
  expect(versions).toEqual(versions.toSorted((one, other) => one - other))
})
