// Programs that run as child processes, to their end or to be killed, paused and started again. They end with this process.
import { type ChildProcess, execFile, type ExecFileOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { promisify } from 'node:util'

export interface Launch {
  readonly program: string
  readonly arguments: readonly string[]
  /** Added to that of this process. */
  readonly environment: Readonly<Record<string, string>>
  readonly directory?: string
}

/** Room for all that a command writes, as its output says why it failed. */
const OUTPUT_BYTES_MAX = 64 * 2 ** 20

const running = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})

export function killAtExit(child: ChildProcess): void {
  running.add(child)
  child.once('exit', () => running.delete(child))
}

/** Runs a program to its end, and resolves with its output. Rejects with what it wrote to stderr if it fails. */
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
  /** Gets what the program writes, at each start behind what is there. */
  readonly logFile: string
  /** The first is the program itself. The others run beside it, and end with it. */
  #children: readonly ChildProcess[] = []

  constructor(name: string, logFile: string) {
    this.name = name
    this.logFile = logFile
  }

  /** Null while the program does not run. */
  get pid(): number | null {
    return this.#children[0]?.pid ?? null
  }

  /** Those of the program and of what runs beside it. */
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

  /** Sends SIGKILL and waits until the program is gone. Returns false if it was not running: something else had ended it. */
  async kill(): Promise<boolean> {
    return this.#end('SIGKILL')
  }

  /** Stops the program in order (SIGTERM), and waits until it is gone. */
  async stop(): Promise<boolean> {
    return this.#end('SIGTERM')
  }

  /** Pauses the program, or lets it go on. */
  signal(name: 'SIGSTOP' | 'SIGCONT'): void {
    for (const child of this.#children) child.kill(name)
  }

  /** Resolves once the program has ended, with its exit code. The code is null if a signal ended the program, or if it did not run. */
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

  /** Returns what the next start runs, the program itself first. */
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
