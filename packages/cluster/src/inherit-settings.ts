// Passes the operator's settings (labels and drain state) from a node that lost its disk to its successor.
import { type ClusterPlan, type DirId, type MapNode, serializePlan, type ShardMap } from '@quorate/protocol'
import { isPlanText, type PlanRecord } from './plan-record.ts'

/**
 * Returns a serialized plan in which `successor` inherits its predecessor's settings, or null if there is nothing to inherit.
 *
 * Propose this plan before adding the successor to the map, even though it mentions a directory that the map lacks. Afterwards the
 * successor has taken over the name, and only an address, which may change, links the two nodes. A crash between the two steps is harmless,
 * because the node repeats its join request.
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
  // Drop the settings of nodes that are no longer in the map. Otherwise frequent machine replacements would grow the plan without bound.
  const isKnown = (one: DirId): boolean => one === successor.dirId || nodes.some(({ dirId }) => dirId === one)
  const labels = Object.fromEntries(Object.entries(next.labels).filter(([dirId]) => isKnown(dirId)))
  const text = serializePlan({ ...next, labels, drained: next.drained.filter(isKnown) })
  return isPlanText(text) ? text : null
}

/** Returns `plan` itself if `to` already has all the settings of `from`. */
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
