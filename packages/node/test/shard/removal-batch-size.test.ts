import { expect, it } from 'vitest'
import { removalBatchSize } from '../../src/shard/expiry-sweeper.ts'

const stats = { slots: 1, pinnedBytes: 0, unservedBytes: 0, sessions: 0 }

it('a removal batch shrinks as entries get larger, but always holds at least one entry', () => {
  const removed = (keys: number, bytes: number): number => removalBatchSize({ ...stats, keys, bytes }, 256)
  expect(removed(0, 0)).toBe(256)
  expect(removed(1_000, 200_000)).toBe(256)
  expect(removed(10, 10 * 131_072)).toBe(32)
  expect(removed(10, 10 * 1_048_576)).toBe(4)
  expect(removed(1, 5_000_000)).toBe(1)
})
