// The work directory of a test or benchmark. A failed test keeps it, so that its logs and data can be inspected.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'

export function makeWorkDirectory(name: string, parent: string = tmpdir()): string {
  return mkdtempSync(path.join(parent, `quorate-${name}-`))
}

export function removeWorkDirectory(directory: string): void {
  rmSync(directory, { recursive: true, force: true })
}
