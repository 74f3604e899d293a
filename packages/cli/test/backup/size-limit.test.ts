// What a restore compares the size of a backup with.
import type { NodeReport } from '@quorate/client'
import { expect, test } from 'vitest'
import { answered, nodeStatus, shardMap, unanswered } from '../../../inspection/test/support/reports.ts'
import { fetchSizeLimit } from '../../src/backup/cluster-stats.ts'

test("the size limit comes from the nodes' status, which any token may read, or else from the bootstrap", async () => {
  const call = { timeout: 1_000, signal: new AbortController().signal }
  const limitOf = (...reports: NodeReport[]): Promise<number> =>
    fetchSizeLimit({ status: async () => reports, shardMap: () => ({ ...shardMap([]), bytesMax: 7 }) }, call)
  expect(await limitOf(unanswered('n1'), answered(nodeStatus('n2', [], { maxBytes: 5 })))).toBe(5)
  expect(await limitOf(answered(nodeStatus('n1', [], { maxBytes: 0 })))).toBe(0)
  expect(await limitOf(unanswered('n1'))).toBe(7)
})
