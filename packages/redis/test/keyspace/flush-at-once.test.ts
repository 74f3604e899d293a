// The flush of a one-slot database as one log entry, on real nodes, beside each feature that it must agree with (docs/internals/flush.md).
import { connect } from '@quorate/client'
import {
  decodeProgramReply,
  encodeProgram,
  flushAtOnce,
  keyspaceEvents,
  OK,
  pinnedDatabases,
} from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { NodeOptions } from '../../../node/src/index.ts'
import { FlushCollector } from '../../../node/src/shard/flush-collector.ts'
import { clientAddress } from '../../../node/test/support/machine.ts'
import { type NodePort, type NodePortOptions, startNodes } from '../support/node-ports.ts'
import { startTrackingNodes } from '../support/tracking-ports.ts'

vi.setConfig({ testTimeout: 30_000 })

const [database] = pinnedDatabases
const PREFIX = Buffer.from(database.prefix).toString()
const THREE = ['n1', 'n2', 'n3']
const ADMIN = 'first-admin-token'
const value = (length: number): string => 'x'.repeat(length)
const many = (count: number, make: (at: number) => string): string[] =>
  Array.from({ length: count }, (_, at) => make(at))

/** Keeps all flushed entries in their shard, as they are while a large database is being freed. Returns the function that ends this. */
function holdCollector(): () => void {
  const spy = vi.spyOn(FlushCollector.prototype, 'maybeStart').mockReturnValue()
  onTestFinished(() => spy.mockRestore())
  return () => spy.mockRestore()
}

async function start(names = ['n1'], options: Partial<NodeOptions> = {}, shards = 1) {
  const { cluster, open: openPort } = await startNodes(names, shards, options)
  const open = (portOptions: NodePortOptions = {}): Promise<NodePort> =>
    openPort({ database: 16, ...portOptions })
  const openNative = async (clientOptions = {}) => {
    const { time, hub } = cluster
    const runtime = {
      clock: time.clock,
      timers: time.timers,
      random: createSeededRandom(7),
      network: hub.networkFor('client-native'),
    }
    return cluster.wait(connect(names.map(clientAddress), { runtime, ...clientOptions }))
  }
  const shard = () => cluster.leader().shard(1)
  const change = async (changed: object): Promise<void> => {
    const { node } = await cluster.served(0)
    expect(await cluster.wait(node.operate({ do: 'change', change: changed }))).toEqual(
      expect.objectContaining({ ok: true }),
    )
  }
  return { cluster, open, openNative, shard, change }
}

/** Runs the commands as one program, as EXEC does. */
async function transaction(
  { cache }: NodePort,
  commands: readonly string[],
  isLarge = false,
): Promise<unknown> {
  const body = encodeProgram({
    isTransaction: true,
    commands: commands.map((command) => ({
      database: 16,
      argv: command.split(' ').map((word) => Buffer.from(word)),
    })),
  })
  const { status, reply } = await cache.runProgram({ key: database.prefix, body, isReadOnly: false, isLarge })
  if (status !== 'replied') return status
  const decoded = decodeProgramReply(reply)
  const shown = (one: unknown): unknown =>
    Array.isArray(one) ? one.map(shown) : one instanceof Uint8Array ? String(one) : one
  return decoded.type === 'ran' ? shown(decoded.replies) : decoded.error.text
}

