// An in-memory disk that survives simulated process crashes and can reproduce the faults of a real disk.
import { asError } from '../errors.ts'
import path from 'node:path'
import { type AsyncDisk, DiskError, type DiskFile, type ReadableFile } from '../disk.ts'
import type { Random } from '../random.ts'
import type { Timers } from '../timers.ts'
import { DirectoryTree } from './memory-directory.ts'
import { MemoryFile } from './memory-file.ts'
import { sharedZeros } from './sparse-bytes.ts'

export interface MemoryDiskOptions {
  /** With timers, a sync takes `syncLatencyMs`. Without timers, a sync completes in a later microtask. */
  readonly timers?: Timers
  /** Chooses sync latencies, and which unsynced writes survive a power loss. If omitted, no unsynced write survives. */
  readonly random?: Random
  /** The total size of all files beyond which a write fails with ENOSPC. Default: no limit. */
  readonly capacityBytes?: number
  /**
   * The total size of all files beyond which a write fails with EDQUOT. As on a real disk, `freeBytes` ignores the quota. Default: no
   * limit.
   */
  readonly quotaBytes?: number
  /** The duration of a sync, drawn uniformly from this range. Default: 0.2 to 2 ms. Requires `timers`. */
  readonly syncLatencyMs?: readonly [min: number, max: number]
}

export type DiskOperation = 'create' | 'write' | 'sync' | 'syncDirectory' | 'rename' | 'unlink'

/** Called before an operation takes effect. If the hook crashes the disk, the operation is not performed. */
export type BoundaryHook = (operation: DiskOperation, path: string) => void

export interface CrashOptions {
  /** If false, only the process dies. The page cache survives, although a later power loss may still discard it. */
  readonly powerLoss: boolean
}

/** An in-memory disk with methods for injecting faults. */
export interface MemoryDisk {
  /** The disk as the current process sees it. After `crash`, the previous object throws `CRASHED` and its pending syncs never complete. */
  readonly disk: AsyncDisk
  crash(options: CrashOptions): void
  onBoundary: BoundaryHook | null
  /** Called when a sync has made written bytes durable: once for each write, oldest first. */
  onDurable: ((path: string, bytes: Uint8Array) => void) | null
  syncLatencyMs: readonly [min: number, max: number]
  capacityBytes: number
  quotaBytes: number
  /** Makes the `nth` operation of this kind from now (1 is the next) fail once with `code`. */
  failNext(operation: DiskOperation, nth: number, code: string): void
  /** Makes the next write land `offset` bytes away from its intended position. */
  misdirectNextWrite(offset: number): void
  paths(): string[]
  sizeOf(file: string): number
  readFile(file: string): Uint8Array
  flipBits(file: string, position: number, mask: number): void
  truncate(file: string, size: number): void
  /** Deletes the file durably. */
  lose(file: string): void
  /**
   * Returns an unused disk with the same files and pending writes, to simulate an old copy of the data directory. To use the copy on
   * another machine, pass that machine's options.
   */
  copy(options?: MemoryDiskOptions): MemoryDisk
  readonly usedBytes: number
}

/** Creates an empty disk, whose behaviour is deterministic and depends only on `options`. */
export function createMemoryDisk(options: MemoryDiskOptions = {}): MemoryDisk {
  return new InMemoryDisk(options, new DirectoryTree())
}

interface PlannedFailure {
  readonly operation: DiskOperation
  countdown: number
  readonly code: string
}

class InMemoryDisk implements MemoryDisk {
  onBoundary: BoundaryHook | null = null
  onDurable: ((path: string, bytes: Uint8Array) => void) | null = null
  syncLatencyMs: readonly [min: number, max: number]
  capacityBytes: number
  quotaBytes: number
  disk: AsyncDisk
  readonly names: DirectoryTree
  readonly locks: Set<string> = new Set()
  readonly #options: MemoryDiskOptions
  #generation = 1
  #failures: PlannedFailure[] = []
  #misdirection = 0

  constructor(options: MemoryDiskOptions, names: DirectoryTree) {
    this.#options = options
    this.names = names
    this.syncLatencyMs = options.syncLatencyMs ?? [0.2, 2]
    this.capacityBytes = options.capacityBytes ?? Number.MAX_SAFE_INTEGER
    this.quotaBytes = options.quotaBytes ?? Number.MAX_SAFE_INTEGER
    this.disk = this.#newDisk()
  }

