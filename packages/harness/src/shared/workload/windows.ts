// Clients increment counters in fixed time windows, like a rate limiter.
import { checkWindows } from '../check/windows.ts'
import type { Step } from './worker.ts'
import { requireCoverage, withEvictions, type Workload } from './workload.ts'

/** About the duration of an election, so that many windows end while there is no leader. */
const WINDOW_MS = 1_500
const KEYS = ['window-0', 'window-1']
/** The fraction of operations that are reads. The rest are increments. */
const GET_FRACTION = 0.3

const step: Step = ({ run, random }) => {
  const key = random.pick(KEYS)
  return run(
    random.chance(GET_FRACTION) ? { f: 'get', key } : { f: 'incr', key, argument: 1, ttl: WINDOW_MS },
  )
}

export const windows: Workload = {
  name: 'windows',
  about: 'fixed-window counters that expire on time and count each increment once',
  needs: ['quorate'],
  simulated: { share: 0.5, judgesEvictions: true },
  start: async (context) => {
    const clients = await context.repeat('windows', step, { bursts: { keys: () => KEYS } })
    const { history } = clients
    return {
      stop: () => clients.stop(),
      judge: async () => checkWindows(withEvictions(history, context), WINDOW_MS),
      lacks: () =>
        requireCoverage(
          history.some(({ applied }) => applied),
          'windows',
          'no increment was applied',
        ),
    }
  },
}
