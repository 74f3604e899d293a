// Named runs that execute their own check in a work directory. Unlike fault-injection trials, they record no client history.
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { canCreateNamespaces, isInNamespaces, rerunInNamespaces } from '../../shared/os/enter-namespaces.ts'
import { UnsupportedEnvironmentError } from '../../shared/os/errors.ts'
import { waitingUntil } from '../../shared/os/waits.ts'
import { printLine, progress } from '../../shared/command-line/output.ts'
import { makeWorkDirectory, removeWorkDirectory } from '../processes/work-directory.ts'
import { type FlagTable, installFlag, type Values } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { ensurePackages } from '../../shared/os/debian-package.ts'

/** An environment variable that names the work directory once the run has left the host's network. */
const PREPARED = 'QUORATE_HARNESS_PREPARED'

export interface Check<Table extends FlagTable> extends Omit<NamedRun<Table>, 'run'> {
  /** The Debian packages that the check needs, each with a program that is used to detect whether it is installed. */
  readonly packages?: Readonly<Record<string, string>>
  /**
   * The network isolation of the check. Default: the host's network.
   * - `machines`: each test machine gets its own network namespace, which requires root on Linux.
   * - `loopback`: only loopback is available, so a browser and its page cannot reach anything else.
   */
  readonly network?: 'machines' | 'loopback'
  /** For a check with a `network`: fills the directory while the host's network is still available, for example from the npm registry. */
  prepare?(values: Values<Table>, directory: string): Promise<void>
  /** Resolves with one message per violation. The directory is kept if there are violations or if the check throws. */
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
      if (network === 'loopback' && process.env[PREPARED] === undefined) {
        const directory = makeWorkDirectory(name)
        await waitingUntil(`${name} is prepared`, check.prepare?.(values, directory))
        return runOnLoopback(directory)
      }
      if (network === 'machines' && !isInNamespaces && check.prepare !== undefined) {
        const directory = makeWorkDirectory(name)
        await waitingUntil(`${name} is prepared`, check.prepare(values, directory))
        process.env[PREPARED] = directory
      }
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
  const directory = process.env[PREPARED] ?? makeWorkDirectory(check.name)
  let isOk = false
  try {
    const violations = await waitingUntil(
      `the check ${check.name} ends`,
      check.check(values, directory, operands),
    )
    isOk = violations.length === 0
    for (const violation of violations) printLine(`VIOLATION ${violation}`)
    printLine(isOk ? 'verdict: ok' : `verdict: ${violations.length} violations`)
    return isOk ? 0 : 1
  } finally {
    if (isOk || readdirSync(directory).length === 0) removeWorkDirectory(directory)
    else progress(`kept ${directory}`)
  }
}

/** Reruns this command in a network namespace that has only loopback, and returns its exit code. */
function runOnLoopback(directory: string): number {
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
    env: { ...process.env, [PREPARED]: directory },
  })
  if (error !== undefined) throw error
  return status ?? 1
}
