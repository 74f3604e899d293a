// Builds the most capable lab that this system supports.
import { freePorts } from '../processes/free-ports.ts'
import { openDisk } from '../../shared/lab/disk.ts'
import { dieWithParentPrefix, isInNamespaces } from '../../shared/os/enter-namespaces.ts'
import type { Address } from '../../shared/lab/machine.ts'
import { type LabSpec, namesOf, type NetworkHost, RealLab } from './real-lab.ts'
import { NetworkNamespaces } from './network/namespaces.ts'
import { NamespacesNetwork } from './network/namespaces-network.ts'
import { CLIENTS, noNetwork } from '../../shared/lab/network.ts'
import { ProxiesNetwork } from './network/proxies.ts'
import { delayPrefix, noDelays, PEER_PORT, type Relay } from './steady-delays.ts'

/** The first port of each machine when machines have their own network namespaces. */
const FIRST_PORT = 7_001
const RELAY_PORT = 7_000
const LOOPBACK = '127.0.0.1'

export interface LabOptions extends Omit<LabSpec, 'openDisk'> {
  /** True if any fault needs disk images instead of plain directories. */
  readonly needsImages: boolean
}

export async function openLab({ needsImages, ...needs }: LabOptions): Promise<RealLab> {
  const plan: LabSpec = { ...needs, openDisk: (path) => openDisk(path, needsImages) }
  if (isInNamespaces) return namespacesLab(plan)
  return loopbackLab(plan, process.platform === 'linux' ? new ProxiesNetwork() : null)
}

/** Builds a lab with plain directories and direct loopback connections, for measurements and for tests that only inject process faults. */
export function openPlainLab(needs: Omit<LabSpec, 'openDisk'>): Promise<RealLab> {
  return loopbackLab({ ...needs, openDisk: (path) => openDisk(path, false) }, null)
}

async function namespacesLab(plan: LabSpec): Promise<RealLab> {
  const names = namesOf(plan.nodes)
  const namespaces = await NetworkNamespaces.open(`${plan.directory}/network`, CLIENTS, names)
  const hosts = names.map((name): [string, NetworkHost] => {
    const host = namespaces.address(name)
    const ports = plan.ports.map((_, at) => FIRST_PORT + at)
    const relay = relayOf(plan, host, ports, RELAY_PORT)
    const addresses = plan.ports.map((port, at) => {
      const own = FIRST_PORT + at
      return [port, { listen: `${host}:${own}`, advertise: `${host}:${entranceOf(own, relay)}` }] as const
    })
    const prefix = [
      ...namespaces.prefix(name),
      ...delayPrefix(plan.directory, name, plan.delays ?? noDelays, relay),
    ]
    return [name, { addresses: Object.fromEntries(addresses), prefix }]
  })
  return new RealLab(plan, new NamespacesNetwork(namespaces), new Map(hosts))
}

/** Builds a lab on loopback ports, which does not need root. If `network` is given, traffic between machines passes through its proxies. */
async function loopbackLab(plan: LabSpec, network: ProxiesNetwork | null): Promise<RealLab> {
  const names = namesOf(plan.nodes)
  const free = await freePorts(names.length * (2 * plan.ports.length + 1))
  const prefix = dieWithParentPrefix()
  const hosts = new Map<string, NetworkHost>()
  for (const name of names) {
    const [relayPort = 0, ...ports] = free.splice(0, 1 + plan.ports.length)
    const relay = relayOf(plan, LOOPBACK, ports, relayPort)
    const delays = delayPrefix(plan.directory, name, plan.delays ?? noDelays, relay)
    const addresses: Record<string, Address> = {}
    for (const [at, port] of plan.ports.entries()) {
      const [nodePort = 0, proxyPort = 0] = [ports[at], free.shift()]
      const entrance = entranceOf(nodePort, relay)
      // The first port is for clients, which connect to the node directly.
      const isProxied = network !== null && at > 0
      if (isProxied) await network.open(proxyPort, name, entrance)
      addresses[port] = {
        listen: `${LOOPBACK}:${nodePort}`,
        advertise: `${LOOPBACK}:${isProxied ? proxyPort : entrance}`,
      }
    }
    hosts.set(name, { addresses, prefix: [...prefix, ...delays] })
  }
  const lab = new RealLab(plan, network ?? noNetwork, hosts)
  network?.attach(lab.machines)
  return lab
}

/** Returns null if round trips are not delayed, or if the machines have no peer port. `ports` has a number for each of `plan.ports`. */
function relayOf(plan: LabSpec, host: string, ports: readonly number[], port: number): Relay | null {
  const serverPort = ports[plan.ports.indexOf(PEER_PORT)]
  return serverPort === undefined || (plan.delays?.roundTripMs ?? 0) === 0 ? null : { host, port, serverPort }
}

/** Returns the port through which other machines reach a server's port. */
const entranceOf = (serverPort: number, relay: Relay | null): number =>
  relay?.serverPort === serverPort ? relay.port : serverPort
