// Which invalidations a tracking connection gets, and their order with its replies (docs/correctness.md, rule 45).
import { pinnedDatabases, type RawClient } from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { createSharedState } from '../../src/server/shared-state.ts'
import { startTrackingNodes } from '../support/tracking-ports.ts'
import { testRuntime } from '../support/test-runtime.ts'
import { PushWriter } from '../../src/pubsub/pushes.ts'

const ADMIN = 'first-admin-token'

describe('at one node', async () => {
  const { cluster, open, track } = await startTrackingNodes(['n1'], 2)

  it.each([0, 3, 16])(
    'in database %i, each kind of change invalidates a key that was read, once',
    async (database) => {
      const [reader, writer] = [await track('', { database }), await open({ database })]
      const changes = [
        ['GET k', 'SET k 1'],
        ['TTL k', 'EXPIRE k 100'],
        ['TTL k', 'PERSIST k'],
        ['MGET k k', `EVAL "redis.call('incr', KEYS[1])" 1 k`],
        [`EVAL "return redis.call('get', KEYS[1])" 1 k`, 'SETRANGE k 2000000 x'],
        ['STRLEN k', 'SETBIT k 9000000 1'],
        ['EXISTS k', 'DEL k'],
        ['HGET k f', 'HSET k f 1'],
        ['HGETALL k', 'HSET k f 2'],
      ] as const
      for (const [read, write] of changes) {
        await reader.ask(read)
        await writer.ask(write)
        expect([write, await reader.heard()]).toEqual([write, '>k'])
      }
      await reader.ask('TYPE k')
      await writer.ask('FLUSHDB')
      // The flush of a database in one slot is a gap in the port's watch, which invalidates all keys.
      expect(await reader.heard()).toBe(database === 16 ? '>k >_' : '>k')
      await writer.ask('SET k 1 PX 1000')
      expect(await reader.heard()).toBe('')
      await reader.ask('GET k')
      expect(await reader.heard(3_000)).toBe('>k')
    },
  )

  it('an invalidation is written although the process stalls in every turn', async () => {
    let nowMs = 0
    const clock = { ...testRuntime.clock, monotonicMs: () => (nowMs += 5) }
    const pushWriter = new PushWriter({ ...testRuntime, clock, timers: cluster.time.timers })
    const [reader, writer] = [await track('', { pushWriter }), await open()]
    await reader.ask('GET stalled')
    await writer.ask('SET stalled 1')
    expect(await reader.heard()).toBe('>stalled')
  })

  it('a BCAST connection keeps its prefixes when it changes its token', async () => {
    const [reader, writer] = [await open(), await open()]
    await reader.ask('HELLO 3', 'CLIENT TRACKING ON BCAST PREFIX rotated', 'AUTH other', 'PING')
    await reader.heard()
    await writer.ask('SET rotated 1')
    expect(await reader.heard()).toBe('>rotated')
  })

  it.each([16_383, 16_384])('a key of %i bytes is tracked', async (length) => {
    const [reader, writer] = [await track(), await open()]
    const key = 'l'.repeat(length)
    expect(await reader.ask(`GET ${key}`)).toBe('_')
    await writer.ask(`SET ${key} 1`)
    expect(await reader.heard()).toBe(`>${key}`)
  })

  it('a transaction tracks its reads in the database that it selects', async () => {
    const [reader, writer] = [await track(), await open()]
    await reader.ask('MULTI', 'GET t1', 'SELECT 1', 'EXEC', 'MULTI', 'SELECT 2', 'GET t2', 'EXEC')
    await writer.ask('SET t2 x', 'SELECT 1', 'SET t1 x', 'SET t2 x', 'SELECT 2', 'SET t1 x')
    expect(await reader.heard()).toBe('')
    await writer.ask('SET t2 x', 'SELECT 0', 'SET t1 x')
    expect((await reader.heard()).split(' ').toSorted()).toEqual(['>t1', '>t2'])
  })

  it('an invalidation follows the reply of a read that was in flight during the change', async () => {
    const [reader, writer] = [await track(), await open()]
    const raw = reader.cache as unknown as RawClient
    const read = raw.readRaw.bind(raw)
    let release: (() => void) | undefined
    const delay = new Promise<void>((resolve) => void (release = resolve))
    vi.spyOn(raw, 'readRaw').mockImplementationOnce(
      async (keys) => (await Promise.all([read(keys), delay]))[0],
    )
    reader.send(['GET slow'])
    await cluster.run(50)
    await writer.ask('SET slow new')
    await cluster.run(50)
    release?.()
    expect(await reader.ask()).toBe('_ >slow')
  })

  it("the connection's own write invalidates directly after its reply, and never inside EXEC", async () => {
    const port = await track()
    expect(await port.ask('GET own', 'SET own 1', 'GET own')).toBe('_ +OK >own 1')
    expect(await port.heard()).toBe('')
    // STRLEN runs in the same program. Before a command of the port itself, the connection may yield for longer than an invalidation waits.
    expect(await port.ask('MULTI', 'INCR own', 'STRLEN {own}x', 'EXEC')).toBe(
      '+OK +QUEUED +QUEUED :2 :0 >own',
    )
    await port.ask('GET own')
    expect(await port.ask('FLUSHDB')).toBe('+OK >_')
  })

  it.each(['FLUSHDB', 'FLUSHALL'])(
    '%s sends only nulls to the other connections of its node, and none after its reply',
    async (flush) => {
      const shared = createSharedState()
      const [reader, writer] = [
        await track('', { ...shared, port: 'plain' }),
        await open({ ...shared, port: 'plain' }),
      ]
      await reader.ask('GET before')
      await writer.ask(flush)
      expect(await reader.ask()).toMatch(/^>_(?: >_)*$/)
      await reader.ask('GET after')
      expect(await reader.heard(1_000)).toBe('')
      await writer.ask('INCR after', 'APPEND after 1')
      expect(await reader.heard()).toBe('>after')
    },
  )

  it('a SET invalidates for the other connections of its node without the watch, and only once', async () => {
    const shared = createSharedState()
    const [reader, writer] = [await track('BCAST', shared), await open(shared)]
    // The feed uses the reader's client.
    const isReader = (host: string): boolean => host === reader.host
    cluster.hub.partition((from, to) => isReader(from) || isReader(to))
    await writer.ask('SET pooled x')
    expect(await reader.heard(10)).toBe('>pooled')
    cluster.heal()
    await writer.ask('MSET {p}1 x {p}2 x')
    expect(await reader.heard(1_500)).toBe('>{p}1 {p}2')
  })

  it('a blocked write does not hold back the invalidation of its key', async () => {
    const [reader, writer] = [await track(), await open()]
    await reader.ask('LLEN {b}to')
    reader.send(['BLMOVE {b}from {b}to LEFT LEFT 0'])
    await writer.ask('RPUSH {b}to x')
    await cluster.run(1_000)
    await vi.waitFor(() => expect(reader.writes.join('')).toContain('{b}to'))
    expect(reader.connection.report.underWay).toBe(1)
  })

  it.each(['', 'BCAST'])(
    "NOLOOP %s spares the connection's own SET, but not a concurrent one",
    async (mode) => {
      const [port, writer] = [await track(`NOLOOP ${mode}`), await open()]
      await port.ask('GET loop')
      expect([await port.ask('SET loop 1', 'INCR loop'), await port.heard()]).toEqual(['+OK :2', ''])
      writer.send(['SET loop theirs'])
      expect(`${await port.ask('SET loop mine')} ${await port.heard()}`.trim()).toMatch(
        /^(?:\+OK >loop|>loop \+OK)$/,
      )
    },
  )

  it("NOLOOP reports a change that arrives before the reply of the connection's own SET", async () => {
    const [port, writer] = [await track('NOLOOP'), await open()]
    await port.ask('GET late')
    const raw = port.cache as unknown as RawClient
    const write = raw.writeInOrder.bind(raw)
    let release: (() => void) | undefined
    const delay = new Promise<void>((resolve) => void (release = resolve))
    vi.spyOn(raw, 'writeInOrder').mockImplementationOnce(
      async (...args) => (await Promise.all([write(...args), delay]))[0],
    )
    port.send(['SET late mine'])
    await cluster.run(50)
    await writer.ask('SET late theirs')
    await cluster.run(50)
    release?.()
    expect(await port.heard()).toBe('+OK >late')
  })

  it('CLIENT CACHING applies to the next command or transaction of a pipeline', async () => {
    const [optIn, optOut, writer] = [await track('OPTIN'), await track('OPTOUT'), await open()]
    const reads = ['MULTI', 'PTTL {c}1', 'GET {c}2', 'EXEC', 'GET {c}3']
    await optIn.ask('CLIENT CACHING YES', ...reads)
    await optOut.ask('CLIENT CACHING NO', ...reads)
    await writer.ask('MSET {c}1 x {c}2 x {c}3 x')
    expect([await optIn.heard(), await optOut.heard()]).toEqual(['>{c}1 >{c}2', '>{c}3'])
  })

  it('a CLIENT CACHING in a transaction does not apply to the command after it', async () => {
    const [reader, writer] = [await track('OPTOUT'), await open()]
    await reader.ask('MULTI', 'CLIENT CACHING NO', 'EXEC', 'GET later')
    await writer.ask('SET later x')
    expect(await reader.heard()).toBe('>later')
  })

  it('BCAST reports the keys of its prefixes, in the databases that the client can select', async () => {
    const [all, plain] = [await track('BCAST PREFIX p:'), await track('BCAST PREFIX p:', { port: 'plain' })]
    const writer = await open()
    await writer.ask('SET p:1 x', 'SET q:1 x')
    expect([await all.heard(), await plain.heard()]).toEqual(['>p:1', ''])
    await (await open({ port: 'plain' })).ask('MSET p:2 x p:3 x')
    expect([await all.heard(), await plain.heard()]).toEqual(['', '>p:2 p:3'])
  })

  it('a key that spells out the prefix of another database is invalidated at once', async () => {
    const key = Buffer.from(pinnedDatabases[0]?.prefix ?? []).toString()
    expect(await (await track()).ask(`GET "${key.replaceAll('\0', String.raw`\x00`)}x"`)).toBe(`_ >${key}x`)
  })

  it('a transaction that turns tracking on is followed by the invalidation of all keys', async () => {
    const port = await open()
    await port.ask('HELLO 3')
    expect(await port.ask('MULTI', 'CLIENT TRACKING ON', 'GET none', 'EXEC')).toMatch(/\+OK _ >_$/)
  })

  it('a full table invalidates its oldest key', async () => {
    const shared = createSharedState()
    shared.nodeTracking.limitKeys(2)
    const port = await track('', shared)
    await port.ask('GET f1', 'GET f2')
    expect(await port.ask('GET f3')).toBe('>f1 _')
  })

  it.each(['RESET', 'CLIENT TRACKING OFF', 'QUIT'])(
    'after %s, the table is empty and the watch ends',
    async (command) => {
      const shared = createSharedState()
      const { cache } = await open()
      const watchKeys = vi.spyOn(cache as unknown as RawClient, 'watchKeys')
      const port = await track('', { ...shared, cache })
      await port.ask('GET e')
      expect(shared.nodeTracking.stats).toEqual({ clients: 1, keys: 1, items: 1, prefixes: 0 })
      expect(port.connection.listed.tracking).toEqual({ flags: 't', redirect: 0 })
      await port.ask(command)
      await cluster.until('the watch ends', () => watchKeys.mock.results[0]?.value.isConnected === false)
      expect(shared.nodeTracking.stats).toEqual({ clients: 0, keys: 0, items: 0, prefixes: 0 })
    },
  )
})

