// Compares the samples of a soak test after its first third with those at its end. This module does no I/O.
import { percentile } from '../../trial/percentile.ts'

type Kind = 'heap' | 'memory' | 'count' | 'files' | 'latency'

/** A figure has grown if it exceeds its earlier value by `ratio` of that value, and by `slack` more. */
const tolerances: Readonly<Record<Kind, { unit: string; ratio: number; slack: number }>> = {
  heap: { unit: 'MiB', ratio: 0.05, slack: 2 },
  // The allocator keeps freed memory, and LevelDB's write buffer fills and empties over minutes.
  memory: { unit: 'MiB', ratio: 0.2, slack: 16 },
  count: { unit: '', ratio: 0.2, slack: 16 },
  // The log grows and shrinks by whole segments, and the store by compactions.
  files: { unit: 'KiB', ratio: 1, slack: 1_024 },
  // A run never fails for its speed, which depends on the machine.
  latency: { unit: 'ms', ratio: 0, slack: Infinity },
}

export interface Reading {
  readonly name: string
  readonly kind: Kind
  readonly value: number
}

export interface Comparison {
  readonly name: string
  readonly unit: string
  readonly early: number
  readonly late: number
  readonly hasGrown: boolean
}

/** Each figure is the median of this many consecutive samples, because most figures rise and fall. */
const WINDOW_SAMPLES = 5

/** Returns a comparison for each name. A sample that lacks a name counts as zero, as a kind of file may appear late. */
export function compareSamples(samples: readonly (readonly Reading[])[]): Comparison[] {
  const kinds = new Map(samples.flat().map(({ name, kind }) => [name, kind]))
  return [...kinds].map(([name, kind]) => {
    const values = samples.map((sample) => sample.find((reading) => reading.name === name)?.value ?? 0)
    const medianBefore = (end: number): number => percentile(values.slice(0, end).slice(-WINDOW_SAMPLES), 0.5)
    const early = medianBefore(Math.ceil(values.length / 3))
    const late = medianBefore(values.length)
    const { unit, ratio, slack } = tolerances[kind]
    return { name, unit, early, late, hasGrown: late > early * (1 + ratio) + slack }
  })
}

/** Names the kind of a file in a data directory, so that numbered files of one kind are added up. */
export function kindOfFile(file: string): string {
  const [folder, name] = file.split('/')
  if (name === undefined) return file === 'ballast' ? file : 'small files'
  return folder === 'state' ? `state/${name.replace(/\d+/, '*')}` : `${folder}/`
}
