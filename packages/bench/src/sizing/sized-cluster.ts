// Runs the `--sizing` measurements on one cluster.
import { setTimeout as sleep } from 'node:timers/promises'
import { anonymousBytes } from '@quorate/harness'
import type { BenchOptions, Point } from '../arguments.ts'
import { allocatedBytes } from '../host.ts'
import { taskOf } from '../line-runner.ts'
import { LoadProcess } from '../load/load-process.ts'
import type { LoadKind } from '../measurement.ts'
import { sampleAll } from '../quorate/cluster.ts'
import type { QuorateSystem } from '../systems/quorate.ts'
import { coresDuring } from '../systems/system.ts'
import type { SizingMetric } from './metrics.ts'

const OUTSTANDING = 256
/** The sampling interval for memory and disk usage. Shorter peaks may be missed. */
const PEAK_POLL_MS = 200

type MetricValues<Names extends SizingMetric> = Readonly<Record<Names, number>>

interface CostPerOperation {
  /** CPU time in microseconds, with one element per node. */
  readonly cpuUs: readonly number[]
  readonly networkBytes: number
}

export class SizedCluster {
  readonly point: Point
  readonly cluster: QuorateSystem
  readonly #peak = { memoryPeakMB: 0, diskPeakMB: 0 }

  constructor(point: Point, cluster: QuorateSystem) {
    this.point = point
    this.cluster = cluster
  }

  /** Writes all keys as fast as the cluster accepts them, then overwrites and reads random keys. */
  async load(
    options: BenchOptions,
  ): Promise<MetricValues<'writeBytes' | 'readBytes' | `${'leader' | 'follower'}WriteUs` | 'leaderReadUs'>> {
    const watch = setInterval(() => this.space(), PEAK_POLL_MS)
    let client: LoadProcess | undefined
    try {
      client = await LoadProcess.start(this.cluster.destination)
      await client.fill(this.point)
      const write = await this.#operate(client, 'write', options)
      const read = await this.#operate(client, 'read', options)
      return {
        writeBytes: write.networkBytes,
        readBytes: read.networkBytes,
        leaderWriteUs: Math.max(...write.cpuUs),
        followerWriteUs: Math.min(...write.cpuUs),
        leaderReadUs: Math.max(...read.cpuUs),
      }
    } finally {
      clearInterval(watch)
      await client?.close()
    }
  }

  /** Measures the nodes' network and CPU usage while no client is connected. */
  async idle(ms: number): Promise<MetricValues<'idleBytesPerSecond' | 'idleCpuPercent'>> {
    await this.cluster.close()
    const [bytesBefore, startedAtMs] = [await this.#networkBytes(), performance.now()]
    const { cores } = await coresDuring(this.cluster, () => sleep(ms))
    const bytes = (await this.#networkBytes()) - bytesBefore
    const seconds = (performance.now() - startedAtMs) / 1_000
    return { idleBytesPerSecond: bytes / seconds, idleCpuPercent: 100 * Math.max(...cores) }
  }

  /** Returns the current memory and disk usage, and the peaks over all calls so far. */
  space(): MetricValues<'memoryMB' | 'diskMB' | 'memoryPeakMB' | 'diskPeakMB'> {
    const running = this.cluster.machines.filter((machine) => machine.running)
    const memoryMB = Math.max(...running.map(({ pid }) => anonymousBytes(pid))) / 1e6
    const diskMB = Math.max(...running.map(({ disk }) => allocatedBytes(disk.directory))) / 1e6
    this.#peak.memoryPeakMB = Math.max(this.#peak.memoryPeakMB, memoryMB)
    this.#peak.diskPeakMB = Math.max(this.#peak.diskPeakMB, diskMB)
    return { memoryMB, diskMB, ...this.#peak }
  }

  async #operate(client: LoadProcess, kind: LoadKind, options: BenchOptions): Promise<CostPerOperation> {
    const task = taskOf({ kind, outstanding: OUTSTANDING }, 1, { ...options, ...this.point })
    // Network bytes are read while idle, before and after the load, so that they match the operation count. CPU time is measured only after
    // the warm-up.
    const bytesBefore = await this.#networkBytes()
    const { cores, value, operations } = await client.observeLine(
      { ...task, lightClient: false },
      null,
      (measure) => coresDuring(this.cluster, () => measure(null)),
    )
    return {
      cpuUs: cores.map((fraction) => (fraction * 1e6) / value.result.perSecond),
      networkBytes: ((await this.#networkBytes()) - bytesBefore) / operations,
    }
  }

  async #networkBytes(): Promise<number> {
    return (await sampleAll(this.cluster)).reduce((sum, { networkBytes }) => sum + networkBytes, 0)
  }
}
