// The nodes of one build of Quorate, for all benchmarks. They have default settings, unless a plan says otherwise.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync, readFileSync, rmSync } from 'node:fs'
import path from 'node:path'
import { type Cache, connect } from '@quorate/client'
import { dataDirectoryOf, type Flags, type Machine, QuorateCluster, waitFor } from '@quorate/harness'
import type { NodeStatus } from '@quorate/node'
import type { LeaderPolicy } from '@quorate/protocol'
import { openQuorate, type QuorateDestination } from '../load/cache-client.ts'
import { sum } from '../measurement.ts'
import { type Build, thisBuild } from '../quorate/build.ts'
import { shardsLed, spreadLeaders } from '../quorate/cluster.ts'
import type { Access, BenchCredentials } from '../quorate/credentials.ts'
import { type CacheCounters, type CacheSystem, killAndDelete, MIB, newFolder, prepared } from './system.ts'

/** Long enough to bootstrap a thousand shards on a busy machine. */
export const READY_TIMEOUT_MS = 180_000
/** The longest timeout that the client accepts. */
const REQUEST_TIMEOUT_MS = 60_000
/** The smallest size limit that a node accepts for each shard. */
export const SHARD_BYTES_MIN: number = 12 * MIB
export const DEFAULT_SHARDS = 8
/** `quorate dev`, the container image and the systemd unit set this variable too. */
export const LIMITED_ARENAS: Readonly<Record<string, string>> = { MALLOC_ARENA_MAX: '2' }
const STATUS_TIMEOUT_MS = 5_000
const QUERY_TIMEOUT_MS = 30_000

/** The settings that may change from one start of the nodes to the next. */
export interface StartOptions {
  readonly flags?: Flags
  readonly nodeArguments?: readonly string[]
  /** Labels each node as if it had a machine of its own. */
  readonly hasOwnHosts?: boolean
}

type ClusterOptions = Parameters<typeof QuorateCluster.open>[0]

interface Plan extends Pick<ClusterOptions, 'directory' | 'shards' | 'launcher' | 'environment' | 'delays'> {
  /** Default: this build. A `launcher` replaces the launcher of the build. */
  readonly build?: Build
  /** Default: 3. */
  readonly nodes?: number
  readonly flags?: Flags
  readonly credentials?: BenchCredentials | undefined
  readonly statusTimeoutMs?: number
  /** The optional ports on which each node listens. `machine.address` knows them by these names. */
  readonly ports?: readonly ('redis' | 'redis-cluster' | 'http')[]
  /** Loads probe.ts into each node. With `counts`, it also counts calls and allocations, which makes the node several times slower. */
  readonly probe?: 'samples' | 'counts'
}

interface CachePlan extends Omit<Plan, 'shards' | 'flags'> {
  /** The size limit of the cache; 0 is no limit. */
  readonly maxBytes: number
  /** Default: as many as `quorate serve` would create. */
  readonly shards?: number
}

/** Resolves when every shard is available. */
export async function startCluster(plan: Plan): Promise<QuorateSystem> {
  const system = await QuorateSystem.create(plan)
  return prepared(system, () => system.startNodes())
}

export class QuorateSystem extends QuorateCluster implements CacheSystem {
  readonly build: Build
  /** The connection options of the measured clients. */
  access: Access = {}
  readonly #plan: Plan
  /** The elections of the processes that `restartInTurn` has ended, because a node's counters start with its process. */
  #earlierElections = 0

  private constructor(machines: readonly Machine[], plan: Plan & ClusterOptions & { build: Build }) {
    super(machines, plan)
    this.build = plan.build
    this.#plan = plan
  }

  /** Creates the machines in a new folder of `directory`, without starting them. */
  static async create(given: Plan): Promise<QuorateSystem> {
    const { build = thisBuild(), launcher = build.launcher, nodes = 3, credentials } = given
    const observer = { ...credentials?.admin, timeout: given.statusTimeoutMs ?? STATUS_TIMEOUT_MS }
    const directory = newFolder(given.directory, 'quorate')
    const plan = { ...given, build, launcher, nodes, observer, directory }
    const { machines } = await QuorateCluster.open({
      ...plan,
      extraPorts: ['probe', 'redis', 'redis-cluster', 'http'],
    })
    return new QuorateSystem(machines, plan)
  }

