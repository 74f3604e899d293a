// A workload that mixes 1 MB values with small values.
import { findElections, spreadLeaders } from './elections.ts'
import { partOfCombined, startKeyed } from './keyed.ts'
import { LongValues } from './long-values.ts'
import type { WorkloadShape } from '../history/plan.ts'
import type { Workload } from './workload.ts'

const LENGTH = 1_000_000

const shape: WorkloadShape = {
  registerKeys: 16,
  counterKeys: 0,
  thinkMsMean: 20,
  weights: { get: 5, set: 4, del: 1 },
}

export const large: Workload = {
  name: 'large',
  about: '1 MB values mixed with small ones, which must not trigger an election',
  // With eviction enabled, a simulated cluster's size limit is smaller than one large value.
  simulated: { ...partOfCombined, judgesEvictions: false },
  start: async (context) => {
    const leading = await spreadLeaders(context)
    const load = await startKeyed(context, 'large', shape, { values: LongValues.amongShortOnes(LENGTH) })
    return { ...load, lacks: (seen) => findElections(seen, leading) }
  },
}
