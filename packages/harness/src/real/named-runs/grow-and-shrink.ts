// Grows a full cluster from three to six nodes under load, and shrinks it again (docs/operations/grow-and-shrink.md). The run decides only
// when nodes come and go, and that the first limit returns. Every other change is a command that `quorate doctor` has printed.
import { connect } from '@quorate/client'
import type { NodeStatus } from '@quorate/node'
import { META_GROUP } from '@quorate/protocol'
import { readFileSync } from 'node:fs'
import { checkCounters, totalCounters } from '../../shared/check/counters.ts'
import { amount, count, duration } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { scriptedRun, SERVED_TIMEOUT_MS } from '../command-line/scripted-run.ts'
import type { Machine } from '../../shared/lab/machine.ts'
import { waitFor } from '../../shared/lab/wait-for.ts'
import { printLine } from '../../shared/command-line/output.ts'
import type { QuorateCluster } from '../store/quorate-cluster.ts'
import { runQuorate } from '../store/quorate-serve.ts'
import type { ScriptSteps } from '../trial/script.ts'
import type { Load, WorkloadContext } from '../../shared/workload/workload.ts'
import { bytesOf, CacheFiller, formatMib } from './cache-filler.ts'

const OLD_NODES = 3
const NEW_NODES = ['n4', 'n5', 'n6']
const NODES = OLD_NODES + NEW_NODES.length
const COUNTERS = Array.from({ length: 256 }, (_, at) => `counter-${at}`)
const STEP_TIMEOUT_MS = 900_000
const POLL_MS = 500
/** A shard that evicts at its usual pace is about at its quota, and soon below this multiple. */
const SETTLED_SHARE_MAX = 1.05

/** The part of `quorate doctor -o json` that the run reads. */
interface DoctorReport {
  readonly ok: boolean
  readonly findings: readonly { readonly level: string; readonly what: string; readonly do: string }[]
  readonly room: { readonly command: string | null } | null
}

interface LoggedEvent {
  readonly time: string
  readonly group: number
  readonly bytes?: number
}

export const growAndShrink: NamedRun = scriptedRun({
  name: 'grow-and-shrink',
  about: 'grow a full cluster to six nodes and twice the room as doctor advises, and shrink it again',
  flags: {
    maxMib: count('size limit of the three nodes in MiB, at least 12 for each shard', 512),
    shards: count('number of shards; only an even number spreads evenly over six nodes', 8, 2),
    clients: count('number of concurrent clients', 8),
    think: duration('ms', amount('mean think time between operations, in ms', 40)),
  },
  scenario: ({ maxMib, shards, clients, think }) => ({
    nodes: NODES,
    bootstrapNodes: OLD_NODES,
    survivors: OLD_NODES,
    shards,
    clients,
    flags: { 'max-bytes': `${maxMib}MiB` },
    start: async (context, cluster) => {
      const filler = await CacheFiller.start(cluster)
      const counters = await startCounters(context, cluster, think)
      return {
        ...counters,
        play: async (steps) => {
          await printMinutes('growing', () => grow(cluster, steps, filler, maxMib))
          await printMinutes('shrinking', () => shrink(cluster, steps, maxMib))
          await filler.fill()
        },
        stop: async () => void (await Promise.all([counters.stop(), filler.stop()])),
      }
    },
  }),
})

async function grow(
  cluster: QuorateCluster,
  steps: ScriptSteps,
  filler: CacheFiller,
  maxMib: number,
): Promise<void> {
  const evenShare = (storedBytes(await statusesOf(cluster, OLD_NODES)) * NEW_NODES.length) / NODES
  await printCopies(cluster, evenShare, () =>
    steps.run('three nodes join', NEW_NODES, async () => {
      for (const name of NEW_NODES) cluster.machine(name).start()
      await statusesOf(cluster, NODES)
      await runCommand(cluster, 'quorate rebalance status --watch')
    }),
  )
  await steps.run('the limit rises', [], async () => {
    // `doctor` offers more room whenever the cache is full again, so the run takes that hint only here.
    const { room } = await followDoctor(cluster)
    if (room?.command == null) throw new Error('doctor names no higher limit for six full nodes')
    await runCommand(cluster, `${room.command} --yes`)
    await followDoctor(cluster)
  })
  await steps.run('the new room fills', [], async () => {
    const raised = await filler.fill()
    if (Math.round(raised / 2 ** 20) < 2 * maxMib) throw new Error(`six nodes hold only ${formatMib(raised)}`)
  })
}

async function shrink(cluster: QuorateCluster, steps: ScriptSteps, maxMib: number): Promise<void> {
  await steps.run('the limit falls', [], async () => {
    await runCommand(cluster, `quorate rebalance set --max-bytes ${maxMib}MiB --yes`)
    const bytesMax = OLD_NODES * maxMib * 2 ** 20 * SETTLED_SHARE_MAX
    const fits = (all: readonly NodeStatus[]): boolean => all.length === NODES && storedBytes(all) <= bytesMax
    await cluster.waitFor('the entries fit the lower limit', STEP_TIMEOUT_MS, fits, POLL_MS)
  })
  const leaving = (await statusesOf(cluster, NODES)).filter(({ id }) => NEW_NODES.includes(id))
  await printCopies(cluster, storedBytes(leaving), () =>
    steps.run('three nodes are drained', NEW_NODES, () =>
      runCommand(cluster, `quorate node drain ${NEW_NODES.join(' ')} --yes --wait`),
    ),
  )
  await steps.run('three nodes are removed', NEW_NODES, async () => {
    await followDoctor(cluster)
    const haveHalted = (): boolean => NEW_NODES.every((name) => !cluster.machine(name).running)
    await cluster.waitFor('the removed nodes have halted', SERVED_TIMEOUT_MS, haveHalted, POLL_MS)
  })
}

