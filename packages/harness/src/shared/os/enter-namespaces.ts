// Reruns this command in new network, mount and PID namespaces, which the kernel removes when their last process exits.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { ensurePackages } from './debian-package.ts'

/** An environment variable that is set for the command that runs inside the namespaces. */
const INSIDE = 'QUORATE_HARNESS_INSIDE'
/** A command prefix that makes the kernel kill the command when this process exits, even by SIGKILL. */
const DIE_WITH_PARENT = ['setpriv', '--pdeathsig', 'KILL']
const UNSHARE_COMMAND = ['unshare', '--net', '--mount', '--pid', '--fork', '--mount-proc', '--kill-child']

/**
 * The process must also have PID 1, as the first process of a new namespace does. Otherwise a stray environment variable could make the
 * harness change the host's network.
 */
export const isInNamespaces: boolean = process.env[INSIDE] !== undefined && process.pid === 1

/**
 * Reruns this command inside new namespaces, with the `added` arguments, and resolves with its exit code. Resolves with null if it is
 * already inside, or if namespaces are unavailable. Call this only after all steps that need the host's network.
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

/**
 * Returns the Debian packages that network faults need on this system, each with a program that it installs. Slow links also need socat.
 */
export function networkPackages(isSlow: boolean = false): Readonly<Record<string, string>> {
  if (!isInNamespaces && !canCreateNamespaces()) return {}
  return { nftables: 'nft', ...(isSlow ? { socat: 'socat' } : {}) }
}

export function canCreateNamespaces(): boolean {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return false
  return canRun([...DIE_WITH_PARENT, ...UNSHARE_COMMAND])
}

/** Returns a command prefix that makes the command die with this process, or an empty list if the system does not support that. */
export const dieWithParentPrefix = (): readonly string[] => (canRun(DIE_WITH_PARENT) ? DIE_WITH_PARENT : [])

const canRun = (prefix: readonly string[]): boolean => spawnSync('env', [...prefix, 'true']).status === 0
