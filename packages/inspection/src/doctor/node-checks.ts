// Checks that individual nodes are reachable, healthy and running the same version.
import type { NodeStatus } from '@quorate/node'
import { featureLevelsOf } from '../cluster/feature-level.ts'
import { type Check, type Finding, withPlan } from './finding.ts'
import { answering } from './load-checks.ts'
import { isRefusingClients } from './port-checks.ts'
import {
  isAbsent,
  isFormerDirectory,
  matchReleases,
  openNetworkTo,
  startAgain,
  upgrade,
} from './repair-steps.ts'

/** Reports nodes that this client cannot reach. Nodes that their peers cannot reach either are reported by `absentNodes`. */
export const unreachableNodes: Check = (info) =>
  info.nodes.flatMap((node): Finding[] => {
    const { view } = info
    if (node.state !== 'unreachable' || isRefusingClients(node)) return []
    const match = matchReleases([node.id], info)
    if (match !== null)
      return [
        {
          level: 'wrong',
          node: node.id,
          what: `${node.id} runs another release`,
          means: node.error,
          do: match,
        },
      ]
    const seen = typeof view === 'string' ? undefined : view.nodes.find(({ name }) => name === node.id)
    if (seen !== undefined && (isAbsent(seen) || isFormerDirectory(seen))) return []
    const repair =
      openNetworkTo([node.id], info) ??
      `${startAgain([node.id])}; if it runs, make ${node.clientAddress} reachable from this machine`
    return [
      {
        level: 'wrong',
        node: node.id,
        what: `${node.id} is not responding`,
        means: `${seen === undefined ? 'it may be down' : 'its peers can reach it, but this machine cannot'}: ${node.error}`,
        do: seen?.state === 'leaving' ? 'wait: the node is being removed' : repair,
      },
    ]
  })

/** Reports nodes that are reachable but not serving. */
export const nonServingNodes: Check = ({ nodes }) =>
  nodes.flatMap((node): Finding[] => {
    if (node.state === 'unreachable' || node.state === 'serving') return []
    const what = `${node.id} is ${node.state}`
    if (node.state === 'halted')
      return [
        {
          level: 'wrong',
          node: node.id,
          what,
          means: 'the node has stopped serving requests',
          do: `remove the cause that the log of ${node.id} names, and restart ${node.id}`,
        },
      ]
    return [
      {
        level: 'wrong',
        node: node.id,
        what,
        means: 'the node is not serving requests yet',
        do: 'wait a moment, then check again',
      },
    ]
  })

/** Reports mixed releases, which indicate an unfinished upgrade. Builds of one release have no order, so they are only listed. */
export const mixedVersions: Check = (info) => {
  const nodes = answering(info).toSorted((one, other) =>
    releaseOf(other).localeCompare(releaseOf(one), 'en', { numeric: true }),
  )
  const [newest] = nodes
  if (newest === undefined || nodes.every(({ version }) => version === newest.version)) return []
  const versions = [...new Set(nodes.map(({ version }) => version))].map((version) => {
    const names = nodes.filter((node) => node.version === version).map(({ id }) => id)
    return `${version} on ${names.join(', ')}`
  })
  const older = nodes.filter((node) => releaseOf(node) !== releaseOf(newest)).map(({ id }) => id)
  if (older.length === 0)
    return [
      {
        level: 'advice',
        what: 'the nodes run different builds of one release',
        means: `the nodes may behave differently: ${versions.join('; ')}`,
        do: 'install the same build on all nodes, and restart them one at a time',
      },
    ]
  return [
    {
      level: 'wrong',
      what: `${older.join(', ')} ${older.length === 1 ? 'runs' : 'run'} an older version`,
      means: `the upgrade is unfinished, so some requests lack its fixes and features: ${versions.join('; ')}`,
      do: upgrade(older),
    },
  ]
}

/** Returns `0.11.0` for `0.11.0-dev+1a2b3c4`. */
const releaseOf = ({ version }: NodeStatus): string => version.replace(/[-+].*/, '')

/** Reports an upgrade that the cluster will not finalize by itself. */
export const unfinalizedUpgrade: Check = ({ nodes, map }) => {
  const { current, newest, older, unreachable, isHeld, finalizesInMs } = featureLevelsOf(nodes)
  const isForming = map.slots.includes(0)
  if (isForming || current >= newest || older.length + unreachable.length > 0 || finalizesInMs !== null)
    return []
  return [
    {
      level: 'advice',
      what: `the cluster is ${isHeld ? 'held ' : ''}at level ${current}, but all nodes support level ${newest}`,
      means:
        'nodes can still go back to the version before, but the features and fixes of the new level are off',
      do: 'once you trust the new version: quorate finalize-upgrade',
    },
  ]
}

/** Reports drained, empty nodes, which an operator probably meant to stop or remove. */
export const drainedNodes: Check = withPlan(({ nodes }) =>
  nodes
    .filter((node) => node.drained && node.replicas === 0 && node.state !== 'leaving')
    .filter((node) => !isAbsent(node) && !isFormerDirectory(node))
    .map(({ name }) => ({
      level: 'advice',
      node: name,
      what: `${name} is drained and empty`,
      means: 'the node can be stopped, and will not be assigned replicas',
      do: `quorate node remove ${name}; to use it again: quorate node undrain ${name}`,
    })),
)
