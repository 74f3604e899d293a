// Views of LevelDB for which it keeps no old versions of rows (docs/internals/storage.md, "One version of each row").
import type { RawRow } from './row-engine.ts'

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

/** The part of ClassicLevel 3 in use here. */
export interface IterableDatabase {
  snapshot(): LevelSnapshot
  iterator(options: IteratorOptions & { snapshot: LevelSnapshot }): LevelIterator
}

/**
 * Returns an iterator over the rows as they are now, whatever is written later. LevelDB looks at a snapshot only while it makes the
 * iterator, which then holds all files and buffers that it reads. ClassicLevel would keep the snapshot for as long as the iterator, and
 * LevelDB would go on writing old versions of rows into new tables.
 */
export function frozenIterator(database: IterableDatabase, options: IteratorOptions): LevelIterator {
  const snapshot = database.snapshot()
  // The iterator counts itself in before each read, which a closed snapshot refuses.
  snapshot.ref = () => {}
  snapshot.unref = () => {}
  try {
    return database.iterator({ ...options, snapshot })
  } finally {
    // Nothing is counted, so this releases the snapshot before it returns.
    void snapshot.close()
  }
}
