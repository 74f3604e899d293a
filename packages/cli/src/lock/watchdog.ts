// Stops a job whose wrapper and keeper have both been killed, for example by `kill -9`: nobody renews its lock any more.
import process from 'node:process'
import { binPath } from '../bin-path.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { LockedJob, type JobIdentity } from './job.ts'
import { WATCHDOG_ARGUMENT, WRAPPER_SOCKET_FD } from './messages.ts'
import { startShell } from './shell.ts'

/**
 * A shell waits, because it needs far less memory than Node. Its standard input ends without a line if the keeper dies. Descriptor 3 ends
 * with the wrapper, which stops the job itself while it lives. The shell sends no signals: shells disagree on how `kill` names a process
 * group.
 */
const script = `trap '' HUP INT QUIT TERM USR1 USR2; read -r line && exit; read -r line <&3; exec "$@"`

/** Starts the watchdog from the keeper. Returns the function that dismisses it. */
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
