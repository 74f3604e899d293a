// Measures the CPU and memory usage of a node with many idle shards.
import { setTimeout as sleep } from 'node:timers/promises'
import { printLine, type QuorateCluster } from '@quorate/harness'
import type { BenchOptions } from '../arguments.ts'
import { residentBytesMax, shardsLed } from '../quorate/cluster.ts'
import { formatNumber } from '../report/report.ts'
import type { Results } from '../report/results.ts'
import { startCluster } from '../systems/quorate.ts'
import { coresDuring } from '../systems/system.ts'

/** The timeout for all leaders to move to one node, as a multiple of `settleMs`. A thousand leaders need three minutes. */
const COLOCATION_TIMEOUT_FACTOR = 10
const POLL_MS = 1_000
/**
 * How long to let the cluster settle, as a multiple of `warmMs`. The wait covers the first checkpoints and JIT compilation. An idle node
 * keeps compiling for a minute, which accounts for a quarter of its CPU time.
 */
const SETTLE_FACTOR = 75
/** How long to observe the cluster, as a multiple of `measuredMs`. The interval must be long because CPU time has a resolution of 10 ms. */
const OBSERVATION_FACTOR = 3
const BASE_SHARDS = 8
const KIB = 1_024

export async function measureIdle(options: BenchOptions, directory: string, results: Results): Promise<void> {
  const base = await idleCluster(options, `${directory}-base`, BASE_SHARDS)
  const many = await idleCluster(options, directory, options.idleShards)
  const { cpuPercent } = many
  const bytesPerShard = (many.residentBytes - base.residentBytes) / (options.idleShards - BASE_SHARDS)
  results.addScalar({
    system: 'quorate',
    kind: 'idle',
    run: 1,
    shards: options.idleShards,
    keys: 0,
    cpuPercent,
    basePercent: base.cpuPercent,
    residentBytesPerShard: bytesPerShard,
  })
  printLine(
    `${options.idleShards} idle shards: ${cpuPercent.map(formatNumber).join(' / ')} % of a core per node ` +
      `(${BASE_SHARDS}: ${base.cpuPercent.map(formatNumber).join(' / ')} %), ` +
      `${formatNumber(bytesPerShard / KIB)} KiB of memory per shard and node`,
  )
}

async function idleCluster(
  { warmMs, measuredMs, settleMs }: BenchOptions,
  directory: string,
  shards: number,
): Promise<{ readonly cpuPercent: readonly number[]; readonly residentBytes: number }> {
  const cluster = await startCluster({ directory, shards, probe: 'samples' })
  try {
    await waitForColocatedLeaders(cluster, settleMs * COLOCATION_TIMEOUT_FACTOR)
    await sleep(warmMs * SETTLE_FACTOR)
    const { cores } = await coresDuring(cluster, () => sleep(measuredMs * OBSERVATION_FACTOR))
    const cpuPercent = cores.filter((share) => !Number.isNaN(share)).map((share) => 100 * share)
    return { cpuPercent, residentBytes: await residentBytesMax(cluster) }
  } finally {
    await cluster.kill()
  }
}

/** Waits up to `longestMs` for one server to lead all shards, because ongoing leadership transfers would distort the measurement. */
export async function waitForColocatedLeaders(cluster: QuorateCluster, longestMs: number): Promise<void> {
  const deadlineMs = performance.now() + longestMs
  while (performance.now() < deadlineMs) {
    if ((await shardsLed(cluster)).filter((groups) => groups.length > 0).length === 1) return
    await sleep(POLL_MS)
  }
}
