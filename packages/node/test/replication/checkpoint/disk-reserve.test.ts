// Pops on a large disk that other files have filled (docs/correctness.md, rule 15).
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { DiskReserve } from '../../../src/replication/checkpoint/disk-reserve.ts'
import { SpaceReclaimer } from '../../../src/replication/checkpoint/space-reclaimer.ts'

const MIB = 2 ** 20

/** Tries 300 pops of one shard with 20 GB. Each leaves its row behind, and writes its reply. */
async function drain({ freeBytes, jobBytes, hasView = false }) {
  let [liveBytes, fileBytes] = [20_000 * MIB, 20_000 * MIB + (hasView ? 500 * MIB : 0)]
  const store = {
    fileBytes: async () => fileBytes,
    collectValues: async () => true,
    valueFileBytes: () => 0,
    mergeDropped: async () => true,
    mergeFiles: async () => {
      if (!hasView) [freeBytes, fileBytes] = [freeBytes + fileBytes - liveBytes, liveBytes]
      return !hasView
    },
  }
  const storage = { store, lowOnSpace: true, sizes: { lowBytes: 1_024 * MIB }, freeBytes: () => freeBytes }
  const reclaimer = new SpaceReclaimer({
    storage,
    replicas: { storedByShard: () => [{ group: 1, bytes: liveBytes }] },
  })
  const checkpointer = { onRelease: (released) => released() }
  const reserve = new DiskReserve({
    storage,
    reclaimer,
    checkpointer,
    memory: { bytes: 0 },
    halt: expect.unreachable,
  })
  let [pops, leastFreeBytes] = [0, freeBytes]
  for (let attempt = 0; attempt < 300; attempt += 1) {
    if (reserve.admit(jobBytes, -jobBytes) === null) {
      pops += 1
      liveBytes -= jobBytes
      fileBytes += jobBytes
      freeBytes -= jobBytes
      leastFreeBytes = Math.min(leastFreeBytes, freeBytes)
    }
    await nextTurn()
  }
  return { pops, leastFreeBytes }
}

it('pops of a few kilobytes wait for no merge while there is plenty of space for them', async () => {
  expect((await drain({ freeBytes: 600 * MIB, jobBytes: 5_000, hasView: true })).pops).toBe(300)
})

it('merges begin early enough to keep half of the free space, however small that is beside the reserve', async () => {
  const { pops, leastFreeBytes } = await drain({ freeBytes: 120 * MIB, jobBytes: 3 * MIB })
  expect(pops).toBeGreaterThan(250)
  expect(leastFreeBytes).toBeGreaterThan(60 * MIB)
})
