// Only a `getOrSet` that asks for a stale value finds an entry in its stale window (docs/internals/loads.md, "Stale windows"). The nodes are
// real, and the time is virtual.
import type { Cache } from '@quorate/client'
import { describe, expect, it, vi } from 'vitest'
import { startDatabases } from '../support/native-clients.ts'

vi.setConfig({ testTimeout: 60_000 })

const TTL_MS = 1_000
const LARGE = 'x'.repeat(1_100_000)
const fail = (): never => {
  throw new Error('the source is down')
}

/** Returns database 0, which the port shares, and a function that loads keys with a window. Without tags, the token cannot reach their state. */
async function open(tags: string[] | undefined, names?: string[]) {
  const { cluster, wait, connectBoth } = await startDatabases({}, names)
  const { cache, ask } = await connectBoth({}, tags === undefined ? ['k'] : [])
  const near = (await connectBoth({ nearCacheBytes: 2 ** 20 })).cache.database(0)
  const db = cache.database(0)
  cache.on('error', () => undefined)
  const options = { ttl: TTL_MS, staleIfError: '1h', tags, allowLarge: true } as const
  const load = (key: string, value: unknown = 'old') => wait(db.getOrSet(key, () => value, options))
  const stale = (key: string) => wait(db.getOrSet(key, fail, options).catch(() => undefined))
  const pass = (ms: number) => cluster.time.run(ms)
  return { wait, ask, db, near, load, stale, pass, options }
}

async function firstOfWatch(db: Pick<Cache, 'watch'>): Promise<unknown> {
  for await (const event of db.watch({ prefix: 'k' }, { current: true }))
    return event.type === 'set' ? { value: event.value, ttl: event.ttl } : undefined
  return expect.unreachable()
}

async function firstOfScan(db: Pick<Cache, 'scan'>): Promise<unknown> {
  for await (const { value, ttl } of db.scan('k')) return { value, ttl }
  return undefined
}

const withinTtl = expect.toSatisfy((ttl: number) => ttl > 0 && ttl <= TTL_MS) as number

