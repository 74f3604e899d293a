// One Redis client connection: reads commands and sends their replies in the same order (docs/internals/redis-port.md).
import type { Socket } from 'node:net'
import { type CommandSettings, ErrorReply, OK } from '@quorate/commands'
import { type CommandFlow, limits, type OpenFlow, redisCommandCost } from '@quorate/protocol'
import { type ClientState, newClient, type Request } from '../context.ts'
import { Dispatcher, type DispatcherDeps, type DispatcherOwner } from '../dispatch/dispatcher.ts'
import { QUEUED_BYTES_MAX, requestOf, requestOfSkipped } from '../dispatch/execute-command.ts'
import type { Job } from '../dispatch/job.ts'
import { Pipeline, type PipelineOwner } from '../dispatch/pipeline.ts'
import {
  CommandReader,
  defaultLimits,
  LARGE_COMMAND_BYTES,
  RedisProtocolError,
  unauthenticatedLimits,
  WebRequestError,
} from '../protocol/command-reader.ts'
import { HTTP_RESPONSE } from '../protocol/http-request.ts'
import { encodeInParts, encodeReply, NO_REPLY, type PortReply, TranscodedReply } from '../protocol/reply.ts'
import { Subscriber, type SubscriberDeps } from '../pubsub/subscriber.ts'
import { ClientTracking, type TrackingDeps } from '../tracking/client-tracking.ts'
import { discardInput } from './discard-input.ts'
import { LargeHolder, type LargeHolderOwner, TRANSFER_MS } from './large-holder.ts'
import { FIRST_COMMAND_MS } from './listener.ts'
import { ReplyWriter } from './reply-writer.ts'
import type { ListedClient } from '../state/server-info.ts'

export interface ConnectionDeps
  extends DispatcherDeps, SubscriberDeps, Pick<TrackingDeps, 'nodeTracking' | 'readablePrefixes'> {
  readonly openShare: OpenFlow
  readonly settings: () => CommandSettings
  /** Calls `run` after a delay of `ms`, without keeping the process alive. */
  readonly after: (ms: number, run: () => void) => void
}

/** A connected client, as reported to operators. */
export interface ConnectionReport {
  readonly address: string
  /** When the client connected, in wall-clock ms. */
  readonly since: number
  /** The client's secret token, which must never be displayed. Null until the client has sent a token. */
  readonly token: string | null
  /** The number of commands in flight. `done` is the number already answered. */
  readonly underWay: number
  readonly done: number
  /** How long fair queuing has throttled this client's commands, in ms. */
  readonly heldMs: number
}

/** How long in-flight commands may take to finish when the server shuts down. */
const STOP_MS = 1_000

/** The socket is paused once more than this many bytes of commands are waiting to start, which applies backpressure to the client. */
const UNPARSED_BYTES_MAX = 65_536
/** 16 MiB. A blocked client gets no backpressure, so its wait ends with an error if it sends more than this. */
const BLOCKED_UNPARSED_BYTES_MAX = 16_777_216
const tooManyWhileBlocked = new ErrorReply(
  `ERR more than ${BLOCKED_UNPARSED_BYTES_MAX} bytes of commands wait behind this blocking command; nothing was done`,
)
/** Single-key commands are cheap, so the time slice is checked only once per this many commands. */
const COMMANDS_PER_CHECK = 256
/** A longer reply counts against the node's memory for large replies until the client has read it. */
const LARGE_REPLY_BYTES = 4_194_304

export class Connection implements PipelineOwner, DispatcherOwner, LargeHolderOwner {
  readonly client: ClientState
  readonly subscriber: Subscriber
  readonly tracking: ClientTracking
  readonly #socket: Socket
  readonly #deps: ConnectionDeps
  readonly #reader: CommandReader
  readonly #large: LargeHolder
  readonly #pipeline = new Pipeline(this)
  readonly #dispatcher: Dispatcher
  readonly #replies: ReplyWriter
  /** This connection's flow in the fair queue. Null until the node has started and a command subject to fair queuing arrives. */
  #flow: CommandFlow | null = null
  /** A command that has been parsed but cannot start yet. */
  #nextRequest: Request | null = null
  /** The size of the last reply, used to estimate the size of the next replies. */
  #replyBytes = 0
  /**
   * While true, no command starts. `#resume` clears the flag, when the fair queue admits the connection again, when the search for a
   * script ends, or in the next event loop turn.
   */
  #isSuspended = false
  #isSliceCheckDue = false
  /** True if the reader has no complete command left. */
  #needsInput = true
  #isSocketPaused = false
  /** The number of pending timers that keep the pipeline paused. */
  #pauses = 0
  #hasInputEnded = false
  /** Once true, the connection never starts another command. */
  #isClosing = false
  /** While true, the connection takes no further command, so that `closeIfIdle` finds it idle. */
  #isDraining = false
  #hasQuit = false
  /** When the last input arrived, in wall-clock ms. */
  #activeAt: number
  #lastCommand = 'NULL'

