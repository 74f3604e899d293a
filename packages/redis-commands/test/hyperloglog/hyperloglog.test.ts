// What Redis's recorded answers cannot show about HyperLogLogs: their effects, pins and work, and arbitrary corrupt values.
import assert from 'node:assert/strict'
import { WorkBudget } from '@quorate/lua'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { defaultCommandSettings, type Reply } from '@quorate/protocol'
import { Draft } from '../../src/draft.ts'
import { murmurHash64A } from '../../src/hyperloglog/murmur-hash.ts'
import { callCommand, commandsInPrograms } from '../../src/table.ts'
import { bytes, MemoryHost } from '../memory-host.ts'

const elements = (count: number): string[] => Array.from({ length: count }, (_, at) => `e${at}`)
const SPARSE_HEADER = `HYLL\x01${'\0'.repeat(10)}\x80`
const EMPTY = `${SPARSE_HEADER}\x7f\xff`
const sizes = [
  ['sparse', 10],
  ['dense', 3_000],
] as const

function hostWith(count: number): MemoryHost {
  const host = new MemoryHost()
  host.send('PFADD', '{a}', ...elements(count))
  return host
}

function hashWithBigInts(input: Buffer, seed: number): bigint {
  const times = (word: bigint): bigint => BigInt.asUintN(64, word * 0xc6a4a7935bd1e995n)
  const mix = (word: bigint): bigint => word ^ (word >> 47n)
  const padded = Buffer.concat([input, Buffer.alloc(8)])
  let hash = BigInt(seed) ^ times(BigInt(input.length))
  for (let at = 0; at < input.length; at += 8) {
    const block = padded.readBigUInt64LE(at)
    hash = times(hash ^ (at + 8 <= input.length ? times(mix(times(block))) : block))
  }
  return mix(times(mix(hash)))
}

it('the hash on halves of 32 bits equals the hash on whole words', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40, size: 'max' }), fc.nat(2 ** 32 - 1), (input, seed) => {
      const { high, low } = murmurHash64A(Buffer.from(input), seed)
      expect((BigInt(high >>> 0) << 32n) | BigInt(low >>> 0)).toBe(hashWithBigInts(Buffer.from(input), seed))
    }),
    { numRuns: 500 },
  )
})

it.each(sizes)('PFCOUNT and a PFADD of known elements have no effect on a %s value', (_, count) => {
  const { replies, effects } = hostWith(count).run([
    ['PFADD', '{a}', 'e1', 'e2'],
    ['PFCOUNT', '{a}'],
  ])
  expect([replies, effects]).toEqual([[0, expect.any(Number)], []])
})

it.each(sizes)('a script that fails after PFADD and PFMERGE leaves a %s value unchanged', (_, count) => {
  const host = hostWith(count)
  host.send('PFADD', '{a}other', 'x', 'y', 'z')
  const before = host.send('GET', '{a}')
  for (const call of ["'pfadd', '{a}', 'x', 'y', 'z'", "'pfmerge', '{a}', '{a}other'"])
    expect(host.send('EVAL', `redis.call(${call}) error('late')`, '0')).toContain('late')
  expect(host.send('GET', '{a}')).toBe(before)
})

it.each([
  ['PFADD', '{a}', 'x'],
  ['SET', '{a}', EMPTY, 'NX'],
  ['EVAL', "redis.call('set', '{a}', ARGV[1], 'EX', 60)", '0', EMPTY],
])('a short HyperLogLog that %s writes is no lock', (...words) => {
  const host = new MemoryHost()
  host.send(...words)
  expect(host.entries.get('{a}')?.pinned).toBe(false)
})

function callWithLittleWork(host: MemoryHost, name: string, words: readonly string[]): Reply {
  const budget = new WorkBudget(1_000)
  const context = {
    draft: new Draft(host, budget),
    host,
    budget,
    database: 0,
    scriptArgs: null,
    settings: defaultCommandSettings,
  }
  return callCommand(commandsInPrograms.get(name) ?? assert.fail(name), ['{a}', ...words].map(bytes), context)
}

it('a PFADD in a read-only program ends at its first change', () => {
  const host = hostWith(1)
  expect(() => callWithLittleWork(host, 'pfadd', elements(1_000))).toThrow('(limit: command_work)')
  host.isReadOnly = true
  expect(() => callWithLittleWork(host, 'pfadd', elements(1_000))).toThrow('NOPERM')
})

it.each([
  ['pfcount', 3_000, '{a}'],
  ['pfmerge', 3_000, '{a}'],
  ['pfadd', 1_000, 'e1'],
])('%s stops at the limit of work, although its arguments are short', (name, count, word) => {
  const host = hostWith(count)
  const call = (repetitions: number): Reply =>
    callWithLittleWork(
      host,
      name,
      Array.from({ length: repetitions }, () => word),
    )
  expect(() => call(2)).not.toThrow()
  expect(() => call(100)).toThrow('(limit: command_work)')
})

it('a sparse value with arbitrary opcodes gets a reply or INVALIDOBJ from every command', async () => {
  const opcodes = fc.string({
    unit: fc.constantFrom(...'\0\x3f\x40\x5f\x7e\x7f\x80\x83\xfe\xff'.split('')),
    maxLength: 8,
  })
  await fc.assert(
    fc.property(opcodes, (body) => {
      const { replies } = new MemoryHost().run([
        ['SET', '{a}', SPARSE_HEADER + body],
        ['PFCOUNT', '{a}'],
        ['PFMERGE', '{a}other', '{a}'],
        ['PFADD', '{a}', 'x', 'y'],
      ])
      for (const reply of replies) expect(String(reply)).toMatch(/^(?:OK|\d+|-INVALIDOBJ .*)$/)
    }),
    { numRuns: 200 },
  )
})

it('PFADD refuses a sparse value that is longer than any valid one', () => {
  const host = new MemoryHost()
  host.send('SET', '{a}', SPARSE_HEADER + '\0'.repeat(40_000))
  expect(host.send('PFADD', '{a}', 'x')).toMatch(/^-INVALIDOBJ/)
})

it('registers that imply an infinite count give the largest integer', () => {
  const host = new MemoryHost()
  host.send('SET', '{a}', `HYLL${'\0'.repeat(11)}\x80${'\xff'.repeat(12_288)}`)
  expect(host.send('PFCOUNT', '{a}')).toBe(2n ** 63n - 1n)
})
