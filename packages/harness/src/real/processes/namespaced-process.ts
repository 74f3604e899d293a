// Runs a command in its own PID namespace, like a container. It sees the same directories, but its process ids are meaningless outside.
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { killAtExit } from '../../shared/os/restartable-process.ts'

const UNSHARE = ['unshare', '--pid', '--fork', '--mount-proc', '--kill-child'] as const

/** Returns false if the system does not support namespaces, or if the user is not allowed to create them. */
export function hasNamespaces(): boolean {
  const [command, ...flags] = UNSHARE
  return spawnSync(command, [...flags, 'true']).status === 0
}

export interface ExitResult {
  readonly code: number | null
  /** The command's combined stdout and stderr. */
  readonly output: string
}

export class NamespacedProcess {
  readonly ended: Promise<ExitResult>
  readonly #child: ChildProcess
  readonly #isNamespaced: boolean
  #output = ''
  #outputWaiters: (() => void)[] = []

  /** If `isNamespaced` is false, the command runs as an ordinary child process, for systems without namespaces. */
  constructor(command: readonly [string, ...string[]], isNamespaced: boolean) {
    const [program, ...rest] = isNamespaced ? [...UNSHARE, ...command] : command
    const child = spawn(program, rest, { stdio: ['pipe', 'pipe', 'pipe'] })
    this.#child = child
    this.#isNamespaced = isNamespaced
    killAtExit(child)
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.#output += text
        for (const notify of this.#outputWaiters.splice(0)) notify()
      })
    this.ended = once(child, 'close').then(([code]) => ({
      code: code as number | null,
      output: this.#output,
    }))
  }

  /** The command's output so far. */
  get output(): string {
    return this.#output
  }

  /** Resolves when the command writes more output. */
  nextOutput(): Promise<void> {
    return new Promise((resolve) => this.#outputWaiters.push(resolve))
  }

  write(line: string): void {
    this.#child.stdin?.write(`${line}\n`)
  }

  /** Sends SIGTERM to the command itself, not to `unshare`, and waits for it to exit. */
  async stop(): Promise<ExitResult> {
    const pid = this.#commandPid()
    if (pid !== null) process.kill(pid, 'SIGTERM')
    return this.ended
  }

  /** Sends SIGKILL. In a namespace, this also kills every process that the command has started. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.ended
  }

  /** Returns the files under `directory` that have been deleted but that the command still has open. */
  deletedFiles(directory: string): string[] {
    const descriptors = `/proc/${this.#commandPid()}/fd`
    return readdirSync(descriptors).flatMap((name) => {
      const target = linkOf(`${descriptors}/${name}`)
      return target.startsWith(directory) && target.endsWith(' (deleted)') ? [target] : []
    })
  }

  /** Returns the command's pid as seen from outside its namespace, or null once it has exited. */
  #commandPid(): number | null {
    const { pid, exitCode, signalCode } = this.#child
    if (pid === undefined || exitCode !== null || signalCode !== null) return null
    if (!this.#isNamespaced) return pid
    const [child] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ')
    return child === undefined || child === '' ? null : Number(child)
  }
}

/** Returns '' for a descriptor that was closed meanwhile. */
function linkOf(path: string): string {
  try {
    return readlinkSync(path)
  } catch {
    return ''
  }
}
