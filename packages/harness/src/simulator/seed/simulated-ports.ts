// The real Redis ports on simulated nodes, with sockets in memory. A node opens a port for its first connection after each start.
import type { Server, Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { type Cache, connect } from '@quorate/client'
import type { QuorateNode } from '@quorate/node'
import type { RawClient } from '@quorate/protocol'
import { createSharedState, openRedisServer, redisCodec } from '@quorate/redis'
import { type Clock, idleMsOf, type PacerDeps } from '@quorate/runtime'
import type { ClusterSample } from '../../shared/check/resends.ts'
import type { Pause } from '../../shared/check/tracking.ts'
import type { PortHandlers, PortSocket } from '../../shared/store/store.ts'
import type { RedisPortKind } from '../../shared/workload/tenant.ts'
import type { RedisPorts } from '../../shared/workload/workload.ts'
import { portHostOf } from '../cluster/client-home.ts'
import { withCopyCheck } from '../../shared/check/request-copies.ts'
import { createProcessNetwork } from '../cluster/process-network.ts'
import { SeededRandom } from '../../shared/seeded-random.ts'
import type { SimulatedCluster } from '../cluster/simulated-cluster.ts'
import { portUsage, simulatedCpuUsage } from '../cluster/simulated-cpu-usage.ts'
import { clientAddressOf, type SimulatedMachine } from '../cluster/simulated-machine.ts'
import type { SimulatedProcess } from '../cluster/simulated-process.ts'
import type { World } from '../cluster/world.ts'
import { withWriteObserver } from '../cluster/write-observer.ts'

const PORT_NUMBERS = { plain: 6379, cluster: 6380 }
/** The delay in each direction. It is constant, so that chunks keep their order. No fault touches these connections. */
const LATENCY_MS = 0.25
/** How often a port's process is checked for a pause or its death. */
const CHECK_MS = 100

interface PortOptions {
  /** Its result may change only while no chunk is on its way. */
  readonly latencyMs?: () => number
  /** If true, the ports' pacers see a thread that is busy at times. Default: always idle. */
  readonly hasCpuLoad?: boolean
}

/** The ports of one process. */
interface Port {
  readonly process: SimulatedProcess
  readonly node: QuorateNode
  readonly servers: Partial<Record<RedisPortKind, Promise<Server>>>
  /** The latest client of each port, once its commands no longer wait for the plan. */
  readonly clients: Partial<Record<RedisPortKind, RawClient>>
  shared?: ReturnType<typeof createSharedState>
  /** Each function tells one client that its connection has closed. */
  readonly closers: Set<() => void>
}

export class SimulatedPorts implements RedisPorts {
  gatheredBatches = 0
  readonly pauses: Pause[] = []
  readonly #world: World
  readonly #cluster: SimulatedCluster
  readonly #ports = new Map<string, Port>()
  readonly #latencyMs: () => number
  readonly #hasCpuLoad: boolean
  #observe: ((bytes: Buffer) => void) | null = null
  #opened = 0

  constructor(
    world: World,
    cluster: SimulatedCluster,
    { latencyMs = () => LATENCY_MS, hasCpuLoad = false }: PortOptions = {},
  ) {
    this.#hasCpuLoad = hasCpuLoad
    this.#latencyMs = latencyMs
    this.#world = world
    this.#cluster = cluster
  }

  nodes(): string[] {
    return this.#cluster.machines
      .filter(({ responsiveNode }) => responsiveNode !== null)
      .map(({ name }) => name)
  }

  connect(name: string, handlers: PortHandlers, kind: RedisPortKind = 'plain'): PortSocket {
    const machine = this.#cluster.machine(name)
    const port = this.#portOf(machine)
    const { process, closers } = port
    const server = (port.servers[kind] ??= new Promise((resolve, reject) =>
      process.receiveLater('port', 0, () => void this.#open(machine, port, kind).then(resolve, reject)),
    ))
    const later = (run: () => void): void =>
      void this.#world.process.schedule(this.#latencyMs(), 'redis', run)
    const closed = (): void => later(() => void (closers.delete(closed) && handlers.closed()))
    closers.add(closed)
    const socket = createSocket((this.#opened += 1), closed, (chunk) => {
      if (process.alive) later(() => (closers.has(closed) ? handlers.data(chunk) : reset()))
    })
    const atPort = (run: (listener: Server) => unknown): void =>
      later(() => process.receive('redis', 0, () => void server.then(run), socket))
    // As with TCP, the port cannot tell a closed socket from a half-closed one until it has written to it.
    const end = (): void => atPort(() => socket.destroyed || socket.push(null))
    const reset = (): void => atPort(() => socket.destroy(new Error('write EPIPE')))
    atPort((listener) => listener.emit('connection', socket))
    return {
      write: (chunk) => atPort(() => socket.destroyed || socket.push(chunk)),
      end,
      close: () => {
        closers.delete(closed)
        end()
      },
    }
  }

  observeWrites(observe: (bytes: Buffer) => void): void {
    this.#observe = observe
  }

  shardOf(name: string, slot: number, kind: RedisPortKind): number | null {
    const port = this.#ports.get(name)
    return port?.process.alive === true ? (port.clients[kind]?.shardOf(slot) ?? null) : null
  }

  sample(): ClusterSample {
    const running = this.#cluster.machines.filter((machine) => machine.running)
    const leaders = running.flatMap((machine) =>
      (machine.status()?.shards ?? [])
        .filter(({ role }) => role === 'leader')
        .map(({ group, term }) => [group, { node: machine.name, term }] as const),
    )
    const nodes = running.map(
      ({ name, process }) =>
        [name, { ownMs: process.clock.monotonicMs(), isPaused: process.paused }] as const,
    )
    return { atMs: this.#world.time.nowMs, nodes: new Map(nodes), leaders: new Map(leaders) }
  }

  #portOf(machine: SimulatedMachine): Port {
    const { name, process, responsiveNode: node } = machine
    const known = this.#ports.get(name)
    if (known?.process === process) return known
    if (node === null) throw new Error(`${name} accepts no connections`)
    if (known !== undefined) this.#died(name, known)
    const port: Port = { process, node, servers: {}, clients: {}, closers: new Set() }
    this.#ports.set(name, port)
    this.#watch(name, port)
    return port
  }

  #watch(name: string, port: Port): void {
    if (this.#ports.get(name) !== port) return
    if (!port.process.alive) return this.#died(name, port)
    const { nowMs } = this.#world.time
    if (port.process.paused) {
      const index = this.pauses.findLastIndex(({ node, toMs }) => node === name && toMs >= nowMs)
      const [last] = index === -1 ? [] : this.pauses.splice(index, 1)
      this.pauses.push({ node: name, fromMs: last?.fromMs ?? nowMs - CHECK_MS, toMs: nowMs + CHECK_MS })
    }
    this.#world.process.schedule(CHECK_MS, 'port', () => this.#watch(name, port))
  }

  #died(name: string, { closers }: Port): void {
    this.#world.hub.disconnect(portHostOf(name))
    for (const closed of closers) closed()
  }

  #pacingOf(name: string, clock: Clock): Omit<PacerDeps, 'timers'> {
    const now = (): number => clock.monotonicMs()
    // The threads are saturated until a batch has gathered, so that no run lacks one by chance.
    const usage = {
      ...portUsage,
      draw: (random: SeededRandom): number => (this.gatheredBatches === 0 ? 1 : portUsage.draw(random)),
    }
    const load = this.#hasCpuLoad
      ? simulatedCpuUsage(this.#world.seed, `${name}/port/${this.#opened}`, now, usage)
      : undefined
    return { now, idleMs: () => idleMsOf(clock, load), gathered: () => void (this.gatheredBatches += 1) }
  }

  /** Gives the server what `quorate serve` gives it. */
  async #open({ name, host }: SimulatedMachine, port: Port, kind: RedisPortKind): Promise<Server> {
    const { process, node } = port
    const world = this.#world
    const ownAddress = clientAddressOf(host)
    const random = new SeededRandom(world.seed, `${name}/${kind}-port/${this.#opened}`)
    const { clock, timers } = process
    const runtime = { clock, timers, random, ...this.#pacingOf(name, clock) }
    const connectWith = async (token: string | null): Promise<Cache> => {
      const plain = createProcessNetwork(
        process,
        world.hub.networkFor(portHostOf(name), token ?? undefined),
        {
          bottlenecks: world.bottlenecks,
          conditions: world.conditions,
          machineAt: world.machineAt,
          frameArrived: null,
        },
      )
      const checked = withCopyCheck(plain, (message) => world.fail(`the port of ${name}: ${message}`))
      const network = this.#observe === null ? checked : withWriteObserver(checked, this.#observe)
      const cache: Cache = await connect([ownAddress], {
        codec: redisCodec,
        nearCacheBytes: 0,
        retryInvalidations: false,
        runtime: { clock, timers, random, network },
      })
      node.watchRedisSettings((_, isConfirmed) => {
        if (isConfirmed) port.clients[kind] = cache as Cache & RawClient
      })
      return cache
    }
    const servers: Server[] = []
    await openRedisServer({
      host,
      port: PORT_NUMBERS[kind],
      isCluster: kind === 'cluster',
      ownAddress,
      endpointOf: (other) => ({ host: other.name, port: PORT_NUMBERS[kind] }),
      shared: (port.shared ??= createSharedState(node.largeProgramBytes, {
        link: node.portLink(),
        runtime,
        turnBudget: node.turnBudget,
      })),
      contact: node.portLink(),
      access: node.portLink(),
      watchSettings: (listener) => node.watchRedisSettings(listener),
      readsAllKeys: (token) => node.admits(token ?? undefined, 'read'),
      readablePrefixes: (token) => node.readablePrefixes(token ?? undefined),
      allowsAnonymous: () => node.admits(undefined),
      connect: connectWith,
      openMessages: (token, listener) => node.openMessages(token, listener),
      openShare: (from, resume) => node.openShare(from, resume),
      failed: (error) => world.failWith(`the Redis port of ${name} failed`, error),
      bound: (server) =>
        void servers.push(
          Object.assign(server, {
            listen: (_options: object, listening: () => void) => listening(),
            address: () => ({ address: host, family: 'IPv4', port: PORT_NUMBERS[kind] }),
          }),
        ),
    })
    return servers[0] as Server
  }
}

/** Returns the port's end of a connection. */
function createSocket(remotePort: number, closed: () => void, sent: (chunk: Buffer) => void): Socket {
  const stream = new Duplex({
    read: () => {},
    write: (chunk: Buffer, _, done) => {
      // A real socket may read the chunk much later, so a copy would hide that the port reuses it.
      sent(chunk)
      done()
    },
  })
  stream.once('finish', () => stream.destroy()).once('close', closed)
  const ignored = (): Duplex => stream
  const members = { remoteAddress: 'client', remotePort, bytesRead: 0, bytesWritten: 0 }
  return Object.assign(stream, members, { setNoDelay: ignored, setTimeout: ignored }) as unknown as Socket
}
