// Writes files that only their owner may read: that of the directory, if root writes them.
import { chownToParent } from '@quorate/runtime'
import { renameSync, rmSync, writeFileSync } from 'node:fs'

/** Takes the place of a file that is there at once, whoever could read that. */
export function writeSecret(file: string, text: string): void {
  const next = `${file}.new`
  rmSync(next, { force: true })
  writeFileSync(next, text, { mode: 0o600 })
  chownToParent(next)
  renameSync(next, file)
}
