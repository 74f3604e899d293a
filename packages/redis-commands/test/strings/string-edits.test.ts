// SETBIT, BITFIELD, SETRANGE and APPEND on long strings: their results, their undoing and their cost.
import { isUtf8 } from 'node:buffer'
import { decodeLargeValueHead, isCollectionKey, limits, pageKey } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import { EditedValue } from '../../src/formats/edited-value.ts'
import { headerBytesOf, isBinary } from '../../src/values.ts'
import { bytes, exceededLimit, MemoryHost } from '../memory-host.ts'

const KEY = '{a}'
const EURO = Buffer.from('€').toString('latin1')
type Words = readonly string[]

const hostWith = (settings: object = {}): MemoryHost => Object.assign(new MemoryHost().enlarge(), settings)
const script = (source: string, ...args: string[]): Words => ['EVAL', source, '1', KEY, ...args]
const ordinary = (host: MemoryHost): MemoryHost => Object.assign(host, { large: null })

/** Joins the stored rows without the code under test. */
function storedBytes(host: MemoryHost): Buffer {
  const row = (key: Uint8Array): Uint8Array => host.read(key).value.bytes
  const head = decodeLargeValueHead(row(bytes(KEY)))
  if (head === null) return Buffer.from(row(bytes(KEY)))
  const keys = Array.from({ length: Math.ceil(head.length / head.pageLength) }, (_, number) =>
    pageKey(host.slot, head.id, number),
  )
  expect(keys.reduce((sum, key) => sum + key.length + row(key).length + 65, 0)).toBe(head.pageBytes)
  return Buffer.concat(keys.map((key) => row(key).subarray(1)))
}

/** Runs a command on a plain buffer, and returns the new buffer and the reply. */
function model(before: Buffer, [name, ...args]: Words): [Buffer, unknown] {
  const written = (at: number, part: Buffer): Buffer => {
    const after = Buffer.concat([before], Math.max(before.length, at + part.length))
    return after.fill(part, at, at + part.length)
  }
  const [at, last] = args.slice(1).map(Number)
  const [byte, mask] = [before[at >> 3] ?? 0, 0x80 >> (at & 7)]
  const bitsOf = (): string =>
    [...before.subarray(at, last + 1)].map((one) => one.toString(2).padStart(8, '0')).join('')
  if (name === 'GETBIT') return [before, Number((byte & mask) > 0)]
  if (name === 'GETRANGE') return [before, before.toString('latin1', at, last + 1)]
  if (name === 'BITCOUNT') return [before, bitsOf().replaceAll('0', '').length]
  if (name === 'STRLEN') return [before, before.length]
  if (name === 'GET') return [before, before.toString('latin1')]
  if (name === 'SETBIT')
    return [written(at >> 3, Buffer.of(last === 1 ? byte | mask : byte & ~mask)), Number((byte & mask) > 0)]
  if (name === 'BITFIELD') {
    const [from, field] = [Number(args[3]) / 8, Buffer.alloc(2)]
    field.writeUInt16BE(Number(args[4]))
    return [written(from, field), [256 * (before[from] ?? 0) + (before[from + 1] ?? 0)]]
  }
  const after = name === 'APPEND' ? written(before.length, bytes(args[1])) : written(at, bytes(args[2]))
  return [after, after.length]
}

function commandsUpTo(length: number): fc.Arbitrary<Words> {
  // Offsets gather at the ends of chunks and pages.
  const at = fc.oneof(
    fc.nat(length),
    fc
      .tuple(fc.constantFrom(127, 512), fc.nat(8), fc.nat(8))
      .map(([unit, count, back]) => Math.max(0, unit * count - back)),
  )
  const text = fc
    .tuple(fc.constantFrom('a', EURO, '\xff\0'), fc.oneof(fc.nat(5), fc.nat(1_200)))
    .map(([unit, size]) => ''.padEnd(size + 1, unit))
  const bit = fc.tuple(at, fc.nat(7)).map(([byte, within]) => 8 * byte + within)
  const range = fc.tuple(at, fc.nat(700)).map(([from, size]) => [from, from + size])
  return fc
    .oneof(
      fc.tuple(bit, fc.nat(1)).map((args) => ['SETBIT', KEY, ...args]),
      fc.tuple(at, fc.nat(65_535)).map(([from, value]) => ['BITFIELD', KEY, 'SET', 'u16', 8 * from, value]),
      fc.tuple(at, text).map((args) => ['SETRANGE', KEY, ...args]),
      text.map((more) => ['APPEND', KEY, more]),
      bit.map((one) => ['GETBIT', KEY, one]),
      fc.tuple(fc.constantFrom('GETRANGE', 'BITCOUNT'), range).map(([name, args]) => [name, KEY, ...args]),
      fc.constantFrom(['STRLEN', KEY], ['GET', KEY]),
    )
    .map((words) => words.map(String))
}

