// Iterates over collections and ordered ranges of keys, in several pages.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { open, refused, upTo } from './open.ts'

const nameOf = (n: number): string => `m${String(n).padStart(5, '0')}`

test('a sorted set yields each unchanged member once and in order, while others with its score come and go', async () => {
  const cache = await open()
  const change = fc.record({
    at: fc.nat(2_500),
    from: fc.nat(2_500),
    count: fc.nat(1_500),
    adds: fc.boolean(),
  })
  const property = fc.asyncProperty(
    fc.constantFrom(1, 3, 2_500),
    fc.array(change, { maxLength: 6 }),
    async (scores, changes) => {
      const board = cache.sortedSet('board')
      const scoreOf = (n: number): number => Math.floor((n * scores) / 2_500)
      const stable = new Set(upTo(2_500).map(nameOf))
      await board.clear()
      await board.addMany(upTo(2_500).map((n) => [nameOf(n), scoreOf(n)]))
      const seen: string[] = []
      for await (const { member } of board) {
        // A change matters most just before the second page.
        for (const { from, count, adds } of changes.filter(
          ({ at }, index) => seen.length === (index === 0 ? 100 : at),
        )) {
          const numbers = upTo(count).map((n) => from + n)
          if (adds) await board.addMany(numbers.map((n) => [`${nameOf(n)}+`, scoreOf(n)]))
          else await Promise.all(numbers.map((n) => (stable.delete(nameOf(n)), board.del(nameOf(n)))))
        }
        seen.push(member)
      }
      expect(seen).toEqual([...new Set(seen)].toSorted())
      expect(seen.filter((member) => stable.has(member))).toEqual([...stable])
    },
  )
  await fc.assert(property, {
    numRuns: 12,
    examples: [
      [1, [{ at: 0, from: 0, count: 90, adds: false }]],
      [1, [{ at: 0, from: 0, count: 99, adds: true }]],
    ],
  })
})

test('a loop that raises each score meets each member once', async () => {
  const board = (await open()).sortedSet('board')
  await board.addMany(upTo(250).map((n) => [nameOf(n), 0]))
  for await (const { member } of board) await board.incr(member)
  expect(await board.rangeByScore(1, 1)).toHaveLength(250)
})

test('a list yields the values that are appended meanwhile, and throws if its indexes change', async () => {
  const line = (await open()).list<number>('line')
  await line.pushMany(upTo(1_500))
  const seen: number[] = []
  for await (const value of line) if (seen.push(value) === 1) await line.push(1_500)
  expect(seen).toEqual(upTo(1_501))
  const shifting = async () => {
    for await (const value of line) if (value === 0) await line.shift()
  }
  await expect(shifting()).rejects.toMatchObject(refused('CONFLICT', /range\(0, -1\)/))
})

test('a hash and a set yield each element once', async () => {
  const cache = await open()
  const entries = upTo(3_000).map((n) => [nameOf(n), n] as const)
  await cache.hash('h').setMany(entries)
  await cache.stringSet('s').addMany(entries.map(([name]) => name))
  expect((await Array.fromAsync(cache.hash<number>('h'))).toSorted((a, b) => a[1] - b[1])).toEqual(entries)
  expect((await Array.fromAsync(cache.stringSet('s'))).toSorted()).toEqual(entries.map(([name]) => name))
})

test('scan yields the keys between after and before, in their order', async () => {
  const cache = await open()
  const orders = cache.database(0).keyspace<number>('order:')
  await orders.setMany(upTo(2_500).map((n) => [nameOf(n), n]))
  await cache.setMany(upTo(5).map((n) => [`{ada}${n}`, n]))
  const values = async (entries: AsyncIterable<{ value: unknown }>) =>
    Array.fromAsync(entries, ({ value }) => value)
  expect(await values(orders.scan('', { after: nameOf(9), before: nameOf(2_200) }))).toEqual(
    upTo(2_200).slice(10),
  )
  expect(await values(orders.scan('m', { after: 'm00009x', limit: 2 }))).toEqual([10, 11])
  expect(await values(orders.scan('', { after: '', before: nameOf(2) }))).toEqual([0, 1])
  expect(await values(orders.scan('', { after: nameOf(5), before: nameOf(2) }))).toEqual([])
  expect(await values(cache.scan(Buffer.from('{ada}'), { after: Buffer.from('{ada}2') }))).toEqual([3, 4])
})

test('a scan of an empty range fails if it is aborted, or its client is closed', async () => {
  const cache = await open()
  const scan = (options = {}) =>
    Array.fromAsync(cache.scan('{k}', { after: '{k}x', before: '{k}x', ...options }))
  await expect(scan({ signal: AbortSignal.abort() })).rejects.toMatchObject(refused('ABORTED'))
  await cache.close()
  await expect(scan()).rejects.toMatchObject(refused('CLOSED'))
})

test('scan refuses a bound that it cannot obey, and reverse', async () => {
  const cache = await open()
  const refusal = (hint: RegExp) => expect.objectContaining(refused('ARGUMENT_INVALID', hint))
  expect(() => cache.scan('user:', { after: 'user:1' })).toThrow(refusal(/database.*hash tag/))
  expect(() => cache.database(0).scan('user:', { before: '17' })).toThrow(refusal(/whole key/))
  expect(() => cache.database(0).scan('', { reverse: true } as object)).toThrow(
    refusal(/list or a sortedSet/),
  )
  await expect(cache.database(0).clear({ before: 'b' } as object)).rejects.toEqual(refusal(/delMany/))
  // A record that serves as options may have such fields.
  await cache.set('row', 1, { before: 'x', after: 'y', reverse: true } as object)
})
