// Measures how long a cluster with many keys takes to become available after all servers are killed at once, both when idle and right after
// a write load.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cache } from '@quorate/client'
import { printLine } from '@quorate/harness'
import type { BenchOptions } from '../arguments.ts'
import { LineRunner, taskOf } from '../line-runner.ts'
import { startQuorate } from '../line-systems.ts'
import { formatNumber } from '../report/report.ts'
import type { Results } from '../report/results.ts'
import { type QuorateSystem, READY_TIMEOUT_MS } from '../systems/quorate.ts'

/**
 * How long the cluster idles before the kill, as a multiple of `warmMs`. This exceeds the longest checkpoint interval, so no log entries
 * need replaying.
 */
const IDLE_FACTOR = 20

export async function measureRestart(
  options: BenchOptions,
  directory: string,
  results: Results,
): Promise<void> {
  const { shards, restartKeys: keys } = options
  const sized = { ...options, keys }
  const cluster = await startQuorate(directory, sized)
  const runner = await LineRunner.start('quorate', cluster, directory, sized)
  try {
    for (let run = 1; run <= options.runs; run++) {
      await sleep(options.warmMs * IDLE_FACTOR)
      const restedSeconds = await restart(cluster)
      await runner.run(taskOf({ kind: 'write', outstanding: 1_024 }, 0, sized))
      const writtenSeconds = await restart(cluster)
      const figures = { restedSeconds, writtenSeconds }
      results.addScalar({ system: 'quorate', kind: 'restart', run, shards, keys, ...figures })
    }
    const seconds = (name: string): string => results.numbers('restart', name).map(formatNumber).join(', ')
    printLine(
      `${formatNumber(keys)} keys, all servers killed and restarted: every shard answers after ${seconds('restedSeconds')} s; ` +
        `if killed right after a write load, after ${seconds('writtenSeconds')} s`,
    )
  } finally {
    await runner.stop()
  }
}

/** Kills and restarts all servers. Returns the seconds from the restart until every shard has responded. */
export async function restart(cluster: QuorateSystem): Promise<number> {
  await Promise.all(cluster.machines.map((machine) => machine.kill()))
  const startedAtMs = performance.now()
  await cluster.start(READY_TIMEOUT_MS)
  await cluster.asOperator((cache) => untilAnswered(cache, cluster.shards))
  return (performance.now() - startedAtMs) / 1_000
}

/**
 * Resolves when every shard has served a linearizable read. The status alone is not enough, because a leader that reports itself as serving
 * may still have to apply entries from before the restart.
 */
async function untilAnswered(cache: Cache, shards: number): Promise<void> {
  const answered = new Set<number | null>()
  const observer = ({ group }: { readonly group: number | null }): void => void answered.add(group)
  for (let number = 0; answered.size < shards; number += shards) {
    const keys = Array.from({ length: shards }, (_, at) => `absent-${number + at}`)
    await Promise.all(keys.map((key) => cache.get(key, { observer })))
  }
}
