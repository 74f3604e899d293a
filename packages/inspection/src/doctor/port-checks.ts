// The `quorate doctor` checks for a closed Redis port, and for the limits of connections (docs/operations/settings.md, "Connection limits").
import type { NodeStatus } from '@quorate/node'
import { STANDALONE_COMMAND, STANDALONE_STEPS } from '@quorate/protocol'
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

export const closedRedisPorts: Check = ({ nodes }) => {
  const closed = nodes
    .flatMap((node) => (node.state === 'serving' ? [node] : []))
    .filter(
      ({ redis, ports = [] }) => redis?.standalone !== true && ports.some(({ port }) => port === 'redis'),
    )
    .map(({ id }) => id)
  if (closed.length === 0) return []
  return [
    {
      level: 'wrong',
      what: `the cluster is not standalone, so the --redis port of ${closed.join(', ')} refuses all commands`,
      means:
        'that port now has other databases 0 to 15 than in 0.11.0, and no key moves by itself; a node with a closed port is not ready',
      do: `if Redis clients need the keys of the databases 0 to 15, follow ${STANDALONE_STEPS}; if not, run: ${STANDALONE_COMMAND} --force`,
    },
  ]
}
