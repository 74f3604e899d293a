// Commands with many members against a model, and against the same members sent one at a time.
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { PrefixedItem, sortedByKey } from '../../src/formats/prefixed-item.ts'
import { ProgramRunner } from '../../src/index.ts'
import { mainThreadBudget } from '../../src/work-limit.ts'
import { bytes, exceededLimit, MemoryHost } from '../memory-host.ts'
import { checkRows } from './rows.ts'

const hostWith = (pageBytes: number): MemoryHost =>
  Object.assign(new MemoryHost(), { pageBytes, database: 16 })
const many = <Value>(value: fc.Arbitrary<Value>) =>
  fc.array(value, { minLength: 1, maxLength: 150, size: 'max' })
const name = fc
  .nat(120)
  .map((number) => (number === 0 ? '' : String(number).padStart(number % 40 === 1 ? 300 : 0, '\u00FF')))
const score = fc.constantFrom(-1e15, -2.5, -1, 0, 1, 2, 3.25, 1e15, 1e15 + 1)
const pageSizes = fc.constantFrom(64, 300, 2_048)

it('items are sorted by the bytes of their keys, and equal keys keep their order', async () => {
  const word = fc.constantFrom(0, 1, 255, 256, 2 ** 31 - 1, -(2 ** 31), -1)
  await fc.assert(
    fc.property(many(fc.tuple(word, word, fc.constantFrom('', 'a', 'ab'))), (keys) => {
      const items = keys.map(
        ([high, low, text], at) => new PrefixedItem(8, high, low, bytes(text), bytes(''), at),
      )
      expect(sortedByKey(items).map(({ index }) => index)).toEqual(
        items.toSorted((left, right) => left.key.compare(right.key)).map(({ index }) => index),
      )
    }),
    { numRuns: 30 },
  )
})

it('HSET, HDEL and HMGET of many fields, with repeats, behave like a map', async () => {
  const step = fc.tuple(many(fc.tuple(name, name)), many(name), many(name))
  await fc.assert(
    fc.property(pageSizes, fc.array(step, { minLength: 3, maxLength: 4 }), (pageBytes, steps) => {
      const host = hostWith(pageBytes).enlarge()
      const model = new Map<string, string>()
      for (const [pairs, removed, asked] of steps) {
        const { size } = model
        for (const [field, value] of pairs) model.set(field, value)
        expect(host.send('HSET', 'h', ...pairs.flat())).toBe(model.size - size)
        expect(host.send('HDEL', 'h', ...removed)).toBe(removed.filter((field) => model.delete(field)).length)
        expect(host.send('HMGET', 'h', ...asked)).toEqual(asked.map((field) => model.get(field) ?? null))
        expect(checkRows(host)).toBe(0)
      }
    }),
    { numRuns: 10 },
  )
})

it('ZADD and ZREM of many members, with repeats, behave like one command for each member', async () => {
  const flags = fc.constantFrom([], ['CH'], ['NX'], ['XX', 'CH'], ['GT', 'CH'], ['LT'])
  const step = fc.tuple(flags, many(fc.tuple(score, name)), many(name))
  await fc.assert(
    fc.property(pageSizes, fc.array(step, { minLength: 3, maxLength: 4 }), (pageBytes, steps) => {
      const host = hostWith(pageBytes)
      const model = new Map<string, number>()
      for (const [words, pairs, removed] of steps) {
        const counted = pairs.filter(([given, member]) => {
          const old = model.get(member)
          const refusing = old === undefined ? ['XX'] : ['NX', given < old ? 'GT' : 'LT']
          if (given === old || refusing.includes(words[0])) return false
          model.set(member, given)
          return old === undefined || words.includes('CH')
        })
        expect(host.send('ZADD', 'z', ...words, ...pairs.flat().map(String))).toBe(counted.length)
        expect(host.send('ZREM', 'z', ...removed)).toBe(
          removed.filter((member) => model.delete(member)).length,
        )
        const ranked = [...model.keys()]
          .toSorted()
          .toSorted((left, right) => model.get(left) - model.get(right))
        expect(host.send('ZRANGE', 'z', '0', '-1')).toEqual(ranked)
        expect(host.send('ZMSCORE', 'z', 'absent', ...ranked)).toEqual([
          null,
          ...ranked.map((member) => ({ printed: String(model.get(member)) })),
        ])
        expect(checkRows(host)).toBe(0)
      }
    }),
    { numRuns: 10 },
  )
})

