// One connection: reads commands, and sends the answers in the same order (docs/internals/redis-port.md).
import type { Socket } from 'node:net'
import { type CommandFlow, limits, type OpenFlow, redisCommandCost } from '@quorate/protocol'
import { requestOf } from '../dispatch/execute-command.ts'
import { mayTakeSteps } from '../commands/pubsub.ts'
import { type ClientState, newClient } from '../context.ts'
import { Dispatcher, type DispatcherOwner, type DispatcherDeps } from '../dispatch/dispatcher.ts'
import { FIRST_COMMAND_MS } from './listener.ts'
import type { ListedClient } from './server-info.ts'
import { Job, Pipeline, type PipelineOwner } from '../dispatch/pipeline.ts'
import {
  CommandReader,
  defaultLimits,
  RedisProtocolError,
  unauthenticatedLimits,
  WebRequestError,
} from '../protocol/command-reader.ts'
import { encodeReply, ErrorReply, OK, type Reply } from '../protocol/reply.ts'
import { HTTP_RESPONSE } from '../protocol/http-request.ts'
import { ReplyWriter } from './reply-writer.ts'
import { Subscriber, type SubscriberDeps } from '../pubsub/subscriber.ts'

export interface ConnectionDeps extends DispatcherDeps, SubscriberDeps {
  readonly openShare: OpenFlow
  /** Calls `run` after so many ms. */
  readonly after: (ms: number, run: () => void) => void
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

/** How long a client may take to notice that its connection has ended. */
const LINGER_MS = 5_000
/** How long one whose connection ends may read nothing of the answers that are still on their way. */
const IDLE_MS = 60_000
/** How long commands under way may take while the port closes. */
const STOP_MS = 1_000

/** Added to the size of each argument of a pub/sub command, so that a pipeline begins at most a thousand subscriptions at a time. */
const ARGUMENT_COST_BYTES = 4_096
/** Beyond so many bytes of commands that cannot begin, the socket is paused: further commands wait in the client's machine. */
const UNPARSED_BYTES_MAX = 65_536
/** Commands with one key are cheap, so only one in so many looks at the clock. */
const COMMANDS_PER_CHECK = 256

export class Connection implements PipelineOwner, DispatcherOwner {
  readonly client: ClientState
  readonly subscriber: Subscriber
  readonly #socket: Socket
  readonly #deps: ConnectionDeps
  readonly #reader = new CommandReader()
  readonly #pipeline = new Pipeline(this)
  readonly #dispatcher: Dispatcher
  readonly #replies: ReplyWriter
  /** Null until a command counts and the node has started. */
  #flow: CommandFlow | null = null
  /** A command that is parsed and cannot begin yet. */
  #nextJob: Job | null = null
  /** The bytes of the last reply, by which the next ones are judged. */
  #replyBytes = 0
  /** No command begins until `#resume` is called, by the share or in the next turn. */
  #isSuspended = false
  #isSliceCheckDue = false
  /** The reader has no whole command left. */
  #needsInput = true
  #isSocketPaused = false
  /** Timers that keep the pipeline paused. */
  #pauses = 0
  #hasInputEnded = false
  /** No further command begins, ever. */
  #isClosing = false
  #hasQuit = false

