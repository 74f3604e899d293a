// Tells a bad sector in a value file from a failing device (docs/internals/storage.md, "Disk space and errors"). A bad sector costs one
// replica. A failing device halts the node instead, because it may work again later, and a quarantine is final.
import { DiskError, type Timers } from '@quorate/runtime'
import type { ValueDirectory } from './directory.ts'
import type { ValueLocation } from './pointer.ts'

/** The pause before a value's last read, so that a brief fault of the device or its connection can pass. */
export const RETRY_MS = 1_000
/** A check tries this many other files, because a few may have bad sectors too. */
const OTHER_FILES_MAX = 4

/** The part of `ValueFiles` that a check of the device uses. */
interface Files {
  readonly directory: ValueDirectory
  readonly current: ReadonlyMap<number, number>
  nextNumber(): number
  pinForLookup(): object
  unpin(pin: object): void
}

export function isIoError(error: unknown): boolean {
  return error instanceof DiskError && error.code === 'EIO'
}

export class BadSectors {
  readonly #files: Files
  readonly #timers: Pick<Timers, 'after'>
  /** The offsets of the lost values, by file. Every collection would otherwise read them again, which can stall a disk for seconds. */
  readonly #lost = new Map<number, Set<number>>()
  /** The checks in progress, by the file that has failed. Many reads may fail at once, and each check costs a sync. */
  readonly #checks = new Map<number, Promise<void>>()

  constructor(files: Files, timers: Pick<Timers, 'after'>) {
    this.#files = files
    this.#timers = timers
  }

  isLost({ file, offset }: ValueLocation): boolean {
    return this.#lost.get(file)?.has(offset) === true
  }

  /** Calls `read`, which reads only this value, up to twice. Returns null if the value is lost, and rejects if the device fails. */
  async readAlone({ file, offset }: ValueLocation, read: () => Promise<number>): Promise<number | null> {
    const first = await nullOnIoError(read())
    if (first !== null) return first
    await new Promise<void>((resolve) => void this.#timers.after(RETRY_MS, resolve))
    // The device must work before and after the failed read. With one check, an outage that ends or begins just then would pass for a bad
    // sector.
    await this.#checkDevice(file)
    const last = await nullOnIoError(read())
    if (last !== null) return last
    await this.#checkDevice(file)
    this.#lost.set(file, (this.#lost.get(file) ?? new Set<number>()).add(offset))
    return null
  }

  #checkDevice(failed: number): Promise<void> {
    const check =
      this.#checks.get(failed) ?? this.#writeAndRead(failed).finally(() => this.#checks.delete(failed))
    this.#checks.set(failed, check)
    return check
  }

  /** Syncs a new file, because the page cache can answer reads without the device. A start removes that file if a crash leaves it. */
  async #writeAndRead(failed: number): Promise<void> {
    const { directory, current } = this.#files
    const probe = this.#files.nextNumber()
    await directory.write(probe, new Uint8Array(1))
    const pin = this.#files.pinForLookup()
    try {
      // The oldest files are the least likely to be in the page cache.
      const others = [...current.keys()].filter((file) => file !== failed).slice(0, OTHER_FILES_MAX)
      await this.#readAny(others.length > 0 ? others : [probe])
    } finally {
      this.#files.unpin(pin)
    }
    await directory.remove(probe)
  }

  async #readAny(files: readonly number[]): Promise<void> {
    const reads = await Promise.allSettled(
      files.map((file) => this.#files.directory.read(file, [new Uint8Array(1)], 0)),
    )
    const failures = reads.filter((read) => read.status === 'rejected')
    if (failures.length === reads.length) throw failures[0]?.reason
  }
}

async function nullOnIoError(read: Promise<number>): Promise<number | null> {
  try {
    return await read
  } catch (error) {
    if (isIoError(error)) return null
    throw error
  }
}
