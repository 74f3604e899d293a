// A process with clients in it, which can be stopped and killed. main-near-program.ts is its other side.
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { killAtExit } from '../../process/restartable.ts'

/** Every client of the process carries the order out. */
export type Order =
  | {
      readonly do: 'connect'
      readonly endpoints: readonly string[]
      readonly clients: number
      readonly isNear: boolean
    }
  /** Reads each key once. */
  | { readonly do: 'read'; readonly keys: readonly string[] }
  /** Reads the key until it comes from memory. */
  | { readonly do: 'remember'; readonly key: string }
  /** Reads and increments the key in turn. */
  | { readonly do: 'count'; readonly key: string; readonly seconds: number }
  | { readonly do: 'close' }

interface Crowd {
  readonly clients?: number
  readonly processes?: number
  readonly isNear?: boolean
}

export class Program {
  readonly #child: ChildProcess = fork(new URL('../../main-near-program.js', import.meta.url))
  readonly #exit: Promise<unknown> = once(this.#child, 'exit')

  /** Starts up to `processes` processes, which share the clients evenly. */
  static start(
    endpoints: readonly string[],
    { clients = 1, processes = 1, isNear = true }: Crowd,
  ): Promise<Program[]> {
    const count = Math.min(clients, processes)
    return Promise.all(
      Array.from({ length: count }, async (_, index) => {
        const program = new Program()
        killAtExit(program.#child)
        await program.ask({ do: 'connect', endpoints, clients: Math.ceil((clients - index) / count), isNear })
        return program
      }),
    )
  }

  /** Resolves when the order is carried out: for `count` with the number of increments, otherwise with 0. */
  async ask(order: Order): Promise<number> {
    this.#child.send(order)
    const answer = await Promise.race([once(this.#child, 'message'), this.#exit.then(() => null)])
    if (answer === null) throw new Error(`a program has ended during "${order.do}"`)
    return Number(answer[0])
  }

  signal(name: 'SIGSTOP' | 'SIGKILL'): void {
    this.#child.kill(name)
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL')
    await this.#exit
  }

  /** Closes the clients first, so that no later write waits for them. */
  async close(): Promise<void> {
    await this.ask({ do: 'close' })
    await this.kill()
  }
}
