// The nodes of one build, as the runs of a large cache start, restart and observe them.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as Client from '@quorate/client'
import { dataDirectoryOf, type Machine, type QuorateCluster, waitFor } from '@quorate/harness'
import type { NodeStatus } from '@quorate/node'
import { type CacheClient, quorateClient } from '../../load/cache-client.ts'
import type { Build } from '../../quorate/build.ts'
import { openCluster, READY_TIMEOUT_MS, startNodes, type StartOptions } from '../../quorate/cluster.ts'
import { type CacheCounters, type CacheServers, MIB } from './cache-servers.ts'

/** The smallest size limit that a node accepts for each shard. */
export const SHARD_BYTES_MIN: number = 12 * MIB
const DEFAULT_SHARDS = 8
const QUERY_TIMEOUT_MS = 30_000

interface NodesPlan {
  readonly build: Build
  readonly directory: string
  readonly nodes: number
  /** The size limit of the cache; 0 is no limit. */
  readonly maxBytes: number
  /** Default: as many as `quorate serve` would create. */
  readonly shards?: number
}

/** Returns options with which a node keeps all entries in memory, so that the writes of a fill need no look-ups on disk. */
export const fillingOptions = (maxBytes: number): StartOptions => ({ flags: { memory: 2 * maxBytes } })

/** A real cgroup needs rights that a benchmark may lack, so the run only reports the limit to the nodes, and compares their peak with it. */
export function containerOptions(limitBytes: number, directory: string): StartOptions {
  const preload = path.join(directory, 'container.cjs')
  writeFileSync(preload, `process.constrainedMemory = () => ${limitBytes}\n`)
  return { nodeArguments: ['--require', preload] }
}

export class QuorateNodes implements CacheServers {
  readonly #plan: NodesPlan
  readonly #cluster: QuorateCluster
  /** The elections of the processes that `restartInTurn` has ended, because a node's counters start with its process. */
  #earlierElections = 0

  private constructor(plan: NodesPlan, cluster: QuorateCluster) {
    this.#plan = plan
    this.#cluster = cluster
  }

  /** Creates the machines in a new folder of `directory`, without starting them. */
  static async open(given: NodesPlan): Promise<QuorateNodes> {
    const plan = { ...given, directory: mkdtempSync(path.join(given.directory, 'quorate-')) }
    const fitting = plan.maxBytes === 0 ? DEFAULT_SHARDS : Math.floor(plan.maxBytes / SHARD_BYTES_MIN)
    const cluster = await openCluster({
      nodes: plan.nodes,
      shards: plan.shards ?? Math.min(DEFAULT_SHARDS, fitting),
      directory: plan.directory,
      launcher: plan.build.launcher,
      // The container image and the systemd unit set this variable too.
      environment: { MALLOC_ARENA_MAX: '2' },
      statusTimeoutMs: QUERY_TIMEOUT_MS,
    })
    return new QuorateNodes(plan, cluster)
  }

  get machines(): readonly Machine[] {
    return this.#cluster.machines
  }

  get redisAddress(): string {
    return this.#cluster.machine('n1').address('redis').listen
  }

