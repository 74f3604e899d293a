// Measures the cost of a second node per machine (docs/operations/sizing.md, "More cores"). It alternately benchmarks two clusters of three
// machines, with one and with two nodes per machine. Finally it kills a machine of the second cluster.
//
// The machines are network namespaces that share the host's cores. On few cores, the run therefore shows only the cost of more nodes.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cache } from '@quorate/client'
import type { NodeStatus } from '@quorate/node'
import { META_GROUP } from '@quorate/protocol'
import { checkRun } from '../../command-line/check-run.ts'
import { count, duration } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { openLab } from '../../lab/open-lab.ts'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { cpuMsOf } from '../../processes/cpu-time.ts'
import { anonymousBytes } from '../../processes/memory-use.ts'
import { printLine, progress } from '../../../shared/command-line/output.ts'
import { formatTable } from '../../../shared/command-line/table.ts'
import { flagsOf } from '../../store/flags.ts'
import { runQuorate } from '../../store/quorate-serve.ts'
import { percentile } from '../../trial/percentile.ts'
import { loseMachine } from './lose-machine.ts'
import { PORTS, MachineDeployment } from './deployment.ts'

const MACHINES = 3
/** Values for the `--mix` flag of `quorate bench`. */
const MIXES = { writes: '0:100', reads: '100:0' }
/** Kept small, because `quorate bench` writes every key before it starts measuring. */
const KEYS = 256
const LEADERS_TIMEOUT_MS = 90_000

/** One cluster's measurements by title, with one value per round. */
type StatsByTitle = Map<string, number[]>

interface Contender {
  readonly deployment: MachineDeployment
  readonly cache: Cache
  readonly stats: StatsByTitle
}

export const moreCores: NamedRun = checkRun({
  name: 'more-cores',
  about: 'compare one and two nodes per machine on three machines, then kill a machine',
  flags: {
    shards: count('shards per cluster', 12, 6),
    turns: count('number of measured rounds', 5),
    seconds: duration('s', count('duration of each load', 3)),
    warm: duration('s', count('warm-up for each load, in seconds', 6)),
    idle: duration('s', count('how long to measure the idle nodes, in seconds', 15)),
  },
  network: 'machines',
  check: async ({ shards, turns, seconds, warm, idle }, directory) => {
    const lab = await openLab({ nodes: 2 * MACHINES, ports: PORTS, directory, needsImages: false })
    const contenders: Contender[] = []
    const enter = async (nodesEach: 1 | 2): Promise<Contender> => {
      const deployment = new MachineDeployment(
        lab.machines.slice((nodesEach - 1) * MACHINES, nodesEach * MACHINES),
        nodesEach,
        shards,
      )
      const contender = { deployment, cache: await deployment.start(), stats: new Map() }
      contenders.push(contender)
      await contender.cache.admin.apply({ leaders: 'even' })
      return contender
    }
    try {
      const [, two] = [await enter(1), await enter(2)]
      for (const contender of contenders) await untilAllLead(contender)
      await watchIdle(contenders, idle)
      for (const { deployment } of contenders) await load(deployment, warm, new Map())
      for (let turn = 1; turn <= turns; turn += 1) {
        progress(`round ${turn} of ${turns}`)
        for (const { deployment, stats } of turn % 2 === 1 ? contenders : contenders.toReversed())
          await load(deployment, seconds, stats)
      }
      printLine(table(contenders))
      return await loseMachine(two.deployment, two.cache)
    } finally {
      await Promise.all(contenders.map(({ cache }) => cache.close()))
      await lab.dispose()
    }
  },
})

/** Waits until every node leads a shard, and the nodes' leader counts differ by at most two. */
async function untilAllLead({ cache }: Contender): Promise<void> {
  let leads: number[] = []
  const poll = async (): Promise<true | null> => {
    leads = (await cache.status()).map(({ status }) => {
      const { shards = [] } = (status ?? {}) as Partial<NodeStatus>
      return shards.filter(({ group, role }) => group !== META_GROUP && role === 'leader').length
    })
    if (Math.min(...leads) >= Math.max(1, Math.max(...leads) - 2)) return true
    // Poll slowly, because answering one status request takes more CPU than an idle node uses in a second.
    return sleep(1_000, null)
  }
  if ((await waitFor(poll, LEADERS_TIMEOUT_MS)) === null)
    throw new Error(`leaders are not balanced: the nodes lead ${leads.join(', ')} shards`)
  printLine(`${leads.length} nodes lead ${leads.join(', ')} shards`)
}

async function watchIdle(contenders: readonly Contender[], seconds: number): Promise<void> {
  await Promise.all(
    contenders.map(async ({ deployment: { pids }, stats }) => {
      const before = cpuMsOf(pids)
      await sleep(seconds * 1_000)
      const cpuMs = cpuMsOf(pids) - before
      const bytes = pids.reduce((sum, pid) => sum + anonymousBytes(pid), 0)
      stats.set('idle machine: % of a core', [cpuMs / MACHINES / seconds / 10])
      stats.set('idle machine: MB of memory', [bytes / MACHINES / 1e6])
    }),
  )
}

/** Runs `quorate bench` once for writes and once for reads, with 256 operations in flight, and adds the results to `stats`. */
async function load(deployment: MachineDeployment, seconds: number, stats: StatsByTitle): Promise<void> {
  const add = (title: string, value: number): void =>
    void stats.set(title, [...(stats.get(title) ?? []), value])
  for (const [kind, mix] of Object.entries(MIXES)) {
    const flags = flagsOf({ mix, seconds, keys: KEYS, connections: 1, concurrency: 256, output: 'json' })
    const before = deployment.pids.map((pid) => cpuMsOf([pid]))
    const printed = await runQuorate(['bench', ...flags], deployment.addresses())
    const usedUs = deployment.pids.map((pid, at) => (cpuMsOf([pid]) - (before[at] ?? 0)) * 1_000)
    const { operations, operationsPerSecond } = JSON.parse(printed) as BenchResult
    add(`${kind} a second`, operationsPerSecond)
    add(`${kind}: CPU us/op, all nodes`, usedUs.reduce((sum, us) => sum + us) / operations)
    add(`${kind}: CPU us/op, busiest node`, Math.max(...usedUs) / operations)
  }
}

interface BenchResult {
  readonly operations: number
  readonly operationsPerSecond: number
}

const median = (values: readonly number[]): number => percentile(values, 0.5)

/** Formats each cluster's medians, and the median of the per-round ratios. */
function table([one, two]: readonly Contender[]): string {
  const rows = [...(one?.stats ?? [])].map(([title, ones]) => {
    const twos = two?.stats.get(title) ?? []
    const ratios = twos.map((value, turn) => value / (ones[turn] ?? Number.NaN))
    return [title, ...[ones, twos, ratios].map((values) => String(Number(median(values).toPrecision(3))))]
  })
  return formatTable(['', 'one node each', 'two nodes each', 'ratio'], rows)
}
