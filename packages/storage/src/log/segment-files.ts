// The files of the segments: their names and their open handles.
import path from 'node:path'
import type { Disk, DiskFile } from '@quorate/runtime'
import { SEGMENT_MAX } from './position.ts'

const NAME = /^log-(\d{8})\.seg$/

export function segmentName(segment: number): string {
  return `log-${String(segment).padStart(8, '0')}.seg`
}

/** Returns the numbers of the segments in `directory`, ascending. */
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
  /** The end of the segment's records. It grows in the newest segment only. */
  end: number
}

/**
 * Takes over the file of a segment that left the log; `rename` gives it its new number for good. Returns null if the file is
 * not wanted.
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
   * Removes the oldest segment from the log; its name is gone for good when the promise resolves. `recycle` may take over the file under
   * another number.
   */
  async releaseOldest(recycle: RecycleSegment): Promise<void> {
    const oldest = this.#segments.shift()
    if (oldest === undefined) return
    const from = this.pathOf(oldest.number)
    const reused = recycle(oldest.file, async (number) => {
      this.#disk.rename(from, this.pathOf(number))
      await this.#disk.syncDirectory(this.directory)
    })
    if (reused !== null) return reused
    oldest.file.close()
    this.#disk.unlink(from)
    await this.#disk.syncDirectory(this.directory)
  }

  closeAll(): void {
    for (const segment of this.#segments) segment.file.close()
  }
}
