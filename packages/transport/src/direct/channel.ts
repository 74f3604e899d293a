// A direct channel delivers frames by function calls instead of a socket, when both ends of a connection are in the same thread.
//
// Frames are delivered in order, and never inside `send`. One delivery ends after 1 MiB. The socket stays open and carries only the close.
// Connections between nodes never use calls.
//
// The connection still opens on a socket, which costs a handshake and two idle sockets. Skipping that would mean imitating names,
// certificates and the client's address, on which the `admin` right depends. Frames are still encoded, because objects would need a second
// path through the node, which the simulator would not test.
import { AsyncResource } from 'node:async_hooks'
import { concatParts, lengthOfParts, SHARED_BYTES_MIN } from '@quorate/protocol'
import { createRealTimers } from '@quorate/runtime'

const timers = createRealTimers()
/**
 * 1 MiB, the byte limit of one delivery. An event loop turn allows two deliveries, which matches how much libuv reads from a socket per
 * turn.
 */
const DELIVERY_BYTES = 1_048_576

interface Receiver {
  readonly receive: (frame: Uint8Array) => void
  /** Isolates the receiver from the sender's `AsyncLocalStorage` context, as a socket would. */
  readonly scope: AsyncResource
}

/**
 * The frames in flight in one direction. They are delivered in order, and no frame is delivered after a lost one, because the lost frame
 * could be a near cache invalidation (docs/correctness.md, rule 28).
 */
class DirectQueue {
  /** The total length of the frames in `#frames`. */
  bytes = 0
  readonly #frames: Uint8Array[] = []
  /** Null until the receiving end has opened. */
  #receiver: Receiver | null = null
  /** True once the receiving end has closed. From then on, `#frames` stays empty. */
  #isAbandoned = false
  /** True once the sending end has closed. */
  #isFinished = false
  #drained: (() => void) | null = null

  get isDue(): boolean {
    return this.#receiver !== null && this.#frames.length > 0
  }

  get isExhausted(): boolean {
    return this.#isFinished && this.#frames.length === 0
  }

  open(receive: Receiver['receive']): void {
    this.#receiver = { receive, scope: new AsyncResource('QuorateConnection') }
  }

  add(frame: Uint8Array): void {
    if (this.#isAbandoned || this.#isFinished) return
    this.#frames.push(frame)
    this.bytes += frame.length
  }

  /** Delivers the frames that were queued before this call. If the receiver throws, the remaining frames stay queued. */
  deliver(): void {
    if (this.#receiver === null) return
    const { receive, scope } = this.#receiver
    let bytes = 0
    try {
      for (let left = this.#frames.length; left > 0 && bytes < DELIVERY_BYTES; left -= 1) {
        const frame = this.#frames.shift()
        if (frame === undefined) break
        this.bytes -= frame.length
        bytes += frame.length
        scope.runInAsyncScope(receive, undefined, frame)
      }
    } finally {
      this.#reportDrained()
    }
  }

  finish(drained: () => void): void {
    this.#isFinished = true
    this.#drained = drained
    this.#reportDrained()
  }

  abandon(): void {
    this.#isAbandoned = true
    this.#frames.length = 0
    this.bytes = 0
    this.#reportDrained()
  }

  #reportDrained(): void {
    const drained = this.#drained
    if (drained === null || this.#frames.length > 0) return
    this.#drained = null
    drained()
  }
}

/**
 * Schedules frame delivery. The first delivery of an event loop turn runs in a microtask, so that a request takes no more turns than over a
 * socket. Later frames wait for the end of the turn, because otherwise two sides that keep answering each other would starve timers and
 * I/O.
 */
class DeliveryScheduler {
  readonly #queues: readonly DirectQueue[]
  /**
   * True if a delivery is scheduled for the end of the turn. Except during a delivery, this is the case whenever a queue has deliverable
   * frames.
   */
  #isArmed = false

  constructor(queues: readonly DirectQueue[]) {
    this.#queues = queues
  }

  wake(): void {
    if (this.#isArmed || !this.#queues.some((queue) => queue.isDue)) return
    this.#isArmed = true
    timers.endOfTurn(this.#endOfTurn)
    // Use a promise, because a test's fake timers may intercept `queueMicrotask`.
    void Promise.resolve().then(this.#deliver)
  }

  readonly #endOfTurn = (): void => {
    this.#isArmed = false
    try {
      this.#deliver()
    } finally {
      this.wake()
    }
  }

  readonly #deliver = (): void => {
    for (const queue of this.#queues) queue.deliver()
  }
}

/** One end of a direct channel. Its methods never call a receive callback synchronously. */
export class DirectEnd {
  readonly #incoming: DirectQueue
  readonly #outgoing: DirectQueue
  readonly #scheduler: DeliveryScheduler
  readonly #isDialling: boolean

  /** Returns the dialling end and the accepting end. */
  static pair(): readonly [DirectEnd, DirectEnd] {
    const [there, back] = [new DirectQueue(), new DirectQueue()]
    const scheduler = new DeliveryScheduler([there, back])
    return [new DirectEnd(back, there, scheduler, true), new DirectEnd(there, back, scheduler, false)]
  }

  private constructor(
    incoming: DirectQueue,
    outgoing: DirectQueue,
    scheduler: DeliveryScheduler,
    isDialling: boolean,
  ) {
    this.#isDialling = isDialling
    this.#incoming = incoming
    this.#outgoing = outgoing
    this.#scheduler = scheduler
  }

  /** The number of bytes that this end has sent but that have not been delivered yet. */
  get bufferedBytes(): number {
    return this.#outgoing.bytes
  }

  /** True once the other end has closed and its last frame has been delivered. */
  get isEnding(): boolean {
    return this.#incoming.isExhausted
  }

  /** Starts delivering frames to `receive`, including frames that are already queued. */
  open(receive: (frame: Uint8Array) => void): void {
    this.#incoming.open(receive)
    this.#scheduler.wake()
  }

  /**
   * A client gets a copy, because the node sends the same bytes to many clients and a user's codec may keep or modify its input. A node
   * never changes a large frame, and so gets the client's own.
   */
  send(frame: Uint8Array): void {
    if (this.#isDialling && frame.length >= SHARED_BYTES_MIN) return this.#add(frame)
    const copy = Buffer.allocUnsafe(frame.length)
    copy.set(frame)
    this.#add(copy)
  }

  sendParts(parts: readonly Uint8Array[]): void {
    this.#add(concatParts(parts, Buffer.allocUnsafe(lengthOfParts(parts))))
  }

  #add(frame: Uint8Array): void {
    this.#outgoing.add(frame)
    this.#scheduler.wake()
  }

  /** Stops receiving and sending. Calls `drained` once the other end has received all frames or has closed. */
  close(drained: () => void): void {
    this.#incoming.abandon()
    this.#outgoing.finish(drained)
  }

  /** Stops receiving, because the connection has ended. */
  ended(): void {
    this.#incoming.abandon()
  }
}
