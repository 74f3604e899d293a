// One connection: reads commands, and sends the answers in the same order.
import type { Socket } from 'node:net'
import { type Cache, QuorateError } from '@quorate/client'
import { type CommandShare, type OpenShare, redisCommandCost } from '@quorate/protocol'
import { carryOut, isScript, onlyKeyOf, pubsubPartOf } from './carry-out.ts'
import type { Caches } from './caches.ts'
import { ClusterClient } from './cluster-client.ts'
import { mayTakeSteps } from './commands/pubsub.ts'
import { type ClientState, type Context, newClient } from './context.ts'
import { failureOf } from './failure-of.ts'
import { FIRST_COMMAND_MS } from './front.ts'
import type { Layout, Run } from './layout.ts'
import type { DoorFacts, ListedClient } from './node-facts.ts'
import { Pipeline } from './pipeline.ts'
import {
  CommandReader,
  limitsOfAll,
  RedisProtocolError,
  strangersLimits,
  WebRequestError,
} from './protocol/command-reader.ts'
import { bytesOf, encodeReply, Failure, Missing, OK, type Reply } from './protocol/reply.ts'
import { WEB_ANSWER } from './protocol/web-request.ts'
import { Subscriber, type SubscriberParts } from './subscriber.ts'

export interface ConnectionParts extends Pick<Context, 'turns' | 'cursors' | 'now'>, SubscriberParts {
  readonly caches: Caches
  readonly layoutOf: (cache: Cache) => Layout
  readonly plainLayoutOf: (cache: Cache) => Layout
  /** Returns what a client with this token may know of the port and its node. */
  readonly factsFor: (token: string | null) => DoorFacts
  readonly openShare: OpenShare
  /** Returns false while clients need a token. */
  readonly admitsAnybody: () => boolean
  /** Called with the name of a command, or of a part of one, that is not there. */
  readonly missing: (command: string) => void
  /** Called with errors that no command should throw. */
  readonly failed: (error: unknown) => void
}

/** A client as operators see it. */
export interface ConnectionReport {
  readonly address: string
  /** Wall clock, ms, of its connection. */
  readonly since: number
  /** Its secret, which must not be shown; null before it gave one. */
  readonly token: string | null
  /** Commands that wait for their answer, and those that have it. */
  readonly underWay: number
  readonly done: number
  /** For how long its commands have waited because it asked for more than its share, ms. */
  readonly heldMs: number
}

const NO_TOKEN = new Failure('NOAUTH Authentication required.')
/** The first arguments of a HELLO, among which AUTH and the token are. */
const HELLO_ARGUMENTS = 8
/** How long a client may take to notice that its connection has ended. */
const LINGER_MS = 5_000
/** How long one whose connection ends may read nothing of the answers that are still on their way. */
const IDLE_MS = 60_000
/** How long commands under way may take while the port closes. */
const STOP_MS = 1_000

/** Added to the size of each argument of a pub/sub command, so that a pipeline begins at most a thousand subscriptions at a time. */
const ARGUMENT_COST_BYTES = 4_096

const NOTHING = Buffer.alloc(0)
/** Bytes that are shown of the name of a command that is not there. */
const SHOWN_BYTES = 64
/** Other arguments than the name of a part may be secrets. */
const HAS_PARTS =
  /^(?:client|cluster|command|config|function|memory|object|pubsub|script|sentinel|xgroup|xinfo)$/

/** Returns the name in a form that is fit for a log, whatever was sent. */
function missingName([name = NOTHING, part = NOTHING]: readonly Buffer[]): string {
  const command = shown(name)
  return HAS_PARTS.test(command) ? `${command} ${shown(part)}` : command
}

const shown = (word: Buffer): string =>
  word
    .toString('latin1', 0, SHOWN_BYTES)
    .toLowerCase()
    .replaceAll(/[^!-~]/g, '?')

export class Connection {
  readonly #socket: Socket
  readonly #parts: ConnectionParts
  readonly #reader = new CommandReader()
  readonly #client: ClientState
  readonly #subscriber: Subscriber
  /** Null until the first command that finds the node started. */
  #share: CommandShare | null = null
  #resume = (): void => undefined
  /** The bytes of the last reply, by which the next ones are judged. */
  #replyBytes = 0
  #token: string | null = null
  /** Commands that were read, and those that are answered. */
  #read = 0
  #done = 0
  #context: readonly [cache: Cache, context: Context] | null = null
  #hasEntered = false
  #isWorking = false
  #hasEnded = false
  #isStopping = false
  #hasQuit = false
  readonly #pipeline = new Pipeline<Reply>((reply) => this.#send(reply))

