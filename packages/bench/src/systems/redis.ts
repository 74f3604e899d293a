// A Redis or Valkey server.
import {
  type Flags,
  type Machine,
  missingPackages,
  outputOf,
  progress,
  redis,
  type Server,
  type Servers,
  singleRedis,
  startServers,
  type SteadyDelays,
} from '@quorate/harness'
import { Redis } from 'ioredis'
import type { CacheDestination } from '../load/cache-client.ts'
import { redisBenchmarkPackages } from '../load/redis-benchmark.ts'
import { type CacheCounters, type CacheSystem, killAndDelete, newFolder } from './system.ts'

export const redisPackages: Readonly<Record<string, string>> = {
  ...redis.packages,
  ...redisBenchmarkPackages,
}

/** The flags with which a server syncs each write before it replies. This is the least with which acknowledged writes survive a crash. */
export const syncFlags: Flags = { appendonly: 'yes', appendfsync: 'always' }
export const lruFlags: Flags = { 'maxmemory-policy': 'allkeys-lru' }

interface RedisPlan {
  /** Without flags, a server persists nothing and has no memory limit. */
  readonly flags?: Flags
  readonly environment?: Readonly<Record<string, string>>
  readonly delays?: SteadyDelays
}

/** Returns whether Valkey is installed, and warns if it is not. Debian 12 has no Valkey package, so the benchmark never installs it. */
export function hasValkey(): boolean {
  const needs = [{ name: 'valkey', packages: { 'valkey-server': 'valkey-server' } }]
  const isFound = missingPackages(needs).length === 0
  if (!isFound) progress('no comparison with Valkey: valkey-server is not on the PATH')
  return isFound
}

export class RedisSystem implements CacheSystem {
  readonly version: string
  readonly machines: readonly Machine[]
  readonly redisAddress: string
  readonly destination: CacheDestination
  readonly #servers: Servers
  readonly #admin: Redis

  private constructor(servers: Servers, version: string) {
    this.version = version
    this.machines = servers.machines
    this.redisAddress = servers.endpoints[0] ?? ''
    this.destination = { to: 'redis', address: this.redisAddress }
    this.#servers = servers
    this.#admin = new Redis(`redis://${this.redisAddress}`, { lazyConnect: true })
  }

  static async start(
    product: 'redis' | 'valkey',
    directory: string,
    { flags, environment = {}, delays }: RedisPlan = {},
  ): Promise<RedisSystem> {
    const program = `${product}-server`
    const version = /v=(\S+)/.exec(await outputOf(program, ['--version']))?.[1] ?? 'of unknown version'
    const { ports, command } = singleRedis(flags)
    const server: Server = { ports, command: (...place) => ({ ...command(...place), program, environment }) }
    const servers = await startServers(server, 1, newFolder(directory, product), delays)
    return new RedisSystem(servers, version)
  }

  /** Stands for a server whose owner starts, delays and stops it. */
  static external(address: string): RedisSystem {
    return new RedisSystem(
      { machines: [], endpoints: [address], kill: () => Promise.resolve() },
      `at ${address}`,
    )
  }

  entries(): Promise<number> {
    return this.#admin.dbsize()
  }

  async counters(): Promise<CacheCounters> {
    const info = await this.#admin.info('everything')
    return {
      entries: await this.entries(),
      evictions: numberAfter('evicted_keys:', info),
      refusals: numberAfter('errorstat_OOM:count=', info),
      terms: 0,
      elections: 0,
    }
  }

  /** Returns the memory that counts towards `maxmemory`. */
  async countedBytes(): Promise<number> {
    const info = await this.#admin.info('memory')
    return numberAfter('used_memory:', info) - numberAfter('mem_not_counted_for_evict:', info)
  }

  async limitMemory(bytes: number): Promise<void> {
    await this.#admin.config('SET', 'maxmemory', Math.round(bytes))
  }

  kill(): Promise<void> {
    this.#admin.disconnect()
    return killAndDelete(this.#servers)
  }
}

/** Returns 0 for a missing field, because `INFO` lists an error only after it has occurred. */
const numberAfter = (field: string, info: string): number =>
  Number(new RegExp(`^${field}(\\d+)`, 'm').exec(info)?.[1] ?? 0)