  start(options: StartOptions = {}): Promise<void> {
    const flags = { 'max-bytes': this.#plan.maxBytes, ...options.flags }
    return startNodes(this.#cluster, { ...options, flags, ports: ['http', 'redis'] })
  }

  stop(): Promise<void> {
    return this.#cluster.stop()
  }

  /** Restarts one node after the other, each when the one before it is ready again. */
  async restartInTurn(): Promise<void> {
    for (const machine of this.machines) {
      this.#earlierElections += electionsIn(await metricsOf(machine))
      await machine.stop()
      machine.start()
      const isReady = async (): Promise<true | null> =>
        (await query(machine, 'readyz').catch(() => null))?.ok === true ? true : null
      if ((await waitFor(isReady, READY_TIMEOUT_MS)) === null)
        throw new Error(`${machine.name} is not ready after its restart:\n${machine.logTail()}`)
    }
  }

  /** Copies the data of the stopped nodes. Returns a function that puts the copy back while the nodes are stopped again. */
  saveData(): () => void {
    const copyOf = ({ name }: Machine): string => path.join(this.#plan.directory, `${name}-copy`)
    for (const machine of this.machines) replaceFolder(copyOf(machine), dataDirectoryOf(machine))
    return () => {
      for (const machine of this.machines) replaceFolder(dataDirectoryOf(machine), copyOf(machine))
    }
  }

  /** Connects the client of the nodes' own build. */
  connect(): Promise<CacheClient> {
    return quorateClient(this.#plan.build.client, this.#cluster.endpoints)
  }

  /** Returns a key that another shard serves than `key`. */
  async keyOfOtherShard(key: string): Promise<string> {
    const { connect } = (await import(pathToFileURL(this.#plan.build.client).href)) as typeof Client
    const shards: (number | null)[] = []
    const cache = await connect(this.#cluster.endpoints, {
      timeout: QUERY_TIMEOUT_MS,
      observer: ({ group }) => shards.push(group),
    })
    const others = Array.from({ length: 64 }, (_, at) => `other-${at}`)
    for (const one of [key, ...others]) await cache.get(one)
    await cache.close()
    return others.find((_, at) => shards[at + 1] !== shards[0]) ?? assert.fail('the cluster has one shard')
  }

  /** Returns the number of entries on the node that has the most. */
  async entries(): Promise<number> {
    return highestTotal(await this.#statuses(), 'keys')
  }

  /** Returns figures of which every write to an entry changes at least one. */
  async contents(): Promise<{ keys: number; bytes: number; versions: number }> {
    const statuses = await this.#statuses()
    const shards = statuses.flatMap((status) => status.shards).filter(({ group }) => group > 0)
    // Followers may lag, so each shard is represented by the replica that has applied the most.
    const latest = new Map(
      shards.toSorted((a, b) => a.appliedIndex - b.appliedIndex).map((shard) => [shard.group, shard]),
    )
    const total = (figure: 'keys' | 'bytes' | 'lastVersion'): number =>
      sum(Array.from(latest.values(), (shard) => shard[figure]))
    return { keys: total('keys'), bytes: total('bytes'), versions: total('lastVersion') }
  }

  async counters(): Promise<CacheCounters> {
    const statuses = await this.#statuses()
    const metrics = (await Promise.all(this.machines.map(metricsOf))).join('\n')
    return {
      entries: highestTotal(statuses, 'keys'),
      evictions: highestTotal(statuses, 'evictions'),
      refusals: sum(samplesOf('quorate_overloaded_total', metrics)),
      elections: this.#earlierElections + electionsIn(metrics),
      terms: Math.max(...statuses.map(({ shards }) => sum(shards.map(({ term }) => term)))),
    }
  }

  async end(): Promise<void> {
    await this.#cluster.kill()
    // The logs stay, because they explain a failed run.
    for (const { name, disk } of this.machines)
      for (const folder of [disk.directory, path.join(this.#plan.directory, `${name}-copy`)])
        rmSync(folder, { recursive: true, force: true })
  }

  async #statuses(): Promise<NodeStatus[]> {
    const statuses = await this.#cluster.statuses()
    if (statuses.length === 0) throw new Error(`no node answers:\n${this.#cluster.machine('n1').logTail()}`)
    return statuses
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)

/** Adds up a figure over the shards of each node, and returns the highest sum. Group 0 is the meta group, not a shard. */
const highestTotal = (statuses: readonly NodeStatus[], figure: 'keys' | 'evictions'): number =>
  Math.max(...statuses.map(({ shards }) => sum(shards.map((shard) => (shard.group > 0 ? shard[figure] : 0)))))

const query = (machine: Machine, route: string): Promise<Response> =>
  fetch(`http://${machine.address('http').listen}/${route}`, {
    headers: { connection: 'close' },
    signal: AbortSignal.timeout(QUERY_TIMEOUT_MS),
  })

const metricsOf = async (machine: Machine): Promise<string> => (await query(machine, 'metrics')).text()

const samplesOf = (name: string, metrics: string): number[] =>
  Array.from(metrics.matchAll(new RegExp(`^${name}\\{.*\\} (\\S+)$`, 'gm')), ([, value]) => Number(value))

function electionsIn(metrics: string): number {
  const samples = samplesOf('quorate_shard_elections_total', metrics)
  return samples.length === 0 ? Number.NaN : sum(samples)
}

function replaceFolder(target: string, source: string): void {
  rmSync(target, { recursive: true, force: true })
  cpSync(source, target, { recursive: true })
  // Otherwise the kernel would write the copy during the next measurement, which counts all writes to the disk.
  execFileSync('sync', ['--file-system', target])
}
