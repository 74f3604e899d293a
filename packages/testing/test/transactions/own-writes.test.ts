// A function cannot conflict with itself, and counts with `tx.incr` (docs/guide/transactions.md, "Conflicts").
import type { Client } from '@quorate/client'
import { expect, onTestFinished, test } from 'vitest'
import { createTestCache } from '../../src/index.ts'

type View = ReturnType<Client['database']>

const REFUSED = {
  code: 'ARGUMENT_INVALID',
  outcome: 'not-done',
  message: expect.stringContaining('has read'),
}

async function open() {
  const cache = await createTestCache()
  onTestFinished(() => cache.close())
  return { cache, shop: cache.database(0) }
}

const writes: Record<string, (view: View) => Promise<unknown>> = {
  set: (view) => view.set('stock', 1),
  'set with tags and a binary key': (view) => view.set(Buffer.from('stock'), 1, { tags: ['a'] }),
  setMany: (view) =>
    view.setMany([
      ['other', 1],
      ['stock', 1],
    ]),
  del: (view) => view.del('stock'),
  delMany: (view) => view.delMany(['other', 'stock']),
  touch: (view) => view.touch('stock', '1h'),
  persist: (view) => view.persist('stock'),
  incr: (view) => view.incr('stock', -1),
  'incr of a keyspace': (view) => view.keyspace('st', { codec: 'json' }).incr('ock', -1),
  limit: (view) => view.limit('stock', { max: 1, window: '1m' }),
  update: (view) => view.update('stock', () => 1),
  transact: (view) => view.transact([{ op: 'del', key: 'stock' }]),
  transaction: (view) => view.transaction((tx) => tx.del('stock')),
}

test.each(Object.entries(writes))(
  '%s of a key that the running function has read is refused',
  async (_, write) => {
    const { cache, shop } = await open()
    for (const view of [shop, cache as unknown as View]) {
      const { version } = await view.set('stock', 1_000)
      await expect(view.transaction((tx) => tx.get('stock').then(() => write(view)))).rejects.toMatchObject(
        REFUSED,
      )
      await expect(view.update('stock', () => write(view))).rejects.toMatchObject(REFUSED)
      expect(await view.getEntry('stock')).toMatchObject({ value: 1_000, version })
      expect(await view.has('other')).toBe(false)
    }
  },
)

test('other keys, other databases, other clients and other callers may write', async () => {
  const { cache, shop } = await open()
  const other = (await cache.connect()).database(0)
  const [hasRead, hasWritten] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  let runs = 0
  const bought = shop.transaction(async (tx) => {
    const stock = await tx.incr('stock')
    if ((runs += 1) > 1) return stock
    await Promise.all([
      shop.incr('log'),
      cache.incr('stock'),
      cache.database(1).incr('stock'),
      other.incr('stock'),
    ])
    await shop.getOrSet('stock', () => 0)
    hasRead.resolve()
    return hasWritten.promise
  })
  await hasRead.promise
  await shop.incr('stock')
  hasWritten.resolve()
  expect(await bought).toBe(3)
})

test('work that a discarded run has started is refused during the next run, and may write after the call', async () => {
  const { cache, shop } = await open()
  const [nextRun, end] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const late: Promise<unknown>[] = []
  cache.failNextCommit('conflict')
  await shop.transaction(async (tx) => {
    await tx.incr('stock')
    if (late.length === 0)
      late.push(...[nextRun, end].map(({ promise }) => promise.then(() => shop.incr('stock', 10))))
    else {
      nextRun.resolve()
      await Promise.allSettled(late.slice(0, 1))
    }
  })
  // Another transaction is running, so the guards are looked at.
  await shop.transaction(async (tx) => {
    await tx.get('stock')
    end.resolve()
    await Promise.allSettled(late)
  })
  await expect(late[0]).rejects.toMatchObject(REFUSED)
  expect(await late[1]).toBe(11)
})

test('the calls on a key apply in their order, although an incr waits for its read', async () => {
  const { shop } = await open()
  await shop.set('n', 10)
  const seen = await shop.transaction((tx) => {
    const reads = [tx.get('n'), tx.incr('n'), tx.incr('n', 2), tx.get('n')]
    tx.set('n', 100)
    reads.push(tx.incr('n', -1))
    tx.del('n')
    return Promise.all([...reads, tx.incr('n')])
  })
  expect(seen).toEqual([10, 11, 13, 13, 99, 1])
  expect(await shop.incr('n')).toBe(2)
})

test('tx.incr gives a ttl only to a new counter', async () => {
  const { cache, shop } = await open()
  const tries = shop.keyspace<number>('tries:', { ttl: '10m' })
  const count = () =>
    shop.transaction((tx) => Promise.all([tx.incr(tries, 'ada'), tx.incr(tries, 'bob', 5, { ttl: '1h' })]))
  await count()
  await cache.advanceTime('6m')
  expect(await count()).toEqual([2, 10])
  await cache.advanceTime('6m')
  expect(await count()).toEqual([1, 15])
})

test.each([
  ['NOT_A_NUMBER', 'text', 1],
  ['OVERFLOW', Number.MAX_SAFE_INTEGER, 1],
  ['ARGUMENT_INVALID', 1, 0.5],
])('tx.incr fails the transaction with %s, even if the function catches it', async (code, value, by) => {
  const { shop } = await open()
  await shop.set('n', value)
  const call = shop.transaction(async (tx) => {
    tx.set('order', 1)
    await tx.incr('n', by).catch(() => undefined)
  })
  await expect(call).rejects.toMatchObject({ code, key: 'n' })
  expect(await shop.has('order')).toBe(false)
})
