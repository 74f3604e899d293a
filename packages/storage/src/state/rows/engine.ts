// The interface between the state store's logic (checked-state-store.ts) and the storage engine, which is LevelDB or an in-memory
// simulation.

export type RawRow = readonly [key: Uint8Array, value: Uint8Array]

/** An ordered key-value map with atomic, synced batches. The state store verifies all data that the engine returns. */
export interface RowEngine {
  /** Returns the values in the order of `keys`. Rejects with `UnreadableRowError` on corruption. Any other error is fatal for the store. */
  getMany(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]>
  newBatch(): RowBatch
  /** Opens a point-in-time view of the rows from `from` (inclusive) to `to` (exclusive). */
  openView(from: Uint8Array, to: Uint8Array): RowView
  /**
   * Verifies the engine's files against its own checksums, one file at a time. Returns a description of the damage, or null if all files
   * are intact.
   */
  verifyFiles(): Promise<string | null>
  /**
   * Returns the approximate disk usage of the rows from `from` (inclusive) to `to` (exclusive), including deleted rows that have not been
   * compacted away.
   */
  fileBytes(from: Uint8Array, to: Uint8Array): Promise<number>
  /**
   * Compacts the files in this key range to drop deleted rows. Stops early and returns false if a view stays open, because the view would
   * keep the old files on disk.
   */
  mergeFiles(from: Uint8Array, to: Uint8Array): Promise<boolean>
  /** See `StateStore.resizeWriteBuffer`. */
  resizeWriteBuffer(bytes: number): void
  /** Yields to the event loop for one turn. */
  endOfTurn(): Promise<void>
  close(): Promise<void>
}

/** `put` and `del` copy their arguments, so the caller may reuse that memory. */
export interface RowBatch {
  put(key: Uint8Array, value: Uint8Array): void
  del(key: Uint8Array): void
  /**
   * Writes all operations atomically, after earlier batches have finished. When the promise resolves, the operations and the names of any
   * new files are durable. Any failure is fatal for the store.
   */
  write(): Promise<void>
  /** Drops the batch without writing it. */
  discard(): Promise<void>
}

export interface RowView {
  /** Returns up to `rowsMax` more rows, or an empty array at the end. Rejects with the same errors as `getMany`. */
  next(rowsMax: number): Promise<readonly RawRow[]>
  /** Moves to the first key that is greater than or equal to `key`. */
  seek(key: Uint8Array): void
  close(): Promise<void>
}

/** Thrown when the engine itself detects corrupt data. */
export class UnreadableRowError extends Error {
  override readonly name = 'UnreadableRowError'
}
