// Benchmarks a single Redis or Valkey server without replicas that syncs each write before replying. This is the minimal setup in which
// acknowledged writes survive a crash.
import {
  type Flags,
  missingPackages,
  outputOf,
  progress,
  redis,
  type Server,
  type Servers,
  singleRedis,
  startServers,
} from '@quorate/harness'
import type { BenchOptions } from '../arguments.ts'
import { usesRedisBenchmark } from '../lines.ts'
import { LoadProcess } from '../load/load-process.ts'
import { RedisBenchmark, redisBenchmarkPackages } from '../load/redis-benchmark.ts'
import type { LoadSpec, SystemName } from '../measurement.ts'
import type { System } from '../system.ts'

export const redisPackages: Readonly<Record<string, string>> = {
  ...redis.packages,
  ...redisBenchmarkPackages,
}

/** The flags with which a server syncs each write before it replies. */
export const syncFlags: Flags = { appendonly: 'yes', appendfsync: 'always' }

export const syncedRedis: Server = singleRedis(syncFlags)

/** Returns a server that runs Valkey with the flags of a Redis server. */
export const asValkey = ({ ports, command }: Server, environment: Record<string, string> = {}): Server => ({
  ports,
  command: (...place) => ({ ...command(...place), program: 'valkey-server', environment }),
})

/** Returns whether Valkey is installed, and warns if it is not. Debian 12 has no Valkey package, so the benchmark never installs it. */
export function hasValkey(): boolean {
  const needs = [{ name: 'valkey', packages: { 'valkey-server': 'valkey-server' } }]
  const isFound = missingPackages(needs).length === 0
  if (!isFound) progress('no comparison with Valkey: valkey-server is not on the PATH')
  return isFound
}

/**
 * Starts the server and picks its load generator by the system's name:
 * - `redis` and `valkey` use ioredis, with one promise per operation, unless the workload requires the `redis-benchmark` tool.
 * - `redis-benchmark` is a Redis server that gets all of its load from that tool.
 */
export async function startRedis(
  directory: string,
  options: BenchOptions,
  name: 'redis' | 'redis-benchmark' | 'valkey',
): Promise<System> {
  const program = name === 'valkey' ? 'valkey-server' : 'redis-server'
  const server = name === 'valkey' ? asValkey(syncedRedis) : syncedRedis
  const servers = await startServers(server, 1, directory, options.delays)
  return connectTo(servers, name, await redisVersion(program), options)
}

export const redisVersion = async (program: string): Promise<string> =>
  /v=(\S+)/.exec(await outputOf(program, ['--version']))?.[1] ?? 'of unknown version'

/** Connects to the server of `--external`, and overwrites the benchmark's keys there. Its owner starts, delays and stops it. */
export function startExternal(options: BenchOptions): Promise<System> {
  const { external = '' } = options
  const servers = { machines: [], endpoints: [external], kill: () => Promise.resolve() }
  return connectTo(servers, 'external', `at ${external}`, options)
}

async function connectTo(
  servers: Servers,
  name: SystemName,
  version: string,
  options: BenchOptions,
): Promise<System> {
  const address = servers.endpoints[0] ?? ''
  const client = await LoadProcess.start({ to: 'redis', address }, options)
  const benchmark = new RedisBenchmark()
  if (name === 'redis-benchmark' || options.loadSpecs.some(usesRedisBenchmark))
    await RedisBenchmark.fill(address, options)
  return {
    name,
    version,
    machines: servers.machines,
    load: async (given) => {
      const task = name === 'redis-benchmark' ? { ...given, ...asRedisBenchmark(given) } : given
      const loaded = await client.load(task, address, usesRedisBenchmark(task) ? benchmark : client)
      return { ...loaded, leaders: [1] }
    },
    stop: async () => {
      await client.close()
      await servers.kill()
    },
  }
}

/** Converts a workload to its `redis-benchmark` equivalent, with one connection per operation in flight. */
function asRedisBenchmark({ kind, outstanding }: LoadSpec): LoadSpec {
  return { kind: kind === 'write' ? 'redis-set' : 'redis-get', outstanding, clients: outstanding }
}
