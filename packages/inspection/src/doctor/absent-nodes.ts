// Checks for members that their peers cannot reach, and names the next step of their repair (docs/operations/tasks.md, "When a disk is
// lost" and "Let the cluster heal").
import type { ClusterView, NodeView } from '@quorate/client'
import { isSuperseded } from '@quorate/protocol'
import { humanDuration, pluralize } from '../text/units.ts'
import { type Check, type ClusterInfo, type Finding, withPlan } from './finding.ts'
import {
  comingMoves,
  FOLLOW_COPIES,
  isAbsent,
  isFormerDirectory,
  isReplaceable,
  retire,
  startAgain,
  startEmpty,
} from './repair-steps.ts'
import { fullVotersNeededWithout, hasMajorityWithout } from './voters.ts'

type Repair = Pick<Finding, 'means' | 'do'>

export const absentNodes: Check = withPlan((view, info) =>
  view.nodes.flatMap((node): Finding[] => {
    const { name, state, replicas } = node
    const successor = successorOf(node, info)
    if (successor !== null)
      return [
        {
          level: 'wrong',
          node: successor,
          what: `${successor} has a new data directory, and its former one is still a member, as ${name}`,
          ...repairOfFormer(node, view, info),
        },
      ]
    if (!isAbsent(node)) return []
    if (replicas > 0)
      return [{ level: 'wrong', node: name, what: `${name} is ${state}`, ...repairOf(node, view, info) }]
    return [
      {
        level: state === 'lost' ? 'advice' : 'wrong',
        node: name,
        what: `${name} is ${state} and hosts no replicas`,
        means: 'no shard needs it, but the cluster counts as degraded until it returns or is removed',
        do: startOr(node, `run: quorate node remove ${name}`),
      },
    ]
  }),
)

/** Returns the node that has taken over the member's name and address with an empty data directory, or null. */
function successorOf({ dirId }: NodeView, { map: { nodes } }: ClusterInfo): string | null {
  const former = nodes.find((node) => node.dirId === dirId)
  if (former === undefined || !isSuperseded(former, nodes)) return null
  const successor = nodes.find(
    (node) => node.peerAddress === former.peerAddress && !isSuperseded(node, nodes),
  )
  return successor?.name ?? null
}

/** The cluster replaces and removes a former directory by itself, unless something prevents that. */
function repairOfFormer(node: NodeView, view: ClusterView, info: ClusterInfo): Repair {
  const { name, replicas } = node
  if (replicas === 0)
    return view.replaceAfterMs === 0
      ? { means: 'its replicas have been rebuilt', do: `quorate node remove ${name}` }
      : {
          means: 'the repair is under way: all replicas have been rebuilt',
          do: 'wait: the cluster removes it within seconds',
        }
  if (obstacleOf(node, view, info) !== null || isMovingAway(node, view)) return repairOf(node, view, info)
  return {
    means: `the repair is under way: ${pluralize(replicas, 'replica')} will be rebuilt`,
    do: 'wait: copying begins about ten seconds after the node has joined',
  }
}

function repairOf(node: NodeView, view: ClusterView, info: ClusterInfo): Repair {
  const { name, replicas } = node
  if (!hasMajorityWithout(name, info))
    return {
      means: 'a shard has no majority without it, so its replicas cannot be rebuilt',
      do: startOr(node, 'see docs/operations/tasks.md, "When most copies are lost"'),
    }
  const full = fullVotersNeededWithout(name, info).join(', ')
  if (full !== '')
    return {
      means: `its replicas cannot be rebuilt, because a shard now needs ${full}, which has no space to catch up`,
      do: startOr(node, `free space on the disk of ${full}`),
    }
  if (isMovingAway(node, view) && isReplaceable(name, view, info))
    return {
      means: `the repair is under way: ${pluralize(replicas, 'replica')} ${replicas === 1 ? 'is' : 'are'} left to rebuild`,
      do: FOLLOW_COPIES,
    }
  // A drain moves nothing during an outage. Each removal lowers the share of lost nodes, until the cluster heals by itself again.
  const removal = isOutage(view) ? `run: quorate node remove ${name} --lost` : retire(name, view, info)
  return {
    means:
      obstacleOf(node, view, info) ??
      `its replicas will be rebuilt on other nodes after ${humanDuration(view.replaceAfterMs)}`,
    do: startOr(node, removal, `if its disk is lost, ${startEmpty(name)}`),
  }
}

/** Returns why the cluster will not rebuild the node's replicas by itself, or null. */
function obstacleOf(node: NodeView, view: ClusterView, info: ClusterInfo): string | null {
  if (!hasMajorityWithout(node.name, info)) return 'a shard has no majority without it'
  if (fullVotersNeededWithout(node.name, info).length > 0) return 'a shard needs a node whose disk is full'
  if (isOutage(view))
    return 'its replicas are not replaced while more than a third of the nodes are lost, which suggests a network failure'
  if (!isReplaceable(node.name, view, info))
    return 'its replicas cannot be replaced, because every eligible node already hosts the same shards'
  if (view.paused) return 'its replicas are not replaced while moves are paused'
  return view.replaceAfterMs === 0 ? 'its replicas will not be replaced automatically' : null
}

const isMovingAway = ({ name }: NodeView, view: ClusterView): boolean =>
  comingMoves(view).some(({ going }) => going.includes(name))

/** The planner's rule for an outage, during which it plans no move (docs/internals/shards.md, "Replacing lost nodes"). */
function isOutage({ nodes, underWay, next, waits }: ClusterView): boolean {
  const hosts = nodes.filter(({ replicas }) => replicas > 0)
  const lost = hosts.filter((node) => node.state === 'lost' && !isFormerDirectory(node))
  return waits !== null && underWay.length + next.length === 0 && lost.length * 3 > hosts.length
}

/** Lists the ways to bring the node back before the way to give it up. A former directory cannot come back. */
function startOr(node: NodeView, removal: string, ...others: readonly string[]): string {
  if (isFormerDirectory(node)) return removal
  const start = `${startAgain([node.name])}, or if it runs, check its log and its network`
  return [start, ...others, `if it is gone for good, ${removal}`].join('; ')
}