it('a token hears only of the keys that it may read, and of none after it is revoked', async () => {
  const { cluster, open, track } = await startTrackingNodes(['n1'], 1, { tokens: { admin: ADMIN } })
  const { admin } = (await open({ token: ADMIN })).cache
  const rights = ['read', 'write'] as const
  const writer = await open({ token: await cluster.wait(admin.createToken('all', { rights })) })
  const token = await cluster.wait(admin.createToken('web', { rights, prefixes: ['web:', 'web:a', 'x'] }))
  const readablePrefixes = () => cluster.machine('n1').node?.readablePrefixes(token) ?? []
  const [all, reader] = [
    await track('BCAST', { token, readablePrefixes }),
    await track('', { token, readablePrefixes }),
  ]
  expect(await reader.ask('GET secret')).toMatch(/^-NOPERM [^>]*$/)
  await writer.ask('SET secret 1', 'SET web:a 1')
  expect([await all.heard(), await reader.heard()]).toEqual(['>web:a', ''])
  await cluster.wait(admin.revokeToken('web'))
  await writer.ask('SET web:a 2')
  expect(await all.heard(1_000)).toBe('>_')
})

it("a token does not hear of the keys that another token's connections track at its node", async () => {
  const { cluster, open } = await startTrackingNodes(['n1'], 1, { tokens: { admin: ADMIN } })
  const { admin } = (await open({ token: ADMIN })).cache
  const shared = createSharedState()
  const trackWith = async (prefix: string) => {
    const token = await cluster.wait(
      admin.createToken(prefix, { rights: ['read', 'write'], prefixes: [prefix] }),
    )
    const port = await open({ ...shared, token, readablePrefixes: () => [Buffer.from(prefix)] })
    await port.ask(`HELLO 3 AUTH default ${token}`, 'CLIENT TRACKING ON BCAST')
    return port
  }
  const [web, shop] = [await trackWith('web'), await trackWith('shop')]
  expect(await shop.ask('SET shop1 x')).toBe('+OK >shop1')
  expect(await web.heard()).toBe('')
})

