// Refuses work that needs space before the space is missing (rule 15): knows how much is left, and frees the ballast when little is.
import { createCipheriv } from 'node:crypto'
import path from 'node:path'
import type { Clock, Disk, DiskFile } from '@quorate/runtime'
import { isDiskFullError } from './failure.ts'
import { SPACE_CHECK_MS, ZERO_SLICE_BYTES } from './log/limits.ts'

export interface DiskSpaceMonitorOptions {
  readonly disk: Disk
  readonly clock: Clock
  readonly directory: string
  readonly ballastBytes: number
  /** With less free space, work that needs space is refused. */
  readonly lowBytes: number
}

const BALLAST = 'ballast'
/** The ballast while it is being made. If a crash leaves it behind, it is ballast too. */
const UNFINISHED = 'ballast.new'
/** Enough bytes to recognise a ballast of zeros. */
const SAMPLE_BYTES = 4096

/** Deletes the ballast; false if there was none. */
export function releaseBallast(disk: Disk, directory: string): boolean {
  const files = [BALLAST, UNFINISHED]
    .map((name) => path.join(directory, name))
    .filter((file) => disk.exists(file))
  for (const file of files) disk.unlink(file)
  return files.length > 0
}

export class DiskSpaceMonitor {
  readonly #options: DiskSpaceMonitorOptions
  #low = false
  #checkedAt: number = Number.NEGATIVE_INFINITY

  constructor(options: DiskSpaceMonitorOptions) {
    this.#options = options
  }

  /** True if space is low. Asks the file system at most once a second. */
  get isLow(): boolean {
    const now = this.#options.clock.monotonicMs()
    if (now - this.#checkedAt < SPACE_CHECK_MS) return this.#low
    this.#checkedAt = now
    const free = this.#options.disk.freeBytes(this.#options.directory)
    this.#low = free < this.#options.lowBytes
    // The next checkpoint needs space to free log: the ballast goes while that still helps.
    if (free < this.#options.ballastBytes) this.release()
    return this.#low
  }

  /** Lets the next `isLow` ask the file system again: there is less space than expected. */
  recheck(): void {
    this.#checkedAt = Number.NEGATIVE_INFINITY
  }

  /** Returns false if a task that has written `bytes` took more than a third of the space that it found. */
  hasHeadroomAfter(bytes: number): boolean {
    return 2 * bytes <= this.#options.disk.freeBytes(this.#options.directory)
  }

  /** Deletes the ballast at a start if space is short, before anything is written. */
  releaseBallastIfLow(): void {
    if (this.#options.disk.freeBytes(this.#options.directory) < this.#options.ballastBytes) this.release()
  }

  /** Deletes the ballast; false if there was none. */
  release(): boolean {
    this.#low = true
    this.#checkedAt = this.#options.clock.monotonicMs()
    return releaseBallast(this.#options.disk, this.#options.directory)
  }

  /**
   * Makes the ballast if there is room for it. Its bytes are zeros encrypted with the directory's id: plain zeros, or the same bytes in
   * many directories, take no space on file systems that compress (btrfs, ZFS) or share equal blocks.
   */
  async ensureBallast(dirId: Uint8Array): Promise<void> {
    const { disk, directory, lowBytes } = this.#options
    const [ballast, unfinished] = [path.join(directory, BALLAST), path.join(directory, UNFINISHED)]
    if (disk.exists(unfinished)) disk.unlink(unfinished)
    if (disk.exists(ballast) && this.#isValidBallast(ballast)) return
    if (disk.freeBytes(directory) < lowBytes + this.#options.ballastBytes) return
    try {
      const file = disk.create(unfinished)
      try {
        await this.#fill(file, dirId)
      } finally {
        file.close()
      }
    } catch (error) {
      // A quota leaves no room for the ballast. Existing files stay.
      if (!isDiskFullError(error)) throw error
      if (disk.exists(unfinished)) disk.unlink(unfinished)
      return
    }
    disk.rename(unfinished, ballast)
    await disk.syncDirectory(directory)
  }

  async #fill(file: DiskFile, dirId: Uint8Array): Promise<void> {
    const cipher = createCipheriv('aes-128-ctr', dirId, Buffer.alloc(16))
    const zeros = Buffer.alloc(Math.min(ZERO_SLICE_BYTES, this.#options.ballastBytes))
    for (let at = 0; at < this.#options.ballastBytes; at += zeros.length)
      file.write(
        [cipher.update(zeros.subarray(0, Math.min(zeros.length, this.#options.ballastBytes - at)))],
        at,
      )
    await file.datasync()
  }

  /** False for a ballast that was cut short, and for one of zeros, as earlier releases made it. */
  #isValidBallast(ballast: string): boolean {
    const file = this.#options.disk.open(ballast)
    try {
      return (
        file.size() >= this.#options.ballastBytes && file.read(0, SAMPLE_BYTES).some((byte) => byte !== 0)
      )
    } finally {
      file.close()
    }
  }
}
