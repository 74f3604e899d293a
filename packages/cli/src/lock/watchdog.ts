// Stops a job whose wrapper and supervisor have both been killed, for example by `kill -9`, because its lock is no longer being renewed.
import process from 'node:process'
import { binPath } from '../bin-path.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { LockedJob, type JobIdentity } from './job.ts'
import { WATCHDOG_ARGUMENT, WRAPPER_SOCKET_FD } from './messages.ts'
import { startShell } from './shell.ts'

/**
 * The watchdog is a shell script, because a waiting shell needs far less memory than Node. It has three steps:
 * 1. Read standard input. EOF without a line means that the supervisor has died.
 * 2. Wait for descriptor 3 to close, which means that the wrapper has died too. A live wrapper stops the job itself.
 * 3. Run Node to send the signals, because shells differ in the `kill` syntax for process groups.
 */
const script = `trap '' HUP INT QUIT TERM USR1 USR2; read -r line && exit; read -r line <&3; exec "$@"`

/** Starts the watchdog from the supervisor process. Returns a function that makes the watchdog exit without stopping the job. */
export function startWatchdog(job: JobIdentity): () => Promise<void> {
  if (process.platform === 'win32') return () => Promise.resolve()
  const stopJob = [process.execPath, binPath, WATCHDOG_ARGUMENT, JSON.stringify(job)]
  const shell = startShell(script, ['quorate-watchdog', ...stopJob], {
    stdio: ['pipe', 'ignore', 'ignore', WRAPPER_SOCKET_FD],
    detached: true,
  })
  const closed = new Promise<void>((resolve) => shell.once('close', () => resolve()))
  return () => {
    shell.stdin?.end('\n')
    return closed
  }
}

export async function runWatchdog(identity: string): Promise<ExitCode> {
  await new LockedJob(JSON.parse(identity) as JobIdentity).stop()
  return exitCodes.done
}
