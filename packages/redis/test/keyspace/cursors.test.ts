// Scans that wait for their clients.
import { expect, it } from 'vitest'
import { OpenScans } from '../../src/keyspace/cursors.ts'

it('a scan cursor resumes only once, and only for the same owner and database', () => {
  const scans = new OpenScans()
  const [owner, first, second] = [{}, Buffer.from(''), Buffer.from('1')]
  const scan = { pages: { next: async () => ({ done: true as const, value: undefined }) }, end: 16 }
  const cursor = scans.keep(scan, owner, first)
  expect([scans.take(cursor, {}, first), scans.take(cursor, owner, second)]).toEqual([null, null])
  expect(scans.take(cursor, owner, first)).toBe(scan)
  expect(scans.take(cursor, owner, first)).toBe(null)
})
