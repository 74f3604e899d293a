// Keys of over 1 KiB. Every run with `--upgrade` writes them, because the check of levels can recognise them on disks and on the wire.
import { LONG_KEY_SUFFIX } from '../check/levels.ts'
import { partOfCombined, startKeyed } from './keyed.ts'
import type { WorkloadShape } from '../history/plan.ts'
import { joinScanners } from './scan.ts'
import type { Workload } from './workload.ts'

const shape: WorkloadShape = {
  registerKeys: 6,
  counterKeys: 2,
  briefKeys: 4,
  thinkMsMean: 10,
  weights: { get: 4, set: 4, cas: 1, incr: 2, del: 1 },
  suffix: LONG_KEY_SUFFIX,
}

export const longKeys: Workload = {
  name: 'long-keys',
  about: 'writes, reads, deadlines and scans of keys of over 1 KiB',
  needs: ['quorate'],
  simulated: { ...partOfCombined, extraShardBytes: 6_000 },
  start: async (context) => {
    const load = await startKeyed(context, 'long-keys', shape)
    await joinScanners(load)
    return load
  },
}