describe.each([[undefined], [['tag']]])('with the tags %j', (tags) => {
  it('every native read finds the value with its own ttl, and misses afterwards', async () => {
    const { wait, db, near, load, stale, pass } = await open(tags, ['n1', 'n2', 'n3'])
    const raw = db.keyspace('k', { codec: 'raw' })
    await wait(db.set('kplain', 'old', { tags }))
    const { length } = (await wait(raw.get('plain'))) as Uint8Array
    await wait(db.del('kplain'))
    const found = { value: 'old', ttl: withinTtl }
    const reads: Record<string, readonly [() => Promise<unknown>, unknown]> = {
      get: [() => db.get('key'), 'old'],
      has: [async () => (await db.has('key')) || undefined, true],
      getEntry: [() => db.getEntry('key'), { ...found, ...(tags && { tags }) }],
      getMany: [async () => (await db.getMany(['key'])).get('key'), 'old'],
      stale: [() => db.get('key', { consistency: 'stale' }), 'old'],
      near: [() => near.get('key'), 'old'],
      nearGetOrSet: [() => near.getOrSet('key', fail).catch(() => undefined), 'old'],
      raw: [async () => ((await raw.get('ey')) as Uint8Array | undefined)?.length, length],
      scan: [() => firstOfScan(db), found],
      watch: [() => firstOfWatch(db), found],
      conditional: [
        async () => ((await db.set('key', 1, { ifVersion: 2 ** 50 })) as { value?: unknown }).value,
        'old',
      ],
    }
    await load('key')
    // A follower learns of the commit with the next heartbeat.
    await pass(200)
    // The second round is served from the near cache.
    for (const [name, [read, value]] of [...Object.entries(reads), ...Object.entries(reads)])
      expect({ [name]: await wait(read()) }).toMatchObject({ [name]: value })
    await pass(TTL_MS)
    for (const [name, [read]] of Object.entries(reads)) expect(await wait(read()), name).toBeUndefined()
    expect(await stale('key')).toBe('old')
  })

  it('a getOrSet uses the value for as long as it asks itself, and leaves it to the others if its loader fails', async () => {
    const { wait, db, load, stale, pass } = await open(tags)
    await load('k')
    await pass(TTL_MS + 500)
    const call = (staleIfError: number) =>
      wait(db.getOrSet('k', fail, { ttl: TTL_MS, staleIfError, tags }).catch(() => 'failed'))
    expect([await call(0), await call(400), await call(5_000), await stale('k')]).toEqual([
      'failed',
      'failed',
      'old',
      'old',
    ])
    expect(await wait(db.getOrSet('k', () => 'new', { tags }))).toBe('new')
    expect(await stale('k')).toBe('new')
  })

  it('touch and persist extend a fresh entry, and revive no expired one', async () => {
    const { wait, db, load, stale, pass } = await open(tags)
    for (const key of ['ktouched', 'kpersisted', 'k']) await load(key)
    expect([await wait(db.touch('ktouched', 3 * TTL_MS)), await wait(db.persist('kpersisted'))]).toEqual([
      true,
      true,
    ])
    await pass(2 * TTL_MS)
    expect(await wait(db.getEntry('ktouched'))).toMatchObject({ value: 'old', ttl: withinTtl })
    expect(await wait(db.getEntry('kpersisted'))).toMatchObject({ value: 'old', expiresAt: undefined })
    expect([await wait(db.touch('k', '1d')), await wait(db.persist('k'))]).toEqual([false, false])
    expect([await wait(db.get('k')), await stale('k')]).toEqual([undefined, 'old'])
  })

  it('a write takes the expired entry for absent, and a deletion ends it', async () => {
    const { wait, db, load, stale, pass } = await open(tags)
    await load('k', 7)
    for (const key of ['kadded', 'kcounted', 'kreplaced', 'kchanged']) await load(key, 7)
    await pass(TTL_MS)
    expect(await wait(db.set('kchanged', 1, { ifPresent: true }))).toMatchObject({
      applied: false,
      value: undefined,
    })
    expect(await wait(db.set('kadded', 1, { ifAbsent: true }))).toMatchObject({ applied: true })
    expect(await wait(db.incr('kcounted', 1, { ttl: TTL_MS }))).toBe(1)
    expect(await wait(db.getEntry('kcounted'))).toMatchObject({ ttl: withinTtl })
    await wait(db.transact([{ op: 'replace', key: 'kreplaced', value: 1 }]))
    expect(await wait(db.getEntry('kreplaced'))).toMatchObject({ value: 1, expiresAt: undefined })
    expect([await stale('k'), await stale('kchanged')]).toEqual([7, undefined])
    await wait(db.del('k'))
    expect(await stale('k')).toBeUndefined()
  })

  it.each([
    ['small', 'old'],
    ['large', LARGE],
  ])('Redis commands see a %s value until the end of its ttl', async (_, value) => {
    const { wait, ask, db, load, stale, pass } = await open(tags)
    await load('k', value)
    const [text, exists, ttl, keys] = await ask('GET k', 'EXISTS k', 'PTTL k', 'KEYS k*')
    expect(text?.includes(tags === undefined ? value : 'WRONGTYPE')).toBe(true)
    expect([exists, Number(ttl?.slice(1))]).toEqual([':1', withinTtl])
    expect([keys]).not.toEqual(await ask('KEYS kmissing*'))
    await pass(TTL_MS)
    const commands = [
      'GET $',
      'MGET $ $',
      'EXISTS $',
      'TTL $',
      'TYPE $',
      'STRLEN $',
      'EXPIRE $ 100',
      'PERSIST $',
      'SET $ 1 XX',
    ]
    const answersFor = (key: string) => ask(...commands.map((command) => command.replaceAll('$', key)))
    expect(await answersFor('k')).toEqual(await answersFor('kmissing'))
    expect([await wait(db.get('k')), await wait(db.has('k')), await wait(firstOfScan(db))]).toEqual([
      undefined,
      false,
      undefined,
    ])
    expect((await stale('k')) === value).toBe(true)
    // A purge lists the keys, and deletes them.
    expect(await ask('KEYS k*')).toEqual(['*1', 'k'])
    expect(await ask('DEL k')).toEqual(await ask('DEL kmissing'))
    expect(await stale('k')).toBeUndefined()
  })
})

it('update and incr change a fresh value within its ttl, and update does not see an expired one', async () => {
  const { wait, db, load, pass } = await open(undefined)
  for (const key of ['kupdated', 'kcounted', 'k']) await load(key, 7)
  await wait(db.update<number>('kupdated', (value) => (value ?? 0) + 1))
  await wait(db.incr('kcounted'))
  for (const key of ['kupdated', 'kcounted'])
    expect(await wait(db.getEntry(key))).toMatchObject({ value: 8, ttl: withinTtl })
  await pass(TTL_MS)
  expect(await wait(db.update<number>('k', (value) => (value ?? 0) + 1))).toMatchObject({
    applied: true,
    value: 1,
  })
})

it('update starts over if its value enters the stale window while the function runs', async () => {
  const { wait, db, load, pass } = await open(undefined)
  await load('k', 7)
  const gate = Promise.withResolvers<void>()
  const updated = db.update<number>('k', (value = 0) => gate.promise.then(() => value + 1))
  await pass(TTL_MS)
  gate.resolve()
  expect(await wait(updated)).toMatchObject({ applied: true, value: 1 })
})

it('an entry without a window is stored as its bare value', async () => {
  const { wait, db } = await open(undefined)
  await wait(db.getOrSet('k', () => 7, { ttl: TTL_MS }))
  let stored: unknown
  await wait(db.get('k', { observer: ({ result }) => (stored = result) }))
  expect(stored).toMatchObject({ value: { type: 'integer', integer: 7 } })
})
