/**
 * Measures the cost of a thousand watchers of one prefix (docs/guide/watch.md), compared with a second cluster that has no watchers.
 *
 * In production, watchers run on their own machines. In this run they would use more CPU than the node that serves them, so most of them
 * are in one child process, `crowd`, which is paused with SIGSTOP during a round. The node sends as usual and the kernel buffers the
 * frames. After the round, `crowd` must have received every change. Ten probe watchers in the harness process, spread evenly over the join
 * order, measure the delivery delay.
 */
import path from 'node:path'
import {
  amount,
  checkRun,
  count,
  HarnessUsageError,
  type NamedRun,
  percentile,
  printLine,
  text,
  toggle,
} from '@quorate/harness'
import { BenchChild } from '../../bench-child.ts'
import { pairedRatio } from './paired-ratio.ts'
import {
  atLeast,
  type Stat,
  formatStats,
  missedTargets,
  reportOnly,
  advisory,
  formatQuantity,
} from '../stat.ts'
import { WatcherPool, type WatcherCommand } from './watcher-pool.ts'
import { WatchBenchCluster } from './cluster.ts'

const PROBES = 10
const OTHER_SHARD_RATIO_MIN = 0.95
/** A long warm-up is needed, because a new cluster's throughput doubles during its first ten seconds of load. */
const WARM_SECONDS = 15

interface RunOptions {
  readonly watchers: number
  readonly rounds: number
  readonly pairs: number
  readonly seconds: number
  readonly writers: number
}

interface WatchFixture {
  readonly watched: WatchBenchCluster
  readonly plain: WatchBenchCluster
  readonly crowd: BenchChild<WatcherCommand, number[]>
  readonly probes: WatcherPool
}

export const watchBenchmark: NamedRun = checkRun({
  name: 'watch',
  about: 'measure many watchers of one prefix: CPU per event, delivery delay, and impact on another shard',
  flags: {
    watchers: count('clients that watch, each over its own connection', 1_000, PROBES),
    rates: text('comma-separated rates to measure, in changes per second', '10,50'),
    rounds: count('rounds in which the delays are measured', 5),
    // Many pairs are needed: on two shared cores, rounds of identical clusters differ by 25%, and five pairs gave ratios from 0.7 to 1.3.
    pairs: count('pairs of rounds in which the other shard is written, with watchers and without', 100, 2),
    seconds: amount('how long a round lasts', 1.5),
    writers: count('writes in flight to the other shard', 16),
    apart: toggle('let a different node lead the other shard'),
  },
  check: async ({ rates: listed, apart, ...sizes }, directory) => {
    const rates = listed.split(',').map(Number)
    if (!rates.every((rate) => rate > 0))
      throw new HarnessUsageError(`--rates must be positive numbers, got "${listed}"`)
    const fixture: WatchFixture = {
      watched: await WatchBenchCluster.start(path.join(directory, 'watched'), apart),
      plain: await WatchBenchCluster.start(path.join(directory, 'plain'), apart),
      crowd: new BenchChild('watchers'),
      probes: new WatcherPool(),
    }
    const misses: string[] = []
    try {
      await join(fixture, sizes.watchers)
      for (const site of [fixture.watched, fixture.plain])
        await site.writeOtherShard(sizes.writers, WARM_SECONDS)
      for (const rate of rates) {
        const stats = [
          ...(await measureDelivery(fixture, rate, sizes)),
          ...(await measureOtherShard(fixture, rate, sizes)),
        ]
        printLine(`${formatStats(`${sizes.watchers} watchers, ${rate} changes a second`, stats)}\n`)
        misses.push(...missedTargets(stats).map((miss) => `at ${rate} changes a second, ${miss}`))
      }
    } finally {
      await Promise.all([fixture.crowd.kill(), fixture.probes.close()])
      await Promise.all([fixture.watched.end(), fixture.plain.end()])
    }
    return misses
  },
})

async function join({ watched, crowd, probes }: WatchFixture, watchers: number): Promise<void> {
  const { endpoints } = watched.cluster
  for (let probe = 0; probe < PROBES; probe += 1) {
    await crowd.request({ do: 'join', endpoints, clients: Math.ceil((watchers - probe) / PROBES) - 1 })
    await probes.execute({ do: 'join', endpoints, clients: 1 })
  }
}

