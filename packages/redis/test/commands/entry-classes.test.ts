// The classes of entries, from the client and the Redis port to eviction, on real nodes in virtual time (docs/internals/eviction.md, "Classes").
import { AS_KEPT, AS_LOADED, AS_PLAIN, type RawClient, VACANT } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { type NodePort, startNodes } from '../support/node-ports.ts'

vi.setConfig({ testTimeout: 60_000 })

const LIMIT = 200_000
const PAGE = 'x'.repeat(2_000)

async function start(settings: object = {}, maxBytes = LIMIT, names = ['n1']) {
  const { cluster, open } = await startNodes(names, 1, {
    maxBytes,
    settings: { shardBytesMin: 0, ...settings },
  })
  const port = await open()
  const change = async (plan: object): Promise<void> => {
    const answer = await cluster.wait(cluster.machines[0].node.operate({ do: 'change', change: plan }))
    expect(answer).toMatchObject({ ok: true })
    await cluster.run(500)
  }
  /** Returns the class and the pin of an entry, as a backup sees them. */
  const stored = async (key: string): Promise<string> => {
    const client = await cluster.client((await cluster.served()).name)
    const slots = new Uint8Array(2_048).fill(0xff)
    const { copy } = await cluster.wait(client.copy({ type: 'begin', group: 1, slots }))
    let entry
    for (let isLast = false; !isLast;) {
      const page = await cluster.wait(client.copy({ type: 'next', copy }))
      entry ??= page.entries.find((one) => Buffer.from(one.key).toString() === key)
      isLast = page.isLast
    }
    client.close()
    return entry === undefined ? 'missing' : `${entry.entryClass ?? 'plain'}${entry.pinned ? ', pinned' : ''}`
  }
  const write = (key: string, command: object): Promise<unknown> =>
    cluster.wait((port.cache as unknown as RawClient).writeInOrder([{ key: Buffer.from(key), command }]))
  return { cluster, open, change, stored, write, ...port, wait: cluster.wait.bind(cluster) }
}

/** Like `start`, with a connection to the stored database. */
async function startIn(database: number, settings = {}) {
  const world = await start(settings)
  return { ...world, ...(await world.open({ database })) }
}

/** Writes five times the limit in pages, and reads each of them twice. */
async function flood({ ask }: Pick<NodePort, 'ask'>, prefix = 'page'): Promise<void> {
  for (let at = 0; at < (5 * LIMIT) / PAGE.length; at += 5) {
    const keys = [0, 1, 2, 3, 4].map((one) => `${prefix}:${at + one}`)
    expect(await ask(...keys.map((key) => `SET ${key} ${PAGE} EX 1000`))).toEqual(keys.map(() => '+OK'))
    await ask(...[...keys, ...keys].map((key) => `STRLEN ${key}`))
  }
}

const redisKeys: Record<string, string> = {
  jobs: 'RPUSH jobs one two',
  claim: `SET claim ${'o'.repeat(200)} NX EX 1000`,
  number: `EVAL "redis.call('set',KEYS[1],4711,'ex',1000)" 1 number`,
  hash: `EVAL "redis.call('hincrby',KEYS[1],'owner',1) redis.call('expire',KEYS[1],1000)" 1 hash`,
  semaphore: `EVAL "redis.call('zadd',KEYS[1],1,'owner') redis.call('expire',KEYS[1],1000)" 1 semaphore`,
}

async function survivors({ ask }: Pick<NodePort, 'ask'>, keys: readonly string[]): Promise<string[]> {
  const replies = await ask(...keys.map((key) => `EXISTS ${key}`))
  return keys.filter((_, at) => replies[at] === ':1')
}

it('a full shard keeps a session, a rate limit, a list, claims and locks', async () => {
  const world = await start()
  await world.wait(world.cache.set('session', 'ada', { ...AS_KEPT, ttl: '1h' }))
  await world.wait(world.cache.limit('logins', { max: 3, window: '1h' }))
  await world.ask(...Object.values(redisKeys), 'SET unread 1')
  await flood(world)
  const keys = ['session', 'logins', ...Object.keys(redisKeys)]
  expect(await survivors(world, [...keys, 'unread'])).toEqual(keys)
})

/** The writes that depend on what is stored. Each runs twice, so that it also meets an existing entry. */
const dependentWrites: Record<
  string,
  (cache: NodePort['cache'], key: string, value: string) => Promise<unknown>
> = {
  ifAbsent: (cache, key, value) => cache.set(key, value, { ifAbsent: true }),
  tagged: (cache, key, value) => cache.set(key, value, { ifAbsent: true, tags: ['a'] }),
  ifPresent: (cache, key, value) => cache.set(key, 0).then(() => cache.set(key, value, { ifPresent: true })),
  update: (cache, key, value) => cache.update(key, () => value),
  'update of a plain entry': (cache, key, value) =>
    cache.set(key, 0).then(() => cache.update(key, () => value)),
  transact: (cache, key, value) => cache.transact([{ op: 'set', key, value }]),
  replace: (cache, key, value) => cache.transact([{ op: 'replace', key, value }]),
  transaction: (cache, key, value) => cache.transaction((tx) => tx.set(key, value)),
}

