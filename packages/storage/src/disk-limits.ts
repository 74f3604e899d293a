// Limits that scale with the size of the file system. A node that has stopped accepting data still writes checkpoints, LevelDB compactions,
// log segments and the first files after a restart. These writes must fit into the reserved free space, even on a small disk.
// Below 4 GiB, the log takes up to a tenth of the disk besides that space.
import { LOW_SPACE_BYTES, SEGMENT_BYTES } from './log/limits.ts'

export interface DiskLimits {
  /** True if the file system is smaller than 4 GiB. */
  readonly isSmall: boolean
  /**
   * Below this much free space, a node refuses work that needs space. It is 1 GiB, or on a small disk a quarter of the disk plus up to 32
   * MiB.
   */
  readonly lowBytes: number
  /** The maximum size of a log segment. This limit and the next two are infinite on disks of 4 GiB or more. */
  readonly segmentBytesMax: number
  /** The maximum amount of already checkpointed log that is retained for slow followers. */
  readonly retainBytesMax: number
  /** A checkpoint is forced after this many bytes of log, because the log cannot be deleted until it is checkpointed. */
  readonly checkpointLogBytesMax: number
  /**
   * The maximum size of the changed entries awaiting a checkpoint. A checkpoint writes them twice: to LevelDB's log and to a table file.
   */
  readonly dirtyBytesMax: number
  /** Scales LevelDB's file size relative to the default, because a compaction needs space for about a dozen files. */
  readonly tableScale: number
}

/** 4 GiB, the size from which a disk is considered large. */
const LARGE_BYTES = 4 * LOW_SPACE_BYTES
const SEGMENTS = LARGE_BYTES / SEGMENT_BYTES
const RETAINED_SEGMENTS = 2
/**
 * The limit on changed entries awaiting a checkpoint, as a multiple of the log segment size. It is lower on a small disk, which has less
 * space to spare: a LevelDB compaction handles at least 10 MiB, however small the tables are.
 */
const DIRTY_SEGMENTS = { large: 4, small: 3 }
/**
 * Disk space allowed for obsolete LevelDB tables that cannot be deleted while a reader, such as an outgoing snapshot or the scrubber, still
 * uses them.
 */
const PINNED_TABLE_BYTES = 32 * 1024 * 1024
/** The minimum size of a log segment. It must be able to hold a value of the maximum size. */
const SMALL_DISK_SEGMENT_BYTES_MIN = 2 * 1024 * 1024
/** The minimum file system size for a new node: 128 MiB. */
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
