// One node of `quorate dev` as a child process.
import { spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { binPath } from '../bin-path.ts'
import { exitCodes } from '../exit-code.ts'
import type { PlannedNode } from './plan.ts'

export interface NodeProcess {
  readonly node: PlannedNode
  readonly pid: number | undefined
  /** How the process ended: `exit code 1`, `SIGKILL`, or why it could not be started. Null while it runs. */
  readonly ended: string | null
  /** Resolves when the process has ended; never rejects. */
  readonly end: Promise<void>
  signal(name: NodeJS.Signals): void
}

/**
 * Starts a node in its own process group, so that Ctrl-C only reaches `dev`, which then stops the nodes gracefully.
 *
 * If `dev` dies, the node's stdin pipe closes and the node exits, so no orphan keeps holding a port.
 */
export function startNode(node: PlannedNode): NodeProcess {
  const log = openSync(node.logFile, 'a')
  const child = spawn(
    process.execPath,
    ['--heap-growing-percent=600', binPath, ...node.args, '--stop-on-stdin-end'],
    {
      stdio: ['pipe', log, log],
      detached: true,
      // Set the libuv and glibc tuning variables from the parent, because they are read at process start. Inherited variables such as
      // NODE_OPTIONS are kept.
      env: {
        // Several nodes run on this machine, so save memory: with fewer malloc arenas, a node's threads reuse the memory that LevelDB has
        // freed.
        MALLOC_ARENA_MAX: '2',
        ...withoutSettings(process.env),
        UV_THREADPOOL_SIZE: process.env['UV_THREADPOOL_SIZE'] || '12',
      },
    },
  )
  closeSync(log)
  let ended: string | null = null
  const end = new Promise<void>((resolve) => {
    child.once('error', (error) => {
      ended ??= error.message
      resolve()
    })
    child.once('exit', (code, signal) => {
      ended ??= signal ?? `exit code ${code}`
      resolve()
    })
  })
  // Ignore the broken pipe error when a node dies, because its exit is already reported.
  child.stdin?.on('error', () => undefined)
  return {
    node,
    pid: child.pid,
    end,
    get ended() {
      return ended
    },
    signal: (name) => child.kill(name),
  }
}

/** Removes the `QUORATE_` variables, because they are meant for `dev` itself. The nodes get all their settings as flags. */
function withoutSettings(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !name.startsWith('QUORATE_')))
}

/** Returns the node's last log line, to help explain why it exited. */
export function lastLogLine({ logFile }: PlannedNode): string {
  return readFileSync(logFile, 'utf8').trimEnd().split('\n').at(-1) ?? ''
}

/** Returns true if the node has halted because it was removed from the cluster. Other failures share its exit code. */
export const hasHaltedAsRemoved = ({ node, ended }: NodeProcess): boolean =>
  ended === `exit code ${exitCodes.needsCare}` &&
  readFileSync(node.logFile, 'utf8')
    .match(/^(?:error:|the node has stopped,) .*/gm)
    ?.at(-1)
    ?.includes('(REMOVED)') === true
