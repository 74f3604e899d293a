// Makes sure that the tables of a LevelDB hold one version of each row. Two can be there if another release had the database open
// (docs/internals/storage.md, "One version of each row").
import { readFile, rename, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { currentManifest, nullIfMissing, readTables, syncDirectory } from './level-files.ts'
import type { LiveTable } from './level-manifest.ts'
import { frozenIterator, type IterableDatabase } from './level-views.ts'

/** Names the manifest of the last opening by a release that leaves one version of each row. Other releases leave another manifest. */
const MARK_FILE = 'one-version'
/** 2 GiB: the most that LevelDB needs while it merges tables, besides the tables themselves. */
const COMPACTION_HEADROOM_BYTES = 2_147_483_648
/** Above all keys of rows. */
const LAST_KEY = Buffer.alloc(64, 0xff)

export interface CompactableDatabase extends IterableDatabase {
  batch(): {
    put(key: Uint8Array, value: Uint8Array): unknown
    del(key: Uint8Array): unknown
    write(options: { sync: true }): Promise<void>
  }
  compactRange(start: Uint8Array, end: Uint8Array): Promise<void>
}

/** Returns true if the database in `directory`, which is not open, is new or holds one version of each row. */
export async function hasOneVersion(directory: string): Promise<boolean> {
  const manifest = await currentManifest(directory)
  return manifest === null || manifest === (await nullIfMissing(readFile(join(directory, MARK_FILE), 'utf8')))
}

/** Notes that the open database holds one version of each row. The name of its manifest must be durable. */
export async function markOneVersion(directory: string): Promise<void> {
  const file = join(directory, MARK_FILE)
  await writeFile(`${file}.new`, (await currentManifest(directory)) ?? '')
  await rename(`${file}.new`, file)
}

/**
 * Merges all tables, which takes some seconds for each gigabyte. Returns false if there is no room for that: then the next start does it.
 */
export async function mergeVersions(directory: string, database: CompactableDatabase): Promise<boolean> {
  const tables = (await readTables(directory)) ?? []
  const tableBytes = tables.reduce((sum, { bytes }) => sum + bytes, 0)
  const { bavail, bsize } = await statfs(directory)
  if (bavail * bsize < Math.min(tableBytes, COMPACTION_HEADROOM_BYTES)) return false
  await rewrite(database, sharedRows(tables))
  await database.compactRange(Buffer.alloc(0), LAST_KEY)
  await syncDirectory(directory)
  return true
}

/** Returns the keys of the rows of which one table holds a newer version, and the next table of the level an older one. */
export function sharedRows(tables: readonly LiveTable[]): Buffer[] {
  // Tables of level 0 overlap anyway, and LevelDB always takes all of them.
  const sorted = tables
    .filter(({ level }) => level > 0)
    .toSorted((one, other) => one.level - other.level || one.smallest.compare(other.smallest))
  return sorted.flatMap(({ level, largest }, at) => {
    const next = sorted[at + 1]
    return next?.level === level && next.smallest.equals(largest) ? [largest] : []
  })
}

/**
 * Writes the rows again, as they are. Their new versions go down together with all older ones; otherwise the merge could drop the mark of
 * a deletion in one table, and the next table would bring the row back.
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
