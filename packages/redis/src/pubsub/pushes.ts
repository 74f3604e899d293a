// Writes published messages to subscribers, between the replies to their commands, and bounds the memory of unread messages.
import type { Socket } from 'node:net'
import { bufferOf, type ChannelMessage } from '@quorate/protocol'
import { encodeReply, PushReply, type RespVersion } from '../protocol/reply.ts'
import { unpooledBuffer } from '../protocol/unpooled.ts'
import type { PortRuntime } from '../state/port-runtime.ts'

/** A subscriber is disconnected once it has more than 32 MiB unread, as with Redis's `client-output-buffer-limit pubsub`. */
const UNREAD_BYTES_MAX = 33_554_432
/**
 * 256 MiB of memory for the unread messages of all subscribers on a port. Beyond that, the subscribers with the largest backlog are
 * disconnected.
 */
const PORT_BYTES_MAX = 268_435_456
/** The memory overhead per message, and per subscriber that has not read it yet. */
const PUSH_BYTES = 256
const HOLDER_BYTES = 64
/**
 * Yield to the event loop after writing for this long. Each socket write is a system call, and a message may have thousands of subscribers.
 */
const SLICE_MS = 4

/** An encoded message. All its subscribers share it, so its bytes are charged only once. */
interface Push {
  readonly bytes: Uint8Array
  /** The number of queues whose sockets have not yet flushed the message to the kernel. */
  refCount: number
}

/**
 * Shared by all connections of a port. It encodes each message once, tracks its memory, and spreads the socket writes over several event
 * loop turns.
 */
