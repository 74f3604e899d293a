// The simulator's implementation of `Lab`, which injects faults into simulated processes and the in-memory network between them.
import { virtualLabLacks, type Ability } from '../../shared/lab/abilities.ts'
import type { ClockSkew, Lab } from '../../shared/lab/lab.ts'
import type { FaultHandle } from '../../shared/lab/network.ts'
import { SeededRandom } from '../../shared/seeded-random.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'
import { VirtualDisks } from './virtual-disks.ts'

export class VirtualLab implements Lab {
  readonly kind = 'virtual'
  readonly machines: Lab['machines']
  readonly network: Lab['network']
  readonly disks: VirtualDisks
  readonly #cluster: SimulatedCluster

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster
    this.machines = cluster.machines
    this.network = {
      hasClients: false,
      impair: async (links, impairment) => cluster.world.impair(links, impairment),
    }
    this.disks = new VirtualDisks(cluster)
  }

  lacks(ability: Ability): string | null {
    return virtualLabLacks(ability)
  }

  nowMs(): number {
    return this.#cluster.world.time.nowMs
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#cluster.world.process.schedule(ms, 'fault', resolve))
  }

  start(node: string): void {
    this.#cluster.restartNode(node)
  }

  async kill(node: string, how?: { readonly power: boolean }): Promise<FaultHandle | null> {
    const machine = this.#cluster.machine(node)
    if (!machine.running) return null
    machine.crash(how?.power === true)
    return { evidence: () => `${node} crashed`, end: () => this.start(node) }
  }

  async pause(node: string): Promise<FaultHandle | null> {
    const { process } = this.#cluster.machine(node)
    if (!process.alive) return null
    process.pause()
    const random = new SeededRandom(this.#cluster.world.seed, `${node} goes on after ${this.nowMs()}`)
    return {
      evidence: () =>
        process.deferredSinceStart > 0 ? `${process.deferredSinceStart} events were delayed` : null,
      end: () => process.resume(random),
    }
  }

  skewClock(node: string, skew: ClockSkew): FaultHandle | null {
    const { process } = this.#cluster.machine(node)
    // A rate of 0 is rejected, because no timer would ever fire.
    if (!process.alive || skew.rate === 0) return null
    process.skew(skew)
    return { evidence: () => 'the clock was skewed', end: () => process.skew({ rate: 1, wallOffsetMs: 0 }) }
  }
}
