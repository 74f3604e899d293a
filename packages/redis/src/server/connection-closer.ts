// The ways in which a connection ends (docs/internals/redis-port.md, "The end of a connection").
import type { Socket } from 'node:net'
import { type BudgetQueue, destroySocket, type Timers } from '@quorate/runtime'
import type { ClientState } from '../context.ts'
import type { Job } from '../dispatch/job.ts'
import type { Pipeline } from '../dispatch/pipeline.ts'
import { NO_REPLY } from '../protocol/reply.ts'
import type { Subscriber } from '../pubsub/subscriber.ts'
import { backgroundTimer } from '../state/port-runtime.ts'
import type { ClientTracking } from '../tracking/client-tracking.ts'
import type { Backpressure } from './backpressure.ts'
import { discardInput } from './discard-input.ts'
import { LeftoverCommands } from './leftover-commands.ts'
import type { ReplyWriter } from './reply-writer.ts'
import type { RequestSource } from './request-source.ts'

/** How long in-flight commands may take to finish when the server shuts down. */
const STOP_MS = 1_000
/** The work of closing an idle connection. A client that exits closes all its connections at once. */
const CLOSE_US = 60

export interface CloserOwner {
  readonly client: ClientState
  readonly subscriber: Subscriber
  readonly tracking: ClientTracking
  proceed(): void
  /** Called once, when no further command will start. */
  release(): void
}

export interface CloserDeps {
  readonly socket: Socket
  readonly source: RequestSource
  readonly pipeline: Pipeline
  readonly replies: ReplyWriter
  readonly backpressure: Backpressure
  readonly idleCloses: BudgetQueue
  readonly timers: Timers
}

export class ConnectionCloser {
  /** Resolves when the socket is destroyed, and no further command will start. */
  readonly ended: Promise<void>
  /** True once the client has closed its side, or its socket is gone. */
  hasInputEnded = false
  /** Once true, the connection takes no further command into its pipeline. */
  isClosing = false
  /** True if the next reply is the last. */
  hasQuit = false
  /** Once true, no job of the pipeline starts either. Invariant: it implies `isClosing`, and that the socket is destroyed. */
  hasEnded = false
  /** Null unless the socket is gone through no act of the port. */
  leftovers: LeftoverCommands | null = null
  readonly #deps: CloserDeps
  readonly #owner: CloserOwner
  #resolveEnded: () => void = () => undefined

  constructor(deps: CloserDeps, owner: CloserOwner) {
    this.#deps = deps
    this.#owner = owner
    this.ended = new Promise((resolve) => (this.#resolveEnded = resolve))
    deps.socket
      .on('end', () => {
        this.hasInputEnded = true
        if (deps.pipeline.first === null && deps.source.needsInput)
          deps.idleCloses.run(CLOSE_US, () => owner.proceed())
        else owner.proceed()
      })
      .on('error', () => this.outlivesSocket())
      .on('close', () => this.#socketClosed())
  }

  /** Answers the commands in flight, and closes the connection. `lastWords` may add a reply behind theirs. */
  close(lastWords?: () => void): void {
    const { pipeline, backpressure } = this.#deps
    this.isClosing = true
    backpressure.pause()
    void pipeline.whenAnswered().then(() => {
      lastWords?.()
      return this.closeAfterWrites()
    })
    this.#owner.client.unblock?.(NO_REPLY)
  }

  /** Closes the connection behind the replies that it already has. */
  closeAfterWrites(): void {
    const { socket, replies, timers } = this.#deps
    if (socket.destroyed) return this.abort()
    this.isClosing = true
    replies.flush()
    socket.end()
    // A client may keep its side open after QUIT, but it is no longer a subscriber or a reader of tracked keys.
    queueMicrotask(() => this.#stopPushes())
    // A client that has closed its side sends nothing more, and may take its time to read.
    if (!this.hasInputEnded) discardInput(socket, timers, () => this.abort())
  }

  /** Like `close`, with a deadline. */
  async stop(): Promise<void> {
    const limit = new Promise<void>((resolve) => void backgroundTimer(this.#deps.timers, STOP_MS, resolve))
    this.close()
    await Promise.race([this.ended, limit])
    this.abort()
  }

  /** Closes the connection at once. The commands that have started finish, and no other starts. */
  abort(): void {
    if (this.hasEnded) return
    const { socket, source, pipeline, backpressure } = this.#deps
    this.hasEnded = this.isClosing = true
    destroySocket(socket)
    pipeline.unchain()
    source.reader.clear()
    backpressure.release()
    // The caller may be in the middle of delivering a message, or of starting a command.
    queueMicrotask(() => {
      this.#owner.client.unblock?.(NO_REPLY)
      this.#stopPushes()
      this.#owner.release()
      this.#resolveEnded()
    })
  }

  /**
   * For a destroyed socket, returns true if its commands go on. To prevent that, the port has to call `abort`: after a plain `destroy`, a
   * cancelled write can still give the socket an error.
   */
  outlivesSocket(): boolean {
    const { socket, source, pipeline } = this.#deps
    if (this.hasEnded || socket.errored === null) return false
    if (this.leftovers !== null) return true
    this.leftovers = new LeftoverCommands(pipeline, this.#owner.client)
    this.hasInputEnded = true
    // A paused socket keeps its last input in a buffer of its own. `read` may also emit that input, and its commands would run twice.
    socket.removeAllListeners('data')
    for (let chunk = socket.read(); chunk !== null; chunk = socket.read()) source.push(chunk)
    return true
  }

  /** For a destroyed socket, returns true if the job may start. */
  mayStart(job: Job): boolean {
    return this.outlivesSocket() && this.leftovers?.mayStart(job) === true
  }

  #socketClosed(): void {
    const { source, pipeline, backpressure } = this.#deps
    if (!this.outlivesSocket()) return this.abort()
    // A barrier is alone in the pipeline, and may wait as long as an outage lasts.
    const { first } = pipeline
    const isLastStarted = first?.order === 'barrier' && first.state !== 'ready' && source.needsInput
    if (isLastStarted) return this.abort()
    this.#stopPushes()
    backpressure.count()
    if (this.isClosing) this.close()
    else this.#owner.proceed()
  }

  #stopPushes(): void {
    const { subscriber, tracking } = this.#owner
    subscriber.unsubscribeAll()
    subscriber.pushes.end()
    tracking.close()
  }
}
