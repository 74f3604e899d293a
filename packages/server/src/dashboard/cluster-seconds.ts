// Lines up the samples of all nodes by second, and decides for which seconds they add up to the whole cluster.
import { sum } from '@quorate/inspection'
import { HISTORY_SECONDS, type HistorySample, limits, type NodeHistory } from '@quorate/protocol'
import type { NamedHistory } from './node-histories.ts'

/** Nodes end a second at slightly different moments. A node that is further behind has stalled, and must not hold the charts back. */
const LATE_SECONDS_MAX = 2

export interface ClusterSecond {
  /** Unix time at the end of the second. */
  readonly at: number
  /** By the name of the node. */
  readonly samples: ReadonlyMap<string, HistorySample>
  /** The members without a sample that all the other nodes had lost contact with. */
  readonly down: readonly string[]
  /** True if every member has a sample or was down. */
  readonly isComplete: boolean
  /** True if the leaders of all slots have a sample, each slot once. */
  readonly hasAllLeaders: boolean
}

/** Returns the last seconds, oldest first. `ended` has the histories of runs that have ended, which only add earlier samples. */
export function clusterSeconds(
  current: readonly NamedHistory[],
  ended: readonly NamedHistory[],
): ClusterSecond[] {
  const ends = runsOf(current)
    .map(({ history }) => startOf(history) + history.samples.length)
    .toSorted((one, other) => one - other)
  const median = ends[Math.floor(ends.length / 2)]
  if (median === undefined) return []
  const end = ends.find((one) => one >= median - LATE_SECONDS_MAX) ?? median
  const runs = runsOf([...ended, ...current])
  const seconds = Array.from({ length: HISTORY_SECONDS }, (_, index) => {
    const start = end - HISTORY_SECONDS + index
    const samples = new Map<string, HistorySample>()
    for (const { node, history } of runs) {
      const sample = history.samples[start - startOf(history)]
      if (sample !== undefined) samples.set(node, sample)
    }
    return clusterSecond(start + 1, samples)
  })
  const first = seconds.findIndex(({ samples }) => samples.size > 0)
  return first === -1 ? [] : seconds.slice(first)
}

export const runsOf = (named: readonly NamedHistory[]): { node: string; history: NodeHistory }[] =>
  named.flatMap(({ node, history }) => (typeof history === 'string' ? [] : [{ node, history }]))

const startOf = ({ first, offsetSeconds }: NodeHistory): number => first + offsetSeconds

function clusterSecond(at: number, samples: ReadonlyMap<string, HistorySample>): ClusterSecond {
  const all = [...samples.values()]
  const down = (all[0]?.silent ?? []).filter(
    (name) => !samples.has(name) && all.every(({ silent }) => silent.includes(name)),
  )
  return {
    at,
    samples,
    down,
    // A minority cannot tell whether the other nodes were down, or went on serving without it.
    isComplete: all.length > down.length && all.every(({ members }) => all.length + down.length >= members),
    hasAllLeaders: sum(all.map(({ slots }) => slots)) === limits.slots,
  }
}
