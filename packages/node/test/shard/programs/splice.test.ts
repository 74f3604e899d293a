import {
  decodeSection,
  encodeSection,
  type LoggedEffect,
  loggedProgramBytes,
  EFFECTS_HEADER_BYTES,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { spliced } from '../../../src/shard/programs/splice.ts'

const stored = { key: Buffer.from('k'), expiresAt: 0, pinned: false }

/** Returns the effect as a follower decodes it. */
function logged(before: Buffer, after: Buffer): LoggedEffect | undefined {
  const effect = spliced(
    { op: 'put', ...stored, value: { type: 'bytes', bytes: after } },
    { ...stored, version: 1, value: { type: 'bytes', bytes: before } },
  )
  const result = { type: 'program', status: 'replied', reply: new Uint8Array(0) } as const
  const program = { attempt: null, slot: 0, result, effects: [effect] }
  const bytes = encodeSection({ kind: 'effects', group: 1, base: 1, programs: [program] })
  expect(bytes.length).toBe(EFFECTS_HEADER_BYTES + loggedProgramBytes(program))
  const { section } = decodeSection(bytes)
  return section.kind === 'effects' ? section.programs[0]?.effects[0] : undefined
}

it('the ranges of a splice turn the old value into the new one', async () => {
  const edit = fc.tuple(fc.nat(8_000), fc.nat(600), fc.nat(2))
  await fc.assert(
    fc.property(
      fc.nat(8_000),
      fc.integer({ min: -600, max: 600 }),
      fc.array(edit),
      (length, growth, edits) => {
        const before = Buffer.alloc(length, 'abcdefg')
        const after = Buffer.alloc(Math.max(0, length + growth), 'abcdefg')
        for (const [at, count, byte] of edits) after.subarray(at, at + count).fill(byte)
        const effect = logged(before, after)
        const ranges =
          effect?.op === 'splice' ? effect.ranges : [{ offset: 0, removed: length, inserted: after }]
        const applied = ranges.reduceRight(
          (value, { offset, removed, inserted }) =>
            Buffer.concat([value.subarray(0, offset), inserted, value.subarray(offset + removed)]),
          before,
        )
        expect(applied.equals(after)).toBe(true)
      },
    ),
  )
})
