// Reports the node's disk for the status and the metrics. The data directory is measured in the background, because both are built
// synchronously and a large directory has thousands of files.
import { DiskError } from '@quorate/runtime'
import type { DirectoryUsage, StateStore, Storage } from '@quorate/storage'
import type { NodeStatus } from '../../status.ts'

export interface DiskMonitorDeps {
  readonly storage: Pick<Storage, 'freeBytes' | 'measureUsage'> & {
    readonly sizes: Pick<Storage['sizes'], 'lowBytes'>
    readonly store: Pick<StateStore, 'deadValueBytes'>
  }
  readonly replicas: { readonly storedBytes: number }
  now(): number
}

type UsedBytes = NonNullable<NonNullable<NodeStatus['disk']>['used']>

const PAUSE_MS_MIN = 5_000
/** A larger directory is measured less often, so that no node makes more than 100 system calls a second for it on average. */
const PAUSE_MS_PER_FILE = 10

export class DiskMonitor {
  readonly #deps: DiskMonitorDeps
  /** Null before the first measurement, and after a failed one. */
  #used: UsedBytes | null = null
  /** Infinite while a measurement runs, and for a disk that cannot be measured. */
  #dueAt = -Infinity

  constructor(deps: DiskMonitorDeps) {
    this.#deps = deps
  }

  tick(now: number): void {
    if (now < this.#dueAt) return
    this.#dueAt = Infinity
    const measuring = this.#deps.storage.measureUsage()
    if (measuring !== null) void this.#record(measuring)
  }

  /** Omits the disk if the file system cannot be queried, because the rest of the status matters most when a disk fails. */
  get status(): Pick<NodeStatus, 'disk'> {
    const { storage } = this.#deps
    try {
      const space = { freeBytes: storage.freeBytes(), reserveBytes: storage.sizes.lowBytes }
      return { disk: this.#used === null ? space : { ...space, used: this.#used } }
    } catch (error) {
      if (error instanceof DiskError) return {}
      throw error
    }
  }

  async #record(measuring: Promise<DirectoryUsage>): Promise<void> {
    // A failing disk is reported by the log's next write.
    const usage = await measuring.catch(() => null)
    this.#used = usage === null ? null : this.#split(usage)
    this.#dueAt = this.#deps.now() + Math.max(PAUSE_MS_MIN, (usage?.files ?? 0) * PAUSE_MS_PER_FILE)
  }

  #split({ logBytes, tableBytes, valueFileBytes, otherBytes }: DirectoryUsage): UsedBytes {
    const { storage, replicas } = this.#deps
    const { storedBytes } = replicas
    // The store misses the values that died since its last sample, but the live values cannot exceed the size of all entries.
    const liveBytes = Math.min(valueFileBytes - storage.store.deadValueBytes(), storedBytes)
    // A file system that compresses can make the files smaller than their dead values.
    const values = Math.max(0, Math.round(liveBytes))
    return { log: logBytes, tables: tableBytes, values, garbage: valueFileBytes - values, other: otherBytes }
  }
}
