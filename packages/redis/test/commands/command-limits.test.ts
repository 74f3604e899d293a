// Short commands that ask for much memory or time are refused, and leave the connection usable.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { modelClient } from '../support/model-client.ts'
import { ModelStore } from '../support/model-store.ts'

const open = () => modelClient(new ModelStore())
const many = <Item>(length: number, make: (index: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => make(index))

it('a script cannot exhaust memory with short commands that create long values', async () => {
  const { send } = open()
  const script = (count: number): string =>
    `for i = 1, ${count} do redis.call('setrange', '{a}' .. i, 1000000, 'x') end`
  expect(await send('eval', script(1_000), '0')).toContain('hold at most 268435456 bytes')
  expect(await send('eval', script(2), '0')).toBe(null)
})

it('a script that keeps reading one long value is stopped by the work limit', async () => {
  const { send } = open()
  await send('set', 'a', '\xff'.repeat(1_000_000))
  const script = `for i = 1, 40000 do redis.call('memory', 'usage', KEYS[1]) end`
  expect(await send('eval', script, '1', 'a')).toContain('ms of work')
})

it('the replies of a MULTI are bounded even for commands without keys', async () => {
  const { send, multi } = open()
  await send('client', 'setname', 'x'.repeat(1_000_000))
  const names = (await multi(...many(68, () => ['client', 'getname']), ['select', '1'])) as string[]
  expect(names.slice(-3).map((reply) => reply.slice(0, 70))).toEqual([
    'x'.repeat(70),
    '-ERR the replies exceed 67108864 bytes in total (limit: reply_bytes)',
    'OK',
  ])
  const lists = (await multi(
    ...many(100, () => ['command', 'info', ...many(1_000, () => 'get')]),
  )) as unknown[]
  expect(lists.at(-1)).toBe('-ERR the replies exceed 1048576 values in total (limit: reply_bytes)')
})

it.each([
  ['BITOP', ['bitop', 'or', '{a}2', ...many(300, () => '{a}1')], 'exceed 268435456 bytes'],
  [
    'BITFIELD',
    ['bitfield', '{a}1', ...many(50_001, () => ['get', 'u1', '0']).flat()],
    'at most 50000 operations',
  ],
  ['COMMAND INFO', ['command', 'info', ...many(1_001, () => 'get')], 'at most 1000 names'],
  ['INFO', ['info', ...many(1_001, () => 'server')], 'at most 1000 names'],
  ['WATCH', ['watch', ...many(10_001, (at) => `{a}${at}`)], 'at most 10000 keys'],
])('an oversized %s is refused with an error that states the limit', async (_, command, limit) => {
  const { send } = open()
  await send('setrange', '{a}1', '1000000', 'x')
  expect(await send(command)).toContain(limit)
})

it('BITOP accepts more source keys than a JavaScript function accepts arguments', async () => {
  const { send } = open()
  await send('set', '{a}1', 'abc')
  expect(await send(['bitop', 'xor', '{a}2', ...many(150_001, () => '{a}1')])).toBe(3)
  expect(await send('get', '{a}2')).toBe('abc')
})

it('BITFIELD reads and writes exactly the bits of its field', async () => {
  const field = [fc.integer({ min: 1, max: 63 }), fc.nat(30), fc.bigInt(0n, 2n ** 63n - 1n)] as const
  const bitsOf = (text: string): string =>
    [...Buffer.from(text, 'latin1')].map((byte) => byte.toString(2).padStart(8, '0')).join('')
  await fc.assert(
    fc.property(
      fc.uint8Array({ minLength: 12, maxLength: 12 }),
      ...field,
      async (bytes, width, at, value) => {
        const { send } = open()
        const text = Buffer.from(bytes).toString('latin1')
        await send('set', 'a', text)
        const before = bitsOf(text)
        const reply = await send('bitfield', 'a', 'set', `u${width}`, String(at), String(value))
        expect(reply).toEqual([BigInt(`0b${before.slice(at, at + width)}`)])
        const written = BigInt.asUintN(width, value).toString(2).padStart(width, '0')
        expect(bitsOf(String(await send('get', 'a')))).toBe(
          before.slice(0, at) + written + before.slice(at + width),
        )
      },
    ),
  )
})

it('BITOP pads shorter sources with zeros', async () => {
  const operations = {
    and: (one: number, other: number) => one & other,
    or: (one: number, other: number) => one | other,
    xor: (one: number, other: number) => one ^ other,
  }
  const names = fc.constantFrom('and', 'or', 'xor')
  const strings = fc.array(fc.uint8Array({ minLength: 1, maxLength: 4 }), { minLength: 1, maxLength: 4 })
  await fc.assert(
    fc.property(names, strings, async (name, sources) => {
      const { send } = open()
      for (const [at, text] of sources.entries())
        await send('set', `{a}${at}`, Buffer.from(text).toString('latin1'))
      const length = Math.max(...sources.map((text) => text.length))
      expect(await send('bitop', name, '{a}to', ...sources.map((_, at) => `{a}${at}`))).toBe(length)
      const bytes = many(length, (at) => sources.map((text) => text[at] ?? 0).reduce(operations[name]))
      expect(await send('get', '{a}to')).toBe(Buffer.from(bytes).toString('latin1'))
    }),
  )
})

it('a short command name matches in any letter case, but not with an added zero byte', async () => {
  const { send } = open()
  for (const name of ['get', 'GET', 'Get']) expect(await send(name, 'a')).toBe(null)
  for (const name of ['get\0', '\0get', '']) expect(await send(name, 'a')).toMatch(/^-ERR unknown command/)
})
