// The directory of value files. A file is written once, whole, and never changed.
import path from 'node:path'
import { type AsyncDisk, DiskError, type ReadableFile } from '@quorate/runtime'
import { StoreFailedError } from '../state-store.ts'

/** The name of the directory within that of the store. LevelDB ignores it. */
export const VALUES_DIRECTORY = 'values'
const FILE_NAME = /^(\d{8}|[1-9]\d{8,14})\.val$/

interface OpenFile {
  readonly handle: Promise<ReadableFile>
  /** The reads in flight. Invariant: the handle is closed only when this is 0. */
  reads: number
}

export class ValueDirectory {
  readonly #disk: AsyncDisk
  readonly #path: string
  readonly #openFilesMax: number
  /** In the order of their last use. */
  readonly #open = new Map<number, OpenFile>()
  /** All operations in flight. They must end before the directory's lock is released. */
  readonly #pending = new Set<Promise<unknown>>()
  #isClosed = false

  constructor(disk: AsyncDisk, directory: string, openFilesMax: number) {
    this.#disk = disk
    this.#path = directory
    this.#openFilesMax = openFilesMax
  }

  create(): void {
    this.#disk.makeDirectory(this.#path)
  }

  /** Returns the size of each file. This blocks the thread, so it is only for the start. */
  list(): Map<number, number> {
    const sizes = new Map<number, number>()
    for (const name of this.#disk.exists(this.#path) ? this.#disk.list(this.#path) : []) {
      const number = Number(FILE_NAME.exec(name)?.[1])
      if (Number.isNaN(number)) continue
      const file = this.#disk.open(this.pathOf(number))
      try {
        sizes.set(number, file.size())
      } finally {
        file.close()
      }
    }
    return sizes
  }

  pathOf(file: number): string {
    return path.join(this.#path, `${String(file).padStart(8, '0')}.val`)
  }

  freeBytes(): number {
    return this.#disk.freeBytes(this.#path)
  }

  /** The content is durable when this resolves, and the name after `syncNames`. */
  write(file: number, bytes: Uint8Array): Promise<void> {
    return this.#track(() => this.#disk.writeNewFile(this.pathOf(file), bytes))
  }

  syncNames(): Promise<void> {
    return this.#track(() => this.#disk.syncDirectory(this.#path))
  }

  /** Fills the buffers, and resolves with the number of bytes read. A missing file has no bytes. */
  read(file: number, buffers: readonly Uint8Array[], position: number): Promise<number> {
    return this.#track(async () => {
      const open = this.#open.get(file) ?? this.#beginOpening(file)
      this.#open.delete(file)
      this.#open.set(file, open)
      open.reads += 1
      if (this.#open.size > this.#openFilesMax) this.#closeLeastRecent()
      try {
        return await (await open.handle).read(buffers, position)
      } catch (error) {
        if (isMissing(error)) return 0
        throw error
      } finally {
        open.reads -= 1
      }
    })
  }

  /** No read of the file may be in flight. The removal needs no sync, because a start removes a file that has no index. */
  remove(file: number): Promise<void> {
    return this.#track(async () => {
      await this.#close(file)
      await this.#disk.remove(this.pathOf(file)).catch((error: unknown) => {
        if (!isMissing(error)) throw error
      })
    })
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.allSettled(this.#pending)
    await Promise.all([...this.#open.keys()].map((file) => this.#close(file)))
  }

  /** A failure is not kept, so that the next read opens the file again. */
  #beginOpening(file: number): OpenFile {
    const open = { handle: this.#disk.openForReading(this.pathOf(file)), reads: 0 }
    open.handle.catch(() => {
      if (this.#open.get(file) === open) this.#open.delete(file)
    })
    return open
  }

  #closeLeastRecent(): void {
    for (const [file, { reads }] of this.#open)
      if (reads === 0) return void this.#track(() => this.#close(file)).catch(() => {})
  }

  /** Never rejects, because a file that was only read loses nothing if closing fails. */
  async #close(file: number): Promise<void> {
    const open = this.#open.get(file)
    this.#open.delete(file)
    await open?.handle.then((handle) => handle.close()).catch(() => {})
  }

  #track<Result>(start: () => Promise<Result>): Promise<Result> {
    if (this.#isClosed) return Promise.reject(new StoreFailedError('the state store is closed'))
    const operation = start()
    const end = (): void => void this.#pending.delete(operation)
    this.#pending.add(operation)
    operation.then(end, end)
    return operation
  }
}

function isMissing(error: unknown): boolean {
  return error instanceof DiskError && error.code === 'ENOENT'
}
