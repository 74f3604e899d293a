// The stored form of an entry with a stale window.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  encodeWindowedValue,
  unwindowedValue,
  type Value,
  valueHeaderOf,
  windowOf,
  withoutWindow,
} from '../../src/index.ts'

const values: fc.Arbitrary<Value> = fc.oneof(
  fc.record({ type: fc.constant('integer'), integer: fc.maxSafeInteger() }, { noNullPrototype: true }),
  fc.record({ type: fc.constant('bytes'), bytes: fc.uint8Array() }, { noNullPrototype: true }),
)
const headers = fc.record({
  origin: fc.stringMatching(/^[\da-f]{16}$/),
  moment: fc.maxSafeNat(),
  tags: fc.array(fc.string()),
})
const windows = fc
  .tuple(fc.integer({ min: 1 }), fc.nat(), fc.option(headers), values)
  .map(([freshUntil, windowMs, header, value]) => ({
    freshUntil,
    windowMs,
    tagged: header && { ...header, value },
    value,
  }))

test('a window survives its encoding, and a header read', async () => {
  await fc.assert(
    fc.property(windows, (window) => {
      const stored: Value = { type: 'bytes', bytes: encodeWindowedValue(window) }
      expect(windowOf(stored)).toEqual(window)
      const { freshUntil, windowMs, tagged } = window
      expect(windowOf(valueHeaderOf(stored))).toMatchObject({
        freshUntil,
        windowMs,
        tagged: tagged && { tags: tagged.tags },
      })
    }),
  )
})

test('neither a later deadline nor an earlier log clock extends the time to live', async () => {
  await fc.assert(
    fc.property(windows, fc.integer({ min: 1 }), (window, shiftMs) => {
      const { freshUntil, windowMs } = window
      const value: Value = { type: 'bytes', bytes: encodeWindowedValue(window) }
      for (const expiresAt of [0, freshUntil + windowMs, freshUntil + windowMs + shiftMs]) {
        const shown = withoutWindow({ value, expiresAt }, freshUntil - 1)
        expect(shown).toEqual({ value: unwindowedValue(window), expiresAt: freshUntil })
        expect(withoutWindow({ value, expiresAt }, freshUntil)).toBeNull()
      }
      const restoredEnd = Math.max(1, freshUntil - shiftMs)
      expect(withoutWindow({ value, expiresAt: restoredEnd + windowMs }, restoredEnd)).toBeNull()
    }),
  )
})
