// Sections that move slots, and marked commands.
import { describe, expect, test } from 'vitest'
import {
  BadFrameError,
  type Command,
  type CommandBody,
  decodeSections,
  encodeSection,
  limits,
  type MoveSection,
  type PurgeSection,
  type Section,
  type StageSection,
  validateSection,
  validateSections,
} from '../../src/index.ts'

const text = (value: string) => new TextEncoder().encode(value)
const hex = (section: Section) => Buffer.from(encodeSection(section)).toString('hex')
const compact = (...parts: string[]) => parts.join('').replaceAll(' ', '')

const move: MoveSection = {
  kind: 'move',
  group: 3,
  step: 'freeze',
  move: 17,
  slots: [5, 9],
  digests: [],
  lastVersion: 0,
  clock: 0,
}
const accept: MoveSection = {
  ...move,
  step: 'accept',
  digests: [
    { count: 1, low: 2, high: 3 },
    { count: 0, low: 0, high: 0 },
  ],
  lastVersion: 4,
  clock: 5,
}
const stage: StageSection = {
  kind: 'stage',
  group: 3,
  move: 17,
  entries: [
    { key: text('k'), version: 2, value: { type: 'bytes', bytes: text('v') }, expiresAt: 3, pinned: true },
  ],
  absent: [text('gone')],
}
const purge: PurgeSection = { kind: 'purge', group: 3, move: 17, slots: [5], keys: [text('k')] }

test('the sections of slot moves have the expected layout, byte for byte', () => {
  expect(hex(move)).toBe(compact('08 01 03000000 1b000000 0100', '02 0000000000003140 0200 0500 0900'))
  expect(hex(accept)).toBe(
    compact(
      '08 01 03000000 4b000000 0100',
      '03 0000000000003140 0200 0500 0900',
      '000000000000f03f 02000000 03000000 0000000000000000 00000000 00000000',
      '0000000000001040 0000000000001440',
    ),
  )
  expect(hex(stage)).toBe(
    compact(
      '09 01 03000000 3c000000 0100',
      '0000000000003140 01000000',
      '0000000000000040 0000000000000840 01 0100 02000000 6b 0076',
      '01000000 0400 676f6e65',
    ),
  )
  expect(hex(purge)).toBe(
    compact('0a 01 03000000 1f000000 0100', '0000000000003140 0100 0500 01000000 0100 6b'),
  )
})

test.each<Section>([move, accept, stage, purge])(
  'a $kind section is refused from a client and accepted from the log',
  (section) => {
    const bytes = encodeSection(section)
    expect(() => validateSection(bytes, { origin: 'client' })).toThrow(BadFrameError)
    expect(validateSection(bytes, { origin: 'log' })).toMatchObject({ kind: section.kind, count: 1 })
  },
)

