// A process with clients in it, which can be stopped and killed. main-near-program.ts is its other side.
import { RpcChildProcess } from '../../process/rpc-child-process.ts'

/** Every client of the process carries the order out. */
export type ClientCommand =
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

interface ClientProcessOptions {
  readonly clients?: number
  readonly processes?: number
  readonly isNear?: boolean
}

/** Answers `count` with the number of increments, and other orders with 0. */
export class ClientProcess extends RpcChildProcess<ClientCommand, number> {
  /** Starts up to `processes` processes, which share the clients evenly. */
  static start(
    endpoints: readonly string[],
    { clients = 1, processes = 1, isNear = true }: ClientProcessOptions,
  ): Promise<ClientProcess[]> {
    const count = Math.min(clients, processes)
    return Promise.all(
      Array.from({ length: count }, async (_, index) => {
        const program = new ClientProcess(new URL('../../main-near-program.js', import.meta.url))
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

  /** Closes the clients first, so that no later write waits for them. */
  async close(): Promise<void> {
    await this.request({ do: 'close' })
    await this.kill()
  }
}
