// Runs lines on a system, and measures every system in the same way.
import assert from 'node:assert/strict'
import path from 'node:path'
import { delayCountsOf, hasDelays, meanDelays, type SteadyDelays } from '@quorate/harness'
import type { BenchOptions } from './arguments.ts'
import { cpuMsOrNaN, backgroundCpuLoad } from './host.ts'
import { clientsOf, isFleet, lineName, usesRedisBenchmark, usesRedisProtocol } from './lines.ts'
import { LoadProcess } from './load/load-process.ts'
import type { LineResult, Loader } from './load/loader.ts'
import { RedisBenchmark } from './load/redis-benchmark.ts'
import type { LoadTask, Measurement, SystemName, LoadSpec } from './measurement.ts'
import { PROFILE_EXTENSION } from './profile/recorder.ts'
import { runQuorateLine } from './quorate-line.ts'
import { QuorateSystem } from './systems/quorate.ts'
import { RedisSystem } from './systems/redis.ts'
import { startLoader, type System } from './systems/system.ts'

/** These workloads exercise all code paths that the measured workloads use. */
const WARMUP_LOADS: readonly LoadSpec[] = [
  { kind: 'write', outstanding: 1_024 },
  { kind: 'read', outstanding: 256 },
  { kind: 'write', outstanding: 256 },
]

export class LineRunner {
  readonly name: SystemName
  readonly system: System
  readonly #loader: Loader
  readonly #options: BenchOptions

  private constructor(name: SystemName, system: System, loader: Loader, options: BenchOptions) {
    this.name = name
    this.system = system
    this.#loader = loader
    this.#options = options
  }

  /** Resolves when all keys are written. The runner owns the system, and kills it also if this start fails. */
  static async start(
    name: SystemName,
    system: System,
    directory: string,
    options: BenchOptions,
  ): Promise<LineRunner> {
    let loader: Loader | undefined
    try {
      loader = await startLoader(system, directory)
      await loader.fill(options)
      if (name === 'redis-benchmark' || options.loadSpecs.some(usesRedisBenchmark))
        await RedisBenchmark.fill(await redisAddressOf(system), options)
      verifyDelays(name, system, options.delays)
      return new LineRunner(name, system, loader, options)
    } catch (error) {
      await Promise.all([loader?.close(), system.kill()])
      throw error
    }
  }

  /**
   * Warms up the system for at least `settleMs`, because real servers are long-running and start-up costs should not affect the results. A
   * system whose workloads all use the Redis protocol or are those of a fleet is warmed up with its workloads instead of the default ones.
   */
  async warmUp(): Promise<void> {
    const { loadSpecs, settleMs } = this.#options
    const untilMs = performance.now() + settleMs
    const usesOwnLoads =
      loadSpecs.length > 0 && loadSpecs.every((work) => usesRedisProtocol(work) || isFleet(work))
    for (;;)
      for (const work of usesOwnLoads ? loadSpecs : WARMUP_LOADS) {
        if (performance.now() >= untilMs) return
        await this.run(taskOf(work, 0, this.#options))
      }
  }

  /** Measures one run of a workload, and adds the statistics that can be observed from outside the servers. */
  async measure(
    work: LoadSpec,
    run: number,
    lightClient: boolean = this.#options.lightClient,
  ): Promise<Measurement> {
    const { machines } = this.system
    const { keys, delays } = this.#options
    const cpuMs = (): number => machines.reduce((sum, { pid }) => sum + cpuMsOrNaN(pid), 0)
    const foreign = await backgroundCpuLoad()
    const beforeMs = cpuMs()
    const delayed = delayCountsOf(machines)
    const { result, operations, lightReads, leaders, shards, servers } = await this.run({
      ...taskOf(work, run, this.#options),
      lightClient,
    })
    const usedMs = cpuMs() - beforeMs
    return {
      system: this.name,
      ...work,
      clients: clientsOf(work),
      run,
      ...result,
      lightClient,
      lightReads,
      leaders,
      shards,
      keys,
      servers,
      foreignCpu: foreign,
      serverCpuUs: Number.isNaN(usedMs) || machines.length === 0 ? null : (usedMs * 1_000) / operations,
      ...(hasDelays(delays) && { delays: meanDelays(delayCountsOf(machines), delayed) }),
    }
  }

  async run(given: LoadTask): Promise<LineResult & Pick<Measurement, 'leaders' | 'shards' | 'servers'>> {
    const { system } = this
    const task = this.name === 'redis-benchmark' ? { ...given, ...asRedisBenchmark(given) } : given
    const address = usesRedisProtocol(task) ? await redisAddressOf(system) : null
    if (system instanceof QuorateSystem && this.#loader instanceof LoadProcess) {
      const profileOf = (process: string): string | null => this.#profileOf(task, process)
      const line = await runQuorateLine(system, this.#loader, task, address, profileOf)
      return { ...line, leaders: await system.leaders(), shards: system.shards }
    }
    const line = await this.#loader.runLine(task, address)
    // An external server has no machine here.
    const leaders = Array.from({ length: Math.max(1, system.machines.length) }, (_, at) =>
      Number(at === (line.leader ?? 0)),
    )
    return { ...line, leaders, shards: 1, servers: null }
  }

  async stop(): Promise<void> {
    await this.#loader.close()
    await this.system.kill()
  }

  /** Profiling costs CPU time, so both builds are profiled to keep their comparison fair. */
  #profileOf(task: LoadTask, process: string): string | null {
    const { profile } = this.#options
    if (profile === undefined || task.run === 0 || !['quorate', 'baseline'].includes(this.name)) return null
    const label = `${this.name === 'baseline' ? 'baseline-' : ''}${process}${task.lightClient ? '' : '-alone'}`
    return path.join(profile, `${lineName(task)}-${task.run}-${label}${PROFILE_EXTENSION}`)
  }
}

/** Returns the task for one run. Each run uses a different key sequence, which is the same for all systems. */
export function taskOf(work: LoadSpec, run: number, options: BenchOptions): LoadTask {
  const { keys, valueBytes, warmMs, measuredMs, seed, lightClient } = options
  return { ...work, run, keys, valueBytes, warmMs, measuredMs, seed: seed + run, lightClient }
}

/**
 * Checks that the delays have reached a system that has written its keys. A server that syncs in another way, such as O_DSYNC or io_uring,
 * would otherwise seem fast.
 */
function verifyDelays(name: SystemName, { machines }: System, { roundTripMs, syncMs }: SteadyDelays): void {
  for (const machine of machines) {
    if (syncMs > 0 && delayCountsOf([machine]).syncs.count === 0)
      throw new Error(`--sync-delay has no effect on ${machine.name} of ${name}`)
  }
  if (roundTripMs > 0 && machines.length > 1 && delayCountsOf(machines).chunks.count === 0)
    throw new Error(`--round-trip-delay has no effect on ${name}`)
}

/** Chooses Quorate's node that leads the most shards. A fixed node would be the leader in some runs and would forward commands in others. */
async function redisAddressOf(system: System): Promise<string> {
  if (system instanceof RedisSystem) return system.redisAddress
  assert(system instanceof QuorateSystem, 'the system has no Redis port')
  const led = await system.leaders()
  return system.machines[led.indexOf(Math.max(...led))]?.address('redis').listen ?? ''
}

/** Converts a workload to its `redis-benchmark` equivalent, with one connection per operation in flight. */
function asRedisBenchmark({ kind, outstanding }: LoadSpec): LoadSpec {
  return { kind: kind === 'write' ? 'redis-set' : 'redis-get', outstanding, clients: outstanding }
}