describe('under faults', () => {
  it('a change by the next leader invalidates only its key', async () => {
    const { cluster, open, track } = await startTrackingNodes(['n1', 'n2', 'n3'])
    const [reader, writer] = [await track(), await open()]
    await reader.ask('GET a', 'GET b')
    cluster.leader()?.crash({ powerLoss: false })
    await cluster.served()
    await writer.ask('SET a 1')
    expect(await reader.heard(3_000)).toBe('>a')
  })

  it('changes are reported while slots move to a new shard, and afterwards', async () => {
    const { cluster, open, track } = await startTrackingNodes(['n1'])
    const [reader, writer] = [await track(), await open()]
    const keys = Array.from({ length: 8 }, (_, at) => `key${at}`)
    await reader.ask(...keys.map((key) => `GET ${key}`))
    await cluster.wait(writer.cache.admin.apply({ shards: { do: 'add' } }))
    await writer.ask(...keys.slice(0, 4).map((key) => `SET ${key} 1`))
    await cluster.wait(writer.cache.admin.settled(), 120_000)
    await writer.ask(...keys.slice(4).map((key) => `SET ${key} 1`))
    expect((await reader.heard(3_000)).split(' ').toSorted()).toEqual(keys.map((key) => `>${key}`))
  })

  it('a node that cannot reach the leader invalidates all keys, and again for BCAST', async () => {
    const { cluster, track } = await startTrackingNodes(['n1'])
    const [reader, all] = [await track(), await track('BCAST')]
    await reader.ask('GET a')
    cluster.hub.partition(() => true)
    expect(await reader.heard(8_000)).toBe('>a >_')
    expect(await all.heard()).toMatch(/^>_( >_)+$/)
  })

  it('a watch that begins late invalidates all keys that were read before', async () => {
    const { cluster, open, track } = await startTrackingNodes(['n1'])
    const { cache } = await open()
    const raw = cache as unknown as RawClient
    const watch = raw.watchKeys(Buffer.from('none'))
    let begin: (() => void) | undefined
    const ready = new Promise<void>((resolve) => void (begin = resolve))
    vi.spyOn(watch, 'ready', 'get').mockReturnValue(ready)
    vi.spyOn(raw, 'watchKeys').mockReturnValue(watch)
    const reader = await track('', { cache })
    expect(await reader.ask('GET a')).toBe('_')
    begin?.()
    await cluster.run(10)
    expect(await reader.heard(10)).toBe('>a >_')
  })

  it('a gap in the watch invalidates all keys', async () => {
    const { cluster, open, track } = await startTrackingNodes(['n1'])
    const { cache } = await open()
    const watchKeys = vi.spyOn(cache as unknown as RawClient, 'watchKeys')
    const reader = await track('', { cache })
    await reader.ask('GET a')
    // A stream calls this method when its leader no longer has the changes since its position.
    watchKeys.mock.results[0]?.value.lost()
    await cluster.run(100)
    expect(await reader.heard()).toBe('>a >_')
  })
})
