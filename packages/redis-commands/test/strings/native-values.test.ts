// Runs the programs that a native client encodes for large values, and decodes their replies as that client does.
import {
  type Condition,
  decodeLargeValueReply,
  encodeLargeRead,
  encodeLargeWrite,
  encodeProgram,
  encodeProgramReply,
  largeProgramLimits,
  largeWriteOutcomes,
  PLACEHOLDER_BYTES,
  PLACEHOLDER_MARK,
} from '@quorate/protocol'
import { expect, test } from 'vitest'
import { keyCommands } from '../../src/index.ts'
import { bytes, MemoryHost } from '../memory-host.ts'

const key = bytes('{a}')
const value = Buffer.alloc(300, 'large')
const { written, foundValue, foundNoValue } = largeWriteOutcomes

function open() {
  const large = { limits: largeProgramLimits, listKeys: () => [] }
  const host = Object.assign(new MemoryHost(), { rowBytes: 64, large })
  const run = (body: Uint8Array) => decodeLargeValueReply(encodeProgramReply(host.runBytes(body).reply))
  const write = (more: Partial<Parameters<typeof encodeLargeWrite>[1]> = {}) =>
    run(
      encodeLargeWrite(key, {
        bytes: value,
        condition: { type: 'always' },
        ttl: 0,
        mode: 'evictable',
        ...more,
      }),
    )
  return { host, write, read: () => run(encodeLargeRead(key)) }
}

test('the body of a read is the program that the package would encode', () => {
  const program = encodeProgram({ commands: [{ database: 0, argv: [bytes('getvalue'), key] }] })
  expect([...encodeLargeRead(key)]).toEqual([...program])
})

test('a read returns the bytes with their version and deadline, and the head has the last version of each write', () => {
  const { host, write, read } = open()
  expect(read()).toEqual({ type: 'fields', integers: [0, 0, host.now], value: null })
  for (const length of [300, 900, 100, 100]) {
    const given = Buffer.alloc(length, String(length))
    write({ bytes: given, ttl: 500 })
    const last = Math.max(...[...host.entries.values()].map(({ version }) => version))
    const reply = read()
    expect(reply).toMatchObject({ integers: [last, host.now + 500, host.now] })
    expect(reply.type === 'fields' && reply.value?.type === 'bytes' && given.equals(reply.value.bytes)).toBe(
      true,
    )
  }
  host.send('SET', '{a}', '7')
  expect(read()).toMatchObject({ value: { type: 'integer', integer: 7 } })
})

const placeholder = Buffer.concat([PLACEHOLDER_MARK], PLACEHOLDER_BYTES)

test.each<['nothing' | 'a value' | 'a placeholder', Condition, number]>([
  ['nothing', { type: 'ifAbsent' }, written],
  ['nothing', { type: 'ifPresent' }, foundNoValue],
  ['nothing', { type: 'ifVersion', version: 77 }, foundNoValue],
  ['a value', { type: 'ifAbsent' }, foundValue],
  ['a value', { type: 'ifPresent' }, written],
  ['a value', { type: 'ifVersion', version: 77 }, written],
  ['a value', { type: 'ifVersion', version: 76 }, foundValue],
  ['a placeholder', { type: 'ifAbsent' }, foundNoValue],
  ['a placeholder', { type: 'ifPresent' }, written],
  ['a placeholder', { type: 'ifVersion', version: 77 }, written],
])('a write to a key with %s and the condition %j has the outcome %i', (found, condition, outcome) => {
  const { host, write } = open()
  const stored = { type: 'bytes', bytes: found === 'a value' ? bytes('x') : placeholder } as const
  if (found !== 'nothing')
    host.entries.set('{a}', { value: stored, version: 77, expiresAt: 0, pinned: false })
  expect(write({ condition })).toMatchObject({ integers: [outcome, found === 'nothing' ? 0 : 77] })
  expect(host.entries.size > 1).toBe(outcome === written)
})

test('a write that keeps the entry keeps its deadline and its pin', () => {
  const { host, write } = open()
  write({ ttl: 500, mode: 'pinned' })
  write({ mode: 'keep' })
  expect(host.entries.get('{a}')).toMatchObject({ expiresAt: host.now + 500, pinned: true })
  write()
  expect(host.entries.get('{a}')).toMatchObject({ expiresAt: 0, pinned: false })
})

test('a write needs only the right to write, and a read only the right to read', () => {
  const { host, write, read } = open()
  const denied = { type: 'error', error: { text: expect.stringMatching(/^NOPERM/) as unknown } }
  host.may = (access) => access === 'write'
  expect([write(), write(), read()]).toMatchObject([{ type: 'fields' }, { type: 'fields' }, denied])
  host.may = (access) => access === 'read'
  expect([write(), read()]).toMatchObject([denied, { type: 'fields' }])
})

test('neither a script nor the Redis port can call the two commands', () => {
  const { host } = open()
  for (const name of ['getvalue', 'setvalue']) {
    expect(keyCommands).not.toHaveProperty(name)
    expect(host.send('EVAL', `return redis.call('${name}', KEYS[1])`, '1', '{a}')).toMatch(/unknown/i)
  }
})
