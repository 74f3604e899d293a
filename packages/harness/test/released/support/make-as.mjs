// Runs the `make.mjs` of an earlier release for a later one. Such a script reads and writes the files beside it, so a copy has to run.
import { cpSync, rmSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'

/** `folder` is the later release's `build`, `data` or `files`. */
export async function makeAs(release, folder) {
  const copy = path.join(folder, `make-${release}.mjs`)
  cpSync(path.join(import.meta.dirname, '..', release, path.basename(folder), 'make.mjs'), copy)
  try {
    await import(pathToFileURL(copy).href)
  } finally {
    rmSync(copy)
  }
}
