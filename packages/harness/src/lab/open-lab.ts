// Builds the most capable lab that this system supports.
import { freePorts } from '../os/free-ports.ts'
import { openDisk } from './disk.ts'
import { dieWithParentPrefix, isInNamespaces } from './enter-namespaces.ts'
import type { Address } from './machine.ts'
import { type LabSpec, namesOf, type NetworkHost, RealLab } from './real-lab.ts'
import { NetworkNamespaces } from './namespaces.ts'
import { NamespacesNetwork } from './namespaces-network.ts'
import { CLIENTS, noNetwork } from './network.ts'
import { ProxiesNetwork } from './proxies.ts'

/** The first port of each machine when machines have their own network namespaces. */
const FIRST_PORT = 7_001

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
    const addresses = plan.ports.map((port, at) => {
      const listen = `${namespaces.address(name)}:${FIRST_PORT + at}`
      return [port, { listen, advertise: listen }] as const
    })
    return [name, { addresses: Object.fromEntries(addresses), prefix: namespaces.prefix(name) }]
  })
  return new RealLab(plan, new NamespacesNetwork(namespaces), new Map(hosts))
}

/** Builds a lab on loopback ports, which does not need root. If `network` is given, traffic between machines passes through its proxies. */
async function loopbackLab(plan: LabSpec, network: ProxiesNetwork | null): Promise<RealLab> {
  const names = namesOf(plan.nodes)
  const free = await freePorts(2 * names.length * plan.ports.length)
  const prefix = dieWithParentPrefix()
  const hosts = new Map<string, NetworkHost>()
  for (const name of names) {
    const addresses: Record<string, Address> = {}
    for (const [at, port] of plan.ports.entries()) {
      const [nodePort = 0, proxyPort = 0] = free.splice(0, 2)
      // The first port is for clients, which connect to the node directly.
      const isProxied = network !== null && at > 0
      if (isProxied) await network.open(proxyPort, name, nodePort)
      const listen = `127.0.0.1:${nodePort}`
      addresses[port] = { listen, advertise: isProxied ? `127.0.0.1:${proxyPort}` : listen }
    }
    hosts.set(name, { addresses, prefix })
  }
  const lab = new RealLab(plan, network ?? noNetwork, hosts)
  network?.attach(lab.machines)
  return lab
}
