// Adds BullMQ jobs while leaders are killed and cut off, and counts the confirmed jobs that never run (docs/guide/job-queues.md).
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkRun } from '../../command-line/check-run.ts'
import { count, text } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import type { Machine } from '../../../shared/lab/machine.ts'
import { across, bothWays } from '../../../shared/lab/network.ts'
import { openLab } from '../../lab/open-lab.ts'
import type { RealLab } from '../../lab/real-lab.ts'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { HarnessUsageError } from '../../../shared/os/errors.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { QuorateCluster } from '../../store/quorate-cluster.ts'
import { portOf, redis } from '../../store/redis.ts'
import { mainLeaderOf } from '../../store/redis-port-cluster.ts'
import { connectionsWith, JobLoad } from './job-load.ts'

const FAULT_MS = 5_000
/** Sentinel needs about ten seconds to turn a former primary into a replica. */
const RECOVERY_MS = 12_000
/** Each of the 50 producers pauses this long before a job, so that the jobs span several faults. */
const PAUSE_MS = 150
const TIMEOUT_MS = 600_000

interface Deployment {
  leader(): Promise<string | null>
  close(): Promise<void>
}

/** Clients find both systems through Sentinel's protocol, on the port `sentinel`. */
const systems: Readonly<Record<string, (machines: readonly Machine[]) => Promise<Deployment>>> = {
  quorate: async (machines) => {
    const cluster = new QuorateCluster(machines, { shards: 1 })
    for (const machine of machines)
      cluster.install(machine, {
        flags: {
          redis: machine.address('sentinel').listen,
          'redis-sentinel': 'main',
          'insecure-network': true,
        },
      })
    await cluster.start(TIMEOUT_MS)
    return {
      leader: async () => (await mainLeaderOf(cluster)).name,
      close: () => cluster.close(),
    }
  },
  redis: (machines) => {
    for (const machine of machines) {
      machine.install(redis.command(machine, machines))
      machine.start()
    }
    const leader = async (): Promise<string | null> => (await redis.leaders?.(machines))?.[0]?.machine ?? null
    return Promise.resolve({ leader, close: () => Promise.resolve() })
  },
}

export const confirmedJobs: NamedRun = checkRun({
  name: 'confirmed-jobs',
  about:
    'count the confirmed BullMQ jobs that Quorate and Redis with Sentinel lose while leaders are killed and cut off',
  flags: { jobs: count('jobs to confirm', 20_000), only: text('comma-separated systems', 'quorate,redis') },
  packages: redis.packages ?? {},
  network: 'machines',
  check: async ({ jobs, only }, directory) => {
    const violations: string[] = []
    const lab = await openLab({
      nodes: 3,
      ports: ['client', 'peer', 'sentinel'],
      directory: path.join(directory, 'lab'),
      needsImages: false,
    })
    try {
      for (const name of only.split(',')) {
        const start = systems[name]
        if (start === undefined) throw new HarnessUsageError(`unknown system "${name}"; use quorate or redis`)
        const { lost, summary, faults } = await runJobs(lab, await start(lab.machines), jobs)
        printLine(`${name}: ${summary}`)
        if (name === 'quorate' && lost > 0) violations.push(`Quorate lost ${lost} confirmed jobs`)
        if (faults < 2) violations.push(`${name} met only ${faults} faults; raise --jobs`)
        await Promise.all(lab.machines.map((machine) => machine.kill()))
      }
    } finally {
      await lab.dispose()
    }
    return violations
  },
})

async function runJobs(
  lab: RealLab,
  deployment: Deployment,
  jobs: number,
): Promise<{ lost: number; faults: number; summary: string }> {
  const load = new JobLoad(
    connectionsWith({
      sentinels: lab.machines.map((machine) => portOf(machine, 'sentinel')),
      name: 'main',
      // Each connection moves to the new primary as soon as Sentinel announces it, which keeps the losses of Redis small.
      failoverDetector: true,
      reconnectOnError: ({ message }) => message.startsWith('READONLY'),
    }),
  )
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  try {
    const [faults] = await Promise.all([
      injectFaults(lab, deployment, () => load.confirmed.size >= jobs || signal.aborted),
      load.add(jobs, () => sleep(PAUSE_MS).then(() => signal.throwIfAborted())),
    ])
    if ((await waitFor(async () => (await load.isDrained()) || null, TIMEOUT_MS)) === null)
      throw new Error('the queue still has jobs long after the last fault')
    const lost = [...load.confirmed].filter((job) => !load.processed.has(job)).length
    const summary = `${load.confirmed.size} jobs confirmed during ${faults} faults, ${lost} lost, ${load.repeated} run again`
    return { lost, faults, summary }
  } finally {
    await Promise.all([load.close(), deployment.close()])
  }
}

/** Alternately partitions and kills the leader. Returns the number of faults that had an effect. */
async function injectFaults(lab: RealLab, deployment: Deployment, isDone: () => boolean): Promise<number> {
  for (let faults = 0; ;) {
    await sleep(RECOVERY_MS)
    if (isDone()) return faults
    const leader = await deployment.leader()
    if (leader === null) continue
    const others = lab.machines.map(({ name }) => name).filter((name) => name !== leader)
    const fault = await (faults % 2 === 0
      ? lab.network.impair(bothWays(across([leader], others)), { cut: 'drop' })
      : lab.kill(leader))
    await sleep(FAULT_MS)
    if ((await fault.evidence()) !== null) faults += 1
    await fault.end()
  }
}
