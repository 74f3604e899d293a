// All numbers of the write-ahead log.

/** Batches start and end on a block: a torn write never touches an older batch, and a scan finds the next one. */
export const BLOCK_BYTES = 4096
/** Default size of a segment. */
export const SEGMENT_BYTES: number = 64 * 1024 * 1024
export const SEGMENT_BYTES_MIN: number = 64 * 1024
/**
 * The first segment of a boot is at most this long, as a restart waits for its zeros. Zeros are also written and synced in slices of at
 * most this size, so that they do not hold up the log's own syncs.
 */
export const BOOT_SEGMENT_BYTES: number = 4 * 1024 * 1024
export const ZERO_SLICE_BYTES: number = 1024 * 1024
/**
 * Recovery reads this much at once, and more only for a longer batch. The calls cost little next to it, and it comes from the processor's
 * cache.
 */
export const READ_CHUNK_BYTES: number = 256 * 1024
/** The size of one batch, which holds at least one record. Further records go into further batches of the same sync. */
export const BATCH_BYTES_MAX: number = 4 * 1024 * 1024
/**
 * Payloads and costs of entries kept in memory, over all groups; entries not yet written are kept beyond it. This is enough for peers and
 * for an apply that keep up. More would be copied by the garbage collector and push the state out of the processor's cache.
 */
export const TAIL_BYTES_MAX: number = 4 * 1024 * 1024
/** The memory that an entry takes besides its payload, for the limit above. */
export const ENTRY_COST_BYTES = 120
/** The pause after the last sync before a marker tells the next recovery of it. */
export const IDLE_MARKER_MS = 10
/** The part of each segment that may be spent on records written again. */
export const REWRITE_FRACTION = 0.25
/** The most records that are written again at once: each is a synchronous read. */
export const REWRITE_RUNS_MAX = 4096
/** Records are written again only if the log is this many segments longer than it should be: compaction comes first. */
export const REWRITE_AFTER_SEGMENTS = 2
/** A file that is deleted when space runs out, so that a checkpoint can still free log. */
export const BALLAST_BYTES: number = 16 * 1024 * 1024
/** With less free space, or a part of a smaller disk, nodes refuse what needs space. */
export const LOW_SPACE_BYTES: number = 1024 * 1024 * 1024
/** The free space is asked for at most this often, and once for each segment. */
export const SPACE_CHECK_MS = 1000
/** A larger record is refused; the largest real one is a Raft entry of a few MiB. */
export const RECORD_BYTES_MAX: number = 256 * 1024 * 1024
