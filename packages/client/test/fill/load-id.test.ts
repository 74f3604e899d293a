import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { afterLease, renewedUntil, whileUnwatched } from '../../src/fill/load-id.ts'

test('a renewal keeps its load, and the fraction that old clients compare, and shortens the lease by at most a quarter', async () => {
  const leaseMs = fc.integer({ min: 1, max: 3_000 })
  const passedMs = fc.integer({ min: 0, max: 60_000 })
  await fc.assert(
    fc.property(leaseMs, passedMs, fc.nat(4_095), (lease, passed, fraction) => {
      const t = 1_800_000_000_000
      const known = t + lease + fraction / 4_096
      const until = renewedUntil(known, t + passed, lease)
      const leftMs = Math.floor(until) - (t + passed)
      expect(until % 1).toBe(known % 1)
      expect(leftMs).toBeLessThanOrEqual(lease)
      expect(leftMs).toBeGreaterThanOrEqual(0.75 * lease)
      const seen = afterLease(null, known, 0)
      expect(afterLease(lease < 256 ? seen : whileUnwatched(seen), until, passed + 1).since).toBe(0)
    }),
  )
})
