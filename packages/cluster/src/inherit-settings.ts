// Hands down what operators have said of a node whose disk was lost: its labels, and that it is to be empty.
import { type ClusterPlan, type DirId, type MapNode, serializePlan, type ShardMap } from '@quorate/protocol'
import { isPlanText, type PlanRecord } from './plan-record.ts'

/**
 * Returns the text of the plan to propose before this node is added to the map; null if there is nothing to hand down. The node takes its name
 * over from another directory, of which the map has only the address afterwards, and that may change. So the plan comes first. It may name a
 * directory that is in no map yet: a crash in between does no harm, as the node asks again.
 */
export function planForSuccessor(
  { nodes }: ShardMap,
  { plan, isReadable }: PlanRecord,
  successor: Pick<MapNode, 'dirId' | 'name'>,
): string | null {
  if (nodes.some(({ dirId }) => dirId === successor.dirId)) return null
  const predecessor = nodes.find(({ name }) => name === successor.name)
  if (predecessor === undefined || !isReadable) return null
  const next = inheritSettings(plan, predecessor.dirId, successor.dirId)
  if (next === plan) return null
  // Machines that are replaced every day would let the plan grow for ever.
  const isKnown = (one: DirId): boolean => one === successor.dirId || nodes.some(({ dirId }) => dirId === one)
  const labels = Object.fromEntries(Object.entries(next.labels).filter(([dirId]) => isKnown(dirId)))
  const text = serializePlan({ ...next, labels, drained: next.drained.filter(isKnown) })
  return isPlanText(text) ? text : null
}

/** Returns the same plan if `to` has all of it already. */
function inheritSettings(plan: ClusterPlan, from: DirId, to: DirId): ClusterPlan {
  const labels = plan.labels[from]
  const isLabelled = labels === undefined || JSON.stringify(plan.labels[to]) === JSON.stringify(labels)
  const isDrained = !plan.drained.includes(from) || plan.drained.includes(to)
  if (isLabelled && isDrained) return plan
  return {
    ...plan,
    labels: isLabelled ? plan.labels : { ...plan.labels, [to]: labels },
    drained: isDrained ? plan.drained : [...plan.drained, to],
  }
}
