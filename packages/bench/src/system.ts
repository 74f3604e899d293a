// A system under measurement: its servers on the machines of a lab, and a client that loads them. Every system is measured in the
// same way, by the functions here.
import type { Machine } from '@quorate/harness'
import type { BenchOptions } from './arguments.ts'
import { cpuMsOrNaN, backgroundCpuLoad } from './host.ts'
import { clientsOf, usesRedisProtocol } from './lines.ts'
import type { LoadResult, LoadTask, Measurement, ServerStats, SystemName, LoadSpec } from './measurement.ts'

export interface System {
  readonly name: SystemName
  /** The version of the software, for the report. */
  readonly version: string
  readonly machines: readonly Machine[]
  /** Loads the servers, which are at rest before and afterwards. */
  load(task: LoadTask): Promise<SystemLoadResult>
  stop(): Promise<void>
}

export interface SystemLoadResult {
  readonly result: LoadResult
  /** How many operations succeeded in all, also before and after the measured time. */
  readonly operations: number
  readonly lightReads: number
  readonly leaders: readonly number[]
  /** Default: 1. */
  readonly shards?: number
  /** Only Quorate has them. */
  readonly servers?: ServerStats
}

/** Loads that pass all code that the measured loads pass. */
const WARMUP_LOADS: readonly LoadSpec[] = [
  { kind: 'write', outstanding: 1_024 },
  { kind: 'read', outstanding: 256 },
  { kind: 'write', outstanding: 256 },
]

/**
 * Loads a system for `settleMs`, and then until the current load ends. A server is not restarted before each request, so what a
 * start costs is not part of its speed. If all of the system's lines speak the Redis protocol, they are the load.
 */
export async function warmUp(
  system: System,
  loadSpecs: readonly LoadSpec[],
  options: BenchOptions,
): Promise<void> {
  const untilMs = performance.now() + options.settleMs
  for (;;)
    for (const work of loadSpecs.length > 0 && loadSpecs.every(usesRedisProtocol)
      ? loadSpecs
      : WARMUP_LOADS) {
      if (performance.now() >= untilMs) return
      await system.load(taskOf(work, 0, options))
    }
}

/** Measures one run of a load, with the figures that can be seen from outside. */
export async function measure(
  system: System,
  work: LoadSpec,
  run: number,
  options: BenchOptions,
): Promise<Measurement> {
  const cpuMs = (): number => system.machines.reduce((sum, { pid }) => sum + cpuMsOrNaN(pid), 0)
  const foreign = await backgroundCpuLoad()
  const beforeMs = cpuMs()
  const task = taskOf(work, run, options)
  const { result, operations, lightReads, leaders, shards = 1, servers } = await system.load(task)
  const usedMs = cpuMs() - beforeMs
  return {
    system: system.name,
    ...work,
    clients: clientsOf(work),
    run,
    ...result,
    lightClient: task.lightClient,
    lightReads,
    leaders,
    shards,
    keys: options.keys,
    servers: servers ?? null,
    foreignCpu: foreign,
    serverCpuUs: Number.isNaN(usedMs) ? null : (usedMs * 1_000) / operations,
  }
}

/** Returns the task of a run. Every run draws other keys, which are the same for every system. */
export function taskOf(work: LoadSpec, run: number, options: BenchOptions): LoadTask {
  const { keys, valueBytes, warmMs, measuredMs, seed, lightClient } = options
  return { ...work, run, keys, valueBytes, warmMs, measuredMs, seed: seed + run, lightClient }
}
