// What the function of a `transaction` sees, how often it runs, and what a misuse does.
import type { Client, OperationEvent, Transaction } from '@quorate/client'
import { type CommitSwitch, QuorateError } from '@quorate/protocol'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createTestCache, type TestCacheOptions } from '../../src/index.ts'

async function start(options?: TestCacheOptions) {
  const cache = await createTestCache({ timeout: '1m', ...options })
  onTestFinished(() => cache.close())
  const other = await cache.connect({ timeout: '1m' })
  return { cache, db: cache.database(0), other: other.database(0), otherClient: other }
}

const range = (length: number) => Array.from({ length }, (_, at) => at)
const count = async (tx: Transaction, key: string) => (await tx.get<number>(key)) ?? 0

describe('without a conflict', () => {
  test('reads that begin together take one round, and the writes one commit', async () => {
    const { db } = await start()
    const wallets = db.keyspace<number>('wallet:')
    const seats = db.keyspace<{ user: string }>('seat:', { codec: 'json', ttl: '1h' })
    await wallets.set('ann', 10)
    const events: OperationEvent[] = []
    const answer = await db.transaction(
      async (tx) => {
        const [balance = 0, seat] = await Promise.all([tx.get(wallets, 'ann'), tx.get(seats, '7')])
        tx.set(wallets, 'ann', balance - 3)
        tx.set(seats, '7', { user: 'ann' })
        return [balance, seat, await tx.get(wallets, 'ann')]
      },
      { observer: (event) => events.push(event) },
    )
    expect(answer).toEqual([10, undefined, 7])
    expect(events.map(({ op, key }) => `${op} ${Buffer.from(key).toString()}`)).toEqual([
      'get wallet:ann',
      'get seat:7',
      'transact seat:7',
    ])
    expect(await db.keyspace('seat:', { codec: 'raw' }).getEntry('7')).toMatchObject({
      value: new TextEncoder().encode('{"user":"ann"}'),
      ttl: expect.closeTo(3_600_000, -4),
    })
  })

  test('a function that only reads sends no write, and ignores the near cache', async () => {
    const events: OperationEvent[] = []
    const { db } = await start({
      nearCacheBytes: 1_000_000,
      consistency: 'lease',
      observer: (event) => events.push(event),
    })
    await db.set('a', 1)
    await expect.poll(() => db.get('a').then(() => events.at(-1)?.attempts)).toBe(0)
    events.length = 0
    expect(await db.transaction((tx) => tx.get('a'))).toBe(1)
    expect(events).toMatchObject([{ op: 'get', attempts: 1 }])
  })

  test('an exception writes nothing, and is passed on unchanged', async () => {
    const { db } = await start()
    for (const error of [new Error('own'), new QuorateError('TIMEOUT', 'unknown', 'of another call')]) {
      const call = db.transaction((tx) => {
        tx.set('a', 1)
        throw error
      })
      await expect(call).rejects.toBe(error)
    }
    expect(await db.get('a')).toBeUndefined()
  })

  test('a read gets its own copy, and does not see a write that comes after its call', async () => {
    const { db } = await start({ codec: 'raw' })
    await db.set('a', Uint8Array.of(1))
    const seen = await db.transaction(async (tx) => {
      const first = tx.get<Uint8Array>('a')
      const written = Uint8Array.of(2)
      tx.set('a', written)
      written.fill(8)
      ;(await tx.get<Uint8Array>('a'))?.fill(9)
      return [await first, await tx.get('a')]
    })
    expect([...seen, await db.get('a')]).toEqual([1, 2, 2].map((byte) => Uint8Array.of(byte)))
  })
})

