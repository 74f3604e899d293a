// Finds the last command that a client had begun to send at some moment (docs/internals/redis-port.md, "Abandoned commands").
//
// Input carries no time, and Node cannot ask how much of it the kernel holds. All input therefore counts as earlier than the mark until the
// port has emptied the socket.
import type { Socket } from 'node:net'
import type { Timers } from '@quorate/runtime'
import type { Pipeline } from '../dispatch/pipeline.ts'
import type { RequestSource } from './request-source.ts'

/** Less input than this has not filled a receive window, so one poll reads all that the client has sent. */
const WINDOW_BYTES_MIN = 32_768
/** Behind a full window, the rest needs round trips. The port waits until it has found the socket drained this often, half a second in all. */
const LOOKS = 10
const LOOK_MS = 50
/** More than the kernels at both ends hold by default (40 MiB). It ends the wait for a client that always keeps its socket full. */
const BUFFERED_BYTES_MAX = 41_943_040

/** Calls `run` once the event loop has polled all sockets. One `endOfTurn` would not do, if the caller runs in the middle of a poll. */
export const afterPoll = (timers: Timers, run: () => void): void =>
  timers.endOfTurn(() => timers.endOfTurn(run))

export interface InputMarkDeps {
  readonly socket: Pick<Socket, 'destroyed' | 'isPaused'>
  readonly source: RequestSource
  readonly pipeline: Pick<Pipeline, 'added'>
  readonly timers: Timers
  readonly after: (ms: number, run: () => void) => void
}

export class InputMark {
  /** The number of the last job before the mark. It is Infinity until that job is in the pipeline, and then never changes. */
  lastJob: number = Infinity
  readonly #deps: InputMarkDeps
  /** Null once it has been called. */
  #readingEnded: (() => void) | null
  readonly #receivedBefore: number
  /** The mark's offset in the connection's input. It is Infinity until the socket has been emptied. */
  #offset = Infinity

  /**
   * `hasPolled` is false if the process has not read its sockets for a while. `readingEnded` is called once: when the mark is placed, or
   * earlier if the socket is gone or stays paused.
   */
  constructor(deps: InputMarkDeps, hasPolled: boolean, readingEnded: (() => void) | null = null) {
    this.#readingEnded = readingEnded
    const { socket, source } = deps
    this.#deps = deps
    this.#receivedBefore = source.receivedBytes
    if (socket.isPaused()) this.#look(LOOKS)
    else if (hasPolled) this.#place()
    else this.#poll((isFull) => this.#look(isFull ? LOOKS : 0))
  }

  get isPlaced(): boolean {
    return this.#offset < Infinity
  }

  /** Call this after each job that enters the pipeline, before the next command is parsed. */
  jobAdded(): void {
    const { source, pipeline } = this.#deps
    if (this.lastJob === Infinity && source.receivedBytes - source.reader.unreadBytes >= this.#offset)
      this.lastJob = pipeline.added
  }

  get #newBytes(): number {
    return this.#deps.source.receivedBytes - this.#receivedBefore
  }

  #look(left: number): void {
    const { socket, after } = this.#deps
    // A destroyed socket gets no later input, but may still hand over some that it has buffered.
    if (socket.destroyed) return this.#endReading()
    if (left === 0 || this.#newBytes > BUFFERED_BYTES_MAX) return this.#place()
    after(LOOK_MS, () =>
      this.#poll((isFull) => {
        if (socket.isPaused()) this.#endReading()
        this.#look(isFull ? left : left - 1)
      }),
    )
  }

  #endReading(): void {
    const ended = this.#readingEnded
    this.#readingEnded = null
    ended?.()
  }

  /** A socket can be full without being paused, because a poll reads only a part of it, and the port refuses commands as fast. */
  #poll(ended: (isFull: boolean) => void): void {
    const before = this.#newBytes
    afterPoll(this.#deps.timers, () =>
      ended(this.#deps.socket.isPaused() || this.#newBytes - before >= WINDOW_BYTES_MIN),
    )
  }

  #place(): void {
    const { source } = this.#deps
    this.#offset = source.receivedBytes
    if (source.waiting === null && !source.reader.isInCommand) this.jobAdded()
    this.#endReading()
  }
}
