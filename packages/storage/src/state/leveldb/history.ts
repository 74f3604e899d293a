// Decides when LevelDB is reopened (docs/internals/storage.md, "Reopening").
//
// LevelDB 1.20 appends each flush and compaction to its MANIFEST and its LOG, here called its history, and begins new files only when it
// opens. While it opens, it holds every table that the manifest has ever listed in memory.
//
// A long view, a full disk or a damaged manifest postpones the reopening.
import { stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { diskLimitsFor } from '../../disk-limits.ts'
import { currentManifest, nullIfMissing } from './files.ts'

/** LevelDB reads a manifest of this size in a fraction of a second. A small disk gets less, as it does for its tables. */
export const HISTORY_GROWTH_BYTES: number = 16 * 1024 * 1024
/** The history is measured after this many batches. A postponed reopening delays a write, and is thus not tried too often. */
export const HISTORY_CHECK_BATCHES = 256

/** Returns the size of the current manifest and of LOG. */
export async function historyBytes(directory: string): Promise<number> {
  let bytes = 0
  for (const name of [await currentManifest(directory), 'LOG'])
    if (name !== null) bytes += (await nullIfMissing(stat(join(directory, name))))?.size ?? 0
  return bytes
}

/** `openedBytes` is the size that the history had when the database was last opened. */
export async function shouldReopen(directory: string, openedBytes: number): Promise<boolean> {
  const { bavail, blocks, frsize } = await statfs(directory)
  const { lowBytes, tableScale } = diskLimitsFor(blocks * frsize)
  // Opening writes files, and a failure would halt a node that can still serve reads and deletes.
  if (bavail * frsize < lowBytes) return false
  // A new manifest lists all tables. With very long keys it is large, and must then double before it is written again.
  return (
    (await historyBytes(directory)) - openedBytes >= Math.max(tableScale * HISTORY_GROWTH_BYTES, openedBytes)
  )
}
