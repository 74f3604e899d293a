// Runs one nightly job in its own process group, so that a timeout can kill all its processes.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { EXIT_SKIPPED } from '../os/errors.ts'
import type { Job } from './jobs.ts'
import type { Outcome } from './summary.ts'

/** The time limit for one job. The longest job, the long tier, takes about half of it on two cores. */
export const JOB_MS_MAX: number = 60 * 60_000
/** After SIGTERM a job has this long to remove its nodes and directories. */
const STOP_MS_MAX = 30_000

export interface JobOptions {
  /** The folder whose `package.json` has the job's script. */
  readonly directory: string
  readonly logFile: string
  /** The time remaining for the whole nightly run. */
  readonly remainingMs: number
  readonly jobMsMax?: number
}

export async function runJob(job: Job, options: JobOptions): Promise<Outcome> {
  const { directory, logFile, remainingMs, jobMsMax = JOB_MS_MAX } = options
  const variables = Object.entries(job.environment ?? {}).map(([name, value]) => [name, `${value}`])
  const log = openSync(logFile, 'w')
  const child = spawn('npm', ['run', job.script, '--', ...job.args], {
    cwd: directory,
    env: { ...process.env, ...Object.fromEntries(variables) },
    stdio: ['ignore', log, log],
    detached: true,
  })
  closeSync(log)
  const stop = (): void => signalGroup(child.pid, 'SIGTERM')
  const kill = (): void => signalGroup(child.pid, 'SIGKILL')
  let isTimedOut = false
  const limitMs = Math.min(remainingMs, jobMsMax)
  const timers = [
    setTimeout(() => {
      isTimedOut = true
      stop()
    }, limitMs),
    setTimeout(kill, limitMs + STOP_MS_MAX),
  ]
  // Stop the job on exit, because Ctrl-C does not reach its process group.
  process.once('exit', stop)
  try {
    const [code] = (await once(child, 'exit')) as [number | null]
    if (isTimedOut) return remainingMs < jobMsMax ? 'interrupted' : 'hung'
    if (code === EXIT_SKIPPED) return 'unavailable'
    return code === 0 ? 'passed' : 'failed'
  } finally {
    for (const timer of timers) clearTimeout(timer)
    process.off('exit', stop)
    // Stop any leftover processes, which would disturb the next job.
    stop()
  }
}

function signalGroup(leader: number | undefined, signal: NodeJS.Signals): void {
  try {
    if (leader !== undefined) process.kill(-leader, signal)
  } catch {
    // All processes in the group have already exited.
  }
}
