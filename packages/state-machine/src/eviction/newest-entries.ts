// Collects the entries with the highest versions while a shard loads. They take the place of the small queue that a restart has lost.
import { SmallQueue, type QueuedKey } from './small-queue.ts'

/** Sorting twice as many takes a few milliseconds. */
const KEPT_MAX = 8_192
/** 4 MiB of keys. */
const KEPT_BYTES_MAX = 4_194_304

export class NewestEntries {
  #entries: QueuedKey[] = []
  /** Entries below this version are known not to be among the newest. */
  #versionMin = 0
  #keyBytes = 0

  add(key: Uint8Array, hash: number, version: number, entryBytes: number): void {
    if (version < this.#versionMin) return
    const count = this.#entries.push({ key: new Uint8Array(key), hash, version, entryBytes })
    this.#keyBytes += key.length
    if (count < 2 * KEPT_MAX && this.#keyBytes < 2 * KEPT_BYTES_MAX) return
    this.#entries = this.#sorted().slice(count >> 1)
    this.#keyBytes = this.#entries.reduce((sum, kept) => sum + kept.key.length, 0)
    this.#versionMin = this.#entries[0]?.version ?? 0
  }

  /** Returns a queue of the collected entries below this version. */
  queueBelow(versionEnd: number): SmallQueue {
    const queue = new SmallQueue()
    for (const { key, hash, version, entryBytes } of this.#sorted())
      if (version < versionEnd) queue.push(key, 0, key.length, hash, version, entryBytes)
    return queue
  }

  #sorted(): QueuedKey[] {
    return this.#entries.toSorted((left, right) => left.version - right.version)
  }
}
