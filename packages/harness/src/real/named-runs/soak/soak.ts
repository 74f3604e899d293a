// A soak test: a full cache under a steady load must use no more memory, descriptors or disk at the end than after a third of the time.
// The first third lets the cache fill, and idle sessions reach their timeout of ten minutes.
import { connect } from '@quorate/client'
import { appendFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkRun } from '../../command-line/check-run.ts'
import { count, duration, location, optional } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { UnsupportedEnvironmentError } from '../../../shared/os/errors.ts'
import { printLine, progress } from '../../../shared/command-line/output.ts'
import { formatTable } from '../../../shared/command-line/table.ts'
import type { QuorateCluster } from '../../store/quorate-cluster.ts'
import { startWithRedisPorts } from '../../store/redis-port-cluster.ts'
import { connectionsWith, JobLoad } from '../queues/job-load.ts'
import { activitiesOf, clientOptions } from './activities.ts'
import { compareSamples, type Reading } from './growth.ts'
import { readClients, readNodes } from './readings.ts'
import { type LoadOutcome, SteadyLoad } from './steady-load.ts'

const PROBE = new URL('memory-probe.ts', import.meta.url).href
const MINUTE_MS = 60_000

export const soak: NamedRun = checkRun({
  name: 'soak',
  about: 'check that memory, descriptors and files stop growing in a full cache under a steady load',
  flags: {
    minutes: duration(
      'm',
      count('the length of the run; a much shorter one compares with a cache that still fills', 45),
    ),
    samples: optional(location("a file to which each minute's figures are appended as a line of JSON")),
  },
  check: async ({ minutes, samples }, directory) => {
    if (process.platform !== 'linux') throw new UnsupportedEnvironmentError('the run reads /proc of Linux')
    const cluster = await startWithRedisPorts(
      { nodes: 3, shards: 2, directory, nodeArguments: ['--import', PROBE] },
      { 'max-bytes': '32MiB' },
    )
    try {
      return [...(await runLoad(cluster, minutes, samples)), ...(await checkRemovals(cluster))]
    } finally {
      await cluster.kill()
    }
  },
})

async function runLoad(
  cluster: QuorateCluster,
  minutes: number,
  file: string | undefined,
): Promise<string[]> {
  const { endpoints, machines } = cluster
  const redisPorts = machines.map((one) => Number(new URL(`redis://${one.address('redis').listen}`).port))
  await using cache = await connect(endpoints, clientOptions)
  const jobs = new JobLoad(connectionsWith({ host: '127.0.0.1', port: redisPorts[0] ?? 0, db: 0 }))
  const loads = activitiesOf({ cache, jobs, endpoints, redisPorts }).map((one) => new SteadyLoad(one))
  const samples: Reading[][] = []
  const startMs = performance.now()
  try {
    for (let minute = 1; minute <= minutes; minute += 1) {
      await sleep(Math.max(0, startMs + minute * MINUTE_MS - performance.now()))
      const sample = [
        ...(await readNodes(machines)),
        ...readClients(),
        ...loads.map((one) => one.takeLatency()),
      ]
      samples.push(sample)
      const figures = Object.fromEntries(sample.map(({ name, value }) => [name, value]))
      if (file !== undefined) appendFileSync(file, `${JSON.stringify({ minute, ...figures })}\n`)
      progress(`minute ${minute} of ${minutes}`)
    }
    const outcomes = await Promise.all(loads.map((one) => one.stop()))
    return [...reportGrowth(samples), ...reportLoads(outcomes), ...(await checkJobs(jobs))]
  } finally {
    // After an error, a round may wait for a dead node without end, so this does not wait for the loads.
    for (const load of loads) void load.stop()
    await jobs.close()
  }
}

function reportGrowth(samples: readonly (readonly Reading[])[]): string[] {
  const comparisons = compareSamples(samples)
  const rows = comparisons.map(({ name, unit, early, late }) => [
    name,
    unit,
    early.toFixed(1),
    late.toFixed(1),
  ])
  printLine(formatTable(['figure', 'unit', 'after a third', 'at the end'], rows))
  return comparisons.filter(({ hasGrown }) => hasGrown).map(({ name }) => `${name} has grown`)
}

function reportLoads(outcomes: readonly LoadOutcome[]): string[] {
  const rows = outcomes.map(({ name, rounds, failures }) => [name, `${rounds}`, `${failures}`])
  printLine(formatTable(['activity', 'rounds', 'failed'], rows))
  return outcomes
    .filter(({ failures }) => failures > 0)
    .map(({ name, firstFailure }) => `${name} failed: ${firstFailure}`)
}

async function checkJobs({ confirmed, processed }: JobLoad): Promise<string[]> {
  const haveRun = await waitFor(() => [...confirmed].every((job) => processed.has(job)) || null, MINUTE_MS)
  return haveRun === null ? ['a confirmed job never ran'] : []
}

/** A run in which nothing was evicted or expired says nothing about a full cache. */
async function checkRemovals(cluster: QuorateCluster): Promise<string[]> {
  const [status] = await cluster.statuses()
  return (['evictions', 'expiries'] as const).flatMap((name) => {
    const total = status?.shards.reduce((sum, shard) => sum + shard[name], 0) ?? 0
    printLine(`${name}: ${total}`)
    return total === 0 ? [`there were no ${name}`] : []
  })
}
