// Programs of Debian that a store or nemesis needs.
import { spawnSync } from 'node:child_process'
import { installPackages } from '../process/debian-package.ts'
import { NotHereError } from '../process/refusal.ts'

interface Needing {
  readonly name: string
  /** Debian packages, with a program (or file) of each by which it is found. */
  readonly packages?: Readonly<Record<string, string>>
}

/** Installs what is missing if that is allowed; throws otherwise. Has to be called where the network of the system is. */
export function needPrograms(parts: readonly Needing[], isAllowed: boolean): void {
  const missing = missingPackages(parts)
  if (missing.length === 0) return
  if (!isAllowed)
    throw new NotHereError(`not installed: ${missing.join(', ')} (give --install, or install them yourself)`)
  installPackages(...missing)
  const still = missingPackages(parts)
  if (still.length > 0) throw new Error(`installed, but not found: ${still.join(', ')}`)
}

/**
 * For tests, with Debian packages and a program of each. Where CI runs, which has to run every test, it installs what is missing. Elsewhere
 * it returns why a test has to be skipped; null if it can run.
 */
export function lackOf(packages: Readonly<Record<string, string>>): string | null {
  const part = { name: 'test', packages }
  if (process.env['CI'] === 'true') needPrograms([part], true)
  const missing = missingPackages([part])
  return missing.length === 0 ? null : `not installed: ${missing.join(', ')}`
}

export function missingPackages(parts: readonly Needing[]): string[] {
  const needed = new Map(parts.flatMap(({ packages = {} }) => Object.entries(packages)))
  return [...needed].filter(([, program]) => !isFound(program)).map(([name]) => name)
}

/** Returns whether there is such a program on the path, or a file if it is one. */
const isFound = (program: string): boolean =>
  spawnSync('sh', ['-c', 'command -v "$1" || test -e "$1"', 'sh', program]).status === 0
