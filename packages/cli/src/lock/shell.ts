// Starts the small shell scripts that help `quorate lock`. They use only what POSIX promises, so BusyBox runs them too.
import { type ChildProcess, spawn, type SpawnOptions } from 'node:child_process'
import process from 'node:process'

/** `name` shows in `ps`. An image may have no shell, so a failure to start only emits `close`. */
export function startShell(
  script: string,
  [name, ...args]: readonly [name: string, ...words: string[]],
  options: Pick<SpawnOptions, 'stdio' | 'detached'>,
): ChildProcess {
  const PATH = [process.env['PATH'], '/bin'].filter(Boolean).join(':')
  // Where `sh` is bash, these two would give `read` a timeout, or end the script at a failure.
  const env = { ...process.env, PATH, TMOUT: undefined, SHELLOPTS: undefined }
  const shell = spawn('sh', ['-c', script, name, ...args], { ...options, env })
  shell.on('error', () => {})
  shell.stdin?.on('error', () => {})
  return shell
}
