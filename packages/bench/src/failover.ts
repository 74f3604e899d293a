// Kills a leader with `kill -9` and measures how long each of its shards is unavailable for writes.
import { setTimeout as sleep } from 'node:timers/promises'
import { type Cache, connect } from '@quorate/client'
import { progress, type QuorateCluster } from '@quorate/harness'
import type { BenchOptions } from './arguments.ts'
import { keyName } from './load/keys.ts'
import { shardsLed } from './quorate/cluster.ts'
import type { Results } from './report/results.ts'

/** How long the writers run before each kill. */
const WARMUP_MS = 500
/** The minimum time to observe the shards after a kill. It is long enough for an outage to become visible. */
const OBSERVATION_MS_MIN = 2_000
const RECOVERY_TIMEOUT_MS = 60_000
const POLL_MS = 50
/** A shard has recovered if its last successful write is at most this old. */
const RECOVERED_WITHIN_MS = 250
/** Each shard has several writers, because a single one could be waiting for its timeout and miss the moment when the shard recovers. */
const WRITERS_PER_SHARD = 2
/** Bounds the search for one key in each shard. This many tries per shard are enough even if the keys hash unevenly. */
const KEYS_PER_SHARD = 64

/** Adds one measurement per kill. Its `gapsMs` holds the outage duration of each shard that the killed server led. */
export async function measureFailover(
  cluster: QuorateCluster,
  { kills, keys, shards }: BenchOptions,
  results: Results,
): Promise<void> {
  for (let run = 1; run <= kills; run++) {
    const { killed, gapsMs } = await killBusiestLeader(cluster)
    results.addScalar({ system: 'quorate', kind: 'gap', run, shards, keys, killed, gapsMs })
    progress(`kill ${run}: gaps ${JSON.stringify(gapsMs)} ms`)
  }
}

/** Kills the node that leads the most shards, and restarts it once they have recovered. Returns the outage of each of these shards. */
async function killBusiestLeader(cluster: QuorateCluster): Promise<{ killed: string; gapsMs: number[] }> {
  const probe = await AvailabilityProbe.start(cluster.endpoints, cluster.shards)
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
  return { killed: busiest.name, gapsMs }
}

/** Writes continuously to every shard to detect outages. */
class AvailabilityProbe {
  readonly #cache: Cache
  /** The time of each group's last successful write. `#longestMs` holds the longest gap between two such writes since `resetGaps`. */
  readonly #lastMs = new Map<number, number>()
  readonly #longestMs = new Map<number, number>()
  readonly #writers: Promise<void>[] = []
  #running = true

  /** `keys` maps each group to a key that it owns. */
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

  /** Returns the longest gap between successful writes in ms, including the gap that is still open. */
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
        // A failed write does not end the gap, because the shard is still unavailable.
        continue
      }
      this.#longestMs.set(group, this.longestMs(group))
      this.#lastMs.set(group, performance.now())
    }
  }
}
