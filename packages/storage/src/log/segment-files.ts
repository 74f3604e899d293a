// Manages the names and open handles of the log's segment files.
import path from 'node:path'
import type { Disk, DiskFile } from '@quorate/runtime'
import { SEGMENT_MAX } from './position.ts'

/** Numbers are padded to eight digits and no further, so each segment has exactly one name. */
const NAME = /^log-(\d{8}|[1-9]\d{8,9})\.seg$/

export function segmentName(segment: number): string {
  return `log-${String(segment).padStart(8, '0')}.seg`
}

/** Returns the numbers of the segments in `directory`, in ascending order. */
export function listSegments(disk: Disk, directory: string): number[] {
  return disk
    .list(directory)
    .flatMap((name) => {
      const digits = NAME.exec(name)?.[1]
      return digits === undefined ? [] : [Number(digits)]
    })
    .filter((segment) => segment >= 1 && segment <= SEGMENT_MAX)
    .toSorted((a, b) => a - b)
}

/** One segment of the log. */
export interface Segment {
  readonly number: number
  readonly file: DiskFile
  /** The length of the file when it was opened. */
  readonly bytes: number
  /** The offset at which the segment's records end. Only the newest segment grows. */
  end: number
}

/**
 * Reuses the file of a segment that the log no longer needs. `rename` durably gives the file its new segment number. Returns null if the
 * file will not be reused.
 */
export type RecycleSegment = (
  file: DiskFile,
  rename: (number: number) => Promise<void>,
) => Promise<void> | null

/** The segments that the log consists of, oldest first. */
export class SegmentFiles {
  readonly directory: string
  readonly #disk: Disk
  readonly #segments: Segment[] = []

  constructor(disk: Disk, directory: string) {
    this.#disk = disk
    this.directory = directory
  }

  get all(): readonly Segment[] {
    return this.#segments
  }

  get(segment: number): Segment | undefined {
    return this.#segments.find(({ number }) => number === segment)
  }

  add(segment: Segment): void {
    this.#segments.push(segment)
  }

  pathOf(segment: number): string {
    return path.join(this.directory, segmentName(segment))
  }

  /**
   * Removes the oldest segment from the log. The removal is durable when the promise resolves. `recycle` may reuse the file under a new
   * number instead of having it deleted.
   */
  async releaseOldest(recycle: RecycleSegment): Promise<void> {
    const oldest = this.#segments.shift()
    if (oldest === undefined) return
    const from = this.pathOf(oldest.number)
    const reused = recycle(oldest.file, async (number) => {
      await this.#disk.replace(from, this.pathOf(number))
      await this.#disk.syncDirectory(this.directory)
    })
    if (reused !== null) return reused
    oldest.file.close()
    // Freeing a segment takes tens of milliseconds, and hundreds on a busy disk, which would delay heartbeats.
    if (this.#disk.remove === undefined) this.#disk.unlink(from)
    else await this.#disk.remove(from)
    await this.#disk.syncDirectory(this.directory)
  }

  closeAll(): void {
    for (const segment of this.#segments) segment.file.close()
  }
}
