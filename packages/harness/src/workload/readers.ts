// Clients that only read stay with the leader that answers them. A leader that was replaced, and does not know it, shows them the past.
import { startKeyed } from './keyed.ts'
import type { Workload } from './workload.ts'

const NAME = 'readers'
/** Few, so that what is read was written a moment ago. */
const KEYS = 8

export const readers: Workload = {
  name: NAME,
  about: 'some clients write, others only read and have no reason to look for another leader',
  start: async (context) => {
    const shape = {
      registerKeys: KEYS,
      counterKeys: 0,
      thinkMsMean: 10,
      weights: { get: 0, set: 1, cas: 0, incr: 0, del: 0 },
    }
    const writing = await startKeyed(context, NAME, shape, { alsoRead: () => reading.history })
    const reading = await context.repeat(`${NAME}-only`, async ({ run, random }) => {
      const key = writing.keys()[Math.floor(random.next() * KEYS)]
      if (key !== undefined) await run({ f: 'get', key })
    })
    return { ...writing, stop: async () => void (await Promise.all([writing.stop(), reading.stop()])) }
  },
}
