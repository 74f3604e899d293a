// The first pass of recovery: finds the log's segments, their first batches, and the highest position recorded as synced.
import assert from 'node:assert/strict'
import type { Disk, DiskFile } from '@quorate/runtime'
import type { BatchHeader, LogIdentity } from './batch.ts'
import { READ_CHUNK_BYTES } from './limits.ts'
import type { LogPosition } from './log.ts'
import { offsetOf, positionOf, segmentOf } from './position.ts'
import { listSegments, segmentName } from './segment-files.ts'
import { SegmentReader } from './segment-reader.ts'

export interface ScannedSegment {
  readonly number: number
  readonly file: DiskFile
  /** The header of the first batch; null if it cannot be read. */
  readonly opening: BatchHeader | null
  readonly openingIntact: boolean
  /** True if reading the start of the segment fails with a disk error, although the segment contains batches. */
  readonly openingUnreadable: boolean
}

export interface LogScan {
  readonly segments: readonly ScannedSegment[]
  /** The highest position that any batch header or other file records as synced. */
  readonly syncedUpTo: LogPosition
  /**
   * The end of the newest batch with a readable header. Every position that was ever reported as synced lies at or below it, unless the
   * directory is an old copy.
   */
  readonly readUpTo: LogPosition
}

/** One segment of the log's chain. */
export interface SegmentLink {
  readonly segment: ScannedSegment
  /** The segment's end offset, as recorded in the next segment. Null if this is the newest segment or the next segment is unreadable. */
  readonly end: number | null
  /** Describes the gap in the log before this segment, or null if there is no gap. */
  readonly gapBefore: string | null
}

export interface SegmentChain {
  /** Oldest first. */
  readonly links: readonly SegmentLink[]
  /** Describes the synced data that is missing after the newest segment, or null if nothing is missing. */
  readonly gapAtEnd: string | null
}

/** Scans the batch headers of all segments. `syncedPositions` are the positions that files outside the log record as synced. */
export function scanLog(
  disk: Disk,
  directory: string,
  identity: LogIdentity,
  syncedPositions: readonly LogPosition[],
): LogScan {
  let syncedUpTo = Math.max(0, ...syncedPositions)
  let readUpTo = 0
  const opened: DiskFile[] = []
  const memory = Buffer.allocUnsafeSlow(READ_CHUNK_BYTES)
  const scan = (number: number): ScannedSegment => {
    const file = disk.open(`${directory}/${segmentName(number)}`)
    opened.push(file)
    const reader = new SegmentReader(file, number, identity, memory)
    const first = reader.headerAt(0)
    const opening = first?.opensSegment === true ? first : null
    const openingIntact = opening !== null && reader.recordsOf(opening) !== null
    let written = false
    for (const header of reader.headers()) {
      written = true
      syncedUpTo = Math.max(syncedUpTo, header.syncedUpTo)
      readUpTo = Math.max(readUpTo, positionOf(number, header.end))
    }
    const openingUnreadable = !openingIntact && written && reader.isUnreadableAt(0, first)
    return { number, file, opening, openingIntact, openingUnreadable }
  }
  try {
    const segments = listSegments(disk, directory).map(scan)
    return { segments, syncedUpTo, readUpTo }
  } catch (error) {
    for (const file of opened) file.close()
    throw error
  }
}

/**
 * Follows the chain of segments from the newest back to the oldest that is still needed. A segment whose first batch is torn and was never
 * recorded as synced is not part of the log.
 */
export function findChain(scan: LogScan): SegmentChain {
  const { segments, syncedUpTo } = scan
  const claimed = segmentOf(syncedUpTo)
  const newest = segments.findLast(
    ({ number, openingIntact, openingUnreadable }) =>
      openingIntact || openingUnreadable || number === claimed,
  )
  const gapAtEnd = claimed > (newest?.number ?? 0) ? `${segmentName(claimed)} is missing` : null
  if (newest === undefined) return { links: [], gapAtEnd }
  const links: SegmentLink[] = []
  let oldestNeeded = newest.opening?.firstSegment ?? 1
  let current = newest
  let end: number | null = null
  for (;;) {
    const { number, opening } = current
    const first = number <= oldestNeeded || opening?.syncedUpTo === 0
    const before = first ? undefined : predecessor(segments, current)
    const named = opening !== null && before?.number === segmentOf(opening.syncedUpTo)
    // Without the newest segment's first header, a segment that was deleted on purpose would be blamed.
    const gap = first || named ? null : gapBefore(newest.opening === null ? newest : current)
    links.unshift({ segment: current, end, gapBefore: gap })
    if (before === undefined) return { links, gapAtEnd }
    assert(before.number < number, `segment ${number} follows segment ${before.number}`)
    end = named ? offsetOf(opening.syncedUpTo) : null
    // A segment's first batch header names the oldest segment still needed. If that header is unreadable in the newest segment, use the
    // value from the most recent segment in which it is readable.
    if (newest.opening === null) oldestNeeded = Math.max(oldestNeeded, before.opening?.firstSegment ?? 1)
    current = before
  }
}

/** Describes each segment that is missing, or that ends before bytes which were synced. Each description begins with the file's name. */
export function shortSegments({ syncedUpTo }: LogScan, { links, gapAtEnd }: SegmentChain): string[] {
  // Only the newest segment tells for certain which older segments are still needed.
  const knowsOldest = links.at(-1)?.segment.opening !== null
  const found = links.flatMap(({ segment: { number, file, opening }, end, gapBefore: gap }) => {
    const [bytes, synced] = [
      file.size(),
      end ?? (segmentOf(syncedUpTo) === number ? offsetOf(syncedUpTo) : 0),
    ]
    return [
      knowsOldest && opening !== null ? gap : null,
      bytes < synced ? `${segmentName(number)} has only ${bytes} of at least ${synced} bytes` : null,
    ]
  })
  return [...found, gapAtEnd].filter((reason) => reason !== null)
}

/** Returns the predecessor recorded in `segment`, or failing that, the nearest older segment that is readable. */
function predecessor(
  segments: readonly ScannedSegment[],
  segment: ScannedSegment,
): ScannedSegment | undefined {
  const named = segment.opening === null ? 0 : segmentOf(segment.opening.syncedUpTo)
  return (
    segments.find(({ number }) => number === named) ??
    segments.findLast(({ number, opening }) => number < segment.number && opening !== null)
  )
}

function gapBefore({ number, opening }: ScannedSegment): string {
  if (opening === null) return `the beginning of ${segmentName(number)} cannot be read`
  return `${segmentName(segmentOf(opening.syncedUpTo))} is missing`
}
