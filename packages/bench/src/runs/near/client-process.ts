// Controls a child process that hosts clients and can be paused and killed. The child runs hosted-clients.ts.
import { BenchChild } from '../../bench-child.ts'

/** A command that every client in the child process executes. */
export type ClientCommand =
  | {
      readonly do: 'connect'
      readonly endpoints: readonly string[]
      readonly clients: number
      readonly isNear: boolean
    }
  /** Reads each key once. */
  | { readonly do: 'read'; readonly keys: readonly string[] }
  /** Reads the key until it is served from the near cache. */
  | { readonly do: 'remember'; readonly key: string }
  /** Alternately reads and increments the key. */
  | { readonly do: 'count'; readonly key: string; readonly seconds: number }
  | { readonly do: 'close' }

interface ClientProcessOptions {
  readonly clients?: number
  readonly processes?: number
  readonly isNear?: boolean
}

/** The child responds to `count` with the number of increments, and to all other commands with 0. */
export class ClientProcess extends BenchChild<ClientCommand, number> {
  /** Starts up to `processes` child processes, and spreads the clients evenly over them. */
  static start(
    endpoints: readonly string[],
    { clients = 1, processes = 1, isNear = true }: ClientProcessOptions,
  ): Promise<ClientProcess[]> {
    const count = Math.min(clients, processes)
    return Promise.all(
      Array.from({ length: count }, async (_, index) => {
        const program = new ClientProcess('near')
        await program.request({
          do: 'connect',
          endpoints,
          clients: Math.ceil((clients - index) / count),
          isNear,
        })
        return program
      }),
    )
  }

  /** Closes the clients before killing the process, so that later writes do not wait for their near caches. */
  async close(): Promise<void> {
    await this.request({ do: 'close' })
    await this.kill()
  }
}
