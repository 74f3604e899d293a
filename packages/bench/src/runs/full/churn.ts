// Runs a full cache with times to live for a long time, with a rolling restart in the middle, to show whether anything grows.
//
// The load is the mix of full-cache.ts at a fixed rate, without Valkey. A quarter of the writes live for up to two minutes and the others
// for a day, so the cache both expires and evicts. `--container` tells each node that it has this memory limit, and fails if a sample of
// its memory is higher. The kernel does not enforce the limit, so the node's files stay in the page cache.
import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkRun, count, type NamedRun, optional } from '@quorate/harness'
import { writerOf } from '../../load/cache-client.ts'
import { evenPace, PacedLoad } from '../../load/paced-load.ts'
import type { Operation } from '../../load/tally.ts'
import { QuorateSystem, SHARD_BYTES_MIN } from '../../systems/quorate.ts'
import { diskBytes, MIB, settle, withClient } from '../../systems/system.ts'
import { ResultTable } from '../result-table.ts'
import { entryBytes, fill, skewedMix } from './loads.ts'
import { MemoryPeak } from './memory-peak.ts'
import { containerOptions, fillingOptions } from './start-options.ts'
import { type NamedBuild, selectSubjects, subjectFlags } from './subjects.ts'

const HEADER = [
  'minute',
  'ops/s',
  'hits %',
  'p99 ms',
  'failed',
  'peak memory MiB',
  'disk MiB',
  'entries',
  'new terms',
  'elections',
  'event',
]
/** One write in this many gets a short time to live. If all did, the cache would not stay full. */
const SHORT_TTL_PERIOD = 4
const LONG_TTL_MS = 86_400_000

interface Plan {
  readonly directory: string
  readonly maxBytes: number
  readonly valueBytes: number
  readonly rate: number
  readonly ttl: number
  readonly minutes: number
  readonly minuteSeconds: number
  readonly container: number | undefined
}

export const churn: NamedRun = checkRun({
  name: 'churn',
  about:
    'run a full cache with times to live through a rolling restart, and report memory, disk and latency for each minute',
  flags: {
    ...subjectFlags,
    mebibytes: count('size limit of the cache', 1_024, SHARD_BYTES_MIN / MIB),
    valueBytes: count('size of each value', 1_000),
    rate: count('operations a second', 5_000),
    ttl: count('the longest of the short times to live, in seconds', 120),
    minutes: count('duration of the load', 30),
    minuteSeconds: count('seconds in a minute; lower it for a quick trial', 60),
    container: optional(count('memory limit of each node in MiB; the run fails if a node exceeds it', 512)),
  },
  check: async (values, directory) => {
    const plan = { ...values, directory, maxBytes: values.mebibytes * MIB }
    const violations: string[] = []
    for (const build of selectSubjects(values, false).builds)
      violations.push(...(await measureBuild(build, plan)))
    return violations
  },
})

async function measureBuild(build: NamedBuild, plan: Plan): Promise<string[]> {
  const { maxBytes, valueBytes, container } = plan
  const entries = Math.floor(maxBytes / entryBytes(valueBytes))
  const nodes = await QuorateSystem.createCache({ ...plan, build, nodes: 3 })
  const table = new ResultTable(HEADER)
  try {
    await nodes.startNodes(fillingOptions(maxBytes))
    await fill(nodes, entries, valueBytes, () => LONG_TTL_MS)
    await nodes.stop()
    await nodes.startNodes(container === undefined ? {} : containerOptions(container * MIB, plan.directory))
    const peakBytes = await withClient(nodes, async (client) => {
      const ttlMs = (): number =>
        randomInt(SHORT_TTL_PERIOD) === 0 ? 1 + randomInt(plan.ttl * 1_000) : LONG_TTL_MS
      return observe(nodes, skewedMix(client, writerOf(client, valueBytes, ttlMs), entries), plan, table)
    })
    if (container === undefined || peakBytes <= container * MIB) return []
    return [
      `${build.name}: a node took ${Math.ceil(peakBytes / MIB)} MiB of memory, above its limit of ${container} MiB`,
    ]
  } finally {
    await nodes.kill()
    table.print(
      `${build.name}: ${maxBytes / MIB} MiB, values of ${valueBytes} bytes, ${plan.rate} operations a second`,
    )
  }
}

/** Runs the load, and adds a row for each minute. Resolves with the most memory that a node took. */
async function observe(
  nodes: QuorateSystem,
  operation: Operation,
  plan: Plan,
  table: ResultTable,
): Promise<number> {
  const peak = new MemoryPeak(nodes.machines)
  await settle(nodes)
  let before = await nodes.counters()
  let highestBytes = 0
  const load = new PacedLoad(operation, evenPace(plan.rate))
  try {
    for (let minute = 1, startedAtMs = performance.now(); minute <= plan.minutes; minute += 1) {
      // The minute of the restart lasts until the last node is ready, so that no other minute has terms that the restart caused.
      const restarts = minute === Math.floor(plan.minutes / 2) + 1
      await Promise.all([sleep(plan.minuteSeconds * 1_000), restarts ? nodes.restartInTurn() : null])
      const [tally, peakBytes, endedAtMs] = [load.takeTally(), peak.take(), performance.now()]
      const seconds = (endedAtMs - startedAtMs) / 1_000
      const exited = nodes.machines.find(({ running }) => !running)
      if (exited !== undefined) throw exited.unexpectedExitError()
      const counters = await nodes.counters()
      table.add(
        minute,
        tally.succeeded / seconds,
        tally.hitPercent,
        tally.latencyMs(99),
        tally.counts.failed,
        peakBytes / MIB,
        diskBytes(nodes) / MIB,
        counters.entries,
        counters.terms - before.terms,
        counters.elections - before.elections,
        restarts ? `rolling restart, ${Math.round(seconds)} s` : '',
      )
      highestBytes = Math.max(highestBytes, peakBytes)
      before = counters
      startedAtMs = endedAtMs
    }
    return highestBytes
  } finally {
    peak.stop()
    await load.stop()
  }
}
