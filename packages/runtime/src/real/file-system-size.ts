// The size and free space of a file system. POSIX reports both in blocks of `f_frsize` bytes, which older versions of Node do not expose.
import { execFileSync } from 'node:child_process'
import fs from 'node:fs'
import path from 'node:path'

/** The largest block size of local file systems. A larger reported value may be the transfer size instead (1 MiB on virtiofs). */
const LOCAL_BLOCK_BYTES = 4096
const STAT_TIMEOUT_MS = 5_000

/** Caches the block size by directory, because it cannot change while the file system is mounted. */
const blockSizes = new Map<string, number>()

/** Returns the bytes that an unprivileged process may still write. */
export function freeBytesOf(directory: string): number {
  const stats = fs.statfsSync(directory)
  return stats.bavail * blockBytesOf(directory, stats)
}

export function totalBytesOf(directory: string): number {
  const stats = fs.statfsSync(directory)
  return stats.blocks * blockBytesOf(directory, stats)
}

function blockBytesOf(directory: string, stats: fs.StatsFs): number {
  if ('frsize' in stats && typeof stats.frsize === 'number' && stats.frsize > 0) return stats.frsize
  if (stats.bsize <= LOCAL_BLOCK_BYTES) return stats.bsize
  const known = blockSizes.get(directory) ?? queryBlockSize(directory) ?? stats.bsize
  blockSizes.set(directory, known)
  return known
}

/** Gets the block size from the GNU or BusyBox `stat` program. Returns null if that fails. */
function queryBlockSize(directory: string): number | null {
  try {
    const output = execFileSync('stat', ['-f', '-c', '%S', path.resolve(directory)], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
      timeout: STAT_TIMEOUT_MS,
    })
    const bytes = Number(output)
    return Number.isSafeInteger(bytes) && bytes > 0 ? bytes : null
  } catch {
    return null
  }
}
