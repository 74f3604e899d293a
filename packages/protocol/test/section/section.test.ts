import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  BadFrameError,
  type Command,
  type CommandSection,
  decodeSection,
  decodeSections,
  encodeSection,
  limits,
  type Section,
  sectionBytes,
  validateSection,
  validateSections,
} from '../../src/index.ts'
import { clientSection, section } from '../support/arbitraries.ts'
import { comparable } from '../support/comparable.ts'

const text = (value: string) => new TextEncoder().encode(value)
const set = (change: Partial<Extract<Command, { op: 'set' }>> = {}): Command => ({
  op: 'set',
  sequence: 5,
  notAfter: 7,
  key: text('k'),
  value: { type: 'bytes', bytes: text('v') },
  condition: { type: 'always' },
  ttl: 0,
  ...change,
})
const commands = (...list: Command[]): CommandSection => ({
  kind: 'commands',
  group: 3,
  session: { group: 2, version: 17 },
  ackedUpTo: 4,
  commands: list,
})

test('a section survives encoding and decoding', async () => {
  const property = fc.property(section, (original) => {
    const bytes = encodeSection(original)
    expect(bytes).toHaveLength(sectionBytes(original))
    expect(comparable(decodeSection(bytes))).toEqual(comparable({ section: original, end: bytes.length }))
  })
  await fc.assert(property, { numRuns: 500 })
})

test('concatenated sections decode one by one, and each reports where it ends', async () => {
  const property = fc.property(fc.array(section, { maxLength: 5 }), (list) => {
    const encoded = list.map(encodeSection)
    const payload = Buffer.concat(encoded)
    expect(comparable(decodeSections(payload))).toEqual(comparable(list))
    expect(validateSections(payload).map(({ kind, group, bytes }) => ({ kind, group, bytes }))).toEqual(
      list.map(({ kind, group }, at) => ({ kind, group, bytes: encoded[at]?.length })),
    )
    let offset = 0
    for (const expected of list) {
      const { section: found, end } = decodeSection(payload, offset)
      expect(comparable(found)).toEqual(comparable(expected))
      offset = end
    }
    expect(offset).toBe(payload.length)
  })
  await fc.assert(property, { numRuns: 100 })
})

const changesOf = (command: Command): readonly object[] =>
  command.op === 'transact' ? command.changes : [command]

const levelOf = ({ op, visibleOnly }: Command): number =>
  visibleOnly ? 17 : op === 'limit' || op === 'transact' ? 12 : 0

test('validateSection returns a header that summarizes the section for the leader', async () => {
  const property = fc.property(clientSection, (original) => {
    const bytes = encodeSection(original)
    expect(validateSection(bytes, { origin: 'client' })).toEqual({
      kind: original.kind,
      group: original.group,
      count: original.kind === 'commands' ? original.commands.length : 1,
      bytes: bytes.length,
      session: original.kind === 'openSession' ? null : 'session' in original ? original.session : null,
      deletesOnly: original.kind === 'commands' && original.commands.every(({ op }) => op === 'del'),
      pins:
        original.kind === 'commands' &&
        original.commands.some((one) => changesOf(one).some((change) => change.evict === false)),
      keeps:
        original.kind === 'commands' &&
        original.commands.some((one) =>
          changesOf(one).some((change) => 'keeps' in change && change.keeps !== 'deadline'),
        ),
      changes:
        original.kind === 'commands'
          ? original.commands.reduce((sum, one) => sum + (one.op === 'transact' ? one.changes.length : 0), 0)
          : 0,
      settles: original.kind === 'commands' && original.commands.some((one) => one.settles === true),
      hasPages: false,
      level: original.kind === 'commands' ? Math.max(...original.commands.map(levelOf)) : 0,
      notAfterMax:
        original.kind === 'commands'
          ? Math.max(...original.commands.map(({ notAfter }) => notAfter))
          : original.kind === 'openSession'
            ? original.notAfter
            : 0,
    })
  })
  await fc.assert(property)
})

