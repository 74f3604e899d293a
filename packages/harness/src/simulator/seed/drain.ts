// Moves every shard off a simulated node, and measures the impact on clients: the bytes of shard maps that they receive, and their latency.
import type { Cache } from '@quorate/client'
import { decodeServerFrame } from '@quorate/protocol'
import { createSimulatedClient } from './simulated-client.ts'
import { SimulatedCluster } from '../cluster/simulated-cluster.ts'
import { Trace } from '../cluster/trace.ts'
import { World } from '../cluster/world.ts'

const BUDGET_MS = 600_000
/** Poll sparingly, because querying the nodes' status costs more CPU than their actual work. */
const POLL_MS = 25
const THINK_MS = 2
/** The average number of keys per shard, which is high enough that almost every shard gets a key. */
const KEYS_PER_SHARD = 4

export interface MapTraffic {
  /** The number of welcome frames. Each new connection receives one, and it contains a shard map. */
  readonly welcomes: number
  /** The number of shard maps that nodes pushed unrequested. */
  readonly pushes: number
  /** The total size of all frames that contain a shard map. */
  readonly bytes: number
}

export interface ClientStats {
  readonly operations: number
  readonly slowestMs: number
  /** The error messages of the operations that failed. */
  readonly failures: readonly string[]
}

export class DrainScenario {
  readonly world: World
  readonly cluster: SimulatedCluster
  readonly #shards: number
  readonly #seen = new Map<string, MapTraffic>()

  /** Initially three nodes host all shards, and a fourth node is a spare that will take over replicas. */
  constructor(shards: number, seed: number) {
    this.#shards = shards
    this.world = new World(seed, new Trace(), (host) => host.startsWith('n'))
    const settings = { balanceLeadersMs: 0, segmentBytes: 65_536, retainBytes: 131_072 }
    const options = { nodes: 3, spares: 1, shards, settings, maxBytes: 0, removed: () => {} }
    this.cluster = new SimulatedCluster(this.world, options)
    this.world.frameArrived = (_, to, bytes) => {
      if (to.startsWith('c')) this.#count(to, bytes)
    }
  }

  async start(): Promise<void> {
    for (const name of ['n1', 'n2', 'n3']) this.cluster.startNode(name)
    await this.#until('every shard is served', () => this.cluster.served())
    this.cluster.startNode('n4')
    await this.#until('the fourth node has joined', () => {
      const statuses = this.cluster.statuses()
      return statuses.length === 4 && statuses.every(({ nodes }) => nodes.length === 4)
    })
  }

  async connect(name: string): Promise<Cache> {
    const client = await this.world.time.until(
      createSimulatedClient(name, this.world, this.cluster).connect(),
    )
    if (client === null) throw new Error(`${name} could not connect to any node`)
    return client.cache
  }

  /** Moves the shards to the given nodes one at a time, and returns the total duration in ms. */
  async move(nodes: readonly string[] = ['n2', 'n3', 'n4']): Promise<number> {
    const startedMs = this.world.time.nowMs
    for (let group = 1; group <= this.#shards; group += 1) {
      let change = 0
      const request = (): void =>
        this.cluster.metaLeader()?.changeMembership(group, nodes, (id) => (change = id))
      request()
      await this.#until(`shard ${group} has moved`, () => {
        if (change === 0) request()
        const status = this.cluster.machine('n4').status()
        return change > 0 && status !== null && status.mapEpoch > change && status.changes.length === 0
      })
    }
    return this.world.time.nowMs - startedMs
  }

  /** Reads and writes keys in all shards, repeating until `done` returns true. By default it makes a single pass. */
  async use(cache: Cache, done: () => boolean = () => true): Promise<ClientStats> {
    const { time, process } = this.world
    const failures: string[] = []
    let [operations, slowestMs] = [0, 0]
    do {
      for (let key = 0; key < this.#shards * KEYS_PER_SHARD; key += 1) {
        const startedMs = time.nowMs
        const call = key % 2 === 0 ? cache.get(`key-${key}`) : cache.set(`key-${key}`, key)
        await call.catch((error: unknown) => void failures.push(String(error)))
        operations += 1
        slowestMs = Math.max(slowestMs, time.nowMs - startedMs)
        await new Promise<void>((resolve) => void process.timers.after(THINK_MS, resolve))
      }
    } while (!done())
    return { operations, slowestMs, failures }
  }

  /** Returns the shard map traffic that the client has received so far. */
  mapsOf(client: string): MapTraffic {
    return this.#seen.get(client) ?? { welcomes: 0, pushes: 0, bytes: 0 }
  }

  #count(client: string, bytes: Uint8Array): void {
    const { type } = decodeServerFrame(bytes)
    if (type !== 'welcome' && type !== 'map') return
    const { welcomes, pushes, bytes: before } = this.mapsOf(client)
    this.#seen.set(client, {
      welcomes: welcomes + (type === 'welcome' ? 1 : 0),
      pushes: pushes + (type === 'map' ? 1 : 0),
      bytes: before + bytes.length,
    })
  }

  async #until(what: string, done: () => boolean): Promise<void> {
    if (!(await this.world.time.run(BUDGET_MS, done, POLL_MS)))
      throw new Error(`timed out waiting until ${what}`)
  }
}