  constructor(socket: Socket, id: number, parts: ConnectionParts) {
    this.#socket = socket
    this.#parts = parts
    const address = `${socket.remoteAddress}:${socket.remotePort}`
    this.#client = newClient(id, address, parts.now(), () => void socket.destroy())
    this.#subscriber = new Subscriber(socket, this.#client, parts)
    socket.setNoDelay(true)
    const silence = setTimeout(() => {
      if (!this.#hasEntered) socket.destroy()
    }, FIRST_COMMAND_MS).unref()
    socket
      .on('data', (chunk: Buffer) => {
        this.#reader.push(chunk)
        void this.#work()
      })
      .on('end', () => {
        this.#hasEnded = true
        if (!this.#isWorking) void this.#finish()
      })
      .on('error', () => undefined)
      .on('close', () => {
        clearTimeout(silence)
        this.#subscriber.unsubscribeAll()
        this.#subscriber.pushes.end()
        this.#share?.close()
        this.#resume()
        this.#leave()
      })
  }

  get listed(): ListedClient {
    return { ...this.#client, count: (kind) => this.#subscriber.count(kind) }
  }

  /** Null before it gave one. */
  get token(): string | null {
    return this.#token
  }

  get report(): ConnectionReport {
    const { address, since } = this.#client
    const heldMs = this.#share?.heldMs ?? 0
    return { address, since, token: this.#token, underWay: this.#pipeline.underWay, done: this.#done, heldMs }
  }

  async #work(): Promise<void> {
    if (this.#isWorking) return
    this.#isWorking = true
    // Commands that a client sends faster than they are served wait in its own machine.
    this.#socket.pause()
    try {
      for (let command = this.#next(); command !== null; command = this.#next()) {
        while (!this.#mayBegin()) await new Promise<void>((resolve) => (this.#resume = resolve))
        await this.#begin(command)
        if (this.#socket.writableNeedDrain) await this.#drained()
        if (this.#hasQuit) return this.#discard()
        if (this.#socket.destroyed || this.#isStopping) return
      }
    } catch (error) {
      if (!(error instanceof RedisProtocolError)) throw error
      if (error instanceof WebRequestError) {
        await this.#pipeline.answered
        this.#socket.write(WEB_ANSWER)
      } else await this.#pipeline.add(null, async () => new Failure(`ERR ${error.message}`))
      this.#socket.end()
      return this.#discard()
    } finally {
      this.#isWorking = false
    }
    if (this.#hasEnded) return this.#finish()
    if (!this.#isStopping) this.#socket.resume()
  }

  /** Resolves as soon as the next command may begin. */
  #begin(command: readonly Buffer[]): Promise<void> {
    this.#read += 1
    const number = this.#read
    const run = (): Promise<Reply> => this.#answer(command)
    // Between MULTI and EXEC the order is that of the client.
    if (this.#client.queue !== null) return this.#addShared(null, command, run)
    const lane = pubsubPartOf(command)
    if (lane === undefined) {
      const key = onlyKeyOf(command)
      if (key === null) return this.#addShared(key, command, run).then(() => this.#client.slice.yieldIfOver())
      return this.#addShared(key, command, isScript(command) ? this.#scriptRun(command) : run)
    }
    const bytes = mayTakeSteps(command) ? Infinity : bytesOf(command) + command.length * ARGUMENT_COST_BYTES
    return this.#pipeline.addInLane(lane, bytes, () => {
      if (lane === 'subscribe') this.#subscriber.pushes.holdUntil(number)
      return run()
    })
  }

  #scriptRun(command: readonly Buffer[]): () => Promise<Reply> {
    const earlier = this.#pipeline.answered
    return () =>
      this.#answer(command, async () => {
        await earlier
        if (this.#socket.writableNeedDrain) await this.#drained()
      })
  }

  /** A stranger only gets errors, and must not count as a client. */
  #mayBegin(): boolean {
    if (this.#socket.destroyed || (!this.#hasEntered && this.#isStranger)) return true
    if (this.#share === null) {
      this.#share = this.#parts.openShare(this.#client.address, () => this.#resume())
      this.#share?.useToken(this.#token)
    }
    return this.#share?.mayBegin() ?? true
  }

  /** Adds a command that counts against the connection's share. */
  #addShared(key: string | null, command: readonly Buffer[], run: () => Promise<Reply>): Promise<void> {
    const share = this.#share
    if (share === null) return this.#pipeline.add(key, run)
    const cost = redisCommandCost(command.length, bytesOf(command) + this.#replyBytes)
    const period = share.begin(cost)
    return this.#pipeline.add(key, () => run().finally(() => share.end(cost, period)))
  }

  /** Reads on behind AUTH and HELLO only once they are answered, so that it is known who sends the next command. */
  #next(): Buffer[] | null {
    return this.#reader.next(this.#isStranger ? strangersLimits : limitsOfAll)
  }

  get #isStranger(): boolean {
    return this.#token === null && !this.#parts.admitsAnybody()
  }

  async #finish(): Promise<void> {
    await this.#pipeline.answered
    this.#socket.end()
  }

  /** Reads what still comes, and forgets it: a connection that is closed in front of unread bytes loses also the answers on their way. */
  #discard(): void {
    this.#socket
      .removeAllListeners('data')
      .on('data', () => undefined)
      .resume()
    const end = (): void => void this.#socket.destroy()
    this.#socket.setTimeout(IDLE_MS, end)
    this.#socket.once('finish', () => {
      const ended = setTimeout(end, LINGER_MS).unref()
      this.#socket.once('close', () => clearTimeout(ended))
    })
  }

