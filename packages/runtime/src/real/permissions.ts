// Keeps a node's data from the other users of the machine. The modes are explicit, because the umask belongs to the application.
import fs from 'node:fs'

/** LevelDB chooses the mode of its own files, so only their directory protects them. */
export const PRIVATE_DIRECTORY_MODE = 0o700
/** The data directory itself may be the operator's, and open to all, so the files in it need their own protection. */
export const PRIVATE_FILE_MODE = 0o600

const GROUP_AND_OTHERS = 0o077

/**
 * Takes all permissions of a file or directory from its group and from others. It leaves a symbolic link alone, because the operator chose
 * its target, which may be shared.
 */
export function makePrivate(file: string): void {
  try {
    const stats = fs.lstatSync(file)
    if (!stats.isSymbolicLink() && (stats.mode & GROUP_AND_OTHERS) !== 0)
      fs.chmodSync(file, stats.mode & 0o7777 & ~GROUP_AND_OTHERS)
  } catch {
    // The file is missing, its file system has no modes, or it belongs to another user, as on a volume that is shared through its group.
  }
}
