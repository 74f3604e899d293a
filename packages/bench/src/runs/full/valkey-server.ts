// One Valkey server, as the runs of a large cache start and observe it.
import { mkdtempSync, rmSync } from 'node:fs'
import path from 'node:path'
import { type Flags, type Machine, singleRedis, startServers } from '@quorate/harness'
import { Redis } from 'ioredis'
import { type CacheClient, redisClient } from '../../load/cache-client.ts'
import { asValkey } from '../../systems/redis.ts'
import type { CacheCounters, CacheServers } from './cache-servers.ts'

type Started = Awaited<ReturnType<typeof startServers>>

export class ValkeyServer implements CacheServers {
  readonly machines: readonly Machine[]
  readonly redisAddress: string
  readonly #started: Started
  readonly #admin: Redis

  private constructor(started: Started) {
    this.#started = started
    this.machines = started.machines
    this.redisAddress = started.endpoints[0] ?? ''
    this.#admin = new Redis(`redis://${this.redisAddress}`)
  }

  /** Starts a server without a memory limit, in a new folder of `directory`. It persists nothing unless `flags` says so. */
  static async start(
    directory: string,
    flags: Flags = {},
    environment: Record<string, string> = {},
  ): Promise<ValkeyServer> {
    const server = asValkey(singleRedis({ 'maxmemory-policy': 'allkeys-lru', ...flags }), environment)
    return new ValkeyServer(await startServers(server, 1, mkdtempSync(path.join(directory, 'valkey-'))))
  }

  connect(): Promise<CacheClient> {
    return redisClient(this.redisAddress)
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

  async end(): Promise<void> {
    this.#admin.disconnect()
    await this.#started.kill()
    for (const { disk } of this.machines) rmSync(disk.directory, { recursive: true, force: true })
  }
}

/** Returns 0 for a missing field, because `INFO` lists an error only after it has occurred. */
const numberAfter = (field: string, info: string): number =>
  Number(new RegExp(`^${field}(\\d+)`, 'm').exec(info)?.[1] ?? 0)
