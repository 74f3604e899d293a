// Monitors free disk space, so that the node can refuse work before the disk is full (rule 15). When space runs very low, deletes the
// ballast, a file that exists only to reserve space.
//
// The ballast has 16 MiB. The node deletes the ballast when less than 16 MiB is free or no segment can be made. The node can then still
// start, write a checkpoint and free log space. The ballast also covers a quota, whose end does not show in the free bytes. A log that
// cannot get a new segment fills its current one, and then the write fails.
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
  /** Below this much free space, work that needs space is refused. */
  readonly lowBytes: number
}

const BALLAST = 'ballast'
/** The ballast file's name while it is being written. A leftover from a crash is also treated as ballast. */
const UNFINISHED = 'ballast.new'
/** The number of bytes read to detect a ballast file that contains only zeros. */
const SAMPLE_BYTES = 4096

/** Deletes the ballast file. Returns false if it did not exist. */
export function releaseBallast(disk: Disk, directory: string): boolean {
  const files = [BALLAST, UNFINISHED]
    .map((name) => path.join(directory, name))
    .filter((file) => disk.exists(file))
  for (const file of files) disk.unlink(file)
  return files.length > 0
}

export class DiskSpaceMonitor {
  readonly #options: DiskSpaceMonitorOptions
  /** The free bytes at the last check, or 0 if the ballast was needed since. */
  #freeBytes: number = Number.POSITIVE_INFINITY
  #checkedAt: number = Number.NEGATIVE_INFINITY

  constructor(options: DiskSpaceMonitorOptions) {
    this.#options = options
  }

  /** True if less than the reserve is free. */
  get isLow(): boolean {
    return this.#recentFreeBytes() < this.#options.lowBytes
  }

  /** True if less than half of the reserve is free. */
  get isCritical(): boolean {
    return this.#recentFreeBytes() < this.#options.lowBytes / 2
  }

  /** Queries the file system at most once per second. */
  #recentFreeBytes(): number {
    const now = this.#options.clock.monotonicMs()
    if (now - this.#checkedAt < SPACE_CHECK_MS) return this.#freeBytes
    this.#checkedAt = now
    this.#freeBytes = this.#options.disk.freeBytes(this.#options.directory)
    // Delete the ballast file before the disk is completely full, because the next checkpoint needs space before any log can be freed.
    if (this.#freeBytes < this.#options.ballastBytes) this.release()
    return this.#freeBytes
  }

  /** Makes the next `isLow` query the file system again. Called when there is less space than expected. */
  recheck(): void {
    this.#checkedAt = Number.NEGATIVE_INFINITY
  }

  /** Returns false if a task that has written `bytes` has used more than a third of the space that was free when it started. */
  hasHeadroomAfter(bytes: number): boolean {
    return 2 * bytes <= this.#options.disk.freeBytes(this.#options.directory)
  }

  /** Deletes the ballast file if space is short. Called at startup, before anything is written. */
  releaseBallastIfLow(): void {
    if (this.#options.disk.freeBytes(this.#options.directory) < this.#options.ballastBytes) this.release()
  }

  /** Marks space as low and deletes the ballast file. Returns false if the file did not exist. */
  release(): boolean {
    this.#freeBytes = 0
    this.#checkedAt = this.#options.clock.monotonicMs()
    return releaseBallast(this.#options.disk, this.#options.directory)
  }

  /**
   * Creates the ballast file, which reserves disk space, if enough space is free. Its content is pseudorandom and unique to this directory:
   * zeros encrypted with the directory's id. Otherwise it would take no space on file systems that compress (btrfs, ZFS) or deduplicate
   * blocks.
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
      // A disk quota can make the write fail despite free space. Continue without a new ballast file, and keep the existing files.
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

  /** Returns false if the ballast file is truncated, or is filled with zeros as in earlier releases. */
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
