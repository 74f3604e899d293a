// Collections in a transaction (docs/internals/transactions.md, "Collections").
import type { Transaction } from '@quorate/client'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { open, redis, refused, upTo } from './open.ts'

async function start() {
  const cache = await open()
  const other = await cache.connect()
  return { cache, other, line: cache.list<number>('{t}line'), board: cache.sortedSet('{t}board') }
}

test('a function reads and changes collections beside plain keys', async () => {
  const game = (await open()).database(0)
  const [line, board] = [game.list<string>('line'), game.sortedSet('board', { ttl: '1h' })]
  await line.pushMany(['ada', 'bob', 'eve'])
  await game.transaction(async (tx) => {
    const players = await tx.on(line).range(0, 1)
    tx.on(line).trim(2, -1)
    for (const name of players) tx.on(board).incr(name)
    tx.set('match', players)
  })
  expect([await line.range(0, -1), await board.size(), await game.get('match')]).toEqual([
    ['eve'],
    2,
    ['ada', 'bob'],
  ])
})

test.each([
  ['a plain key', (tx) => tx.set('{t}copy', 1)],
  ['the collection', (tx, line) => tx.on(line).push(9)],
])('a function that writes %s starts over if the collection that it has read changes', async (_, write) => {
  const { cache, other, line } = await start()
  const sizes: number[] = []
  await cache.transaction(async (tx) => {
    sizes.push(await tx.on(line).size())
    if (sizes.length < 3) await other.list('{t}line').push(1)
    write(tx, line)
  })
  expect(sizes).toEqual([0, 1, 2])
})

test('a function that changes a collection starts over if a plain key that it has read changes', async () => {
  const { cache, other, line } = await start()
  await cache.transaction(async (tx) => {
    const count = (await tx.get<number>('{t}count')) ?? 0
    if (count < 2) await other.incr('{t}count')
    tx.on(line).push(count)
  })
  expect(await line.range(0, -1)).toEqual([2])
})

test('every run sees one moment, and a function with n fixed reads ends within n runs', async () => {
  const { cache, other, line, board } = await start()
  const writeAll = () =>
    other.transaction(async (tx) => {
      const count = await tx.incr('{t}count')
      tx.on(other.list('{t}line')).push(count)
      tx.on(other.sortedSet('{t}board')).incr('a')
    })
  const views: unknown[][] = []
  await cache.transaction(async (tx) => {
    const view: unknown[] = []
    expect(views.push(view)).toBeLessThanOrEqual(4)
    for (const read of [
      () => tx.on(line).size(),
      () => tx.get('{t}count'),
      () => tx.on(board).score('a'),
      async () => (await tx.on(line).range(-1, -1))[0],
    ]) {
      await writeAll()
      view.push(await read())
    }
  })
  expect(views.map((view) => [view.length, new Set(view).size])).toEqual([
    [1, 1],
    [2, 1],
    [3, 1],
    [4, 1],
  ])
})

test('a reply of an earlier run is not used once its collection has changed', async () => {
  const { cache, other, line } = await start()
  const seen: unknown[] = []
  cache.failNextCommit('conflict')
  await cache.transaction(async (tx) => {
    if (seen.length > 0) {
      await tx.get('{t}first')
      await other.list('{t}line').push(1)
      await tx.get('{t}second')
    }
    seen.push(await tx.on(line).size())
    tx.set('{t}size', 0)
  })
  expect(seen).toEqual([0, 1])
})

test('changes without a read conflict with nobody', async () => {
  const { cache, other, line, board } = await start()
  let runs = 0
  await cache.transaction(async (tx) => {
    runs += 1
    tx.on(line).push(2)
    tx.on(board).incr('a')
    await tx.get('{t}plain')
    await Promise.all([other.list('{t}line').push(1), cache.sortedSet('{t}board').incr('a')])
  })
  expect([runs, await line.range(0, -1), await board.score('a')]).toEqual([1, [1, 2], 2])
})

