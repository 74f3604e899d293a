// Measures what shards cost that nobody uses: CPU and memory of a node with many of them.
import { setTimeout as sleep } from 'node:timers/promises'
import { printLine, type QuorateCluster } from '@quorate/harness'
import type { BenchOptions } from '../arguments.ts'
import { cpuMsOrNaN } from '../host.ts'
import { residentBytesMax, shardsLed, startCluster } from '../quorate/cluster.ts'
import { formatNumber } from '../report/report.ts'
import type { Results } from '../report/results.ts'

/** Leaders may come together for this many times `settleMs`: for a thousand that takes three minutes. */
const COLOCATION_TIMEOUT_FACTOR = 10
const POLL_MS = 1_000
/**
 * The cluster settles for this many times `warmMs`. By then the first checkpoints are made, and Node has compiled what runs. With
 * little to do that takes a minute, in which a quarter of the CPU time is the compiler's.
 */
const SETTLE_FACTOR = 75
/** The cluster is watched for this many times `measuredMs`, as CPU time is counted in hundredths of a second. */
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
  const watchedMs = measuredMs * OBSERVATION_FACTOR
  const cluster = await startCluster({ directory, shards })
  try {
    await waitForColocatedLeaders(cluster, settleMs * COLOCATION_TIMEOUT_FACTOR)
    await sleep(warmMs * SETTLE_FACTOR)
    // The CPU time is read from outside, as a question to the servers would make them work.
    const beforeMs = cluster.machines.map(({ pid }) => cpuMsOrNaN(pid))
    await sleep(watchedMs)
    const usedMs = cluster.machines.map(({ pid }, index) => cpuMsOrNaN(pid) - (beforeMs[index] ?? Number.NaN))
    const cpuPercent = usedMs.filter((ms) => !Number.isNaN(ms)).map((ms) => (100 * ms) / watchedMs)
    return { cpuPercent, residentBytes: await residentBytesMax(cluster) }
  } finally {
    await cluster.kill()
  }
}

/** Waits until one server leads all shards, or for `longestMs`: each transfer is work. */
export async function waitForColocatedLeaders(cluster: QuorateCluster, longestMs: number): Promise<void> {
  const deadlineMs = performance.now() + longestMs
  while (performance.now() < deadlineMs) {
    if ((await shardsLed(cluster)).filter((groups) => groups.length > 0).length === 1) return
    await sleep(POLL_MS)
  }
}
