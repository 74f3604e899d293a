// Starts the helper shell scripts of `quorate lock`. They use only POSIX features, so they also run on BusyBox.
import { type ChildProcess, spawn, type SpawnOptions } from 'node:child_process'
import process from 'node:process'

/** `name` is shown in `ps`. A container image may have no shell, so a failure to start is ignored and only emits `close`. */
export function startShell(
  script: string,
  [name, ...args]: readonly [name: string, ...words: string[]],
  options: Pick<SpawnOptions, 'stdio' | 'detached'>,
): ChildProcess {
  const PATH = [process.env['PATH'], '/bin'].filter(Boolean).join(':')
  // If `sh` is bash, TMOUT would give `read` a timeout, and SHELLOPTS could make the script exit when a command fails.
  const env = { ...process.env, PATH, TMOUT: undefined, SHELLOPTS: undefined }
  const shell = spawn('sh', ['-c', script, name, ...args], { ...options, env })
  shell.on('error', () => {})
  shell.stdin?.on('error', () => {})
  return shell
}
