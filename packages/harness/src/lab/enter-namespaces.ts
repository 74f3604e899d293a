// Runs this command again in namespaces of its own (network, mounts, processes), which the kernel removes with its last process.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { needPrograms } from '../process/debian-package.ts'

/** Set in the environment of the command that runs inside. */
const INSIDE = 'QUORATE_HARNESS_INSIDE'
/** Before a command: the kernel kills it when this process is gone, even if SIGKILL ended it. */
const DIE_TOO = ['setpriv', '--pdeathsig', 'KILL']
const OWN = ['unshare', '--net', '--mount', '--pid', '--fork', '--mount-proc', '--kill-child']

/** The first process of the namespaces has number 1: outside nobody may change the network, whatever the environment says. */
export const isInside: boolean = process.env[INSIDE] !== undefined && process.pid === 1

/**
 * Resolves with the exit code of this command once it has run inside, with these arguments added; null if it is inside already, or if this
 * user or system can have no namespaces. Has to be called after everything that needs the network of the system.
 */
export async function runInside(added: readonly string[], isInstalling: boolean): Promise<number | null> {
  if (isInside || !canEnter()) return null
  needPrograms([{ name: 'namespaces', packages: { iproute2: 'ip' } }], isInstalling)
  const [, script = '', ...given] = process.argv
  const command = [process.execPath, ...process.execArgv, script, ...given, ...added]
  const child = spawn('env', [...DIE_TOO, ...OWN, ...command], {
    stdio: 'inherit',
    env: { ...process.env, [INSIDE]: '1' },
  })
  const [code] = (await once(child, 'exit')) as [number | null]
  return code ?? 1
}

/** Returns the Debian packages that faults of the network need here, with a program of each; slow links need one more. */
export function networkPackages(isSlow: boolean = false): Readonly<Record<string, string>> {
  if (!isInside && !canEnter()) return {}
  return { nftables: 'nft', ...(isSlow ? { socat: 'socat' } : {}) }
}

export function canEnter(): boolean {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return false
  return canRun([...DIE_TOO, ...OWN])
}

/** Returns what stands before a command that has to end with this process; nothing where the system cannot do it. */
export const endWithThis = (): readonly string[] => (canRun(DIE_TOO) ? DIE_TOO : [])

const canRun = (prefix: readonly string[]): boolean => spawnSync('env', [...prefix, 'true']).status === 0
