// A client process of a simulated world: real client code on a simulated runtime.
import { QuorateError } from '@quorate/protocol'
import type { Network } from '@quorate/runtime'
import { ClientHost } from '../../shared/lab/client-host.ts'
import type { ClientKind, ClientProcess } from '../../shared/workload/clients.ts'
import { clockOn, optionsOn } from '../../shared/workload/near-clients.ts'
import type { BatchTally } from '../../shared/store/port-batches.ts'
import { connectQuorate, type QuorateWorkload } from '../../shared/store/quorate-client.ts'
import type { WorkerClock } from '../../shared/workload/worker.ts'
import { withCopyCheck } from '../../shared/check/request-copies.ts'
import { createProcessNetwork } from '../cluster/process-network.ts'
import { SeededRandom } from '../../shared/seeded-random.ts'
import { clientAddressOf, type SimulatedMachine } from '../cluster/simulated-machine.ts'
import type { SimulatedCluster } from '../cluster/simulated-cluster.ts'
import type { SimulatedProcess } from '../cluster/simulated-process.ts'
import type { World } from '../cluster/world.ts'

/**
 * Simulated clients pause this many times longer than real clients, so that there is more simulated time, and more faults, per operation.
 */
export const SLOWDOWN = 40

/**
 * The timeout of a client that is pinned to one node. It outlasts an election, so operations are already waiting when that node becomes the
 * leader.
 */
const PINNED_TIMEOUT_MS = 300
const PINNED_PAUSE_MS_MEAN = 200
/**
 * While there is no partition, a client that is pinned to one node runs only this fraction of its operations. They are unlikely to find a
 * bug, and each redirect to the leader costs a dozen simulation events.
 */
const PINNED_ACTIVITY_WHEN_CONNECTED = 0.08

export interface SimulatedClient extends Required<ClientProcess> {
  connect(): Promise<QuorateWorkload | null>
}

interface SimulatedClientOptions extends ClientKind {
  readonly batches: BatchTally
  readonly token: string | undefined
}

/**
 * Creates a client. With `pinnedNode`, the client can only reach that node, which exercises two cases:
 * - querying a leader that does not yet know that it was deposed
 * - writing to a new leader right after its election
 *
 * Unpinned clients only find the new leader after the old leader has stepped down.
 */
export function createSimulatedClient(
  name: string,
  world: World,
  cluster: SimulatedCluster,
  pinnedNode?: string,
  {
    isNear = false,
    hasHost = false,
    isLazy,
    timeoutMs = null,
    batches,
    token,
  }: Partial<SimulatedClientOptions> = {},
): SimulatedClient {
  const process = world.startProcess('client', name)
  const network = withNameResolution(
    cluster,
    withCopyCheck(createProcessNetwork(process, world.hub.networkFor(name, token), world), (message) =>
      world.fail(`${name}: ${message}`),
    ),
  )
  const runtime = {
    clock: process.clock,
    counterStart: process.counterStart,
    timers: process.timers,
    random: new SeededRandom(world.seed, `${name}/client`),
    network: pinnedNode === undefined ? network : pinnedTo(network, cluster.machine(pinnedNode)),
  }
  const endpoints = endpointsOf(cluster, pinnedNode)
  const host = isNear || hasHost ? new ClientHost(name, runtime) : null
  const common = host === null ? { runtime } : optionsOn(host, isNear, isLazy)
  const timeout = pinnedNode === undefined ? timeoutMs : PINNED_TIMEOUT_MS
  const options = timeout === null ? common : { ...common, timeout }
  const clock = host === null ? clockOf(process, world) : clockOn(host, clockOf(process, world))
  // The workload uses a separate random stream from the client code.
  const random = new SeededRandom(world.seed, `${name}/workload`)
  return {
    name,
    isNear,
    host,
    clock,
    random,
    connect: () =>
      connectQuorate(endpoints, options, batches).catch((error: unknown) => {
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

/** Returns a clock that reads virtual time. Its `sleep` never resolves if the process dies. */
export function clockOf(process: SimulatedProcess, { time }: World): WorkerClock {
  return {
    nowMs: () => time.nowMs,
    sleep: (delayMs) => new Promise((resolve) => void process.timers.after(delayMs, resolve)),
  }
}

function endpointsOf({ machines, relocations }: SimulatedCluster, pinnedNode: string | undefined): string[] {
  if (pinnedNode !== undefined) return [relocations ? dnsAddressOf(pinnedNode) : clientAddressOf(pinnedNode)]
  const addresses = machines.map(({ name }) => clientAddressOf(name))
  // If nodes relocate, every address may be outdated, so the client must manage with DNS names that follow the nodes. It gets names for a
  // majority of the nodes, because a minority may have halted permanently.
  return relocations ? [...addresses, ...majorityOf(machines).map(dnsAddressOf)] : addresses
}

/** Restricts a client to one node, by redirecting all other dials to an address without a listener. */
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

/** Returns a simulated DNS address that always resolves to the node's current host. */
const dnsAddressOf = (node: string): string => clientAddressOf(`name-of-${node}`)

function withNameResolution(cluster: SimulatedCluster, network: Network): Network {
  const resolveAddress = (address: string): string => {
    const node = cluster.machines.find(({ name }) => dnsAddressOf(name) === address)
    return node === undefined ? address : clientAddressOf(node.host)
  }
  return { ...network, dial: (address, handlers) => network.dial(resolveAddress(address), handlers) }
}
