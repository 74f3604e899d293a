// Point-in-time iterators that do not make LevelDB retain old row versions (docs/internals/storage.md, "One version of each row").
//
// LevelDB 1.20, which ClassicLevel 3 contains, can return an old value. If two tables of one level share a row, it may move the newer
// version down alone, and the older one then hides it. Tables keep old versions only for open LevelDB snapshots.
import type { RawRow } from '../rows/engine.ts'

export interface LevelSnapshot {
  ref(): void
  unref(): void
  close(): Promise<void>
}

export interface LevelIterator {
  nextv(size: number): Promise<RawRow[]>
  seek(key: Uint8Array): void
  close(): Promise<void>
}

interface IteratorOptions {
  readonly gte: Uint8Array
  readonly lt: Uint8Array
  readonly highWaterMarkBytes?: number
  readonly fillCache: boolean
}

/** The subset of the ClassicLevel 3 API that this module uses. */
export interface IterableDatabase {
  snapshot(): LevelSnapshot
  iterator(options: IteratorOptions & { snapshot: LevelSnapshot }): LevelIterator
}

/**
 * Returns an iterator over the current rows that is unaffected by later writes.
 *
 * By default, ClassicLevel holds a snapshot until the iterator closes, which makes LevelDB copy old row versions into new tables. This
 * function releases the snapshot immediately. That is safe because the iterator itself pins the files and buffers that it reads.
 */
export function frozenIterator(database: IterableDatabase, options: IteratorOptions): LevelIterator {
  const snapshot = database.snapshot()
  // Disable reference counting. The iterator calls `ref` before each read, which would throw once the snapshot is closed.
  snapshot.ref = () => {}
  snapshot.unref = () => {}
  try {
    return database.iterator({ ...options, snapshot })
  } finally {
    // With no references outstanding, `close` releases the snapshot synchronously.
    void snapshot.close()
  }
}
