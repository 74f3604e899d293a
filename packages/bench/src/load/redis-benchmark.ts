// Runs `redis-benchmark` against a Redis port, in the same three steps as `LoadProcess`.
import { outputOf } from '@quorate/harness'
import { Redis } from 'ioredis'
import { clientsOf, lineName, redisBenchmarkTests } from '../lines.ts'
import type { LoadResult, LoadTask } from '../measurement.ts'
import type { LoadSteps } from './load-process.ts'
import type { ClientMeasurement } from './load-generator.ts'
import { valueOf } from './target.ts'

/** The length of the short calibration run that estimates throughput, as a multiple of the number of operations in flight. */
const FIRST_REQUESTS = 20
const FILL_OUTSTANDING = 64

export const redisBenchmarkPackages: Readonly<Record<string, string>> = { 'redis-tools': 'redis-benchmark' }

export class RedisBenchmark implements LoadSteps {
  /**
   * The last measured throughput of each workload. It converts a duration into a request count, because `redis-benchmark` only accepts a
   * count.
   */
  readonly #rates = new Map<string, number>()
  #address = ''
  /** The number of requests since `warm` was called. */
  #requests = 0

  /** Writes all keys that `redis-benchmark -r` can pick, because reads of missing keys are cheaper and would skew the results. */
  static async fill(
    address: string,
    { keys, valueBytes }: Pick<LoadTask, 'keys' | 'valueBytes'>,
  ): Promise<void> {
    const redis = new Redis(`redis://${address}`)
    const value = Buffer.from(valueOf(valueBytes))
    let next = 0
    const write = async (): Promise<void> => {
      while (next < keys) await redis.set(`key:${String(next++).padStart(12, '0')}`, value)
    }
    try {
      await Promise.all(Array.from({ length: FILL_OUTSTANDING }, write))
    } finally {
      redis.disconnect()
    }
  }

  async warm(task: LoadTask, redisAddress: string | null): Promise<void> {
    if (redisAddress === null) throw new Error('redis-benchmark needs a port for Redis clients')
    this.#address = redisAddress
    this.#requests = 0
    if (!this.#rates.has(lineName(task))) await this.#run(task, task.outstanding * FIRST_REQUESTS)
    await this.#runFor(task, task.warmMs)
  }

  async measure(task: LoadTask): Promise<ClientMeasurement> {
    const result = await this.#runFor(task, task.measuredMs)
    return { result, cpu: Number.NaN, loopUtilization: Number.NaN }
  }

  drain(): Promise<number> {
    return Promise.resolve(this.#requests)
  }

  #runFor(task: LoadTask, ms: number): Promise<LoadResult> {
    const requests = ((this.#rates.get(lineName(task)) ?? 0) * ms) / 1_000
    // A connection always sends a full pipeline, so round up. Otherwise the server would handle more requests than are counted.
    return this.#run(task, Math.max(1, Math.ceil(requests / task.outstanding)) * task.outstanding)
  }

  /** `redis-benchmark` exits with a failure on the first error reply, so `failed` is always 0. */
  async #run(task: LoadTask, requests: number): Promise<LoadResult> {
    const { hostname, port } = new URL(`redis://${this.#address}`)
    const flags = {
      h: hostname,
      p: port,
      t: redisBenchmarkTests[task.kind],
      c: clientsOf(task),
      P: task.outstanding / clientsOf(task),
      n: requests,
      d: task.valueBytes,
      // Without `-r`, all commands use one key.
      ...(task.kind === 'redis-incr' ? {} : { r: task.keys }),
    }
    const given = Object.entries(flags).flatMap(([name, value]) => [`-${name}`, String(value)])
    const result = readTable(await outputOf('redis-benchmark', [...given, '--csv']), requests)
    this.#rates.set(lineName(task), result.perSecond)
    this.#requests += requests
    return result
  }
}

/** Parses the output of `redis-benchmark --csv`: a header line and a line of values. Throws if an expected column is missing. */
function readTable(text: string, requests: number): LoadResult {
  const [names = [], figures = []] = text
    .trim()
    .split('\n')
    .map((line) => line.split(',').map((cell) => cell.trim().replaceAll('"', '')))
  const cell = (name: string): string | undefined => figures[names.indexOf(name)]
  const figure = (name: string): number => {
    const value = Number(cell(name) ?? Number.NaN)
    if (Number.isNaN(value)) throw new Error(`the output of redis-benchmark has no ${name}:\n${text}`)
    return value
  }
  return {
    // `redis-benchmark` measures time in whole ms, so it divides by zero and prints `inf` if a run takes less than 1 ms.
    perSecond: cell('rps') === 'inf' ? requests * 1_000 : Math.round(figure('rps')),
    p50Ms: figure('p50_latency_ms'),
    p99Ms: figure('p99_latency_ms'),
    maxMs: figure('max_latency_ms'),
    failed: 0,
  }
}