describe('the entries', () => {
  it('are gone after one log entry, a write straight after it stays, and every replica frees them later', async () => {
    const { cluster, open, shard } = await start(THREE)
    const { ask } = await open()
    await ask(...many(5, (part) => `MSET ${many(500, (at) => `k${part}-${at} v`).join(' ')}`))
    await ask(`RPUSH list ${many(100, () => value(200)).join(' ')}`, 'SELECT 1', 'SET k0-0 other', 'SELECT 0')
    const spread = await open({ database: 0 })
    await spread.ask('SET {16}own 1')
    const release = holdCollector()
    const { lastIndex } = shard()
    expect(await ask('FLUSHDB')).toEqual(['+OK'])
    expect(shard().lastIndex).toBe(lastIndex + 1)
    expect(await ask('SET k0-0 new NX', 'INCR k0-1', 'GET k4-499', 'LLEN list', 'DBSIZE')).toEqual([
      '+OK',
      ':1',
      '$-1',
      ':0',
      ':2',
    ])
    release()
    await ask('SET last 1')
    await cluster.until('only the live entries are left', () => shard().keys === 5)
    await cluster.converged()
    expect((await ask('KEYS *')).toSorted()).toEqual(['*3', 'k0-0', 'k0-1', 'last'])
    expect(await ask('GET k0-0', 'SELECT 1', 'GET k0-0')).toEqual(['new', '+OK', 'other'])
    expect(await spread.ask('GET {16}own')).toEqual(['1'])
  })

  it('stay absent after a snapshot and a restart of all nodes, and the next leader frees them', async () => {
    const { cluster, open, shard } = await start(THREE)
    const release = holdCollector()
    const { ask } = await open()
    const [away] = cluster.followers()
    away.crash({ powerLoss: false })
    await ask('MSET a 1 b 2', 'FLUSHDB', 'SET c 3')
    const spread = await open({ database: 0 })
    for (let round = 0; round < 12; round += 1) {
      await spread.ask(`SET filler ${value(60_000)}`, 'DEL filler')
      await cluster.run(200)
    }
    away.start()
    await cluster.until('the snapshot is installed', () => away.saw('snapshot_installed').length > 0)
    await cluster.converged()
    for (const machine of cluster.machines) machine.crash({ powerLoss: true })
    cluster.start({ memory: 1 })
    await cluster.served()
    expect(await (await open()).ask('MGET a b c', 'DBSIZE')).toEqual(['*3', '$-1', '$-1', '3', ':1'])
    release()
    cluster.leader()?.crash({ powerLoss: false })
    await cluster.served()
    await cluster.until('they are freed', () => shard().keys === 1)
  })

  it('send no keyspace notification, neither at their deadline nor when they are freed', async () => {
    const { cluster, open, shard } = await start()
    const release = holdCollector()
    const [listener, { ask }] = [await open(), await open()]
    await ask('SET soon 1 PX 300', 'SET stays 1', 'SET again 1')
    const events = Object.values(keyspaceEvents).reduce((all, bit) => all | bit) & ~keyspaceEvents.keyspace
    const messages = cluster
      .machine('n1')
      .node.openMessages(undefined, { deliver: () => true, expelled: () => {} })
    await cluster.wait(messages.setEvents(events))
    await listener.ask('PSUBSCRIBE __keyevent@*')
    await ask('FLUSHDB', 'SET again 2')
    await cluster.until('the sweep has come', () => shard().keys === 2)
    release()
    await ask('DEL again')
    await cluster.until('they are freed', () => shard().keys === 0)
    const heard = (await listener.ask()).filter((word) => /^__keyevent@\d/.test(word))
    expect(heard.map((channel) => channel.split(':')[1])).toEqual(['new', 'set', 'del'])
    expect(shard()).toMatchObject({ expiries: 0, evictions: 0 })
  })

  it('do not return when their slot moves, which waits until they are freed', async () => {
    const { cluster, open, change } = await start(['n1'], {}, 2)
    const port = await open()
    const from = port.cache.shardMap().slots[database.slot]
    const ownerState = (group: number) => cluster.machine('n1').node.slotOwner(group, database.slot).state
    await port.ask(...many(40, (at) => `SET k${at} ${value(20_000)}`))
    const release = holdCollector()
    await change({ bytesPerSecond: 1_048_576 })
    await change({ shards: { do: 'move', to: 3 - from, slots: [database.slot] } })
    await cluster.until('the copy has begun', () => ownerState(3 - from) === 'arriving')
    expect(await port.ask('FLUSHDB', 'SET new 1')).toEqual(['+OK', '+OK'])
    await cluster.run(8_000)
    expect([ownerState(from), cluster.machine('n1').saw('slots_given_back')]).toEqual(['owned', []])
    release()
    await port.ask('SET newer 1')
    await cluster.until('the slot has moved', () => ownerState(3 - from) === 'owned')
    expect(await port.ask('DBSIZE', 'GET k0', 'GET new')).toEqual([':2', '$-1', '1'])
  })
})