  crash({ powerLoss }: CrashOptions): void {
    this.#generation += 1
    this.locks.clear()
    this.disk = this.#newDisk()
    if (!powerLoss) return
    // Without a random source, no unsynced write survives.
    const draw = (): number => this.#options.random?.next() ?? 0
    for (const file of new Set(this.names.files())) file.losePower(draw)
    this.names.losePower(draw)
    for (const file of this.names.files()) file.losePower(draw)
  }

  failNext(operation: DiskOperation, nth: number, code: string): void {
    this.#failures.push({ operation, countdown: nth, code })
  }

  misdirectNextWrite(offset: number): void {
    this.#misdirection = offset
  }

  get usedBytes(): number {
    let used = 0
    for (const file of this.names.files()) used += file.size
    return used
  }

  paths(): string[] {
    return this.names.paths()
  }

  sizeOf(file: string): number {
    return this.find(file).size
  }

  readFile(file: string): Uint8Array {
    const found = this.find(file)
    return found.read(0, found.size)
  }

  flipBits(file: string, position: number, mask: number): void {
    this.find(file).flip(position, mask)
  }

  truncate(file: string, size: number): void {
    this.find(file).truncate(size)
  }

  lose(file: string): void {
    this.find(file)
    this.names.unlink(path.normalize(file))
    this.names.settle()
  }

  copy(options: MemoryDiskOptions = this.#options): MemoryDisk {
    const names = new DirectoryTree()
    for (const directory of this.names.directories) names.directories.add(directory)
    for (const file of this.names.paths()) names.link(file, this.find(file).copy())
    names.settle()
    return new InMemoryDisk(options, names)
  }

  find(file: string): MemoryFile {
    const found = this.names.get(path.normalize(file))
    if (found === undefined) throw new DiskError('ENOENT', `no such file: ${file}`)
    return found
  }

