// Turns the input of one connection into requests, and reserves memory for large ones.
import type { ClientState, PortRequest } from '../context.ts'
import {
  QUEUED_BYTES_MAX,
  requestOf,
  requestOfSkipped,
  unpooledRequest,
} from '../dispatch/execute-command.ts'
import type { Pipeline } from '../dispatch/pipeline.ts'
import {
  CommandReader,
  defaultCommandLimits,
  LARGE_COMMAND_BYTES,
  RedisProtocolError,
  unauthenticatedLimits,
} from '../protocol/command-reader.ts'
import type { LargeHolder } from './large-holder.ts'

/** The search for QUIT runs in one step, so more input than this (1 MiB) would delay heartbeats. */
const SEARCHED_BYTES_MAX = 1_048_576

export class RequestSource {
  readonly reader: CommandReader
  /** A command that has been parsed but cannot start yet. */
  waiting: PortRequest | null = null
  /** True if the reader has no complete command left. */
  needsInput = true
  /** The size of all input so far. */
  receivedBytes = 0
  readonly #commandBytesMax: number
  readonly #client: Pick<ClientState, 'queue'>
  readonly #pipeline: Pipeline
  readonly #large: LargeHolder

  constructor(
    commandBytesMax: number,
    client: Pick<ClientState, 'queue'>,
    pipeline: Pipeline,
    large: LargeHolder,
  ) {
    this.reader = new CommandReader(commandBytesMax)
    this.#commandBytesMax = commandBytesMax
    this.#client = client
    this.#pipeline = pipeline
    this.#large = large
  }

  push(chunk: Buffer): void {
    this.reader.push(chunk)
    this.receivedBytes += chunk.length
    this.needsInput = false
  }

  /** True if all input has gone into the pipeline. */
  get isEmpty(): boolean {
    return this.waiting === null && this.reader.unreadBytes === 0 && !this.reader.isInCommand
  }

  /** Returns true if QUIT waits to enter the pipeline. The last bytes would not show that, because a value can end in the same way. */
  holdsQuit(): boolean {
    if (this.waiting?.name === 'quit') return true
    const ahead = this.reader.unreadBytes > SEARCHED_BYTES_MAX ? null : this.reader.copy()
    if (ahead === null) return false
    try {
      for (let command = ahead.next(); command !== null; command = ahead.next())
        if (Array.isArray(command) && requestOf(command).name === 'quit') return true
    } catch (error) {
      if (!(error instanceof RedisProtocolError)) throw error
    }
    return false
  }

  /** True while the rest of a large command or transaction has yet to arrive. */
  get awaitsLargeInput(): boolean {
    return (this.#large.lastJob === 0 && this.waiting === null) || this.#client.queue !== null
  }

  /**
   * Returns the next request, or null if it is incomplete or waits for memory.
   * @throws RedisProtocolError
   */
  parse(isUnauthenticated: boolean): PortRequest | null {
    const { reader } = this
    const { queue } = this.#client
    // A reservation covers one command, or one transaction with its EXEC.
    const isCovered = this.#large.hasRoom && (queue !== null || this.#large.lastJob === 0)
    reader.room = isCovered ? Infinity : LARGE_COMMAND_BYTES - (queue?.bytes ?? 0)
    const command = reader.next(isUnauthenticated ? unauthenticatedLimits : defaultCommandLimits)
    if (Array.isArray(command)) {
      const request = requestOf(command)
      return request.definition?.mayBlock?.(request.args) === true ? unpooledRequest(request) : request
    }
    if (command !== null) return requestOfSkipped(command, this.#commandBytesMax)
    this.needsInput = !reader.needsRoom
    // Earlier commands may take long, and the memory would lie idle meanwhile.
    if (reader.needsRoom && this.#pipeline.inFlight === 0)
      this.#large.reserveInput(queue === null ? this.#commandBytesMax : QUEUED_BYTES_MAX)
    return null
  }

  /**
   * Called while the connection waits for input, because the rest of an open transaction may take any time to arrive. A transaction that
   * arrives in one piece is not copied.
   */
  unpoolQueued(): void {
    const { queue } = this.#client
    if (queue === null) return
    for (const request of queue.commands.splice(queue.unpooled)) queue.commands.push(unpooledRequest(request))
    queue.unpooled = queue.commands.length
  }

  /** Releases the memory of a large command or transaction, unless it is still running, or still arriving at a connection that goes on. */
  releaseRoom(hasEnded: boolean): void {
    const isRunning = this.#pipeline.answered < this.#large.lastJob
    const isComplete = this.#large.lastJob > 0 && this.#client.queue === null
    if (!isRunning && (hasEnded || isComplete)) this.#large.releaseInput()
  }
}
