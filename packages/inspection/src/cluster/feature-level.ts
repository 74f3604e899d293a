// Compares the cluster's feature level with the levels that its nodes support (docs/operations/upgrade.md, "Finalize an upgrade").
import type { ListedNode } from './cluster-status.ts'

export interface FeatureLevels {
  readonly current: number
  /** The highest level that any node supports. */
  readonly newest: number
  /** The names of the nodes that do not support `newest`. */
  readonly older: readonly string[]
  /** The names of the nodes that did not report their version. */
  readonly unreachable: readonly string[]
}

export function featureLevelsOf(nodes: readonly ListedNode[]): FeatureLevels {
  const reachable = nodes.filter((node) => node.state !== 'unreachable')
  const newest = Math.max(0, ...reachable.map(({ level }) => level.supported))
  return {
    // The level never decreases, so a lower report only means that the node has not received the latest plan.
    current: Math.max(0, ...reachable.map(({ level }) => level.cluster)),
    newest,
    older: reachable.filter(({ level }) => level.supported !== newest).map(({ id }) => id),
    unreachable: nodes.filter(({ state }) => state === 'unreachable').map(({ id }) => id),
  }
}
