// Files that root makes belong to the owner of their directory. A command that root typed once must not keep the user of a service out of its
// own data directory.
import fs from 'node:fs'
import path from 'node:path'
import process from 'node:process'

/**
 * Gives a file or directory the owner of the directory that it is in, if this process runs as root. Errors are no failure: some file servers
 * let nobody change an owner, and then everything belongs to the same user anyway.
 */
export function chownToParent(made: string): void {
  if (process.getuid?.() !== 0) return
  try {
    const { uid, gid } = fs.statSync(path.dirname(path.resolve(made)))
    const own = fs.lstatSync(made)
    if (own.uid !== uid || own.gid !== gid) fs.lchownSync(made, uid, gid)
  } catch {
    // See above. A file that is gone needs no owner.
  }
}

/** Does the same with a directory and everything in it: the files of a library, which does not say when it makes one. */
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