test('a commands section has the expected layout, byte for byte', () => {
  const bytes = encodeSection(
    commands(set({ condition: { type: 'ifVersion', version: 2 }, ttl: 3 }), {
      op: 'incr',
      sequence: 6,
      notAfter: 7,
      key: text('n'),
      by: -1,
    }),
  )
  const hex = [
    '01 01 03000000 6c000000 0200',
    '02000000 0000000000003140 0000000000001040 0000000000001440',
    '01 05 0100 02000000 00000000 0000000000001c40 0000000000000040 0000000000000840 6b 0076',
    '03 00 0100 00000000 01000000 0000000000001c40 000000000000f0bf 6e',
  ]
  expect(Buffer.from(bytes).toString('hex')).toBe(hex.join('').replaceAll(' ', ''))
})

test('the key `__proto__` is encoded and decoded like any other key', () => {
  const original = commands(set({ key: text('__proto__') }))
  expect(decodeSections(encodeSection(original))).toEqual([original])
})

test('sequence numbers above 2^32 survive encoding, because a session may live for years', () => {
  const original = commands(set({ sequence: 2 ** 40 + 1 }), set({ sequence: 2 ** 40 }))
  expect(decodeSections(encodeSection(original))).toEqual([original])
})

test('the keys of a decoded section are views of the payload, not copies', () => {
  const bytes = encodeSection(commands(set()))
  const { section: found } = decodeSection(bytes)
  expect(found.kind === 'commands' && found.commands[0]?.key.buffer).toBe(bytes.buffer)
})