/** BITFIELD answers with bigints. */
const numbersOf = (replies: unknown[]): unknown[] =>
  replies.map((one) => (Array.isArray(one) ? one.map(Number) : one))

const CALL_ALL = `local replies = {}
  for at, words in ipairs(cmsgpack.unpack(ARGV[1])) do replies[at] = redis.call(unpack(words)) end`
const packed = (commands: readonly Words[]): string => {
  const array = (items: readonly string[]): string =>
    String.fromCodePoint(0x90 + items.length) + items.join('')
  const word = (text: string): string =>
    String.fromCodePoint(0xda, text.length >> 8, text.length & 0xff) + text
  return array(commands.map((words) => array(words.map(word))))
}

/** Makes each command run twice, as if its first attempt had missed a row. */
function repeatCommands(host: MemoryHost): void {
  let isFirst = false
  host.waits = { beginCommand: () => {}, retractIfMissing: () => (isFirst = !isFirst) }
}

/** With `undone`, the first command stays, and a script with all commands then fails because it uses another slot. */
function runAs(kind: string, host: MemoryHost, commands: readonly Words[]): unknown {
  host.waits = null
  if (kind === 'waiting') repeatCommands(host)
  if (kind === 'multi') return numbersOf(host.run(commands, { isTransaction: true }).replies)
  if (kind !== 'undone') return host.send(...script(`${CALL_ALL} return replies`, packed(commands)))
  const failing = script(`${CALL_ALL} redis.call('GET', '{b}')`, packed(commands))
  const [first, second] = numbersOf(host.run([commands[0], failing], { isTransaction: true }).replies)
  return [first, String(second).startsWith('-') ? 'failed' : second]
}

it.each([
  { rowBytes: 128, length: 2_000 },
  { rowBytes: 4_096, length: 5_000 },
  { rowBytes: 66_000, length: 68_000 },
])(
  'changes agree with a plain buffer, and are undone exactly, with rows of $rowBytes bytes',
  async ({ rowBytes, length }) => {
    const program = fc.record({
      commands: fc.array(commandsUpTo(length), { minLength: 1, maxLength: 12 }),
      kind: fc.constantFrom('multi', 'script', 'waiting', 'undone'),
    })
    await fc.assert(
      fc.property(fc.nat(length), fc.array(program, { minLength: 6, maxLength: 10 }), (start, programs) => {
        const host = hostWith({ rowBytes })
        let text = Buffer.alloc(start + 1, 'x')
        host.send('SET', KEY, text.toString('latin1'))
        for (const { commands, kind } of programs) {
          const [before, rows] = [text, [...host.entries.values()]]
          const copies = rows.map(({ value }) => value.bytes.toString('latin1'))
          const expected = commands.map((words) => ([text] = model(text, words))[1])
          if (kind === 'undone') {
            text = model(before, commands[0])[0]
            expected.splice(1, Infinity, 'failed')
          }
          expect(runAs(kind, host, commands)).toEqual(expected)
          // The leader runs a program again on the same rows after a wrong guess.
          expect(rows.map(({ value }) => value.bytes.toString('latin1'))).toEqual(copies)
          const stored = storedBytes(host)
          expect(stored.subarray(headerBytesOf(stored)).equals(text)).toBe(true)
          const mayBeBytes = !isUtf8(text) || stored.length > rowBytes
          expect(isBinary(stored) ? mayBeBytes : isUtf8(text)).toBe(true)
        }
      }),
      { numRuns: 15 },
    )
  },
)

