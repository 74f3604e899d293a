// Limits that follow the size of the file system. What is written once no more data is taken (a checkpoint, the merging of LevelDB's tables,
// segments of the log, the first files of a restart) has to fit into what is kept free, also on a small disk.
import { LOW_SPACE_BYTES, SEGMENT_BYTES } from './log/limits.ts'

export interface DiskLimits {
  /** Less than 4 GiB. */
  readonly isSmall: boolean
  /** With less free space a node refuses what needs space: 1 GiB, or of a smaller disk a quarter and up to 32 MiB. */
  readonly lowBytes: number
  /** Most bytes of a segment of the log. No limit from 4 GiB on, as for the next two. */
  readonly segmentBytesMax: number
  /** Most bytes of log that are kept behind checkpoints for slow followers. */
  readonly retainBytesMax: number
  /** A checkpoint begins after so many bytes of log at the latest, as the log is not deleted before. */
  readonly checkpointLogBytesMax: number
  /** Most bytes of changed entries that wait for a checkpoint. It writes them twice: to LevelDB's log, and to a table. */
  readonly dirtyBytesMax: number
  /** The size of LevelDB's files, as a part of the usual one: merging tables takes the space of a dozen. */
  readonly tableScale: number
}

/** Four gibibytes. */
const LARGE_BYTES = 4 * LOW_SPACE_BYTES
const SEGMENTS = LARGE_BYTES / SEGMENT_BYTES
const RETAINED_SEGMENTS = 2
/** A small disk has less to spare: LevelDB merges at least 10 MiB at once, however small its tables are. */
const DIRTY_SEGMENTS = { large: 4, small: 3 }
/** What views hold of tables that were replaced: a snapshot that is sent, a pass of the scrubber. */
const PINNED_TABLE_BYTES = 32 * 1024 * 1024
/** A value of the greatest length is longer than a smaller segment. */
const SMALL_DISK_SEGMENT_BYTES_MIN = 2 * 1024 * 1024
/** The least size of a file system for a new node: 128 MiB. */
export const DISK_BYTES_MIN: number = SEGMENTS * SMALL_DISK_SEGMENT_BYTES_MIN

export function diskLimitsFor(totalBytes: number): DiskLimits {
  const isLarge = totalBytes >= LARGE_BYTES
  const scaledBytes = 2 ** Math.floor(Math.log2(totalBytes / SEGMENTS))
  const segmentBytes = isLarge ? SEGMENT_BYTES : Math.max(SMALL_DISK_SEGMENT_BYTES_MIN, scaledBytes)
  return {
    isSmall: !isLarge,
    lowBytes: Math.min(
      LOW_SPACE_BYTES,
      Math.floor(totalBytes / 4 + Math.min(PINNED_TABLE_BYTES, totalBytes / 8)),
    ),
    segmentBytesMax: isLarge ? Infinity : segmentBytes,
    retainBytesMax: isLarge ? Infinity : RETAINED_SEGMENTS * segmentBytes,
    checkpointLogBytesMax: isLarge ? Infinity : segmentBytes,
    dirtyBytesMax: DIRTY_SEGMENTS[isLarge ? 'large' : 'small'] * segmentBytes,
    tableScale: segmentBytes / SEGMENT_BYTES,
  }
}
