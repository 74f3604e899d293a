import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { changeBytes, ChangeChunk, type TaggedChange } from '../../src/client/change-chunk.ts'
import { encodeWatchRecord } from '../../src/client/watch-codec.ts'
import { encodeValue, type Value } from '../../src/values/value.ts'
import type { WatchedChange } from '../../src/client/watch.ts'

const natural = fc.maxSafeNat()
const place = {
  version: natural,
  index: natural,
  key: fc.uint8Array({ minLength: 1, maxLength: 400, size: 'max' }),
}
const value: fc.Arbitrary<Value> = fc.oneof(
  fc.record({ type: fc.constant('integer' as const), integer: fc.maxSafeInteger() }),
  fc.record({ type: fc.constant('bytes' as const), bytes: fc.uint8Array() }),
)
const change: fc.Arbitrary<WatchedChange> = fc.oneof(
  fc.record({ type: fc.constant('set' as const), ...place, value, expiresAt: natural }),
  fc.record({
    type: fc.constant('gone' as const),
    ...place,
    why: fc.constantFrom('deleted', 'expired', 'evicted'),
  }),
)

const tagged = (one: WatchedChange): TaggedChange =>
  one.type === 'set' ? { ...one, value: encodeValue(one.value) } : one

it('a completely full ChangeChunk returns the record and the key of each change', async () => {
  await fc.assert(
    fc.property(fc.array(change, { minLength: 1 }), (changes) => {
      const chunk = new ChangeChunk(changes.reduce((sum, one) => sum + changeBytes(tagged(one)), 0))
      const added = changes.map((one) => ({ one, start: chunk.add(tagged(one)) }))
      expect(chunk.freeBytes).toBe(0)
      for (const { one, start } of added) {
        expect([...chunk.record(start, changeBytes(tagged(one)))]).toEqual([...encodeWatchRecord(one)])
        expect(chunk.keyName(start)).toBe(Buffer.from(one.key).toString('latin1'))
      }
    }),
  )
})

it('a ChangeChunk refuses a record for which it has no room', () => {
  const gone = { type: 'gone', version: 1, index: 1, key: Uint8Array.of(1), why: 'deleted' } as const
  expect(() => new ChangeChunk(changeBytes(gone) - 1).add(gone)).toThrow('does not fit in the chunk')
})
