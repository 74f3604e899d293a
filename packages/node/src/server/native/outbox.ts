// The outgoing queue for one client. Sends replies and notices in the order in which they were created, and applies backpressure if the
// client reads too slowly.
import {
  type Answer,
  type ClientReply,
  clientReplyBytesMax,
  encodeRepliesInParts,
  encodeServerFrame,
  type FrameParts,
  limits,
  type NearNotice,
  type OverloadReason,
  REPLIES_HEADER_BYTES,
  sendFrame,
  type ServerFrame,
  SENT_BYTES_PER_US,
  type ConnectionMeter,
} from '@quorate/protocol'
import type { Connection } from '@quorate/runtime'
import { answersFrameBytes } from './fit-answers.ts'

/** Limit on unsent read answers per client (32 MiB). Beyond it, reads are refused as OVERLOADED. */
const READ_ANSWER_BYTES = 33_554_432
/** Limit on unsent answers of all kinds per client (64 MiB). Beyond it, the connection is closed. */
const CLIENT_BUFFER_BYTES = 67_108_864

export type Outgoing = ClientReply | NearNotice

export interface OutboxOwner {
  /** The map that the client has. */
  readonly map: { readonly epoch: number }
  readonly meter?: Pick<ConnectionMeter, 'charge'>
  close(): void
}

export class ReplyOutbox {
  readonly #connection: Connection
  readonly #owner: OutboxOwner
  readonly #clock: { now(): number }
  /** Replies and notices are sent in queue order, because near caches rely on that order. */
  readonly #replies: Outgoing[] = []
  /** Bytes that reads have added to `#replies`. */
  #readBytes = 0
  #lastSentAt: number
  #isClosed = false

  constructor(connection: Connection, owner: OutboxOwner, clock: { now(): number }) {
    this.#connection = connection
    this.#owner = owner
    this.#clock = clock
    this.#lastSentAt = clock.now()
  }

  /** Monotonic time of the last send, in ms. */
  get lastSentAt(): number {
    return this.#lastSentAt
  }

  /** Monotonic time in ms. */
  now(): number {
    return this.#clock.now()
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** True if the send buffer is empty. Otherwise a reply that is sent early would only wait there. */
  get isDrained(): boolean {
    return this.#connection.bufferedBytes === 0
  }

  /** Drops the queued replies and all future replies. */
  close(): void {
    this.#isClosed = true
    this.#replies.length = 0
  }

  /** Queues a reply for the next `flush`. Its values must never change, because the socket may read them much later. */
  queue(reply: Outgoing): void {
    if (!this.#isClosed) this.#replies.push(reply)
  }

  /**
   * Reserves buffer space for a read's answers. Returns the overload reason if they exceed the frame limit or the limit on unsent answers.
   * The read is then refused, and the client requests fewer keys at a time.
   */
  reserve(answers: readonly Answer[]): OverloadReason | null {
    const bytes = answersFrameBytes(answers)
    const waiting = this.#connection.bufferedBytes + this.#readBytes + bytes
    if (bytes > limits.frameBytes) return 'read_too_large'
    if (waiting > READ_ANSWER_BYTES) return 'slow_client'
    this.#readBytes += bytes
    return null
  }

  /** Sends all queued replies in one frame, or in several if they exceed the frame limit. */
  flush(): void {
    this.#readBytes = 0
    let batch: Outgoing[] = []
    let bytes = REPLIES_HEADER_BYTES
    for (const reply of this.#replies.splice(0)) {
      const size = clientReplyBytesMax(reply)
      if (batch.length > 0 && bytes + size > limits.frameBytes) {
        this.sendReplies(batch)
        batch = []
        bytes = REPLIES_HEADER_BYTES
      }
      batch.push(reply)
      bytes += size
    }
    if (batch.length > 0) this.sendReplies(batch)
  }

  sendReplies(replies: readonly Outgoing[]): void {
    if (!this.#isClosed) this.sendBytes(encodeRepliesInParts(this.#owner.map.epoch, replies))
  }

  send(frame: Exclude<ServerFrame, { type: 'map' | 'welcome' }>): void {
    if (!this.#isClosed) this.sendBytes(encodeServerFrame(frame))
  }

  sendBytes(frame: FrameParts): void {
    if (this.#isClosed) return
    // A client that sends requests but never reads the answers would exhaust this node's memory, so disconnect it. The client then treats
    // the outcome of its requests as unknown.
    if (this.#connection.bufferedBytes > CLIENT_BUFFER_BYTES) return this.#owner.close()
    this.#lastSentAt = this.#clock.now()
    const length = sendFrame(this.#connection, frame)
    this.#owner.meter?.charge(length / SENT_BYTES_PER_US)
  }
}
