// Which nodes a screen shows, if there are more than it has room for.
import type { NodeOverview } from './overview.ts'

/** More columns are shown only to those who request them. */
export const COLUMNS_MAX = 12

export interface Choice {
  readonly shown: readonly NodeOverview[]
  /** How many more nodes there are with such a name. */
  readonly more: number
}

/** Nodes that do not serve come first, then the busiest ones; all of them stay in the order of their names. */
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
