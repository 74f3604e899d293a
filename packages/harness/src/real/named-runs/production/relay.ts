// A TCP relay on loopback, between the service and a node or its database. The lab's proxies cannot impair the links of clients.
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

const HOST = '127.0.0.1'

export class Relay {
  /** The delay of the target's answers. */
  delayMs: number = 0
  /** Sees each chunk that a client sends. If it returns false, the chunk is dropped, and the client waits in vain. */
  admits: (chunk: Buffer) => boolean = () => true
  readonly port: number
  readonly #targetPort: number
  readonly #server: Server = createServer({ noDelay: true }, (client) => this.#accept(client))
  readonly #sockets = new Set<Socket>()

  constructor(port: number, targetPort: number) {
    this.port = port
    this.#targetPort = targetPort
  }

  get address(): string {
    return `${HOST}:${this.port}`
  }

  async open(): Promise<void> {
    await once(this.#server.listen(this.port, HOST), 'listening')
  }

  /** Ends all connections, and refuses new ones until `open`, as the port of a dead process does. */
  close(): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  #accept(client: Socket): void {
    const target = connect({ host: HOST, port: this.#targetPort, noDelay: true })
    let delivered: Promise<unknown> = Promise.resolve()
    // The chain keeps the order of the chunks when the delay changes.
    const later = (deliver: () => unknown): void => {
      delivered = Promise.all([delivered, this.delayMs > 0 && sleep(this.delayMs)]).then(deliver)
    }
    client.on('data', (chunk: Buffer) => this.admits(chunk) && target.write(chunk))
    client.on('close', () => target.destroy())
    target.on('data', (chunk: Buffer) => later(() => client.write(chunk)))
    target.on('close', () => later(() => client.destroySoon()))
    for (const socket of [client, target]) {
      this.#sockets.add(socket)
      socket.on('close', () => this.#sockets.delete(socket))
      // Errors need no handling, because a `close` event always follows.
      socket.on('error', () => {})
    }
  }
}
