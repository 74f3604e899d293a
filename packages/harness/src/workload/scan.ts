// Whole scans beside writes. Each key that a scan shows, or shows to be absent, counts as a read of it.
import type { Operation } from './history.ts'
import type { WorkloadShape } from './plan.ts'
import { scanKeys } from './scan-reads.ts'
import { cacheOf } from './cache-of.ts'
import { startKeyed } from './keyed.ts'
import type { Workload } from './workload.ts'

const SCANNERS = 2
const SCAN_EVERY_MS = 200

const shape: WorkloadShape = {
  registerKeys: 48,
  counterKeys: 8,
  briefKeys: 8,
  thinkMsMean: 10,
  weights: { get: 1, set: 4, cas: 1, incr: 1, del: 2 },
}

export const scan: Workload = {
  name: 'scan',
  about: 'whole scans beside writes, each page of which shows what was there',
  needs: ['quorate'],
  start: async (context) => {
    const reads: Operation[] = []
    const load = await startKeyed(context, 'scan', shape, { alsoRead: () => reads })
    const scanning = await context.repeat(
      'scanner',
      async ({ name, client }) =>
        void reads.push(...(await scanKeys(cacheOf(client), name, load.keys(), () => performance.now()))),
      { count: SCANNERS, thinkMs: SCAN_EVERY_MS },
    )
    return {
      stop: async () => void (await Promise.all([load.stop(), scanning.stop()])),
      judge: () => load.judge(),
      lacks: () =>
        reads.length > 0 ? [] : [{ by: 'scan', message: 'no scan brought a page', operations: [] }],
    }
  },
}
