// A workload of calls that are large by the real limits, so that they pass the worker thread and travel in fragments.
import { KeyGroup, startKeyGroup } from './key-group.ts'
import { startKeyed } from './keyed.ts'
import { LongValues } from './long-values.ts'
import type { WorkloadShape } from '../history/plan.ts'
import type { Workload } from './workload.ts'

const VALUE_LENGTH = 5_000_000
/** With its ten keys, an increment of the group writes 5,000 other keys with 5 MB, and its reply of 400 KB stays in rows. */
const BULK = { keys: 500, valueBytes: 1_000, replyBytes: 40_000 }
/** An increment holds its shard, which must also have time for the values. */
const GROUP_PACE = { count: 2, workers: 1, thinkMs: 3_000 }

const shape: WorkloadShape = {
  registerKeys: 8,
  counterKeys: 0,
  thinkMsMean: 400,
  weights: { get: 5, set: 4, cas: 2, del: 1 },
}

export const largeCalls: Workload = {
  name: 'large-calls',
  about: 'scripts that change 5,000 keys, and values of 5 MB: nobody sees a part of either',
  needs: ['quorate'],
  // A write may wait for large calls of other clients, and then for an election.
  hasShortTimeouts: true,
  whyNotSimulated: 'its sizes are too slow to simulate; use scripts and queues with --large',
  start: async (context) => {
    const [values, group] = await Promise.all([
      startKeyed(context, 'large-calls', shape, { values: LongValues.amongShortOnes(VALUE_LENGTH) }),
      startKeyGroup(context, new KeyGroup(BULK), GROUP_PACE),
    ])
    return {
      ...group,
      stop: async () => void (await Promise.all([values.stop(), group.stop()])),
      judge: async () => [...(await values.judge()), ...(await group.judge())],
    }
  },
}
