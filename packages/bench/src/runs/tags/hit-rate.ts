// Measures whether a stream of invalidations ends entries that have other tags.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cache } from '@quorate/client'
import { advisory, atLeast, reportOnly, type Stat } from '../stat.ts'

const ENTRIES = 1_000
const LOAD_BATCH_SIZE = 50
/** Each tick starts this many separate invalidations, and as many reads. That makes 100 of each per second. */
const CALLS_PER_TICK = 20
const TICK_MS = 200

interface HitRateOptions {
  readonly cache: Cache
  readonly minutes: number
}

export async function measureHitRate({ cache, minutes }: HitRateOptions): Promise<Stat[]> {
  const durationMs = minutes * 60_000
  // The tags have the same family as the invalidated ones, which is the harder case.
  const isHit = async (user: number): Promise<boolean> => {
    let loads = 0
    await cache.getOrSet(`profile:${user}`, () => (loads += 1), {
      ttl: durationMs + 3_600_000,
      tags: [`user:${user}`],
    })
    return loads === 0
  }
  const hitsAmong = async (users: readonly number[]): Promise<number> =>
    (await Promise.all(users.map(isHit))).filter(Boolean).length

  // Load in batches, because a load that waits for longer than its lease is not stored.
  for (let first = 0; first < 2 * ENTRIES; first += LOAD_BATCH_SIZE)
    await hitsAmong(range(first, LOAD_BATCH_SIZE))
  const startMs = performance.now()
  let [calls, hits] = [0, 0]
  do {
    const numbers = range(calls, CALLS_PER_TICK)
    const [found] = await Promise.all([
      hitsAmong(numbers.map((number) => number % ENTRIES)),
      ...numbers.map((number) => cache.invalidate(`user:${2 * ENTRIES + number}`)),
    ])
    hits += found
    calls += CALLS_PER_TICK
    await sleep(Math.max(0, startMs + (calls / CALLS_PER_TICK) * TICK_MS - performance.now()))
  } while (performance.now() - startMs < durationMs)
  const perSecond = (1_000 * calls) / (performance.now() - startMs)
  return [
    reportOnly('invalidated users', calls, ''),
    advisory(atLeast('invalidations', perSecond, 99, '/s')),
    atLeast('hit rate of other users', hits / calls, 0.99, ''),
    atLeast(
      'hit rate of users who were read only at the end',
      (await hitsAmong(range(ENTRIES, ENTRIES))) / ENTRIES,
      0.99,
      '',
    ),
  ]
}

const range = (first: number, length: number): number[] => Array.from({ length }, (_, at) => first + at)
