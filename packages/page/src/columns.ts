// Chooses which nodes to display when they do not all fit on the screen.
import type { NodeOverview } from './overview.ts'

/** Further columns are shown only if the user requests them. */
export const COLUMNS_MAX = 12

export interface Choice {
  readonly shown: readonly NodeOverview[]
  /** Number of nodes that match the name filter but are not shown. */
  readonly more: number
}

/** Prefers unhealthy nodes, then the busiest nodes. The chosen nodes stay sorted by name. */
export function chooseColumns(nodes: readonly NodeOverview[], name: string, isAll: boolean): Choice {
  const named = nodes.filter((node) => node.name.toLowerCase().includes(name.trim().toLowerCase()))
  if (isAll || named.length <= COLUMNS_MAX) return { shown: named, more: 0 }
  const chosen = new Set(
    named.toSorted((one, other) => urgencyOf(other) - urgencyOf(one)).slice(0, COLUMNS_MAX),
  )
  return { shown: named.filter((node) => chosen.has(node)), more: named.length - chosen.size }
}

function urgencyOf({ state, isDiskFull, readsPerSecond, writesPerSecond }: NodeOverview): number {
  if (state !== 'serving' || isDiskFull) return Infinity
  return (readsPerSecond ?? 0) + (writesPerSecond ?? 0)
}
