// The native client's `transaction` on real nodes: beside Redis commands, with tokens, in a full shard, and before an upgrade is finalized.
import { AsyncLocalStorage } from 'node:async_hooks'
import type { QuorateError, Transaction } from '@quorate/client'
import { limits } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { startDatabases } from '../support/native-clients.ts'

vi.setConfig({ testTimeout: 60_000 })

const endOf = (call: Promise<unknown>): Promise<string> =>
  call.then(() => 'resolved').catch(({ code, outcome }: QuorateError) => `${code} ${outcome}`)
const range = (length: number) => Array.from({ length }, (_, at) => at)

it('a Redis command between the read and the commit starts the function over', async () => {
  const { wait, connectBoth } = await startDatabases()
  const { cache, ask } = await connectBoth()
  const commands = [
    'INCR a',
    'APPEND a 0',
    'EXPIRE a 100',
    'PERSIST a',
    'RENAME a b',
    'RENAME b a',
    'FLUSHDB',
  ]
  await ask('SET a 1')
  const seen: unknown[] = []
  let resume: (() => void) | null = null
  const call = cache.database(0).transaction(
    async (tx) => {
      seen.push(await tx.get('a'))
      tx.set('runs', seen.length)
      if (seen.length <= commands.length) await new Promise<void>((resolve) => (resume = resolve))
    },
    { timeout: '1m' },
  )
  for (const [at, command] of commands.entries()) {
    while (seen.length === at) await ask('PING', 'GET other')
    await ask(command)
    ;(resume as (() => void) | null)?.()
  }
  await wait(call)
  expect(seen.map((value) => value && Number(value))).toEqual([1, 2, 20, 20, 20, undefined, 20, undefined])
  expect(await ask('GET runs')).toEqual([`${seen.length}`])
})

it('a collection cannot be read, but overwritten and deleted', async () => {
  const { wait, connectBoth } = await startDatabases()
  const { cache, ask } = await connectBoth()
  const database = cache.database(0)
  const members = range(2_000).join(' ')
  await ask('HSET hash field 1', `RPUSH list ${members}`, `SADD set ${members}`)
  const read = database.transaction(async (tx) => (tx.set('other', 1), tx.get('hash')))
  expect(await wait(endOf(read))).toBe('WRONG_TYPE not-done')
  await wait(database.transaction((tx) => (tx.set('hash', 1), tx.set('list', 2), tx.del('set'))))
  expect(await ask('GET hash', 'GET list', 'EXISTS set other', 'DBSIZE')).toEqual(['1', '2', ':0', ':2'])
})

it.each([[true], [false]])(
  'the placeholder of a WATCH passes on nothing, and the EXEC fails (the key was read: %s)',
  async (reads) => {
    const { wait, connectBoth } = await startDatabases()
    const { cache, ask } = await connectBoth()
    await ask('WATCH key', 'GET key')
    await wait(
      cache.database(0).transaction(async (tx) => {
        tx.set('key', (reads ? await tx.get('key') : undefined) ?? 1)
      }),
    )
    await ask('MULTI', 'SET key 2', 'EXEC')
    expect(await ask('GET key', 'TTL key')).toEqual(['1', ':-1'])
  },
)

it('a token that may only read runs a function that only reads', async () => {
  const { wait, connectBoth } = await startDatabases()
  await wait((await connectBoth()).cache.database(0).set('a', 1))
  const database = (await connectBoth({}, [], ['read'])).cache.database(0)
  expect(await wait(database.transaction(async (tx) => [await tx.get('a'), await tx.get('b')]))).toEqual([
    1,
    undefined,
  ])
  expect(await wait(endOf(database.transaction((tx) => tx.del('a'))))).toBe('NOT_ALLOWED not-done')
})

it("a key outside the token's prefix fails its transaction, and no other call of the turn", async () => {
  const { wait, connectBoth } = await startDatabases()
  const database = (await connectBoth({}, ['app:'])).cache.database(0)
  const calls = [
    database.transaction((tx) => Promise.all([tx.get('other'), tx.get('app:a')])),
    database.transaction((tx) => (tx.del('app:b'), tx.del('other'))),
    database.transaction((tx) => tx.get('app:c')),
    database.transaction((tx) => tx.del('app:d')),
  ]
  const refused = 'NOT_ALLOWED not-done'
  expect(await wait(Promise.all(calls.map(endOf)))).toEqual([refused, refused, 'resolved', 'resolved'])
})

it('long keys count towards the bytes of a read, but not those of an earlier run', async () => {
  const { wait, connectBoth } = await startDatabases()
  const database = (await connectBoth({ timeout: '1m' })).cache.database(0)
  const read = (tx: Transaction, first: number, length: number) =>
    Promise.all(range(length).map((at) => tx.get(`${first + at}`.padEnd(limits.keyBytes, 'k'))))
  const calls = [database.transaction((tx) => read(tx, 0, 300)), database.get('beside')]
  expect(await wait(Promise.all(calls.map(endOf)))).toEqual(['VALUE_TOO_LARGE not-done', 'resolved'])
  let runs = 0
  const outside = AsyncLocalStorage.snapshot()
  await wait(
    database.transaction(async (tx) => {
      runs += 1
      await Promise.all([tx.get('a'), read(tx, runs * 1_000, 150)])
      await outside(() => database.set('a', 1, { ifAbsent: true }))
      tx.set('b', 1)
    }),
  )
  expect(runs).toBe(2)
})

it('a commit for which there is no room fails no other write of its turn', async () => {
  const { wait, connectBoth } = await startDatabases({ maxBytes: 200_000, settings: { shardBytesMin: 0 } })
  const { cache } = await connectBoth()
  await wait(cache.database(3).set('filler', 'x'.repeat(99_000)))
  const set = (key: string, length: number, evict: boolean) => ({
    op: 'set' as const,
    key,
    value: 'x'.repeat(length),
    evict,
  })
  const calls = [
    cache.database(3).transact([set('full', 2_000, false)]),
    cache.transact([set('pinned', 60_000, false)]),
    cache.transact([set('huge', 300_000, true)]),
    cache.database(4).transact([set('a', 1, false)]),
    cache.database(4).set('b', 1),
    cache.transact([set('c', 1, true)]),
    cache.set('d', 1),
    cache.set('e', 1, { evict: false }),
    cache.del('f'),
    cache.invalidate(['tag']),
  ]
  expect(await wait(Promise.all(calls.map(endOf)))).toEqual(
    calls.map((_, at) => (at < 3 ? 'OVERLOADED not-done' : 'resolved')),
  )
})
