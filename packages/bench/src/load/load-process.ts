// The parent's handle on a load process. Each request calls a method of the child's `LoadGenerator`.
import { setTimeout as sleep } from 'node:timers/promises'
import { BenchChild } from '../bench-child.ts'
import type { LoadResult, LoadTask } from '../measurement.ts'
import type { Destination, LoadCommand, LoadGenerator, ClientMeasurement } from './load-generator.ts'

/** How long to wait for a response, on top of the request's expected duration. This is far more than any request needs. */
const RESPONSE_TIMEOUT_MS = 60_000

/** The steps of a load. The benchmark can sample the servers between them. */
export interface LoadSteps {
  /** `redisAddress` is the port for Redis clients, if the system has one. */
  warm(task: LoadTask, redisAddress: string | null): Promise<void>
  measure(task: LoadTask, profile: string | null): Promise<ClientMeasurement>
  /** Resolves with the number of operations that succeeded in the whole load. */
  drain(): Promise<number>
}

export class LoadProcess implements LoadSteps {
  readonly #child = new BenchChild<LoadCommand, unknown>('load')

  /** Resolves when the process is connected and has written all keys. */
  static async start(
    destination: Destination,
    { keys, valueBytes }: Pick<LoadTask, 'keys' | 'valueBytes'>,
  ): Promise<LoadProcess> {
    const client = new LoadProcess()
    await client.#call(0, 'connect', destination)
    // Filling many keys takes time, so extend the timeout by 1 ms per key plus 1 ms per 10 KB of values.
    await client.#call(Math.ceil(keys * (1 + valueBytes / 10_000)), 'fill', keys, valueBytes)
    return client
  }

  /** Runs the three steps of a load back to back, for systems whose servers are not sampled between the steps. */
  load(
    task: LoadTask,
    redisAddress: string | null = null,
    steps: LoadSteps = this,
  ): Promise<{ result: LoadResult; operations: number; lightReads: number }> {
    return this.withLightClient(task, async () => {
      await steps.warm(task, redisAddress)
      const { result } = await steps.measure(task, null)
      return { result, operations: await steps.drain() }
    })
  }

  /** Runs `load`, with the light client in the background if the task enables it. Adds the light client's read count to the result. */
  async withLightClient<Outcome>(
    { lightClient, keys }: LoadTask,
    load: () => Promise<Outcome>,
  ): Promise<Outcome & { lightReads: number }> {
    if (lightClient) await this.#call(0, 'startLightClient', keys)
    const outcome = await load()
    return { ...outcome, lightReads: lightClient ? await this.#call(0, 'stopLightClient') : 0 }
  }

  warm(task: LoadTask, redisAddress: string | null = null): Promise<void> {
    return this.#call(task.warmMs, 'warm', task, redisAddress)
  }

  measure({ measuredMs }: LoadTask, profile: string | null): Promise<ClientMeasurement> {
    return this.#call(measuredMs, 'measure', measuredMs, profile)
  }

  drain(): Promise<number> {
    return this.#call(0, 'drain')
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
