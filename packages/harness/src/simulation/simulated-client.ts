// A client process of a simulated world: real client code on a simulated runtime.
import { QuorateError } from '@quorate/protocol'
import type { Network } from '@quorate/runtime'
import { ClientHost } from '../lab/client-host.ts'
import type { ClientKind, ClientProcess } from '../workload/clients.ts'
import { clockOn, optionsOn } from '../workload/near-clients.ts'
import { connectQuorate, type QuorateWorkload } from '../workload/quorate-client.ts'
import type { WorkerClock } from '../workload/worker.ts'
import { createProcessNetwork } from './process-network.ts'
import { SeededRandom } from './seeded-random.ts'
import { clientAddressOf, type SimulatedMachine } from './simulated-machine.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'
import { SimulatedProcess } from './simulated-process.ts'
import type { World } from './world.ts'

/** Clients pause so much longer than on real processes: each operation gets more simulated time, and so more faults. */
export const SLOWDOWN = 40

/** The timeout of a loyal client. An election is over by then, so that the winner first hears the operations that waited for it. */
const PINNED_TIMEOUT_MS = 300
const PINNED_PAUSE_MS_MEAN = 200
/**
 * The share of its turns that a loyal client uses while nobody is cut off. There is little to find then, and every answer that
 * another node leads costs a dozen events.
 */
const PINNED_ACTIVITY_WHEN_CONNECTED = 0.08

export interface SimulatedClient extends Required<ClientProcess> {
  connect(): Promise<QuorateWorkload | null>
}

/**
 * With `pinnedNode` the client is loyal: it reaches that node alone, and has only what that node says of itself. So it asks a deposed
 * leader that does not know it yet, and writes to the next leader as soon as it leads. Other clients find that one only when the
 * old leader has given up.
 */
export function createSimulatedClient(
  name: string,
  world: World,
  cluster: SimulatedCluster,
  pinnedNode?: string,
  { isNear = false, hasHost = false }: Partial<ClientKind> = {},
): SimulatedClient {
  const process = new SimulatedProcess(name, world.time)
  const network = withNameResolution(
    cluster,
    createProcessNetwork(process, world.hub.networkFor(name), world),
  )
  const runtime = {
    clock: process.clock,
    timers: process.timers,
    random: new SeededRandom(world.seed, `${name}/client`),
    network: pinnedNode === undefined ? network : pinnedTo(network, cluster.machine(pinnedNode)),
  }
  const endpoints = endpointsOf(cluster, pinnedNode)
  const host = isNear || hasHost ? new ClientHost(name, runtime) : null
  const common = host === null ? { runtime } : optionsOn(host, isNear)
  const options = pinnedNode === undefined ? common : { ...common, timeout: PINNED_TIMEOUT_MS }
  const clock = host === null ? clockOf(process, world) : clockOn(host, clockOf(process, world))
  // The workload has random numbers apart from those of the client code.
  const random = new SeededRandom(world.seed, `${name}/workload`)
  return {
    name,
    isNear,
    host,
    clock,
    random,
    connect: () =>
      connectQuorate(endpoints, options).catch((error: unknown) => {
        if (!(error instanceof QuorateError)) throw error
        world.note(name, `cannot connect: ${error.code}`)
        return null
      }),
    think: async (meanMs) => {
      if (pinnedNode === undefined) return clock.sleep(random.exponential(meanMs * SLOWDOWN))
      do await clock.sleep(random.exponential(PINNED_PAUSE_MS_MEAN))
      while (world.conditions.isFullyConnected && !random.chance(PINNED_ACTIVITY_WHEN_CONNECTED))
    },
    crash: () => {
      world.note(name, 'CRASH')
      process.kill()
      world.hub.disconnect(name)
    },
  }
}

/** Returns virtual time, and a sleep that ends only if the process lives. */
export function clockOf(process: SimulatedProcess, { time }: World): WorkerClock {
  return {
    nowMs: () => time.nowMs,
    sleep: (delayMs) => new Promise((resolve) => void process.timers.after(delayMs, resolve)),
  }
}

function endpointsOf({ machines, relocations }: SimulatedCluster, pinnedNode: string | undefined): string[] {
  if (pinnedNode !== undefined) return [relocations ? dnsAddressOf(pinnedNode) : clientAddressOf(pinnedNode)]
  const addresses = machines.map(({ name }) => clientAddressOf(name))
  // If nodes move, every address may be an old one, and names that follow nodes have to be enough. A majority of the nodes has
  // them, as a minority may have halted for good.
  return relocations ? [...addresses, ...majorityOf(machines).map(dnsAddressOf)] : addresses
}

/** Lets a client reach one node only: at any other address nobody listens. */
function pinnedTo(network: Network, known: SimulatedMachine): Network {
  const isKnown = (address: string): boolean =>
    address === clientAddressOf(known.host) || address === dnsAddressOf(known.name)
  return {
    ...network,
    dial: (address, handlers) => network.dial(isKnown(address) ? address : 'nowhere:1', handlers),
  }
}

const majorityOf = (machines: readonly SimulatedMachine[]): string[] =>
  machines.slice(0, Math.floor(machines.length / 2) + 1).map(({ name }) => name)

/** Returns an address that leads to a node wherever it is. */
const dnsAddressOf = (node: string): string => clientAddressOf(`name-of-${node}`)

function withNameResolution(cluster: SimulatedCluster, network: Network): Network {
  const resolveAddress = (address: string): string => {
    const node = cluster.machines.find(({ name }) => dnsAddressOf(name) === address)
    return node === undefined ? address : clientAddressOf(node.host)
  }
  return { ...network, dial: (address, handlers) => network.dial(resolveAddress(address), handlers) }
}
