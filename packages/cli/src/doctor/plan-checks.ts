// Checks the cluster plan, which holds the settings made by operators.
import { META_GROUP } from '@quorate/protocol'
import { type Check, withPlan } from './finding.ts'

export const unreadablePlan: Check = ({ view, nodes, outdatedNodes, shards }) => {
  if (typeof view !== 'string') return []
  if (nodes.length > 0 && outdatedNodes.length === nodes.length)
    return [
      {
        level: 'advice',
        what: 'all nodes run an older version',
        means: 'that version has no cluster plan, so the plan checks were skipped',
        do: 'upgrade the nodes one at a time',
      },
    ]
  // Only the meta group's leader can return the plan. During an outage, advice about access rights would mislead the operator.
  const hasMetaLeader = shards.some(({ group, leader }) => group === META_GROUP && leader !== null)
  return [
    {
      level: 'advice',
      what: 'cannot read the cluster plan',
      means: `the plan checks were skipped: ${view}`,
      do: hasMetaLeader
        ? "use an admin token; if tokens are disabled, run this on a node's machine with its address in --endpoints"
        : 'start the missing nodes, and leave the others running: the plan can be read once the meta group has a leader',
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

export const blockedMoves: Check = withPlan(({ paused, waits, slots }) => {
  if (paused) return []
  const replicas = {
    level: 'wrong',
    what: `a move is blocked: ${waits}`,
    means: 'replicas cannot be placed as planned',
    do: 'usually another node is needed: start one with --join; see "quorate rebalance status" for details',
  } as const
  const ofSlots = {
    level: 'advice',
    what: `slot moves are blocked: ${slots?.waits}`,
    means: 'some shards have not received their planned slots yet',
    do: 'check whether the moves resume: quorate rebalance status --watch',
  } as const
  return [...(waits === null ? [] : [replicas]), ...(slots?.waits == null ? [] : [ofSlots])]
})

export const singleCopies: Check = withPlan(({ copies, nodes }, { map }) => {
  const isSmall = nodes.length < 3
  const isSingle =
    copies === 1 && map.groups.some(({ group, replicas }) => group !== META_GROUP && replicas.length === 1)
  if (!isSingle && !isSmall) return []
  return [
    {
      level: 'advice',
      what: isSmall ? `there are fewer than three nodes` : 'some shards have only one copy',
      means: 'if a node fails, some keys become unavailable; if its disk is lost, so are those keys',
      do: isSmall ? 'start more nodes with --join' : 'quorate rebalance set --copies 3',
    },
  ]
})

export const replacementDisabled: Check = withPlan(({ replaceAfterMs }) =>
  replaceAfterMs > 0
    ? []
    : [
        {
          level: 'advice',
          what: 'lost nodes are not replaced',
          means:
            'shards stay under-replicated after a node is lost until an operator acts, and new nodes get no replicas',
          do: 'start all nodes with --replace-after 5m',
        },
      ],
)