describe('validateSection', () => {
  test.each<Section>([
    { kind: 'found', group: 1, epoch: 9, slots: new Uint8Array(2048) },
    { kind: 'tick', group: 1 },
    { kind: 'sweep', group: 1, limit: 9 },
    { kind: 'mark', group: 1, isTracked: true },
    { kind: 'lock', group: 1, key: text('k'), epoch: 1, version: 3, claim: null, hasExpired: false },
    { kind: 'watched', group: 1, isWatched: true },
    { kind: 'noeviction', group: 1, planEpoch: 7 },
    { kind: 'raise', group: 1, versions: 4_294_967_296 },
    { kind: 'evict', group: 1, victims: [{ key: text('k'), version: 3 }] },
  ])('validateSection refuses a $kind section from a client and accepts it from the log', (leaders) => {
    const bytes = encodeSection(leaders)
    expect(() => validateSection(bytes, { origin: 'client' })).toThrow(BadFrameError)
    expect(validateSection(bytes, { origin: 'log' }).kind).toBe(leaders.kind)
  })

  test.each([0, limits.sweepEntries + 1])('a sweep of %s entries is refused', (limit) => {
    const bytes = encodeSection({ kind: 'sweep', group: 1, limit: 9 })
    new DataView(bytes.buffer, bytes.byteOffset).setUint32(12, limit, true)
    expect(() => validateSection(bytes, { origin: 'log' })).toThrow(BadFrameError)
    expect(() => decodeSections(bytes)).toThrow(BadFrameError)
    expect(() => encodeSection({ kind: 'sweep', group: 1, limit })).toThrow(/sweep/)
  })

  test.each([0, limits.evictEntries + 1])('an eviction of %s entries is refused', (count) => {
    const victims = [{ key: text('k'), version: 3 }]
    const bytes = encodeSection({ kind: 'evict', group: 1, victims })
    new DataView(bytes.buffer, bytes.byteOffset).setUint32(12, count, true)
    expect(() => validateSection(bytes, { origin: 'log' })).toThrow(BadFrameError)
    expect(() => decodeSections(bytes)).toThrow(BadFrameError)
    const many = Array.from({ length: count }, () => ({ key: text('k'), version: 3 }))
    expect(() => encodeSection({ kind: 'evict', group: 1, victims: many })).toThrow(/eviction/)
  })

  test('a touch without a ttl is refused', () => {
    const condition = { type: 'always' } as const
    const bytes = encodeSection(
      commands({ op: 'touch', sequence: 5, notAfter: 7, key: text('k'), condition, ttl: 1 }),
    )
    expect(validateSection(bytes, { origin: 'client' }).deletesOnly).toBe(false)
    new DataView(bytes.buffer, bytes.byteOffset).setUint8(41, 0)
    expect(() => validateSection(bytes, { origin: 'client' })).toThrow(/touch requires a ttl/)
  })

  const base = encodeSection(commands(set({ condition: { type: 'ifVersion', version: 2 }, ttl: 3 })))
  const changed = (change: (view: DataView) => void) => {
    const bytes = base.slice()
    change(new DataView(bytes.buffer))
    return bytes
  }
  const COMMAND = 40
  const cases: readonly (readonly [string, Uint8Array])[] = [
    ['an unknown kind', changed((view) => view.setUint8(0, 9))],
    ['an unknown version', changed((view) => view.setUint8(1, 4))],
    ['visibleOnly in a section of version 1', changed((view) => view.setUint8(COMMAND + 1, 0b10_0000))],
    ['a length that is too small', changed((view) => view.setUint32(6, base.length - 1, true))],
    ['a length that is too large', changed((view) => view.setUint32(6, base.length + 1, true))],
    ['a section without commands', changed((view) => view.setUint16(10, 0, true))],
    ['a count above the number of commands', changed((view) => view.setUint16(10, 2, true))],
    ['1,001 commands', changed((view) => view.setUint16(10, 1001, true))],
    ['a fractional session version', changed((view) => view.setFloat64(16, 1.5, true))],
    ['ackedUpTo -0', changed((view) => view.setFloat64(24, -0, true))],
    ['a first sequence of NaN', changed((view) => view.setFloat64(32, Number.NaN, true))],
    [
      'a sequence beyond 2^53',
      changed(
        (view) => view.setFloat64(32, Number.MAX_SAFE_INTEGER, true) ?? view.setUint32(COMMAND + 8, 1, true),
      ),
    ],
    ['an unknown flag', changed((view) => view.setUint8(COMMAND + 1, 0x25))],
    ['a key of no bytes', changed((view) => view.setUint16(COMMAND + 2, 0, true))],
    ['a key of 16,395 bytes', changed((view) => view.setUint16(COMMAND + 2, 16_395, true))],
    ['a value of no bytes', changed((view) => view.setUint32(COMMAND + 4, 0, true))],
    ['a value longer than the section', changed((view) => view.setUint32(COMMAND + 4, 0xffff_ffff, true))],
    [
      'notAfter of infinity',
      changed((view) => view.setFloat64(COMMAND + 12, Number.POSITIVE_INFINITY, true)),
    ],
    ['a negative ifVersion', changed((view) => view.setFloat64(COMMAND + 20, -1, true))],
    ['an explicit ttl of 0', changed((view) => view.setFloat64(COMMAND + 28, 0, true))],
    ['a ttl above ten years', changed((view) => view.setFloat64(COMMAND + 28, limits.ttlMs + 1, true))],
    ['a fractional ttl', changed((view) => view.setFloat64(COMMAND + 28, 0.5, true))],
    ['an unknown value tag', changed((view) => view.setUint8(COMMAND + 37, 2))],
    ['an integer value of a wrong length', changed((view) => view.setUint8(COMMAND + 37, 1))],
  ]
  test.each(cases)('validateSection and decodeSections refuse %s', (_, bytes) => {
    expect(() => validateSection(bytes, { origin: 'client' })).toThrow(BadFrameError)
    expect(() => decodeSections(bytes)).toThrow(BadFrameError)
  })
})

