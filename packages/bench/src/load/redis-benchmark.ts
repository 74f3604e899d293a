// Runs `redis-benchmark` against a Redis port.
import { outputOf } from '@quorate/harness'
import { clientsOf, lineName } from '../lines.ts'
import type { LoadResult, LoadTask } from '../measurement.ts'
import { connectClient, writeAll, writerOf } from './cache-client.ts'
import type { ClientMeasurement } from './loader.ts'

/** The length of the short calibration run that estimates throughput, as a multiple of the number of operations in flight. */
const FIRST_REQUESTS = 20
/** Ends a run against a server that hangs. No measurement takes this long. */
const TIMEOUT_MS = 3_600_000

/** `--csv` prints the command, so the script must have one line. */
const LIMITER = `local count = redis.call('INCR', KEYS[1])
  if count == 1 then redis.call('EXPIRE', KEYS[1], 60) end
  return count`.replaceAll('\n', '')

/** One process of `redis-benchmark`. Both shares default to 1. */
interface BenchmarkTest {
  readonly words: readonly string[]
  readonly connectionShare?: number
  readonly requestShare?: number
}

export const redisBenchmarkPackages: Readonly<Record<string, string>> = { 'redis-tools': 'redis-benchmark' }

export class RedisBenchmark {
  /**
   * The last measured throughput of each workload. It converts a duration into a request count, because `redis-benchmark` only accepts a
   * count.
   */
  readonly #rates = new Map<string, number>()
  #address = ''
  /** The number of requests since `warm` was called. */
  requests: number = 0

  /** Writes all keys that `redis-benchmark -r` can pick, because reads of missing keys are cheaper and would skew the results. */
  static async fill(
    address: string,
    { keys, valueBytes }: Pick<LoadTask, 'keys' | 'valueBytes'>,
  ): Promise<void> {
    const client = await connectClient({ to: 'redis', address })
    let next = 0
    const nextKey = (): string | null => (next < keys ? `key:${String(next++).padStart(12, '0')}` : null)
    try {
      await writeAll(writerOf(client, valueBytes), nextKey, valueBytes)
    } finally {
      await client.close()
    }
  }

  async warm(task: LoadTask, redisAddress: string | null): Promise<void> {
    if (redisAddress === null) throw new Error('redis-benchmark needs a port for Redis clients')
    this.#address = redisAddress
    this.requests = 0
    if (!this.#rates.has(lineName(task))) await this.#run(task, task.outstanding * FIRST_REQUESTS)
    await this.#runFor(task, task.warmMs)
  }

  async measure(task: LoadTask): Promise<ClientMeasurement> {
    const result = await this.#runFor(task, task.measuredMs)
    return { result, cpu: Number.NaN, loopUtilization: Number.NaN }
  }

  #runFor(task: LoadTask, ms: number): Promise<LoadResult> {
    return this.#run(task, ((this.#rates.get(lineName(task)) ?? 0) * ms) / 1_000)
  }

  /** `redis-benchmark` exits with a failure on the first error reply, so `failed` is always 0. */
  async #run(task: LoadTask, requests: number): Promise<LoadResult> {
    const [clients, pipeline] = [clientsOf(task), task.outstanding / clientsOf(task)]
    const parts = await Promise.all(
      testsOf(task).map(async ({ words, connectionShare = 1, requestShare = 1 }) => {
        const c = Math.max(1, Math.round(clients * connectionShare))
        // A connection always sends a full pipeline, so round up. Otherwise the server would handle more requests than are counted.
        const n = Math.max(1, Math.ceil((requests * requestShare) / (c * pipeline))) * c * pipeline
        const flags = { c, P: pipeline, n, d: task.valueBytes }
        return { requests: n, ...(await runRedisBenchmark(this.#address, flags, words)) }
      }),
    )
    const result = combined(parts)
    this.#rates.set(lineName(task), result.perSecond)
    for (const part of parts) this.requests += part.requests
    return result
  }
}

/** Runs one process of the tool. `flags` has its options with one letter. */
export async function runRedisBenchmark(
  address: string,
  flags: Readonly<Record<string, number>> & { readonly n: number },
  words: readonly string[],
): Promise<LoadResult> {
  const { hostname: h, port: p } = new URL(`redis://${address}`)
  const given = Object.entries({ h, p, ...flags }).flatMap(([name, value]) => [`-${name}`, String(value)])
  return readTable(
    await outputOf('redis-benchmark', [...given, '--csv', ...words], { timeout: TIMEOUT_MS }),
    flags.n,
  )
}

function testsOf({ kind, keys, valueBytes }: LoadTask): BenchmarkTest[] {
  // Without `-r`, all commands use one key.
  if (kind === 'redis-incr') return [{ words: ['-t', 'incr'] }]
  const onAnyKey = (...words: string[]): string[] => ['-r', String(keys), ...words]
  if (kind !== 'redis-mixed') return [{ words: onAnyKey('-t', kind === 'redis-set' ? 'set' : 'get') }]
  const rare = { connectionShare: 0.1, requestShare: 0.075 }
  return [
    { words: onAnyKey('-t', 'get'), connectionShare: 0.6, requestShare: 0.7 },
    { words: onAnyKey('-t', 'set'), connectionShare: 0.2, requestShare: 0.15 },
    { words: onAnyKey('HSET', 'hash:__rand_int__', 'field', 'x'.repeat(valueBytes)), ...rare },
    { words: onAnyKey('EVAL', LIMITER, '1', 'limit:__rand_int__'), ...rare },
  ]
}

/** Combines tests that began together. The rate counts until the last one has ended, and each latency is that of the slowest command. */
export function combined(parts: readonly (LoadResult & { readonly requests: number })[]): LoadResult {
  const highest = (figure: (part: (typeof parts)[number]) => number): number => Math.max(...parts.map(figure))
  const seconds = highest(({ requests, perSecond }) => requests / perSecond)
  return {
    perSecond: Math.round(parts.reduce((sum, { requests }) => sum + requests, 0) / seconds),
    p50Ms: highest(({ p50Ms }) => p50Ms),
    p99Ms: highest(({ p99Ms }) => p99Ms),
    maxMs: highest(({ maxMs }) => maxMs),
    failed: 0,
  }
}

/** Parses the output of `redis-benchmark --csv`: a header line and a line of values. Throws if an expected column is missing. */
function readTable(text: string, requests: number): LoadResult {
  const [names = [], figures = []] = text
    .trim()
    .split('\n')
    .map((line) => line.trim().slice(1, -1).split('","'))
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
