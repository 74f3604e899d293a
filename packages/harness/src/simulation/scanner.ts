// A client that only scans all entries, now and then, in half of the runs.
import type { Operation } from '../workload/history.ts'
import { scanKeys } from '../workload/scan-reads.ts'
import { SeededRandom } from './seeded-random.ts'
import { createSimulatedClient } from './simulated-client.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'
import type { World } from './world.ts'

const PAUSE_MS_MIN = 1_000
const PAUSE_MS_MAX = 6_000

export class Scanner {
  /** What the scans have shown, as reads. They do not count as load of the run. */
  readonly operations: Operation[] = []
  readonly #world: World
  readonly #cluster: SimulatedCluster
  readonly #keys: readonly string[]
  #working = false
  #stopped = false

  constructor(world: World, cluster: SimulatedCluster, keys: readonly string[]) {
    this.#world = world
    this.#cluster = cluster
    this.#keys = keys
  }

  get working(): boolean {
    return this.#working
  }

  start(): void {
    const random = new SeededRandom(this.#world.seed, 'scans')
    if (random.next() < 0.5) return
    this.#working = true
    void this.#run(random).then(() => {
      this.#working = false
    })
  }

  stop(): void {
    this.#stopped = true
  }

  async #run(random: SeededRandom): Promise<void> {
    const world = this.#world
    const { name, clock, cache } = createSimulatedClient('scanner', world, this.#cluster)
    while (!this.#stopped) {
      const connected = await cache()
      const found = connected === null ? [] : await scanKeys(connected, name, this.#keys, () => clock.nowMs())
      this.operations.push(...found)
      world.note(name, `${found.length} keys`)
      await clock.sleep(PAUSE_MS_MIN + random.next() * (PAUSE_MS_MAX - PAUSE_MS_MIN))
    }
  }
}
