// Builds the best lab that this system allows.
import { freePorts } from '../process/free-ports.ts'
import { openDisk } from './disk.ts'
import { endWithThis, isInside } from './enter-namespaces.ts'
import type { Address } from './machine.ts'
import { type LabPlan, namesOf, type Place, RealLab } from './real-lab.ts'
import { NetworkNamespaces } from './namespaces.ts'
import { NamespacesNetwork } from './namespaces-network.ts'
import { CLIENTS, noNetwork } from './network.ts'
import { ProxiesNetwork } from './proxies.ts'

/** The first port of each machine, where it has a network of its own. */
const FIRST_PORT = 7_001

export interface LabNeeds extends Omit<LabPlan, 'openDisk'> {
  /** Some fault needs disks that are images. */
  readonly needsImages: boolean
}

export async function openLab({ needsImages, ...needs }: LabNeeds): Promise<RealLab> {
  const plan: LabPlan = { ...needs, openDisk: (path) => openDisk(path, needsImages) }
  if (isInside) return namespacesLab(plan)
  return loopbackLab(plan, process.platform === 'linux' ? new ProxiesNetwork() : null)
}

/** Builds a lab of folders and loopback ports with nothing between them: for measurements, and for tests that hurt only processes. */
export function openPlainLab(needs: Omit<LabPlan, 'openDisk'>): Promise<RealLab> {
  return loopbackLab({ ...needs, openDisk: (path) => openDisk(path, false) }, null)
}

async function namespacesLab(plan: LabPlan): Promise<RealLab> {
  const names = namesOf(plan.nodes)
  const star = await NetworkNamespaces.open(`${plan.directory}/network`, CLIENTS, names)
  const places = names.map((name): [string, Place] => {
    const addresses = plan.ports.map((port, at) => {
      const listen = `${star.address(name)}:${FIRST_PORT + at}`
      return [port, { listen, advertise: listen }] as const
    })
    return [name, { addresses: Object.fromEntries(addresses), prefix: star.prefix(name) }]
  })
  return new RealLab(plan, new NamespacesNetwork(star), new Map(places))
}

/** Builds a lab of loopback ports, for every user. The proxies of `network` stand before the ports by which machines reach each other. */
async function loopbackLab(plan: LabPlan, network: ProxiesNetwork | null): Promise<RealLab> {
  const names = namesOf(plan.nodes)
  const free = await freePorts(2 * names.length * plan.ports.length)
  const prefix = endWithThis()
  const places = new Map<string, Place>()
  for (const name of names) {
    const addresses: Record<string, Address> = {}
    for (const [at, port] of plan.ports.entries()) {
      const [own = 0, before = 0] = free.splice(0, 2)
      // The first port is for clients, which use what the node listens on.
      const isProxied = network !== null && at > 0
      if (isProxied) await network.open(before, name, own)
      const listen = `127.0.0.1:${own}`
      addresses[port] = { listen, advertise: isProxied ? `127.0.0.1:${before}` : listen }
    }
    places.set(name, { addresses, prefix })
  }
  const lab = new RealLab(plan, network ?? noNetwork, places)
  network?.attach(lab.machines)
  return lab
}