it('a text with pages stays a string for native clients exactly while it is valid UTF-8', async () => {
  const [unit, cuts] = [Buffer.from('a€é😀'), fc.array(fc.integer({ min: 1, max: 40 }), { maxLength: 12 })]
  await fc.assert(
    fc.property(
      fc.array(cuts, { minLength: 5 }),
      fc.nat(290),
      fc.constantFrom('a', EURO, '\x80'),
      (programs, at, part) => {
        const host = hostWith({ rowBytes: 128 })
        const textOf = (length: number): Buffer => Buffer.alloc(length, unit)
        let length = 300
        host.send('SET', KEY, textOf(length).toString('latin1'))
        for (const sizes of programs) {
          const commands = sizes.map((size) => [
            'APPEND',
            KEY,
            textOf((length += size)).toString('latin1', length - size),
          ])
          host.run(commands, { isTransaction: true })
          expect(isBinary(storedBytes(host))).toBe(!isUtf8(textOf(length)))
        }
        host.send('SET', KEY, textOf(300).toString('latin1'))
        host.send('SETRANGE', KEY, String(at), part)
        expect(isBinary(storedBytes(host))).toBe(!isUtf8(storedBytes(host).subarray(3)))
      },
    ),
    { numRuns: 30 },
  )
})

it('completing the last character does not make a string of bytes that are invalid elsewhere', () => {
  const host = hostWith({ rowBytes: 128 })
  host.send('SET', KEY, 'x'.repeat(1_000))
  const commands = [
    ['APPEND', KEY, EURO.slice(0, 1)],
    ['SETRANGE', KEY, '500', '\xff'],
    ['APPEND', KEY, EURO.slice(1)],
  ]
  host.run(commands, { isTransaction: true })
  expect(isBinary(storedBytes(host))).toBe(true)
})

const LOOP = `for i = 1, 500 do
  local at = i * 104729 % tonumber(ARGV[1])
  redis.call('SETBIT', KEYS[1], 8 * at, 1)
  redis.call('BITFIELD', KEYS[1], 'INCRBY', 'u8', 8 * at, 1, 'GET', 'u8', 0)
  redis.call('SETRANGE', KEYS[1], at, 'ab')
  redis.call('APPEND', KEYS[1], 'c')
  redis.call('PEXPIRE', KEYS[1], 1000)
  redis.call('TYPE', KEYS[1])
  redis.pcall('HGET', KEYS[1], 'f')
end`
const READS = `for i = 1, 500 do
  local at = i * 104729 % tonumber(ARGV[1])
  redis.call('GETBIT', KEYS[1], 8 * at)
  redis.call('BITFIELD_RO', KEYS[1], 'GET', 'u8', 8 * at)
  redis.call('GETRANGE', KEYS[1], at, at + 9)
  redis.call('STRLEN', KEYS[1])
  redis.call('BITCOUNT', KEYS[1], at, at + 9)
  redis.call('BITPOS', KEYS[1], 1, at, at + 9)
end`

it.each([1_000_000, 1_048_400, 12_000_000])(
  'thousands of commands on %i bytes take little work, and copy each row once',
  (length) => {
    const host = hostWith()
    host.send('SETRANGE', KEY, String(length - 1), 'x')
    const joins = vi.spyOn(EditedValue.prototype, 'bytes', 'get')
    onTestFinished(() => joins.mockRestore())
    for (const source of [READS, LOOP]) {
      const { replies, work } = host.run([script(source, String(length))])
      expect(replies).toEqual([null])
      expect(work).toBeLessThan(100_000)
    }
    expect(new Set(joins.mock.contexts).size).toBeLessThanOrEqual(host.entries.size)
    expect(host.entries.size === 1).toBe(length + 500 < limits.valueBytes)
  },
)

it('a text that a script appends in cut pieces is not scanned again for each piece', () => {
  const host = hostWith()
  host.send('SETRANGE', KEY, '4000000', 'x')
  const source = `for i = 1, 500 do redis.call('APPEND', KEYS[1], ARGV[1]) redis.call('APPEND', KEYS[1], ARGV[2]) end`
  expect(host.run([script(source, EURO.slice(0, 1), EURO.slice(1))]).work).toBeLessThan(100_000)
  expect(isBinary(storedBytes(host))).toBe(false)
})

it('an ordinary program changes one short page of a large string, and always writes its head', () => {
  const host = hostWith()
  host.send('SETBIT', KEY, '96000000', '1')
  const sizesOf = (...words: string[]): unknown =>
    ordinary(host)
      .run([words])
      .effects.map(({ op, key, value }) => [op, isCollectionKey(key) ? value.bytes.length : 'head'])
  expect(sizesOf('SETBIT', KEY, '50000001', '1')).toEqual([
    ['put', 16_384],
    ['put', 'head'],
  ])
  expect(sizesOf('SETBIT', KEY, '50000001', '1')).toEqual([['put', 'head']])
  expect(host.send('BITPOS', KEY, '1', '6240000')).toBe(50_000_001)
  expect(host.send('BITPOS', KEY, '1', '11000000')).toBe(96_000_000)
  expect(exceededLimit(host.run([['SETBIT', KEY, '130000000', '1']]))).toBe('value_bytes')
})

