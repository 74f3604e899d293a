// A child process of the harness that executes one command at a time, and can be paused and killed.
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { killAtExit } from '../../shared/os/restartable-process.ts'

export class RpcChildProcess<Command extends { readonly do: string }, Answer> {
  readonly #child: ChildProcess
  readonly #exit: Promise<unknown>

  /** `main` is a module that answers each message with one message, and exits when its parent disconnects. */
  constructor(main: URL, environment: Readonly<Record<string, string>> = {}) {
    this.#child = fork(main, { env: { ...process.env, ...environment } })
    this.#exit = once(this.#child, 'exit')
    killAtExit(this.#child)
  }

  get pid(): number | null {
    return this.#child.pid ?? null
  }

  /** Sends a command, and resolves with its result once the child has executed it. */
  async request(command: Command): Promise<Answer> {
    this.#child.send(command)
    const answer = await Promise.race([once(this.#child, 'message'), this.#exit.then(() => null)])
    if (answer === null) throw new Error(`a child process exited during "${command.do}"`)
    return answer[0] as Answer
  }

  signal(name: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL'): void {
    this.#child.kill(name)
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL')
    await this.#exit
  }
}
