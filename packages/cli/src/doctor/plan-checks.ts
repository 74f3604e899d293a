// Checks of what operators have set.
import { META_GROUP } from '@quorate/protocol'
import { type Check, withPlan } from './finding.ts'

export const hiddenPlan: Check = ({ view, nodes, older, shards }) => {
  if (typeof view !== 'string') return []
  if (nodes.length > 0 && older.length === nodes.length)
    return [
      {
        level: 'advice',
        what: 'all nodes run an older version',
        means: 'it knows no plan, so the checks of it were left out',
        do: 'upgrade them, one after the other',
      },
    ]
  // Only the leader of the meta group has the plan. During an outage, advice about rights would send the operator the wrong way.
  const isLed = shards.some(({ group, leader }) => group === META_GROUP && leader !== null)
  return [
    {
      level: 'advice',
      what: 'the plan of the cluster cannot be seen',
      means: `the checks of it were left out: ${view}`,
      do: isLed
        ? 'with tokens, use one that has the right admin; otherwise run this on the machine of a node, with its address in --endpoints'
        : 'start the missing nodes, and leave the others running: the plan returns once shard meta has a leader',
    },
  ]
}

export const pausedMoves: Check = withPlan(({ paused, next }) =>
  paused
    ? [
        {
          level: 'wrong',
          what: `moves are paused${next.length > 0 ? `, and ${next.length} ${next.length === 1 ? 'waits' : 'wait'}` : ''}`,
          means: 'lost copies are not replaced, and drained nodes are not emptied',
          do: 'quorate rebalance resume',
        },
      ]
    : [],
)

export const waitingPlan: Check = withPlan(({ paused, waits, slots }) => {
  if (paused) return []
  const replicas = {
    level: 'wrong',
    what: `a move waits: ${waits}`,
    means: 'the cluster cannot become what it should be',
    do: 'mostly another node is needed: start one with --join; quorate rebalance status shows the rest',
  } as const
  const ofSlots = {
    level: 'advice',
    what: `slots wait: ${slots?.waits}`,
    means: 'shards do not have the slots yet that they are to get',
    do: 'quorate rebalance status --watch shows whether they move by themselves',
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
      what: isSmall ? `there are fewer than three nodes` : 'there is one copy of some shards',
      means: 'if a node is gone, some keys are not served, and lost with its disk',
      do: isSmall ? 'start more nodes with --join' : 'quorate rebalance set --copies 3',
    },
  ]
})

export const keptNodes: Check = withPlan(({ replaceAfterMs }) =>
  replaceAfterMs > 0
    ? []
    : [
        {
          level: 'advice',
          what: 'lost nodes are not replaced',
          means: 'after a loss there is a copy too few until somebody acts, and new nodes get no share',
          do: 'start all nodes with --replace-after 5m',
        },
      ],
)
