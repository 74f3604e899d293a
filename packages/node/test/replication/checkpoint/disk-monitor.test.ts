import { setImmediate as nextTurn } from 'node:timers/promises'
import type { DirectoryUsage } from '@quorate/storage'
import { expect, test, vi } from 'vitest'
import { DiskMonitor } from '../../../src/replication/checkpoint/disk-monitor.ts'

const usage: DirectoryUsage = { logBytes: 1, tableBytes: 2, valueFileBytes: 100, otherBytes: 3, files: 20 }

function worldOf({ deadBytes = 0, storedBytes = 1000, files = usage.files }) {
  let now = 0
  const measureUsage = vi.fn<() => Promise<DirectoryUsage>>(async () => ({ ...usage, files }))
  const monitor = new DiskMonitor({
    storage: {
      freeBytes: () => 50,
      sizes: { lowBytes: 10 },
      measureUsage,
      store: { deadValueBytes: () => deadBytes },
    },
    replicas: { storedBytes },
    now: () => now,
  })
  const tickAt = (at: number): Promise<void> => {
    now = at
    monitor.tick(at)
    return nextTurn()
  }
  return { monitor, measureUsage, tickAt }
}

test.each([
  ['the dead values that the store knows', { deadBytes: 30 }, 30],
  ['at least the excess of the files over the entries', { deadBytes: 30, storedBytes: 40 }, 60],
  ['at most the size of the files', { deadBytes: 300 }, 100],
])('garbage is %s', async (_, world, garbage) => {
  const { monitor, tickAt } = worldOf(world)
  await tickAt(0)
  expect(monitor.status.disk?.used).toEqual({ log: 1, tables: 2, values: 100 - garbage, garbage, other: 3 })
})

test.each([
  [20, 5_000],
  [10_000, 100_000],
])('a directory of %i files is measured every %i ms', async (files, pauseMs) => {
  const { measureUsage, tickAt } = worldOf({ files })
  await tickAt(0)
  await tickAt(pauseMs - 1)
  expect(measureUsage).toHaveBeenCalledTimes(1)
  await tickAt(pauseMs)
  expect(measureUsage).toHaveBeenCalledTimes(2)
})

test('no measurement begins while another one runs', async () => {
  const { measureUsage, tickAt } = worldOf({})
  measureUsage.mockReturnValue(new Promise(() => {}))
  await tickAt(0)
  await tickAt(60_000)
  expect(measureUsage).toHaveBeenCalledTimes(1)
})

test('a failed measurement withdraws the old figures, and is repeated', async () => {
  const { monitor, measureUsage, tickAt } = worldOf({})
  await tickAt(0)
  measureUsage.mockRejectedValueOnce(new Error('EIO'))
  await tickAt(5_000)
  expect(monitor.status).toEqual({ disk: { freeBytes: 50, reserveBytes: 10 } })
  await tickAt(10_000)
  expect(monitor.status.disk?.used?.log).toBe(1)
})