  /** Answers what is under way, and begins nothing more. */
  async stop(): Promise<void> {
    this.#isStopping = true
    this.#socket.pause()
    const limit = new Promise<void>((resolve) => void setTimeout(resolve, STOP_MS).unref())
    const ended = new Promise<void>((resolve) => void this.#socket.once('close', () => resolve()))
    void this.#pipeline.answered.then(() => {
      this.#socket.end()
      this.#discard()
    })
    await Promise.race([ended, limit])
    this.#socket.destroy()
  }

  /** Sends what is answered within one turn together. Returns its bytes. */
  #send(reply: Reply): number {
    this.#done += 1
    const bytes = this.#encoded(reply)
    this.#replyBytes = bytes.length
    if (this.#socket.destroyed) return bytes.length
    if (this.#socket.writableCorked === 0) {
      this.#socket.cork()
      setImmediate(() => this.#socket.uncork())
    }
    const { pushes } = this.#subscriber
    pushes.write()
    this.#socket.write(bytes)
    pushes.replied(this.#done)
    if (this.#hasQuit) this.#socket.end()
    return bytes.length
  }

  #encoded(reply: Reply): Buffer {
    try {
      return encodeReply(reply, this.#client.version)
    } catch (error) {
      // Without this answer the client would take the next one for it.
      this.#parts.failed(error)
      this.#socket.destroy()
      return Buffer.alloc(1)
    }
  }

  async #answer(command: readonly Buffer[], earlierAnswered?: () => Promise<void>): Promise<Reply> {
    const [name, ...given] = command.slice(0, HELLO_ARGUMENTS).map((argument) => argument.toString('latin1'))
    const wanted = name?.toLowerCase()
    if (wanted === 'quit') {
      this.#hasQuit = true
      this.#subscriber.unsubscribeAll()
      return OK
    }
    if (this.#socket.destroyed) return null
    const before = this.#token
    const token = this.#subscriber.onlyListens ? undefined : tokenIn(wanted, given)
    if (token !== undefined) this.#leave(token)
    // Clients send some commands of their own first, and would wait a second for each if the node were asked whether it knows them now.
    if (this.#isStranger) return NO_TOKEN
    try {
      const cache = await this.#enter()
      if (token !== undefined) this.#subscriber.changeToken(token)
      const context = this.#contextOf(cache)
      const reply = await carryOut(command, earlierAnswered ? { ...context, earlierAnswered } : context)
      if (reply instanceof Missing) this.#parts.missing(missingName(command))
      return reply
    } catch (error) {
      if (!(error instanceof QuorateError)) {
        this.#parts.failed(error)
        return new Failure('ERR this door has a fault, which its node has logged')
      }
      const isNobody = this.#token === null
      // A wrong token does not take the place of a right one.
      this.#leave(before)
      if (error.code !== 'NOT_ALLOWED') return failureOf(error)
      return isNobody
        ? NO_TOKEN
        : new Failure('WRONGPASS invalid username-password pair or user is disabled.')
    }
  }

  /** Commands share it, as most connections use one cache from their beginning to their end. */
  #contextOf(cache: Cache): Context {
    if (this.#context?.[0] !== cache) this.#context = [cache, this.#newContext(cache)]
    return this.#context[1]
  }

  #newContext(cache: Cache): Context {
    const { turns, cursors, now, layoutOf, plainLayoutOf, factsFor } = this.#parts
    const door = factsFor(this.#token)
    const layout = (): Layout => layoutOf(cache)
    if (door.isCluster) this.#subscriber.ownRuns = (): readonly Run[] => layout().own?.runs ?? []
    return {
      turns,
      cursors,
      now,
      door,
      layout,
      plainLayout: () => plainLayoutOf(cache),
      client: this.#client,
      subscriber: this.#subscriber,
      cache,
      ...(door.isCluster && { clusterClient: new ClusterClient() }),
    }
  }

  async #enter(): Promise<Cache> {
    const cache = this.#parts.caches.enter(this.#token)
    // Entered once for the whole connection.
    if (this.#hasEntered) this.#parts.caches.leave(this.#token)
    this.#hasEntered = true
    return cache
  }

  #leave(next: string | null = this.#token): void {
    if (this.#hasEntered) this.#parts.caches.leave(this.#token)
    this.#hasEntered = false
    this.#token = next
    this.#share?.useToken(next)
  }

  #drained(): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        this.#socket.off('drain', end).off('close', end)
        resolve()
      }
      this.#socket.on('drain', end).on('close', end)
    })
  }
}

/** Returns the token that a command brings: the password of AUTH, or of HELLO with AUTH. The name of the user does not matter. */
function tokenIn(name: string | undefined, given: readonly string[]): string | undefined {
  if (name === 'auth') return given.length > 2 ? undefined : given.at(-1)
  if (name !== 'hello') return undefined
  for (let at = 1; at < given.length; at += 2) {
    const option = given[at]?.toLowerCase()
    if (option === 'auth') return given[at + 2]
    if (option !== 'setname') return undefined
  }
  return undefined
}
