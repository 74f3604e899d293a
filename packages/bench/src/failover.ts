// Kills a server that leads (`kill -9`), and measures for how long each of its shards answers no write.
import { setTimeout as sleep } from 'node:timers/promises'
import { type Cache, connect } from '@quorate/client'
import { progress, type QuorateCluster } from '@quorate/harness'
import type { BenchOptions } from './arguments.ts'
import { keyName } from './load/keys.ts'
import { shardsLed } from './quorate/cluster.ts'
import type { Results } from './report/results.ts'

/** How long writes flow before a kill. */
const WARMUP_MS = 500
/** How long the shards are watched at least. One that stands still shows it within this time. */
const OBSERVATION_MS_MIN = 2_000
const RECOVERY_TIMEOUT_MS = 60_000
const POLL_MS = 50
/** A shard is back if its last answer is no older than this. */
const RECOVERED_WITHIN_MS = 250
/** A single writer that waits for its deadline would hide that the shard is back. */
const WRITERS_PER_SHARD = 2
/** Bounds the search for one key of every shard. So many keys are enough, however the hash spreads them. */
const KEYS_PER_SHARD = 64

/** Adds one measurement per kill. Its `gapsMs` has a number for every shard that the killed server led. */
export async function measureFailover(
  cluster: QuorateCluster,
  { kills, keys, shards }: BenchOptions,
  results: Results,
): Promise<void> {
  for (let run = 1; run <= kills; run++) {
    const probe = await AvailabilityProbe.start(cluster.endpoints, shards)
    await sleep(WARMUP_MS)
    const led = await shardsLed(cluster)
    const groups = led.reduce((most, one) => (one.length > most.length ? one : most))
    const busiest = cluster.machines[led.indexOf(groups)]
    if (busiest === undefined || groups.length === 0) throw new Error('no node leads a shard')
    probe.resetGaps()
    await busiest.kill()
    await sleep(OBSERVATION_MS_MIN)
    await probe.waitForRecovery(groups)
    const gapsMs = groups.map((group) => Math.round(probe.longestMs(group)))
    await probe.stop()
    await cluster.start(RECOVERY_TIMEOUT_MS)
    results.addScalar({ system: 'quorate', kind: 'gap', run, shards, keys, killed: busiest.name, gapsMs })
    progress(`kill ${run}: gaps ${JSON.stringify(gapsMs)} ms`)
  }
}

/** A steady pulse of writes to every shard. */
class AvailabilityProbe {
  readonly #cache: Cache
  /** When each group last answered, and the longest time between two of its answers since `resetGaps`. */
  readonly #lastMs = new Map<number, number>()
  readonly #longestMs = new Map<number, number>()
  readonly #writers: Promise<void>[] = []
  #running = true

  /** `keys` has a key of each group. */
  private constructor(cache: Cache, keys: ReadonlyMap<number, string>) {
    this.#cache = cache
    for (const [group, key] of keys) {
      this.#lastMs.set(group, performance.now())
      for (let writer = 0; writer < WRITERS_PER_SHARD; writer++) this.#writers.push(this.#write(group, key))
    }
  }

  static async start(endpoints: readonly string[], shards: number): Promise<AvailabilityProbe> {
    const cache = await connect(endpoints)
    const keys = new Map<number, string>()
    for (let number = 0; keys.size < shards; number++) {
      if (number > shards * KEYS_PER_SHARD) throw new Error(`no key found for ${shards - keys.size} shards`)
      const key = keyName(number)
      await cache.set(key, number, {
        observer: ({ group }) => {
          if (group !== null && !keys.has(group)) keys.set(group, key)
        },
      })
    }
    return new AvailabilityProbe(cache, keys)
  }

  resetGaps(): void {
    this.#longestMs.clear()
  }

  /** Returns the longest time without an answer, in ms. The time since the last answer counts too. */
  longestMs(group: number): number {
    return Math.max(this.#longestMs.get(group) ?? 0, this.#silentMs(group))
  }

  async waitForRecovery(groups: readonly number[]): Promise<void> {
    const deadlineMs = performance.now() + RECOVERY_TIMEOUT_MS
    while (groups.some((group) => this.#silentMs(group) > RECOVERED_WITHIN_MS)) {
      if (performance.now() > deadlineMs)
        throw new Error(`a shard has been unavailable for ${RECOVERY_TIMEOUT_MS} ms`)
      await sleep(POLL_MS)
    }
  }

  async stop(): Promise<void> {
    this.#running = false
    await Promise.all(this.#writers)
    await this.#cache.close()
  }

  #silentMs(group: number): number {
    return performance.now() - (this.#lastMs.get(group) ?? Number.NEGATIVE_INFINITY)
  }

  async #write(group: number, key: string): Promise<void> {
    while (this.#running) {
      try {
        await this.#cache.set(key, 1)
      } catch {
        // A failure is no answer: the shard stands still.
        continue
      }
      this.#longestMs.set(group, this.longestMs(group))
      this.#lastMs.set(group, performance.now())
    }
  }
}
