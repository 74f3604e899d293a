// Time series of the last few minutes. The browser stores the history, so it costs the cluster nothing.
import type { NodeOverview, ClusterOverview } from './overview.ts'

/** Five minutes of history at one sample per second. */
export const SAMPLES_MAX = 300
/** With more nodes than this, a chart shows only the highest, median and lowest values. */
export const LINES_MAX = 8

export interface Sample {
  /** Unix time in seconds, from the browser's clock. */
  readonly at: number
  readonly picture: ClusterOverview
}

export interface Line {
  readonly name: string
  /** One value per sample, or null if the value is missing. */
  readonly values: readonly (number | null)[]
}

export const appendSample = (samples: readonly Sample[], next: Sample): readonly Sample[] =>
  [...samples, next].slice(-SAMPLES_MAX)

/** Returns one line per node, or three summary lines if there are more than `LINES_MAX` nodes. All charts use the same rule. */
export function linesOf(
  samples: readonly Sample[],
  valueOf: (node: NodeOverview) => number | null,
): readonly Line[] {
  const names = (samples.at(-1)?.picture.nodes ?? []).map(({ name }) => name)
  if (names.length > LINES_MAX) return extremesOf(samples, valueOf)
  return names.map((name) => ({
    name,
    values: samples.map(({ picture }) => {
      const node = picture.nodes.find((one) => one.name === name)
      return node === undefined ? null : valueOf(node)
    }),
  }))
}

function extremesOf(
  samples: readonly Sample[],
  valueOf: (node: NodeOverview) => number | null,
): readonly Line[] {
  const sorted = samples.map(({ picture }) =>
    picture.nodes
      .map(valueOf)
      .filter((value) => value !== null)
      .toSorted((one, other) => one - other),
  )
  return [
    { name: 'highest', values: sorted.map((values) => values.at(-1) ?? null) },
    { name: 'median', values: sorted.map((values) => values[Math.floor(values.length / 2)] ?? null) },
    { name: 'lowest', values: sorted.map((values) => values[0] ?? null) },
  ]
}

/** Returns the demo load's completed and failed operations per second. */
export function loadLines(samples: readonly Sample[]): readonly Line[] {
  const rateOf = (count: 'done' | 'failed') =>
    samples.map(({ at, picture }, index) => {
      const before = samples[index - 1]
      const [from, to] = [before?.picture.demo?.load[count], picture.demo?.load[count]]
      return before === undefined || from === undefined || to === undefined || to < from
        ? null
        : (to - from) / Math.max(0.001, at - before.at)
    })
  return [
    { name: 'done', values: rateOf('done') },
    { name: 'failed', values: rateOf('failed') },
  ]
}
