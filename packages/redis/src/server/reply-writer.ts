// Batches the replies of one event loop turn into a single socket write, because a system call takes longer than an entire command.
import type { Socket } from 'node:net'
import type { Timers } from '@quorate/runtime'
import { LONG_BULK_BYTES } from '../protocol/reply.ts'
import type { Backpressure } from './backpressure.ts'
import { unpooledBuffer } from '../protocol/unpooled.ts'

/** Buffers are joined if they are shorter than this on average. A long string comes as three buffers, which are not joined on their own. */
const JOINED_BYTES_MAX = LONG_BULK_BYTES / 3
/** Once a connection has produced this many bytes of replies in one event loop turn, it starts no more commands until the next turn. */
const TURN_BYTES = 65_536

export class ReplyWriter {
  readonly #socket: Socket
  readonly #backpressure: Backpressure
  readonly #endOfTurn: Timers['endOfTurn']
  readonly #onDrain: () => void
  #replies: Buffer[] = []
  #bytes = 0
  #isScheduled = false
  /** While this is above 0, the turn does not end: only `flush` writes, and `isFull` bounds the replies that wait. */
  #holds = 0

  /** `onDrain` is called when `isFull` may have become false. */
  constructor(
    socket: Socket,
    backpressure: Backpressure,
    endOfTurn: Timers['endOfTurn'],
    onDrain: () => void,
  ) {
    this.#socket = socket
    this.#backpressure = backpressure
    this.#endOfTurn = endOfTurn
    this.#onDrain = onDrain
    socket.on('drain', () => {
      backpressure.drained()
      onDrain()
    })
  }

  /** The bytes that the kernel has not taken, including those that other code has written to the socket. */
  get unsentBytes(): number {
    return this.#replies.reduce((sum, { length }) => sum + length, this.#socket.writableLength)
  }

  get isFull(): boolean {
    return this.#bytes >= TURN_BYTES || this.#socket.writableNeedDrain
  }

  get isHeld(): boolean {
    return this.#holds > 0
  }

  /** Keeps the replies back until the returned function is called. */
  hold(): () => void {
    this.#holds += 1
    return () => {
      this.#holds -= 1
      if (this.#isScheduled) this.#endOfTurn(this.#endTurn)
    }
  }

  add(reply: Buffer): void {
    if (reply.length === 0) return
    this.#replies.push(reply)
    this.#bytes += reply.length
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#endOfTurn(this.#endTurn)
  }

  /** Writes the buffered replies now. Any other code that writes to the socket or ends it must call this method first. */
  flush(): void {
    const replies = this.#replies
    const [first] = replies
    if (first === undefined) return
    const socket = this.#socket
    if (!socket.writable) return void (this.#replies = [])
    this.#replies = []
    // The limits on a backlog count its length, so the bytes that join it must not keep slabs of Node's pool alive.
    const hasBacklog = socket.writableLength > 0
    let hasRoom = false
    if (replies.length === 1 || this.#bytes < Math.min(TURN_BYTES, replies.length * JOINED_BYTES_MAX)) {
      const bytes = replies.length === 1 ? first : Buffer.concat(replies)
      hasRoom = socket.write(hasBacklog && bytes.length < Buffer.poolSize ? unpooledBuffer(bytes) : bytes)
    } else {
      socket.cork()
      for (const reply of replies) socket.write(reply)
      socket.uncork()
    }
    if (!hasRoom) this.#backpressure.watch()
  }

  /** Resolves when the socket's write buffer has drained or the client has disconnected. */
  async drained(): Promise<void> {
    this.flush()
    const socket = this.#socket
    if (!socket.writableNeedDrain) return
    await new Promise<void>((resolve) => {
      const end = (): void => {
        socket.off('drain', end).off('close', end)
        resolve()
      }
      socket.on('drain', end).on('close', end)
    })
  }

  readonly #endTurn = (): void => {
    if (this.isHeld) return
    this.flush()
    const wasFull = this.#bytes >= TURN_BYTES
    this.#bytes = 0
    this.#isScheduled = false
    if (wasFull) this.#onDrain()
  }
}
