// Measures the rate of 3, 6 and 12 machines on emulated cores (docs/contributing/performance.md, "More machines").
//
// The run fails if a row is invalid, because the real cores or the load generator were the limit, the emulation did not take effect, or an
// operation failed. A missed target is only printed.
//
// The run picks a factor for the clocks that leaves a quarter of the real cores idle. Each node sees an idle machine of its own. Clients
// and a node's other threads are not slowed. A thread that has slept has cold CPU caches, so absolute rates are low.
//
// The part `policies` compares `auto` with the better of `even` and `together`; its target is 0.9, settled within 30 s. `auto` starts from
// the placement of an idle cluster, and gets the mix and then writes, each until no leader has moved for `--still-seconds`. The run then
// restores each policy's placement in turns, for short rounds. Raise `--rounds` if a ratio's quartiles lie on both sides of its target. A
// node keeps a new leadership for 10 s, so raise `--watch-seconds` well above that to see whether leaders move back and forth.
//
// The part `shards` compares eight shards on one leader with one shard, and `control` compares two separate clusters of three with twice
// one of them; both targets are 0.85. Separate clusters share nothing, so the control's distance from 1 is the error of a comparison
// between sizes. The sizes run one after the other, and shared virtual cores often change their speed, so `--chart` refuses rows between
// which the load generator's CPU time for an operation differs by over a quarter.
import { appendFileSync, writeFileSync } from 'node:fs'
import {
  amount,
  checkRun,
  count,
  HarnessUsageError,
  type NamedRun,
  optional,
  printLine,
  text,
} from '@quorate/harness'
import { besideFlag, selectSubjects } from '../full/subjects.ts'
import { choose, readJsonLines } from '../list-flags.ts'
import { formatStats } from '../stat.ts'
import { drawChart, pointsOf } from './chart.ts'
import { COPIES, parseSizes } from './emulated-cluster.ts'
import { Emulation } from './emulation.ts'
import { comparePolicies, compareSeparateClusters, compareShards, type PartOptions } from './parts.ts'
import { flawsOf, formatRow, LOADS, PARTS, type Row, titleOf } from './results.ts'
import { summarise } from './summary.ts'

const POLICIES = ['auto', 'even', 'together'] as const
const LEFT_OUT = `The emulation leaves out the network and the disk's bandwidth, and slows only each node's main thread.
Its absolute rates are low, so quote only ratios. It has not been checked against separate machines.`

export const moreMachines: NamedRun = checkRun({
  name: 'more-machines',
  about: 'measure 3, 6 and 12 machines on emulated cores, with each policy for leaders',
  flags: {
    parts: text('comma-separated comparisons', PARTS.join()),
    nodes: text('comma-separated sizes of the clusters that compare policies', '3,6,12'),
    controlNodes: count('nodes of the control, in separate clusters of three', 6, 2 * COPIES),
    shards: count('shards per cluster', 8),
    loads: text('comma-separated loads, in their order', LOADS.join()),
    policies: text('comma-separated policies for leaders', POLICIES.join()),
    clientsPerNode: count('clients per node, each with one operation in flight', 16),
    syncMs: amount('emulated duration of a sync', 1),
    warmSeconds: amount('CPU time of each node for warming up', 2),
    stillSeconds: count('emulated time without a transfer after which leaders count as settled', 3),
    watchSeconds: count('emulated time to watch for transfers, from the moment when leaders settled', 4),
    rounds: count('number of measured rounds', 4),
    roundSeconds: amount('real duration of a round', 1),
    factor: optional(
      count('how many times slower the clocks run (default: as little as the real cores allow)', 1),
    ),
    beside: besideFlag,
    json: optional(text('file to write, with a line of JSON for each row')),
    chart: optional(text('SVG file to write')),
    from: optional(text('comma-separated files of --json: draw their --chart, and measure nothing')),
  },
  check: async ({ json, chart, from, beside, ...values }, directory) => {
    if (from !== undefined) {
      if (chart === undefined) throw new HarnessUsageError('--from needs --chart')
      writeFileSync(chart, drawChart(pointsOf(readJsonLines(from) as Row[])))
      return []
    }
    const sizes = parseSizes(values.nodes)
    const parts = choose('--parts', values.parts, PARTS)
    const { builds } = selectSubjects({ beside, only: undefined }, false)
    const options: PartOptions = {
      ...values,
      directory,
      loads: choose('--loads', values.loads, LOADS),
      policies: choose('--policies', values.policies, POLICIES),
      emulation: new Emulation(directory, values.syncMs),
    }
    const steps = {
      policies: sizes.flatMap((nodes) => builds.map((build) => () => comparePolicies(build, nodes, options))),
      shards: [() => compareShards(builds, options)],
      control: builds
        .slice(0, 1)
        .map((build) => () => compareSeparateClusters(build, values.controlNodes, options)),
    }
    printLine(LEFT_OUT)
    const rows = await runSteps(
      parts.flatMap((part) => steps[part]),
      json,
    )
    if (chart !== undefined) writeFileSync(chart, drawChart(pointsOf(rows)))
    return rows.flatMap((row) => flawsOf(row).map((flaw) => `${titleOf(row)}: ${flaw}`))
  },
})

/** Reports each step when it ends, so that a run that fails later loses nothing. */
async function runSteps(steps: readonly (() => Promise<Row[]>)[], json: string | undefined): Promise<Row[]> {
  const all: Row[] = []
  if (json !== undefined) writeFileSync(json, '')
  for (const step of steps) {
    const rows = await step()
    printLine(
      `\n${rows.map(formatRow).join('\n')}\n\n${formatStats('ratios with their quartiles', summarise(rows))}\n`,
    )
    if (json !== undefined) appendFileSync(json, rows.map((row) => `${JSON.stringify(row)}\n`).join(''))
    all.push(...rows)
  }
  return all
}
