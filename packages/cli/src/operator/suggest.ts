// What an operator can order where nothing moves by itself, as the nodes run with `--replace-after 0`.
import type { ClusterView, PlanChange } from '@quorate/client'

type ManualMove = NonNullable<PlanChange['moves']>[number]

/** Returns one move for each shard: the last of its steps, which leads to where the shard shall be. */
export const suggestedMoves = ({ possible }: ClusterView): ManualMove[] => [
  ...new Map(possible.map(({ group, nodes }) => [group, { group, nodes }])).values(),
]
