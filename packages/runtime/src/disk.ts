/**
 * The file operations that the log needs. Writes reach the page cache synchronously, except for preallocation with `writeZeros`. Only
 * `datasync` (and `syncDirectory` for file names) makes them durable. Callers never retry a failed write or sync: the node halts instead
 * (docs/correctness.md, rule 11). On failure, every method throws or rejects with `DiskError`.
 */
export interface Disk {
  /** Creates a new file and opens it for reading and writing. Fails if the file exists. The name is durable only after `syncDirectory`. */
  create(path: string): DiskFile
  /** Opens an existing file for reading and writing. */
  open(path: string): DiskFile
  exists(path: string): boolean
  /** Returns the sorted names (not paths) in a directory. Throws `ENOENT` if the directory is missing. */
  list(directory: string): string[]
  /** Creates a directory and its parents. Succeeds if the directory already exists. */
  makeDirectory(directory: string): void
  /** Leaves only the owner access to a file or directory, if it exists and this process may. Never throws. A simulated disk omits this method. */
  makePrivate?(path: string): void
  /**
   * Atomically replaces `to`. The rename is durable after `syncDirectory` of the parent. The call may block while other writers use the
   * file system.
   */
  rename(from: string, to: string): void
  /** Like `rename`, but does not block this thread. */
  replace(from: string, to: string): Promise<void>
  unlink(path: string): void
  /** Like `unlink`, but does not block this thread while the file system frees the file's blocks. */
  remove?(path: string): Promise<void>
  syncDirectory(directory: string): Promise<void>
  /** Bytes that an unprivileged process may still write on the file system of `directory`. */
  freeBytes(directory: string): number
  /** The total size of the file system that contains `directory`. */
  totalBytes(directory: string): number
  /**
   * Yields everything below `directory` with the space that it occupies, as `du` counts it. It opens no file and does not block this thread.
   * A simulated disk omits this method.
   */
  walk?(directory: string): AsyncIterable<FileUsage>
  /** Takes an exclusive lock for the lifetime of this process, or throws `DiskError` with code `LOCKED`. */
  lock(path: string): DiskLock
}

/** A disk that can also write and read files without blocking this thread. */
export interface AsyncDisk extends Disk {
  /** Creates a file with this content, and syncs it. Fails if the file exists. The name is durable only after `syncDirectory`. */
  writeNewFile(path: string, bytes: Uint8Array): Promise<void>
  /** A file that cannot be opened fails either this call or its reads. */
  openForReading(path: string): Promise<ReadableFile>
  remove(path: string): Promise<void>
}

export interface ReadableFile {
  /** Fills the buffers in order, like `preadv`. Resolves with the number of bytes read, which is smaller only at the end of the file. */
  read(buffers: readonly Uint8Array[], position: number): Promise<number>
  /** No read may be in flight. */
  close(): Promise<void>
}

export interface FileUsage {
  /** The path below the walk's directory, one name for each level. */
  readonly names: readonly string[]
  readonly bytes: number
}

export interface DiskLock {
  release(): void
}

export interface DiskFile {
  size(): number
  /** Writes every byte of `buffers` at `position`, looping over short writes. The data is in the page cache afterwards. */
  write(buffers: readonly Uint8Array[], position: number): void
  /**
   * Writes `length` zeros at `position` without blocking this thread, because the operating system throttles writers to about the speed of
   * the disk. If an implementation omits this method, the caller writes the zeros with `write`.
   */
  writeZeros?(position: number, length: number): Promise<void>
  /**
   * Reads exactly `length` bytes, or fewer at the end of the file. If `memory` is given and large enough, the result is a view of it.
   * Reusing a buffer speeds up large scans, in which allocation would take longer than the reads.
   */
  read(position: number, length: number, memory?: Uint8Array): Uint8Array
  /** `fdatasync`: when it resolves, everything written to this file before the call is durable. */
  datasync(): Promise<void>
  close(): void
}

/** A failed disk operation. `code` is the system error code (`ENOSPC`, `EIO`, `ENOENT`, ...) or `LOCKED`. */
export class DiskError extends Error {
  override readonly name = 'DiskError'
  readonly code: string
  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}
