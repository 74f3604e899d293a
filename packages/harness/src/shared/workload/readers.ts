// A workload with read-only clients, which stay with a leader for as long as it responds. This exposes stale reads from a leader that does
// not know it was deposed.
import { partOfCombined, startKeyed } from './keyed.ts'
import type { WorkloadShape } from '../history/plan.ts'
import type { Step } from './worker.ts'
import type { Workload } from './workload.ts'

/** Few keys, so that reads hit recently written values. */
const shape: WorkloadShape = { registerKeys: 8, counterKeys: 0, thinkMsMean: 10, weights: { set: 1 } }

export const readers: Workload = {
  name: 'readers',
  about: 'some clients write while others only read, and so may stay with a deposed leader',
  simulated: partOfCombined,
  start: async (context) => {
    const load = await startKeyed(context, 'readers', shape, { isLoyal: true })
    const read: Step = ({ run, random }) => run({ f: 'get', key: random.pick(load.keys()) })
    await load.join('readers-only', read, { isLoyal: true })
    return load
  },
}
