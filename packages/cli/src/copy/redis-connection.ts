// One pipelined connection to a Redis server. It never reconnects or resends, because a repeated RPUSH would corrupt a list.
import { connect, isIP, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { QuorateError } from '@quorate/protocol'
import { messageOf } from '@quorate/runtime'
import type { CallOptions } from '../context.ts'
import { HintedError } from '../exit-code.ts'
import { formatAddress, type RedisUrl } from './redis-url.ts'
import { binaryOf, type Command, encodeCommand, KeyError, type Reply, ReplyParser } from './resp.ts'

interface Request {
  /** The replies that are still due. */
  left: number
  /** The first error among the replies so far. */
  error: KeyError | null
  readonly resolve: (reply: Reply) => void
  readonly reject: (error: Error) => void
}

export class RedisConnection {
  readonly #socket: Socket
  readonly #address: string
  /** In the order of their replies. */
  readonly #requests: Request[] = []
  #unsent = ''
  #failure: Error | null = null

  private constructor(url: RedisUrl, { timeout, signal }: CallOptions) {
    const { host, port, ca } = url
    this.#address = formatAddress(url)
    this.#socket = url.isTls
      ? connectTls({ host, port, ca, ...(isIP(host) === 0 && { servername: host }) })
      : connect({ host, port })
    const parser = new ReplyParser()
    const interrupt = (): void => this.#fail('interrupted')
    signal.addEventListener('abort', interrupt)
    this.#socket
      .setNoDelay()
      .setTimeout(timeout)
      .on('timeout', () => {
        if (this.#requests.length > 0) this.#fail(`no reply within ${timeout / 1_000} s`)
        // A server with the setting `timeout` closes idle connections, and a primary of a cluster is idle while another one is scanned.
        else this.send(['PING']).catch(() => null)
      })
      .on('error', (error: NodeJS.ErrnoException) => this.#fail(error.message.trim() || String(error.code)))
      .on('close', () => {
        signal.removeEventListener('abort', interrupt)
        this.#fail('the server closed the connection')
      })
      .on('data', (chunk: Buffer) => {
        try {
          for (const reply of parser.push(chunk)) this.#receive(reply)
        } catch (error) {
          this.#fail(messageOf(error))
        }
      })
  }

  /** Connects and authenticates. */
  static async open(url: RedisUrl, call: CallOptions): Promise<RedisConnection> {
    call.signal.throwIfAborted()
    const { user, password } = url
    const connection = new RedisConnection(url, call)
    try {
      const credentials = password === null ? [] : user === '' ? [password] : [user, password]
      await connection.send(password === null ? ['PING'] : ['AUTH', ...credentials.map(binaryOf)])
      return connection
    } catch (error) {
      connection.close()
      const isRefused = error instanceof KeyError && !error.message.includes('requires TLS')
      // A server that lacks AUTH repeats the arguments in its error.
      const reason =
        error instanceof KeyError
          ? `${formatAddress(url)}: ${error.message.replace(/, with args.*/s, '')}`
          : messageOf(error)
      throw new QuorateError(isRefused ? 'NOT_ALLOWED' : 'CANNOT_CONNECT', 'not-done', reason, {
        hint: isRefused
          ? 'pass the password or token with --from-password-file or --to-password-file'
          : 'check the port, and whether it needs redis:// or rediss://; --from-ca and --to-ca name a certificate authority',
      })
    }
  }

  /** Sends the commands with no others between them. Resolves with the last reply, or rejects with the first error reply. */
  send(...commands: readonly Command[]): Promise<Reply> {
    if (this.#failure !== null) return Promise.reject(this.#failure)
    if (this.#unsent === '') setImmediate(() => this.#flush())
    for (const command of commands) this.#unsent += encodeCommand(command)
    return new Promise((resolve, reject) => {
      this.#requests.push({ left: commands.length, error: null, resolve, reject })
    })
  }

  close(): void {
    this.#fail('the connection was closed')
  }

  #flush(): void {
    if (this.#failure === null) this.#socket.write(this.#unsent, 'latin1')
    this.#unsent = ''
  }

  #receive(reply: Reply): void {
    const [request] = this.#requests
    if (request === undefined) throw new Error('it sent a reply without a request')
    if (reply instanceof KeyError) request.error ??= reply
    request.left -= 1
    if (request.left > 0) return
    this.#requests.shift()
    if (request.error === null) request.resolve(reply)
    else request.reject(request.error)
  }

  #fail(reason: string): void {
    this.#failure ??= new HintedError(`${this.#address}: ${reason}`, 'run the command again to finish')
    this.#socket.destroy()
    for (const { reject } of this.#requests.splice(0)) reject(this.#failure)
  }
}
