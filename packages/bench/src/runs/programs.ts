// Measures scripts, collections and BullMQ on a three-node cluster, alternating with a single Redis server that syncs each write.
import path from 'node:path'
import {
  checkRun,
  count,
  JobLoad,
  mainLeaderOf,
  type NamedRun,
  outputOf,
  percentile,
  printLine,
  startServers,
  startWithRedisPorts,
  text,
  waitFor,
} from '@quorate/harness'
import { redisPackages, syncedRedis } from '../systems/redis.ts'
import { advisory, atLeast, formatStats, reportOnly, type Stat } from './stat.ts'

const LIMITER = `local hits = redis.call('INCR', KEYS[1])
if hits == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
return {hits, redis.call('PTTL', KEYS[1])}`
const TIMEOUT_MS = 300_000

interface Server {
  readonly port: string
  /** The database for collections. */
  readonly database: number
}

interface Load {
  /** The target throughput, as a fraction of Redis's throughput. */
  readonly target: number
  /** Resolves with the operations per second. */
  readonly run: (server: Server, requests: number) => Promise<number>
}

async function redisBenchmark(
  { port, database }: Server,
  requests: number,
  ...command: string[]
): Promise<number> {
  const flags = [
    '-h',
    '127.0.0.1',
    '-p',
    port,
    '--dbnum',
    database,
    '-c',
    50,
    '-r',
    100_000,
    '-n',
    requests,
    '--csv',
  ]
  const output = await outputOf('redis-benchmark', [...flags.map(String), ...command], {
    timeout: TIMEOUT_MS,
  })
  return Number(/","([\d.]+)"/.exec(output)?.[1])
}

const limiter = (key: string): Load => ({
  target: 0.2,
  run: async ({ port }, requests) => {
    const sha = await outputOf('redis-cli', ['-h', '127.0.0.1', '-p', port, 'SCRIPT', 'LOAD', LIMITER])
    return redisBenchmark({ port, database: 0 }, requests, 'EVALSHA', sha.trim(), '1', key, '60000')
  },
})

const command = (target: number, ...words: string[]): Load => ({
  target,
  run: (server, requests) => redisBenchmark(server, requests, ...words),
})

/** Adds and processes jobs at the same time, with 50 in flight each. */
async function bullmq({ port, database }: Server, requests: number): Promise<number> {
  const jobs = Math.ceil(requests / 5)
  const load = new JobLoad({ host: '127.0.0.1', port: Number(port), db: database })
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
  'limiter-many': limiter('visitor:__rand_int__'),
  'limiter-one': limiter('visitor'),
  hset: command(0.2, 'HSET', 'hash', 'field:__rand_int__', '__rand_int__'),
  lpush: command(0.2, 'LPUSH', 'list', 'element:__rand_int__'),
  zadd: command(0.1, 'ZADD', 'zset', '__rand_int__', 'member:__rand_int__'),
  bullmq: { target: 0.35, run: bullmq },
}

const median = (values: readonly number[]): number => percentile(values, 0.5)
const portIn = (address = ''): string => address.slice(address.lastIndexOf(':') + 1)

export const programBenchmark: NamedRun = checkRun({
  name: 'programs',
  about: 'measure scripts, collections and BullMQ as a fraction of one Redis that syncs each write',
  flags: {
    only: text('comma-separated loads', Object.keys(loads).join()),
    requests: count('commands in each round; BullMQ runs a fifth as many jobs', 20_000),
    rounds: count('rounds after the warm-up; the median is reported', 3),
  },
  packages: redisPackages,
  check: async ({ only, requests, rounds }, directory) => {
    const cluster = await startWithRedisPorts({ nodes: 3, shards: 8, directory })
    const redis = await startServers(syncedRedis, 1, path.join(directory, 'redis'))
    const stats: Stat[] = []
    const leader = async (): Promise<Server> => ({
      port: portIn((await mainLeaderOf(cluster)).address('redis').listen),
      database: 16,
    })
    try {
      await cluster.waitFor('the leaders have gathered', TIMEOUT_MS, (all) =>
        all.some(({ shards }) => shards.every(({ group, role }) => group === 0 || role === 'leader')),
      )
      for (const [name, { target, run }] of Object.entries(loads)) {
        if (!only.split(',').includes(name)) continue
        const pairs: { ours: number; theirs: number }[] = []
        // The first two rounds only warm up the compiler.
        for (let round = -2; round < rounds; round += 1) {
          const ours = await run(await leader(), requests)
          const theirs = await run({ port: portIn(redis.endpoints[0]), database: 1 }, requests)
          if (round >= 0) pairs.push({ ours, theirs })
        }
        stats.push(
          reportOnly(`${name}: Quorate`, median(pairs.map(({ ours }) => ours)), '/s'),
          reportOnly(`${name}: Redis`, median(pairs.map(({ theirs }) => theirs)), '/s'),
          advisory(
            atLeast(`${name}: fraction`, median(pairs.map(({ ours, theirs }) => ours / theirs)), target, ''),
          ),
        )
      }
    } finally {
      await Promise.all([cluster.stop(), redis.kill()])
    }
    printLine(formatStats('50 in flight', stats))
    return []
  },
})
