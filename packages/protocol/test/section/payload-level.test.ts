import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  decodeSections,
  encodeSection,
  joinParts,
  SPLICE_RANGES_LEVEL,
  levelOfPayload,
  limits,
  LONG_KEYS_LEVEL,
  NOEVICTION_LEVEL,
  type Section,
} from '../../src/index.ts'
import { section } from '../support/arbitraries.ts'

const longKey = new Uint8Array(limits.shortKeyBytes + 1).fill(0x61)

/** Returns each copy of the value in which one key is long. */
function* withOneLongKey(value: unknown, isKey = false): Generator {
  if (value instanceof Uint8Array) {
    // The keys of a transaction keep their hash tag.
    if (isKey) yield Buffer.concat([value, longKey], longKey.length)
  } else if (Array.isArray(value))
    for (const [at, item] of value.entries())
      for (const changed of withOneLongKey(item, isKey)) yield value.with(at, changed)
  else if (typeof value === 'object' && value !== null)
    for (const [name, field] of Object.entries(value))
      for (const changed of withOneLongKey(field, ['key', 'keys', 'absent'].includes(name)))
        yield { ...value, [name]: changed }
}

const payloadOf = (sections: readonly Section[]): Uint8Array => Buffer.concat(sections.map(encodeSection))
function isValid(payload: Uint8Array): boolean {
  try {
    return decodeSections(payload).length > 0
  } catch {
    return false
  }
}

const effectsOn = (key: Uint8Array): Section => ({
  kind: 'effects',
  group: 1,
  base: 1,
  programs: [
    {
      attempt: null,
      slot: 0,
      result: { type: 'program', status: 'replied', reply: new Uint8Array(2_000) },
      effects: [{ op: 'delete', key }],
    },
  ],
})

test('a new level teaches `levelOfPayload`, `levelOfRow` and `levelOfFrame` what needs it, and then this test', () => {
  const range = { offset: 0, removed: 0, inserted: new Uint8Array(1) }
  const splice = { op: 'splice', key: Buffer.from('k'), expiresAt: 0, pinned: false, ranges: [range, range] }
  const result = { type: 'program', status: 'replied', reply: new Uint8Array(0) }
  const programs = [{ attempt: null, slot: 0, result, effects: [splice] }]
  const sections = [effectsOn(Buffer.from('k')), { kind: 'effects', group: 1, base: 1, programs }]
  for (const payload of [payloadOf(sections), joinParts(sections.map((one) => payloadOf([one])))])
    for (const allowed of [0, SPLICE_RANGES_LEVEL - 1])
      expect(levelOfPayload(payload, allowed)).toBe(SPLICE_RANGES_LEVEL)
})

test('the record of noeviction needs its level, also behind another section', () => {
  const payload = payloadOf([
    { kind: 'tick', group: 1 },
    { kind: 'noeviction', group: 1, planEpoch: 9 },
  ])
  for (const allowed of [0, NOEVICTION_LEVEL - 1])
    expect(levelOfPayload(payload, allowed)).toBe(NOEVICTION_LEVEL)
})

test('an entry needs the level of long keys if and only if one of its keys is long', async () => {
  await fc.assert(
    fc.property(
      fc.array(
        section.filter((one) => encodeSection(one)[1] === 1 && one.kind !== 'noeviction'),
        { minLength: 1, maxLength: 3 },
      ),
      (sections) => {
        expect(levelOfPayload(payloadOf(sections))).toBe(0)
        // The key of a transaction must be that of its first change, so some copies are malformed.
        for (const payload of [...withOneLongKey(sections)].map(payloadOf))
          expect(levelOfPayload(payload)).toBe(isValid(payload) ? LONG_KEYS_LEVEL : 0)
      },
    ),
  )
})

test('each part of a large entry counts, also after a malformed part', () => {
  const [short, long] = [Uint8Array.of(1), longKey].map((key) => encodeSection(effectsOn(key)))
  const malformed = short.with(1, 99)
  expect(levelOfPayload(joinParts([short, short]))).toBe(0)
  expect(levelOfPayload(joinParts([short, malformed, long]))).toBe(LONG_KEYS_LEVEL)
  expect(levelOfPayload(Buffer.concat([long, malformed]))).toBe(0)
})
