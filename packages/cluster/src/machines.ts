// Tells which nodes stand on one machine, by their label `host` and by the host in their addresses.
import type { ClusterPlan, DirId, MapGroup, MapNode } from '@quorate/protocol'
import { isSuperseded } from './superseded.ts'

/**
 * Returns the machine of each node; null where nothing tells it. A label counts more than an address. A node without one stands where the others
 * with its address do, unless their labels differ: then the address is that of a proxy or of a name for several machines.
 */
export function machinesOf(
  nodes: readonly MapNode[],
  labels: ClusterPlan['labels'],
): ReadonlyMap<DirId, string | null> {
  const labelOf = ({ dirId }: MapNode): string | undefined => labels[dirId]?.['host']
  const labelsAt = new Map<string, Set<string>>()
  for (const node of nodes) {
    const [host, label] = [routableHost(node.peerAddress), labelOf(node)]
    if (host === null || label === undefined) continue
    labelsAt.set(host, (labelsAt.get(host) ?? new Set()).add(label))
  }
  const machineAt = (host: string | null): string | null => {
    const known = [...(labelsAt.get(host ?? '') ?? [])]
    return known.length > 1 ? null : (known[0] ?? host)
  }
  // The old directory of a wiped node has the address of the new one, and never runs again.
  const machineOf = (node: MapNode): string | null =>
    labelOf(node) ?? (isSuperseded(node, nodes) ? null : machineAt(routableHost(node.peerAddress)))
  return new Map(nodes.map((node) => [node.dirId, machineOf(node)]))
}

/** Counts the machines of these nodes. A node whose machine nothing tells counts as a machine of its own. */
export const countMachines = (nodes: readonly DirId[], machines: ReadonlyMap<DirId, string | null>): number =>
  new Set(nodes.map((node) => machines.get(node) ?? node)).size

/** Returns each machine that has several copies of the group, with the names of their nodes. */
export function sharedMachines(
  { replicas }: MapGroup,
  nodes: readonly MapNode[],
  labels: ClusterPlan['labels'],
): { readonly machine: string; readonly nodes: readonly string[] }[] {
  const machines = machinesOf(nodes, labels)
  const names = new Map<string, string[]>()
  for (const { dirId, name } of nodes) {
    const machine = machines.get(dirId)
    if (machine != null && replicas.some(({ node }) => node === dirId))
      names.set(machine, [...(names.get(machine) ?? []), name])
  }
  return [...names].flatMap(([machine, some]) => (some.length > 1 ? [{ machine, nodes: some }] : []))
}

/**
 * Returns the nodes of a bootstrap list with which the cluster is formed: the first on each machine. `open` places shards without a look at
 * machines, and older versions must apply it alike, so the other nodes join afterwards and get their share from the planner. With fewer
 * machines than `copies`, copies have to share machines anyway, and all nodes form the cluster.
 */
export function selectBootstrapNodes<Listed extends { readonly address: string }>(
  listed: readonly Listed[],
  copies: number,
): readonly Listed[] {
  const hosts = listed.map(({ address }) => routableHost(address))
  const first = listed.filter((_, at) => hosts[at] === null || hosts.indexOf(hosts[at] ?? null) === at)
  return first.length >= copies ? first : listed
}

/**
 * Returns the host in a peer address; null for one that means another machine to each node, as loopback does. Nodes tell their addresses in one
 * form (`normalizeAddress` of the transport), so that only few spellings are left.
 */
function routableHost(address: string): string | null {
  const written = address.slice(0, address.lastIndexOf(':')).toLowerCase().replace(/\.$/, '')
  const host = mappedIpv4(written) ?? written
  return /^(?:|localhost|.*\.localhost|127(?:\.\d+){3}|0\.0\.0\.0|\[::1?\])$/.test(host) ? null : host
}

/** Returns `10.0.0.1` for `[::ffff:a00:1]`: the same address, as a socket for both families names it. */
function mappedIpv4(host: string): string | null {
  const [, high, low] = /^\[::ffff:([\da-f]{1,4}):([\da-f]{1,4})\]$/.exec(host) ?? []
  if (high === undefined || low === undefined) return null
  return [high, low]
    .map((part) => Number.parseInt(part, 16))
    .flatMap((part) => [part >> 8, part & 255])
    .join('.')
}