it('a collection stays in its head if a long command only repeats a few members', () => {
  const host = hostWith(64)
  const pairs = Array.from({ length: 200 }, (_, at) => [String(at % 2), String(at % 3)]).flat()
  host.run([
    ['HSET', 'h', ...pairs],
    ['ZADD', 'z', ...pairs],
  ])
  expect(['h', 'z'].map((key) => host.send('OBJECT', 'ENCODING', key))).toEqual(['listpack', 'listpack'])
})

it('SORT with a LIMIT returns that part of the whole order', async () => {
  const number = fc.tuple(score, fc.constantFrom('', 'e0')).map((parts) => parts.join(''))
  await fc.assert(
    fc.property(many(number), fc.nat(40), fc.nat(80), (elements, offset, count) => {
      const host = hostWith(300)
      host.send('RPUSH', 'l', ...elements)
      const sorted = elements.toSorted().toSorted((left, right) => Number(left) - Number(right))
      const command = ['SORT', 'l', 'LIMIT', String(offset), String(count)]
      expect(host.send(...command)).toEqual(sorted.slice(offset, offset + count))
      expect(host.send(...command, 'DESC')).toEqual(sorted.toReversed().slice(offset, offset + count))
    }),
    { numRuns: 20 },
  )
})

it('a long range is encoded from its pages to the same reply as from decoded members', () => {
  const pairs = Array.from({ length: 600 }, (_, at) => [
    String(at / 4),
    String(at).padEnd(at === 7 ? 3_000 : at % 9 === 0 ? 125 + (at % 7) : 0, 'x'),
  ]).flat()
  const reads = [
    'LRANGE l 3 -2',
    'ZRANGE z 1 -3',
    'ZRANGE z 0 -1 WITHSCORES',
    'HGETALL h',
    'HKEYS h',
    'HVALS h',
    'SMEMBERS s',
  ]
  const host = hostWith(2_048)
  for (const command of ['RPUSH l', 'ZADD z', 'HSET h', 'SADD s']) host.send(...command.split(' '), ...pairs)
  for (const words of reads.map((read) => read.split(' '))) {
    const reply = host.send(...words)
    const values = Array.isArray(reply) ? reply : Object.values(reply).flat(2)
    const texts = values.map((value) => value.printed ?? String(value))
    expect(texts).toEqual(host.send('EVAL', 'return redis.call(unpack(ARGV))', '0', ...words))
  }
  expect(reads.map((read) => host.send(...read.split(' ')).constructor.name).join(' ')).toBe(
    'Array Array PairsReply MapReply Array Array SetReply',
  )
})

it('a range within a head stays decoded, because the Redis port may run its command', () => {
  const host = hostWith(2_048)
  const elements = Array.from({ length: 100 }, (_, at) => String(at))
  host.send('RPUSH', 'l', ...elements)
  const commands = [{ database: 16, argv: ['LRANGE', 'l', '0', '-1'].map(bytes) }]
  expect(new ProgramRunner().runAtPort({ commands }, host).next().value.reply.replies).toEqual([
    elements.map(bytes),
  ])
})

it('an intersection that must exceed the budget of the main thread ends before it reads a page', () => {
  const host = hostWith(2_048)
  host.enlarge().run([['SADD', 's', ...Array.from({ length: mainThreadBudget.work }, (_, at) => String(at))]])
  host.large = null
  const read = vi.spyOn(host, 'read')
  expect(exceededLimit(host.run([['SINTER', 's', 's']], { hasMainThreadBudget: true }))).toBe('command_work')
  expect(read.mock.calls.length).toBe(1)
})
