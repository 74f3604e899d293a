// Starves three nodes of CPU, and counts elections and failed operations. Then measures the gap after `kill -9` on quiet cores
// (docs/internals/time.md, "Starved nodes").
import { setTimeout as sleep } from 'node:timers/promises'
import { type Cache, connect } from '@quorate/client'
import {
  amount,
  checkRun,
  count,
  type Machine,
  type NamedRun,
  percentile,
  progress,
  type QuorateCluster,
} from '@quorate/harness'
import { BenchChild } from '../bench-child.ts'
import { killBusiestLeader } from '../failover.ts'
import { keyName } from '../load/keys.ts'
import { READY_TIMEOUT_MS, startCluster } from '../quorate/cluster.ts'
import { besideFlag, selectSubjects } from './full/subjects.ts'
import { ResultTable } from './result-table.ts'

interface Starvation {
  readonly busy: number
  readonly stallMs: number
  readonly minutes: number
}

interface Tally {
  operations: number
  failed: number
  longestMs: number
}

const SHARDS = 8
const CLIENTS = 20
const KEYS = 10_000
const WRITE_FRACTION = 0.1
/** Each client pauses this long after an operation, so that all of them send up to 2,000 a second. */
const PAUSE_MS = 10
const WARMUP_MS = 5_000
/** The longest time for which a node runs between two stalls of `--stall-ms`. */
const RUN_MS_MAX = 400

const COLUMNS = ['build', 'elections', 'operations', 'failed', 'longest, ms', 'gap after kill -9, ms']

export const starvation: NamedRun = checkRun({
  name: 'starvation',
  about: 'count elections and failed operations beside busy processes, then measure the gap after kill -9',
  flags: {
    busy: count('number of busy processes', 20, 0),
    stallMs: count('also stop each node again and again, for up to this many ms', 0, 0),
    minutes: amount('how long to starve the nodes', 5),
    kills: count('how often to kill a leader afterwards', 5, 0),
    beside: besideFlag,
  },
  check: async ({ beside, kills, ...plan }, directory) => {
    const table = new ResultTable(COLUMNS)
    for (const [index, { name, launcher }] of selectSubjects(
      { beside, only: undefined },
      false,
    ).builds.entries()) {
      progress(name)
      const cluster = await startCluster({ shards: SHARDS, launcher, directory: `${directory}/${index}` })
      try {
        const figures = await measureStarved(cluster, plan)
        table.add(name, ...figures.map(String), await medianGapMs(cluster, kills))
      } finally {
        await cluster.kill()
      }
    }
    table.print(`beside ${plan.busy} busy processes`)
    return []
  },
})

async function measureStarved(
  cluster: QuorateCluster,
  { busy, stallMs, minutes }: Starvation,
): Promise<number[]> {
  const clients = await Promise.all(Array.from({ length: CLIENTS }, () => connect(cluster.endpoints)))
  await load(clients, performance.now() + WARMUP_MS)
  const termsBefore = await termsOf(cluster)
  const spinners = Array.from({ length: busy }, () => new BenchChild('busy'))
  await Promise.all(spinners.map((spinner) => spinner.request({ do: 'spin' })))
  const endsAt = performance.now() + minutes * 60_000
  const stalls =
    stallMs === 0 ? [] : cluster.machines.map((machine) => keepStalling(machine, stallMs, endsAt))
  const [{ operations, failed, longestMs }] = await Promise.all([load(clients, endsAt), ...stalls])
  await Promise.all([
    ...spinners.map((spinner) => spinner.kill()),
    ...clients.map((client) => client.close()),
  ])
  return [(await termsOf(cluster)) - termsBefore, operations, failed, Math.round(longestMs)]
}

async function load(clients: readonly Cache[], endsAt: number): Promise<Tally> {
  const tally = { operations: 0, failed: 0, longestMs: 0 }
  const work = async (client: Cache): Promise<void> => {
    while (performance.now() < endsAt) {
      const key = keyName(Math.floor(Math.random() * KEYS))
      const startedAt = performance.now()
      const operation = Math.random() < WRITE_FRACTION ? client.set(key, 1) : client.get(key)
      await operation.catch(() => (tally.failed += 1))
      tally.operations += 1
      tally.longestMs = Math.max(tally.longestMs, performance.now() - startedAt)
      await sleep(PAUSE_MS)
    }
  }
  await Promise.all(clients.map(work))
  return tally
}

/** Imitates a CPU quota, without keeping a core busy. */
async function keepStalling(machine: Machine, stallMsMax: number, endsAt: number): Promise<void> {
  while (performance.now() < endsAt) {
    machine.signal('SIGSTOP')
    await sleep(Math.random() * stallMsMax)
    machine.signal('SIGCONT')
    await sleep(Math.random() * RUN_MS_MAX)
  }
}

/** Returns the sum of all groups' terms. Older builds have no count of elections, so failed elections and transfers count too. */
async function termsOf(cluster: QuorateCluster): Promise<number> {
  const statuses = await cluster.waitFor(
    'every node answers',
    READY_TIMEOUT_MS,
    (all) => all.length === cluster.machines.length,
  )
  return Math.max(...statuses.map(({ shards }) => shards.reduce((sum, { term }) => sum + term, 0)))
}

async function medianGapMs(cluster: QuorateCluster, kills: number): Promise<string> {
  const gapsMs: number[] = []
  for (let kill = 0; kill < kills; kill++) gapsMs.push(...(await killBusiestLeader(cluster)).gapsMs)
  return kills === 0 ? '-' : String(percentile(gapsMs, 0.5))
}
