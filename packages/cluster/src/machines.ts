// Determines which nodes run on the same machine, from their `host` labels and their addresses.
//
// If all nodes have one address, no placement is better than another, so the addresses move no replica.
import { type ClusterPlan, type DirId, isSuperseded, type MapGroup, type MapNode } from '@quorate/protocol'

/**
 * Returns the machine of each node, or null if it is unknown. A `host` label takes precedence over an address.
 *
 * An unlabelled node shares the machine of the other nodes with the same host address. This does not apply if those nodes have different
 * labels, because the address is then a proxy or a name for several machines.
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
  // Ignore the address of a wiped node's old directory: the new directory has the same address, and the old one never runs again.
  const machineOf = (node: MapNode): string | null =>
    labelOf(node) ?? (isSuperseded(node, nodes) ? null : machineAt(routableHost(node.peerAddress)))
  return new Map(nodes.map((node) => [node.dirId, machineOf(node)]))
}

/** Counts the distinct machines of these nodes. A node with an unknown machine is treated as a separate machine. */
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
 * Selects the initial nodes of a cluster from the bootstrap list: the first node on each machine. The rest join later and get their
 * replicas from the planner.
 *
 * This is needed because the `open` command ignores machines when it places shards, and stored logs must replay alike. With
 * fewer machines than `copies`, replicas have to share machines anyway, so all nodes are selected.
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
 * Returns the host of a peer address, or null if it does not identify a machine, as with loopback. Nodes advertise normalized addresses
 * (see `normalizeAddress` in the transport), so only a few spellings have to be handled.
 */
function routableHost(address: string): string | null {
  const written = address.slice(0, address.lastIndexOf(':')).toLowerCase().replace(/\.$/, '')
  const host = mappedIpv4(written) ?? written
  return /^(?:|localhost|.*\.localhost|127(?:\.\d+){3}|0\.0\.0\.0|\[::1?\])$/.test(host) ? null : host
}

/** Converts an IPv4-mapped address from a dual-stack socket, such as `[::ffff:a00:1]`, to its IPv4 form, `10.0.0.1`. */
function mappedIpv4(host: string): string | null {
  const [, high, low] = /^\[::ffff:([\da-f]{1,4}):([\da-f]{1,4})\]$/.exec(host) ?? []
  if (high === undefined || low === undefined) return null
  return [high, low]
    .map((part) => Number.parseInt(part, 16))
    .flatMap((part) => [part >> 8, part & 255])
    .join('.')
}
