// Sizes the store's write buffer and the retained log for the amount of data (docs/internals/storage.md, "Bytes written" and "The
// write-ahead log").
//
// Snapshots of a large cache take minutes. So while a follower is down or lags behind a checkpoint, its leader's node keeps more log: up
// to half the size of its entries, and at most 1 GiB. It keeps less if memory is short, and no more than usual if the disk's reserve is
// near.
//
// Keys are spread evenly, so each round of compaction rewrites most of the store. The write buffer therefore grows with the data, from
// 16 to 256 MiB. On a disk below 4 GiB it does not grow.
//
// Rarer checkpoints would also save compactions, but would hold each byte in memory three times, and keep the log from reusing its
// segments. The costs of a large buffer are that two can be in memory, that the tables which wait for a compaction take as much disk as the
// data, and that a stop can take some seconds longer, because its flush waits for a running compaction.
import { type Storage, WRITE_BUFFER_BYTES_MIN } from '@quorate/storage'
import { SNAPSHOT_RETENTION_BYTES } from './log-retention.ts'

export interface NodeSizes {
  readonly storage: Pick<Storage, 'sizes' | 'hasHeadroomAfter'>
  /** Approximate size of all replicas in the store. */
  readonly storedBytes: number
  /** The memory for dirty entries, which includes their copies in LevelDB. */
  readonly changedBytesMax: number
}

/** The write buffer is this fraction of the stored bytes. LevelDB compacts four buffers at once, and rewrites most of the store for them. */
const WRITE_BUFFER_FRACTION = 1 / 4
/**
 * The write buffer holds the changes of at most this many ms. A larger one saves little at a low rate of writes, but a restart must replay
 * it, and the old versions of its rows stay on disk.
 */
const WRITE_BUFFER_MS = 60_000
/** The tables of up to this many write buffers wait for a compaction, which then needs as much space again. */
const WRITE_BUFFERS_ON_DISK = 12
/** A longer log than this fraction of the stored bytes would save a follower little compared with snapshots. */
const RETAINED_FRACTION = 1 / 2
/** The index of the log is in memory, and takes up to a quarter of the log's size if entries are small. */
const RETAINED_PER_CHANGED_BYTE = 8

/** Returns the size of the store's write buffer, which grows with the data and the rate of changes while memory and disk have room. */
export function writeBufferBytes(sizes: NodeSizes, changedBytesPerMs: number): number {
  const { storage, storedBytes, changedBytesMax } = sizes
  let bytes = Math.min(
    storedBytes * WRITE_BUFFER_FRACTION,
    changedBytesPerMs * WRITE_BUFFER_MS,
    changedBytesMax,
  )
  while (bytes >= WRITE_BUFFER_BYTES_MIN && !storage.hasHeadroomAfter(bytes * WRITE_BUFFERS_ON_DISK))
    bytes /= 2
  return bytes
}

/** Returns how much log to retain while a follower lags or is down. The log never grows into the disk's reserve for it. */
export function extendedRetentionBytes({ storage, storedBytes, changedBytesMax }: NodeSizes): number {
  const { lowBytes, retainBytesMax } = storage.sizes
  const bytes = Math.min(
    storedBytes * RETAINED_FRACTION,
    changedBytesMax * RETAINED_PER_CHANGED_BYTE,
    SNAPSHOT_RETENTION_BYTES,
    retainBytesMax,
  )
  return storage.hasHeadroomAfter(bytes + lowBytes) ? bytes : 0
}
