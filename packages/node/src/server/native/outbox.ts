// What leaves for one client: replies and notices in the order in which they were made, and no more of them than the client takes.
import {
  type Answer,
  type ClientReply,
  clientReplyBytesMax,
  encodeServerFrame,
  limits,
  type NearNotice,
  type OverloadReason,
  REPLIES_HEADER_BYTES,
  type ServerFrame,
} from '@quorate/protocol'
import type { Connection } from '@quorate/runtime'
import { answersFrameBytes } from './fit-answers.ts'

/** 32 MiB: answers to reads that may wait until one client takes them. Beyond, reads are refused as OVERLOADED. */
const READ_ANSWER_BYTES = 33_554_432
/** 64 MiB: answers of all kinds that may wait until one client takes them. Beyond, its connection is closed. */
const CLIENT_BUFFER_BYTES = 67_108_864

export type Outgoing = ClientReply | NearNotice

export interface OutboxOwner {
  /** The map that the client has. */
  readonly map: { readonly epoch: number }
  close(): void
}

export class Outbox {
  readonly #connection: Connection
  readonly #owner: OutboxOwner
  readonly #clock: { now(): number }
  /** Replies and notices leave in this order, on which near caches rely. */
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

  /** When something was last sent, monotonic ms. */
  get lastSentAt(): number {
    return this.#lastSentAt
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** True if the send buffer is empty. Otherwise a reply that is sent early would only wait there. */
  get isDrained(): boolean {
    return this.#connection.bufferedBytes === 0
  }

  /** Drops what waits, and all that comes later. */
  close(): void {
    this.#isClosed = true
    this.#replies.length = 0
  }

  /** Keeps a reply for the next `flush`. */
  queue(reply: Outgoing): void {
    if (!this.#isClosed) this.#replies.push(reply)
  }

  /**
   * Reserves room for the answers of a read. Returns the reason if they are too large for one frame, or for what may wait to be sent. The
   * read is then refused, and the client asks for fewer keys at once.
   */
  reserve(answers: readonly Answer[]): OverloadReason | null {
    const bytes = answersFrameBytes(answers)
    const waiting = this.#connection.bufferedBytes + this.#readBytes + bytes
    if (bytes > limits.frameBytes) return 'read_too_large'
    if (waiting > READ_ANSWER_BYTES) return 'slow_client'
    this.#readBytes += bytes
    return null
  }

  /** Sends all replies that wait in one frame, or in more if they exceed its limit. */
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
    this.send({ type: 'replies', mapEpoch: this.#owner.map.epoch, replies })
  }

  send(frame: Exclude<ServerFrame, { type: 'map' | 'welcome' }>): void {
    if (!this.#isClosed) this.sendBytes(encodeServerFrame(frame))
  }

  sendBytes(frame: Uint8Array): void {
    if (this.#isClosed) return
    // A client that asks and does not read the answers would fill this node's memory. When its connection is closed, its requests count as
    // open.
    if (this.#connection.bufferedBytes > CLIENT_BUFFER_BYTES) return this.#owner.close()
    this.#lastSentAt = this.#clock.now()
    this.#connection.send(frame)
  }
}
