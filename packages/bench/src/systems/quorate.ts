// Quorate as a system under measurement: the nodes and the client of one build.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { connect } from '@quorate/client'
import type { Machine, QuorateCluster } from '@quorate/harness'
import type { BenchOptions } from '../arguments.ts'
import { KEY_BYTES } from '../load/keys.ts'
import { LoadProcess } from '../load/load-process.ts'
import type { LoadTask } from '../measurement.ts'
import { PROFILE_ENDING } from '../profile/recorder.ts'
import { thisBuild } from '../quorate/build.ts'
import { askProbe, sampleAll, shardsLed, startCluster } from '../quorate/cluster.ts'
import { Secured } from '../quorate/secured.ts'
import { busyBetween, nothingWritten, readLedger, writtenBetween } from '../quorate/server-figures.ts'
import type { Loaded, System } from '../system.ts'

/** The longest deadline that the client takes. */
export const ANSWER_MS_MAX = 60_000

type QuorateName = 'quorate' | 'quorate-even' | 'quorate-tls' | 'baseline'

export class QuorateSystem implements System {
  readonly name: QuorateName
  readonly version: string
  readonly cluster: QuorateCluster
  readonly #client: LoadProcess
  /** The directory for a CPU profile of every process over the measured time. */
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
    const secured = name === 'quorate-tls' ? new Secured(directory) : undefined
    const cluster = await startCluster({
      directory,
      shards: baseline?.shards ?? options.shards,
      launcher: build.launcher,
      secured,
    })
    const { endpoints } = cluster
    if (name === 'quorate-even') await spreadLeaders(endpoints)
    const access = (await secured?.admitClient(endpoints)) ?? {}
    const client = await LoadProcess.start(
      { to: 'quorate', endpoints, module: build.client, access },
      options,
    )
    // A profiler costs CPU time, so two builds that are compared both have it.
    const profiles = name === 'quorate' || name === 'baseline' ? options.profile : undefined
    return new QuorateSystem(name, `of ${build.directory}`, cluster, client, profiles)
  }

  get machines(): readonly Machine[] {
    return this.cluster.machines
  }

  async load(task: LoadTask): Promise<Loaded> {
    const { cluster } = this
    const profiled = this.machines.flatMap((machine) => {
      const file = this.#profileOf(task, machine.name)
      return file === null ? [] : [{ machine, file }]
    })
    const before = await readLedger(cluster)
    await this.#client.warm(task)
    for (const { machine } of profiled) await askProbe(machine, 'beginProfile')
    const begun = await sampleAll(cluster)
    const { result, cpu, loopUtilization } = await this.#client.measure(task, this.#profileOf(task, 'client'))
    const ended = await sampleAll(cluster)
    for (const { machine, file } of profiled)
      writeFileSync(file, JSON.stringify(await askProbe(machine, 'endProfile')))
    const operations = await this.#client.drain()
    const after = await readLedger(cluster)
    const userBytes = operations * (KEY_BYTES + task.valueBytes)
    return {
      result,
      operations,
      leaders: (await shardsLed(cluster)).map(({ length }) => length),
      shards: cluster.shards,
      servers: {
        ...busyBetween(begun, ended),
        clientCpuUs: (cpu * 1_000_000) / result.perSecond,
        clientLoopUtilization: loopUtilization,
        ...(task.kind === 'write' ? writtenBetween(before, after, operations, userBytes) : nothingWritten),
      },
    }
  }

  async stop(): Promise<void> {
    await this.#client.close()
    await this.cluster.kill()
  }

  /** Returns the file for the profile of one process; null if none is wanted. */
  #profileOf({ kind, outstanding, run }: LoadTask, process: string): string | null {
    if (this.#profiles === undefined || run === 0) return null
    const whose = this.name === 'baseline' ? `baseline-${process}` : process
    return path.join(this.#profiles, `${kind}-${outstanding}-${run}-${whose}${PROFILE_ENDING}`)
  }
}

async function spreadLeaders(endpoints: readonly string[]): Promise<void> {
  const cache = await connect(endpoints, { timeout: ANSWER_MS_MAX })
  await cache.admin.apply({ leaders: 'even' })
  await cache.close()
}
