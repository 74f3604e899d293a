// Collects all measurements of a benchmark, and derives the values that the tables and targets need.
import { appendFileSync, writeFileSync } from 'node:fs'
import { lineName } from '../lines.ts'
import {
  type Measurement,
  type ScalarMeasurement,
  type SystemName,
  type LoadSpec,
  median,
} from '../measurement.ts'

/** Selects measurements by cluster size, when several sizes were measured. */
export interface Size {
  readonly shards?: number
  readonly keys?: number
}

export class Results {
  readonly loads: Measurement[] = []
  readonly scalars: ScalarMeasurement[] = []
  readonly #file: string | undefined
  readonly #settings: Readonly<Record<string, unknown>>

  /** Each measurement is appended to `file` as soon as it is added, merged with the common `settings`. */
  constructor(file: string | undefined, settings: Readonly<Record<string, unknown>>) {
    this.#file = file
    this.#settings = settings
    if (file !== undefined) writeFileSync(file, '')
  }

  addLoad(measurement: Measurement): void {
    this.loads.push(measurement)
    this.#write(measurement)
  }

  addScalar(measurement: ScalarMeasurement): void {
    this.scalars.push(measurement)
    this.#write(measurement)
  }

  /** Returns the runs of a workload that had the background reader (`lightClient`). Falls back to the runs without that reader. */
  of(system: SystemName, work: LoadSpec, size: Size = {}): Measurement[] {
    const beside = this.runs(system, work, true, size)
    return beside.length > 0 ? beside : this.runs(system, work, false, size)
  }

  runs(system: SystemName, work: LoadSpec, lightClient: boolean, { shards, keys }: Size = {}): Measurement[] {
    return this.loads.filter(
      (one) =>
        one.system === system &&
        lineName(one) === lineName(work) &&
        one.lightClient === lightClient &&
        (shards === undefined || one.shards === shards) &&
        (keys === undefined || one.keys === keys),
    )
  }

  /** Collects the field `name` from all scalar measurements of one kind. Arrays are flattened. */
  numbers(kind: ScalarMeasurement['kind'], name: string): number[] {
    return this.scalars
      .filter((one) => one.kind === kind)
      .flatMap((one) => one[name] ?? [])
      .filter((figure) => typeof figure === 'number')
  }

  #write(measurement: Measurement | ScalarMeasurement): void {
    if (this.#file !== undefined)
      appendFileSync(this.#file, `${JSON.stringify({ ...measurement, ...this.#settings }, rounded)}\n`)
  }
}

/** Rounds to four significant digits, because more would be false precision. */
function rounded(_: string, value: unknown): unknown {
  return typeof value === 'number' && !Number.isInteger(value) ? Number(value.toPrecision(4)) : value
}

/** Returns the ratios between runs with the same run number. Such runs were made back to back, so they had similar background load. */
export function pairedRatios(
  over: readonly Measurement[],
  under: readonly Measurement[],
  read: (measurement: Measurement) => number,
): number[] {
  return over.flatMap((one) => {
    const other = under.find(({ run }) => run === one.run)
    return other === undefined ? [] : [read(one) / read(other)]
  })
}

/** Returns the median of `pairedRatios`, or null if there are no pairs. */
export function pairedRatio(...pairs: Parameters<typeof pairedRatios>): number | null {
  const ratios = pairedRatios(...pairs)
  return ratios.length === 0 ? null : median(ratios)
}
