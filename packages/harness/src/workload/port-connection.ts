// A connection to a simulated Redis port. It hands out replies and pushes in the order of the socket, as text (`store/resp-client.ts`).
import { encodeCommands, parseReply } from '../store/resp-client.ts'
import type { Argv } from './program-calls.ts'
import type { PortSocket, RedisPorts } from './workload.ts'

export interface ConnectionListener {
  pushed(text: string): void
  closed(): void
}

/** Stands for each reply that was still missing when the connection closed. */
const CLOSED = '-CLOSED'

export const isError = (reply: string): boolean => reply.startsWith('-')

export class PortConnection {
  readonly node: string
  readonly #socket: PortSocket
  readonly #listener: ConnectionListener | undefined
  readonly #waiting: ((reply: string) => void)[] = []
  #rest = Buffer.alloc(0)
  #isOpen = true

  constructor(ports: RedisPorts, node: string, listener?: ConnectionListener) {
    this.node = node
    this.#listener = listener
    this.#socket = ports.connect(node, { data: (chunk) => this.#receive(chunk), closed: () => this.close() })
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  /** Sends the commands in one write. `replied` runs before any push that follows the reply, which a promise's callback would not. */
  send(commands: readonly Argv[], replied?: (reply: string, index: number) => void): Promise<string[]> {
    if (!this.#isOpen) return Promise.resolve(commands.map(() => CLOSED))
    const encoded = encodeCommands(commands.map((argv) => argv.map((one) => Buffer.from(String(one)))))
    this.#socket.write(Buffer.from(encoded, 'latin1'))
    const replyTo = (index: number): Promise<string> =>
      new Promise((resolve) => {
        this.#waiting.push((reply) => {
          if (reply !== CLOSED) replied?.(reply, index)
          resolve(reply)
        })
      })
    return Promise.all(commands.map((_, index) => replyTo(index)))
  }

  close(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    this.#socket.close()
    for (const resolve of this.#waiting.splice(0)) resolve(CLOSED)
    this.#listener?.closed()
  }

  #receive(chunk: Buffer): void {
    this.#rest = Buffer.concat([this.#rest, chunk])
    while (this.#isOpen) {
      const reply = parseReply(this.#rest, 0, false)
      if (reply === null) return
      this.#rest = this.#rest.subarray(reply.end)
      // In RESP2, a push is an array that answers no command.
      const resolve = reply.text.startsWith('push ') ? undefined : this.#waiting.shift()
      if (resolve === undefined) this.#listener?.pushed(reply.text)
      else resolve(reply.text)
    }
  }
}
