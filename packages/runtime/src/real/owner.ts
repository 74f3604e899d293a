// Gives files that root creates to the owner of their directory. Otherwise, running one command as root could lock the service user out of
// its own data directory.
import fs from 'node:fs'
import path from 'node:path'
import process from 'node:process'

/**
 * If this process runs as root, gives a file or directory the same owner as its parent directory. Errors are ignored: some file servers
 * forbid changing owners, and on those servers all files belong to the same user anyway.
 */
export function chownToParent(made: string): void {
  if (process.getuid?.() !== 0) return
  try {
    const { uid, gid } = fs.statSync(path.dirname(path.resolve(made)))
    const own = fs.lstatSync(made)
    if (own.uid !== uid || own.gid !== gid) fs.lchownSync(made, uid, gid)
  } catch {
    // Safe to ignore: the file server forbids changing owners, or the file has been deleted.
  }
}

/** Applies `chownToParent` to a directory and its entries. Needed for a library that creates files without notifying its caller. */
export function chownAllToParent(directory: string): void {
  if (process.getuid?.() !== 0) return
  chownToParent(directory)
  for (const name of namesIn(directory)) chownToParent(path.join(directory, name))
}

function namesIn(directory: string): string[] {
  try {
    return fs.readdirSync(directory)
  } catch {
    return []
  }
}
