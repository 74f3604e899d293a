import { encodeValue, encodeWatchRecord } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ChunkAllocator, HistoryChange } from '../../../src/shard/watch/history-change.ts'

const facts = { move: 0, at: 0, isRenewal: false, transactionVersion: 0 }
/** Lengths of values: tiny ones, those around the limit for shared chunks, and those beyond a whole chunk. */
const valueLength = fc.oneof(fc.nat(100), fc.integer({ min: 1_980, max: 2_060 }), fc.nat(40_000))

test("changes in the watch history keep their keys and records even if the log entry's bytes are overwritten", async () => {
  await fc.assert(
    fc.property(fc.array(valueLength, { minLength: 60, maxLength: 100 }), (lengths) => {
      const chunks = new ChunkAllocator()
      const all = lengths.map((length, index) => {
        const key = Buffer.from(`key:${index}`)
        const value = { type: 'bytes', bytes: Buffer.alloc(length, index) } as const
        const change = { type: 'set', version: index + 1, index, key, expiresAt: 0 } as const
        const record = encodeWatchRecord({ ...change, value })
        const tagged = encodeValue(value)
        const kept = new HistoryChange({ ...change, value: tagged }, facts, chunks)
        for (const given of [key, tagged]) given.fill(255)
        return { kept, record }
      })
      for (const [index, { kept, record }] of all.entries()) {
        expect(kept.name()).toBe(`key:${index}`)
        expect(Buffer.compare(kept.encoded(), record)).toBe(0)
      }
    }),
    { numRuns: 30 },
  )
})

// docs/guide/watch.md rounds these figures. Without them, a window of small changes would take several times its limit.
test.each([
  [100, 221],
  [3_000, 721],
])('a change with a value of %i bytes is counted with %i bytes of overhead', (length, beside) => {
  const [key, value] = [new Uint8Array(10), new Uint8Array(length)]
  const kept = new HistoryChange(
    { type: 'set', version: 1, index: 1, key, value, expiresAt: 0 },
    facts,
    new ChunkAllocator(),
  )
  expect(kept.memoryBytes).toBe(key.length + length + beside)
})