  constructor(socket: Socket, id: number, deps: ConnectionDeps) {
    this.#socket = socket
    this.#deps = deps
    const address = `${socket.remoteAddress}:${socket.remotePort}`
    this.client = newClient(id, address, deps.now(), () => void socket.destroy())
    this.#replies = new ReplyWriter(socket, () => this.proceed())
    this.subscriber = new Subscriber(socket, this.client, deps, () => this.#replies.flush())
    this.#dispatcher = new Dispatcher(deps, this)
    socket.setNoDelay(true)
    const firstCommandTimer = setTimeout(() => {
      if (!this.#dispatcher.hasAcquired) socket.destroy()
    }, FIRST_COMMAND_MS).unref()
    socket
      .on('data', (chunk: Buffer) => {
        this.#reader.push(chunk)
        this.#needsInput = false
        this.proceed()
      })
      .on('end', () => {
        this.#hasInputEnded = true
        this.proceed()
      })
      .on('error', () => undefined)
      .on('close', () => {
        clearTimeout(firstCommandTimer)
        this.subscriber.unsubscribeAll()
        this.subscriber.pushes.end()
        this.#flow?.close()
        this.#dispatcher.release()
      })
  }

  get listed(): ListedClient {
    return { ...this.client, count: (kind) => this.subscriber.count(kind) }
  }

  /** Null before it gave one. */
  get token(): string | null {
    return this.#dispatcher.token
  }

  get report(): ConnectionReport {
    const { address, since } = this.client
    const { inFlight, answered: done } = this.#pipeline
    return { address, since, token: this.token, underWay: inFlight, done, heldMs: this.#flow?.heldMs ?? 0 }
  }

  /** Does all that can be done without waiting. Every event of the connection leads here. */
  proceed(): void {
    if (this.client.hasIndeterminateWrite) this.#pauseForIndeterminateWrite()
    do this.#pipeline.advance()
    while (this.#addJobs())
    if (this.#isClosing) return
    if (!this.#needsInput) {
      if (this.#reader.unreadBytes > UNPARSED_BYTES_MAX) this.#pauseSocket()
    } else if (this.#hasInputEnded) this.#closeAfterAnswers(() => this.#end())
    else if (this.#isSocketPaused) {
      this.#isSocketPaused = false
      this.#socket.resume()
    }
  }

  /** Moves commands from the reader into the pipeline. Returns false if there was none that may begin. */
  #addJobs(): boolean {
    // One look at the socket is enough, because the loop starts no job and sends nothing.
    if (this.#needsInput || this.#socket.destroyed || this.#replies.isFull) return false
    let hasAdded = false
    while (!this.#needsInput && this.#mayTakeCommand()) {
      const { isUnauthenticated } = this.#dispatcher
      const job = this.#nextJob ?? this.#parse(isUnauthenticated)
      if (job === null) break
      // An unauthenticated connection only gets errors, and must not count as a client. Commands of pub/sub only wait for other nodes.
      const mayBegin =
        this.#pipeline.admits(job) && (isUnauthenticated || job.lane !== null || this.#admitToFlow(job))
      this.#nextJob = mayBegin ? null : job
      if (!mayBegin) break
      this.#pipeline.add(job)
      this.#isSliceCheckDue = (job.key === null && job.lane === null) || job.number % COMMANDS_PER_CHECK === 0
      this.#needsInput = this.#reader.unreadBytes === 0
      hasAdded = true
    }
    return hasAdded
  }

  #mayTakeCommand(): boolean {
    if (this.#isClosing || this.#isSuspended || !this.#pipeline.hasCapacity) return false
    if (!this.#isSliceCheckDue || !this.client.slice.isOver()) return true
    this.#isSuspended = true
    setImmediate(this.#resume)
    return false
  }

  readonly #resume = (): void => {
    this.#isSuspended = false
    this.proceed()
  }

  #parse(isUnauthenticated: boolean): Job | null {
    try {
      const argv = this.#reader.next(isUnauthenticated ? unauthenticatedLimits : defaultLimits)
      this.#needsInput = argv === null
      return argv === null ? null : this.#jobOf(argv)
    } catch (error) {
      if (!(error instanceof RedisProtocolError)) throw error
      this.#closeAfterAnswers(() => {
        if (error instanceof WebRequestError) this.#replies.add(Buffer.from(HTTP_RESPONSE))
        else this.send(new ErrorReply(`ERR ${error.message}`))
        this.#end()
        this.#discard()
      })
      return null
    }
  }

  #jobOf(argv: readonly Buffer[]): Job {
    const request = requestOf(argv)
    // Between MULTI and EXEC the order is that of the client.
    if (this.client.queue !== null) return new Job(request, null, null)
    const { keys, definition } = request
    const name = definition?.pubsub
    if (name === undefined)
      return new Job(request, keys.length === 1 ? (keys[0]?.toString('latin1') ?? null) : null, null)
    const bytes = mayTakeSteps(argv) ? Infinity : request.bytes + argv.length * ARGUMENT_COST_BYTES
    return new Job(request, null, { name, bytes })
  }

  /** Counts the job in the connection's share. Returns false if it has to wait for the share. */
  #admitToFlow(job: Job): boolean {
    if (this.#flow === null) {
      this.#flow = this.#deps.openShare(this.client.address, this.#resume)
      if (this.#flow === null) return true
      this.#flow.useToken(this.token)
    }
    if (!this.#flow.mayBegin()) {
      this.#isSuspended = true
      return false
    }
    job.cost = redisCommandCost(job.request.argv.length, job.request.bytes + this.#replyBytes)
    job.period = this.#flow.begin(job.cost)
    return true
  }

  tokenChanged(token: string | null): void {
    this.#flow?.useToken(token)
  }

  start(job: Job): void {
    if (job.request.name === 'quit') {
      this.#hasQuit = true
      this.subscriber.unsubscribeAll()
      return this.finish(job, OK)
    }
    if (this.#socket.destroyed) return this.finish(job, null)
    if (job.lane?.name === 'subscribe') this.subscriber.pushes.holdUntil(job.number)
    this.#dispatcher.start(job)
  }

  finish(job: Job, reply: Reply): void {
    if (job.cost > 0) this.#flow?.end(job.cost, job.period)
    this.#pipeline.finish(job, reply)
  }

  async earlierAnswered({ number }: Job): Promise<void> {
    await this.#pipeline.whenAnswered(number - 1)
    await this.#replies.drained()
  }

  /** A write that has failed with an unknown outcome may still be applied for a moment. A command that began now could overtake it. */
  #pauseForIndeterminateWrite(): void {
    this.client.hasIndeterminateWrite = false
    this.#pauses += 1
    this.#pipeline.isPaused = true
    this.#deps.after(limits.clockSkewMs, () => {
      this.#pauses -= 1
      this.#pipeline.isPaused = this.#pauses > 0
      this.proceed()
    })
  }

  send(reply: Reply): number {
    const bytes = this.#encoded(reply)
    this.#replyBytes = bytes.length
    if (this.#socket.destroyed) return bytes.length
    const { pushes } = this.subscriber
    pushes.write()
    this.#replies.add(bytes)
    pushes.replied(this.#pipeline.answered)
    if (this.#hasQuit) {
      this.#isClosing = true
      this.#end()
      this.#discard()
    }
    return bytes.length
  }

  #encoded(reply: Reply): Buffer {
    try {
      return encodeReply(reply, this.client.version)
    } catch (error) {
      // Without this answer the client would take the next one for it.
      this.#deps.failed(error)
      this.#socket.destroy()
      return Buffer.alloc(1)
    }
  }

  #pauseSocket(): void {
    this.#isSocketPaused = true
    this.#socket.pause()
  }

  #closeAfterAnswers(close: () => void): void {
    this.#isClosing = true
    this.#pauseSocket()
    void this.#pipeline.whenAnswered().then(close)
  }

  #end(): void {
    this.#replies.flush()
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
    const limit = new Promise<void>((resolve) => void setTimeout(resolve, STOP_MS).unref())
    const ended = new Promise<void>((resolve) => void this.#socket.once('close', () => resolve()))
    this.#closeAfterAnswers(() => {
      this.#end()
      this.#discard()
    })
    await Promise.race([ended, limit])
    this.#socket.destroy()
  }
}
