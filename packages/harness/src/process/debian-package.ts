// Finds and installs the Debian packages that stores, faults, tests and benchmarks need.
import { spawnSync } from 'node:child_process'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { UnsupportedEnvironmentError } from './errors.ts'

/** Debian asks this program before it starts a service. */
const SERVICE_POLICY = '/usr/sbin/policy-rc.d'

interface PackageRequirement {
  readonly name: string
  /** Debian packages, with a program (or file) of each by which it is found. */
  readonly packages?: Readonly<Record<string, string>>
}

/** Installs what is missing if that is allowed; throws otherwise. Has to be called where the network of the system is. */
export function ensurePackages(requirements: readonly PackageRequirement[], isAllowed: boolean): void {
  const missing = missingPackages(requirements)
  if (missing.length === 0) return
  if (!isAllowed)
    throw new UnsupportedEnvironmentError(
      `not installed: ${missing.join(', ')} (pass --install, or install them yourself)`,
    )
  installPackages(...missing)
  const still = missingPackages(requirements)
  if (still.length > 0) throw new Error(`installed, but not found: ${still.join(', ')}`)
}

/**
 * For tests, with Debian packages and a program of each. Where CI runs, which has to run every test, it installs what is missing. Elsewhere
 * it returns why a test has to be skipped; null if it can run.
 */
export function skipReasonFor(packages: Readonly<Record<string, string>>): string | null {
  const part = { name: 'test', packages }
  if (process.env['CI'] === 'true') ensurePackages([part], true)
  const missing = missingPackages([part])
  return missing.length === 0 ? null : `not installed: ${missing.join(', ')}`
}

export function missingPackages(requirements: readonly PackageRequirement[]): string[] {
  const needed = new Map(requirements.flatMap(({ packages = {} }) => Object.entries(packages)))
  return [...needed].filter(([, program]) => !isFound(program)).map(([name]) => name)
}

/** Installs Debian packages with their dependencies, and starts none of their services. Throws if that fails. */
export function installPackages(...names: readonly string[]): void {
  const isOwnPolicy = !existsSync(SERVICE_POLICY)
  // 101 forbids it. The policy ends with this process, should that be killed before it can remove the file.
  const policy = `#!/bin/sh\ntest -e /proc/${process.pid} && exit 101\nexit 0\n`
  if (isOwnPolicy) writeFileSync(SERVICE_POLICY, policy, { mode: 0o755 })
  try {
    for (const step of [['update'], ['install', '--yes', '--no-install-recommends', ...names]]) {
      const { status } = spawnSync('apt-get', step, {
        stdio: ['ignore', 2, 2],
        env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
      })
      if (status !== 0) throw new Error(`apt-get ${step.join(' ')} failed`)
    }
  } finally {
    if (isOwnPolicy) rmSync(SERVICE_POLICY)
  }
}

/** Returns whether there is such a program on the path, or a file if it is one. */
const isFound = (program: string): boolean =>
  spawnSync('sh', ['-c', 'command -v "$1" || test -e "$1"', 'sh', program]).status === 0
