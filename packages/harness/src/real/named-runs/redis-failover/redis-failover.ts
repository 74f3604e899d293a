// Cuts off or freezes the node of some Redis clients, and measures how long they take to move on (docs/guide/redis-connections.md, "When a node fails").
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { areServed } from '@quorate/protocol'
import { checkRun } from '../../command-line/check-run.ts'
import { count, text } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import type { Machine } from '../../../shared/lab/machine.ts'
import { across, bothWays, type FaultHandle } from '../../../shared/lab/network.ts'
import { openLab } from '../../lab/open-lab.ts'
import type { RealLab } from '../../lab/real-lab.ts'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { HarnessUsageError } from '../../../shared/os/errors.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { QuorateCluster } from '../../store/quorate-cluster.ts'
import { mainLeaderOf, REDIS_PORTS, redisPortFlags } from '../../store/redis-port-cluster.ts'
import { QueueLoads } from './queue-loads.ts'
import { haproxyLog, MASTER_NAME, type Route, routes } from './routes.ts'

const SHARDS = 4
const TARGET_SECONDS = 15
const TIMEOUT_MS = 60_000
/** Replies that were on their way when the fault began do not count as progress. */
const IN_FLIGHT_MS = 500
/** A hash tag for each node, in the slots that cluster clients send to that node. */
const TAGS: Readonly<Record<string, string>> = { n1: 'b', n2: 'c', n3: 'a' }

interface Site {
  readonly lab: RealLab
  readonly cluster: QuorateCluster
  readonly directory: string
}

function cutOff({ machines, network }: RealLab, node: string): Promise<FaultHandle> {
  const others = machines.map(({ name }) => name).filter((name) => name !== node)
  return network.impair(bothWays(across([node], others)), { cut: 'drop' })
}

const faults: Readonly<Record<string, (lab: RealLab, node: string) => Promise<FaultHandle>>> = {
  'cut off': cutOff,
  frozen: (lab, node) => lab.pause(node),
}

export const redisFailover: NamedRun = checkRun({
  name: 'redis-failover',
  about: 'cut off and freeze the node of clients behind HAProxy, of Sentinel clients and of cluster clients',
  flags: {
    only: text('comma-separated routes', Object.keys(routes).join(',')),
    elections: count('elections during which no check of HAProxy may fail', 20),
  },
  packages: { haproxy: 'haproxy' },
  network: 'machines',
  check: async ({ only, elections }, directory) => {
    const ports = ['client', 'peer', ...REDIS_PORTS]
    const lab = await openLab({ nodes: 3, ports, directory: path.join(directory, 'lab'), needsImages: false })
    const cluster = new QuorateCluster(lab.machines, { shards: SHARDS })
    const site = { lab, cluster, directory }
    try {
      for (const machine of lab.machines)
        cluster.install(machine, {
          flags: { ...redisPortFlags(machine), 'redis-sentinel': MASTER_NAME, 'insecure-network': true },
        })
      await cluster.start(TIMEOUT_MS)
      const violations: string[] = []
      for (const route of only.split(','))
        for (const fault of Object.keys(faults)) violations.push(...(await failOver(site, route, fault)))
      return [...violations, ...(await holdElections(site, elections))]
    } finally {
      await cluster.close()
      await lab.dispose()
    }
  },
})

async function until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  if ((await waitFor(async () => (await condition()) || null, TIMEOUT_MS)) === null)
    throw new Error(`after ${TIMEOUT_MS / 1_000} s not yet: ${what}`)
}

const allFollow = (cluster: QuorateCluster): Promise<unknown> =>
  cluster.waitFor(
    'every replica knows its leader',
    TIMEOUT_MS,
    (statuses) =>
      statuses.length === 3 && statuses.every(({ shards }) => shards.every(({ leader }) => leader !== null)),
  )

/** The clients use the node that leads the most shards, so that the fault leaves writes with an open outcome. */
async function failOver({ lab, cluster, directory }: Site, name: string, fault: string): Promise<string[]> {
  const [openRoute, inject] = [routes[name], faults[fault]]
  if (openRoute === undefined || inject === undefined) throw new HarnessUsageError(`unknown route "${name}"`)
  await allFollow(cluster)
  const victim = await mainLeaderOf(cluster)
  const machines: Machine[] = [victim, ...lab.machines.filter((machine) => machine !== victim)]
  const route = await openRoute(machines, directory)
  await flushAll(route)
  const loads = new QueueLoads(route, TAGS[victim.name] ?? '')
  try {
    await until('the load runs', () => loads.progress.every((done) => done >= 200))
    const handle = await inject(lab, victim.name)
    const faultAt = performance.now()
    await sleep(IN_FLIGHT_MS)
    const before = loads.progress
    const haveGrown = (length: number): boolean =>
      before.slice(0, length).every((done, at) => (loads.progress[at] ?? 0) > done)
    await until('all producers write again', () => haveGrown(3))
    const writeSeconds = (performance.now() - faultAt) / 1_000
    await until('all workers receive again', () => haveGrown(before.length))
    const workSeconds = (performance.now() - faultAt) / 1_000
    const evidence = await handle.evidence()
    await handle.end()
    await allFollow(cluster)
    await loads.stopProducers()
    await until('the queues are empty', () => loads.isDrained())
    const lost = await loads.losses()
    const [jobs, entries, elements] = loads.progress
    printLine(
      `${name}, ${fault}: writes after ${writeSeconds.toFixed(1)} s (target ${TARGET_SECONDS}), workers after ${workSeconds.toFixed(1)} s; lost ${lost.jobs} of ${jobs} jobs, ${lost.entries} of ${entries} stream entries, ${lost.elements} of ${elements} plain pops`,
    )
    return [
      ...(evidence === null ? ['the fault had no effect'] : []),
      ...(lost.jobs + lost.entries > 0 ? ['confirmed jobs or stream entries were lost'] : []),
    ].map((violation) => `${name}, ${fault}: ${violation}`)
  } finally {
    await loads.close()
    route.close()
  }
}

async function flushAll(route: Route): Promise<void> {
  const client = route.open().on('error', () => {})
  await client.flushall().finally(() => client.disconnect())
}

/** Cuts each leader off only until it has a successor. No node is without a leader for five seconds, so all count as healthy. */
async function holdElections({ lab, cluster, directory }: Site, elections: number): Promise<string[]> {
  await allFollow(cluster)
  const route = await routes['haproxy']?.(lab.machines, directory)
  const checks = (result: string): number =>
    readFileSync(haproxyLog(directory), 'utf8').split(new RegExp(`Health check for server \\S+ ${result}`))
      .length - 1
  try {
    await until('HAProxy has checked all nodes', () => checks('succeeded') >= lab.machines.length)
    for (let election = 0; election < elections; election += 1) {
      const { name } = await mainLeaderOf(cluster)
      const handle = await cutOff(lab, name)
      await cluster.waitFor('other nodes lead all shards', TIMEOUT_MS, (statuses) =>
        areServed(
          statuses.filter(({ id }) => id !== name),
          Array.from({ length: SHARDS }, (_, at) => at + 1),
        ),
      )
      await handle.end()
      await allFollow(cluster)
    }
    const failed = checks('failed')
    printLine(`${elections} elections: ${failed} failed checks`)
    return failed > 0 ? [`${failed} checks of healthy nodes failed during elections`] : []
  } finally {
    route?.close()
  }
}