describe('a conflict', () => {
  test('of a key that was only read starts the function over, with all keys in one round', async () => {
    const { db, other } = await start()
    const rounds: number[] = []
    let reads = 0
    await db.transaction(
      async (tx) => {
        reads = 0
        const sum = (await count(tx, 'a')) + (await count(tx, 'b')) + (await count(tx, 'c'))
        rounds.push(reads)
        if (rounds.length === 1) await other.set('b', 5)
        tx.set('sum', sum)
      },
      { observer: () => void (reads += 1) },
    )
    expect(rounds).toEqual([1 + 2 + 3, 3])
    expect(await db.get('sum')).toBe(5)
  })

  test('never lets a run see two moments, and a reader of n keys ends within n runs', async () => {
    const { db, other } = await start()
    const keys = range(6).map(String)
    let generation = 0
    const runs: number[][] = []
    await db.transaction(async (tx) => {
      const seen: number[] = []
      runs.push(seen)
      for (const key of keys) {
        // A function that swallows the error must not get a result through.
        const value = await count(tx, key).catch(() => null)
        if (value === null) return
        seen.push(value)
        generation += 1
        await other.transact(keys.map((one) => ({ op: 'set', key: one, value: generation })))
      }
    })
    expect(runs.map((seen) => seen.length)).toEqual([1, 2, 3, 4, 5, 6])
    expect(runs.map((seen) => new Set(seen).size)).toEqual([1, 1, 1, 1, 1, 1])
  })

  test.each([[{}], [{ staleIfError: '1h' }]] as const)(
    'is also the expiry of an entry that was loaded with %j',
    async (options) => {
      const { cache, db } = await start()
      for (const next of ['commit', 'read']) {
        await db.getOrSet(next, () => 'offer', { ttl: '1s', ...options })
        const seen: unknown[] = []
        await db.transaction(async (tx) => {
          seen.push(await tx.get(next))
          await cache.advanceTime('2s')
          if (next === 'read') await tx.get('another')
          else tx.set('accepted', 1)
        })
        expect(seen).toEqual(['offer', undefined])
      }
    },
  )

  test('lets the next run choose another slot', async () => {
    const { cache, otherClient } = await start()
    const keys = ['{a}', '{b}']
    await cache.transaction(async (tx) => {
      const key = keys.shift() ?? 'none'
      tx.set(key, (await count(tx, key)) + 1)
      await otherClient.set('{a}', 10)
    })
    expect([await cache.get('{a}'), await cache.get('{b}')]).toEqual([10, 1])
  })

  test('in every run ends at the deadline, as not-done', async () => {
    const { cache, db, other } = await start()
    const call = db.transaction(
      async (tx) => {
        tx.set('b', await count(tx, 'a'))
        await other.incr('a')
        await cache.advanceTime('20s')
      },
      { timeout: '50s' },
    )
    await expect(call).rejects.toMatchObject({
      code: 'TIMEOUT',
      outcome: 'not-done',
      operation: 'transaction',
      message: expect.stringContaining('2 runs'),
    })
    expect(await db.get('b')).toBeUndefined()
  })

  test('is never assumed after a commit that may have been applied', async () => {
    const { cache, db } = await start()
    ;(cache as Client as Client & CommitSwitch).interceptCommits(async (send) => {
      await send()
      throw new QuorateError('TIMEOUT', 'unknown', 'no answer')
    })
    const call = db.transaction(async (tx) => tx.set('a', (await count(tx, 'a')) + 1))
    await expect(call).rejects.toMatchObject({ outcome: 'unknown' })
    expect(await db.get('a')).toBe(1)
  })
})

describe('turns', () => {
  test.each([
    [1, 150],
    [5, 400],
  ])('50 purchases of one account from %i clients take at most %i runs', async (clients, runsMax) => {
    const { cache, db } = await start()
    const shops = await Promise.all(range(clients).map(() => cache.connect({ timeout: '1m' })))
    let runs = 0
    const buy = (seat: number) =>
      shops[seat % clients]?.database(0).transaction(async (tx) => {
        runs += 1
        const [spent] = await Promise.all([count(tx, 'wallet'), tx.get(`seat${seat}`)])
        tx.set('wallet', spent + 1)
        tx.set(`seat${seat}`, true)
      })
    await Promise.all(range(50).map(buy))
    expect(await db.get('wallet')).toBe(50)
    expect(runs).toBeLessThanOrEqual(runsMax)
  })

  test('transactions that each read all keys and write their own take turns too', async () => {
    const { db } = await start()
    let runs = 0
    const leave = (own: number) =>
      db.transaction(async (tx) => {
        runs += 1
        const absent = await Promise.all(range(20).map((one) => count(tx, `away${one}`)))
        if (absent.filter(Boolean).length < 19) tx.set(`away${own}`, 1)
      })
    await Promise.all(range(20).map(leave))
    expect((await db.getMany(range(20).map((one) => `away${one}`))).size).toBe(19)
    expect(runs).toBe(39)
  })

  test('transactions that only share a key that they read do not wait for each other', async () => {
    const { db, other } = await start()
    let retrying = 0
    let mostAtOnce = 0
    const order = (own: number) =>
      db.transaction(async (tx) => {
        const price = await count(tx, 'price')
        mostAtOnce = Math.max(mostAtOnce, (retrying += price))
        await other.set('price', 1, { ifAbsent: true })
        retrying -= price
        tx.set(`order${own}`, price)
      })
    await Promise.all(range(10).map(order))
    expect(mostAtOnce).toBe(10)
  })

  test('updates and transactions share their turns', async () => {
    const { db } = await start()
    let runs = 0
    const next = (value = 0) => ((runs += 1), value + 1)
    const calls = range(40).map((at) =>
      at % 2 === 0
        ? db.update('a', next)
        : db.transaction(async (tx) => tx.set('a', next(await count(tx, 'a')))),
    )
    await Promise.all(calls)
    expect({ value: await db.get('a'), runs }).toEqual({ value: 40, runs: 60 })
  })
})

