// What a restore compares the size of a backup with.
import type { ClusterView, ShardMap } from '@quorate/client'
import { expect, test } from 'vitest'
import { fetchSizeLimit } from '../../src/backup/size-limit.ts'

test('the current size limit is used, or the initial limit if the cluster view does not report a limit', async () => {
  const options = { timeout: 1_000, signal: new AbortController().signal }
  const shardMap = (): ShardMap => ({ bytesMax: 7 }) as ShardMap
  const kept = (view: () => Promise<Partial<ClusterView>>): Promise<number> =>
    fetchSizeLimit({ admin: { view: view as () => Promise<ClusterView> }, shardMap }, options)
  expect(await kept(async () => ({ maxBytes: 5 }))).toBe(5)
  expect(await kept(async () => ({ maxBytes: 0 }))).toBe(0)
  expect(await kept(async () => ({}))).toBe(7)
  expect(await kept(() => Promise.reject(new Error('not allowed')))).toBe(7)
})