/**
 * Writes watched keys for one round, and resolves once every watcher has received all changes. `beside` runs concurrently with the writes.
 */
async function round<Beside>(
  { watched, crowd, probes }: WatchFixture,
  { rate, seconds, isCrowdStopped }: { rate: number; seconds: number; isCrowdStopped: boolean },
  beside?: () => Promise<Beside>,
) {
  if (isCrowdStopped) crowd.signal('SIGSTOP')
  const [writeMs, result] = await Promise.all([watched.change(rate, seconds), beside?.()])
  const order = { do: 'collect', changes: writeMs.length } as const
  const probeDelays = await probes.execute(order)
  crowd.signal('SIGCONT')
  return { writeMs, result, probeDelays, crowdDelays: await crowd.request(order) }
}

async function measureDelivery(
  fixture: WatchFixture,
  rate: number,
  { rounds, seconds }: RunOptions,
): Promise<Stat[]> {
  const { watched, plain } = fixture
  const stopped = []
  for (let index = 0; index < rounds; index += 1)
    stopped.push(await round(fixture, { rate, seconds, isCrowdStopped: true }))

  // Measure CPU while the watchers' process (`crowd`) is not paused, because waking a reader adds to the sender's cost.
  const length = rounds * seconds
  const before = { watched: watched.cpuMs(), plain: plain.cpuMs() }
  const running = await round(fixture, { rate, seconds: length, isCrowdStopped: false }, () =>
    plain.change(rate, length),
  )
  const cpuMs = watched.cpuMs() - before.watched - (plain.cpuMs() - before.plain)
  const delays = [...running.probeDelays, ...running.crowdDelays]
  return [
    reportOnly('CPU of the leader for each delivered change', (1_000 * cpuMs) / delays.length, 'µs'),
    reportOnly('CPU of the leader for all watchers', cpuMs / (10 * length), '% of a core'),
    ...percentiles(
      'from the call of `set` to its answer',
      stopped.flatMap(({ writeMs }) => writeMs),
    ),
    ...percentiles(
      'from the call of `set` to the event',
      stopped.flatMap(({ probeDelays }) => probeDelays),
    ),
    ...percentiles('the same while all watchers run on this machine', delays),
  ]
}

const percentiles = (what: string, times: readonly number[]): Stat[] =>
  [50, 99].map((percent) => reportOnly(`${what}, p${percent}`, percentile(times, percent / 100), 'ms'))

async function measureOtherShard(
  fixture: WatchFixture,
  rate: number,
  { pairs, seconds, writers }: RunOptions,
): Promise<Stat[]> {
  const { watched, plain } = fixture
  const [beside, alone]: [number[], number[]] = [[], []]
  const sides = [
    async () => {
      const write = (): Promise<number> => watched.writeOtherShard(writers, seconds)
      beside.push((await round(fixture, { rate, seconds, isCrowdStopped: true }, write)).result ?? NaN)
    },
    async () => {
      fixture.crowd.signal('SIGSTOP')
      const [writes] = await Promise.all([
        plain.writeOtherShard(writers, seconds),
        plain.change(rate, seconds),
      ])
      fixture.crowd.signal('SIGCONT')
      alone.push(writes)
    },
  ]
  // The order alternates with each pair, so that any drift in the machine's speed affects both sides equally.
  for (let index = 0; index < pairs; index += 1)
    for (const side of index % 2 === 0 ? sides : sides.toReversed()) await side()
  const { mean, min, max } = pairedRatio(beside.map((writes, index) => [writes, alone[index] ?? NaN]))
  return [
    reportOnly('writes to another shard', percentile(beside, 0.5), '/s'),
    reportOnly('writes to another shard without watchers', percentile(alone, 0.5), '/s'),
    advisory(atLeast('rate with watchers relative to without', mean, OTHER_SHARD_RATIO_MIN, '')),
    {
      what: 'its 95 % confidence interval',
      seen: `${formatQuantity(min, '')} to ${formatQuantity(max, '')}`,
    },
  ]
}
