// The control for the checker of locks: a holder whose clocks are too slow believes in its lock for too long.
import { checkLocks } from '../check/locks.ts'
import type { Violation } from '../check/violation.ts'
import { LockHistory } from '../workload/lock-history.ts'
import { NearCacheScenario } from './near-cache-scenario.ts'

const LOCK = 'job'
const TTL_MS = 2_000

/**
 * The clocks of a holder run at `rate`, it is cut off, and another client gets the lock. Resolves with what the checker finds. The clocks of
 * the nodes are right, so a rate below a quarter is beyond the promise.
 */
export async function holdWithSlowClock(rate: number): Promise<Violation[]> {
  const scene = await NearCacheScenario.start()
  const { host, world } = scene
  const history = new LockHistory({ nowMs: () => world.time.nowMs }, true)
  const take = (role: 'reader' | 'writer', client: string): Promise<unknown> => {
    const claim = { lock: LOCK, client, host, hasRun: () => true }
    const granted = scene.cacheOf(role).lock(LOCK, { ttl: TTL_MS })
    return world.time.until(granted.then((lock) => history.begin(claim, lock)))
  }
  host.skewClocks({ rate, wallOffsetMs: 0 })
  await take('reader', 'slow')
  // The first grant of a cluster waits for its level. Renewals bring the holder's time as close to the leader's as it gets.
  await world.pass(TTL_MS)
  host.cut('both')
  await take('writer', 'next')
  return checkLocks(history.events)
}
