// A connection to a Redis server that outlasts its sockets. It repeats the commands that failed for a passing reason, until the timeout.
//
// A failed write may have been applied, so every command and transaction of the copy must be safe to repeat. `write-key.ts` shows how
// that holds for the pages of a list.
import type { CallOptions } from '@quorate/inspection'
import { HintedError } from '../exit-code.ts'
import { RedisSocket } from './redis-socket.ts'
import { formatAddress, type RedisUrl } from './redis-url.ts'
import { KeyError, type RespCommand, type RespReply } from './resp.ts'
import { checkSameProcess, type Info, readInfo } from './server-info.ts'
import {
  Backoff,
  isConnectionFailure,
  isTransient,
  placesToRepeat,
  SocketError,
} from './transient-failures.ts'

const isRedirection = (reply: RespReply): boolean => reply instanceof KeyError && reply.code === 'MOVED'

export class RedisConnection {
  /** It changes only with a failover. */
  url: RedisUrl
  /** Set by the owner for a primary of a Redis Cluster. It resolves with the node that has all the primary's slots now, if there is one. */
  findPrimary: (() => Promise<RedisUrl | undefined>) | null = null
  /** Set by the owner, from the reply to INFO. */
  isQuorate = false
  /** How far the server's clock is ahead of this machine's, or null if it does not tell. */
  clockLeadMs: number | null = null
  /** Set by the owner for a server that can lose its keys in a restart. A new socket must then reach the same process. */
  firstInfo: Info | null = null
  /** True once a socket has been replaced. */
  hasReconnected = false
  readonly #call: CallOptions
  #socket: RedisSocket
  /** The attempt to replace `#socket`, which all waiting requests share. */
  #reconnecting: Promise<void> | null = null
  /** The database that a new socket must select. */
  #database = 0
  #isClosed = false

  private constructor(url: RedisUrl, call: CallOptions, socket: RedisSocket) {
    this.url = url
    this.#call = call
    this.#socket = socket
  }

  /** Tries each server once, so that a wrong address fails at once. Rejects with the error of the first. */
  static async open(
    url: RedisUrl,
    call: CallOptions,
    others: readonly RedisUrl[] = [],
  ): Promise<RedisConnection> {
    try {
      return new RedisConnection(url, call, await RedisSocket.open(url, call))
    } catch (error) {
      const [next, ...rest] = others
      if (next === undefined || !isConnectionFailure(error)) throw error
      return RedisConnection.open(next, call, rest).catch(() => Promise.reject(error))
    }
  }

  get writeRefusal(): KeyError | null {
    return this.#socket.writeRefusal
  }

  /** Call it only while no request is pending, because a repeated request would run in the new database. */
  async select(database: number): Promise<void> {
    await this.send(['SELECT', String(database)])
    this.#database = database
  }

  /** Resolves with the reply, and rejects with an error reply. */
  async send(command: RespCommand, bytesMax?: number): Promise<RespReply> {
    const [reply = null] = await this.pipeline([command], bytesMax)
    if (reply instanceof KeyError) throw reply
    return reply
  }

  /**
   * Resolves with the replies, including the errors that last. `bytesMax` bounds the replies of one attempt together. A repeated command
   * runs after those behind it, so only the commands of a transaction may depend on each other.
   */
  async pipeline(commands: readonly RespCommand[], bytesMax?: number): Promise<readonly RespReply[]> {
    const backoff = new Backoff(this.#call)
    const replies: RespReply[] = []
    let places = [...commands.keys()]
    for (;;) {
      const sent = places.map((place) => commands[place] ?? [])
      const result = await this.#attempt(sent, bytesMax)
      const failure =
        result instanceof Error
          ? result
          : result.find((one): one is KeyError => isTransient(one, this.isQuorate))
      if (!(result instanceof Error)) {
        for (const [at, place] of places.entries()) replies[place] = result[at] ?? null
        if (failure === undefined) return replies
        places = placesToRepeat(sent, result, this.isQuorate).map((at) => places[at] ?? 0)
      }
      if (!(await backoff.pause())) throw this.#outage(failure)
    }
  }

  /** Returns the server's time in ms since 1970. */
  now(): number {
    return Date.now() + (this.clockLeadMs ?? 0)
  }

  close(): void {
    this.#isClosed = true
    this.#socket.close()
  }

  async #attempt(commands: readonly RespCommand[], bytesMax?: number): Promise<readonly RespReply[] | Error> {
    try {
      if (this.#socket.hasFailed && !this.#isClosed) await this.#renew()
      const socket = this.#socket
      const replies = await socket.pipeline(commands, bytesMax)
      // After a planned failover, the old primary keeps its connections, and redirects.
      if (this.findPrimary === null || !replies.some(isRedirection)) return replies
      await this.#renew()
      return this.#socket === socket
        ? replies
        : new SocketError(`${formatAddress(this.url)} is a new primary`)
    } catch (error) {
      if (!isConnectionFailure(error) || this.#isClosed || this.#call.signal.aborted) throw error
      return error
    }
  }

  #renew(): Promise<void> {
    return (this.#reconnecting ??= this.#reconnect().finally(() => (this.#reconnecting = null)))
  }

  async #reconnect(): Promise<void> {
    const url = (await this.findPrimary?.()) ?? this.url
    const isFailover = formatAddress(url) !== formatAddress(this.url)
    if (!isFailover && !this.#socket.hasFailed) return
    const socket = await RedisSocket.open(url, this.#call, this.#database)
    try {
      if (isFailover) [this.firstInfo, this.url] = [await readInfo(socket, ['server']), url]
      else if (this.firstInfo !== null)
        checkSameProcess(url, this.firstInfo, await readInfo(socket, ['server']))
    } catch (error) {
      socket.close()
      throw error
    }
    this.hasReconnected = true
    this.#socket.close()
    this.#socket = socket
    if (this.#isClosed) socket.close()
  }

  /** It ends the copy, because each further batch of keys would wait as long. */
  #outage(failure: Error | undefined): Error | undefined {
    if (!(failure instanceof KeyError)) return failure
    return new HintedError(
      `${formatAddress(this.url)} has failed for ${this.#call.timeout / 1_000} s: ${failure.message}`,
      'run the command again when the server has recovered, or pass a longer --timeout',
    )
  }
}
