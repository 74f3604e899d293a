// Lists the space that the files below a directory occupy (`Disk.walk`).
import { lstat, opendir } from 'node:fs/promises'
import path from 'node:path'
import { DiskError, type FileUsage } from '../disk.ts'
import { systemErrorCode } from './system-error.ts'

/** The unit of `st_blocks`, whatever the file system's block size is. */
const STAT_BLOCK_BYTES = 512
/** A file may be deleted during the walk, and only root may list the `lost+found` of a volume. */
const SKIPPED_CODES = new Set(['ENOENT', 'EACCES', 'EPERM'])

/** Makes one system call at a time, because the log's syncs share the thread pool. */
export async function* walkDirectory(
  root: string,
  parents: readonly string[] = [],
): AsyncGenerator<FileUsage> {
  const directory = path.join(root, ...parents)
  try {
    for await (const { name } of await opendir(directory)) {
      const stats = await lstat(path.join(directory, name)).catch(nullIfSkipped)
      if (stats === null) continue
      const names = [...parents, name]
      yield { names, bytes: stats.blocks * STAT_BLOCK_BYTES }
      if (stats.isDirectory()) yield* walkDirectory(root, names)
    }
  } catch (error) {
    if (parents.length > 0) return void nullIfSkipped(error)
    const code = systemErrorCode(error)
    throw code === null ? error : new DiskError(code, `walk ${root}: ${String(error)}`, { cause: error })
  }
}

function nullIfSkipped(error: unknown): null {
  if (SKIPPED_CODES.has(systemErrorCode(error) ?? '')) return null
  throw error
}
