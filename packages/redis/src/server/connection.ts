// One Redis client connection: reads commands and sends their replies in the same order (docs/internals/redis-port.md).
import type { Socket } from 'node:net'
import {
  type CommandSettings,
  ErrorReply,
  limits,
  OK,
  type OpenFlow,
  SENT_BYTES_PER_US,
} from '@quorate/protocol'
import type { Timer, Timers } from '@quorate/runtime'
import { type ClientState, newClient, type PortRequest } from '../context.ts'
import { Dispatcher, type DispatcherDeps, type DispatcherOwner } from '../dispatch/dispatcher.ts'
import type { Job } from '../dispatch/job.ts'
import { ANSWERS_BYTES, Pipeline, type PipelineOwner } from '../dispatch/pipeline.ts'
import { RedisProtocolError, WebRequestError } from '../protocol/command-reader.ts'
import { HTTP_RESPONSE } from '../protocol/http-request.ts'
import { encodeForSocket, type PortReply } from '../protocol/reply.ts'
import { Subscriber, type SubscriberDeps } from '../pubsub/subscriber.ts'
import { ClientTracking, type TrackingDeps } from '../tracking/client-tracking.ts'
import { AbandonedCommands } from './abandoned-commands.ts'
import {
  Backpressure,
  type BackpressureDeps,
  type BackpressureOwner,
  UNPARSED_BYTES_MAX,
} from './backpressure.ts'
import { type ConnectionReport, listedClientOf } from './client-report.ts'
import { type CloserDeps, type CloserOwner, ConnectionCloser } from './connection-closer.ts'
import { FairShare } from './fair-share.ts'
import { LargeHolder, type LargeHolderOwner, TRANSFER_MS } from './large-holder.ts'
import { FIRST_COMMAND_MS } from './listener.ts'
import { ReplyWriter } from './reply-writer.ts'
import { RequestSource } from './request-source.ts'
import { shownNameOf } from '../state/command-work.ts'
import type { ListedClient } from '../state/server-info.ts'
import type { StallDetector, StallKind } from '../state/stall-detector.ts'
import { backgroundTimer } from '../state/port-runtime.ts'

export interface ConnectionDeps
  extends
    BackpressureDeps,
    DispatcherDeps,
    SubscriberDeps,
    Pick<TrackingDeps, 'nodeTracking' | 'readablePrefixes'> {
  readonly openShare: OpenFlow
  readonly stalls: StallDetector
  readonly slice: ClientState['slice']
  readonly idleCloses: CloserDeps['idleCloses']
  readonly endOfTurn: Timers['endOfTurn']
  readonly exemptSockets: Set<Socket>
  readonly settings: () => CommandSettings
  /** Calls `run` after a delay of `ms`, without keeping the process alive. */
  readonly after: (ms: number, run: () => void) => void
  /** Called when a client is disconnected at the bound of `clientMemory`, with the bytes that it held. */
  readonly evicted: (address: string, bytes: number, bytesMax: number) => void
}

/** 16 MiB. A blocked client gets no backpressure, so its wait ends with an error if it sends more than this. */
const BLOCKED_UNPARSED_BYTES_MAX = 16_777_216
const tooManyWhileBlocked = new ErrorReply(
  `ERR more than ${BLOCKED_UNPARSED_BYTES_MAX} bytes of commands wait behind this blocking command; nothing was done`,
)
/** Single-key commands are cheap, so the time slice is checked only once per this many commands. */
const COMMANDS_PER_CHECK = 256
/** A longer reply counts against the node's memory for large replies until the client has read it. */
const LARGE_REPLY_BYTES = 4_194_304

