// All measurements of one benchmark, and the figures that tables and targets take from them.
import { appendFileSync, writeFileSync } from 'node:fs'
import { lineName } from '../lines.ts'
import {
  type Measurement,
  type ScalarMeasurement,
  type SystemName,
  type LoadSpec,
  median,
} from '../measurement.ts'

/** The size of the cluster that a figure is from, where several sizes were measured. */
export interface Size {
  readonly shards?: number
  readonly keys?: number
}

export class Results {
  readonly loads: Measurement[] = []
  readonly scalars: ScalarMeasurement[] = []
  readonly #file: string | undefined
  readonly #settings: Readonly<Record<string, unknown>>

  /** Each measurement goes to `file` as soon as it is made, with the settings that all have in common. */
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

  /** Returns the runs of a line beside the light client, or the runs alone if there are no others. */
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

  /** Returns the numbers that all scalars of one kind have under a name. Lists are joined. */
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

/** Keeps four digits, as more would only pretend to be exact. */
function rounded(_: string, value: unknown): unknown {
  return typeof value === 'number' && !Number.isInteger(value) ? Number(value.toPrecision(4)) : value
}

/** Returns the ratios of runs with the same number. Such runs were made one after the other, so what else the computer did is in both. */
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

/** Returns the median of `pairedRatios`; null without a pair. */
export function pairedRatio(...pairs: Parameters<typeof pairedRatios>): number | null {
  const ratios = pairedRatios(...pairs)
  return ratios.length === 0 ? null : median(ratios)
}
