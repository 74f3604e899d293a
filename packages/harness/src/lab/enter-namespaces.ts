// Runs this command again in namespaces of its own (network, mounts, processes), which the kernel removes with its last process.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { ensurePackages } from '../process/debian-package.ts'

/** Set in the environment of the command that runs inside. */
const INSIDE = 'QUORATE_HARNESS_INSIDE'
/** Before a command: the kernel kills it when this process is gone, even if SIGKILL ended it. */
const DIE_WITH_PARENT = ['setpriv', '--pdeathsig', 'KILL']
const UNSHARE_COMMAND = ['unshare', '--net', '--mount', '--pid', '--fork', '--mount-proc', '--kill-child']

/** The first process of the namespaces has number 1: outside nobody may change the network, whatever the environment says. */
export const isInNamespaces: boolean = process.env[INSIDE] !== undefined && process.pid === 1

/**
 * Resolves with the exit code of this command once it has run inside, with these arguments added; null if it is inside already, or if this
 * user or system can have no namespaces. Has to be called after everything that needs the network of the system.
 */
export async function rerunInNamespaces(
  added: readonly string[],
  isInstalling: boolean,
): Promise<number | null> {
  if (isInNamespaces || !canCreateNamespaces()) return null
  ensurePackages([{ name: 'namespaces', packages: { iproute2: 'ip' } }], isInstalling)
  const [, script = '', ...given] = process.argv
  const command = [process.execPath, ...process.execArgv, script, ...given, ...added]
  const child = spawn('env', [...DIE_WITH_PARENT, ...UNSHARE_COMMAND, ...command], {
    stdio: 'inherit',
    env: { ...process.env, [INSIDE]: '1' },
  })
  const [code] = (await once(child, 'exit')) as [number | null]
  return code ?? 1
}

/** Returns the Debian packages that faults of the network need here, with a program of each; slow links need one more. */
export function networkPackages(isSlow: boolean = false): Readonly<Record<string, string>> {
  if (!isInNamespaces && !canCreateNamespaces()) return {}
  return { nftables: 'nft', ...(isSlow ? { socat: 'socat' } : {}) }
}

export function canCreateNamespaces(): boolean {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return false
  return canRun([...DIE_WITH_PARENT, ...UNSHARE_COMMAND])
}

/** Returns what stands before a command that has to end with this process; nothing where the system cannot do it. */
export const dieWithParentPrefix = (): readonly string[] => (canRun(DIE_WITH_PARENT) ? DIE_WITH_PARENT : [])

const canRun = (prefix: readonly string[]): boolean => spawnSync('env', [...prefix, 'true']).status === 0
