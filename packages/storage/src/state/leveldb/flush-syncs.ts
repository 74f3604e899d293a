// Syncs the table of a flush while it grows, as RocksDB's `bytes_per_sync` does (docs/internals/storage.md, "Pauses").
//
// LevelDB syncs a table only when it is complete, and the table of a flush is as large as the write buffer. The log's syncs would queue
// behind all of it, and at the same moment on every replica, because replicas flush after the same writes.
import { type FileHandle, open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import process from 'node:process'
import { settleWithin } from './shared-lock.ts'

/** In this time, LevelDB writes about as much as one table of a compaction holds. */
const SYNC_INTERVAL_MS = 20
const FILE_NAME = /^\d+\.(?:ldb|log)$/

/** Runs `flush`, which must not reject, and waits for it. Rejects only if a sync has failed. */
export async function flushWithSyncs(directory: string, flush: () => Promise<void>): Promise<void> {
  // Linux reports a failed write-back to every open descriptor (fsync(2)). Elsewhere, these syncs could hide the failure from LevelDB.
  if (process.platform !== 'linux') return flush()
  const log = newest(await fileNames(directory), '.log')
  const flushed = flush()
  const endsSoon = (): Promise<boolean> => settleWithin([flushed], SYNC_INTERVAL_MS)
  try {
    while (!(await endsSoon())) {
      const names = await fileNames(directory)
      // LevelDB deletes its log when the table is complete. The flush may then still wait for a compaction.
      if (log === undefined || !names.includes(log)) return
      // One thread writes all tables, and it interrupts a compaction for a flush.
      const table = newest(names, '.ldb')
      const file = table === undefined ? null : await open(join(directory, table), 'r').catch(() => null)
      try {
        if (file !== null) await syncWhileGrowing(file, endsSoon)
      } finally {
        await file?.close()
      }
    }
  } finally {
    await flushed
  }
}

async function syncWhileGrowing(file: FileHandle, endsSoon: () => Promise<boolean>): Promise<void> {
  let syncedBytes = 0
  do {
    const bytes = (await file.stat().catch(() => null))?.size ?? 0
    if (bytes <= syncedBytes) return
    await file.datasync()
    syncedBytes = bytes
  } while (!(await endsSoon()))
}

/** An error only means that LevelDB syncs the whole table itself. */
async function fileNames(directory: string): Promise<string[]> {
  return (await readdir(directory).catch(() => [])).filter((name) => FILE_NAME.test(name))
}

function newest(names: readonly string[], extension: string): string | undefined {
  return names
    .filter((name) => name.endsWith(extension))
    .toSorted((one, other) => Number.parseInt(one, 10) - Number.parseInt(other, 10))
    .at(-1)
}
