// The `quorate doctor` check for nodes that advertise one client address (docs/operations/start.md, "Behind a proxy").
import type { NodeStatus } from '@quorate/node'
import { limits } from '@quorate/protocol'
import type { Check } from './finding.ts'

/** Needs the report of only one node, because a load balancer may lead every connection to the same node. */
export const sharedAddresses: Check = ({ nodes }) => {
  const namesByAddress = new Map<string, Set<string>>()
  for (const node of nodes) {
    if (node.state === 'unreachable') continue
    for (const { name, clientAddress } of runningMembers(node))
      namesByAddress.set(clientAddress, (namesByAddress.get(clientAddress) ?? new Set<string>()).add(name))
  }
  return [...namesByAddress]
    .filter(([, names]) => names.size > 1)
    .map(([address, names]) => ({
      level: 'wrong',
      what: `${[...names].toSorted().join(', ')} advertise the same client address, ${address}`,
      means:
        'clients cannot choose the node that leads a shard, so their calls can fail with NO_LEADER, and other findings may be false',
      do: 'restart each node with its own --advertise, as in docs/operations/start.md, "Behind a proxy"',
    }))
}

/** Leaves out silent members, because the node that replaces one may take its address. */
const runningMembers = ({ dirId: own, nodes }: NodeStatus): NodeStatus['nodes'] =>
  nodes.filter(
    ({ dirId, heardMsAgo }) => dirId === own || (heardMsAgo ?? Infinity) < limits.electionTimeoutMsMax,
  )
