// Tells on which side of a partition a client is.

/** Nodes that are in every cluster. */
const HOMES = ['n1', 'n2', 'n3'] as const
/** Clients that look for leaders: `c7`. A loyal client, `c8-at-n1`, sees the one node that it knows. */
const clientName = /^c(\d+)$/

/**
 * Returns the node beside which a host lives. Every other client lives beside a node: what cuts that node off from the others
 * cuts the client off as well, so that a deposed leader is still asked. The other clients see all nodes. Any other host is its
 * own home.
 */
export function homeOf(host: string): string {
  const number = Number(clientName.exec(host)?.[1] ?? 0)
  return number % 2 === 0 ? host : (HOMES[((number - 1) / 2) % HOMES.length] ?? host)
}
