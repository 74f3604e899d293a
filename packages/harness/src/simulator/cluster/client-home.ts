// Determines which side of a partition a client is on.

/** Nodes that are in every cluster. */
const HOMES = ['n1', 'n2', 'n3'] as const
/** Matches ordinary clients such as `c7`, which discover leaders. A pinned client such as `c8-at-n1` can always reach its one node. */
const clientName = /^c(\d+)$/
const PORT_HOST = 'port-of-'

/** The client inside a node's Redis port has its own host, because links between the hosts of nodes may lose frames. */
export const portHostOf = (node: string): string => PORT_HOST + node

/** Returns the node that a Redis port belongs to, or null if the host is not that of a port. */
export const nodeOfPort = (host: string): string | null =>
  host.startsWith(PORT_HOST) ? host.slice(PORT_HOST.length) : null

/**
 * Returns the host whose side of a partition `host` is on.
 * - An odd-numbered client maps to a node and is cut off together with it, so that a deposed leader still gets requests.
 * - A Redis port maps to its node.
 * - Any other host maps to itself, so even-numbered clients can reach all nodes.
 */
export function homeOf(host: string): string {
  const node = nodeOfPort(host)
  if (node !== null) return node
  const number = Number(clientName.exec(host)?.[1] ?? 0)
  return number % 2 === 0 ? host : (HOMES[((number - 1) / 2) % HOMES.length] ?? host)
}
