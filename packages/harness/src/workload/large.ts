// Values of 1 MB among small ones.
import { crc16 } from '@quorate/protocol'
import type { WorkloadShape } from './plan.ts'
import { findElections, spreadLeaders } from './elections.ts'
import { startKeyed } from './keyed.ts'
import { withLongValues } from './long-values.ts'
import type { Workload } from './workload.ts'

const LENGTH = 1_000_000
const ONE_IN = 12

const shape: WorkloadShape = {
  registerKeys: 16,
  counterKeys: 0,
  thinkMsMean: 20,
  weights: { get: 5, set: 4, cas: 0, incr: 0, del: 1 },
}

/** The name alone decides, so that a read knows what it has to find. */
const lengthOf = (name: string): number => (crc16(Buffer.from(name)) % ONE_IN === 0 ? LENGTH : 0)

export const large: Workload = {
  name: 'large',
  about: 'values of 1 MB among small ones, which cost no leader its place',
  start: async (context) => {
    const leading = await spreadLeaders(context)
    const load = await startKeyed(context, 'large', shape, { wrap: (one) => withLongValues(one, lengthOf) })
    return { ...load, lacks: (seen) => findElections(seen, leading) }
  },
}
