// The `quorate doctor` check for the limits of connections (docs/operations/settings.md, "Connection limits").
import type { NodeStatus } from '@quorate/node'
import type { UnreachableNode } from '../cluster/cluster-status.ts'
import type { Check, Finding } from './finding.ts'

/** The same as in the alert QuoratePortFull. */
const NEARLY_FULL = 0.8
const REDUCE = 'look on those hosts for a program that leaks connections, or make its pool smaller'

/** A node with a full client port gives no status, but its refusal names the hosts. */
export const isRefusingClients = ({ error }: UnreachableNode): boolean => error.includes('(connection_limit)')

export const fullPorts: Check = ({ nodes }) =>
  nodes.flatMap((node): Finding[] => {
    if (node.state !== 'unreachable') return fullPortsOf(node)
    if (!isRefusingClients(node)) return []
    return [
      {
        level: 'wrong',
        node: node.id,
        what: `the client port of ${node.id} is full`,
        means: node.error,
        do: REDUCE,
      },
    ]
  })

const fullPortsOf = ({ id, ports = [] }: NodeStatus): Finding[] =>
  ports
    .filter(({ connections, connectionsMax }) => connections > NEARLY_FULL * connectionsMax)
    .map(({ port, connections, connectionsMax, isLimitedByFiles, dropped, hosts }) => {
      const holders = hosts.map((one) => `${one.connections} from ${one.host}`).join(', ')
      return {
        level: connections < connectionsMax ? 'advice' : 'wrong',
        node: id,
        what: `the ${port} port of ${id} holds ${connections} of at most ${connectionsMax} connections: ${holders}`,
        means: `a full port refuses new connections; it has dropped ${dropped} since the node started`,
        do: isLimitedByFiles
          ? `${REDUCE}; or raise the limit of open files (LimitNOFILE, --ulimit nofile), and restart ${id}`
          : REDUCE,
      }
    })
