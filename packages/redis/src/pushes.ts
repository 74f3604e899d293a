// Writes published messages to subscribers, between the replies to their commands.
import type { Socket } from 'node:net'
import type { ChannelMessage } from '@quorate/protocol'
import { bufferOf, encodeReply, Pushes, type Version } from './protocol/reply.ts'

/** 32 MiB that a subscriber has not read, as in Redis's `client-output-buffer-limit pubsub`. Beyond, its connection is closed. */
export const UNREAD_BYTES_MAX = 33_554_432
/** A write to a socket is a system call, and a message may have thousands of subscribers: the node gets its turn after this time. */
const SLICE_MS = 4

/** Shared by the connections of a port: encodes a message once for all its subscribers, and spreads the writes over several turns. */
export class PushWriter {
  readonly #due = new Set<PushQueue>()
  #isScheduled = false
  /** The subscribers of a topic get a message one after the other, so the last encoding is the only one worth keeping. */
  #last: {
    readonly message: ChannelMessage
    readonly pattern: Uint8Array | null
    readonly bytes: Partial<Record<Version, Buffer>>
  } | null = null

  encode(message: ChannelMessage, pattern: Uint8Array | null, version: Version): Buffer {
    if (this.#last?.message !== message || this.#last.pattern !== pattern)
      this.#last = { message, pattern, bytes: {} }
    return (this.#last.bytes[version] ??= encodeReply(pushOf(message, pattern), version))
  }

  writeSoon(queue: PushQueue): void {
    this.#due.add(queue)
    if (!this.#isScheduled) setImmediate(this.#write)
    this.#isScheduled = true
  }

  readonly #write = (): void => {
    const endsAt = performance.now() + SLICE_MS
    for (const queue of this.#due) {
      if (performance.now() >= endsAt) return void setImmediate(this.#write)
      this.#due.delete(queue)
      queue.write()
    }
    this.#isScheduled = false
    this.#last = null
  }
}

function pushOf({ kind, channel, payload }: ChannelMessage, pattern: Uint8Array | null): Pushes {
  const head =
    pattern === null ? [kind === 'sharded' ? 'smessage' : 'message'] : ['pmessage', bufferOf(pattern)]
  return new Pushes([[...head, bufferOf(channel), bufferOf(payload)]])
}

/** The messages for one connection that are not written yet. */
export class PushQueue {
  readonly #socket: Socket
  readonly #writer: PushWriter
  /** Each message with the number of the reply that has to precede it. Invariant: these numbers never fall. */
  readonly #waiting: { readonly bytes: Buffer; readonly after: number }[] = []
  #bytes = 0
  #replies = 0
  #after = 0

  constructor(socket: Socket, writer: PushWriter) {
    this.#socket = socket
    this.#writer = writer
  }

  /** Keeps further messages back until this reply is written: a client must read the confirmation of a subscription first. */
  holdUntil(reply: number): void {
    this.#after = reply
  }

  /** Returns false if the client has too much unread. */
  add(message: ChannelMessage, pattern: Uint8Array | null, version: Version): boolean {
    const bytes = this.#writer.encode(message, pattern, version)
    if (this.#socket.writableLength + this.#bytes + bytes.length > UNREAD_BYTES_MAX) return false
    this.#waiting.push({ bytes, after: this.#after })
    this.#bytes += bytes.length
    this.#writer.writeSoon(this)
    return true
  }

  /** Called after each reply, with its number. */
  replied(reply: number): void {
    this.#replies = reply
    this.write()
  }

  /** Writes the messages that wait for no reply. Also called before each reply, so that no message follows its `unsubscribe`. */
  write(): void {
    if (this.#waiting.length === 0) return
    const held = this.#waiting.findIndex(({ after }) => after > this.#replies)
    const socket = this.#socket
    socket.cork()
    for (const { bytes } of this.#waiting.splice(0, held === -1 ? Infinity : held)) {
      this.#bytes -= bytes.length
      if (socket.writable) socket.write(bytes)
    }
    socket.uncork()
  }
}
