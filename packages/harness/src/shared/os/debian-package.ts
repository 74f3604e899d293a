// Finds and installs the Debian packages that stores, faults, tests and benchmarks need.
import { spawnSync } from 'node:child_process'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { UnsupportedEnvironmentError } from './errors.ts'

/** Debian runs this script to decide whether a newly installed service may start. */
const SERVICE_POLICY = '/usr/sbin/policy-rc.d'

interface PackageRequirement {
  readonly name: string
  /** The required Debian packages, each with a program or file that shows whether it is installed. */
  readonly packages?: Readonly<Record<string, string>>
}

/**
 * Installs the missing packages if `isAllowed`, and throws otherwise. It needs the host's network, so call it before entering namespaces.
 */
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
 * Returns the reason to skip a test that needs these Debian packages, or null if it can run. `packages` maps each package to a program that
 * it installs. CI must run every test, so in CI the missing packages are installed instead.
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
  // Exit code 101 forbids starting a service. The script only returns it while this process exists, so a file left behind after a kill is
  // harmless.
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

/** Returns whether `program` is a command on the PATH or the path of an existing file. */
const isFound = (program: string): boolean =>
  spawnSync('sh', ['-c', 'command -v "$1" || test -e "$1"', 'sh', program]).status === 0
