// Removes what is left of a renamed package. Git keeps its ignored files, and the tests would take their folder for a package.
import { readdirSync, rmSync } from 'node:fs'
import path from 'node:path'

const leftovers = new Set(['.DS_Store', 'dist', 'node_modules', 'tsconfig.tsbuildinfo'])

/** A folder with any other file stays, because somebody may be working in it. */
export function removeStalePackages(packages) {
  for (const entry of readdirSync(packages, { withFileTypes: true })) {
    const directory = path.join(packages, entry.name)
    if (entry.isDirectory() && readdirSync(directory).every((name) => leftovers.has(name)))
      rmSync(directory, { recursive: true })
  }
}
