// Carries the frames of a connection whose two ends are in one thread, by calls (decision 39).
import { AsyncResource } from 'node:async_hooks'
import { createRealTimers } from '@quorate/runtime'

const timers = createRealTimers()
/** 1 MiB: one delivery ends after so many bytes. Two deliveries fit into a turn, which is as much as libuv reads from a socket. */
const DELIVERY_BYTES = 1_048_576

interface Receiver {
  readonly receive: (frame: Uint8Array) => void
  /** Keeps the `AsyncLocalStorage` of the sender from reaching the receiver, as a socket does. */
  readonly scope: AsyncResource
}

/** The frames on their way in one direction. The receiver gets a prefix of them: a gap could hide a recall (docs/correctness.md, rule 28). */
class DirectQueue {
  /** The total length of the frames in `#frames`. */
  bytes = 0
  readonly #frames: Uint8Array[] = []
  /** Null until the receiving end has opened. */
  #receiver: Receiver | null = null
  /** The receiving end has gone. Once true, it stays true, and `#frames` stays empty. */
  #isAbandoned = false
  /** The sending end has closed. */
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
    // The node sends the same bytes to many clients, and a user's codec may keep or change what it is given.
    const copy = Buffer.allocUnsafe(frame.length)
    copy.set(frame)
    this.#frames.push(copy)
    this.bytes += copy.length
  }

  /** Delivers frames that were there when the call began. If the receiver throws, the later frames stay. */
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
 * Decides when frames are delivered. The first delivery of a turn follows the sender's stack at once, so that a request takes no more turns
 * than over a socket. Later frames wait for the end of the turn: otherwise two sides that answer each other would starve timers and I/O.
 */
class DeliveryScheduler {
  readonly #queues: readonly DirectQueue[]
  /** A delivery is scheduled for the end of the turn. True whenever a lane is due, except during a delivery. */
  #isArmed = false

  constructor(queues: readonly DirectQueue[]) {
    this.#queues = queues
  }

  wake(): void {
    if (this.#isArmed || !this.#queues.some((queue) => queue.isDue)) return
    this.#isArmed = true
    timers.endOfTurn(this.#endOfTurn)
    // A test's fake timers may hold back `queueMicrotask`, but not a promise.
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

/** One end of a channel. No method calls a receiver. */
export class DirectEnd {
  readonly #incoming: DirectQueue
  readonly #outgoing: DirectQueue
  readonly #scheduler: DeliveryScheduler

  static pair(): readonly [DirectEnd, DirectEnd] {
    const [there, back] = [new DirectQueue(), new DirectQueue()]
    const scheduler = new DeliveryScheduler([there, back])
    return [new DirectEnd(back, there, scheduler), new DirectEnd(there, back, scheduler)]
  }

  private constructor(incoming: DirectQueue, outgoing: DirectQueue, scheduler: DeliveryScheduler) {
    this.#incoming = incoming
    this.#outgoing = outgoing
    this.#scheduler = scheduler
  }

  /** Bytes that this end has sent and the other end has not been given yet. */
  get bufferedBytes(): number {
    return this.#outgoing.bytes
  }

  /** The other end has closed, and its last frame was delivered. */
  get isEnding(): boolean {
    return this.#incoming.isExhausted
  }

  /** Begins to deliver frames, including those that were sent before. */
  open(receive: (frame: Uint8Array) => void): void {
    this.#incoming.open(receive)
    this.#scheduler.wake()
  }

  send(frame: Uint8Array): void {
    this.#outgoing.add(frame)
    this.#scheduler.wake()
  }

  /** Stops receiving and sending. Calls `drained` when the other end has been given all frames, or has gone. */
  close(drained: () => void): void {
    this.#incoming.abandon()
    this.#outgoing.finish(drained)
  }

  /** Stops receiving, because the connection has ended. */
  ended(): void {
    this.#incoming.abandon()
  }
}
