// Runs a line on Quorate, with the statistics and CPU profiles that only its probes provide.
import { writeFileSync } from 'node:fs'
import type { QuorateCluster } from '@quorate/harness'
import { KEY_BYTES } from './load/keys.ts'
import type { LoadProcess } from './load/load-process.ts'
import type { LineResult } from './load/loader.ts'
import type { LoadKind, LoadTask, ServerStats } from './measurement.ts'
import { queryProbe, sampleAll } from './quorate/cluster.ts'
import {
  emptyWriteStats,
  readWriteCounters,
  utilizationBetween,
  writeStatsBetween,
} from './quorate/server-stats.ts'

/** The key size in bytes of each write-only workload. `redis-benchmark` generates keys like `key:000000000001`. */
const writtenKeyBytes: Partial<Record<LoadKind, number>> = {
  write: KEY_BYTES,
  'redis-pipeline': KEY_BYTES,
  'redis-set': 16,
}

/** `profileOf` returns the path of one process's CPU profile, or null if this run is not profiled. */
export async function runQuorateLine(
  cluster: QuorateCluster,
  loader: LoadProcess,
  task: LoadTask,
  redisAddress: string | null,
  profileOf: (process: string) => string | null,
): Promise<LineResult & { servers: ServerStats }> {
  const profiled = cluster.machines.flatMap((machine) => {
    const file = profileOf(machine.name)
    return file === null ? [] : [{ machine, file }]
  })
  const before = await readWriteCounters(cluster)
  const line = await loader.observeLine(task, redisAddress, async (measure) => {
    for (const { machine } of profiled) await queryProbe(machine, 'beginProfile')
    const started = await sampleAll(cluster)
    const client = await measure(profileOf('client'))
    const utilization = utilizationBetween(started, await sampleAll(cluster))
    for (const { machine, file } of profiled)
      writeFileSync(file, JSON.stringify(await queryProbe(machine, 'endProfile')))
    return { ...client, utilization }
  })
  const { result, operations, cpu, loopUtilization, utilization } = line
  const after = await readWriteCounters(cluster)
  const keyBytes = writtenKeyBytes[task.kind]
  const writes =
    keyBytes === undefined
      ? emptyWriteStats
      : writeStatsBetween(before, after, operations, operations * (keyBytes + task.valueBytes))
  const client = { clientCpuUs: (cpu * 1e6) / result.perSecond, clientLoopUtilization: loopUtilization }
  return { ...line, servers: { ...utilization, ...client, ...writes } }
}
