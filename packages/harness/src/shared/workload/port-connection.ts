// A connection to a Redis port. It hands out replies and pushes in the order of the socket, as text (`store/resp-client.ts`).
import type { SeededRandom } from '../seeded-random.ts'
import { encodeCommands, parseReply } from '../store/resp-client.ts'
import type { PortHandlers, PortSocket } from '../store/store.ts'
import type { Argv } from './program-calls.ts'
import { portKindOf, PREFIX_TOKEN, type RedisPortKind, selectedNumberOf, type Tenant } from './tenant.ts'

export interface ConnectionListener {
  pushed(text: string): void
  closed(): void
}

/** What a connection tells the port before its first command. */
export interface Handshake {
  readonly port: RedisPortKind
  readonly token: string | null
  /** The number to select. */
  readonly database: number
  /** If true, the first commands follow in the same write, and the port must not run them if it refuses the handshake. */
  readonly isPipelined: boolean
}

/** Returns the handshake of one of the tenant's connections to a stored database. */
export function drawHandshake(
  random: SeededRandom,
  { hasPrefixToken }: Tenant,
  database: number,
  token: string = PREFIX_TOKEN,
): Handshake {
  return {
    port: portKindOf(database),
    token: hasPrefixToken ? token : null,
    database: selectedNumberOf(database),
    isPipelined: random.chance(0.5),
  }
}

/** Stands for each reply that was still missing when the connection closed. */
export const CLOSED = '-CLOSED'

export const isError = (reply: string): boolean => reply.startsWith('-')

const encode = (commands: readonly Argv[]): string =>
  encodeCommands(commands.map((argv) => argv.map((one) => Buffer.from(String(one)))))

export class PortConnection {
  readonly node: string
  readonly #socket: PortSocket
  readonly #listener: ConnectionListener | undefined
  readonly #waiting: ((reply: string) => void)[] = []
  #rest = Buffer.alloc(0)
  /** The encoded commands that have not been written yet. */
  #unsent = ''
  #awaitsHandshake = false
  #isOpen = true

  constructor(
    ports: { connect(node: string, handlers: PortHandlers, port: RedisPortKind): PortSocket },
    node: string,
    handshake: Handshake,
    listener?: ConnectionListener,
  ) {
    this.node = node
    this.#listener = listener
    this.#socket = ports.connect(
      node,
      { data: (chunk) => this.#receive(chunk), closed: () => this.close() },
      handshake.port,
    )
    this.#greet(handshake)
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  /** Sends the commands in one write. `replied` runs before any push that follows the reply, which a promise's callback would not. */
  send(commands: readonly Argv[], replied?: (reply: string, index: number) => void): Promise<string[]> {
    if (!this.#isOpen) return Promise.resolve(commands.map(() => CLOSED))
    this.#unsent += encode(commands)
    this.#flush()
    const replyTo = (index: number): Promise<string> =>
      new Promise((resolve) => {
        this.#waiting.push((reply) => {
          if (reply !== CLOSED) replied?.(reply, index)
          resolve(reply)
        })
      })
    return Promise.all(commands.map((_, index) => replyTo(index)))
  }

  /** Closes the sending side, and still takes replies. */
  end(): void {
    if (this.#awaitsHandshake) this.close()
    else this.#socket.end()
  }

  close(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    this.#socket.close()
    for (const resolve of this.#waiting.splice(0)) resolve(CLOSED)
    this.#listener?.closed()
  }

  #greet({ token, database, isPipelined }: Handshake): void {
    const commands = [...(token === null ? [] : [['AUTH', token]]), ['SELECT', database]]
    this.#unsent = encode(commands)
    if (isPipelined) return void this.#waiting.push(...commands.map(() => () => {}))
    this.#flush()
    this.#awaitsHandshake = true
    for (const [index] of commands.entries())
      this.#waiting.push((reply) => {
        if (isError(reply)) return this.close()
        this.#awaitsHandshake = index < commands.length - 1
        this.#flush()
      })
  }

  #flush(): void {
    if (this.#awaitsHandshake || this.#unsent === '') return
    this.#socket.write(Buffer.from(this.#unsent, 'latin1'))
    this.#unsent = ''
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
