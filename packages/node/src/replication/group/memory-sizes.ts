// Divides a node's memory between clean and dirty entries. The measurements are in docs/operations/sizing.md, "Memory".
import { largeProgramLimits } from '@quorate/protocol'
import { HOT_BYTES_MAX } from '@quorate/state-machine'
import { MIB } from '../../base/settings.ts'

export interface MemorySizes {
  /** Maximum bytes of clean entries across all shards. */
  readonly entryBytesMax: number
  /** Maximum bytes of clean entries in one shard, unless the cache `grows`. */
  readonly shardEntryBytesMax: number
  /** True if the cache may exceed `shardEntryBytesMax` for each shard while the machine has memory to spare. */
  readonly grows: boolean
  /** Maximum bytes of dirty entries waiting for a checkpoint. Beyond it, writes are refused as `checkpoint_lag`, and apply waits. */
  readonly changedBytesMax: number
  /** The largest body of a large program that this node accepts. */
  readonly largeProgramBytes: number
}

/** Memory that a node uses under load, excluding entries: Node.js itself, its heap and garbage, LevelDB and connections. */
const BASE_BYTES = 320 * MIB
/** Extra memory used if the allocator retains LevelDB's freed memory separately for each thread. */
const THREADS_BYTES = 160 * MIB
/** Bytes of memory used per byte of entries. The overhead comes from allocating and freeing in blocks. */
export const ENTRY_COST = 1.35
/**
 * Bytes of memory used per byte of dirty entries, which also have copies in the checkpoint batch, in LevelDB and in uncollected garbage.
 */
const DIRTY_COST = 5
/** Fraction of memory for dirty entries, before multiplying by `DIRTY_COST`. With 3 GiB of memory or more, they get their maximum. */
const DIRTY_FRACTION = 0.1
const DIRTY_BYTES = { min: 24 * MIB, max: 256 * MIB }
const ENTRY_BYTES_MIN = 8 * MIB
/** With this much memory in total, a node accepts the largest programs. */
const LARGE_PROGRAMS_MEMORY_BYTES = 2_048 * MIB
/** Above the body of any ordinary program. */
const LARGE_PROGRAM_BYTES_MIN = 4 * MIB

/** Returns the memory that a node uses without any entries. For `isShared`, see `ProcessMemory`. */
export function baseBytes(isShared: boolean): number {
  return isShared ? BASE_BYTES : BASE_BYTES + THREADS_BYTES
}

/**
 * Returns the minimum memory for entries, on top of `baseBytes`. `requestedBytes` is the configured size of the entries to keep in memory,
 * if any.
 */
export function neededBytes(requestedBytes: number = ENTRY_BYTES_MIN): number {
  return Math.ceil(DIRTY_COST * DIRTY_BYTES.min + ENTRY_COST * requestedBytes)
}

/** Divides `availableBytes` between clean and dirty entries. If there is too little memory, each limit is set to its minimum. */
export function memorySizes(availableBytes: number, requested?: number | 'auto'): MemorySizes {
  const requestedBytes = requested === 'auto' ? undefined : requested
  const { min, max } = DIRTY_BYTES
  const besideEntries = (availableBytes - ENTRY_COST * (requestedBytes ?? ENTRY_BYTES_MIN)) / DIRTY_COST
  const changedBytesMax = Math.floor(
    Math.max(min, Math.min(max, availableBytes * DIRTY_FRACTION, besideEntries)),
  )
  const share = Math.min(1, (BASE_BYTES + availableBytes) / LARGE_PROGRAMS_MEMORY_BYTES)
  const largeProgramBytes = Math.max(
    LARGE_PROGRAM_BYTES_MIN,
    Math.floor(share * largeProgramLimits.bodyBytes),
  )
  if (requestedBytes !== undefined)
    return {
      entryBytesMax: requestedBytes,
      shardEntryBytesMax: requestedBytes,
      grows: false,
      changedBytesMax,
      largeProgramBytes,
    }
  const left = (availableBytes - DIRTY_COST * changedBytesMax) / ENTRY_COST
  return {
    entryBytesMax: Math.floor(Math.max(ENTRY_BYTES_MIN, left)),
    shardEntryBytesMax: HOT_BYTES_MAX,
    grows: requested === 'auto',
    changedBytesMax,
    largeProgramBytes,
  }
}
