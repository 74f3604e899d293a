// Runs a command in a process namespace of its own, like a container: it sees the same directories, and its process ids mean
// nothing to others.
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { killAtExit } from './restartable-process.ts'

const UNSHARE = ['unshare', '--pid', '--fork', '--mount-proc', '--kill-child'] as const

/** Returns false if the system has no namespaces, or the user no right to make them. */
export function hasNamespaces(): boolean {
  const [command, ...flags] = UNSHARE
  return spawnSync(command, [...flags, 'true']).status === 0
}

export interface ExitResult {
  readonly code: number | null
  /** Everything that the command wrote. */
  readonly output: string
}

export class NamespacedProcess {
  readonly ended: Promise<ExitResult>
  readonly #child: ChildProcess
  readonly #isNamespaced: boolean
  #output = ''
  #outputWaiters: (() => void)[] = []

  /** `isNamespaced` false: an ordinary child, for systems without namespaces. */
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

  /** What the command has written so far. */
  get output(): string {
    return this.#output
  }

  /** Resolves when the command writes something more. */
  nextOutput(): Promise<void> {
    return new Promise((resolve) => this.#outputWaiters.push(resolve))
  }

  write(line: string): void {
    this.#child.stdin?.write(`${line}\n`)
  }

  /** Sends SIGTERM to the command itself, and waits for its end. */
  async stop(): Promise<ExitResult> {
    const pid = this.#commandPid()
    if (pid !== null) process.kill(pid, 'SIGTERM')
    return this.ended
  }

  /** Sends SIGKILL; in a namespace this ends all that the command has started. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.ended
  }

  /** Returns open files below `directory` that have been deleted. */
  deletedFiles(directory: string): string[] {
    const descriptors = `/proc/${this.#commandPid()}/fd`
    return readdirSync(descriptors).flatMap((name) => {
      const target = linkOf(`${descriptors}/${name}`)
      return target.startsWith(directory) && target.endsWith(' (deleted)') ? [target] : []
    })
  }

  /** Returns the command's process id as this process sees it; null once the command is gone. */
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