describe('bad bytes', () => {
  const HEADER = 12
  const MOVED_SLOTS = HEADER + 9
  const changed = (section: Section, change: (view: DataView) => void) => {
    const bytes = encodeSection(section)
    change(new DataView(bytes.buffer, bytes.byteOffset))
    return bytes
  }
  const cases: readonly (readonly [string, Uint8Array])[] = [
    ['step 0', changed(move, (view) => view.setUint8(HEADER, 0))],
    ['an unknown step', changed(move, (view) => view.setUint8(HEADER, 8))],
    ['no move number', changed(move, (view) => view.setFloat64(HEADER + 1, 0, true))],
    ['no slot', changed(move, (view) => view.setUint16(MOVED_SLOTS, 0, true))],
    ['more slots than there are', changed(move, (view) => view.setUint16(MOVED_SLOTS, 16_385, true))],
    ['a slot twice', changed(move, (view) => view.setUint16(MOVED_SLOTS + 4, 5, true))],
    ['slots out of order', changed(move, (view) => view.setUint16(MOVED_SLOTS + 2, 10, true))],
    ['slot 16,384', changed(move, (view) => view.setUint16(MOVED_SLOTS + 4, limits.slots, true))],
    ['a freeze with a seal', changed(accept, (view) => view.setUint8(HEADER, 2))],
    ['an accept without a seal', changed(move, (view) => view.setUint8(HEADER, 3))],
    ['a count of -0', changed(accept, (view) => view.setFloat64(MOVED_SLOTS + 6, -0, true))],
    [
      'a log clock above the maximum',
      changed(accept, (view) => view.setFloat64(67, limits.logTimeMsMax + 2, true)),
    ],
    ['staged version 0', changed(stage, (view) => view.setFloat64(HEADER + 12, 0, true))],
    ['a fractional deadline', changed(stage, (view) => view.setFloat64(HEADER + 20, 0.5, true))],
    ['a pin of 2', changed(stage, (view) => view.setUint8(HEADER + 28, 2))],
    ['a staged key of no bytes', changed(stage, (view) => view.setUint16(HEADER + 29, 0, true))],
    ['a staged value of no bytes', changed(stage, (view) => view.setUint32(HEADER + 31, 0, true))],
    ['too many staged entries', changed(stage, (view) => view.setUint32(HEADER + 8, 4_097, true))],
    ['too many purged keys', changed(purge, (view) => view.setUint32(HEADER + 12, 4_097, true))],
  ]
  test.each(cases)('a section of a slot move is refused if it has %s', (_, bytes) => {
    expect(() => validateSection(bytes, { origin: 'log' })).toThrow(BadFrameError)
    expect(() => validateSections(bytes)).toThrow(BadFrameError)
    expect(() => decodeSections(bytes)).toThrow(BadFrameError)
  })
})

test.each<readonly [string, Section]>([
  ['a move without slots', { ...move, slots: [] }],
  ['slots out of order', { ...move, slots: [9, 5] }],
  ['a thaw with a seal', { ...accept, step: 'thaw' }],
  ['one seal for two slots', { ...accept, digests: accept.digests.slice(1) }],
  ['an empty stage section', { ...stage, entries: [], absent: [] }],
  ['a stage of 4,097 rows', { ...stage, absent: Array.from({ length: 4_096 }, () => text('k')) }],
  ['a purge of 4,097 rows', { ...purge, keys: Array.from({ length: 4_097 }, () => text('k')) }],
  ['an empty key', { ...purge, keys: [text('')] }],
])('encoding %s throws an assertion error, not BadFrameError', (_, wrong) => {
  expect(() => encodeSection(wrong)).toThrow(/./)
  expect(() => encodeSection(wrong)).not.toThrow(BadFrameError)
})

describe('commands marked with settles', () => {
  const condition = { type: 'always' } as const
  const bodies: readonly CommandBody[] = [
    { op: 'set', value: { type: 'integer', integer: 1 }, condition, ttl: 0 },
    { op: 'del', condition },
    { op: 'incr', by: 1 },
    { op: 'touch', condition, ttl: 1 },
    { op: 'persist', condition },
  ]
  const section = (command: Command): Section => ({
    kind: 'commands',
    group: 3,
    session: { group: 3, version: 1 },
    ackedUpTo: 0,
    commands: [command],
  })

  test.each(bodies)('a $op with the settles flag differs from the plain command by one bit', (body) => {
    const plain = section({ ...body, sequence: 1, notAfter: 2, key: text('k') })
    const marked = section({ ...body, sequence: 1, notAfter: 2, key: text('k'), settles: true })
    const expected = encodeSection(plain)
    const FLAGS = 41
    expected[FLAGS] = (expected[FLAGS] ?? 0) | 0b1_0000
    const bytes = encodeSection(marked)
    expect(bytes).toEqual(expected)
    expect(decodeSections(bytes)).toEqual([marked])
  })

  test('the header of a section reports whether one of its commands has the settles flag', () => {
    const bytes = encodeSection(
      section({ op: 'incr', by: 1, sequence: 1, notAfter: 2, key: text('k'), settles: true }),
    )
    expect(validateSection(bytes, { origin: 'client' }).settles).toBe(true)
    expect(validateSection(bytes, { origin: 'log' }).settles).toBe(true)
  })
})
