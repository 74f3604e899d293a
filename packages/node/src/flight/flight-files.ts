// Stores flight recordings in the data directory. Only the newest few are kept, and each is synced before its path is reported.
import type { Disk } from '@quorate/runtime'

export const FLIGHT_DIRECTORY = 'flight'
/** The number of recordings to keep. Older ones are deleted, because a recording is read either soon or never. */
const FILES_MAX = 16
/** Other files, such as Explorer's `Thumbs.db`, neither count nor are deleted. */
const RECORDING_NAME = /^\d.*\.flight$/
/**
 * A recording is only written if the free disk space is at least this multiple of its size, because the log and checkpoints have priority.
 */
const FREE_FACTOR = 4

export class FlightFiles {
  readonly #disk: Disk
  readonly #dataDirectory: string
  readonly #directory: string
  readonly #isLowOnSpace: () => boolean

  /** `isLowOnSpace` returns true if writes are refused because space is short. */
  constructor(disk: Disk, dataDirectory: string, isLowOnSpace: () => boolean) {
    this.#disk = disk
    this.#dataDirectory = dataDirectory
    this.#directory = `${dataDirectory}/${FLIGHT_DIRECTORY}`
    this.#isLowOnSpace = isLowOnSpace
  }

  /**
   * Writes a recording and resolves with its path. Names begin with the boot number, and sort by age within a boot.
   * If disk space is short, rejects without leaving a file.
   */
  async write(name: string, bytes: Uint8Array): Promise<string> {
    const path = `${this.#directory}/${name}`
    if (this.#isLowOnSpace() || this.#disk.freeBytes(this.#dataDirectory) < FREE_FACTOR * bytes.length)
      throw new Error(`not enough free disk space for a recording of ${bytes.length} bytes`)
    this.#disk.makeDirectory(this.#directory)
    const file = this.#disk.create(path)
    let isComplete = false
    try {
      file.write([bytes], 0)
      await file.datasync()
      isComplete = true
    } finally {
      file.close()
      if (!isComplete) this.#disk.unlink(path)
    }
    await this.#disk.syncDirectory(this.#directory)
    const names = this.#disk
      .list(this.#directory)
      .filter((one) => RECORDING_NAME.test(one))
      .toSorted(byBoot)
    for (const old of names.slice(0, Math.max(0, names.length - FILES_MAX)))
      this.#disk.unlink(`${this.#directory}/${old}`)
    return path
  }
}

const byBoot = (one: string, other: string): number => Number.parseInt(one, 10) - Number.parseInt(other, 10)
