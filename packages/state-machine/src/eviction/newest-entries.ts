// Collects the entries with the highest versions while a shard loads. They take the place of the small queue that a restart has lost.
import { SmallQueue, type QueuedKey } from './small-queue.ts'

/** Sorting twice as many takes a few milliseconds. */
const COLLECTED_MAX = 8_192
/** 4 MiB of keys. */
const COLLECTED_BYTES_MAX = 4_194_304

export class NewestEntries {
  #entries: QueuedKey[] = []
  /** Entries below this version are known not to be among the newest. */
  #versionMin = 0
  #keyBytes = 0

  add(key: Uint8Array, hash: number, version: number, entryBytes: number, isKept = false): void {
    if (version < this.#versionMin) return
    const count = this.#entries.push({ key: new Uint8Array(key), hash, version, entryBytes, isKept })
    this.#keyBytes += key.length
    if (count < 2 * COLLECTED_MAX && this.#keyBytes < 2 * COLLECTED_BYTES_MAX) return
    this.#entries = this.#sorted().slice(count >> 1)
    this.#keyBytes = this.#entries.reduce((sum, one) => sum + one.key.length, 0)
    this.#versionMin = this.#entries[0]?.version ?? 0
  }

  /** Returns a queue of the collected entries below this version. */
  queueBelow(versionEnd: number): SmallQueue {
    const queue = new SmallQueue()
    for (const { key, hash, version, entryBytes, isKept } of this.#sorted())
      if (version < versionEnd) queue.push(key, 0, key.length, hash, version, entryBytes, isKept)
    return queue
  }

  #sorted(): QueuedKey[] {
    return this.#entries.toSorted((left, right) => left.version - right.version)
  }
}
