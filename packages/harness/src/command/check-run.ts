// Named runs that are no trial: they have no history of clients, and check something in a work directory.
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { canCreateNamespaces, isInNamespaces, rerunInNamespaces } from '../lab/enter-namespaces.ts'
import { UnsupportedEnvironmentError } from '../process/errors.ts'
import { printLine, progress } from '../process/report.ts'
import { makeWorkDirectory, removeWorkDirectory } from '../process/work-directory.ts'
import { type FlagTable, installFlag, type Values } from './flags.ts'
import type { NamedRun } from './named-run.ts'
import { ensurePackages } from '../process/debian-package.ts'

/** Set in the environment of a run that has only loopback. */
const ON_LOOPBACK = 'QUORATE_HARNESS_ON_LOOPBACK'

export interface Check<Table extends FlagTable> extends Omit<NamedRun<Table>, 'run'> {
  /** Debian packages that it needs, with a program of each by which it is found. */
  readonly packages?: Readonly<Record<string, string>>
  /**
   * `machines`: each machine of a lab gets a network of its own, which needs root on Linux. `loopback`: there is no other network, so
   * that neither a browser nor its page reaches anything else. Default: the network of this system.
   */
  readonly network?: 'machines' | 'loopback'
  /** Resolves with the violations, a sentence each. The directory is kept if there are any, or if the check throws. */
  check(values: Values<Table>, directory: string, operands: readonly string[]): Promise<readonly string[]>
}

export function checkRun<Table extends FlagTable>(check: Check<Table>): NamedRun {
  const { name, flags, packages = {}, network } = check
  const mayInstall = check.packages !== undefined || network === 'machines'
  return {
    ...check,
    flags: mayInstall ? { ...flags, install: installFlag } : flags,
    run: async (values: Values<Table>, operands) => {
      const install = values['install'] === true
      if (network === 'machines' && !isInNamespaces && !canCreateNamespaces())
        throw new UnsupportedEnvironmentError('namespaces need root on Linux')
      ensurePackages([{ name, packages }], install)
      if (network === 'loopback' && process.env[ON_LOOPBACK] === undefined) return runOnLoopback()
      const code = network === 'machines' ? await rerunInNamespaces([], install) : null
      return code ?? runCheck(check, values, operands)
    },
  }
}

async function runCheck<Table extends FlagTable>(
  check: Check<Table>,
  values: Values<Table>,
  operands: readonly string[],
): Promise<number> {
  const directory = makeWorkDirectory(check.name)
  let isOk = false
  try {
    const violations = await check.check(values, directory, operands)
    isOk = violations.length === 0
    for (const violation of violations) printLine(`VIOLATION ${violation}`)
    printLine(isOk ? 'verdict: ok' : `verdict: ${violations.length} violations`)
    return isOk ? 0 : 1
  } finally {
    if (isOk || readdirSync(directory).length === 0) removeWorkDirectory(directory)
    else progress(`kept ${directory}`)
  }
}

/** Runs this command again in a network that has only loopback; returns its exit code. */
function runOnLoopback(): number {
  const user = process.getuid?.() === 0 ? [] : ['--map-root-user']
  const command = [
    'sh',
    '-c',
    'ip link set lo up && exec "$@"',
    'sh',
    process.execPath,
    ...process.argv.slice(1),
  ]
  const { status, error } = spawnSync('unshare', [...user, '--net', ...command], {
    stdio: 'inherit',
    env: { ...process.env, [ON_LOOPBACK]: '1' },
  })
  if (error !== undefined) throw error
  return status ?? 1
}
