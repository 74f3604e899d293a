// The measured client, which runs in its own process. A line has three steps: `warm`, `measure` and `drain`. The benchmark samples the
// servers between the steps.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { createHistogram } from 'node:perf_hooks'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { clientsOf, isFleet, usesRedisProtocol } from '../lines.ts'
import type { LoadTask } from '../measurement.ts'
import { beginProfile, endProfile } from '../profile/recorder.ts'
import { connectCeiling } from './ceiling-target.ts'
import { eachOnce, everyKeyOnce, randomKeys, skewedKeys } from './keys.ts'
import { startLightClient } from './light-client.ts'
import type { ClientMeasurement, NodeDestination } from './loader.ts'
import type { PacedLoad } from './paced-load.ts'
import { randomGaps } from './schedule.ts'
import { connectQuorate, connectRedis, type Target, type TargetLoad } from './target.ts'

const FILL_OUTSTANDING = 512
/** The maximum bytes in flight during the fill, 4 MiB. More writes would only queue at the servers, time out and be retried. */
const FILL_BYTES_MAX = 4_194_304
/** Failed writes are retried, because an overloaded machine causes leader changes and timeouts. */
const FILL_ATTEMPTS_MAX = 10
const POLL_MS = 20
const NS_PER_MS = 1_000_000

/** A call of one of the generator's methods. */
export interface LoadCommand {
  readonly do: Exclude<keyof LoadGenerator, 'execute'>
  readonly given: readonly unknown[]
}

export class LoadGenerator {
  #destination: NodeDestination | undefined
  /** The clients, keyed by name. Each one connects on first use and stays connected. */
  readonly #targets = new Map<string, Promise<Target>>()
  #lightClient: PacedLoad | undefined
  /** Latencies in ns. A histogram keeps memory use and recording cost constant for any number of operations. */
  readonly #latencies = createHistogram()
  #failed = 0
  /** Successful operations since `warm` was called. The other statistics cover only the measured interval. */
  #succeeded = 0
  #isLoading = false
  #drained: Promise<unknown> = Promise.resolve()

  execute(command: LoadCommand): unknown {
    return Reflect.apply(this[command.do], this, command.given)
  }

  setDestination(destination: NodeDestination): void {
    this.#destination = destination
  }

  /** Writes every key once. No key may be left out, because reads of missing keys are cheaper and would skew the results. */
  async fill(keys: number, valueBytes: number): Promise<void> {
    const outstanding = Math.min(FILL_OUTSTANDING, Math.ceil(FILL_BYTES_MAX / valueBytes))
    const target = await this.#target('0')
    let nextKey = everyKeyOnce(keys)
    for (let attempt = 1; ; attempt++) {
      const missed: string[] = []
      let last: unknown = null
      const failed = (error: unknown, key: string): void => {
        last = error
        missed.push(key)
      }
      const work = { kind: 'write', outstanding, valueBytes } as const
      await target({ ...work, nextKey, completed: () => {}, failed })
      if (missed.length === 0) return
      if (attempt === FILL_ATTEMPTS_MAX)
        throw new Error(`${missed.length} keys could not be written: ${String(last)}`)
      nextKey = eachOnce(missed)
    }
  }

  async startLightClient(keys: number): Promise<void> {
    this.#lightClient = startLightClient(await this.#target('light'), keys)
  }

  /** Resolves with the number of the light client's successful reads. */
  async stopLightClient(): Promise<number> {
    await this.#lightClient?.stop()
    return this.#lightClient?.tally.succeeded ?? 0
  }

  /** Starts the load and resolves after the warm-up, with the load still running. A load with the Redis protocol connects to `redisAddress`. */
  async warm(task: LoadTask, redisAddress: string | null): Promise<void> {
    const targets = await Promise.all(
      Array.from({ length: clientsOf(task) }, (_, client) =>
        usesRedisProtocol(task) && redisAddress !== null
          ? this.#target(`${task.kind} ${client} at ${redisAddress}`, () =>
              connectRedis(redisAddress, task.kind === 'redis-pipeline'),
            )
          : this.#target(String(client)),
      ),
    )
    const randomKey = (task.kind === 'mix' ? skewedKeys : randomKeys)(task.keys, task.seed)
    this.#succeeded = 0
    this.#isLoading = true
    const work: TargetLoad = {
      ...task,
      outstanding: task.outstanding / targets.length,
      isFleet: isFleet(task),
      ...(task.rate === undefined ? {} : { nextGapMs: randomGaps(task.rate / targets.length, ~task.seed) }),
      nextKey: () => (this.#isLoading ? randomKey() : null),
      completed: (ms) => {
        this.#succeeded += 1
        this.#latencies.record(Math.max(1, Math.round(ms * NS_PER_MS)))
      },
      failed: () => {
        this.#failed += 1
      },
    }
    this.#drained = Promise.all(targets.map((target) => target(work)))
    await sleep(task.warmMs)
  }

  /** Measures the running load, then stops issuing operations. `profile` is the file to write a CPU profile to. */
  async measure(measuredMs: number, profile: string | null): Promise<ClientMeasurement> {
    const latencies = this.#latencies
    if (profile !== null) await beginProfile()
    latencies.reset()
    this.#failed = 0
    const [beginMs, cpu, loop] = [performance.now(), process.cpuUsage(), performance.eventLoopUtilization()]
    await sleep(measuredMs)
    // Extend the measurement until at least one operation has finished. Otherwise there would be no latency to report.
    while (latencies.count + this.#failed === 0) await sleep(POLL_MS)
    this.#isLoading = false
    const elapsedMs = performance.now() - beginMs
    const { user, system } = process.cpuUsage(cpu)
    const measured = {
      result: {
        perSecond: Math.round((latencies.count * 1_000) / elapsedMs),
        p50Ms: latencies.percentile(50) / NS_PER_MS,
        p99Ms: latencies.percentile(99) / NS_PER_MS,
        maxMs: latencies.max / NS_PER_MS,
        failed: this.#failed,
      },
      cpu: (user + system) / 1_000 / elapsedMs,
      loopUtilization: performance.eventLoopUtilization(loop).utilization,
    }
    if (profile !== null) writeFileSync(profile, JSON.stringify(await endProfile()))
    return measured
  }

  /** Waits for all operations in flight, then resolves with the number of successful operations in the whole load. */
  async drain(): Promise<number> {
    await this.#drained
    return this.#succeeded
  }

  #target(name: string, connect: () => Promise<Target> = () => this.#connect()): Promise<Target> {
    const target = this.#targets.get(name) ?? connect()
    this.#targets.set(name, target)
    return target
  }

  #connect(): Promise<Target> {
    const destination = this.#destination ?? assert.fail('the generator has no destination')
    if (destination.to === 'quorate') return connectQuorate(destination)
    return (destination.to === 'redis' ? connectRedis : connectCeiling)(destination.address)
  }
}