describe('a database of 100 kB', () => {
  const fill = (name: string): string[] => many(9, (at) => `SET ${name}${at} ${value(10_000)}`)
  const stored = many(9, () => '+OK')

  it('takes a whole quota of writes at once, and waits with more until the flushed entries are freed', async () => {
    const { cluster, open, shard } = await start(['n1'], { maxBytes: 200_000 })
    const release = holdCollector()
    const port = await open()
    const { ask } = port
    await ask(...many(2, () => `RPUSH list ${many(40, () => value(1_000)).join(' ')}`))
    expect(await ask(`SET more ${value(30_000)}`)).toEqual([expect.stringMatching(/^-OOM/)])
    await ask('FLUSHDB')
    expect(shard().databases ?? []).toEqual([])
    expect(await ask(...fill('a'), `SET more ${value(20_000)}`)).toEqual([
      ...stored,
      expect.stringMatching(/^-OOM/),
    ])
    await ask('FLUSHDB')
    port.send(fill('b'))
    await cluster.run(200)
    expect(shard().bytes).toBeLessThan(60_000)
    release()
    await (await open({ database: 0 })).ask('SET other 1')
    expect(await port.answers()).toEqual(stored)
  })

  it('lets a transaction use the room that its own flush makes, and no more', async () => {
    const { cluster, open } = await start(['n1'], { maxBytes: 200_000 })
    const port = await open()
    await port.ask(...fill('a'))
    expect(await cluster.wait(transaction(port, ['FLUSHDB', `SET b ${value(110_000)}`]))).toBe('databaseFull')
    expect(await port.ask('DBSIZE')).toEqual([':9'])
    expect(await cluster.wait(transaction(port, ['FLUSHDB', `SET b ${value(90_000)}`]))).toEqual([OK, OK])
  })

  it('does not charge a transaction for the writes that it flushes before they are applied', async () => {
    const { cluster, open } = await start(['n1'], { maxBytes: 200_000 })
    const port = await open()
    await port.ask('APPEND session opened')
    const set = `SET a ${value(60_000)}`
    const calls = [transaction(port, [set]), transaction(port, ['FLUSHDB', set])]
    expect(await cluster.wait(Promise.all(calls))).toEqual([[OK], [OK, OK]])
  })

  it('reports its flushed entries neither as the size of other keys nor among the largest keys', async () => {
    const { cluster, open, shard } = await start(['n1'], { maxBytes: 200_000 })
    holdCollector()
    await (await open()).ask(...fill('a'), 'FLUSHDB', 'SET new 1')
    const { node } = cluster.machine('n1')
    const bytes = shard().databases?.[0].bytes
    expect.soft(shard()).toMatchObject({ bytes, pinnedBytes: bytes })
    expect.soft(node.measures()?.shards.at(-1)?.bytes).toBe(bytes)
    const { largestKeys } = await cluster.wait(node.hotKeys(1_000))
    expect(largestKeys.map(({ key }) => Buffer.from(key).toString())).toEqual([`${PREFIX}new`])
  })

  it('evicts none of the new keys for the flushed ones, and evicts new keys once they fill it', async () => {
    const { cluster, open, shard, change } = await start(['n1'], { maxBytes: 200_000 })
    holdCollector()
    await change({ redis: { policies: { 16: 'allkeys-lru' } } })
    const { ask } = await open()
    await ask(...fill('a'), 'FLUSHDB', ...fill('b'))
    await cluster.run(3_000)
    expect([await ask('DBSIZE'), shard().evictions]).toEqual([[':9'], 0])
    for (const command of fill('c')) expect(await ask(command)).toEqual(['+OK'])
    const [size] = await ask('DBSIZE')
    expect(Number(size.slice(1)) + shard().evictions).toBe(18)
  })
})

it('a full disk takes a flush, and frees its entries', async () => {
  const { cluster, open, shard } = await start()
  const { ask } = await open()
  await ask(...many(20, (at) => `SET k${at} ${value(5_000)}`))
  await cluster.until('all is in a checkpoint', () => shard().checkpointIndex === shard().lastIndex)
  await cluster.fill(cluster.machine('n1').disk)
  expect(await ask('SET more 1')).toEqual([expect.stringMatching(/^-ERR DISK_FULL/)])
  expect(await ask('FLUSHDB', 'DBSIZE')).toEqual(['+OK', ':0'])
  await cluster.until('they are freed', () => shard().keys === 0)
})