describe('misuse', () => {
  type Setup = Awaited<ReturnType<typeof start>>
  const megabyte = 'x'.repeat(1_000_000)
  const large = 'x'.repeat(1_100_000)
  const readMegabytes = async (tx: Transaction, { db }: Setup, length: number) => {
    await db.setMany(range(length).map((at) => [`m${at}`, megabyte]))
    return Promise.all(range(length).map((at) => tx.get(`m${at}`)))
  }

  test.each<[string, string, (tx: Transaction, setup: Setup) => unknown]>([
    ['one slot', 'ARGUMENT_INVALID', (tx, { cache }) => tx.get(cache.keyspace('x:'), 'a')],
    ['in one slot', 'ARGUMENT_INVALID', (tx, { cache }) => tx.del(cache.database(1).keyspace('x:'), 'a')],
    [
      'keyspace with tags',
      'ARGUMENT_INVALID',
      (tx, { db }) => tx.del(db.keyspace('x', { tags: ['t'] }), 'a'),
    ],
    ['another client', 'ARGUMENT_INVALID', (tx, { other }) => tx.set(other.keyspace('x:'), 'a', 1)],
    [
      'entry with tags',
      'ARGUMENT_INVALID',
      (tx, { db }) => db.set('t', 1, { tags: ['t'] }).then(() => tx.get('t')),
    ],
    ['above 1 MiB', 'VALUE_TOO_LARGE', (tx, { db }) => db.set('l', large).then(() => tx.get('l'))],
    ['at most 1048576 bytes', 'VALUE_TOO_LARGE', (tx) => tx.set('l', large)],
    ['at most 1000 keys', 'ARGUMENT_INVALID', (tx) => Promise.all(range(1000).map((at) => tx.get(`k${at}`)))],
    ['3000000 bytes', 'VALUE_TOO_LARGE', (tx) => range(4).map((at) => tx.set(`m${at}`, megabyte))],
    ['3000000 bytes of', 'VALUE_TOO_LARGE', (tx, setup) => readMegabytes(tx, setup, 4)],
    ['more than one answer', 'VALUE_TOO_LARGE', (tx, setup) => readMegabytes(tx, setup, 9)],
    ['"ifAbsent"', 'ARGUMENT_INVALID', (tx) => tx.set('a', 1, { ifAbsent: true } as object)],
    ['only set and incr take options', 'ARGUMENT_INVALID', (tx) => tx.del('a', { ifVersion: 1 } as never)],
    [
      'before its reads',
      'ARGUMENT_INVALID',
      (tx) =>
        void tx
          .get('a')
          .then(() => tx.get('b'))
          .catch(() => null),
    ],
  ])('is refused with "%s", even if the function catches the error', async (message, code, misuse) => {
    const setup = await start()
    const call = setup.db.transaction(async (tx) => {
      tx.set('first', 1)
      await Promise.resolve()
        .then(() => misuse(tx, setup))
        .catch(() => null)
    })
    await expect(call).rejects.toMatchObject({
      code,
      outcome: 'not-done',
      message: expect.stringContaining(message),
    })
    expect(await setup.db.get('first')).toBeUndefined()
  })

  test('tx refuses every call after its function has ended', async () => {
    const { db } = await start()
    const tx = await db.transaction((given) => given)
    expect(() => tx.set('a', 1)).toThrow(/after its function had ended/)
    await expect(tx.get('a')).rejects.toThrow(/after its function had ended/)
  })

  test('a key that was not read is overwritten, whatever it holds', async () => {
    const { db } = await start()
    await Promise.all([db.set('tagged', 1, { tags: ['t'] }), db.set('large', large)])
    await db.transaction((tx) => ['tagged', 'large'].forEach((key) => tx.set(key, 2)))
    expect([...(await db.getMany(['tagged', 'large'])).values()]).toEqual([2, 2])
  })

  test('keys that only the last run has read do not count against the limits', async () => {
    const { db, other } = await start()
    await db.setMany(range(6).map((at) => [`m${at}`, megabyte.slice(10_000)]))
    let first = 0
    await db.transaction(async (tx) => {
      await Promise.all([count(tx, 'a'), ...range(3).map((at) => tx.get(`m${first + at}`))])
      await Promise.all(range(990).map((at) => tx.get(`k${first}.${at}`)))
      await other.set('a', 1, { ifAbsent: true })
      tx.set('first', first)
      first += 3
    })
    expect(await db.get('first')).toBe(3)
  })
})
