// Writes files that only their owner can read. When running as root, the file is given to the owner of its directory.
import { chownToParent } from './owner.ts'
import { PRIVATE_FILE_MODE } from './permissions.ts'
import { renameSync, rmSync, writeFileSync } from 'node:fs'

/** Atomically replaces any existing file, without inheriting its permissions. */
export function writeSecret(file: string, text: string): void {
  const next = `${file}.new`
  rmSync(next, { force: true })
  writeFileSync(next, text, { mode: PRIVATE_FILE_MODE })
  chownToParent(next)
  renameSync(next, file)
}