  /** Marks a point at which an operation may be interrupted by a crash or fail. Throws the injected failure that is due, if any. */
  boundary(operation: DiskOperation, file: string, assertAlive: () => void): void {
    assertAlive()
    this.onBoundary?.(operation, file)
    assertAlive()
    for (const failure of this.#failures) if (failure.operation === operation) failure.countdown -= 1
    const due = this.#failures.find((failure) => failure.countdown === 0)
    if (due === undefined) return
    this.#failures = this.#failures.filter((failure) => failure !== due)
    throw new DiskError(due.code, `${operation} ${file}: injected ${due.code}`)
  }

  /** Returns the offset by which the next write is misdirected, and resets it to 0. */
  takeMisdirection(): number {
    const offset = this.#misdirection
    this.#misdirection = 0
    return offset
  }

  /** Calls `finish` and resolves after the simulated sync latency. Never settles if `isAlive` returns false by then. */
  afterSyncLatency(isAlive: () => boolean, finish: () => void): Promise<void> {
    return new Promise((resolve, reject) => {
      const end = (): void => {
        if (!isAlive()) return
        try {
          finish()
          resolve()
        } catch (error) {
          reject(asError(error))
        }
      }
      const { timers, random } = this.#options
      const [min, max] = this.syncLatencyMs
      if (timers === undefined) queueMicrotask(end)
      else timers.after(min + (max - min) * (random?.next() ?? 0), end)
    })
  }

  rename(from: string, to: string, assertAlive: () => void): void {
    this.boundary('rename', from, assertAlive)
    this.names.rename(path.normalize(from), path.normalize(to), this.find(from))
  }

  #newDisk(): AsyncDisk {
    const generation = this.#generation
    return memoryProcessDisk(this, () => this.#generation === generation)
  }
}

function memoryProcessDisk(device: InMemoryDisk, isAlive: () => boolean): AsyncDisk {
  const assertAlive = (): void => {
    if (!isAlive()) throw new DiskError('CRASHED', 'the process that used this disk is dead')
  }
  const { names } = device
  const assertDirectory = (directory: string): void => {
    if (!names.directories.has(directory)) throw new DiskError('ENOENT', `no such directory: ${directory}`)
  }
  const disk: AsyncDisk = {
    ...asyncOperations(device, () => disk, isAlive),
    create: (given) => {
      const file = path.normalize(given)
      device.boundary('create', file, assertAlive)
      assertDirectory(path.dirname(file))
      if (names.get(file) !== undefined) throw new DiskError('EEXIST', `file already exists: ${file}`)
      const content = new MemoryFile()
      names.link(file, content)
      return memoryHandle(device, file, content, isAlive, assertAlive)
    },
    open: (given) => {
      assertAlive()
      return memoryHandle(device, path.normalize(given), device.find(given), isAlive, assertAlive)
    },
    exists: (given) => {
      assertAlive()
      const file = path.normalize(given)
      return names.get(file) !== undefined || names.directories.has(file)
    },
    list: (directory) => {
      assertAlive()
      assertDirectory(path.normalize(directory))
      return names.list(path.normalize(directory))
    },
    // Directories are durable when this returns, as on the real disk.
    makeDirectory: (directory) => {
      assertAlive()
      for (let made = path.normalize(directory); !names.directories.has(made); made = path.dirname(made)) {
        names.directories.add(made)
      }
    },
    rename: (from, to) => device.rename(from, to, assertAlive),
    replace: async (from, to) => device.rename(from, to, assertAlive),
    unlink: (file) => {
      device.boundary('unlink', file, assertAlive)
      device.find(file)
      names.unlink(path.normalize(file))
    },
    syncDirectory: async (directory) => {
      assertDirectory(path.normalize(directory))
      const covered = names.changes
      device.boundary('syncDirectory', directory, assertAlive)
      await device.afterSyncLatency(isAlive, () => names.commit(path.normalize(directory), covered))
    },
    freeBytes: () => {
      assertAlive()
      return Math.max(0, device.capacityBytes - device.usedBytes)
    },
    totalBytes: () => {
      assertAlive()
      return device.capacityBytes
    },
    lock: (file) => {
      assertAlive()
      if (device.locks.has(file)) throw new DiskError('LOCKED', `${file} is already locked`)
      device.locks.add(file)
      return { release: () => (isAlive() ? void device.locks.delete(file) : undefined) }
    },
  }
  return disk
}

/** Opening and reading take as long as a sync, so that other operations can come in between. */
function asyncOperations(
  device: InMemoryDisk,
  disk: () => AsyncDisk,
  isAlive: () => boolean,
): Pick<AsyncDisk, 'writeNewFile' | 'openForReading' | 'remove'> {
  const latency = (): Promise<void> => device.afterSyncLatency(isAlive, () => {})
  const readable = (file: DiskFile): ReadableFile => ({
    read: async (buffers, position) => {
      await latency()
      let filled = 0
      for (const buffer of buffers) {
        const bytes = file.read(position + filled, buffer.length)
        buffer.set(bytes)
        filled += bytes.length
      }
      return filled
    },
    close: async () => file.close(),
  })
  return {
    writeNewFile: async (name, bytes) => {
      const file = disk().create(name)
      await latency()
      file.write([bytes], 0)
      await file.datasync()
    },
    openForReading: async (name) => {
      await latency()
      return readable(disk().open(name))
    },
    remove: async (name) => disk().unlink(name),
  }
}

function memoryHandle(
  device: InMemoryDisk,
  file: string,
  content: MemoryFile,
  isAlive: () => boolean,
  assertAlive: () => void,
): DiskFile {
  let open = true
  const assertOpen = (): void => {
    assertAlive()
    if (!open) throw new DiskError('EBADF', `file is closed: ${file}`)
  }
  const handle: DiskFile = {
    size: () => {
      assertOpen()
      return content.size
    },
    writeZeros: async (position, length) => handle.write([sharedZeros(length)], position),
    write: (buffers, position) => {
      device.boundary('write', file, assertOpen)
      const bytes = buffers.length === 1 ? (buffers[0] ?? new Uint8Array(0)) : Buffer.concat(buffers)
      const grown = Math.max(0, position + bytes.length - content.size)
      const limit = Math.min(device.capacityBytes, device.quotaBytes)
      if (limit < Number.MAX_SAFE_INTEGER && grown > 0 && device.usedBytes + grown > limit) {
        const code = device.quotaBytes < device.capacityBytes ? 'EDQUOT' : 'ENOSPC'
        throw new DiskError(code, `no space for ${bytes.length} bytes of ${file}`)
      }
      content.write(Math.max(0, position + device.takeMisdirection()), bytes)
    },
    read: (position, length, memory) => {
      assertOpen()
      return content.read(position, length, memory)
    },
    datasync: async () => {
      const covered = content.writes
      try {
        device.boundary('sync', file, assertOpen)
      } catch (error) {
        if (isAlive()) content.failSync(covered)
        throw error
      }
      await device.afterSyncLatency(isAlive, () => {
        for (const bytes of content.commit(covered)) device.onDurable?.(file, bytes)
      })
    },
    close: () => {
      open = false
    },
  }
  return handle
}
