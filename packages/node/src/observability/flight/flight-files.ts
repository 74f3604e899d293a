// Stores flight recordings in the data directory. The newest few are kept, and each is synced before its path is returned.
import type { Disk } from '@quorate/runtime'

export const FLIGHT_DIRECTORY = 'flight'
/** Most recordings kept; the oldest makes room. They are read soon after they were made, or not at all. */
const FILES_MAX = 16
/** Free bytes required for each byte of a recording: space is for the log and for checkpoints first. */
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

  /** Writes a recording; names must sort by age. Resolves with the path. Rejects if space is short, and then leaves nothing behind. */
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
    const names = this.#disk.list(this.#directory)
    for (const old of names.slice(0, Math.max(0, names.length - FILES_MAX)))
      this.#disk.unlink(`${this.#directory}/${old}`)
    return path
  }
}
