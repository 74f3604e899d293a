// The negative control for the lock checker: a holder whose clocks run too slowly keeps using its lock after it has expired.
import { checkLocks } from '../../shared/check/locks.ts'
import type { Violation } from '../../shared/check/violation.ts'
import { LockHistory } from '../../shared/workload/lock-history.ts'
import { NearCacheScenario } from './near-cache-scenario.ts'

const LOCK = 'job'
const TTL_MS = 2_000

/**
 * Partitions a lock holder whose clocks run at `rate`, and lets another client acquire the lock. Resolves with the checker's violations.
 * The nodes' clocks are correct, so Quorate's guarantee only covers a `rate` of at least 0.25.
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
  // Wait for a few renewals, which bring the holder's expiry timer as close to the leader's as possible.
  await world.pass(TTL_MS)
  host.cut('both')
  await take('writer', 'next')
  return checkLocks(history.events)
}
