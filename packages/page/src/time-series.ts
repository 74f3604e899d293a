// The last minutes as curves. The page remembers them, so that they cost the cluster nothing.
import type { NodeOverview, ClusterOverview } from './overview.ts'

/** Five minutes, at an overview a second. */
export const SAMPLES_MAX = 300
/** With more nodes than this a chart shows the highest, the middle and the lowest of them. */
export const LINES_MAX = 8

export interface Sample {
  /** Seconds since 1970, by the clock of the browser. */
  readonly at: number
  readonly picture: ClusterOverview
}

export interface Line {
  readonly name: string
  /** A value for each moment; null where there is none. */
  readonly values: readonly (number | null)[]
}

export const appendSample = (samples: readonly Sample[], next: Sample): readonly Sample[] =>
  [...samples, next].slice(-SAMPLES_MAX)

/** Returns a line for each node, or three for many nodes. All charts of a page do the same. */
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

/** Returns the operations of the small load per second, and those that failed. */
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