describe('commands laid out by hand as the README describes', () => {
  const [SET, DEL, INCR, TOUCH, PERSIST, TRANSACT] = [1, 2, 3, 4, 5, 6]
  const KEY = 0x6b
  const float = (value: number): number[] => {
    const bytes = Buffer.alloc(8)
    bytes.writeDoubleLE(value)
    return [...bytes]
  }
  /** The changes of a transaction that deletes its key. */
  const oneDelete = [1, 0, DEL, 0, 1, 0, 0, 0, 0, 0, KEY]

  /** Returns a section with one command. It has the fields that its flags announce, so that no length is a reason to refuse it. */
  function laidOut(op: number, flags: number, parts: { by?: number; value?: number[] } = {}): Uint8Array {
    const { by = 1, value = op === SET ? [0, 0x76] : op === TRANSACT ? oneDelete : [] } = parts
    const version = (flags & 0b11) === 1 ? float(2) : []
    const ttl = (flags & 0b100) === 0 ? [] : float(3)
    const fixed = [op, flags, 1, 0, value.length, 0, 0, 0, 0, 0, 0, 0, ...float(7)]
    const head = encodeSection(commands(set())).subarray(0, 40)
    const options = [...(op === INCR ? float(by) : version), ...ttl]
    const bytes = Uint8Array.from([...head, ...fixed, ...options, KEY, ...value])
    new DataView(bytes.buffer).setUint32(6, bytes.length, true)
    return bytes
  }

  function isTaken(bytes: Uint8Array): boolean {
    try {
      validateSection(bytes, { origin: 'client' })
      return true
    } catch (error) {
      if (error instanceof BadFrameError) return false
      throw error
    }
  }

  const everyByte = Array.from({ length: 256 }, (_, byte) => byte)

  test('a hand-built command is accepted only with the op set, del, incr, touch, persist or transact', () => {
    const taken = everyByte.filter((op) => isTaken(laidOut(op, op === TOUCH ? 0b100 : 0)))
    expect(taken).toEqual([SET, DEL, INCR, TOUCH, PERSIST, TRANSACT])
  })

  test.each([
    { name: 'set', op: SET, may: 0b1_1111, must: 0 },
    { name: 'del', op: DEL, may: 0b1_0011, must: 0 },
    { name: 'incr', op: INCR, may: 0b1_0000, must: 0 },
    { name: 'touch', op: TOUCH, may: 0b1_0111, must: 0b100 },
    { name: 'persist', op: PERSIST, may: 0b1_0011, must: 0 },
    { name: 'transact', op: TRANSACT, may: 0b1_0000, must: 0 },
  ])('a $name command is accepted only with the flags that belong to its op', ({ op, may, must }) => {
    const taken = everyByte.filter((flags) => isTaken(laidOut(op, flags)))
    expect(taken).toEqual(everyByte.filter((flags) => (flags & ~may) === 0 && (flags & must) === must))
  })

  test.each([DEL, INCR, TOUCH, PERSIST])('a command with op %i is refused if it has a value', (op) => {
    expect(isTaken(laidOut(op, op === TOUCH ? 0b100 : 0, { value: [0, 0x76] }))).toBe(false)
  })

  test.each([
    [-5, true],
    [0.5, false],
    [-0, false],
    [2 ** 53, false],
  ])('incr and set accept the number %d as an integer: %s', (integer, isSafe) => {
    expect(isTaken(laidOut(INCR, 0, { by: integer }))).toBe(isSafe)
    expect(isTaken(laidOut(SET, 0, { value: [1, ...float(integer)] }))).toBe(isSafe)
  })
})

test('a value of 1 MiB is accepted, and a value one byte larger is refused', () => {
  const largest = commands(set({ value: { type: 'bytes', bytes: new Uint8Array(limits.valueBytes) } }))
  const bytes = encodeSection(largest)
  expect(validateSection(bytes, { origin: 'client' }).bytes).toBe(bytes.length)
  const tooLarge = commands(set({ value: { type: 'bytes', bytes: new Uint8Array(limits.valueBytes + 1) } }))
  expect(() => encodeSection(tooLarge)).toThrow(/value too large: 1048577 bytes/)
  const grown = new Uint8Array(bytes.length + 1)
  grown.set(bytes)
  const view = new DataView(grown.buffer)
  view.setUint32(6, grown.length, true)
  view.setUint32(44, limits.valueBytes + 2, true)
  expect(() => validateSection(grown, { origin: 'client' })).toThrow(/value length out of range/)
})

test.each([
  ['1,001 commands', commands(...Array.from({ length: 1001 }, () => set()))],
  ['no commands', commands()],
  ['an empty key', commands(set({ key: new Uint8Array(0) }))],
  ['a fractional notAfter', commands(set({ notAfter: 1.5 }))],
  ['a sequence of NaN', commands(set({ sequence: Number.NaN }))],
  ['a ttl above ten years', commands(set({ ttl: limits.ttlMs + 1 }))],
  ['an integer that is not safe', commands(set({ value: { type: 'integer', integer: 2 ** 53 } }))],
])('encoding a section with %s throws an assertion error, not BadFrameError', (_, wrong) => {
  expect(() => encodeSection(wrong)).toThrow(/./)
  expect(() => encodeSection(wrong)).not.toThrow(BadFrameError)
})
