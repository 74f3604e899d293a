// Checks the cluster plan, which holds the settings made by operators.
import type { ClusterView } from '@quorate/client'
import { META_GROUP } from '@quorate/protocol'
import { explainSkip, type NodeSkipReason } from '../cluster/skipped-nodes.ts'
import { freeUpTo } from './disk-checks.ts'
import { type Check, type ClusterInfo, type Finding, withPlan } from './finding.ts'
import {
  isAbsent,
  isFormerDirectory,
  isMostlyQuarantined,
  matchReleases,
  receiversOf,
  startAgain,
  startNewNodes,
  unreachableNames,
  waitsForSpace,
} from './repair-steps.ts'

/** With fewer nodes, no shard survives a failure. */
const NODES_MIN = 3

export const unreadablePlan: Check = (info) => {
  const { view, shards } = info
  if (typeof view !== 'string') return []
  // Only the meta group's leader can return the plan. During an outage, advice about access rights would mislead the operator.
  const hasMetaLeader = shards.some(({ group, leader }) => group === META_GROUP && leader !== null)
  const missing = unreachableNames(info)
  const repair = isMostlyQuarantined(META_GROUP, info)
    ? 'follow the advice about the quarantined replicas'
    : 'repair the network between the nodes'
  return [
    {
      level: 'advice',
      what: 'cannot read the cluster plan',
      means: `the plan checks were skipped: ${view}`,
      do: hasMetaLeader
        ? "use an admin token; if tokens are disabled, run this on a node's machine with its address in --endpoints"
        : (matchReleases(missing, info) ??
          `${missing.length === 0 ? repair : `${startAgain(missing)}, and leave the others running`}: the plan can be read once the meta group has a leader`),
    },
  ]
}

export const pausedMoves: Check = withPlan(({ paused, next }) =>
  paused
    ? [
        {
          level: 'wrong',
          what: `moves are paused${next.length > 0 ? `, and ${next.length} ${next.length === 1 ? 'is' : 'are'} pending` : ''}`,
          means: 'lost copies are not replaced, and drained nodes are not emptied',
          do: 'quorate rebalance resume',
        },
      ]
    : [],
)

export const blockedMoves: Check = withPlan((view, info) => {
  const { paused, waits, slots, nodes } = view
  if (paused) return []
  // Moves wait for a missing host. The finding about that host names the repair, and another node would not end the wait.
  const isHostMissing = nodes.some((node) => node.replicas > 0 && (isAbsent(node) || isFormerDirectory(node)))
  const ofReplicas = {
    level: 'wrong',
    what: `a move is blocked: ${waits}`,
    means: 'replicas cannot be placed as planned',
    do: unblock(view, info),
  } as const
  const ofSlots = {
    level: 'advice',
    what: `slot moves are blocked: ${slots?.waits}`,
    means: 'some shards have not received their planned slots yet',
    do: 'wait: slots move on once that has ended; to leave them where they are: quorate rebalance cancel',
  } as const
  return [
    // `decliningReplicas` reports a wait for space.
    ...(waits === null || isHostMissing || waitsForSpace(view) ? [] : [ofReplicas]),
    ...(slots?.waits == null ? [] : [ofSlots]),
  ]
})

function unblock(view: ClusterView, info: ClusterInfo): string {
  // The view does not list the moves that an operator has requested, so only the planner's words show that one is blocked.
  if (view.waits?.includes('as requested') === true) return 'withdraw the request: quorate rebalance cancel'
  const empty = receiversOf(view, info).find(({ replicas }) => replicas === 0)
  if (empty !== undefined) return `wait: ${empty.name} has just joined, and can take replicas within seconds`
  if (view.awaitedNodes !== undefined) return 'wait: a busy node is usually ready again within seconds'
  const drained = view.nodes.filter((node) => node.drained && node.state === 'up').map(({ name }) => name)
  return drained.length === 0
    ? startNewNodes(info)
    : `${startNewNodes(info)}; to use the drained nodes instead: quorate node undrain ${drained.join(' ')}`
}

export const skippedNodes: Check = withPlan(({ nodes }, info) =>
  nodes.flatMap(({ name, skipped }): Finding[] =>
    skipped === undefined
      ? []
      : [
          {
            level: 'advice',
            node: name,
            what: explainSkip(name, skipped),
            means: 'it gets fewer replicas than its share, so the other nodes carry more',
            do: endSkip(name, skipped, info),
          },
        ],
  ),
)

function endSkip(name: string, { why, neededBytes, freeBytes }: NodeSkipReason, info: ClusterInfo): string {
  if (why === 'space') return freeUpTo(name, neededBytes, freeBytes)
  if (why === 'unreachable')
    return `${startAgain([name])}; if it is gone for good: quorate node drain ${name}`
  if (why === 'unfit') return `repair the disk of ${name}, whose log names the fault`
  if (why === 'too-few-nodes') return startNewNodes(info)
  return `wait: ${name} gets its replicas once it is ready`
}

export const singleCopies: Check = withPlan(({ copies, nodes }, info) => {
  const isSmall = nodes.length < NODES_MIN
  const isSingle =
    copies === 1 &&
    info.map.groups.some(({ group, replicas }) => group !== META_GROUP && replicas.length === 1)
  if (!isSingle && !isSmall) return []
  return [
    {
      level: 'advice',
      what: isSmall ? `there are fewer than three nodes` : 'some shards have only one copy',
      means: 'if a node fails, some keys become unavailable; if its disk is lost, so are those keys',
      do: isSmall ? startNewNodes(info, NODES_MIN - nodes.length) : 'quorate rebalance set --copies 3',
    },
  ]
})

export const replacementDisabled: Check = withPlan(({ replaceAfterMs }, { nodes }) =>
  replaceAfterMs > 0
    ? []
    : [
        {
          level: 'advice',
          what: 'lost nodes are not replaced',
          means:
            'shards stay under-replicated after a node is lost until an operator acts, and new nodes get no replicas',
          do: `restart ${nodes.map(({ id }) => id).join(', ')} one at a time with --replace-after 5m`,
        },
      ],
)
