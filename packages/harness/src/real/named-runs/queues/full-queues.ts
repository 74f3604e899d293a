// BullMQ queues at the cluster port fill a cache with the policy `noeviction`, while a shard is added and a node is drained.
import { formatDuration } from '../../../shared/report/numbers.ts'
import { Cluster } from 'ioredis'
import { checkRun } from '../../command-line/check-run.ts'
import { count } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { QuorateCluster } from '../../store/quorate-cluster.ts'
import { runQuorate } from '../../store/quorate-serve.ts'
import { portOf } from '../../store/redis.ts'
import { JobLoad } from './job-load.ts'

const QUEUES = 8
const TIMEOUT_MS = 600_000
/** On a busy machine, a worker that takes many jobs with short locks loses them before it has run them, again and again. */
const WORKER = { autorun: false, concurrency: 4, lockDuration: 30_000 }

export const fullQueues: NamedRun = checkRun({
  name: 'full-queues',
  about:
    'fill a cache that never evicts with BullMQ jobs, add a shard, drain a node, and run all confirmed jobs',
  flags: {
    megabytes: count('the size limit in MiB, at least 36', 48),
    bytes: count('the size of a job', 16_000),
  },
  check: async ({ megabytes, bytes }, directory) => {
    const cluster = await QuorateCluster.open({
      nodes: 4,
      shards: 2,
      directory,
      extraPorts: ['redis-cluster'],
    })
    const { machines, endpoints } = cluster
    const addresses = machines.map((machine) => machine.address('redis-cluster').listen)
    const advertised = machines.map(({ name }, at) => `${name}=${addresses[at]}`).join()
    for (const [at, machine] of machines.entries())
      cluster.install(machine, {
        flags: {
          'max-bytes': `${megabytes}MiB`,
          'redis-cluster': addresses[at] ?? '',
          'redis-advertise': advertised,
        },
      })
    await cluster.start(TIMEOUT_MS)
    await runQuorate(['redis', '--eviction-policy', 'cache=noeviction', '--yes'], endpoints)
    const seeds = machines.map((machine) => portOf(machine, 'redis-cluster'))
    const open = (): Cluster =>
      new Cluster(seeds, { slotsRefreshInterval: 5_000, redisOptions: { maxRetriesPerRequest: null } }).on(
        'error',
        () => {},
      )
    const queues = Array.from({ length: QUEUES }, (_, at) => new JobLoad(open, `{queue-${at}}`, WORKER))
    try {
      return await fillAndDrain(cluster, queues, bytes)
    } finally {
      await Promise.all(queues.map((queue) => queue.close()))
      await cluster.kill()
    }
  },
})

async function fillAndDrain(
  cluster: QuorateCluster,
  queues: readonly JobLoad[],
  bytes: number,
): Promise<string[]> {
  const total = (of: (queue: JobLoad) => number): number => queues.reduce((sum, queue) => sum + of(queue), 0)
  let evictions = 0
  const step = async (name: string, work: () => Promise<unknown>): Promise<void> => {
    const startedAt = performance.now()
    if ((await work()) === null) throw new Error(`${name} has not ended in time`)
    const replicas = (await cluster.statuses()).flatMap(({ shards }) => shards)
    evictions = Math.max(evictions, ...replicas.map((replica) => replica.evictions))
    const sizes = replicas
      .filter(({ servesReads, slots }) => servesReads && slots > 0)
      .toSorted((one, other) => one.group - other.group)
      .map((leader) => `${Math.round(leader.bytes / 1_024)} of ${Math.round(leader.bytesMax / 1_024)} KiB`)
    const jobs = `${total(({ confirmed }) => confirmed.size)} jobs confirmed, ${total(({ refused }) => refused)} refused`
    printLine(
      `${name}: ${formatDuration(performance.now() - startedAt)}; ${jobs}; shards: ${sizes.join(', ')}`,
    )
  }
  const change = (...words: string[]): Promise<unknown> =>
    runQuorate([...words, '--yes', '--wait', '--timeout', '60s'], cluster.endpoints)
  const untilAll = (isMet: (queue: JobLoad) => boolean | Promise<boolean>): Promise<unknown> =>
    waitFor(
      async () => (await Promise.all(queues.map(async (queue) => isMet(queue)))).every(Boolean) || null,
      TIMEOUT_MS,
    )

  let isOver = false
  const producers = Promise.all(queues.map((queue) => queue.fill(bytes, () => isOver)))
  try {
    await step('fill', () => untilAll(({ refused }) => refused > 0))
    await step('add a shard', () => change('shard', 'add', '--max-pause', '10s'))
    await step('drain a node', () => change('node', 'drain', 'n1'))
  } finally {
    isOver = true
  }
  await producers
  for (const queue of queues) queue.startWorker()
  await step('run the jobs', () => untilAll((queue) => queue.isDrained()))
  const lost = total(({ confirmed, processed }) => confirmed.difference(processed).size)
  printLine(
    `${lost} confirmed jobs lost, ${total(({ repeated }) => repeated)} run again, ${evictions} evictions`,
  )
  return lost + evictions === 0
    ? []
    : [`${lost} confirmed jobs were lost, and a shard evicted ${evictions} keys`]
}
