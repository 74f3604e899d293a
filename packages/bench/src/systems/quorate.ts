// Benchmarks Quorate, using the nodes and the client of one build.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { connect } from '@quorate/client'
import { type Machine, type QuorateCluster, runQuorate } from '@quorate/harness'
import type { BenchOptions } from '../arguments.ts'
import { lineName, usesRedisBenchmark, usesRedisProtocol } from '../lines.ts'
import { KEY_BYTES } from '../load/keys.ts'
import { LoadProcess } from '../load/load-process.ts'
import { RedisBenchmark } from '../load/redis-benchmark.ts'
import type { LoadKind, LoadTask } from '../measurement.ts'
import { PROFILE_EXTENSION } from '../profile/recorder.ts'
import { thisBuild } from '../quorate/build.ts'
import { queryProbe, sampleAll, shardsLed, spreadLeaders, startCluster } from '../quorate/cluster.ts'
import { BenchCredentials } from '../quorate/credentials.ts'
import {
  utilizationBetween,
  emptyWriteStats,
  readWriteCounters,
  writeStatsBetween,
} from '../quorate/server-stats.ts'
import type { SystemLoadResult, System } from '../system.ts'

/** The longest timeout that the client accepts. */
export const REQUEST_TIMEOUT_MS = 60_000

/** The key size in bytes of each write-only workload. `redis-benchmark` generates keys like `key:000000000001`. */
const writtenKeyBytes: Partial<Record<LoadKind, number>> = {
  write: KEY_BYTES,
  'redis-pipeline': KEY_BYTES,
  'redis-set': 16,
}

type QuorateName = 'quorate' | 'quorate-even' | 'quorate-tls' | 'baseline'

export class QuorateSystem implements System {
  readonly name: QuorateName
  readonly version: string
  readonly cluster: QuorateCluster
  readonly #client: LoadProcess
  readonly #redisBenchmark = new RedisBenchmark()
  /** The directory for CPU profiles, which are recorded for every process during the measured interval. */
  readonly #profiles: string | undefined

  private constructor(
    name: QuorateName,
    version: string,
    cluster: QuorateCluster,
    client: LoadProcess,
    profiles: string | undefined,
  ) {
    this.name = name
    this.version = version
    this.cluster = cluster
    this.#client = client
    this.#profiles = profiles
  }

  /** Starts a cluster and writes all keys. */
  static async start(
    directory: string,
    options: BenchOptions,
    name: QuorateName = 'quorate',
  ): Promise<QuorateSystem> {
    const baseline = name === 'baseline' ? options.against : undefined
    const build = baseline?.build ?? thisBuild()
    const credentials =
      name === 'quorate-tls' ? new BenchCredentials(path.join(directory, 'certs')) : undefined
    const cluster = await startCluster({
      directory,
      shards: baseline?.shards ?? options.shards,
      launcher: build.launcher,
      credentials,
      delays: options.delays,
      ports: options.loadSpecs.some(usesRedisProtocol) ? ['redis'] : [],
      probe: 'samples',
    })
    const { endpoints } = cluster
    if (name === 'quorate-even') await makeLeadersEven(cluster)
    if (options.standalone && options.loadSpecs.some(usesRedisProtocol))
      await runQuorate(['redis', '--standalone', 'on', '--yes'], endpoints, build.launcher)
    const access = (await credentials?.createClientAccess(endpoints)) ?? {}
    const client = await LoadProcess.start(
      { to: 'quorate', endpoints, module: build.client, access },
      options,
    )
    if (options.loadSpecs.some(usesRedisBenchmark))
      await RedisBenchmark.fill(await redisAddressOf(cluster), options)
    // Profiling costs CPU time, so profile both builds to keep the comparison fair.
    const profiles = name === 'quorate' || name === 'baseline' ? options.profile : undefined
    return new QuorateSystem(name, `of ${build.directory}`, cluster, client, profiles)
  }

  get machines(): readonly Machine[] {
    return this.cluster.machines
  }

  load(task: LoadTask): Promise<SystemLoadResult> {
    return this.#client.withLightClient(task, () => this.#load(task))
  }

  async stop(): Promise<void> {
    await this.#client.close()
    await this.cluster.kill()
  }

  async #load(task: LoadTask): Promise<Omit<SystemLoadResult, 'lightReads'>> {
    const { cluster } = this
    const steps = usesRedisBenchmark(task) ? this.#redisBenchmark : this.#client
    const profiled = this.machines.flatMap((machine) => {
      const file = this.#profileOf(task, machine.name)
      return file === null ? [] : [{ machine, file }]
    })
    const before = await readWriteCounters(cluster)
    await steps.warm(task, usesRedisProtocol(task) ? await redisAddressOf(cluster) : null)
    for (const { machine } of profiled) await queryProbe(machine, 'beginProfile')
    const started = await sampleAll(cluster)
    const { result, cpu, loopUtilization } = await steps.measure(task, this.#profileOf(task, 'client'))
    const ended = await sampleAll(cluster)
    for (const { machine, file } of profiled)
      writeFileSync(file, JSON.stringify(await queryProbe(machine, 'endProfile')))
    const operations = await steps.drain()
    const after = await readWriteCounters(cluster)
    const keyBytes = writtenKeyBytes[task.kind]
    return {
      result,
      operations,
      leaders: (await shardsLed(cluster)).map(({ length }) => length),
      shards: cluster.shards,
      servers: {
        ...utilizationBetween(started, ended),
        clientCpuUs: (cpu * 1_000_000) / result.perSecond,
        clientLoopUtilization: loopUtilization,
        ...(keyBytes === undefined
          ? emptyWriteStats
          : writeStatsBetween(before, after, operations, operations * (keyBytes + task.valueBytes))),
      },
    }
  }

  /** Returns the path of one process's CPU profile, or null if this run is not profiled. */
  #profileOf(task: LoadTask, process: string): string | null {
    if (this.#profiles === undefined || task.run === 0) return null
    const processLabel = this.name === 'baseline' ? `baseline-${process}` : process
    const alone = task.lightClient ? '' : '-alone'
    return path.join(
      this.#profiles,
      `${lineName(task)}-${task.run}-${processLabel}${alone}${PROFILE_EXTENSION}`,
    )
  }
}

/**
 * Returns the Redis address of the node that leads the most shards. A fixed node would be the leader in some runs and would forward
 * commands in others.
 */
async function redisAddressOf(cluster: QuorateCluster): Promise<string> {
  const led = (await shardsLed(cluster)).map(({ length }) => length)
  return cluster.machines[led.indexOf(Math.max(...led))]?.address('redis').listen ?? ''
}

async function makeLeadersEven(cluster: QuorateCluster): Promise<void> {
  const cache = await connect(cluster.endpoints, { timeout: REQUEST_TIMEOUT_MS })
  await cache.admin.apply({ leaders: 'even' })
  await spreadLeaders(cluster, cache)
  await cache.close()
}
