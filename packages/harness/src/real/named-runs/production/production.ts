// Runs the guide's example (docs/guide/production.md) as it is printed, in two processes on PostgreSQL and three nodes. Visitors keep
// asking while the cluster fails in several ways, and then the database.
import { symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkRun } from '../../command-line/check-run.ts'
import { count, duration } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { blockOf, readPage, typeErrorsOf } from '../../install/guide-examples.ts'
import { checkout, installInto } from '../../install/package.ts'
import { freePorts } from '../../processes/free-ports.ts'
import { postgresPackages, withPostgres } from '../../processes/postgres-server.ts'
import { printLine, progress } from '../../../shared/command-line/output.ts'
import { QuorateCluster } from '../../store/quorate-cluster.ts'
import { Relay } from './relay.ts'
import { Service, SERVICE_FILE } from './service.ts'
import { HUNG_ROW, ROWS, Traffic } from './traffic.ts'
import { type Observations, type Phase, tableOf, violationsOf } from './verdict.ts'

const PACKAGES = ['@types/express@5.0.6', '@types/pg@8.23.1', 'express@5.3.0', 'pg@8.23.1']
const MORE_ROWS = `insert into products (id, name) select generate_series(2, ${ROWS}) as id, 'Lamp' union select ${HUNG_ROW}, 'Desk';
update products set price = 0`
const SLOW_MS = 600
const SERVED_TIMEOUT_MS = 60_000

interface Site {
  readonly cluster: QuorateCluster
  /** The relays that the nodes advertise. */
  readonly relays: readonly Relay[]
  readonly database: Relay
  readonly stopDatabase: () => Promise<void>
  readonly traffic: Traffic
}

export const production: NamedRun = checkRun({
  name: 'production',
  about:
    "run the guide's service while its cluster is down, frozen or slow, a query hangs, and its database is down",
  flags: { phase: duration('s', count('seconds of each phase', 12, 10, 600)) },
  packages: postgresPackages,
  check: async ({ phase }, directory) => {
    const project = path.join(directory, 'project')
    progress(`installing ${PACKAGES.join(' ')}`)
    await installInto(project, '--ignore-scripts', ...PACKAGES)
    symlinkSync(checkout, path.join(project, 'node_modules/quorate'))
    const example = blockOf(readPage('docs/guide/production.md'), 'mjs')
    for (const file of [SERVICE_FILE, 'service.mts']) writeFileSync(path.join(project, file), example)
    const typeErrors = typeErrorsOf(project, ['service.mts'])
    const { cluster, relays } = await openCluster(directory)
    return withPostgres(
      blockOf(readPage('docs/guide/rows.md'), 'sql') + MORE_ROWS,
      async (postgres, stopDatabase) => {
        const [databasePort = 0, ...ports] = await freePorts(3)
        const database = new Relay(databasePort, Number(postgres['PGPORT']))
        const endpoints = relays.map(({ address }) => address).join()
        const servers = { ...postgres, PGPORT: String(databasePort), QUORATE_ENDPOINTS: endpoints }
        const services = ports.map((port) => new Service(project, port, servers))
        const traffic = new Traffic(ports)
        try {
          await database.open()
          await Promise.all(services.map((service) => service.open()))
          const played = await play({ cluster, relays, database, stopDatabase, traffic }, phase * 1_000)
          const observations = { ...played, timeoutMs: timeoutOf(example) }
          printLine(tableOf(observations))
          const closings = await Promise.all(services.map((service) => service.close()))
          return [...typeErrors, ...violationsOf(observations), ...closings.flat()]
        } finally {
          traffic.stop()
          await Promise.all([cluster.kill(), ...services.map((service) => service.kill())])
          for (const relay of [database, ...relays]) relay.close()
        }
      },
    )
  },
})

function timeoutOf(example: string): number {
  const seconds = /^ {2}timeout: '(\d+)s',/m.exec(example)?.[1]
  if (seconds === undefined) throw new Error('the example gives connect no timeout in seconds')
  return Number(seconds) * 1_000
}

/** Prepares three nodes, each of which advertises a relay to its clients. Starts neither. */
async function openCluster(directory: string): Promise<Pick<Site, 'cluster' | 'relays'>> {
  const cluster = await QuorateCluster.open({ nodes: 3, shards: 8, directory, extraPorts: ['relay'] })
  const relays = cluster.machines.map((machine) => {
    const portOf = (name: string): number => Number(machine.address(name).listen.split(':')[1])
    const relay = new Relay(portOf('relay'), portOf('client'))
    cluster.install(machine, { flags: { advertise: relay.address } })
    return relay
  })
  return { cluster, relays }
}

/** Goes through the phases. Each lasts `phaseMs`, or until its first step is done if that takes longer. */
async function play(
  { cluster, relays, database, stopDatabase, traffic }: Site,
  phaseMs: number,
): Promise<Omit<Observations, 'timeoutMs'>> {
  const phases: Phase[] = []
  let queries = 0
  let hungAt: number | null = null
  database.admits = (chunk) => {
    if (chunk.includes('select ')) queries += 1
    if (hungAt !== null || !chunk.includes(String(HUNG_ROW))) return true
    hungAt = performance.now()
    return false
  }
  const phase = async (name: string, begin: () => unknown, { isCached = false } = {}): Promise<void> => {
    progress(name)
    const [startedAt, earlierQueries] = [performance.now(), queries]
    const stalls = monitorEventLoopDelay()
    stalls.enable()
    await Promise.all([begin(), sleep(phaseMs)])
    stalls.disable()
    phases.push({
      name,
      startedAt,
      endedAt: performance.now(),
      queries: queries - earlierQueries,
      stallMs: stalls.max / 1e6,
      isCached,
    })
  }
  const start = async (): Promise<void> => {
    await Promise.all(relays.map((relay) => relay.open()))
    await cluster.start(SERVED_TIMEOUT_MS)
  }
  const kill = async (): Promise<void> => {
    await Promise.all(cluster.machines.map((machine) => machine.kill()))
    for (const relay of relays) relay.close()
  }
  const impair = (signal: 'SIGSTOP' | 'SIGCONT', delayMs: number): void => {
    for (const machine of cluster.machines) machine.signal(signal)
    for (const relay of relays) relay.delayMs = delayMs
  }

  const exchanges = traffic.run()
  await phase('cluster down at the start', () => {})
  await phase('cluster starts', start)
  await phase('healthy', () => {}, { isCached: true })
  await phase('cluster killed', kill)
  await phase('cluster restarts', start)
  await phase('cluster frozen', () => impair('SIGSTOP', 0))
  await phase(`cluster ${SLOW_MS} ms slow`, () => impair('SIGCONT', SLOW_MS))
  await phase('cluster back', () => impair('SIGCONT', 0), { isCached: true })
  await phase('one query hangs', () => (traffic.asksForHungRow = true), { isCached: true })
  const databaseDownAt = performance.now()
  await phase('database down', stopDatabase)
  traffic.stop()
  return { phases, exchanges: await exchanges, hungAt, databaseDownAt }
}
