// Prepares the next segment before the log needs it: an old segment under a new name, or else a new file of zeros.
import { asError, type Clock, type Disk, type DiskFile } from '@quorate/runtime'
import { isDiskFullError, StorageRefusedError } from '../failure.ts'
import { BOOT_SEGMENT_BYTES, SPACE_CHECK_MS, ZERO_SLICE_BYTES } from './limits.ts'
import { SEGMENT_MAX } from './position.ts'
import { segmentName } from './segment-files.ts'

export interface PreparedSegment {
  readonly number: number
  readonly file: DiskFile
  readonly bytes: number
}

export interface SegmentPreallocatorOptions {
  readonly disk: Disk
  readonly clock: Clock
  readonly directory: string
  readonly segmentBytes: number
  readonly firstNumber: number
  /** Space ran out while a segment was made: frees what was reserved, and returns whether there was anything. */
  readonly releaseSpace: () => boolean
  /** There is no room to prepare a segment. */
  readonly onLowSpace: () => void
  readonly ready: () => void
  /** There is no space for a segment that the log needs; `refill` tries again. */
  readonly noSpace: () => void
  readonly failed: (error: Error) => void
}

/**
 * Keeps one prepared segment. Its blocks exist, which makes a sync cheap (Node has no fallocate), and a full disk is noticed here, a
 * whole segment before it would stop a record.
 *
 * On a nearly full disk the state store comes first, as its checkpoints free the log: a segment is prepared only if another whole one
 * would fit beside it. If that is impossible, the prepared one is shorter, or there is none until the log needs it.
 */
export class SegmentPreallocator {
  readonly #options: SegmentPreallocatorOptions
  #next: number
  /** Size of the next segment: twice the last one's, up to a whole segment, so that a boot writes few zeros before it has much to log. */
  #bytes: number
  #prepared: PreparedSegment | null = null
  #working: Promise<void> | null = null
  /** The log needs a segment to go on, or to delete old ones. */
  #isNeeded = false
  /** When a write failed for want of space although the file system reported some, as at the end of a quota; monotonic ms. */
  #fullAt: number = Number.NEGATIVE_INFINITY
  #closed = false

  constructor(options: SegmentPreallocatorOptions) {
    this.#options = options
    this.#next = options.firstNumber
    this.#bytes = Math.min(options.segmentBytes, 2 * BOOT_SEGMENT_BYTES)
  }

  /** True if a segment is prepared. */
  get isReady(): boolean {
    return this.#prepared !== null
  }

  /** Takes the prepared segment; null if it is not ready (`ready` is called then). `recycle` or `refill` provide the next one. */
  take(): PreparedSegment | null {
    const taken = this.#prepared
    this.#prepared = null
    if (taken === null) this.demand()
    return taken
  }