test.each(['commit', 'next read'])(
  'a field that expires before the %s makes the function start over',
  async (step) => {
    const cache = await open({ timeout: '30s' })
    const user = cache.hash<number>('{t}user')
    await user.setMany([
      ['id', 1],
      ['early', 2],
      ['code', 3],
    ])
    await redis(cache, 'hpexpire', '{t}user', '500', 'FIELDS', '1', 'early')
    await redis(cache, 'hpexpire', '{t}user', '5000', 'FIELDS', '1', 'code')
    await cache.advanceTime('1s')
    const seen: unknown[] = []
    await cache.transaction(async (tx) => {
      seen.push(await tx.on(user).get('code'))
      await cache.advanceTime('5s')
      if (step === 'commit') tx.set('{t}used', true)
      else await tx.get('{t}used')
    })
    expect(seen).toEqual([3, undefined])
  },
)

test('only the steps that use a collection are programs', async () => {
  const { cache, line } = await start()
  const operationsOf = async (fn: (tx: Transaction) => unknown) => {
    const operations: string[] = []
    await cache.transaction(fn, { observer: ({ op }) => operations.push(op) })
    return operations
  }
  expect(await operationsOf((tx) => tx.incr('{t}count'))).toEqual(['get', 'transact'])
  expect(await operationsOf(async (tx) => tx.set('{t}count', await tx.on(line).size()))).toEqual([
    'collection',
    'transact',
  ])
  expect(await operationsOf((tx) => tx.on(line).push(1))).toEqual(['collection'])
})

test('if one change fails, nothing is written', async () => {
  const { cache, line, board } = await start()
  await cache.set('{t}board', 'plain')
  const call = cache.transaction((tx) => {
    tx.set('{t}first', 1)
    tx.on(line).push(1)
    tx.on(board).incr('a')
  })
  await expect(call).rejects.toMatchObject({ ...refused('WRONG_TYPE'), operation: 'transaction' })
  expect([await cache.has('{t}first'), await line.size()]).toEqual([false, 0])
})

test('a made-up head of an expired hash fails its commit, and the node goes on', async () => {
  const { cache, line } = await start()
  await cache.hash('{t}user').set('code', 1)
  await redis(cache, 'hpexpire', '{t}user', '500', 'FIELDS', '1', 'code')
  const raw = cache.keyspace<Uint8Array>('{t}', { codec: 'raw' })
  const head = await raw.get('user')
  await cache.advanceTime('1s')
  const call = cache.transaction((tx) => (tx.set(raw, 'copy', head), tx.on(line).push(1)))
  await expect(call).rejects.toMatchObject(refused('VALUE_INVALID'))
  expect(await line.push(1)).toBe(1)
})

test('del and touch keep their order with the changes of the collection', async () => {
  const { cache, line, board } = await start()
  await line.push(1)
  await cache.transaction((tx) => {
    tx.del('{t}line')
    tx.on(line).push(2)
    tx.touch('{t}line', '1s')
    tx.on(board).add('a', 1)
    tx.del('{t}board')
  })
  expect([await line.range(0, -1), await board.size()]).toEqual([[2], 0])
  await cache.advanceTime('2s')
  expect(await line.size()).toBe(0)
})