export class PushWriter {
  readonly #runtime: PortRuntime
  readonly #bytesMax: number
  /** The open queues that have received at least one message. */
  readonly #queues = new Set<PushQueue>()
  readonly #due = new Set<PushQueue>()
  #bytes = 0
  #isScheduled = false
  /** A message is delivered to all subscribers of a topic consecutively, so caching the last encoding is enough. */
  #last: {
    readonly message: ChannelMessage
    readonly pattern: Uint8Array | null
    readonly pushes: Partial<Record<RespVersion, Push>>
  } | null = null

  constructor(runtime: PortRuntime, bytesMax: number = PORT_BYTES_MAX) {
    this.#runtime = runtime
    this.#bytesMax = bytesMax
  }

  /** The memory used by all unread messages. */
  get bytes(): number {
    return this.#bytes
  }

  /** Returns the encoded message, and charges its memory until `release` is called. */
  hold(message: ChannelMessage, pattern: Uint8Array | null, version: RespVersion): Push {
    if (this.#last?.message !== message || this.#last.pattern !== pattern)
      this.#last = { message, pattern, pushes: {} }
    const push = (this.#last.pushes[version] ??= {
      bytes: unpooledBuffer(encodeReply(pushOf(message, pattern), version)),
      refCount: 0,
    })
    return this.charge(push)
  }

  /** Charges the memory of one more reference until `release` is called. */
  charge(push: Push): Push {
    this.#bytes += costOf(push)
    push.refCount += 1
    return push
  }

  release(push: Push): void {
    push.refCount -= 1
    this.#bytes -= costOf(push)
  }

  /** Called after a message was added to a queue. If memory is over the limit, it may disconnect that queue or others. */
  added(queue: PushQueue): void {
    this.#queues.add(queue)
    this.#due.add(queue)
    if (!this.#isScheduled) this.#runtime.timers.endOfTurn(this.#write)
    this.#isScheduled = true
    if (this.#bytes > this.#bytesMax) this.#disconnectSlowest()
  }

  ended(queue: PushQueue): void {
    this.#queues.delete(queue)
    this.#due.delete(queue)
  }

  /** Frees an eighth of the memory limit, so that the next message does not trigger another sort of the queues. */
  #disconnectSlowest(): void {
    for (const queue of [...this.#queues].toSorted((one, other) => other.bytes - one.bytes)) {
      if (this.#bytes <= this.#bytesMax - this.#bytesMax / 8) return
      queue.disconnect()
    }
  }

  readonly #write = (): void => {
    const { clock, timers } = this.#runtime
    const endsAt = clock.monotonicMs() + SLICE_MS
    for (const queue of this.#due) {
      this.#due.delete(queue)
      queue.write()
      if (this.#due.size > 0 && clock.monotonicMs() >= endsAt) return timers.endOfTurn(this.#write)
    }
    this.#isScheduled = false
    this.#last = null
  }
}

/** Returns the memory cost of one more reference to the message. The first reference also pays for the message itself. */
const costOf = ({ bytes, refCount }: Push): number =>
  HOLDER_BYTES + (refCount === 0 ? PUSH_BYTES + bytes.length : 0)

function pushOf({ kind, channel, payload }: ChannelMessage, pattern: Uint8Array | null): PushReply {
  const head =
    pattern === null ? [kind === 'sharded' ? 'smessage' : 'message'] : ['pmessage', bufferOf(pattern)]
  return new PushReply([[...head, bufferOf(channel), bufferOf(payload)]])
}

/** A queued message. `after` is the number of the reply that must be written before it. */
interface Queued {
  readonly push: Push
  readonly after: number
}

/** The messages that one connection has not read. */
export class PushQueue {
  readonly #socket: Socket
  readonly #writer: PushWriter
  readonly #fellBehind: () => void
  readonly #flushReplies: () => void
  /** The messages that have not been written yet. Invariant: `after` never decreases. */
  readonly #waiting: Queued[] = []
  /** The batches of messages that the socket still buffers. */
  readonly #written = new Set<readonly Queued[]>()
  #bytes = 0
  #replies = 0
  #after = 0
  #hasEnded = false

  /** `fellBehind` is called at most once, and has to close the connection. `flushReplies` has to write the replies that are still buffered. */
  constructor(socket: Socket, writer: PushWriter, fellBehind: () => void, flushReplies: () => void) {
    this.#socket = socket
    this.#writer = writer
    this.#fellBehind = fellBehind
    this.#flushReplies = flushReplies
  }

  /** Bytes of the messages in `#waiting` and `#written`. */
  get bytes(): number {
    return this.#bytes
  }

  /** Holds back later messages until this reply is written, because a client must see a subscription's confirmation before its messages. */
  holdUntil(reply: number): void {
    this.#after = reply
  }

  /** Returns false if the queue is closed, possibly because this message exceeded a limit. */
  add(message: ChannelMessage, pattern: Uint8Array | null, version: RespVersion): boolean {
    return !this.#hasEnded && this.#enqueue(this.#writer.hold(message, pattern, version))
  }

  /** Like `add`, for an encoded message that no other connection gets. */
  addEncoded(bytes: Buffer): boolean {
    return (
      !this.#hasEnded && this.#enqueue(this.#writer.charge({ bytes: unpooledBuffer(bytes), refCount: 0 }))
    )
  }

  #enqueue(push: Push): boolean {
    this.#waiting.push({ push, after: this.#after })
    this.#bytes += push.bytes.length
    if (this.#bytes > UNREAD_BYTES_MAX) this.disconnect()
    else this.#writer.added(this)
    return !this.#hasEnded
  }

  /** Called after each reply, with its number. */
  replied(reply: number): void {
    this.#replies = reply
    this.write()
  }

  /**
   * Writes the messages that are not waiting for a reply. It is also called before each reply, so that no message arrives after its
   * channel's `unsubscribe` confirmation.
   */
  write(): void {
    if (this.#waiting.length === 0) return
    const held = this.#waiting.findIndex(({ after }) => after > this.#replies)
    if (held === 0) return
    const batch = this.#waiting.splice(0, held === -1 ? Infinity : held)
    const socket = this.#socket
    if (!socket.writable) return this.#release(batch)
    this.#written.add(batch)
    const flushed = (): void => {
      if (this.#written.delete(batch)) this.#release(batch)
    }
    const last = batch.at(-1)
    socket.cork()
    this.#flushReplies()
    for (const one of batch) socket.write(one.push.bytes, one === last ? flushed : undefined)
    socket.uncork()
  }

  /** Closes the queue and its connection. Dropping individual messages instead would create a gap that the subscriber cannot detect. */
  disconnect(): void {
    this.end()
    this.#fellBehind()
  }

  /** Called when the connection has closed. */
  end(): void {
    this.#hasEnded = true
    this.#writer.ended(this)
    for (const batch of [this.#waiting.splice(0), ...this.#written]) this.#release(batch)
    this.#written.clear()
  }

  #release(batch: readonly Queued[]): void {
    for (const { push } of batch) {
      this.#bytes -= push.bytes.length
      this.#writer.release(push)
    }
  }
}
