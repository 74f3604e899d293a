// Times a failover, and the return of a node after a partition. Links that tolerate packet loss must slow neither.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cache } from '@quorate/client'
import { across, bothWays } from '../../../shared/lab/network.ts'
import type { RealLab } from '../../lab/real-lab.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { formatTable } from '../../../shared/command-line/table.ts'
import type { QuorateCluster } from '../../store/quorate-cluster.ts'
import { mainLeaderOf } from '../../store/redis-port-cluster.ts'

export const WAIT_MS_MAX = 60_000
/** Enough keys to reach every shard. */
const KEYS = 32

export interface Build {
  readonly name: string
  readonly cluster: QuorateCluster
  readonly cache: Cache
}

type Sample = readonly [what: string, ms: number]

export async function compareRecovery(
  lab: RealLab,
  builds: readonly Build[],
  repeats: number,
): Promise<void> {
  const columns = await Promise.all(builds.map((build) => measure(lab, build, repeats)))
  const names = new Set(columns.flat().map(([what]) => what))
  const rows = [...names].map((what) => [what].concat(columns.map((samples) => summarize(samples, what))))
  printLine(formatTable(['mean ms (range)', ...builds.map(({ name }) => name)], rows))
}

async function measure(lab: RealLab, build: Build, repeats: number): Promise<Sample[]> {
  const samples: Sample[] = []
  for (let repeat = 0; repeat < repeats; repeat += 1) {
    // Dials and retransmissions are periodic, so a partition of a fixed length would always end at the same point of their period.
    const extraMs = (1_000 * repeat) / repeats
    for (const seconds of [3, 30]) samples.push(...(await partition(lab, build, seconds, extraMs)))
    const killed = await lab.kill(await settledLeader(build))
    samples.push(['failover after a kill', await timed(writeAll(build))])
    await killed.end()
  }
  await settledLeader(build)
  return samples
}

async function partition(lab: RealLab, build: Build, seconds: number, extraMs: number): Promise<Sample[]> {
  const victim = await settledLeader(build)
  const others = build.cluster.machines.map(({ name }) => name).filter((name) => name !== victim)
  const cut = await lab.network.impair(bothWays(across([victim], others)), { cut: 'drop' })
  const [failoverMs] = await Promise.all([timed(writeAll(build)), sleep(1_000 * seconds + extraMs)])
  await cut.end()
  return [
    ['failover after a cut', failoverMs],
    [`return after ${seconds} s`, await timed(caughtUp(build))],
  ]
}

async function settledLeader(build: Build): Promise<string> {
  await caughtUp(build)
  await writeAll(build)
  return (await mainLeaderOf(build.cluster)).name
}

const writeAll = ({ cache }: Build): Promise<unknown> =>
  Promise.all(
    Array.from({ length: KEYS }, (_, at) => cache.set(`key-${at}`, 'value', { timeout: WAIT_MS_MAX })),
  )

const caughtUp = ({ cluster }: Build): Promise<unknown> =>
  cluster.waitFor('all replicas know a leader and have applied the same entries', WAIT_MS_MAX, (statuses) => {
    const replicas = statuses.flatMap(({ shards }) => shards).filter(({ leader }) => leader !== null)
    const states = new Set(replicas.map(({ group, appliedIndex }) => `${group} ${appliedIndex}`))
    const groups = cluster.shards + 1
    return replicas.length === groups * cluster.machines.length && states.size === groups
  })

async function timed(work: Promise<unknown>): Promise<number> {
  const startedAt = performance.now()
  await work
  return performance.now() - startedAt
}

function summarize(samples: readonly Sample[], name: string): string {
  const times = samples.filter(([what]) => what === name).map(([, ms]) => Math.round(ms))
  const mean = times.reduce((sum, ms) => sum + ms, 0) / times.length
  return `${mean.toFixed(0)} (${Math.min(...times)}-${Math.max(...times)})`
}