test('tx refuses what it cannot do, even if the function catches the error', async () => {
  const { cache, other, line } = await start()
  const mistakes = [
    (tx) => (tx.on(line).push(1), tx.on(line).size()),
    (tx) => (tx.del('{t}line'), tx.on(line).size()),
    (tx) => (tx.on(line).push(1), tx.get('{t}line')),
    (tx) => (tx.on(line).push(1), tx.incr('{t}line')),
    (tx) => (tx.on(line).push(1), tx.set('{t}line', 1)),
    (tx) => tx.on(line).shift(),
    (tx) => tx.on(line).push(1, { timeout: 5 }),
    (tx) => tx.on('{t}line'),
    (tx) => tx.on(other.list('{t}line')).push(1),
    (tx) => tx.on(cache.list('elsewhere')).push(1),
  ]
  for (const mistake of mistakes) {
    const call = cache.transaction(async (tx) => {
      tx.set('{t}first', 1)
      await Promise.try(mistake, tx).catch(() => {})
    })
    await expect(call, String(mistake)).rejects.toMatchObject(refused('ARGUMENT_INVALID'))
  }
  const pastTx = cache.transaction(async (tx) => line.push(await tx.on(line).size()))
  await expect(pastTx).rejects.toMatchObject(refused('ARGUMENT_INVALID', /through tx/))
  expect([await cache.has('{t}first'), await line.size()]).toEqual([false, 0])
})

test('a function iterates over a collection, and a commit with an unknown outcome is not repeated', async () => {
  const { cache, line } = await start()
  await line.pushMany(upTo(300))
  cache.failNextCommit('unknown-applied')
  const call = cache.transaction(async (tx) => tx.on(line).push((await Array.fromAsync(tx.on(line))).length))
  await expect(call).rejects.toMatchObject({ outcome: 'unknown' })
  expect(await line.range(-2, -1)).toEqual([299, 300])
})

test('plain keys end up the same whether or not the transaction also uses a collection', async () => {
  const cache = await open({ timeout: '30s' })
  const preparations: Record<string, (key: string) => Promise<unknown>> = {
    missing: async () => {},
    plain: (key) => cache.set(key, 'old'),
    pinned: (key) => cache.set(key, 5, { ttl: '1h', evict: false }),
    fresh: (key) => cache.getOrSet(key, () => 5, { ttl: '1h', staleIfError: '1h' }),
    stale: (key) => cache.getOrSet(key, () => 5, { ttl: 1, staleIfError: '1h' }),
    loading: async (key) => void cache.getOrSet(key, () => new Promise(() => {})).catch(() => {}),
    list: (key) => cache.list(key, { ttl: '1h' }).push(1),
  }
  const calls: Record<string, (tx: Transaction, key: string) => unknown> = {
    get: (tx, key) => tx.get(key),
    set: (tx, key) => tx.set(key, 'new'),
    setTtl: (tx, key) => tx.set(key, 7, { ttl: '3h' }),
    setEvictable: (tx, key) => tx.set(key, 8, { evict: true }),
    setPinned: (tx, key) => tx.set(key, 9, { evict: false }),
    incr: (tx, key) => tx.incr(key),
    touch: (tx, key) => tx.touch(key, '5h'),
    del: (tx, key) => tx.del(key),
  }
  let count = 0
  async function outcomeOf(preparation: string, names: string[], usesCollection: boolean) {
    const tag = `{${(count += 1)}}`
    await preparations[preparation](`${tag}key`)
    await cache.advanceTime(20)
    const results = await cache
      .transaction(async (tx) => {
        if (usesCollection) tx.on(cache.list(`${tag}line`)).push(await tx.on(cache.list(`${tag}line`)).size())
        const seen = []
        for (const name of names) seen.push(await calls[name](tx, `${tag}key`))
        return seen
      })
      .catch((error: { code: string }) => error.code)
    const [entry] = await Array.fromAsync(cache.scan(`${tag}key`, { onUnreadable() {} }))
    const hours = Math.round(Number(await redis(cache, 'pttl', `${tag}key`)) / 3_600_000)
    return { results, value: entry?.value, evict: entry?.evict, hours, exists: await cache.has(`${tag}key`) }
  }
  const names = fc.array(fc.constantFrom(...Object.keys(calls)), { minLength: 1, maxLength: 3 })
  await fc.assert(
    fc.asyncProperty(fc.constantFrom(...Object.keys(preparations)), names, async (preparation, called) => {
      expect(await outcomeOf(preparation, called, true)).toEqual(await outcomeOf(preparation, called, false))
    }),
    { numRuns: 150 },
  )
})
