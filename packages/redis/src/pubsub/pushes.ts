// Writes published messages to subscribers, between the replies to their commands, and bounds the memory of unread messages.
import type { Socket } from 'node:net'
import type { ChannelMessage } from '@quorate/protocol'
import { bufferOf, encodeReply, PushReply, type RespVersion } from '../protocol/reply.ts'

/** A subscriber may leave 32 MiB unread, as with Redis's `client-output-buffer-limit pubsub`. Beyond that, its connection is closed. */
const UNREAD_BYTES_MAX = 33_554_432
/** 256 MiB of memory for the unread messages of all subscribers of a port. Beyond that, the subscribers furthest behind are closed. */
const PORT_BYTES_MAX = 268_435_456
/** The memory that a message takes besides its bytes: once, and for each subscriber that has not read it. */
const PUSH_BYTES = 256
const HOLDER_BYTES = 64
/** A write to a socket is a system call, and a message may have thousands of subscribers: the node gets its turn after this time. */
const SLICE_MS = 4

/** An encoded message. Its subscribers share it, so a message for thousands of subscribers counts once. */
interface Push {
  readonly bytes: Uint8Array
  /** The queues whose sockets have not yet handed the message to the kernel. */
  refCount: number
}

/** Shared by the connections of a port: encodes each message once, counts its memory, and spreads the writes over several turns. */
export class PushWriter {
  readonly #bytesMax: number
  /** The queues that have had a message and have not ended. */
  readonly #queues = new Set<PushQueue>()
  readonly #due = new Set<PushQueue>()
  #bytes = 0
  #isScheduled = false
  /** The subscribers of a topic get a message one after the other, so the last encoding is the only one worth keeping. */
  #last: {
    readonly message: ChannelMessage
    readonly pattern: Uint8Array | null
    readonly pushes: Partial<Record<RespVersion, Push>>
  } | null = null

  constructor(bytesMax: number = PORT_BYTES_MAX) {
    this.#bytesMax = bytesMax
  }

  /** The memory of all unread messages. */
  get bytes(): number {
    return this.#bytes
  }

  /** Returns the encoded message, and counts it until `release`. */
  hold(message: ChannelMessage, pattern: Uint8Array | null, version: RespVersion): Push {
    if (this.#last?.message !== message || this.#last.pattern !== pattern)
      this.#last = { message, pattern, pushes: {} }
    const push = (this.#last.pushes[version] ??= {
      bytes: unpooled(encodeReply(pushOf(message, pattern), version)),
      refCount: 0,
    })
    this.#bytes += costOf(push)
    push.refCount += 1
    return push
  }

  release(push: Push): void {
    push.refCount -= 1
    this.#bytes -= costOf(push)
  }

  /** Called after a queue has taken a message. May close that queue or others. */
  added(queue: PushQueue): void {
    this.#queues.add(queue)
    this.#due.add(queue)
    if (!this.#isScheduled) setImmediate(this.#write)
    this.#isScheduled = true
    if (this.#bytes > this.#bytesMax) this.#disconnectSlowest()
  }

  ended(queue: PushQueue): void {
    this.#queues.delete(queue)
    this.#due.delete(queue)
  }

  /** Frees an eighth of the room, so that the next message does not have to sort the queues again. */
  #disconnectSlowest(): void {
    for (const queue of [...this.#queues].toSorted((one, other) => other.bytes - one.bytes)) {
      if (this.#bytes <= this.#bytesMax - this.#bytesMax / 8) return
      queue.disconnect()
    }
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

/** Returns the memory that one more holder adds. The first holder pays for the message itself. */
const costOf = ({ bytes, refCount }: Push): number =>
  HOLDER_BYTES + (refCount === 0 ? PUSH_BYTES + bytes.length : 0)

/** Node cuts short buffers from a pool. One unread message of 50 bytes would keep the pool's whole block in memory. */
function unpooled(bytes: Buffer): Buffer {
  if (bytes.length === bytes.buffer.byteLength) return bytes
  const own = Buffer.allocUnsafeSlow(bytes.length)
  bytes.copy(own)
  return own
}

function pushOf({ kind, channel, payload }: ChannelMessage, pattern: Uint8Array | null): PushReply {
  const head =
    pattern === null ? [kind === 'sharded' ? 'smessage' : 'message'] : ['pmessage', bufferOf(pattern)]
  return new PushReply([[...head, bufferOf(channel), bufferOf(payload)]])
}

/** A message with the number of the reply that has to precede it. */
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
  /** The messages that are not written yet. Invariant: `after` never falls. */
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

  /** Keeps further messages back until this reply is written: a client must read the confirmation of a subscription first. */
  holdUntil(reply: number): void {
    this.#after = reply
  }

  /** Returns false if the queue has ended, which this message may have caused. */
  add(message: ChannelMessage, pattern: Uint8Array | null, version: RespVersion): boolean {
    if (this.#hasEnded) return false
    const push = this.#writer.hold(message, pattern, version)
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

  /** Writes the messages that wait for no reply. Also called before each reply, so that no message follows its `unsubscribe`. */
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

  /** Ends the queue and its connection. Dropping only some messages would leave a gap that the subscriber cannot see. */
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
