// Checks that individual nodes are reachable, healthy and running the same version.
import type { ClusterView, ShardMap } from '@quorate/client'
import { LEVEL_MIN, LONG_KEYS_LEVEL, META_GROUP } from '@quorate/protocol'
import { featureLevelsOf } from '../operator/feature-level.ts'
import { humanDuration } from '../operator/sizes.ts'
import { type Check, type Finding, withPlan } from './finding.ts'

/** Reports nodes that their peers cannot reach. */
export const silentNodes: Check = withPlan((view, { map }) =>
  view.nodes.flatMap(({ name, dirId, state, replicas }): Finding[] => {
    if (state !== 'lost' && state !== 'silent') return []
    if (state === 'lost' && replicas === 0)
      return [
        {
          level: 'advice',
          node: name,
          what: `${name} is lost and no longer hosts any replicas`,
          means: 'its replicas have been rebuilt on other nodes',
          do: `restart the node; if it is gone for good: quorate node remove ${name}`,
        },
      ]
    const what = `${name} is ${state}`
    if (view.replaceAfterMs > 0 && !isReplaceable(view, map, dirId))
      return [
        {
          level: 'wrong',
          node: name,
          what,
          means: 'its replicas cannot be replaced, because every eligible node already hosts the same shards',
          do: 'restart the node and check its log; if it is gone for good, start a new node with --join',
        },
      ]
    const after = humanDuration(view.replaceAfterMs)
    if (state === 'lost')
      return [
        {
          level: 'wrong',
          node: name,
          what,
          means: `it has been unreachable for more than ${after}, so its replicas are being rebuilt on other nodes`,
          do: 'restart the node; if it is gone for good, remove it once it hosts no replicas',
        },
      ]
    const means =
      view.replaceAfterMs === 0
        ? 'its replicas will not be replaced automatically'
        : `its replicas will be rebuilt on other nodes after ${after}`
    return [{ level: 'wrong', node: name, what, means, do: 'start the node and check its log' }]
  }),
)

/** Returns true if each shard on the lost node has an eligible replacement node that does not already host it. */
function isReplaceable({ nodes }: ClusterView, { groups }: ShardMap, lost: string): boolean {
  const candidates = nodes.filter(({ state, drained }) => state === 'up' && !drained)
  return groups
    .filter(({ group }) => group !== META_GROUP)
    .map(({ replicas }) => replicas.map(({ node }) => node))
    .every((hosts) => !hosts.includes(lost) || candidates.some(({ dirId }) => !hosts.includes(dirId)))
}

/** Reports nodes that this client cannot reach. Nodes that their peers cannot reach either are reported by `silentNodes`. */
export const unreachableNodes: Check = ({ nodes, view }) =>
  nodes.flatMap((node): Finding[] => {
    if (node.state !== 'unreachable') return []
    const seen = typeof view === 'string' ? undefined : view.nodes.find(({ name }) => name === node.id)
    if (seen?.state === 'silent' || seen?.state === 'lost') return []
    return [
      {
        level: 'wrong',
        node: node.id,
        what: `${node.id} is not responding`,
        means: `${seen === undefined ? 'it may be down' : 'its peers can reach it, but this machine cannot'}: ${node.error}`,
        do: `check that the node is running and that ${node.clientAddress} can be reached from here`,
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
          do: "check the node's log for the cause",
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

export const fullDisks: Check = ({ nodes }) =>
  nodes.flatMap((node): Finding[] =>
    node.state === 'unreachable' || !node.lowOnSpace
      ? []
      : [
          {
            level: 'wrong',
            node: node.id,
            what: `the disk of ${node.id} is full`,
            means: 'shards that it leads refuse writes, and it accepts no new replicas',
            do: 'free some disk space; writes resume automatically',
          },
        ],
  )

export const unhealthyDisks: Check = withPlan(({ nodes }) =>
  nodes
    .filter(({ state }) => state === 'unfit')
    .map(({ name }) => ({
      level: 'wrong',
      node: name,
      what: `the disk of ${name} is unhealthy`,
      means: 'the disk is stalled or holds corrupt data, so the node cannot lead shards',
      do: `check the disk and the node’s log; to move its replicas away: quorate node drain ${name}`,
    })),
)

/** Reports mixed node versions, which indicate an unfinished upgrade. */
export const mixedVersions: Check = ({ nodes, outdatedNodes }) =>
  outdatedNodes.length === 0 || outdatedNodes.length === nodes.length
    ? []
    : [
        {
          level: 'wrong',
          what: `${outdatedNodes.join(', ')} ${outdatedNodes.length === 1 ? 'runs' : 'run'} an older version`,
          means: 'until all nodes are upgraded, the cluster plan cannot be changed',
          do: 'upgrade the remaining nodes, one at a time',
        },
      ]

export const unfinalizedUpgrade: Check = ({ nodes, map }) => {
  const { current, newest, older, unreachable } = featureLevelsOf(nodes)
  const isForming = map.slots.includes(0)
  // The first long key raises the level by itself, so a cluster that lacks only that level lacks no feature.
  const needed = newest === LONG_KEYS_LEVEL ? LEVEL_MIN : newest
  if (isForming || current >= needed || older.length + unreachable.length > 0) return []
  return [
    {
      level: 'advice',
      what: `the cluster is at level ${current}, but all nodes support level ${newest}`,
      means: 'nodes can still go back to the version before, but the features of the new level are off',
      do: 'once you trust the new version: quorate finalize-upgrade',
    },
  ]
}

/** Reports drained, empty nodes, which an operator probably meant to stop or remove. */
export const drainedNodes: Check = withPlan(({ nodes }) =>
  nodes
    .filter(({ drained, replicas, state }) => drained && replicas === 0 && state !== 'leaving')
    .map(({ name }) => ({
      level: 'advice',
      node: name,
      what: `${name} is drained and empty`,
      means: 'the node can be stopped, and will not be assigned replicas',
      do: `quorate node remove ${name}, or to use it again: quorate node undrain ${name}`,
    })),
)