it("a full shard keeps the small values of an application's conditions, updates and transactions", async () => {
  const world = await start()
  const { cache, wait, stored } = world
  for (const [name, write] of Object.entries(dependentWrites)) {
    await wait(write(cache, name, 'x'.repeat(1_000)).then(() => write(cache, name, 'y'.repeat(1_000))))
    await wait(write(cache, `large ${name}`, 'x'.repeat(1_025)))
    expect([name, await stored(name), await stored(`large ${name}`)]).toEqual([name, 'kept', 'plain'])
  }
  await wait(cache.incr('window', 1, { ttl: '1h' }))
  // The port's own codec makes a client see entries as they are stored, unlike that of an application.
  const counters = cache.keyspace('n:', { codec: 'json' })
  await wait(counters.incr('new'))
  await wait(counters.set('stock', 10).then(() => counters.incr('stock', -1)))
  expect([await stored('n:new'), await stored('n:stock')]).toEqual(['kept', 'kept'])
  await wait(cache.set('unconditional', 1))
  await wait(cache.set('of an adapter', 1, { ...AS_PLAIN, ifAbsent: true }))
  for (const value of [1, 2]) await wait(cache.update('updated by an adapter', () => value, AS_PLAIN))
  expect([await stored('of an adapter'), await stored('updated by an adapter')]).toEqual(['plain', 'plain'])
  await flood(world)
  const keys = [...Object.keys(dependentWrites), 'window', 'n:new']
  expect([...(await wait(cache.getMany([...keys, 'unconditional']))).keys()]).toEqual(keys)
})

it('a full database under allkeys-lru keeps them too', async () => {
  const world = await startIn(16)
  await world.change({ redis: { policies: { 16: 'allkeys-lru' } } })
  await world.ask(...Object.values(redisKeys), 'SET unread 1')
  await flood(world)
  const keys = Object.keys(redisKeys)
  expect(await survivors(world, [...keys, 'unread'])).toEqual(keys)
})

it.each([0, 16])(
  'database %i refuses no write when it holds only kept entries, and gives half of itself to others',
  async (database) => {
    const world = await startIn(database)
    await world.change({ redis: { policies: { 16: 'allkeys-lru' } } })
    const keys = Array.from({ length: 1_000 }, (_, at) => `claim:${at}`)
    const value = 'o'.repeat(900)
    for (const key of keys) expect(await world.ask(`SET ${key} ${value} NX EX 1000`)).toEqual(['+OK'])
    await flood(world)
    const share =
      ((await survivors(world, keys)).length * (value.length + 90)) / (database === 0 ? LIMIT : LIMIT / 2)
    expect(share).toBeCloseTo(0.5, 1)
  },
)

it('kept entries give way to a write that would not fit beside them', async () => {
  const world = await start()
  for (let at = 0; at < 45; at += 1) await world.wait(world.cache.set(`session:${at}`, PAGE, AS_KEPT))
  await world.wait(world.cache.set('huge', 'x'.repeat(0.9 * LIMIT)))
  expect(await world.stored('session:44')).toBe('kept')
})

it('getOrSet writes loaded entries, and a change of the value leaves only the class kept', async () => {
  const { cache, wait, stored, ask } = await start({}, 0)
  const large = 'x'.repeat(1_100_000)
  await wait(cache.getOrSet('row', () => 1))
  await wait(cache.getOrSet('tagged', () => 1, { tags: ['a'] }))
  await wait(cache.getOrSet('large', () => large, { allowLarge: true }))
  await wait(cache.touch('row', '1h'))
  await wait(cache.set('session', 1, AS_KEPT))
  await wait(cache.set('large session', large, AS_KEPT))
  const keys = ['row', 'tagged', 'large', 'session', 'large session']
  const classes = async (): Promise<string[]> => {
    const found = []
    for (const key of keys) found.push(await stored(key))
    return found
  }
  expect(await classes()).toEqual(['loaded', 'loaded', 'loaded', 'kept', 'kept'])
  await ask('INCR row', 'INCR session')
  for (const key of ['large', 'large session']) await wait(cache.update(key, () => `${large}!`))
  await wait(cache.set('tagged', 2))
  expect(await classes()).toEqual(['plain', 'plain', 'plain', 'kept', 'kept'])
})

it.each([
  ['medium', 'y'.repeat(2_000)],
  ['large', 'y'.repeat(1_100_000)],
])('an update to a %s value with a ttl keeps the pin and the class kept', async (_size, value) => {
  const { cache, wait, stored } = await start({}, 0)
  const options = { plain: {}, pinned: { evict: false }, kept: AS_KEPT, loaded: AS_LOADED }
  const found = []
  for (const [key, given] of Object.entries(options)) {
    await wait(cache.set(key, value.toUpperCase(), { ttl: '1h', ...given }))
    const { version } = await wait(cache.update(key, () => value, { ttl: '1m' }))
    const entry = await wait(cache.getEntry(key))
    expect(entry?.version).toBe(version)
    expect(entry?.ttl).toBeLessThanOrEqual(60_000)
    found.push(await stored(key))
  }
  expect(found).toEqual(['plain', 'plain, pinned', 'kept', 'plain'])
})

