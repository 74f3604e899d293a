// Ensures that LevelDB's tables hold only one version of each row. They may hold two if another release has had the database open
// (docs/internals/storage.md, "One version of each row").
import { rename, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { currentManifest, readManifest, readText, syncDirectory } from './files.ts'
import type { LiveTable } from './manifest.ts'
import { frozenIterator, type IterableDatabase } from './views.ts'

/**
 * This file marks the database as holding one version of each row. It stores the name of the manifest that was current at the time. LevelDB
 * creates a new manifest on every open, so a different name means that a release without this guarantee has opened the database since.
 */
const MARK_FILE = 'one-version'
/** 2 GiB, the most extra disk space that LevelDB needs during a compaction. */
const COMPACTION_HEADROOM_BYTES = 2_147_483_648
/** A key that sorts after every row key. */
export const LAST_KEY: Uint8Array = Buffer.alloc(64, 0xff)

export interface CompactableDatabase extends IterableDatabase {
  batch(): {
    put(key: Uint8Array, value: Uint8Array): unknown
    del(key: Uint8Array): unknown
    write(options: { sync: true }): Promise<void>
  }
  compactRange(start: Uint8Array, end: Uint8Array): Promise<void>
}

/** Returns true if the database in `directory` is new or is marked as holding one version of each row. The database must be closed. */
export async function hasOneVersion(directory: string): Promise<boolean> {
  const manifest = await currentManifest(directory)
  return manifest === null || manifest === (await readText(join(directory, MARK_FILE)))
}

/** Marks the open database as holding one version of each row. Its current manifest's name must already be durable. */
export async function markOneVersion(directory: string): Promise<void> {
  const file = join(directory, MARK_FILE)
  await writeFile(`${file}.new`, (await currentManifest(directory)) ?? '')
  await rename(`${file}.new`, file)
}

/**
 * Compacts all tables, which takes a few seconds per gigabyte. Returns false if there is not enough disk space, in which case the next
 * startup tries again.
 */
export async function mergeVersions(directory: string, database: CompactableDatabase): Promise<boolean> {
  const tables = (await readManifest(directory))?.tables ?? []
  const tableBytes = tables.reduce((sum, { bytes }) => sum + bytes, 0)
  const { bavail, frsize } = await statfs(directory)
  if (bavail * frsize < Math.min(tableBytes, COMPACTION_HEADROOM_BYTES)) return false
  await rewrite(database, sharedRows(tables))
  await database.compactRange(Buffer.alloc(0), LAST_KEY)
  await syncDirectory(directory)
  return true
}

/** Returns the keys whose versions are split across two adjacent tables of the same level. */
export function sharedRows(tables: readonly LiveTable[]): Buffer[] {
  // Skip level 0: its tables overlap anyway, and LevelDB always compacts them together.
  const sorted = tables
    .filter(({ level }) => level > 0)
    .toSorted((one, other) => one.level - other.level || one.smallest.compare(other.smallest))
  return sorted.flatMap(({ level, largest }, at) => {
    const next = sorted[at + 1]
    return next?.level === level && next.smallest.equals(largest) ? [largest] : []
  })
}

/**
 * Rewrites the rows unchanged, so that each new version is compacted together with all older versions. Otherwise a compaction could drop a
 * tombstone from one table, and the adjacent table would resurrect the row.
 */
async function rewrite(database: CompactableDatabase, keys: readonly Buffer[]): Promise<void> {
  const batch = database.batch()
  for (const key of keys) {
    const row = frozenIterator(database, {
      gte: key,
      lt: Buffer.concat([key, Buffer.of(0)]),
      fillCache: false,
    })
    const [found] = await row.nextv(1)
    await row.close()
    if (found === undefined) batch.del(key)
    else batch.put(key, found[1])
  }
  await batch.write({ sync: true })
}
