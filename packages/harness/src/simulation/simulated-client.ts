// A client process of a simulated world: real client code on a simulated runtime.
import type { Cache } from '@quorate/client'
import type { Network } from '@quorate/runtime'
import { connectQuorate, type QuorateWorkload } from '../workload/quorate-client.ts'
import type { Outcome, WorkerClock, WorkloadClient } from '../workload/worker.ts'
import { createProcessNetwork } from './process-network.ts'
import { SeededRandom } from './seeded-random.ts'
import { clientAddressOf, type SimulatedMachine } from './simulated-machine.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'
import { SimulatedProcess } from './simulated-process.ts'
import type { World } from './world.ts'

export interface SimulatedClient {
  readonly name: string
  readonly client: WorkloadClient
  /** Resolves with the connected cache; null if no node answers. */
  readonly cache: () => Promise<Cache | null>
  readonly clock: WorkerClock
  /** Random numbers of its workload, apart from those of the client code. */
  readonly random: SeededRandom
  /** Kills the client (SIGKILL). */
  crash(): void
}

export interface ClientLimits {
  /** The only node that it can reach. Default: all. */
  readonly only?: string
  /** The timeout in ms. Default: the client's own. */
  readonly timeout?: number
}

/** Makes a client that connects with its first operation, so that it can also start while no node answers. */
export function createSimulatedClient(
  name: string,
  world: World,
  cluster: SimulatedCluster,
  { only, ...limits }: ClientLimits = {},
): SimulatedClient {
  const process = new SimulatedProcess(name, world.time)
  const network = following(cluster, createProcessNetwork(process, world.hub.networkFor(name), world))
  const runtime = {
    clock: process.clock,
    timers: process.timers,
    random: new SeededRandom(world.seed, `${name}/client`),
    network: only === undefined ? network : reachingOnly(network, cluster.machine(only)),
  }
  const endpoints = only === undefined ? cluster.machines.map((machine) => clientAddressOf(machine.name)) : []
  // If nodes move, every address may be an old one, and names that follow nodes have to be enough. A majority of the nodes has
  // them, as a minority may have halted for good.
  if (cluster.relocations)
    endpoints.push(...(only === undefined ? majorityOf(cluster.machines) : [only]).map(nameOf))
  else if (only !== undefined) endpoints.push(clientAddressOf(only))
  let connecting: Promise<QuorateWorkload> | null = null
  const connected = async (): Promise<QuorateWorkload | string> => {
    try {
      connecting ??= connectQuorate(endpoints, {
        runtime,
        ...(world.codec && { codec: world.codec }),
        ...limits,
      })
      return await connecting
    } catch (error) {
      connecting = null
      return error instanceof Error ? error.message : String(error)
    }
  }
  return {
    name,
    random: new SeededRandom(world.seed, `${name}/workload`),
    crash: () => {
      world.note(name, 'CRASH')
      process.kill()
      world.hub.disconnect(name)
    },
    clock: {
      nowMs: () => world.time.nowMs,
      sleep: (delayMs) => new Promise((resolve) => void process.timers.after(delayMs, resolve)),
    },
    cache: async () => {
      const client = await connected()
      return typeof client === 'string' ? null : client.cache
    },
    client: {
      execute: async (operation): Promise<Outcome> => {
        const client = await connected()
        // Nothing was sent before there was a connection, so the operation certainly did not happen.
        if (typeof client === 'string')
          return { type: 'fail', applied: false, seen: null, position: null, shard: null, error: client }
        return client.execute(operation)
      },
      close: async () => {
        await (await connecting)?.close()
      },
    },
  }
}

/** Lets a client reach one node only: at any other address nobody listens. */
function reachingOnly(network: Network, known: SimulatedMachine): Network {
  const isKnown = (address: string): boolean =>
    address === clientAddressOf(known.place) || address === nameOf(known.name)
  return {
    ...network,
    dial: (address, handlers) => network.dial(isKnown(address) ? address : 'nowhere:1', handlers),
  }
}

const majorityOf = (machines: readonly SimulatedMachine[]): string[] =>
  machines.slice(0, Math.floor(machines.length / 2) + 1).map(({ name }) => name)

/** Returns an address that leads to a node wherever it is. */
const nameOf = (node: string): string => clientAddressOf(`name-of-${node}`)

function following(cluster: SimulatedCluster, network: Network): Network {
  const placed = (address: string): string => {
    const node = cluster.machines.find(({ name }) => nameOf(name) === address)
    return node === undefined ? address : clientAddressOf(node.place)
  }
  return { ...network, dial: (address, handlers) => network.dial(placed(address), handlers) }
}
