// Runs child processes, either to completion or as services that can be killed, paused and restarted. They are killed when this process
// exits.
import { type ChildProcess, execFile, type ExecFileOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { promisify } from 'node:util'

export interface Launch {
  readonly program: string
  readonly arguments: readonly string[]
  /** Variables that are added to this process's environment. */
  readonly environment: Readonly<Record<string, string>>
  readonly directory?: string
}

/** Large enough to capture a command's full output, which is needed to diagnose a failure. */
const OUTPUT_BYTES_MAX = 64 * 2 ** 20
/** Enough for an uncaught error, which Node prints with its properties. */
const QUOTED_LINES_MAX = 12

const running = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})

export function killAtExit(child: ChildProcess): void {
  running.add(child)
  child.once('exit', () => running.delete(child))
}

/** Runs a program to completion and resolves with its stdout. If it fails, rejects with its stderr. */
export async function outputOf(
  program: string,
  args: readonly string[],
  options: Pick<ExecFileOptions, 'cwd' | 'env' | 'timeout'> = {},
): Promise<string> {
  const run = promisify(execFile)(program, args, {
    ...options,
    maxBuffer: OUTPUT_BYTES_MAX,
    encoding: 'utf8',
  })
  killAtExit(run.child)
  return (await run).stdout
}

export abstract class RestartableProcess {
  readonly name: string
  /** The file to which the program's output is appended, across restarts. */
  readonly logFile: string
  /** The main process first, followed by its sidecar processes, which are killed when it exits. */
  #children: readonly ChildProcess[] = []

  constructor(name: string, logFile: string) {
    this.name = name
    this.logFile = logFile
  }

  /** Null while the program is not running. */
  get pid(): number | null {
    return this.#children[0]?.pid ?? null
  }

  /** The pids of the main process and its sidecars. */
  get pids(): number[] {
    return this.#children.flatMap(({ pid }) => pid ?? [])
  }

  get running(): boolean {
    return this.#children.length > 0
  }

  start(): void {
    if (this.running) throw new Error(`${this.name} is already running`)
    const children = this.launches().map((launch) => this.#spawn(launch))
    const [first, ...others] = children
    this.#children = children
    first?.once('exit', () => {
      for (const other of others) other.kill('SIGKILL')
      if (this.#children === children) this.#children = []
    })
  }

  /** Sends SIGKILL and waits until the program has exited. Returns false if it had already exited for another reason. */
  async kill(): Promise<boolean> {
    return this.#end('SIGKILL')
  }

  /** Stops the program gracefully with SIGTERM, and waits until it has exited. */
  async stop(): Promise<boolean> {
    return this.#end('SIGTERM')
  }

  /** Pauses or resumes the program. */
  signal(name: 'SIGSTOP' | 'SIGCONT'): void {
    for (const child of this.#children) child.kill(name)
  }

  /** Resolves with the exit code once the program has exited. The code is null if it was killed by a signal or was not running. */
  async ended(): Promise<number | null> {
    const [first] = this.#children
    if (first === undefined) return null
    await once(first, 'exit')
    return first.exitCode
  }

  /** Returns the last lines of the log, which usually say why the program ended. */
  logTail(lines: number = 5): string {
    return readFileSync(this.logFile, 'utf8').trimEnd().split('\n').slice(-lines).join('\n')
  }

  /** Names the log and quotes its end. Stack frames are left out, because they would displace the error's message. */
  describeLog(): string {
    const lines = this.logTail(Infinity)
      .split('\n')
      .filter((line) => !/^\s+at |^$/.test(line))
    if (lines.length === 0) return `${this.logFile} is empty`
    return [`${this.logFile} ends with:`, ...lines.slice(-QUOTED_LINES_MAX)].join('\n  ')
  }

  /** Returns the processes to launch at the next start, with the main program first. */
  protected abstract launches(): readonly Launch[]

  #spawn({ program, arguments: args, environment, directory }: Launch): ChildProcess {
    const log = openSync(this.logFile, 'a')
    const child = spawn(program, args, {
      cwd: directory,
      stdio: ['ignore', log, log],
      env: { ...process.env, ...environment },
    })
    closeSync(log)
    killAtExit(child)
    return child
  }

  async #end(signal: 'SIGKILL' | 'SIGTERM'): Promise<boolean> {
    if (!this.running) return false
    const children = this.#children.filter((child) => running.has(child))
    const exits = children.map((child) => once(child, 'exit'))
    for (const child of children) child.kill(signal)
    await Promise.all(exits)
    return true
  }
}
