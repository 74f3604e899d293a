// One Redis that syncs each write before it answers: the least that keeps acknowledged writes when the process dies. It has no copies.
import { outputOf, redis, singleRedis, startServers } from '@quorate/harness'
import type { BenchOptions } from '../arguments.ts'
import { LoadProcess } from '../load/load-process.ts'
import type { LoadResult, Work } from '../measurement.ts'
import type { System } from '../system.ts'

export const redisPackages: Readonly<Record<string, string>> = {
  ...redis.packages,
  'redis-tools': 'redis-benchmark',
}

const syncedRedis = singleRedis({ appendonly: 'yes', appendfsync: 'always' })
/** The requests of each connection in the short run that finds the rate. */
const FIRST_REQUESTS = 200

/** Loaded through ioredis, one promise per operation, as Node programs use it. */
export async function startRedis(directory: string, options: BenchOptions): Promise<System> {
  const servers = await startServers(syncedRedis, 1, directory)
  const client = await LoadProcess.start({ to: 'redis', address: servers.endpoints[0] ?? '' }, options)
  return {
    name: 'redis',
    version: await redisVersion(),
    machines: servers.machines,
    load: async (task) => ({ ...(await client.load(task)), leaders: [1] }),
    stop: async () => {
      await client.close()
      await servers.kill()
    },
  }
}

/** Loaded by its own benchmark, with a connection for each operation in flight. */
export async function startRedisBenchmark(directory: string, options: BenchOptions): Promise<System> {
  const servers = await startServers(syncedRedis, 1, directory)
  const { port } = new URL(`redis://${servers.endpoints[0]}`)
  const run = async ({ kind, outstanding }: Work, requests: number): Promise<LoadResult> => {
    const test = kind === 'write' ? 'set' : 'get'
    const flags = { p: port, t: test, c: outstanding, n: requests, d: options.valueBytes, r: options.keys }
    const given = Object.entries(flags).flatMap(([name, value]) => [`-${name}`, String(value)])
    return readTable(await outputOf('redis-benchmark', [...given, '--csv']))
  }
  await run({ kind: 'write', outstanding: 1 }, 1)
  /** The last rate of each load. The program takes a number of requests and no time: the rate says how many fit. */
  const rates = new Map<string, number>()
  return {
    name: 'redis-benchmark',
    version: await redisVersion(),
    machines: servers.machines,
    load: async (task) => {
      const name = `${task.kind}-${task.outstanding}`
      const first = rates.has(name) ? 0 : task.outstanding * FIRST_REQUESTS
      const rate = rates.get(name) ?? (await run(task, first)).perSecond
      const requests = Math.ceil((rate * task.measuredMs) / 1_000)
      const result = await run(task, requests)
      rates.set(name, result.perSecond)
      return { result, operations: first + requests, leaders: [1] }
    },
    stop: () => servers.kill(),
  }
}

async function redisVersion(): Promise<string> {
  return /v=(\S+)/.exec(await outputOf('redis-server', ['--version']))?.[1] ?? 'of unknown version'
}

/** Reads what `redis-benchmark --csv` prints: a line of names, and one of figures. Throws for a table without these columns. */
function readTable(text: string): LoadResult {
  const [names = [], figures = []] = text
    .trim()
    .split('\n')
    .map((line) => line.split(',').map((cell) => cell.trim().replaceAll('"', '')))
  const figure = (name: string): number => {
    const value = Number(figures[names.indexOf(name)] ?? Number.NaN)
    if (Number.isNaN(value)) throw new Error(`redis-benchmark prints no ${name}:\n${text}`)
    return value
  }
  return {
    perSecond: Math.round(figure('rps')),
    p50Ms: figure('p50_latency_ms'),
    p99Ms: figure('p99_latency_ms'),
    maxMs: figure('max_latency_ms'),
    failed: 0,
  }
}