/** Runs the commands in the findings of `doctor`, and resolves with the first report that has none and finds nothing wrong. */
async function followDoctor(cluster: QuorateCluster): Promise<DoctorReport> {
  const last = await waitFor(async () => {
    const report = await askDoctor(cluster)
    for (const { level, what } of report.findings) printLine(`doctor: ${level}: ${what}`)
    // Alternatives follow the first command after a semicolon.
    const commands = report.findings.flatMap(
      (finding) => /^[^;]*?(quorate (?:node|shard|rebalance) [^;]+)/.exec(finding.do)?.[1] ?? [],
    )
    for (const command of commands) await runCommand(cluster, `${command} --yes`)
    return report.ok && commands.length === 0 ? report : null
  }, SERVED_TIMEOUT_MS)
  if (last === null) throw new Error("following doctor's advice did not end its findings")
  return last
}

async function askDoctor({ endpoints }: QuorateCluster): Promise<DoctorReport> {
  const output = await runQuorate(['doctor', '-o', 'json'], endpoints).catch(
    (error: { readonly stdout?: string }) => {
      // If something is wrong, `doctor` prints its report and exits 5.
      if (error.stdout?.includes('"findings"') !== true) throw error
      return error.stdout
    },
  )
  return JSON.parse(output) as DoctorReport
}

async function runCommand({ endpoints }: QuorateCluster, command: string): Promise<void> {
  printLine(`$ ${command}`)
  printLine((await runQuorate(command.split(' ').slice(1), endpoints)).trimEnd())
}

/** Reads and increments pinned counters. No eviction can explain a wrong total, so the totals show lost and repeated writes. */
async function startCounters(
  context: WorkloadContext,
  { endpoints }: QuorateCluster,
  thinkMs: number,
): Promise<Load> {
  const cache = await connect(endpoints)
  await Promise.all(COUNTERS.map((key) => cache.set(key, 0, { evict: false })))
  const clients = await context.repeat(
    'counters',
    async ({ run, random }) => {
      const key = random.pick(COUNTERS)
      await run(random.chance(0.5) ? { f: 'get', key } : { f: 'incr', key, argument: 1 })
    },
    { thinkMs },
  )
  return {
    stop: () => clients.stop(),
    judge: async () => {
      const totals = await Promise.all(
        COUNTERS.map(async (key) => [key, (await cache.get<number>(key)) ?? 0] as const),
      )
      await cache.close()
      return checkCounters(totalCounters(clients.history, new Map(totals)))
    },
  }
}

async function printMinutes(what: string, act: () => Promise<void>): Promise<void> {
  const startedMs = performance.now()
  await act()
  printLine(`${what} took ${((performance.now() - startedMs) / 60_000).toFixed(1)} minutes`)
}

/**
 * Compares the replicas that the nodes created during `act` with the least that the step has to copy. A replica counts with the size of
 * its shard, because it needs no snapshot while the leader still has the whole log. The snapshots show copies that were repeated.
 */
async function printCopies(
  cluster: QuorateCluster,
  leastBytes: number,
  act: () => Promise<unknown>,
): Promise<void> {
  const replicas = (await cluster.statuses()).flatMap(({ shards }) => shards)
  const sizeOf = ({ group }: LoggedEvent): number =>
    Math.max(...replicas.filter((one) => one.group === group).map(({ bytes }) => bytes))
  const since = new Date().toISOString()
  await act()
  const logged = (code: string): LoggedEvent[] =>
    cluster.machines
      .flatMap((machine) => eventsOf(machine, code))
      .filter(({ time, group }) => time >= since && group !== META_GROUP)
  const created = logged('replica_created')
  const copied = created.reduce((sum, event) => sum + sizeOf(event), 0)
  const ratio = (copied / leastBytes).toFixed(2)
  printLine(
    `copied ${formatMib(copied)} to ${created.length} replicas: ${ratio} times the least possible, ${formatMib(leastBytes)}`,
  )
  const snapshots = logged('snapshot_installed')
  printLine(
    `${snapshots.length} snapshots carried ${formatMib(snapshots.reduce((sum, { bytes = 0 }) => sum + bytes, 0))}`,
  )
}

function eventsOf({ logFile }: Machine, code: string): LoggedEvent[] {
  return readFileSync(logFile, 'utf8')
    .split('\n')
    .filter((line) => line.includes(`"code":"${code}"`))
    .map((line) => JSON.parse(line) as LoggedEvent)
}

const statusesOf = (cluster: QuorateCluster, nodes: number): Promise<readonly NodeStatus[]> =>
  cluster.waitFor(`${nodes} nodes answer`, SERVED_TIMEOUT_MS, (all) => all.length === nodes, POLL_MS)

const storedBytes = (nodes: readonly NodeStatus[]): number =>
  bytesOf(nodes.flatMap(({ shards }) => shards.filter(({ group }) => group !== META_GROUP)))
