// Benchmarks locks on real processes: how fast a lock passes between waiters, and how many log entries waiting causes
// (docs/guide/locks.md).
//
// The run fails if waiting writes to the log, or if a client's calls are served out of turn.
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Cache, connect } from '@quorate/client'
import {
  amount,
  checkRun,
  count,
  HarnessUsageError,
  type NamedRun,
  printLine,
  type QuorateCluster,
  text,
} from '@quorate/harness'
import { startCluster } from '../systems/quorate.ts'
import { atLeast, atMost, type Stat, formatStats, missedTargets } from './stat.ts'

const TIMEOUT_MS = 60_000

interface RunOptions {
  readonly programs: number
  readonly seconds: number
  readonly idleSeconds: number
}

export const lockBenchmark: NamedRun = checkRun({
  name: 'locks',
  about: 'measure lock hand-overs per second under contention, and log entries while waiters are idle',
  flags: {
    waiters: text('comma-separated numbers of waiters to measure', '10,100,10000'),
    programs: count('number of clients to spread the waiters over', 10),
    seconds: amount('how long to measure hand-overs', 8),
    idleSeconds: amount('how long one client holds the lock while all others wait', 8),
  },
  check: async ({ waiters, ...sizes }, directory) => {
    const waiterCounts = waiters.split(',').map(Number)
    if (!waiterCounts.every((size) => Number.isInteger(size) && size > 0))
      throw new HarnessUsageError('--waiters must be positive integers, such as 10,100')
    const cluster = await startCluster({ shards: 1, directory })
    const misses: string[] = []
    try {
      for (const size of waiterCounts) {
        const stats = await measure(cluster, size, sizes)
        printLine(`${formatStats(`${size.toLocaleString('en')} waiters`, stats)}\n`)
        misses.push(...missedTargets(stats))
      }
    } finally {
      await cluster.kill()
    }
    return misses
  },
})

async function measure(cluster: QuorateCluster, size: number, sizes: RunOptions): Promise<Stat[]> {
  const { programs, seconds, idleSeconds } = sizes
  const open = (): Promise<Cache> => connect(cluster.endpoints)
  const [owner, ...caches] = await Promise.all([
    open(),
    ...Array.from({ length: Math.min(size, programs) }, open),
  ])
  try {
    const name = `lock-${size}`
    const first = await owner.lock(name)
    const contenders = new LockContenders(name)
    await Promise.all(
      caches.map((cache, at) => contenders.join(cache, Math.ceil((size - at) / caches.length))),
    )
    const before = await entriesOf(cluster)
    await sleep(idleSeconds * 1_000)
    const idle = (await entriesOf(cluster)) - before
    const early = contenders.holds
    const startMs = performance.now()
    await first.release()
    await sleep(seconds * 1_000)
    const rate = contenders.holds / ((performance.now() - startMs) / 1_000)
    await contenders.leave()
    return [
      atLeast('hand-overs', rate, 1, '/s'),
      atMost(`log entries in ${idleSeconds} s without a hand-over`, idle, 0, ''),
      atMost('overlapping or out-of-order grants', early + contenders.wrong, 0, ''),
    ]
  } finally {
    await Promise.all([owner, ...caches].map((cache) => cache.close()))
  }
}

/** Returns the total number of committed log entries across all groups. */
async function entriesOf(cluster: QuorateCluster): Promise<number> {
  const statuses = await cluster.waitFor(
    'every node answers',
    TIMEOUT_MS,
    ({ length }) => length === cluster.machines.length,
  )
  const committed = new Map<number, number>()
  for (const { group, commitIndex } of statuses.flatMap(({ shards }) => shards))
    committed.set(group, Math.max(commitIndex, committed.get(group) ?? 0))
  return [...committed.values()].reduce((sum, index) => sum + index, 0)
}

/** Callers that repeatedly acquire the lock and release it immediately. */
class LockContenders {
  holds = 0
  /** The number of grants whose token did not increase, or that overtook an earlier call from the same client. */
  wrong = 0
  readonly #name: string
  readonly #leaving = new AbortController()
  readonly #callers: Promise<void>[] = []
  readonly #errors: unknown[] = []
  #token = 0

  constructor(name: string) {
    this.#name = name
    setMaxListeners(0, this.#leaving.signal)
  }

  /** Starts the callers, and resolves once the leader has received their lock requests. */
  async join(cache: Cache, callers: number): Promise<void> {
    const turns = { requested: 0, granted: 0 }
    for (let caller = 0; caller < callers; caller += 1) this.#callers.push(this.#repeat(cache, turns))
    await cache.get(`${this.#name}-behind-the-calls`, { timeout: TIMEOUT_MS })
  }

  /** Stops all callers. Rejects if any of their calls failed. */
  async leave(): Promise<void> {
    this.#leaving.abort()
    await Promise.all(this.#callers)
    if (this.#errors.length > 0) throw this.#errors[0]
  }

  async #repeat(cache: Cache, turns: { requested: number; granted: number }): Promise<void> {
    const { signal } = this.#leaving
    try {
      while (!signal.aborted) {
        turns.requested += 1
        const turn = turns.requested
        const lock = await cache.lock(this.#name, { signal })
        this.holds += 1
        if (turn < turns.granted || lock.token <= this.#token) this.wrong += 1
        turns.granted = turn
        this.#token = lock.token
        await lock.release()
      }
    } catch (error) {
      if (!signal.aborted) this.#errors.push(error)
    }
  }
}