  constructor(socket: Socket, id: number, deps: ConnectionDeps) {
    this.#socket = socket
    this.#deps = deps
    this.#reader = new CommandReader(deps.largeMemory.commandBytesMax)
    this.#large = new LargeHolder(deps.largeMemory, deps.after, this)
    const address = `${socket.remoteAddress}:${socket.remotePort}`
    const end = (afterReply = false): void => void (afterReply ? (this.#hasQuit = true) : socket.destroy())
    this.client = newClient(id, address, deps.now(), end, deps.settings())
    this.#activeAt = this.client.since
    this.#replies = new ReplyWriter(socket, () => this.proceed())
    this.subscriber = new Subscriber(socket, this.client, deps, () => this.#replies.flush())
    this.tracking = new ClientTracking(deps, this)
    this.#dispatcher = new Dispatcher(deps, this)
    socket.setNoDelay(true)
    const firstCommandTimer = setTimeout(() => {
      if (!this.#dispatcher.hasAcquired) socket.destroy()
    }, FIRST_COMMAND_MS).unref()
    socket
      .on('data', (chunk: Buffer) => {
        this.#reader.push(chunk)
        this.#activeAt = deps.now()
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
        this.client.unblock?.(NO_REPLY)
        this.subscriber.unsubscribeAll()
        this.subscriber.pushes.end()
        this.tracking.close()
        this.#flow?.close()
        this.#dispatcher.release()
        this.#releaseRoom()
      })
  }

  get listed(): ListedClient {
    // Spreading the client's state would take several times as long.
    const { id, address, since, version, name, library, database, settings, unblock, end } = this.client
    return {
      id,
      address,
      since,
      version,
      name,
      library,
      database,
      settings,
      unblock,
      end,
      count: (kind) => this.subscriber.count(kind),
      localAddress: `${this.#socket.localAddress}:${this.#socket.localPort}`,
      activeAt: this.#activeAt,
      command: this.#lastCommand,
      tracking: this.tracking.listed,
      queued: this.client.queue?.commands.length ?? -1,
    }
  }

  /** Null until the client has sent a token. */
  get token(): string | null {
    return this.#dispatcher.token
  }

  get isEnding(): boolean {
    return this.#isClosing || this.hasLeft
  }

  get hasLeft(): boolean {
    return this.#hasInputEnded || this.#socket.destroyed
  }

  get report(): ConnectionReport {
    const { address, since } = this.client
    const { inFlight, answered: done } = this.#pipeline
    return { address, since, token: this.token, underWay: inFlight, done, heldMs: this.#flow?.heldMs ?? 0 }
  }

  /** Makes as much progress as possible without waiting. Every event on the connection ends up calling this method. */
  proceed(): void {
    if (this.client.unblock !== null) return this.#whileBlocked(this.client.unblock)
    if (this.client.hasIndeterminateWrite) this.#pauseForIndeterminateWrite()
    do this.#pipeline.advance()
    while (this.#addJobs())
    if (this.#isClosing) return
    if (!this.#needsInput) {
      if (this.#reader.unreadBytes > UNPARSED_BYTES_MAX) this.#pauseSocket()
    } else if (this.#hasInputEnded) this.#closeAfterAnswers(() => this.#end())
    else this.#resumeSocket()
  }

  /** A blocked client does no work, so it returns its share of the fair queue and of the memory for large commands. */
  blocked(): void {
    const job = this.#pipeline.first
    if (job !== null) {
      this.#endInFlow(job)
      this.#dispatcher.stopClock(job)
    }
    this.#large.releaseInput()
    this.proceed()
  }

  /** Keeps reading the socket. A paused socket does not report its end, and a worker that has died would pop one more job. */
  #whileBlocked(unblock: (reply: PortReply) => void): void {
    if (this.isEnding) {
      // No later command may run, because the client would take its reply for that of the blocking command.
      if (!this.#isClosing) this.#closeAfterAnswers(() => this.#end())
      unblock(NO_REPLY)
    } else if (this.#reader.unreadBytes > BLOCKED_UNPARSED_BYTES_MAX) unblock(tooManyWhileBlocked)
    else this.#resumeSocket()
  }

  /** Moves commands from the reader into the pipeline. Returns false if no command was ready to start. */
  #addJobs(): boolean {
    // Checking the socket once is enough, because the loop below sends nothing.
    if (this.#needsInput || this.#socket.destroyed || this.#replies.isFull) return false
    let hasAdded = false
    while (!this.#needsInput && this.#mayTakeCommand()) {
      const { isUnauthenticated } = this.#dispatcher
      const isNew = this.#nextRequest === null
      const request = (this.#nextRequest ??= this.#parse(isUnauthenticated))
      if (request === null || (isNew && !isUnauthenticated && this.#fetchesScript(request))) break
      const job = this.#dispatcher.jobOf(request, this.#large.hasRoom)
      if (!this.#pipeline.admits(job)) break
      // Two cases bypass fair queuing:
      // - An unauthenticated connection only gets errors, and must not be counted as a client.
      // - Pub/sub commands spend their time waiting for other nodes.
      if (!isUnauthenticated && job.messageBytes === 0 && !this.#admitToFlow(job)) break
      this.#nextRequest = null
      this.#pipeline.add(job)
      if (this.#large.hasRoom && this.#reader.room === Infinity) this.#large.lastJob = job.number
      job.counter = this.#deps.commandStats.counterOf(request)
      this.#lastCommand = job.counter.name
      this.#dispatcher.added(job)
      this.#isSliceCheckDue = job.order === 'barrier' || job.number % COMMANDS_PER_CHECK === 0
      this.#needsInput = this.#reader.unreadBytes === 0
      hasAdded = true
    }
    return hasAdded
  }

  /** Returns true if the command calls a script that is not in memory. Later commands wait behind it while the node searches. */
  #fetchesScript(request: Request): boolean {
    const sha = this.#deps.scripts.missingIn(request)
    if (sha === null) return false
    this.#isSuspended = true
    void this.#deps.scripts.fetch(sha).then(this.#resume)
    return true
  }

  #mayTakeCommand(): boolean {
    if (this.#isClosing || this.#isDraining || this.#isSuspended || !this.#pipeline.hasCapacity) return false
    if (!this.#isSliceCheckDue || !this.client.slice.isOver()) return true
    this.#isSuspended = true
    setImmediate(this.#resume)
    return false
  }

  readonly #resume = (): void => {
    this.#isSuspended = false
    this.proceed()
  }

  #parse(isUnauthenticated: boolean): Request | null {
    try {
      const reader = this.#reader
      const { queue } = this.client
      // A reservation covers one command, or one transaction with its EXEC.
      const isCovered = this.#large.hasRoom && (queue !== null || this.#large.lastJob === 0)
      reader.room = isCovered ? Infinity : LARGE_COMMAND_BYTES - (queue?.bytes ?? 0)
      const command = reader.next(isUnauthenticated ? unauthenticatedLimits : defaultLimits)
      if (Array.isArray(command)) return requestOf(command)
      const { commandBytesMax } = this.#deps.largeMemory
      if (command !== null) return requestOfSkipped(command, commandBytesMax)
      this.#needsInput = !reader.needsRoom
      // Earlier commands may take long, and the memory would lie idle meanwhile.
      if (reader.needsRoom && this.#pipeline.inFlight === 0)
        this.#large.reserveInput(queue === null ? commandBytesMax : QUEUED_BYTES_MAX)
      return null
    } catch (error) {
      if (!(error instanceof RedisProtocolError)) throw error
      this.#closeAfterAnswers(() => {
        if (error instanceof WebRequestError) this.#replies.add(Buffer.from(HTTP_RESPONSE))
        else this.send(new ErrorReply(`ERR ${error.message}`))
        this.#end()
        discardInput(this.#socket)
      })
      return null
    }
  }

  awaitsInput(): boolean {
    return (this.#large.lastJob === 0 && this.#nextRequest === null) || this.client.queue !== null
  }

  /** Releases the memory of a large command or transaction, unless it is still arriving or running. */
  #releaseRoom(): void {
    const isRunning = this.#pipeline.answered < this.#large.lastJob
    const isComplete = this.#large.lastJob > 0 && this.client.queue === null
    if (!isRunning && (this.#socket.destroyed || isComplete)) this.#large.releaseInput()
  }

  stalled(limit: 'argument_bytes' | 'reply_bytes'): void {
    const { address, database } = this.client
    const transfer = limit === 'argument_bytes' ? 'send a large command or transaction' : 'read a large reply'
    this.#deps.exceeded(
      { limit, command: '', database },
      `the client at ${address} took over ${TRANSFER_MS / 1_000} s to ${transfer} while others waited for memory, and was disconnected`,
    )
    this.#socket.destroy()
  }

  /** Charges the job to this connection's flow in the fair queue. Returns false if the flow is throttled and the job must wait. */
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
      return this.#dispatcher.finish(job, OK)
    }
    if (this.#socket.destroyed) return this.finish(job, null)
    if (job.messageBytes > 0 && job.request.definition?.pubsub === 'subscribe')
      this.subscriber.pushes.holdUntil(job.number)
    this.#dispatcher.start(job)
  }

  finish(job: Job, reply: PortReply): void {
    this.#endInFlow(job)
    this.#pipeline.finish(job, reply)
  }

  #endInFlow(job: Job): void {
    if (job.cost > 0) this.#flow?.end(job.cost, job.period)
    job.cost = 0
  }

  async earlierAnswered({ number }: Job): Promise<void> {
    await this.#pipeline.whenAnswered(number - 1)
    await this.#replies.drained()
  }

  /**
   * Pauses the pipeline after a write has failed with an unknown outcome. The write may still be applied for a short time, so a command
   * that started now could overtake it.
   */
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

  send(reply: PortReply): number {
    const encoded = this.#encoded(reply)
    const bytes = Array.isArray(encoded)
      ? encoded.reduce((sum, { length }) => sum + length, 0)
      : encoded.length
    this.#replyBytes = bytes
    if (this.#large.hasRoom) this.#releaseRoom()
    if (this.#socket.destroyed) return bytes
    const { pushes } = this.subscriber
    pushes.write()
    if (Array.isArray(encoded)) for (const part of encoded) this.#replies.add(part)
    else this.#replies.add(encoded)
    if (this.tracking.tracker !== null) this.tracking.answered(this.#pipeline.answered, reply)
    pushes.replied(this.#pipeline.answered)
    if (bytes > LARGE_REPLY_BYTES) void this.#large.holdReply(bytes, this.#replies.drained())
    if (this.#hasQuit) {
      this.#isClosing = true
      this.#end()
      discardInput(this.#socket)
    }
    return bytes
  }

  #encoded(reply: PortReply): Buffer | Buffer[] {
    try {
      const mayBeLong = Array.isArray(reply) || reply instanceof TranscodedReply
      return (mayBeLong ? encodeInParts : encodeReply)(reply, this.client.version)
    } catch (error) {
      // This reply could not be sent, so close the connection. Otherwise the client would take the next reply as the answer to this
      // command.
      this.#deps.failed(error)
      this.#socket.destroy()
      return Buffer.alloc(1)
    }
  }

  #pauseSocket(): void {
    this.#isSocketPaused = true
    this.#socket.pause()
  }

  #resumeSocket(): void {
    if (!this.#isSocketPaused) return
    this.#isSocketPaused = false
    this.#socket.resume()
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

  /** A client must not go on in other databases than it began in, so a change of standalone mode closes the connection. */
  settingsChanged(settings: CommandSettings): void {
    if (settings.isStandalone === this.client.settings.isStandalone) this.client.settings = settings
    else if (!this.#dispatcher.isOutdated) {
      this.#dispatcher.isOutdated = true
      void this.stop()
    }
  }

  drain(isDraining: boolean): void {
    this.#isDraining = isDraining
    this.proceed()
  }

  /**
   * Closes the connection and returns true, unless a command is in flight. A client would repeat a write that has no reply, and the reply
   * of a pop is the only copy of its element (rule 32).
   */
  closeIfIdle(): boolean {
    const { unblock, isPopping } = this.client
    if (unblock === null ? this.#pipeline.inFlight > 0 : isPopping) return false
    this.#close()
    return true
  }

  #close(): void {
    this.#closeAfterAnswers(() => {
      this.#end()
      discardInput(this.#socket)
    })
    this.client.unblock?.(NO_REPLY)
  }

  /** Stops starting commands, answers the commands in flight, and closes the connection. */
  async stop(): Promise<void> {
    const limit = new Promise<void>((resolve) => void setTimeout(resolve, STOP_MS).unref())
    const ended = new Promise<void>((resolve) => void this.#socket.once('close', () => resolve()))
    this.#close()
    await Promise.race([ended, limit])
    this.#socket.destroy()
  }
}
