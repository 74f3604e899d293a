// Monitors the size of the replicas in a size-limited cluster, and the memory and disk usage of the nodes.
import { readdirSync, readFileSync, statSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { QuorateCluster } from '../store/quorate-cluster.ts'

const POLL_MS = 100
/** Disk usage is sampled less often, because measuring a directory means reading the size of every file. */
const SAMPLES_PER_DISK_SCAN = 50
const MIB = 1_048_576
const BLOCK_BYTES = 512

export interface PeakUsage {
  /** The highest sampled size of any replica, as a fraction of its limit. */
  readonly fillRatio: number
  readonly samples: number
  /** The longest time between two samples. */
  readonly gapMs: number
  /** The peak memory and disk usage of any node. */
  readonly residentMib: number
  readonly diskMib: number
}

export class UsageMonitor {
  readonly #cluster: QuorateCluster
  readonly #seen = { fillRatio: 0, samples: 0, gapMs: 0, residentMib: 0, diskMib: 0 }
  readonly #ended: Promise<void>
  #isRunning = true

  constructor(cluster: QuorateCluster) {
    this.#cluster = cluster
    this.#ended = this.#watch()
  }

  async stop(): Promise<PeakUsage> {
    this.#isRunning = false
    await this.#ended
    return this.#seen
  }

  async #watch(): Promise<void> {
    let sampledAtMs = performance.now()
    while (this.#isRunning) {
      const nextMs = performance.now() + POLL_MS
      for (const { shards } of await this.#cluster.statuses())
        for (const { bytes, bytesMax } of shards)
          if (bytesMax > 0) this.#seen.fillRatio = Math.max(this.#seen.fillRatio, bytes / bytesMax)
      this.#seen.gapMs = Math.max(this.#seen.gapMs, performance.now() - sampledAtMs)
      sampledAtMs = performance.now()
      this.#seen.samples += 1
      this.#measureProcesses()
      await sleep(Math.max(0, nextMs - performance.now()))
    }
  }

  #measureProcesses(): void {
    for (const { pid, disk } of this.#cluster.machines) {
      if (pid !== null) this.#seen.residentMib = Math.max(this.#seen.residentMib, residentMib(pid))
      if (this.#seen.samples % SAMPLES_PER_DISK_SCAN === 0)
        this.#seen.diskMib = Math.max(this.#seen.diskMib, diskMib(disk.directory))
    }
  }
}

/** Returns 0 for a process that has just ended. */
function residentMib(pid: number): number {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'latin1')
    return Math.round(Number(/^VmRSS:\s+(\d+)/m.exec(status)?.[1] ?? 0) / 1_024)
  } catch {
    return 0
  }
}

/** Returns the disk usage of the directory. Files that are deleted during the scan are ignored. */
function diskMib(directory: string): number {
  let bytes = 0
  for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' }))
    bytes += (statSync(path.join(directory, name), { throwIfNoEntry: false })?.blocks ?? 0) * BLOCK_BYTES
  return Math.round(bytes / MIB)
}