describe('a program', () => {
  it.each([false, true])(
    'sees its own flush, and keeps only what it writes afterwards (large: %s)',
    async (isLarge) => {
      const { cluster, open, shard } = await start()
      const port = await open()
      await port.ask(`SET old ${value(500)}`, `RPUSH list ${many(50, () => value(200)).join(' ')}`)
      const commands = [
        'SET a 1',
        `RPUSH list ${value(3_000)}`,
        `RPUSH other ${many(50, () => value(200)).join(' ')}`,
        'FLUSHDB',
        'SET b 2',
        'MGET a b old',
        `SET old ${value(499)}y`,
        'RPUSH list only',
        ...(isLarge ? [`EVAL return(redis.call('keys','?')) 0`] : []),
      ]
      const replies = await cluster.wait(transaction(port, commands, isLarge))
      expect(replies).toEqual([OK, 51, 50, OK, OK, [null, '2', null], OK, 1, ...(isLarge ? [['b']] : [])])
      await cluster.until('the pages are freed too', () => shard().keys === 3)
      expect(await port.ask('LRANGE list 0 -1', 'GET old', 'DBSIZE')).toEqual([
        '*1',
        'only',
        `${value(499)}y`,
        ':3',
      ])
    },
  )

  it('of a MULTI flushes at once, and its later commands count and list from nothing', async () => {
    const { open, shard } = await start()
    holdCollector()
    const { ask } = await open()
    await ask('MSET a 1 b 2 c 3')
    const replies = await ask('MULTI', 'SET a 4', 'FLUSHDB', 'SET b 5', 'GET a', 'DBSIZE', 'KEYS *', 'EXEC')
    expect(replies.slice(7)).toEqual(['*6', '+OK', '+OK', '+OK', '$-1', ':1', '*1', 'b'])
    // A flush that deleted key by key would have freed `c` already.
    expect(shard().keys).toBe(2)
  })

  it('never runs ahead of a flush that is not applied', async () => {
    const { cluster, open } = await start(THREE)
    const port = await open()
    await port.ask(`SET text ${value(100)}`)
    const calls = []
    for (const command of [
      'APPEND text a',
      'FLUSHDB',
      'APPEND text b',
      'FLUSHDB',
      'APPEND text c',
      'APPEND text d',
    ]) {
      calls.push(transaction(port, [command]))
      await cluster.run(calls.length % 3 === 0 ? 0 : 0.25)
    }
    expect(await cluster.wait(Promise.all(calls))).toEqual([[101], [OK], [1], [OK], [1], [2]])
    await cluster.converged()
  })

  it('flushes once, although its answer is lost and it is sent again after a later write', async () => {
    const { cluster, open } = await start()
    const [flusher, writer] = [await open(), await open()]
    await flusher.ask('APPEND a 1')
    holdCollector()
    const { lastIndex } = cluster.machine('n1').shard(1)
    cluster.hub.partition((_, to) => to === flusher.host)
    flusher.send(['FLUSHDB'])
    await cluster.time.run(100, () => cluster.machine('n1').shard(1).appliedIndex > lastIndex, 0.05)
    cluster.machine('n1').crash({ powerLoss: false })
    cluster.start()
    await cluster.served()
    expect(await writer.ask('SET b 1')).toEqual(['+OK'])
    expect(flusher.writes.at(-1)).toBe(':1\r\n')
    cluster.heal()
    expect(await flusher.answers()).toEqual(['+OK'])
    expect(await writer.ask('MGET a b')).toEqual(['*2', '$-1', '1'])
  })

  it('keeps a reply that is stored in rows through its own flush', async () => {
    const { cluster, open, shard } = await start(['n1'], { settings: { sessionReplyBytes: 8 } })
    const port = await open()
    await port.ask(`SET job ${value(5_000)}`)
    expect(await cluster.wait(transaction(port, ['GET job', 'FLUSHDB'], true))).toEqual([value(5_000), OK])
    await cluster.until('the reply is released', () => shard().keys === 0)
  })
})