  /**
   * Takes over a whole segment that left the log: its blocks exist, and nothing has to be written. Its old records were sealed for
   * another number and are not valid here (batch.ts). `rename` gives the file its new number for good. Returns null if no segment is
   * wanted, or not this one.
   */
  recycle(file: DiskFile, rename: (number: number) => Promise<void>): Promise<void> | null {
    const { segmentBytes, ready } = this.#options
    if (this.#closed || this.#prepared !== null || this.#working !== null) return null
    if (file.size() !== segmentBytes || this.#next > SEGMENT_MAX) return null
    const number = this.#next
    this.#next += 1
    const renamed = rename(number).then(() => {
      this.#working = null
      this.#prepared = { number, file, bytes: segmentBytes }
      ready()
    })
    // The caller gets the failure too, and ends the log.
    this.#working = renamed.catch(() => {})
    return renamed
  }

  /** As `refill`, and uses the space that is kept free for others if it has to. */
  demand(): void {
    this.#isNeeded = true
    this.refill()
  }

  /** Begins to make a segment, unless one is ready or being made. */
  refill(): void {
    if (this.#closed || this.#prepared !== null || this.#working !== null) return
    const wasNeeded = this.#isNeeded
    this.#working = this.#prepare().then(
      (prepared) => {
        this.#working = null
        if (prepared === null) {
          // The log came to need the segment meanwhile, so the space that is kept free for others may be used now.
          if (this.#isNeeded !== wasNeeded) return this.refill()
          if (!wasNeeded) return
          this.#isNeeded = false
          return this.#options.noSpace()
        }
        this.#isNeeded = false
        this.#prepared = prepared
        this.#options.ready()
      },
      (error: unknown) => {
        this.#working = null
        if (!this.#closed) this.#options.failed(asError(error))
      },
    )
  }

  /** Ends. A prepared segment stays behind as a file of zeros, which the next boot deletes. */
  async close(): Promise<void> {
    this.#closed = true
    await this.#working
    this.#prepared?.file.close()
    this.#prepared = null
  }

  /** Returns null if there is no space for the segment, or none that may be used before the log needs it. */
  async #prepare(): Promise<PreparedSegment | null> {
    const { disk, clock, directory, segmentBytes, releaseSpace, onLowSpace } = this.#options
    for (;;) {
      const bytes = this.#nextSegmentBytes()
      if (bytes === 0) {
        if (this.#isNeeded && releaseSpace()) continue
        onLowSpace()
        return null
      }
      const number = this.#next
      this.#next += 1
      try {
        const made = await makeSegment(disk, directory, number, bytes, () => this.#closed)
        this.#bytes = Math.min(segmentBytes, 2 * bytes)
        return made
      } catch (error) {
        // Nothing was promised about this file yet, so a new file is no retry of a failed write. A failed sync is final.
        if (!isDiskFullError(error)) throw error
        const file = `${directory}/${segmentName(number)}`
        if (disk.exists(file)) disk.unlink(file)
        this.#fullAt = clock.monotonicMs()
        this.#bytes = Math.min(this.#bytes, BOOT_SEGMENT_BYTES)
        // The ballast is only for a segment that the log needs.
        if (this.#isNeeded && releaseSpace()) continue
        if (!this.#isNeeded) onLowSpace()
        return null
      }
    }
  }

  /** Returns the size of the next segment, halved until it leaves enough room; 0 if not even a short one may be made. */
  #nextSegmentBytes(): number {
    const { disk, clock, directory, segmentBytes } = this.#options
    if (!this.#isNeeded && clock.monotonicMs() - this.#fullAt < SPACE_CHECK_MS) return 0
    const free = disk.freeBytes(directory) - (this.#isNeeded ? 0 : segmentBytes)
    let bytes = this.#bytes
    while (bytes > free && bytes > BOOT_SEGMENT_BYTES)
      bytes = Math.max(BOOT_SEGMENT_BYTES, Math.ceil(bytes / 2))
    return bytes <= free ? bytes : 0
  }
}

/**
 * Makes a file of zeros whose blocks exist and whose name is durable. `isAbandoned` is asked between slices; if it returns true, the
 * unfinished file stays, and the promise rejects.
 */
export async function makeSegment(
  disk: Disk,
  directory: string,
  number: number,
  bytes: number,
  isAbandoned: () => boolean = () => false,
): Promise<PreparedSegment> {
  // Positions in such a segment would be no safe integers: it could be written and not be found again.
  if (number > SEGMENT_MAX)
    throw new StorageRefusedError(
      'LOG_ENDED',
      `the log has reached its last segment number, ${SEGMENT_MAX}: empty the data directory and let the node rejoin`,
    )
  const file = disk.create(`${directory}/${segmentName(number)}`)
  try {
    for (let at = 0; at < bytes; at += ZERO_SLICE_BYTES) {
      if (isAbandoned()) throw new Error(`segment ${number} is no longer needed`)
      const length = Math.min(ZERO_SLICE_BYTES, bytes - at)
      if (file.writeZeros === undefined) file.write([new Uint8Array(length)], at)
      else await file.writeZeros(at, length)
      await file.datasync().catch(failedSync)
    }
    await disk.syncDirectory(directory).catch(failedSync)
    return { number, file, bytes }
  } catch (error) {
    file.close()
    throw error
  }
}

/** Drops the system's code: a failed sync is never tried again, whatever its reason. */
function failedSync(cause: unknown): never {
  throw new Error(`a new segment could not be synced: ${String(cause)}`, { cause })
}
