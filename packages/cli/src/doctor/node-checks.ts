// Checks of single nodes: whether they are there, sound, and of one version.
import type { ClusterView, ShardMap } from '@quorate/client'
import { META_GROUP } from '@quorate/protocol'
import { readableTime } from '../operator/sizes.ts'
import { type Check, type Finding, withPlan } from './finding.ts'

/** A node that the other nodes do not hear. */
export const silentNodes: Check = withPlan((view, { map }) =>
  view.nodes.flatMap(({ name, dirId, state, replicas }): Finding[] => {
    if (state !== 'lost' && state !== 'silent') return []
    if (state === 'lost' && replicas === 0)
      return [
        {
          level: 'advice',
          node: name,
          what: `${name} is lost, and hosts nothing any more`,
          means: 'other nodes have taken its place',
          do: `start it again; if it is gone for good: quorate node remove ${name}`,
        },
      ]
    const what = `${name} is ${state}`
    if (view.replaceAfterMs > 0 && !isReplaceable(view, map, dirId))
      return [
        {
          level: 'wrong',
          node: name,
          what,
          means: 'no other node can take its place, as each has a copy of its shards already',
          do: 'start it again, and look at its log; if it is gone for good, start a new node with --join',
        },
      ]
    const after = readableTime(view.replaceAfterMs)
    if (state === 'lost')
      return [
        {
          level: 'wrong',
          node: name,
          what,
          means: `it has been silent for more than ${after}, so other nodes take its place`,
          do: 'start it again; if it is gone for good, remove it once it hosts nothing',
        },
      ]
    const means =
      view.replaceAfterMs === 0 ? 'nobody takes its place' : `others take its place after ${after}`
    return [{ level: 'wrong', node: name, what, means, do: 'start it, and look at its log' }]
  }),
)

/** Returns true if for each shard of the node there is another one that may take a copy and has none. */
function isReplaceable({ nodes }: ClusterView, { groups }: ShardMap, lost: string): boolean {
  const takers = nodes.filter(({ state, drained }) => state === 'up' && !drained)
  return groups
    .filter(({ group }) => group !== META_GROUP)
    .map(({ replicas }) => replicas.map(({ node }) => node))
    .every((hosts) => !hosts.includes(lost) || takers.some(({ dirId }) => !hosts.includes(dirId)))
}

/** A node that does not answer this client. Those that nobody hears are found by `silentNodes`. */
export const unreachableNodes: Check = ({ nodes, view }) =>
  nodes.flatMap((node): Finding[] => {
    if (node.state !== 'unreachable') return []
    const seen = typeof view === 'string' ? undefined : view.nodes.find(({ name }) => name === node.id)
    if (seen?.state === 'silent' || seen?.state === 'lost') return []
    return [
      {
        level: 'wrong',
        node: node.id,
        what: `${node.id} does not answer`,
        means: `${seen === undefined ? 'it may be down' : 'other nodes hear it, and clients here do not reach it'}: ${node.error}`,
        do: `look whether it runs, and whether ${node.clientAddress} can be reached from here`,
      },
    ]
  })

/** A node that answers and does not do its part. */
export const idleNodes: Check = ({ nodes }) =>
  nodes.flatMap((node): Finding[] => {
    if (node.state === 'unreachable' || node.state === 'serving') return []
    const what = `${node.id} is ${node.state}`
    if (node.state === 'halted')
      return [
        { level: 'wrong', node: node.id, what, means: 'it serves nothing any more', do: 'its log says why' },
      ]
    return [
      {
        level: 'wrong',
        node: node.id,
        what,
        means: 'it serves nothing yet',
        do: 'wait a moment, and ask again',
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
            means: 'shards that it leads refuse writes, and it takes no more copies',
            do: 'make space there; writes are accepted again by themselves',
          },
        ],
  )

export const unfitDisks: Check = withPlan(({ nodes }) =>
  nodes
    .filter(({ state }) => state === 'unfit')
    .map(({ name }) => ({
      level: 'wrong',
      node: name,
      what: `the disk of ${name} is unfit`,
      means: 'it hangs, or holds what cannot be believed; the node leads nothing',
      do: `look at the disk and at the node’s log; to empty the node: quorate node drain ${name}`,
    })),
)

/** Nodes of several versions: an upgrade that was begun and not ended. */
export const mixedVersions: Check = ({ nodes, older }) =>
  older.length === 0 || older.length === nodes.length
    ? []
    : [
        {
          level: 'wrong',
          what: `${older.join(', ')} ${older.length === 1 ? 'runs' : 'run'} an older version`,
          means: 'until all nodes are upgraded, the plan of the cluster cannot be changed',
          do: 'upgrade the others too, one after the other',
        },
      ]

/** A drained node that is empty: somebody wanted to stop or remove it. */
export const emptiedNodes: Check = withPlan(({ nodes }) =>
  nodes
    .filter(({ drained, replicas, state }) => drained && replicas === 0 && state !== 'leaving')
    .map(({ name }) => ({
      level: 'advice',
      node: name,
      what: `${name} is drained and empty`,
      means: 'it can be stopped, and gets no replicas',
      do: `quorate node remove ${name}, or to use it again: quorate node undrain ${name}`,
    })),
)
