// Measures how a backup affects clients and how long it takes, and checks that restoring it into an empty cluster recovers the data.
//
// Each restored shard must be as it was at one moment.
import { connect } from '@quorate/client'
import { slotOf } from '@quorate/protocol'
import { statSync } from 'node:fs'
import path from 'node:path'
import { BackupCheck } from '../../shared/check/backup.ts'
import type { Violation } from '../../shared/check/violation.ts'
import { amount, count, duration, optional, text, type Values } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { scriptedRun, SERVED_TIMEOUT_MS } from '../command-line/scripted-run.ts'
import type { WorkloadContext } from '../../shared/workload/workload.ts'
import { printLine, progress } from '../../shared/command-line/output.ts'
import type { QuorateCluster } from '../store/quorate-cluster.ts'
import { runQuorate } from '../store/quorate-serve.ts'
import { percentile } from '../trial/percentile.ts'
import type { ScriptedLoad, ScriptSteps } from '../trial/script.ts'
import type { Operation } from '../../shared/history/history.ts'

const TIMEOUT_MS = 30_000
/** The number of keys that the run writes, or reads back, at once. */
const BATCH_SIZE = 1_000

const flags = {
  keys: count('number of keys', 1_000_000),
  shards: count('number of shards', 8),
  valueBytes: count('value size in bytes', 128),
  clients: count('number of concurrent clients', 32),
  think: duration('ms', amount('mean think time between operations, in ms', 10)),
  calm: duration('s', amount('seconds of baseline load before each backup', 10)),
  runs: count('number of backups; the last one is restored', 3),
  rate: optional(text('passed to `quorate backup --rate` if given')),
  restoreRate: text('passed to `quorate restore --rate`', '0'),
}

type RunOptions = Values<typeof flags>

export const backup: NamedRun = scriptedRun({
  name: 'backup',
  about: 'measure client latency during backups of 1,000,000 keys, and verify a restore',
  flags,
  scenario: (given) => ({
    nodes: 3,
    shards: given.shards,
    clients: given.clients,
    start: (context, cluster) => start(context, cluster, given),
  }),
})

async function start(
  context: WorkloadContext,
  cluster: QuorateCluster,
  given: RunOptions,
): Promise<ScriptedLoad> {
  progress(`writing ${given.keys} keys`)
  const cache = await connect(cluster.endpoints, { timeout: TIMEOUT_MS })
  for (const keys of batchesOf(given))
    await Promise.all(keys.map((key) => cache.set(key, padded(key, given))))
  const { slots } = cache.shardMap()
  await cache.close()
  let writes = 0
  const clients = await context.repeat(
    'backup',
    ({ run, random }) => {
      const key = `k${Math.floor(random.next() * given.keys)}`
      if (random.next() < 0.5) return run({ f: 'get', key, timeout: TIMEOUT_MS })
      writes += 1
      return run({ f: 'set', key, argument: padded(String(writes), given), timeout: TIMEOUT_MS })
    },
    { count: 1, workers: given.clients, thinkMs: given.think },
  )
  return {
    play: (steps) => backUp(cluster, steps, given),
    stop: () => clients.stop(),
    judge: async () => {
      await restore(cluster, given)
      return compare(cluster, given, clients.history, slots)
    },
  }
}

async function backUp(
  cluster: QuorateCluster,
  steps: ScriptSteps,
  { runs, calm, rate }: RunOptions,
): Promise<void> {
  const file = fileOf(cluster)
  const limit = rate === undefined ? [] : ['--rate', rate]
  const [before, during]: [number[], number[]] = [[], []]
  for (let run = 1; run <= runs; run += 1) {
    before.push((await steps.baseline(calm)).p99Ms)
    const { p99Ms } = await steps.run(`backup ${run}`, [], () =>
      runQuorate(['backup', file, '--force', ...limit], cluster.endpoints),
    )
    during.push(p99Ms)
    printLine(`backup ${run}: ${(statSync(file).size / 1e6).toFixed(1)} MB`)
  }
  const ratio = percentile(during, 0.5) / percentile(before, 0.5)
  printLine(`client p99 (median of runs): ${ratio.toFixed(2)} times as long during a backup`)
}

/** Starts an empty cluster on the same machines, and restores the last backup into it. The first cluster's data directories are kept. */
async function restore(cluster: QuorateCluster, { restoreRate }: RunOptions): Promise<void> {
  await cluster.stop()
  for (const machine of cluster.machines)
    cluster.install(machine, { flags: { data: path.join(machine.disk.directory, 'restored') } })
  await cluster.start(SERVED_TIMEOUT_MS)
  const startedMs = performance.now()
  await runQuorate(['restore', fileOf(cluster), '--rate', restoreRate], cluster.endpoints)
  printLine(`restore into an empty cluster: ${((performance.now() - startedMs) / 1_000).toFixed(1)} s`)
}

/** `slots` maps each slot to its shard in the cluster that was backed up. */
async function compare(
  { endpoints }: QuorateCluster,
  given: RunOptions,
  history: readonly Operation[],
  slots: ArrayLike<number>,
): Promise<Violation[]> {
  const check = new BackupCheck(history)
  const copy = await connect(endpoints, { timeout: TIMEOUT_MS })
  for (const keys of batchesOf(given)) {
    const values = await copy.getMany(keys)
    for (const key of keys) {
      const shard = slots[slotOf(Buffer.from(key))] ?? 0
      check.observe({ key, shard, first: padded(key, given), value: values.get(key) })
    }
  }
  await copy.close()
  return check.violations
}

function* batchesOf({ keys }: RunOptions): Generator<string[]> {
  for (let from = 0; from < keys; from += BATCH_SIZE)
    yield Array.from({ length: Math.min(BATCH_SIZE, keys - from) }, (_, at) => `k${from + at}`)
}

/** Each value starts with a unique label: the key for its initial value, and the write's number for later values. */
const padded = (name: string, { valueBytes }: RunOptions): string => `${name} `.padEnd(valueBytes, '.')

const fileOf = (cluster: QuorateCluster): string =>
  path.join(cluster.machine('n1').disk.directory, 'quorate.bak')
