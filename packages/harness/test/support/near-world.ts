// Real nodes and real clients in a simulated world, for tests of near caches. Each client is a process that can stand still or die.
import { type Cache, connect, type ConnectOptions, type OperationEvent } from '@quorate/client'
import type { NodeStatus } from '@quorate/node'
import { expect } from 'vitest'
import { createProcessNetwork } from '../../src/simulator/cluster/process-network.ts'
import { SeededRandom } from '../../src/shared/seeded-random.ts'
import { SimulatedCluster } from '../../src/simulator/cluster/simulated-cluster.ts'
import { clientAddressOf, type SimulatedMachine } from '../../src/simulator/cluster/simulated-machine.ts'
import { SimulatedProcess } from '../../src/simulator/cluster/simulated-process.ts'
import { Trace } from '../../src/simulator/cluster/trace.ts'
import { World } from '../../src/simulator/cluster/world.ts'
import { smallSegments } from './small-segments.ts'

export interface Program {
  readonly cache: Cache
  readonly process: SimulatedProcess
  /** The ends of its operations, the newest last. */
  readonly events: OperationEvent[]
}

export class NearWorld {
  readonly world: World
  readonly cluster: SimulatedCluster
  #programs = 0

  private constructor({ seed = 1, nodes = 3, shards = 1, maxBytes = 0, allowAdmin = false }) {
    this.world = new World(seed, new Trace(), (host) => host.startsWith('n'))
    const settings = { ...smallSegments, balanceLeadersMs: 0 }
    this.cluster = new SimulatedCluster(this.world, {
      nodes,
      spares: 0,
      shards,
      settings,
      maxBytes,
      allowAdmin,
      removed: () => {},
    })
  }

  static async start(
    options: {
      seed?: number
      nodes?: number
      shards?: number
      maxBytes?: number
      allowAdmin?: boolean
    } = {},
  ): Promise<NearWorld> {
    const near = new NearWorld(options)
    for (const { name } of near.cluster.machines) near.cluster.startNode(name)
    await near.until(() => near.cluster.served())
    return near
  }

  /** Starts a program that reads by lease through a near cache. */
  reader(options: ConnectOptions = {}): Promise<Program> {
    return this.program({ nearCacheBytes: 1_000_000, consistency: 'lease', ...options })
  }

  /** The host of the program that will start next. */
  get nextProgram(): string {
    return `c${this.#programs + 1}`
  }

  /** Pass `open` to use the client of the last release. */
  async program(options: ConnectOptions = {}, open: typeof connect = connect): Promise<Program> {
    const { world, cluster } = this
    const name = this.nextProgram
    this.#programs += 1
    const process = new SimulatedProcess(name, world.time)
    const network = createProcessNetwork(process, world.hub.networkFor(name), world)
    const runtime = {
      clock: process.clock,
      timers: process.timers,
      random: new SeededRandom(world.seed, name),
      network,
    }
    const events: OperationEvent[] = []
    const endpoints = cluster.machines.map((machine) => clientAddressOf(machine.name))
    const cache = await this.wait(
      open(endpoints, { runtime, observer: (event) => events.push(event), ...options }),
    )
    return { cache, process, events }
  }

  wait<T>(promise: Promise<T>): Promise<T> {
    return this.world.time.until(promise)
  }

  async pass(ms: number): Promise<void> {
    await this.world.time.run(ms)
  }

  async until(done: () => boolean): Promise<void> {
    expect(await this.world.time.run(60_000, done, 5)).toBe(true)
  }

  /** Returns how long the operation takes, ms of virtual time. */
  async time(operation: Promise<unknown>): Promise<number> {
    const startedAt = this.world.time.nowMs
    await this.wait(operation)
    return this.world.time.nowMs - startedAt
  }

  /** Reads the key, and says where the answer came from. */
  async read({ cache, events }: Program, key: string): Promise<[value: unknown, from: 'memory' | 'node']> {
    const value = await this.wait(cache.get(key))
    return [value, events.at(-1)?.attempts === 0 ? 'memory' : 'node']
  }

  /** Reads the keys until the program has each in its memory. The first grant of a cluster waits for the mark. */
  async remember(program: Program, ...keys: string[]): Promise<void> {
    for (const key of keys)
      for (let reads = 0; (await this.read(program, key))[1] === 'node'; reads += 1) {
        expect(reads).toBeLessThan(200)
        await this.pass(10)
      }
  }

  /** Lets nothing pass between these hosts and the other nodes. */
  cutOff(...hosts: string[]): void {
    const others = this.cluster.machines.map(({ name }) => name).filter((name) => !hosts.includes(name))
    const severs = (from: string, to: string): boolean => hosts.includes(from) && others.includes(to)
    this.world.hub.partition((from, to) => severs(from, to) || severs(to, from))
  }

  leader(group = 1): SimulatedMachine {
    return this.cluster.machine(
      this.cluster.leaders().find((found) => found.group === group)?.leader ?? 'nobody',
    )
  }

  figures(group = 1): NonNullable<NodeStatus['near']> {
    const near = this.leader(group).status()?.near
    if (near === undefined) throw new Error('the leader has no status')
    return near
  }
}
