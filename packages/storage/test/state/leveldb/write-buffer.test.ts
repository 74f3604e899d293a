import { expect, it } from 'vitest'
import { BATCHES_MAX, WriteBuffer } from '../../../src/state/leveldb/write-buffer.ts'
import { CHAIN_ROWS } from '../../../src/state/checked/write-chain.ts'

/** Returns a buffer of 10 to 100 bytes, and for each flush a function that ends it. */
function bufferWithFlushes(bytesMax = 100) {
  const flushes: (() => void)[] = []
  const buffer = new WriteBuffer(10, bytesMax, () => new Promise((resolve) => void flushes.push(resolve)))
  return { buffer, flushes }
}

it.each([
  { asked: 0, capacity: 10 },
  { asked: 50, capacity: 50 },
  { asked: 1_000, capacity: 100 },
])('a write buffer that is resized to $asked bytes is flushed at $capacity', async ({ asked, capacity }) => {
  const { buffer, flushes } = bufferWithFlushes()
  buffer.resize(asked)
  await buffer.written(capacity - 1)
  expect(flushes).toHaveLength(0)
  await buffer.written(1)
  expect(flushes).toHaveLength(1)
})

it('writes go on during a flush, until the next buffer is full too', async () => {
  const { buffer, flushes } = bufferWithFlushes()
  await buffer.written(10)
  await buffer.written(9)
  const full = buffer.written(1)
  await new Promise(setImmediate)
  expect(flushes).toHaveLength(1)
  flushes[0]?.()
  await full
  expect(flushes).toHaveLength(2)
})

it('small batches are flushed before the chain of batch numbers wraps around', async () => {
  const { buffer, flushes } = bufferWithFlushes(Infinity)
  buffer.resize(Infinity)
  // The batches of two buffers can be in LevelDB's logs.
  expect(2 * BATCHES_MAX).toBeLessThan(CHAIN_ROWS)
  for (let batch = 0; batch < BATCHES_MAX; batch += 1) await buffer.written(1)
  expect(flushes).toHaveLength(1)
})