describe('other clients', () => {
  it('lose a WATCH of a key that existed', async () => {
    const { open } = await start()
    holdCollector()
    const [watcher, flusher] = [await open(), await open()]
    await watcher.ask('SET a 1', 'WATCH a')
    await flusher.ask('FLUSHDB')
    expect((await watcher.ask('MULTI', 'SET b 1', 'EXEC')).at(-1)).toBe('*-1')
  })

  it('stay blocked on a list, and are woken at once if their consumer group is gone', async () => {
    const { cluster, open } = await start()
    const [popper, reader, flusher] = [await open(), await open(), await open()]
    await flusher.ask('XGROUP CREATE stream group $ MKSTREAM')
    popper.send(['BLPOP list 0'])
    reader.send(['XREADGROUP GROUP group me BLOCK 0 STREAMS stream >'])
    await cluster.run(100)
    await flusher.ask('FLUSHDB')
    await cluster.run(100)
    expect(reader.writes.at(-1)).toMatch(/^-(?:NOGROUP|UNBLOCKED)/)
    await flusher.ask('RPUSH list job')
    expect(await popper.answers()).toEqual(['*2', 'list', 'job'])
  })

  it('get a gap only if their watch overlaps the database', async () => {
    const { cluster, open, openNative } = await start()
    const [{ ask }, cache] = [await open(), await openNative()]
    await ask('SET a 1')
    const watches = [PREFIX, `${PREFIX}a`, '\0db', '{16}'].map((prefix) => cache.watch({ prefix }))
    watches.push(cache.watch({ key: `${PREFIX}a` }), cache.watch({ key: '{16}own' }))
    await cluster.wait(Promise.all(watches.map(({ ready }) => ready)))
    await ask('FLUSHDB')
    await (await open({ database: 0 })).ask('SET {16}own 1')
    const firsts = await cluster.wait(
      Promise.all(watches.map((watch) => watch[Symbol.asyncIterator]().next())),
    )
    expect(firsts.map((first) => first.value.type)).toEqual(['gap', 'gap', 'gap', 'set', 'gap', 'set'])
  })

  it('have lost their near cache when the flush is answered, even if they are cut off', async () => {
    const { cluster, open, openNative } = await start()
    const [{ ask }, cache] = [
      await open(),
      await openNative({ nearCacheBytes: 100_000, consistency: 'lease' }),
    ]
    await ask('SET a old')
    const read = (): Promise<unknown> => cache.get(`${PREFIX}a`)
    for (let tries = 0; tries < 5; tries += 1) await cluster.wait(Promise.all([read(), cluster.sleep(10)]))
    cluster.hub.partition((from, to) => from === 'client-native' || to === 'client-native')
    expect(await cluster.wait(read())).toBe('old')
    await ask('FLUSHDB')
    const reading = read()
    cluster.heal()
    expect(await cluster.wait(reading)).toBeUndefined()
  })

  it('get the null invalidation at another node', async () => {
    const { open, track } = await startTrackingNodes(['n1'])
    const [tracker, flusher] = [await track('', { port: 'plain' }), await open({ port: 'plain' })]
    await flusher.ask('SET a 1')
    await tracker.ask('GET a')
    await flusher.ask('FLUSHDB')
    expect(await tracker.heard(500)).toMatch(/>_$/)
  })

  it('keep their locks, but not their tagged entries or the values that they are loading', async () => {
    const { cluster, open, openNative, shard } = await start()
    const [{ ask }, cache] = [await open(), await openNative()]
    const lock = await cluster.wait(cache.lock(`${PREFIX}lock`))
    await cluster.wait(cache.set(`${PREFIX}tagged`, 1, { tags: ['tag'] }))
    const { keys } = shard()
    const loaded = cache.getOrSet(`${PREFIX}loaded`, () => cluster.sleep(200).then(() => 'from before'))
    await cluster.until('the load has begun', () => shard().keys > keys)
    await ask('FLUSHDB')
    expect(await cluster.wait(loaded)).toBe('from before')
    await cluster.until('they are freed', () => shard().keys === keys - 1)
    const found = await cluster.wait(
      Promise.all(['tagged', 'loaded'].map((name) => cache.get(PREFIX + name))),
    )
    expect(found).toEqual([undefined, undefined])
    await expect(cluster.wait(cache.lock(`${PREFIX}lock`, { timeout: 3_000 }))).rejects.toThrow(/lock/)
    expect(lock.signal.aborted).toBe(false)
  })
})

describe('key by key', () => {
  it('a token with a prefix flushes no key of another, in a program or outside', async () => {
    const { cluster, open } = await start(['n1'], { tokens: { admin: ADMIN } })
    const { admin } = (await open({ token: ADMIN })).cache
    const openWith = async (name: string, prefixes: string[]): Promise<NodePort> =>
      open({ token: await cluster.wait(admin.createToken(name, { rights: ['read', 'write'], prefixes })) })
    const [app, owner] = [await openWith('app', ['app:']), await openWith('owner', [])]
    await owner.ask('MSET app:a 1 other 2')
    expect(await cluster.wait(transaction(app, ['SET app:b 1', 'FLUSHDB']))).toMatch(/^NOPERM/)
    expect(await cluster.wait(flushAtOnce(app.cache, database))).toBe(false)
    expect(await app.ask('FLUSHDB')).toEqual([expect.stringMatching(/^-NOPERM/)])
    expect(await owner.ask('MGET app:a app:b other')).toEqual(['*3', '1', '$-1', '2'])
    expect(await cluster.wait(flushAtOnce(owner.cache, database))).toBe(true)
  })

  it('FLUSHALL flushes each one-slot database at once, and spares the other port', async () => {
    const { open, shard } = await start()
    holdCollector()
    const ports = [await open({ database: 1 }), await open(), await open({ database: 31 })]
    for (const { ask } of ports) await ask('SET a 1')
    const values = async () => (await Promise.all(ports.map(({ ask }) => ask('GET a')))).flat()
    expect(await ports[0].ask('FLUSHALL')).toEqual(['+OK'])
    expect(await values()).toEqual(['$-1', '1', '1'])
    expect(await ports[1].ask('FLUSHALL')).toEqual(['+OK'])
    expect(await values()).toEqual(['$-1', '$-1', '$-1'])
    expect(shard().keys).toBe(2)
  })
})
