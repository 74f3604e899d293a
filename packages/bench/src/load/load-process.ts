// The loader of all systems but etcd. Each request calls a method of the child's `LoadGenerator`.
import { setTimeout as sleep } from 'node:timers/promises'
import { BenchChild } from '../bench-child.ts'
import { usesRedisBenchmark } from '../lines.ts'
import type { LoadTask } from '../measurement.ts'
import type { LoadCommand, LoadGenerator } from './load-generator.ts'
import type { ClientMeasurement, LineResult, Loader, NodeDestination } from './loader.ts'
import { RedisBenchmark } from './redis-benchmark.ts'

/** How long to wait for a response, on top of the request's expected duration. This is far more than any request needs. */
const RESPONSE_TIMEOUT_MS = 60_000

export class LoadProcess implements Loader {
  readonly #child = new BenchChild<LoadCommand, unknown>('load')
  readonly #redisBenchmark = new RedisBenchmark()

  private constructor() {}

  static async start(destination: NodeDestination): Promise<LoadProcess> {
    const loader = new LoadProcess()
    await loader.#call(0, 'setDestination', destination)
    return loader
  }

  fill({ keys, valueBytes }: Pick<LoadTask, 'keys' | 'valueBytes'>): Promise<void> {
    // Filling many keys takes time, so extend the timeout by 1 ms per key plus 1 ms per 10 KB of values.
    return this.#call(Math.ceil(keys * (1 + valueBytes / 10_000)), 'fill', keys, valueBytes)
  }

  runLine(task: LoadTask, redisAddress: string | null): Promise<LineResult> {
    return this.observeLine(task, redisAddress, (measure) => measure(null))
  }

  /** Like `runLine`. `observe` calls `measure` with the file for a CPU profile, and can sample the servers before and after it. */
  async observeLine<Observed>(
    task: LoadTask,
    redisAddress: string | null,
    observe: (measure: (profile: string | null) => Promise<ClientMeasurement>) => Promise<Observed>,
  ): Promise<Observed & Omit<LineResult, 'result'>> {
    const { lightClient, keys, warmMs, measuredMs } = task
    const tool = usesRedisBenchmark(task) ? this.#redisBenchmark : null
    if (lightClient) await this.#call(0, 'startLightClient', keys)
    await (tool?.warm(task, redisAddress) ?? this.#call(warmMs, 'warm', task, redisAddress))
    const observed = await observe(
      (profile) => tool?.measure(task) ?? this.#call(measuredMs, 'measure', measuredMs, profile),
    )
    const operations = tool?.requests ?? (await this.#call(0, 'drain'))
    return { ...observed, operations, lightReads: lightClient ? await this.#call(0, 'stopLightClient') : 0 }
  }

  close(): Promise<void> {
    return this.#child.kill()
  }

  async #call<Method extends LoadCommand['do']>(
    takesMs: number,
    method: Method,
    ...given: Parameters<LoadGenerator[Method]>
  ): Promise<Awaited<ReturnType<LoadGenerator[Method]>>> {
    const timeout = sleep(takesMs + RESPONSE_TIMEOUT_MS, null, { ref: false }).then(() => {
      throw new Error(`the load process timed out during "${method}"`)
    })
    const value = await Promise.race([this.#child.request({ do: method, given }), timeout])
    return value as Awaited<ReturnType<LoadGenerator[Method]>>
  }
}
