// Prepares the next segment before the log needs it, by renaming an old segment or else by creating a zero-filled file.
//
// Zeros are written and synced before use, so that later syncs write no metadata. This suits ext4 and XFS; on btrfs and ZFS, zeros
// reserve no space. The first segment after a start has 4 MiB.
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
  /** Called when space runs out while creating a segment. Frees the reserved space, and returns false if it was already freed. */
  readonly releaseSpace: () => boolean
  /** Called when there is not enough space to prepare a segment. */
  readonly onLowSpace: () => void
  readonly ready: () => void
  /** Called when there is no space for a segment that the log needs now. A later `refill` retries. */
  readonly noSpace: () => void
  readonly failed: (error: Error) => void
}

/**
 * Keeps one preallocated segment ready. Its blocks have already been written (Node has no fallocate), which makes syncs cheap.
 * Preallocation also detects a full disk one segment before the log runs out of space.
 *
 * On a nearly full disk, the state store has priority, because its checkpoints free log space. A segment is therefore preallocated only if
 * a full segment's worth of space remains free afterwards. Otherwise the segment is made smaller, or is not created until the log needs it.
 */
export class SegmentPreallocator {
  readonly #options: SegmentPreallocatorOptions
  #next: number
  /**
   * The size of the next segment. It doubles each time, up to the full size, so that a freshly started node writes few zeros until it has
   * much to log.
   */
  #bytes: number
  #prepared: PreparedSegment | null = null
  #working: Promise<void> | null = null
  /** True if the log needs a new segment now, either to continue writing or to delete old segments. */
  #isNeeded = false
  /**
   * When a write last failed for lack of space although the file system reported free space, as with an exhausted quota. In monotonic ms.
   */
  #fullAt: number = Number.NEGATIVE_INFINITY
  #closed = false

  constructor(options: SegmentPreallocatorOptions) {
    this.#options = options
    this.#next = options.firstNumber
    this.#bytes = Math.min(options.segmentBytes, 2 * BOOT_SEGMENT_BYTES)
  }

  get isReady(): boolean {
    return this.#prepared !== null
  }

  /**
   * Takes the prepared segment. Returns null if no segment is ready, in which case `ready` is called later. Use `recycle` or `refill` to
   * prepare the following segment.
   */
  take(): PreparedSegment | null {
    const taken = this.#prepared
    this.#prepared = null
    if (taken === null) this.demand()
    return taken
  }

  /**
   * Reuses a full-size segment that the log no longer needs, which avoids writing zeros. Its old records become invalid, because their
   * checksums depend on the old segment number (batch.ts). `rename` durably gives the file its new number. Returns null if no segment is
   * needed or this file is unsuitable.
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
    // Ignore a failure on this branch, because the caller receives it through `renamed` and stops the log.
    this.#working = renamed.catch(() => {})
    return renamed
  }

  /** Like `refill`, but may also use the space that is normally kept free for the state store. */
  demand(): void {
    this.#isNeeded = true
    this.refill()
  }

  /** Starts creating a segment, unless a segment is already ready or being created. */
  refill(): void {
    if (this.#closed || this.#prepared !== null || this.#working !== null) return
    const wasNeeded = this.#isNeeded
    this.#working = this.#prepare().then(
      (prepared) => {
        this.#working = null
        if (prepared === null) {
          // Retry if the log has started to need the segment in the meantime, because the space kept free for the state store may now be
          // used.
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

  /** Stops preallocating. An unused prepared segment remains on disk until the next startup deletes it. */
  async close(): Promise<void> {
    this.#closed = true
    await this.#working
    this.#prepared?.file.close()
    this.#prepared = null
  }

  /** Returns null if there is no space for a segment. Reserved space is used only once the log needs the segment. */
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
        const made = await makeSegment(this.#options, number, bytes, () => this.#closed)
        this.#bytes = Math.min(segmentBytes, 2 * bytes)
        return made
      } catch (error) {
        // A full disk is recoverable at this point. The file holds no acknowledged data, so it can be discarded and a new one created
        // without retrying a failed write. A failed sync is always fatal.
        if (!isDiskFullError(error)) throw error
        const file = `${directory}/${segmentName(number)}`
        if (disk.exists(file)) disk.unlink(file)
        this.#fullAt = clock.monotonicMs()
        this.#bytes = Math.min(this.#bytes, BOOT_SEGMENT_BYTES)
        // Delete the ballast file only if the log needs the segment now.
        if (this.#isNeeded && releaseSpace()) continue
        if (!this.#isNeeded) onLowSpace()
        return null
      }
    }
  }

  /**
   * Returns the size for the next segment, halved as often as needed to keep enough space free. Returns 0 if even the smallest size does
   * not fit.
   */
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
 * Creates a zero-filled segment file, and syncs the file and its directory. `isAbandoned` is checked between slices. If it returns true,
 * the promise rejects and the unfinished file remains on disk.
 */
export async function makeSegment(
  { disk, directory }: Pick<SegmentPreallocatorOptions, 'disk' | 'directory'>,
  number: number,
  bytes: number,
  isAbandoned: () => boolean = () => false,
): Promise<PreparedSegment> {
  if (number > SEGMENT_MAX)
    throw new StorageRefusedError(
      'LOG_ENDED',
      `the log has reached its last segment number, ${SEGMENT_MAX}: if the other nodes serve all shards, let this node rejoin with an empty data directory`,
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

/** Rethrows without the system error code, so that callers never retry a failed sync, whatever its cause. */
function failedSync(cause: unknown): never {
  throw new Error(`a new segment could not be synced: ${String(cause)}`, { cause })
}
