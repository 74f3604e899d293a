// The sizes and limits of the write-ahead log.

/** Batches are aligned to blocks of this size, so that a torn write never affects an older batch and a scan can find the next batch. */
export const BLOCK_BYTES = 4096
/** Default size of a segment. */
export const SEGMENT_BYTES: number = 64 * 1024 * 1024
export const SEGMENT_BYTES_MIN: number = 64 * 1024
/**
 * `BOOT_SEGMENT_BYTES` keeps the first segment after a restart small, because startup waits for that segment to be zero-filled.
 * `ZERO_SLICE_BYTES` limits how many zeros are written per sync, so that zero-filling does not delay the log's own syncs.
 */
export const BOOT_SEGMENT_BYTES: number = 4 * 1024 * 1024
export const ZERO_SLICE_BYTES: number = 1024 * 1024
/**
 * Recovery reads in chunks of this size, unless a batch is longer. A chunk is large enough to amortize the system call, and small enough to
 * stay in the CPU cache.
 */
export const READ_CHUNK_BYTES: number = 256 * 1024
/**
 * The size limit of a batch, although a batch always holds at least one record. Excess records are written as additional batches before the
 * same sync.
 */
export const BATCH_BYTES_MAX: number = 4 * 1024 * 1024
/** A buffer that holds more than this is not kept for reuse, because only the rare entry of a large program needs it. */
export const KEPT_BUFFER_BYTES_MAX: number = 2 * BATCH_BYTES_MAX
/**
 * The memory budget for cached log entries across all groups. Unwritten entries are kept even if they exceed it.
 *
 * 4 MiB is enough unless a follower or the state machine falls behind. A larger cache would add copying work for the garbage collector and
 * push the state out of the CPU cache.
 */
export const TAIL_BYTES_MAX: number = 4 * 1024 * 1024
/** The per-entry overhead that is charged against `TAIL_BYTES_MAX` in addition to the payload. */
export const ENTRY_COST_BYTES = 120
/** After being idle for this long, the log writes a marker that records its last sync for the next recovery. */
export const IDLE_MARKER_MS = 10
/** The fraction of each segment that may be used for records relocated from older segments. */
export const REWRITE_FRACTION = 0.25
/** The maximum number of records relocated at once, because each record needs a synchronous read. */
export const REWRITE_RUNS_MAX = 4096
/**
 * Live records are copied out of old segments only when the log exceeds its target size by this many segments. Until then, Raft log
 * compaction may free those segments without any copying.
 */
export const REWRITE_AFTER_SEGMENTS = 2
/** The size of the ballast file, which is deleted when space runs out so that a checkpoint can still complete and free log segments. */
export const BALLAST_BYTES: number = 16 * 1024 * 1024
/** Below this much free space, a node refuses work that needs space. Small disks use a fraction of their size instead. */
export const LOW_SPACE_BYTES: number = 1024 * 1024 * 1024
/** The minimum interval between checks of the free disk space. An extra check is made for each new segment. */
export const SPACE_CHECK_MS = 1000
/** Larger records are rejected. In practice, the largest record is the entry of a large program, with up to 56 MiB. */
export const RECORD_BYTES_MAX: number = 256 * 1024 * 1024
