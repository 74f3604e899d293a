// Fill leases on real nodes and by real clients, under virtual time, while the leader or the loader dies (H9, H10).
import { describe, expect, it } from 'vitest'
import { SimulatedCluster } from '../../src/simulator/cluster/simulated-cluster.ts'
import { createSimulatedClient, type SimulatedClient } from '../../src/simulator/seed/simulated-client.ts'
import { Trace } from '../../src/simulator/cluster/trace.ts'
import { World } from '../../src/simulator/cluster/world.ts'
import { smallSegments } from '../support/small-segments.ts'

const LOAD_MS = 300
const BUDGET_MS = 30_000
const TIMEOUT_MS = 20_000

interface Crowd {
  readonly seed: number
  readonly clients: number
  readonly callersOfEach: number
}

/** The nightly tier sets FILL_CLIENTS=1000. */
const crowds: readonly Crowd[] = [
  { seed: 1, clients: 8, callersOfEach: 25 },
  { seed: 2, clients: 8, callersOfEach: 25 },
  { seed: 3, clients: Number(process.env['FILL_CLIENTS'] ?? 200), callersOfEach: 1 },
]

interface Loading {
  readonly client: SimulatedClient
  readonly beganMs: number
  endedMs: number | null
}

class Loaders {
  readonly world: World
  readonly nodes: SimulatedCluster
  readonly clients: readonly SimulatedClient[]
  readonly loads: Loading[] = []
  readonly values: unknown[] = []
  readonly callersOfEach: number

  constructor({ seed, clients, callersOfEach }: Crowd) {
    this.callersOfEach = callersOfEach
    this.world = new World(seed, new Trace(), (host) => host.startsWith('n'))
    const options = {
      nodes: 3,
      spares: 0,
      shards: 1,
      settings: smallSegments,
      maxBytes: 0,
      removed: () => {},
    }
    this.nodes = new SimulatedCluster(this.world, options)
    for (const { name } of this.nodes.machines) this.nodes.startNode(name)
    this.clients = Array.from({ length: clients }, (_, at) =>
      createSimulatedClient(`c${at}`, this.world, this.nodes),
    )
  }

  async until(what: string, condition: () => boolean): Promise<void> {
    if (!(await this.world.until(condition, BUDGET_MS))) throw new Error(`not yet: ${what}`)
  }

  /** Lets all callers of all clients ask for one key that does not exist. */
  async requestMissingKey(lease?: number): Promise<void> {
    await this.until('served', () => this.nodes.served())
    for (const client of this.clients)
      void client.connect().then((connected) => {
        for (let caller = 0; caller < this.callersOfEach; caller += 1)
          void connected?.cache
            .getOrSet('cold', () => this.#load(client), { lease, timeout: TIMEOUT_MS })
            .then((value) => this.values.push(value))
      })
    await this.until('somebody loads', () => this.loads.length > 0)
  }

  async #load(client: SimulatedClient): Promise<string> {
    const load: Loading = { client, beganMs: client.clock.nowMs(), endedMs: null }
    this.loads.push(load)
    await client.clock.sleep(LOAD_MS)
    load.endedMs = client.clock.nowMs()
    return `${client.name} at ${load.beganMs}`
  }
}

describe('callers in many processes that miss one key', () => {
  it.each(crowds)(
    'H9: only one caller loads, even if the leader loses power during the load (%j)',
    async (crowd) => {
      const loaders = new Loaders(crowd)
      await loaders.requestMissingKey(10_000)
      const leader = loaders.nodes.leaders().find(({ group }) => group === 1)?.leader ?? 'n1'
      loaders.nodes.crashNode(leader, { powerLoss: true })
      await loaders.until('all have it', () => loaders.values.length === crowd.clients * crowd.callersOfEach)
      expect(loaders.loads).toHaveLength(1)
      expect(new Set(loaders.values).size).toBe(1)
    },
  )

  it.each(crowds)(
    'H10: exactly one more caller loads if the process of the first loader is killed (%j)',
    async (crowd) => {
      const loaders = new Loaders(crowd)
      await loaders.requestMissingKey(1_000)
      await loaders.world.pass(LOAD_MS / 2)
      const [first] = loaders.loads
      first?.client.crash()
      await loaders.until(
        'all others have it',
        () => loaders.values.length === (crowd.clients - 1) * crowd.callersOfEach,
      )
      expect(loaders.loads.map(({ endedMs }) => endedMs === null)).toEqual([true, false])
      expect(new Set(loaders.values).size).toBe(1)
      // The second load begins only when the dead client's lease is over by log time.
      const [one, other] = loaders.loads
      expect((other?.beganMs ?? 0) - (one?.beganMs ?? 0)).toBeGreaterThan(900)
      expect((other?.beganMs ?? 0) - (one?.beganMs ?? 0)).toBeLessThan(2_000)
    },
  )

  it('with the default lease, the other callers wait only a fraction of their timeout if the loader is killed', async () => {
    const loaders = new Loaders({ seed: 4, clients: 8, callersOfEach: 25 })
    await loaders.requestMissingKey()
    await loaders.world.pass(LOAD_MS / 2)
    loaders.loads[0]?.client.crash()
    await loaders.until('all others have it', () => loaders.values.length === 7 * 25)
    expect(loaders.loads.map(({ endedMs }) => endedMs === null)).toEqual([true, false])
    const [one, other] = loaders.loads
    expect((other?.beganMs ?? 0) - (one?.beganMs ?? 0)).toBeLessThan(TIMEOUT_MS / 8)
  })
})