it('pipelined changes of a long row share a program, but those of many rows do not', () => {
  const host = new MemoryHost()
  const keys = ['{a}1', '{a}2', '{a}3']
  for (const key of keys) host.send('SETRANGE', key, '1000000', 'x')
  expect(host.run(keys.map((_, bit) => ['SETBIT', keys[0], String(bit), '1'])).replies).toHaveLength(3)
  expect(host.run(keys.map((key) => ['SETBIT', key, '9', '1'])).replies).toHaveLength(2)
})

it('a command that waits for a row costs the same work as one that does not', () => {
  const host = new MemoryHost()
  host.send('SETRANGE', KEY, '1000000', 'x')
  const { work } = host.run([['GETBIT', KEY, '0']])
  repeatCommands(host)
  expect(host.run([['GETBIT', KEY, '0']]).work).toBe(work)
})

it('a command asks for all its missing pages at once, and a long script for their neighbours too', () => {
  const host = hostWith()
  host.send('SETBIT', KEY, '32000000', '1')
  const missedBy = (words: Words): number => {
    let missed = 0
    const read = (key: Uint8Array) => {
      const entry = host.read(key)
      if (entry?.value.bytes.length !== 16_384 || entry.value.bytes[1] !== 0) return entry
      missed += 1
      return null
    }
    expect(hostWith({ read }).send(...words)).toContain('the value is damaged')
    return missed
  }
  const offsets = ['9000000', '10000000', '20000000']
  expect(missedBy(['BITFIELD', KEY, ...offsets.flatMap((at) => ['SET', 'u1', at, '1'])])).toBe(3)
  expect(missedBy(['BITFIELD_RO', KEY, ...offsets.flatMap((at) => ['GET', 'u1', at])])).toBe(3)
  const miss = "redis.call('GETBIT', KEYS[1], 9000000)"
  expect(missedBy(script(miss))).toBe(1)
  expect(missedBy(script(`for i = 1, 300 do redis.call('STRLEN', KEYS[1]) end ${miss}`))).toBe(64)
})

it('a copied head cannot change the pages of the original', () => {
  const host = hostWith({ rowBytes: 128 })
  host.send('SET', KEY, 'x'.repeat(300))
  host.entries.set('{a}other', host.entries.get(KEY))
  expect(host.send('SETBIT', '{a}other', '0', '1')).toContain('belongs to another key')
})

it('a string that a script has changed can be renamed and copied, and the copies stay apart', () => {
  const host = new MemoryHost()
  host.send('SET', KEY, 'x'.repeat(2_000), 'PX', '500')
  const commands = [
    ['SETRANGE', KEY, '0', 'a'],
    ['COPY', KEY, '{a}copy'],
    ['SETRANGE', KEY, '1', 'b'],
    ['RENAME', KEY, '{a}new'],
    ['GETRANGE', '{a}copy', '0', '2'],
    ['GETRANGE', '{a}new', '0', '2'],
    ['PTTL', '{a}new'],
  ]
  expect(host.run(commands, { isTransaction: true }).replies.slice(4)).toEqual(['axx', 'abx', 500])
})

it('a large string may not grow beyond half of an evictable shard', () => {
  const host = hostWith({ rowBytes: 128, collectionBytesMax: 500 })
  host.send('SET', KEY, 'x'.repeat(400))
  expect(host.send('APPEND', KEY, 'x'.repeat(200))).toContain('(limit: collection_bytes)')
})

it('a bit beyond the largest value can be read, and the error for writing it names the limit', () => {
  const host = new MemoryHost()
  const error = expect.stringMatching(/last bit is 134217727 \(limit: value_bytes\)$/)
  expect(host.send('SETBIT', KEY, '134217728', '1')).toEqual(error)
  expect(host.send('BITFIELD', KEY, 'SET', 'u8', '134217721', '1')).toEqual(error)
  expect(host.send('BITFIELD', KEY, 'GET', 'u8', '4294967295')).toEqual([0n])
})