  /** Like `create`, with the settings of a cache in production. `counters` and `restartInTurn` need the port `http`. */
  static createCache({ maxBytes, ...plan }: CachePlan): Promise<QuorateSystem> {
    const fitting = maxBytes === 0 ? DEFAULT_SHARDS : Math.floor(maxBytes / SHARD_BYTES_MIN)
    return QuorateSystem.create({
      shards: Math.min(DEFAULT_SHARDS, fitting),
      ports: ['http', 'redis'],
      ...plan,
      environment: { ...LIMITED_ARENAS, ...plan.environment },
      statusTimeoutMs: QUERY_TIMEOUT_MS,
      flags: { 'max-bytes': maxBytes },
    })
  }

  get version(): string {
    const text = readFileSync(path.join(this.build.directory, 'package.json'), 'utf8')
    return (JSON.parse(text) as { version: string }).version
  }

  get destination(): QuorateDestination {
    return { to: 'quorate', endpoints: this.endpoints, module: this.build.client, access: this.access }
  }

  get redisAddress(): string {
    return this.machine('n1').address('redis').listen
  }

  startNodes({ flags, nodeArguments = [], hasOwnHosts = false }: StartOptions = {}): Promise<void> {
    const { credentials, ports = [], probe } = this.#plan
    for (const machine of this.machines) {
      const preload = new URL(
        `../quorate/probe.ts?listen=${machine.address('probe').listen}`,
        import.meta.url,
      )
      if (probe === 'counts') preload.search += '&count'
      const own = Object.fromEntries(ports.map((port) => [port, machine.address(port).listen]))
      if (hasOwnHosts) own['labels'] = `host=${machine.name}`
      this.install(machine, {
        nodeArguments: probe === undefined ? nodeArguments : ['--import', preload.href, ...nodeArguments],
        flags: { ...credentials?.provisionNode(machine), ...own, ...this.#plan.flags, ...flags },
      })
    }
    return this.start(READY_TIMEOUT_MS)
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
    for (const machine of this.machines) replaceFolder(this.#copyOf(machine), dataDirectoryOf(machine))
    return () => {
      for (const machine of this.machines) replaceFolder(dataDirectoryOf(machine), this.#copyOf(machine))
    }
  }

  /** Runs `work` with a client of this checkout that has the rights of an operator. */
  async asOperator<Result>(work: (cache: Cache) => Promise<Result>): Promise<Result> {
    const options = { ...this.#plan.credentials?.admin, timeout: REQUEST_TIMEOUT_MS }
    const cache = await connect(this.endpoints, options)
    try {
      return await work(cache)
    } finally {
      await cache.close()
    }
  }

  setLeaders(leaders: LeaderPolicy): Promise<void> {
    return this.asOperator(async (cache) => {
      await cache.admin.apply({ leaders })
      if (leaders === 'even') await spreadLeaders(this, cache)
    })
  }

  /** Returns the number of shards that each node leads. */
  async leaders(): Promise<number[]> {
    return (await shardsLed(this)).map(({ length }) => length)
  }

  /** Returns a key that another shard serves than `key`. */
  async keyOfOtherShard(key: string): Promise<string> {
    const shards: (number | null)[] = []
    const cache = await openQuorate(this.destination, {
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

  /** Resolves when no node has changes that wait for a checkpoint. It needs the port `http`. */
  async checkpointed(): Promise<void> {
    const isClean = async (): Promise<true | null> => {
      const metrics = (await Promise.all(this.machines.map(metricsOf))).join('\n')
      const overlays = samplesOf('quorate_overlay_bytes', metrics)
      return overlays.length === this.machines.length && sum(overlays) === 0 ? true : null
    }
    if ((await waitFor(isClean, READY_TIMEOUT_MS)) === null) throw new Error('the nodes take no checkpoint')
  }

  override async kill(): Promise<void> {
    await killAndDelete({ machines: this.machines, kill: () => super.kill() })
    for (const machine of this.machines) rmSync(this.#copyOf(machine), { recursive: true, force: true })
  }

  #copyOf({ name }: Machine): string {
    return path.join(this.#plan.directory, `${name}-copy`)
  }

  async #statuses(): Promise<NodeStatus[]> {
    const statuses = await this.statuses()
    if (statuses.length === 0) throw new Error(`no node answers:\n${this.machine('n1').logTail()}`)
    return statuses
  }
}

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

const electionsIn = (metrics: string): number => sum(samplesOf('quorate_shard_elections_total', metrics))

function replaceFolder(target: string, source: string): void {
  rmSync(target, { recursive: true, force: true })
  cpSync(source, target, { recursive: true })
  // Otherwise the kernel would write the copy during the next measurement, which counts all writes to the disk.
  execFileSync('sync', ['--file-system', target])
}
