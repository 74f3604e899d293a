// Divides the memory that a node may take among its entries. docs/operations/sizing.md, "Memory", has what was measured.
import { HOT_BYTES_MAX } from '@quorate/state-machine'

const MIB = 1_048_576

export interface MemorySizes {
  /** Most bytes of unchanged entries, of all shards together. */
  readonly entryBytesMax: number
  /** Most of them in one shard. */
  readonly shardEntryBytesMax: number
  /** Most bytes of changed entries that wait for a checkpoint. */
  readonly changedBytesMax: number
}

/** A node without entries under load: Node itself, its heap and garbage, LevelDB, connections. */
const BASE_BYTES = 320 * MIB
/** What is added if each thread keeps what LevelDB has freed in it. */
const THREADS_BYTES = 160 * MIB
/** What a byte of entries takes, as memory is taken and given back in pieces. */
const ENTRY_COST = 1.35
/** The same for a changed one: it is in the batch of a checkpoint, too, in LevelDB, and in what is not collected yet. */
const DIRTY_COST = 5
/** The part for changed entries, before their cost. From 3 GiB of memory on they get as much as they ever need. */
const DIRTY_FRACTION = 0.1
const DIRTY_BYTES = { min: 24 * MIB, max: 256 * MIB }
const ENTRY_BYTES_MIN = 8 * MIB

/** Returns what a node takes before it has any entry. `isShared`: see `ProcessMemory`. */
export function baseBytes(isShared: boolean): number {
  return isShared ? BASE_BYTES : BASE_BYTES + THREADS_BYTES
}

/** Returns what entries need at least beside that. `requestedBytes` are what the settings want in memory; undefined if they say nothing. */
export function neededBytes(requestedBytes: number = ENTRY_BYTES_MIN): number {
  return Math.ceil(DIRTY_COST * DIRTY_BYTES.min + ENTRY_COST * requestedBytes)
}

/** Divides `availableBytes`. If entries need more, every part is as small as it gets. */
export function memorySizes(availableBytes: number, requestedBytes?: number): MemorySizes {
  const { min, max } = DIRTY_BYTES
  const besideEntries = (availableBytes - ENTRY_COST * (requestedBytes ?? ENTRY_BYTES_MIN)) / DIRTY_COST
  const changedBytesMax = Math.floor(
    Math.max(min, Math.min(max, availableBytes * DIRTY_FRACTION, besideEntries)),
  )
  if (requestedBytes !== undefined)
    return { entryBytesMax: requestedBytes, shardEntryBytesMax: requestedBytes, changedBytesMax }
  const left = (availableBytes - DIRTY_COST * changedBytesMax) / ENTRY_COST
  return {
    entryBytesMax: Math.floor(Math.max(ENTRY_BYTES_MIN, left)),
    shardEntryBytesMax: HOT_BYTES_MAX,
    changedBytesMax,
  }
}
