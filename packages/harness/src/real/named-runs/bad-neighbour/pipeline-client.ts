// A Redis client that does not parse its replies. A library would need more CPU than the node, and could not overload it.
import net from 'node:net'
import { encodeCommands } from '../../../shared/store/resp-client.ts'

export type Words = readonly (string | number)[]

const LAST_REPLY = '+PONG\r\n'
/** No reply of this run holds a value that begins with a minus sign. */
const ERROR_REPLY = '\n-'

/** Encodes the commands, followed by a `PING` whose reply marks the end. */
export const pipelineOf = (...commands: readonly Words[]): Buffer =>
  Buffer.from(
    encodeCommands([...commands, ['ping']].map((words) => words.map((word) => Buffer.from(String(word))))),
    'latin1',
  )

export class PipelineClient {
  readonly socket: net.Socket
  /** Ends the only pipeline in flight. */
  #settle: (isServed: boolean) => void = () => {}
  #tail = '\n'
  #hasError = false

  private constructor(address: string) {
    const { hostname: host, port } = new URL(`redis://${address}`)
    this.socket = net.connect({ host, port: Number(port), noDelay: true })
    // An error is followed by `close`.
    this.socket.on('error', () => {}).on('close', () => this.#settle(false))
    this.socket.on('data', (chunk: Buffer) => this.#receive(chunk))
  }

  static async open(address: string, name: string): Promise<PipelineClient> {
    const client = new PipelineClient(address)
    await client.send(pipelineOf(['client', 'setname', name]))
    return client
  }

  /** Sends a result of `pipelineOf`. Rejects if a command fails, or the connection closes. */
  async send(pipeline: Buffer): Promise<void> {
    this.#hasError = false
    const isServed = await new Promise<boolean>((resolve) => {
      this.#settle = resolve
      if (this.socket.destroyed) resolve(false)
      else this.socket.write(pipeline)
    })
    if (!isServed) throw new Error('a command failed, or the connection closed')
  }

  #receive(chunk: Buffer): void {
    this.#hasError ||=
      chunk.includes(ERROR_REPLY) || (this.#tail + chunk.toString('latin1', 0, 1)).endsWith(ERROR_REPLY)
    this.#tail = (this.#tail + chunk.subarray(-LAST_REPLY.length).toString('latin1')).slice(
      -LAST_REPLY.length,
    )
    if (this.#tail === LAST_REPLY) this.#settle(!this.#hasError)
  }
}