it('an update whose large value does not fit leaves the time to live alone', async () => {
  const { cache, wait } = await start()
  await wait(cache.set('key', 1))
  const updated = cache.update('key', () => 'y'.repeat(1_100_000), { ttl: '1m' })
  await expect(wait(updated)).rejects.toMatchObject({ code: 'VALUE_TOO_LARGE', outcome: 'not-done' })
  expect(await wait(cache.getEntry('key'))).toMatchObject({ value: 1, expiresAt: undefined })
})

const replace = (key: string, options: object): object => ({
  op: 'transact',
  changes: [
    {
      op: 'set',
      key: Buffer.from(key),
      value: { type: 'integer', integer: 7 },
      condition: { type: 'always' },
      ttl: 0,
      keeps: true,
      ...options,
    },
  ],
})
const pinningWrites: Record<string, object> = {
  incr: { op: 'incr', by: 1, evict: false },
  limit: { op: 'limit', max: 3, windowMs: 60_000, cost: 1, evict: false },
  replace: replace('replace', { evict: false }),
}

it.each(Object.entries(pinningWrites))('%s can pin the entry that it creates', async (key, command) => {
  const { stored, write } = await start()
  await write(key, command)
  expect(await stored(key)).toBe('plain, pinned')
})

it('a replace gives its ttl only to a new entry, keeps the pin and the class kept, and makes a loaded entry plain', async () => {
  const { cache, wait, stored, write } = await start()
  await wait(cache.set('kept', 1, { ...AS_KEPT, evict: false }))
  await wait(cache.set('loaded', 1, { ...AS_LOADED, ttl: '1h' }))
  const found = []
  for (const key of ['kept', 'loaded', 'new']) {
    await write(key, replace(key, { ttl: 60_000 }))
    const { value, ttl } = await wait(cache.getEntry(key))
    found.push([await stored(key), value, ttl && Math.round(ttl / 10_000)])
  }
  expect(found).toEqual([
    ['kept, pinned', 7, undefined],
    ['plain', 7, 360],
    ['plain', 7, 6],
  ])
})

it('a touch gives the session of an older release its class', async () => {
  const { cache, wait, stored } = await start()
  await wait(cache.set('session', 1))
  await wait(cache.touch('session', '1h', AS_KEPT))
  expect(await stored('session')).toBe('kept')
})

it.each([
  ['nearly filled it', 56_000, false],
  ['made some of them go', 62_000, true],
])('a database spares its kept keys after a write that %s', async (_title, bytes, losesSome) => {
  const world = await startIn(16)
  await world.change({ redis: { policies: { 16: 'allkeys-lru' } } })
  const keys = Array.from({ length: 120 }, (_, at) => `claim:${at}`)
  await world.ask(...keys.map((key) => `SET ${key} ${'o'.repeat(260)} NX EX 1000`))
  expect(await world.ask(`SET big ${'x'.repeat(bytes)}`)).toEqual(['+OK'])
  await world.ask('DEL big')
  const left = await survivors(world, keys)
  await flood(world)
  expect([left.length > 60, left.length < 120, await survivors(world, keys)]).toEqual([true, losesSome, left])
})

it('a database evicts the keys that SET has made plain, although it has spared them before', async () => {
  const world = await startIn(16)
  await world.change({ redis: { policies: { 16: 'allkeys-lru' } } })
  const keys = Array.from({ length: 400 }, (_, at) => `claim:${at}`)
  await world.ask(...keys.map((key) => `SET ${key} 1 NX EX 1000`))
  await flood(world)
  await world.ask(...keys.slice(0, 20).map((key) => `SET ${key} ${PAGE}`))
  await flood(world, 'later')
  expect(await survivors(world, keys)).toEqual(keys.slice(20))
})

it('a change that pins takes no deadline from a placeholder', async () => {
  const { cache, wait, write } = await start()
  await wait(cache.set('row', VACANT, { ttl: 500 }))
  await write('row', replace('row', { evict: false }))
  expect(await wait(cache.getEntry('row'))).toEqual({ value: 7, version: expect.any(Number) })
})

it('a collection that fills the quota of locks can be trimmed, and a lock fits once it is deleted', async () => {
  const { open } = await start({}, 2_000_000)
  const { ask } = await open({
    settings: () => ({ isCluster: true, lockPrefixes: [Buffer.from('lock:')] }),
  })
  const fill = async (): Promise<void> => {
    let reply = ':'
    while (reply.startsWith(':')) [reply] = await ask(`RPUSH lock:q ${'m'.repeat(1_000)}`)
    expect(reply).toMatch(/^-OOM locks/)
  }
  await fill()
  expect(await ask('LTRIM lock:q 0 19')).toEqual(['+OK'])
  await fill()
  expect(await ask('DEL lock:q')).toEqual([':1'])
  expect(await ask(`SET lock:a ${PAGE.repeat(2)} NX`)).toEqual(['+OK'])
})
