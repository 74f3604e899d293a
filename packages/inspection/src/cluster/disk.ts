// A node's disk, as `quorate status` and the page show it.

/** The parts of a data directory, in the order in which they are shown. */
export const diskUsageCategories = ['log', 'tables', 'values', 'garbage', 'other'] as const

export interface DiskOverview {
  readonly freeBytes: number
  readonly reserveBytes: number
  /** Absent if the node has not measured its directory. */
  readonly used?: Readonly<Record<(typeof diskUsageCategories)[number], number>>
}

export const usedBytesOf = ({ used }: DiskOverview): number | null =>
  used === undefined ? null : diskUsageCategories.reduce((sum, part) => sum + used[part], 0)
