import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { appendChecksum } from '../../../src/state/rows/checksum.ts'
import { RowEncoder } from '../../../src/state/rows/encoder.ts'
import type { RowBatch } from '../../../src/state/rows/engine.ts'
import { rowKey } from '../../../src/state/rows/key.ts'

/** There are few lengths, so that kept views are used again. */
const bytes = fc
  .tuple(fc.constantFrom(0, 1, 2, 496, 508, 3_000), fc.nat())
  .map(([length, filling]) => Buffer.alloc(length, `${filling}`))
const change = fc.record(
  {
    kind: fc.integer({ min: 1, max: 250 }),
    slot: fc.nat(16_383),
    key: bytes,
    value: fc.option(bytes),
    tail: bytes,
  },
  { requiredKeys: ['kind', 'slot', 'key', 'value'] },
)
const hex = (...parts: Uint8Array[]): string[] => parts.map((part) => Buffer.from(part).toString('hex'))

test('a row in reused memory has the same bytes as a row that is encoded alone', async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.nat(), fc.array(change, { minLength: 12 }), (group, generation, changes) => {
      const added: string[][] = []
      const add = (...parts: Uint8Array[]): void => void added.push(hex(...parts))
      const batch: RowBatch = { put: add, del: add, write: async () => {}, discard: async () => {} }
      const encoder = new RowEncoder()
      encoder.setGeneration(group, generation)
      for (const one of changes) encoder.add(batch, one)
      expect(added).toEqual(
        changes.map(({ value, tail = Buffer.of(), ...place }) => {
          const key = rowKey(group, generation, place)
          return value === null ? hex(key) : hex(key, appendChecksum(key, Buffer.concat([value, tail])))
        }),
      )
    }),
  )
})
