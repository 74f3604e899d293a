// A system is the running servers of one product. The benchmarks load, observe and end every system through this file.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import path from 'node:path'
import { anonymousBytes, type Machine, progress } from '@quorate/harness'
import { allocatedBytes, becomeIdle, cpuMsOrNaN } from '../host.ts'
import { type CacheClient, type CacheDestination, connectClient } from '../load/cache-client.ts'
import { EtcdLoader } from '../load/etcd-loader.ts'
import { LoadProcess } from '../load/load-process.ts'
import type { Destination, Loader } from '../load/loader.ts'

export const MIB: number = 2 ** 20
/** After this time a measurement begins although the servers are still busy, for example with compactions. */
const IDLE_TIMEOUT_MS = 120_000

export interface System {
  readonly version: string
  readonly machines: readonly Machine[]
  readonly destination: Destination
  /** Kills the servers, and deletes their data. */
  kill(): Promise<void>
}

/** Quorate, Redis and Valkey are caches, unlike etcd and the ceiling. */
export interface CacheSystem extends System {
  readonly destination: CacheDestination
  /** The address of a port that speaks the Redis protocol. */
  readonly redisAddress: string
  /** Returns the number of entries. This is cheaper than `counters`. */
  entries(): Promise<number>
  counters(): Promise<CacheCounters>
}

export interface CacheCounters {
  /** The entries that the cache holds now. The other fields are totals since the servers started. */
  readonly entries: number
  readonly evictions: number
  /** Requests that were refused for overload or lack of memory, even if a retry succeeded. */
  readonly refusals: number
  /** The sum of the terms of all Raft groups. */
  readonly terms: number
  /** The terms that were won without a transfer of leadership. */
  readonly elections: number
}

/** Starts a load generator in another process. etcd's generator keeps its files in `directory`. */
export function startLoader({ destination }: System, directory: string): Promise<Loader> {
  return destination.to === 'etcd'
    ? EtcdLoader.build(destination.endpoints, directory)
    : LoadProcess.start(destination)
}

/** Runs `work` with a new client in this process, and closes the client afterwards. */
export async function withClient<Result>(
  { destination }: Pick<CacheSystem, 'destination'>,
  work: (client: CacheClient) => Promise<Result>,
): Promise<Result> {
  const client = await connectClient(destination)
  try {
    return await work(client)
  } finally {
    await client.close()
  }
}

/** Runs the steps that follow a start. If they fail, the caller never gets the system, so its servers are killed here. */
export async function prepared<Started extends System>(
  system: Started,
  prepare: () => Promise<unknown>,
): Promise<Started> {
  try {
    await prepare()
    return system
  } catch (error) {
    await system.kill()
    throw error
  }
}

/** Creates a folder for the machines of one system. */
export function newFolder(directory: string, product: string): string {
  mkdirSync(directory, { recursive: true })
  return mkdtempSync(path.join(directory, `${product}-`))
}

/** The logs stay, because they explain a failed run. */
export async function killAndDelete(servers: Pick<System, 'machines' | 'kill'>): Promise<void> {
  await servers.kill()
  for (const { disk } of servers.machines)
    rmSync(disk.directory, { recursive: true, force: true, maxRetries: 3 })
}

export const pidsOf = ({ machines }: System): number[] => machines.flatMap(({ pids }) => pids)

/** Returns the memory of the largest server, without the pages of files. */
export const memoryBytes = (system: System): number => Math.max(...pidsOf(system).map(anonymousBytes))

/** Returns the disk usage of the largest server. */
export const diskBytes = ({ machines }: System): number =>
  Math.max(...machines.map(({ disk }) => allocatedBytes(disk.directory)))

/** Returns each server's CPU usage during `work`, as a fraction of a core. It is read from the OS, because a query would add to it. */
export async function coresDuring<Value>(
  { machines }: System,
  work: () => Promise<Value>,
): Promise<{ cores: number[]; value: Value }> {
  const cpuMs = (): number[] => machines.map(({ pid }) => cpuMsOrNaN(pid))
  const [before, startedAtMs] = [cpuMs(), performance.now()]
  const value = await work()
  const elapsedMs = performance.now() - startedAtMs
  return { cores: cpuMs().map((ms, at) => (ms - (before[at] ?? Number.NaN)) / elapsedMs), value }
}

/** Waits for the background work that an earlier step has left, so that the next measurement does not pay for it. */
export async function settle(system: System): Promise<void> {
  if (!(await becomeIdle(pidsOf(system), IDLE_TIMEOUT_MS)))
    progress(`the servers are still busy after ${IDLE_TIMEOUT_MS / 1_000} s without load`)
}
