// One socket to a Redis server, with its login and its pipelined requests. It never reconnects or resends.
import assert from 'node:assert/strict'
import { connect, isIP, type Socket } from 'node:net'
import { checkServerIdentity, connect as connectTls } from 'node:tls'
import type { CallOptions } from '@quorate/inspection'
import { messageOf } from '@quorate/runtime'
import { connectError } from './connect-errors.ts'
import { formatAddress, type RedisUrl } from './redis-url.ts'
import { ReplyParser } from './reply-parser.ts'
import {
  binaryOf,
  type RespCommand,
  encodeCommand,
  KeyError,
  listOf,
  ReplyTooLarge,
  type RespReply,
} from './resp.ts'
import { SocketError } from './transient-failures.ts'

/** 20 MiB, which holds the longest string, or the two largest entries of a stream in the reply of XINFO. */
const REPLY_BYTES_MAX = 20_971_520

interface Request {
  readonly count: number
  readonly bytesMax: number
  /** Fewer than `count`, while the request is pending. */
  readonly replies: RespReply[]
  readonly resolve: (replies: readonly RespReply[]) => void
  readonly reject: (error: Error) => void
}

export interface MessageListener {
  readonly message: (payload: RespReply) => void
  readonly closed: () => void
}

export class RedisSocket {
  /** The reply to the first PING of a server that cannot save its data. Such a server refuses writes, but serves reads. */
  writeRefusal: KeyError | null = null
  readonly #socket: Socket
  readonly #address: string
  readonly #parser = new ReplyParser()
  /** In the order of their replies. */
  readonly #requests: Request[] = []
  #unsent = ''
  #failure: Error | null = null
  #subscriber: MessageListener | null = null

  private constructor(url: RedisUrl, { timeout, signal }: CallOptions) {
    this.#address = formatAddress(url)
    this.#socket = openSocket(url)
    const interrupt = (): void => this.#fail('interrupted')
    signal.addEventListener('abort', interrupt)
    this.#socket
      .setNoDelay()
      .setTimeout(timeout)
      .on('timeout', () => {
        const cause = this.#socket.connecting ? { code: 'ETIMEDOUT' } : undefined
        if (this.#requests.length > 0) this.#fail(`no reply within ${timeout / 1_000} s`, cause)
        // A server with the setting `timeout` closes idle connections, and a primary of a cluster is idle while another one is scanned.
        else this.send(['PING']).catch(() => null)
      })
      .on('error', (error: NodeJS.ErrnoException) =>
        this.#fail(error.message.trim() || String(error.code), error),
      )
      .on('close', () => {
        signal.removeEventListener('abort', interrupt)
        this.#fail('the server closed the connection')
      })
      .on('data', (chunk: Buffer) => {
        try {
          for (const reply of this.#parser.push(chunk)) this.#receive(reply)
        } catch (error) {
          this.#fail(messageOf(error))
        }
      })
  }

  /** Connects, authenticates and selects the database. */
  static async open(url: RedisUrl, call: CallOptions, database: number = 0): Promise<RedisSocket> {
    call.signal.throwIfAborted()
    const { user, password } = url
    const connection = new RedisSocket(url, call)
    try {
      const secrets = password === null ? [] : user === '' ? [password] : [user, password]
      const [login] =
        secrets.length === 0 ? [] : await connection.pipeline([['AUTH', ...secrets.map(binaryOf)]])
      // A lone name may be a user, as in `redis://default@HOST`, so go on if the server needs no password. redis-cli does the same.
      if (login instanceof KeyError && !url.hasLoneName) throw login
      const [pong] = await connection.pipeline([['PING']])
      if (login instanceof KeyError && pong instanceof KeyError && pong.code === 'NOAUTH') throw login
      if (pong instanceof KeyError) {
        if (pong.code === 'MISCONF') connection.writeRefusal = pong
        // An ACL or a proxy may allow reads, and not PING.
        else if (pong.code !== 'NOPERM' && !pong.isGeneric(/unknown command/i)) throw pong
      }
      if (database !== 0) await connection.send(['SELECT', String(database)])
      return connection
    } catch (error) {
      connection.close()
      throw connectError(url, error)
    }
  }

  get hasFailed(): boolean {
    return this.#failure !== null
  }

  /** Resolves with the reply, and rejects with an error reply. */
  async send(command: RespCommand): Promise<RespReply> {
    const [reply = null] = await this.pipeline([command])
    if (reply instanceof KeyError) throw reply
    return reply
  }

  /** Sends the commands with no others between them. Resolves with their replies, including errors. `bytesMax` bounds them all together. */
  pipeline(
    commands: readonly RespCommand[],
    bytesMax: number = REPLY_BYTES_MAX,
  ): Promise<readonly RespReply[]> {
    assert(commands.length > 0, 'a request has no command')
    if (this.#failure !== null) return Promise.reject(this.#failure)
    if (this.#unsent === '') setImmediate(() => this.#flush())
    for (const command of commands) this.#unsent += encodeCommand(command)
    if (this.#requests.length === 0) this.#parser.room = bytesMax
    return new Promise((resolve, reject) => {
      this.#requests.push({ count: commands.length, bytesMax, replies: [], resolve, reject })
    })
  }

  /** Afterwards, the server accepts only PING. */
  async subscribe(channel: string, subscriber: MessageListener): Promise<void> {
    this.#subscriber = subscriber
    await this.send(['SUBSCRIBE', channel])
  }

  close(): void {
    this.#fail('the connection was closed')
  }

  #flush(): void {
    if (this.#failure === null) this.#socket.write(this.#unsent, 'latin1')
    this.#unsent = ''
  }

  #receive(reply: RespReply): void {
    const [request] = this.#requests
    if (this.#subscriber !== null) {
      // A message that was discarded would be a change that nobody learns of.
      if (reply instanceof ReplyTooLarge) throw new Error('it sent a message that is too large')
      this.#parser.room = REPLY_BYTES_MAX
      if (Array.isArray(reply) && reply[0] === 'message')
        return this.#subscriber.message(listOf(reply)[2] ?? null)
    }
    if (request === undefined) throw new Error('it sent a reply without a request')
    if (request.replies.push(reply) < request.count) return
    this.#requests.shift()
    this.#parser.room = this.#requests[0]?.bytesMax ?? REPLY_BYTES_MAX
    request.resolve(request.replies)
  }

  #fail(reason: string, cause?: Pick<NodeJS.ErrnoException, 'code'>): void {
    this.#failure ??= Object.assign(
      new SocketError(`${this.#address}: ${reason}`, 'run the command again to finish'),
      { cause },
    )
    this.#socket.destroy()
    for (const { reject } of this.#requests.splice(0)) reject(this.#failure)
    this.#subscriber?.closed()
  }
}

/** A cluster may have one certificate for the name in its URL, and list its nodes by IP address. */
function openSocket({
  host,
  port,
  isTls,
  secureContext,
  verifiesServer,
  clusterHost = host,
}: RedisUrl): Socket {
  if (!isTls) return connect({ host, port })
  const servername = [host, clusterHost].find((name) => isIP(name) === 0)
  return connectTls({
    host,
    port,
    secureContext,
    servername,
    ...(!verifiesServer && { rejectUnauthorized: false }),
    checkServerIdentity: (_, certificate) =>
      checkServerIdentity(host, certificate) && checkServerIdentity(clusterHost, certificate),
  })
}
