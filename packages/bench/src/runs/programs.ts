// Measures scripts, collections and BullMQ on a three-node cluster, alternating with a single Redis server that syncs each write.
import {
  checkRun,
  count,
  connectionsWith,
  delayFlags,
  delaysOf,
  JobLoad,
  mainLeaderOf,
  type NamedRun,
  outputOf,
  percentile,
  printLine,
  type QuorateCluster,
  text,
  waitFor,
} from '@quorate/harness'
import { runRedisBenchmark } from '../load/redis-benchmark.ts'
import { startCluster } from '../systems/quorate.ts'
import { redisPackages, RedisSystem, syncFlags } from '../systems/redis.ts'
import { besideFlag, selectSubjects } from './full/subjects.ts'
import { choose } from './list-flags.ts'
import { advisory, atLeast, formatStats, reportOnly, type Stat } from './stat.ts'

const LIMITER = `local hits = redis.call('INCR', KEYS[1])
if hits == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
return {hits, redis.call('PTTL', KEYS[1])}`
const TIMEOUT_MS = 300_000

interface Server {
  readonly port: string
}

interface Load {
  /** The target throughput, as a fraction of Redis's throughput. */
  readonly target: number
  /** Resolves with the operations per second. */
  readonly run: (server: Server, requests: number) => Promise<number>
}

async function redisBenchmark({ port }: Server, n: number, ...words: string[]): Promise<number> {
  return (await runRedisBenchmark(`127.0.0.1:${port}`, { c: 50, r: 100_000, n }, words)).perSecond
}

const limiter = (key: string): Load => ({
  target: 0.2,
  run: async ({ port }, requests) => {
    const sha = await outputOf('redis-cli', ['-h', '127.0.0.1', '-p', port, 'SCRIPT', 'LOAD', LIMITER])
    return redisBenchmark({ port }, requests, 'EVALSHA', sha.trim(), '1', key, '60000')
  },
})

const command = (target: number, ...words: string[]): Load => ({
  target,
  run: (server, requests) => redisBenchmark(server, requests, ...words),
})

/** Adds and processes jobs at the same time, with 50 in flight each. */
async function bullmq({ port }: Server, requests: number): Promise<number> {
  const jobs = Math.ceil(requests / 5)
  const load = new JobLoad(connectionsWith({ host: '127.0.0.1', port: Number(port), db: 0 }))
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  try {
    const start = performance.now()
    await load.add(jobs, () => signal.throwIfAborted())
    await waitFor(async () => (await load.isDrained()) || null, TIMEOUT_MS)
    return (1_000 * load.processed.size) / (performance.now() - start)
  } finally {
    await load.close()
  }
}

const loads: Readonly<Record<string, Load>> = {
  set: command(0.2, 'SET', 'key:__rand_int__', '__rand_int__'),
  'limiter-many': limiter('visitor:__rand_int__'),
  'limiter-one': limiter('visitor'),
  hset: command(0.2, 'HSET', 'hash', 'field:__rand_int__', '__rand_int__'),
  lpush: command(0.2, 'LPUSH', 'list', 'element:__rand_int__'),
  zadd: command(0.1, 'ZADD', 'zset', '__rand_int__', 'member:__rand_int__'),
  bullmq: { target: 0.35, run: bullmq },
}

const median = (values: readonly number[]): number => percentile(values, 0.5)
const portIn = (address: string): string => address.slice(address.lastIndexOf(':') + 1)

export const programBenchmark: NamedRun = checkRun({
  name: 'programs',
  about: 'measure scripts, collections and BullMQ as a fraction of one Redis that syncs each write',
  flags: {
    only: text('comma-separated loads', Object.keys(loads).join()),
    beside: besideFlag,
    requests: count('commands in each round; BullMQ runs a fifth as many jobs', 20_000),
    rounds: count('rounds after the warm-up; the median is reported', 3),
    ...delayFlags,
  },
  packages: redisPackages,
  check: async (values, directory) => {
    const { only, beside, requests, rounds } = values
    const delays = delaysOf(values)
    const chosen = choose('--only', only, Object.keys(loads))
    const { builds } = selectSubjects({ beside, only: undefined }, false)
    const clusters: QuorateCluster[] = []
    const redis = await RedisSystem.start('redis', directory, { flags: syncFlags, delays })
    const stats: Stat[] = []
    try {
      for (const build of builds)
        clusters.push(await startCluster({ shards: 8, directory, build, delays, ports: ['redis'] }))
      for (const cluster of clusters)
        await cluster.waitFor('the leaders have gathered', TIMEOUT_MS, (all) =>
          all.some(({ shards }) => shards.every(({ group, role }) => group === 0 || role === 'leader')),
        )
      const servers = [
        async (): Promise<Server> => ({ port: portIn(redis.redisAddress) }),
        ...clusters.map((cluster) => () => leaderOf(cluster)),
      ]
      for (const [name, load] of Object.entries(loads))
        if (chosen.includes(name))
          stats.push(...statsOf(name, load, await ratesInTurns(load, servers, requests, rounds)))
    } finally {
      await Promise.all([...clusters.map((cluster) => cluster.stop()), redis.kill()])
    }
    printLine(formatStats('50 in flight', stats))
    return []
  },
})

async function leaderOf(cluster: QuorateCluster): Promise<Server> {
  return { port: portIn((await mainLeaderOf(cluster)).address('redis').listen) }
}

/** Resolves with the rates of each server. Every second round reverses the order of the servers. */
async function ratesInTurns(
  { run }: Load,
  servers: readonly (() => Promise<Server>)[],
  requests: number,
  rounds: number,
): Promise<number[][]> {
  const turns = servers.map((find) => ({ find, rates: [] as number[] }))
  // The first two rounds only warm up the compiler.
  for (let round = -2; round < rounds; round += 1)
    for (const { find, rates } of round % 2 === 0 ? turns : turns.toReversed()) {
      const rate = await run(await find(), requests)
      if (round >= 0) rates.push(rate)
    }
  return turns.map(({ rates }) => rates)
}

function statsOf(
  name: string,
  { target }: Load,
  [redis = [], ours = [], other]: readonly number[][],
): Stat[] {
  const ratioTo = (theirs: readonly number[]): number =>
    median(ours.map((rate, round) => rate / (theirs[round] ?? Number.NaN)))
  const stats = [
    reportOnly(`${name}: Quorate`, median(ours), '/s'),
    reportOnly(`${name}: Redis`, median(redis), '/s'),
    advisory(atLeast(`${name}: fraction`, ratioTo(redis), target, '')),
  ]
  if (other === undefined) return stats
  return [
    ...stats,
    reportOnly(`${name}: other build`, median(other), '/s'),
    reportOnly(`${name}: this build divided by the other`, ratioTo(other), ''),
  ]
}
