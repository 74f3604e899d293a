// The clusters, apps and files of one column, and the data that the rows have written there.
import path from 'node:path'
import type { Machine } from '../../src/shared/lab/machine.ts'
import { makeWorkDirectory, removeWorkDirectory } from '../../src/real/processes/work-directory.ts'
import type { Flags } from '../../src/real/store/flags.ts'
import { QuorateCluster } from '../../src/real/store/quorate-cluster.ts'
import { REDIS_PORTS, redisPortFlags } from '../../src/real/store/redis-port-cluster.ts'
import { App, TIMEOUT_MS } from './app.ts'
import type { AppOf, Read, Row } from './row.ts'

export interface ClusterOptions {
  readonly shards?: number
  readonly flags?: Flags
  readonly launcher?: string
}

export class Scenario {
  readonly rows: readonly Row[]
  readonly #clusters: QuorateCluster[] = []
  readonly #apps: App[] = []
  readonly #written = new Map<Row, Promise<Read>>()
  #directory: string | undefined
  #clustersOpened = 0

  constructor(rows: readonly Row[]) {
    this.rows = rows
  }

  /** Returns a path in a directory that is deleted at the end. */
  file(name: string): string {
    this.#directory ??= makeWorkDirectory('features')
    return path.join(this.#directory, name)
  }

  /** Installs a cluster of one node with both Redis ports, without starting it. */
  async install({ shards = 2, flags, launcher }: ClusterOptions = {}): Promise<QuorateCluster> {
    this.#clustersOpened += 1
    const cluster = await QuorateCluster.open({
      nodes: 1,
      shards,
      launcher,
      directory: this.file(`cluster-${this.#clustersOpened}`),
      extraPorts: REDIS_PORTS,
      flags: (machine: Machine) => ({ ...redisPortFlags(machine), ...flags }),
    })
    this.#clusters.push(cluster)
    return cluster
  }

  /** Starts a cluster, and returns an app of it. */
  async start(options?: ClusterOptions): Promise<App> {
    const cluster = await this.install(options)
    await cluster.start(TIMEOUT_MS)
    return this.connect(cluster)
  }

  async connect(cluster: QuorateCluster, token?: string): Promise<App> {
    const app = await App.open(cluster, token)
    this.#apps.push(app)
    return app
  }

  /** Has the rows written. A write that fails does not reject here, so that it fails only its own cell. */
  async write(appOf: AppOf): Promise<void> {
    for (const row of this.rows) this.#written.set(row, row.write(appOf(row)))
    await Promise.allSettled(this.#written.values())
  }

  async read(row: Row, app: App): Promise<unknown> {
    const read = await this.#written.get(row)
    if (read === undefined) throw new Error(`the column has not written the row ${row.name}`)
    return read(app)
  }

  async close(): Promise<void> {
    await Promise.all(this.#apps.map((app) => app.close()))
    await Promise.all(this.#clusters.map((cluster) => cluster.kill()))
    if (this.#directory !== undefined) removeWorkDirectory(this.#directory)
  }
}
