// A client of a fake cluster whose time passes only while a test waits. The clock of this process follows that time.
import { type Cache, connect } from '@quorate/client'
import { vi } from 'vitest'
import { createFakeCluster, type FakeCluster } from '../../../client/test/support/fake-cluster.ts'

const WALL_MS = 1_800_000_000_000

export interface VirtualCache {
  readonly cache: Cache
  readonly cluster: FakeCluster
  /** Lets time pass until the promise settles. */
  readonly run: <T>(promise: Promise<T>) => Promise<T>
  /** Waits without letting time pass itself, for code that runs beside others. */
  readonly sleep: (ms: number) => Promise<void>
  /** How far the clock of this process is ahead of the cluster's, ms. */
  ahead: number
  readonly close: () => Promise<void>
}

export async function openVirtualCache(): Promise<VirtualCache> {
  const cluster = await createFakeCluster()
  cluster.pageEntries = 1_000
  const { time } = cluster
  cluster.logTime = () => WALL_MS + Math.floor(time.nowMs)
  const cache = await time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  const clock = vi.spyOn(Date, 'now')
  const virtual: VirtualCache = {
    cache,
    cluster,
    run: (promise) => time.until(promise, Number.POSITIVE_INFINITY),
    sleep: (ms) => new Promise((resolve) => void time.timers.after(ms, resolve)),
    ahead: 0,
    close: async () => {
      clock.mockRestore()
      await time.until(cache.close())
    },
  }
  clock.mockImplementation(() => WALL_MS + time.nowMs + virtual.ahead)
  return virtual
}
