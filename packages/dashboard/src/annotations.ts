// Finds the events to mark on charts by comparing consecutive overviews. Logs are not used, because a node's page sees only its own log.
import { pluralize } from '@quorate/inspection/browser'
import type { ClusterOverview, ShardOverview } from './overview.ts'

export interface Annotation {
  readonly kind: 'down' | 'up' | 'election' | 'move'
  readonly text: string
}

export function annotationsBetween(before: ClusterOverview, now: ClusterOverview): Annotation[] {
  const wasServing = new Set(before.nodes.filter(({ state }) => state === 'serving').map(({ name }) => name))
  const down = now.nodes.filter(({ name, state }) => state !== 'serving' && wasServing.has(name))
  const up = now.nodes.filter(({ name, state }) => state === 'serving' && !wasServing.has(name))
  const earlier = new Map(before.placement.map((shard) => [shard.shard, shard]))
  const countShards = (hasChanged: (from: ShardOverview, to: ShardOverview) => boolean): number =>
    now.placement.filter((shard) => hasChanged(earlier.get(shard.shard) ?? shard, shard)).length
  const elected = countShards(hadElection)
  const copied = countShards((from, to) =>
    to.copies.some(({ node }) => from.copies.every((copy) => copy.node !== node)),
  )
  // A short move can begin and end between two overviews. The slots of a shard without a leader may be unknown.
  const resized = countShards(
    (from, to) => from.leader !== null && to.leader !== null && from.slots !== to.slots,
  )

  const found: Annotation[] = []
  if (down.length > 0) found.push({ kind: 'down', text: `${namesOf(down)} down` })
  if (up.length > 0) found.push({ kind: 'up', text: `${namesOf(up)} up` })
  if (elected > 0) found.push({ kind: 'election', text: pluralize(elected, 'election') })
  // A drain or a rebalancing moves many replicas in a row, and gets one mark.
  if (!movesReplicas(before) && (movesReplicas(now) || copied > 0))
    found.push({ kind: 'move', text: 'replica move' })
  if (before.slotMoves === null && (now.slotMoves !== null || resized > 0))
    found.push({ kind: 'move', text: 'slot move' })
  return found
}

/** A transfer also changes the leader and the term, so only the copies' own counts tell. The count of a copy that was down is unknown. */
const hadElection = (from: ShardOverview, to: ShardOverview): boolean =>
  to.copies.some(({ node, electionsWon = 0 }) => {
    const earlier = from.copies.find((copy) => copy.node === node)
    return earlier?.role !== 'down' && electionsWon > (earlier?.electionsWon ?? 0)
  })

/** A viewer who may not read the plan sees only the learners. */
export const movesReplicas = ({ replicaMoves, placement }: ClusterOverview): boolean =>
  replicaMoves === null
    ? placement.some(({ copies }) => copies.some(({ role }) => role === 'learner'))
    : replicaMoves.running.length > 0 || replicaMoves.waits === null

const namesOf = (nodes: ClusterOverview['nodes']): string =>
  nodes.length > 2 ? pluralize(nodes.length, 'node') : nodes.map(({ name }) => name).join(', ')