export class RespConnection
  implements PipelineOwner, DispatcherOwner, LargeHolderOwner, BackpressureOwner, CloserOwner
{
  readonly client: ClientState
  readonly subscriber: Subscriber
  readonly tracking: ClientTracking
  readonly abandoned: AbandonedCommands
  readonly #socket: Socket
  readonly #deps: ConnectionDeps
  readonly #source: RequestSource
  readonly #backpressure: Backpressure
  readonly #large: LargeHolder
  readonly #pipeline = new Pipeline(this)
  readonly #dispatcher: Dispatcher
  readonly #replies: ReplyWriter
  readonly #share: FairShare
  readonly #firstCommandTimer: Timer
  readonly #closer: ConnectionCloser
  /** The size of the last reply, used to estimate the size of the next replies. */
  #replyBytes = 0
  /**
   * While true, no command starts. `#resume` clears the flag, when the fair queue admits the connection again, when the search for a
   * script ends, when new connections have been accepted, or when the time slice has time left.
   */
  #isSuspended = false
  #isSliceCheckDue = false
  /** The number of waits that keep the pipeline paused. */
  #pauses = 0
  /** While true, the connection takes no further command, so that `closeIfIdle` finds it idle. */
  #isDraining = false
  /** When the last input arrived, in wall-clock ms. */
  #activeAt: number
  #lastCommand = 'NULL'

  constructor(socket: Socket, id: number, deps: ConnectionDeps) {
    this.#socket = socket
    this.#deps = deps
    this.#large = new LargeHolder(deps.largeMemory, deps.after, this)
    const address = `${socket.remoteAddress}:${socket.remotePort}`
    const end = (afterReply = false): void =>
      void (afterReply ? (this.#closer.hasQuit = true) : this.#closer.abort())
    this.client = newClient(id, address, deps.now(), deps.slice, end, deps.settings())
    this.#activeAt = this.client.since
    this.#source = new RequestSource(
      deps.largeMemory.commandBytesMax,
      this.client,
      this.#pipeline,
      this.#large,
    )
    this.#backpressure = new Backpressure(socket, this.#source.reader, deps, this)
    this.#share = new FairShare(deps.openShare, address, this.#resume)
    this.#replies = new ReplyWriter(socket, this.#backpressure, deps.endOfTurn, () => this.proceed())
    this.subscriber = new Subscriber(socket, this.client, deps, () => this.#replies.flush())
    this.tracking = new ClientTracking(deps, this)
    this.#dispatcher = new Dispatcher(deps, this, this.#pipeline)
    const { stalls, exemptSockets, idleCloses, after, now } = deps
    const { timers } = deps.runtime
    const parts = { socket, source: this.#source, pipeline: this.#pipeline, replies: this.#replies, timers }
    this.#closer = new ConnectionCloser({ ...parts, backpressure: this.#backpressure, idleCloses }, this)
    this.abandoned = new AbandonedCommands(
      { ...parts, closer: this.#closer, stalls, exemptSockets, after, now },
      this,
    )
    this.#firstCommandTimer = backgroundTimer(timers, FIRST_COMMAND_MS, () => {
      if (!this.#dispatcher.hasAcquired) this.#closer.abort()
    })
    socket.setNoDelay(true).on('data', (chunk: Buffer) => {
      this.#activeAt = now()
      this.abandoned.received(chunk, this.#activeAt)
      this.#source.push(chunk)
      this.proceed()
      this.#backpressure.received(chunk.length)
    })
  }

  /** Resolves when the socket is destroyed, and no further command will start. */
  get ended(): Promise<void> {
    return this.#closer.ended
  }

  get listed(): ListedClient {
    const inputBytes = this.#source.reader.unreadBytes
    return listedClientOf(this, this.#socket, {
      activeAt: this.#activeAt,
      command: this.#lastCommand,
      inputBytes,
    })
  }

  /** Null until the client has sent a token. */
  get token(): string | null {
    return this.#dispatcher.token
  }

  get needsInput(): boolean {
    return this.#source.needsInput
  }

  get isEnding(): boolean {
    return this.#closer.isClosing || this.hasLeft
  }

  get hasLeft(): boolean {
    return this.#closer.hasInputEnded || this.#socket.destroyed
  }

  get mayReadOn(): boolean {
    return !this.#closer.isClosing && !this.#dispatcher.isUnauthenticated
  }

  /** Unread messages have a bound of their own. */
  get heldReplyBytes(): number {
    if (this.#socket.destroyed) return 0
    const written = Math.max(0, this.#replies.unsentBytes - this.subscriber.pushes.bytes)
    return written + Math.min(this.#pipeline.inFlight * this.#replyBytes, ANSWERS_BYTES)
  }

  /** The limit of connections no longer covers such a client, and in an outage its commands fail one after the other. */
  get leftoverBytes(): number {
    if (!this.#socket.destroyed) return 0
    let bytes = (this.#source.waiting?.bytes ?? 0) + (this.client.queue?.bytes ?? 0)
    for (let job = this.#pipeline.first; job !== null; job = job.next)
      if (job.state !== 'finished') bytes += job.bytes
    return bytes
  }

  get report(): ConnectionReport {
    const { address, since } = this.client
    const { inFlight, answered: done } = this.#pipeline
    return {
      address,
      since,
      token: this.token,
      underWay: inFlight,
      done,
      heldMs: this.#share.heldMs,
      name: shownNameOf(this.client),
      workMsPerSecond: this.#dispatcher.work.msPerSecond,
      unreadBytes: this.listed.outputBytes,
    }
  }

  /** Makes as much progress as possible without waiting. Every event on the connection ends up calling this method. */
  proceed(): void {
    if (this.client.unblock !== null) return this.#whileBlocked(this.client.unblock)
    if (this.client.hasIndeterminateWrite) this.#pauseForIndeterminateWrite()
    do this.#pipeline.advance()
    while (this.#addJobs())
    if (this.#backpressure.isCounted) this.#backpressure.count()
    if (this.#closer.isClosing) return
    if (!this.#source.needsInput) {
      if (this.#source.reader.unreadBytes > UNPARSED_BYTES_MAX) this.#backpressure.limitInput()
    } else if (this.#closer.hasInputEnded) this.#closer.close()
    else {
      // Commands in flight may include the EXEC.
      if (this.#pipeline.inFlight === 0) this.#source.unpoolQueued()
      this.#backpressure.resume()
    }
  }

  /** A blocked client does no work, so it returns its share of the fair queue and of the memory for large commands. */
  blocked(): void {
    const job = this.#pipeline.first
    if (job !== null) {
      this.#share.end(job)
      this.#dispatcher.stopClock(job)
    }
    this.#large.releaseInput()
    this.proceed()
  }

  /** Keeps reading the socket. A paused socket does not report its end, and a worker that has died would pop one more job. */
  #whileBlocked(unblock: (reply: PortReply) => void): void {
    // No later command may run, because the client would take its reply for that of the blocking command.
    if (this.isEnding) this.#closer.close()
    else if (this.#source.reader.unreadBytes > BLOCKED_UNPARSED_BYTES_MAX) unblock(tooManyWhileBlocked)
    else {
      this.#backpressure.resume()
      this.#backpressure.count()
    }
  }

  /** Moves commands from the reader into the pipeline. Returns false if no command was ready to start. */
  #addJobs(): boolean {
    const source = this.#source
    // Checking the socket once is enough, because the loop below sends nothing.
    if (
      source.needsInput ||
      (this.#socket.destroyed && !this.#closer.outlivesSocket()) ||
      this.#replies.isFull
    )
      return false
    let hasAdded = false
    while (!source.needsInput && this.#mayTakeCommand()) {
      const { isUnauthenticated } = this.#dispatcher
      const isNew = source.waiting === null
      try {
        source.waiting ??= source.parse(isUnauthenticated)
      } catch (error) {
        this.#refuseInput(error)
      }
      const request = source.waiting
      if (request === null || (isNew && !isUnauthenticated && this.#fetchesScript(request))) break
      const job = this.#dispatcher.jobOf(request, this.#large.hasRoom)
      if (this.#closer.leftovers?.admits(job) === false) this.#closer.close()
      if (this.#closer.isClosing || !this.#pipeline.admits(job)) break
      // Two cases bypass fair queuing:
      // - An unauthenticated connection only gets errors, and must not be counted as a client.
      // - Pub/sub commands spend their time waiting for other nodes.
      this.#isSuspended =
        !isUnauthenticated && job.messageBytes === 0 && !this.#share.admit(job, this.#replyBytes)
      if (this.#isSuspended) break
      source.waiting = null
      this.#pipeline.add(job)
      this.abandoned.jobAdded()
      if (this.#large.hasRoom && source.reader.room === Infinity) this.#large.lastJob = job.number
      const counter = this.#deps.commandStats.counterOf(request)
      this.#lastCommand = counter.name
      this.#dispatcher.added(job, counter)
      this.#isSliceCheckDue = job.order === 'barrier' || job.number % COMMANDS_PER_CHECK === 0
      source.needsInput = source.reader.unreadBytes === 0
      hasAdded = true
    }
    return hasAdded
  }

  /** Returns true if the command calls a script that is not in memory. Later commands wait behind it while the node searches. */
  #fetchesScript(request: PortRequest): boolean {
    const sha = this.#deps.scripts.missingIn(request)
    if (sha === null) return false
    this.#isSuspended = true
    void this.#deps.scripts.fetch(sha).then(this.#resume)
    return true
  }

  #mayTakeCommand(): boolean {
    if (this.#closer.isClosing || this.#isDraining || this.#isSuspended || !this.#pipeline.hasCapacity)
      return false
    const { slice, runtime } = this.#deps
    const { acceptPriority } = runtime
    if (acceptPriority?.isDeferring === true) acceptPriority.defer(this.#resume)
    else if (this.#isSliceCheckDue && slice.isOver()) slice.wait(this.#resume)
    else return true
    this.#isSuspended = true
    return false
  }

  readonly #resume = (): void => {
    this.#isSuspended = false
    this.proceed()
  }

  #refuseInput(error: unknown): void {
    if (!(error instanceof RedisProtocolError)) throw error
    this.#closer.close(() => {
      if (error instanceof WebRequestError) this.#replies.add(Buffer.from(HTTP_RESPONSE))
      else this.send(new ErrorReply(`ERR ${error.message}`))
    })
  }

  awaitsInput(): boolean {
    return this.#source.awaitsLargeInput
  }

  stalled(limit: 'argument_bytes' | 'reply_bytes'): void {
    const { address, database } = this.client
    const transfer = limit === 'argument_bytes' ? 'send a large command or transaction' : 'read a large reply'
    this.#deps.exceeded(
      { limit, command: '', database },
      `the client at ${address} took over ${TRANSFER_MS / 1_000} s to ${transfer} while others waited for memory, and was disconnected`,
    )
    this.#closer.abort()
  }

  evict(bytes: number): void {
    this.#deps.evicted(this.client.address, bytes, this.#deps.clientMemory.bytesMax)
    this.#closer.abort()
  }

  tokenChanged(token: string | null): void {
    this.#share.useToken(token)
  }

  closeIfRevoked(): void {
    this.#dispatcher.access.closeIfRevoked()
  }

  start(job: Job): void {
    if (job.request.name === 'quit') {
      this.#closer.hasQuit = true
      this.subscriber.unsubscribeAll()
      return this.#dispatcher.finish(job, OK)
    }
    if (this.#socket.destroyed && !this.#closer.mayStart(job)) return this.finish(job, null)
    if (job.messageBytes > 0 && job.request.definition?.pubsub === 'subscribe')
      this.subscriber.pushes.holdUntil(job.number)
    this.#dispatcher.start(job)
  }

  finish(job: Job, reply: PortReply): void {
    this.abandoned.noteElections()
    this.#share.end(job)
    this.#pipeline.finish(job, reply)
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
    this.#deps.after(limits.clockSkewMs, this.#pause())
  }

  /** Starts no job until the returned function is called. */
  #pause(): () => void {
    this.#pauses += 1
    this.#pipeline.isPaused = true
    return () => {
      this.#pauses -= 1
      this.#pipeline.isPaused = this.#pauses > 0
      this.proceed()
    }
  }

  send(reply: PortReply): number {
    const encoded = this.#encoded(reply)
    const bytes = Array.isArray(encoded)
      ? encoded.reduce((sum, { length }) => sum + length, 0)
      : encoded.length
    this.#replyBytes = bytes
    this.#dispatcher.work.charge(bytes / SENT_BYTES_PER_US)
    if (this.#large.hasRoom) this.#source.releaseRoom(this.#closer.hasEnded)
    if (!this.#socket.destroyed) {
      const { pushes } = this.subscriber
      pushes.write()
      if (Array.isArray(encoded)) for (const part of encoded) this.#replies.add(part)
      else this.#replies.add(encoded)
      if (this.tracking.tracker !== null) this.tracking.answered(this.#pipeline.answered, reply)
      pushes.replied(this.#pipeline.answered)
      if (bytes > LARGE_REPLY_BYTES) void this.#large.holdReply(bytes, this.#replies.drained())
    }
    if (this.#closer.hasQuit) this.#closer.closeAfterWrites()
    return bytes
  }

  #encoded(reply: PortReply): Buffer | Buffer[] {
    try {
      return encodeForSocket(reply, this.client.version)
    } catch (error) {
      // This reply could not be sent, so close the connection. Otherwise the client would take the next reply as the answer to this
      // command.
      this.#deps.failed(error)
      this.#closer.abort()
      return Buffer.alloc(1)
    }
  }

  release(): void {
    this.#firstCommandTimer.cancel()
    this.#share.close()
    this.#dispatcher.work.close()
    this.#dispatcher.release()
    this.#source.releaseRoom(true)
  }

  /** Refuses the writes on which the client may have given up. It starts nothing, because the caller may be in the middle of a call. */
  processStalled(kind: StallKind): void {
    if (kind === 'short') return this.abandoned.awaitClose(() => this.#pause())
    this.abandoned.stalled()
    this.#dispatcher.stalled()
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
    this.#closer.close()
    return true
  }

  /** Stops starting commands, answers the commands in flight, and closes the connection. */
  stop(): Promise<void> {
    return this.#closer.stop()
  }
}
