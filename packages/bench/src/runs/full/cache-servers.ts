// The interface through which the runs of a large cache load and observe Quorate and Valkey alike.
import { anonymousBytes, type Machine, progress } from '@quorate/harness'
import { allocatedBytes, becomeIdle } from '../../host.ts'
import type { CacheClient } from '../../load/cache-client.ts'

export const MIB: number = 2 ** 20
/** After this time a measurement begins although the servers are still busy, for example with compactions. */
const IDLE_TIMEOUT_MS = 120_000

export interface CacheCounters {
  /** The entries that the cache holds now. The other fields are totals since the servers started. */
  readonly entries: number
  readonly evictions: number
  /** Requests that were refused for overload or lack of memory, even if a retry succeeded. */
  readonly refusals: number
  /** The sum of the terms of all Raft groups. */
  readonly terms: number
  /** The terms that were won without a transfer of leadership; NaN for nodes up to 0.4.0, which do not count them. */
  readonly elections: number
}

export interface CacheServers {
  readonly machines: readonly Machine[]
  /** The address of a port that speaks the Redis protocol. */
  readonly redisAddress: string
  connect(): Promise<CacheClient>
  /** Returns the number of entries. This is cheaper than `counters`. */
  entries(): Promise<number>
  counters(): Promise<CacheCounters>
  /** Kills the servers, and deletes their data. */
  end(): Promise<void>
}

export const pidsOf = ({ machines }: CacheServers): number[] => machines.flatMap(({ pid }) => pid ?? [])

/** Returns the memory of the largest server, without the pages of files. */
export const memoryBytes = (servers: CacheServers): number => Math.max(...pidsOf(servers).map(anonymousBytes))

/** Returns the disk usage of the largest server. */
export const diskBytes = ({ machines }: CacheServers): number =>
  Math.max(...machines.map(({ disk }) => allocatedBytes(disk.directory)))

/** Waits for the background work that an earlier step has left, so that the next measurement does not pay for it. */
export async function settle(servers: CacheServers): Promise<void> {
  if (!(await becomeIdle(pidsOf(servers), IDLE_TIMEOUT_MS)))
    progress(`the servers are still busy after ${IDLE_TIMEOUT_MS / 1_000} s without load`)
}

/** Runs `work` with a new client, and closes the client afterwards. */
export async function withClient<Result>(
  servers: CacheServers,
  work: (client: CacheClient) => Promise<Result>,
): Promise<Result> {
  const client = await servers.connect()
  try {
    return await work(client)
  } finally {
    await client.close()
  }
}
