import { encodeSection } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { VictimBatch } from '../../src/eviction/victim-batch.ts'

test('a full batch of the longest keys fits into one section', () => {
  const batch = new VictimBatch({ bytes: Infinity, count: 1_000, isUrgent: true })
  const key = new Uint8Array(16_384)
  for (let version = 1; !batch.isFull; version += 1) batch.add(key, version, key.length)
  expect(encodeSection({ kind: 'evict', group: 1, victims: batch.victims }).length).toBeLessThan(3_145_728)
})
