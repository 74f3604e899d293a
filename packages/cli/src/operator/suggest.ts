// Suggests manual moves for clusters in which `--replace-after 0` has disabled automatic moves.
import type { ClusterView, PlanChange } from '@quorate/client'

type ManualMove = NonNullable<PlanChange['moves']>[number]

/** Returns only the last step of each shard's moves, which gives the shard's final placement. */
export const suggestedMoves = ({ possible }: ClusterView): ManualMove[] => [
  ...new Map(possible.map(({ group, nodes }) => [group, { group, nodes }])).values(),
]
