// The sending side of a stream of bus messages to one peer. Numbers the frames, keeps a window of them in flight, and retransmits
// unconfirmed frames, because a link drops frames when it breaks or while a snapshot saturates the connection.
//
// While the peer is out of reach the stream is suspended: it keeps its messages, but nobody waits for them.
import { limits, type BusMessage, type BusFrame, unpooled } from '@quorate/protocol'

/** At most 1 MiB is in flight. This keeps capacity free for snapshots on the same connection, and bounds the peer's backlog. */
const WINDOW_BYTES = 1_048_576
/** Messages are added to a frame until it reaches 128 KiB. */
const FRAME_BYTES = 131_072
/** Overhead charged per bus message for memory and processing, in addition to its names and payload. */
const MESSAGE_OVERHEAD_BYTES = 128
/** Frames are retransmitted after 250 ms without a confirmation. */
const RETRANSMIT_TICKS = 250 / limits.heartbeatMs
/** The stream is suspended after 5 s without any response. */
const SILENT_TICKS = limits.operationTimeoutMsDefault / limits.heartbeatMs

/** Called once: with true when the peer has processed the messages, or with false if the stream is suspended or ends first. */
export type AckCallback = (isConfirmed: boolean) => void

interface Batch {
  readonly sequence: number
  messages: BusMessage[]
  readonly ackCallbacks: AckCallback[]
  bytes: number
}

export function busMessageBytes(message: BusMessage): number {
  if (message.type === 'topic') return MESSAGE_OVERHEAD_BYTES + message.name.length
  if ('payload' in message) return MESSAGE_OVERHEAD_BYTES + message.payload.length
  if (message.type === 'skipped')
    return (message.channels ?? []).reduce((sum, { channel }) => sum + channel.length, MESSAGE_OVERHEAD_BYTES)
  if (!('message' in message)) return MESSAGE_OVERHEAD_BYTES
  const { channel, payload, key } = message.message
  return MESSAGE_OVERHEAD_BYTES + channel.length + payload.length + (key?.length ?? 0)
}

/** Copies the message's bytes out of shared slabs, which `busMessageBytes` does not count (rule 55). */
function withOwnBytes(message: BusMessage): BusMessage {
  if (message.type === 'topic') return { ...message, name: unpooled(message.name) }
  if ('payload' in message) return { ...message, payload: unpooled(message.payload) }
  if (message.type !== 'message') return message
  const { kind, channel, payload, key } = message.message
  return {
    type: 'message',
    message: { kind, channel: unpooled(channel), payload: unpooled(payload), key: key && unpooled(key) },
  }
}

export class BusStream {
  readonly number: number
  readonly #marksLate: boolean
  /** The unconfirmed frames. Invariant: their sequence numbers are consecutive and end with `#lastSequence`. */
  readonly #batches: Batch[] = []
  #lastSequence = 0
  /**
   * The highest sequence number ever sent. No messages may be added to frames up to this number, because the peer may already have them.
   */
  #sealed = 0
  /** The highest sequence number sent since the last retransmission began. */
  #sent = 0
  #bytes = 0
  #stuckTicks = 0
  #silentTicks = 0
  #isLinked = true

  constructor(number: number, marksLate: boolean) {
    this.number = number
    this.#marksLate = marksLate
  }

  /** Total size of the unconfirmed messages. */
  get bytes(): number {
    return this.#bytes
  }

  get isSuspended(): boolean {
    return !this.#isLinked || this.#silentTicks >= SILENT_TICKS
  }

  /** Returns true if the links have just come back, so that frames must be retransmitted. */
  setLinked(isLinked: boolean): boolean {
    if (isLinked === this.#isLinked) return false
    this.#isLinked = isLinked
    if (isLinked) this.#sent = 0
    else this.#suspend()
    return isLinked
  }

  enqueue(message: BusMessage): void {
    let batch = this.#batches.at(-1)
    if (batch === undefined || batch.sequence <= this.#sealed || batch.bytes >= FRAME_BYTES) {
      this.#lastSequence += 1
      batch = { sequence: this.#lastSequence, messages: [], ackCallbacks: [], bytes: 0 }
      this.#batches.push(batch)
    }
    const bytes = busMessageBytes(message)
    // The messages for a peer that is slow or has stalled may wait for seconds.
    const leavesSoon = this.#stuckTicks < RETRANSMIT_TICKS && this.#bytes <= WINDOW_BYTES
    if (this.isSuspended) batch.messages.push(this.#late(message))
    else batch.messages.push(leavesSoon ? message : withOwnBytes(message))
    batch.bytes += bytes
    this.#bytes += bytes
  }

  /** Calls `onAck` once all messages queued so far are confirmed, or the stream is suspended or ends. */
  whenConfirmed(onAck: AckCallback): void {
    const last = this.#batches.at(-1)
    if (last === undefined) onAck(true)
    else if (this.isSuspended) onAck(false)
    else last.ackCallbacks.push(onAck)
  }

  /** Returns the unsent frames that fit in the window, and marks them as sent. */
  take(): BusFrame[] {
    if (!this.#isLinked) return []
    const frames: BusFrame[] = []
    let inFlightBytes = 0
    for (const { sequence, messages, bytes } of this.#batches) {
      if (inFlightBytes >= WINDOW_BYTES) break
      inFlightBytes += bytes
      if (sequence <= this.#sent) continue
      frames.push({ type: 'bus', stream: this.number, sequence, busMessages: messages })
      this.#sent = sequence
    }
    this.#sealed = Math.max(this.#sealed, this.#sent)
    return frames
  }

  /** Handles an acknowledgement. Even a duplicate acknowledgement shows that the peer is alive. */
  confirmed(sequence: number): void {
    this.#silentTicks = 0
    const upTo = Math.min(sequence, this.#sealed)
    for (
      let first = this.#batches[0];
      first !== undefined && first.sequence <= upTo;
      first = this.#batches[0]
    ) {
      this.#batches.shift()
      this.#bytes -= first.bytes
      this.#stuckTicks = 0
      for (const onAck of first.ackCallbacks) onAck(true)
    }
  }

  /**
   * Returns true if frames must be retransmitted. Timeouts are measured in ticks rather than time, so that a local stall is not blamed on
   * the peer.
   */
  tick(): boolean {
    if (this.#batches.length === 0 || !this.#isLinked) return false
    this.#silentTicks += 1
    if (this.#silentTicks === SILENT_TICKS) this.#suspend()
    this.#stuckTicks += 1
    if (this.#stuckTicks % RETRANSMIT_TICKS !== 0) return false
    this.#sent = 0
    return true
  }

  /** Discards and returns all unconfirmed bus messages. */
  end(): BusMessage[] {
    this.#release()
    this.#bytes = 0
    return this.#batches.splice(0).flatMap(({ messages }) => messages)
  }

  /** A request of a port is dropped, because its sender has given up. A late `CLIENT KILL` would hit clients that came afterwards. */
  #suspend(): void {
    for (const batch of this.#batches)
      batch.messages = batch.messages.filter(({ type }) => type !== 'request').map((one) => this.#late(one))
    this.#release()
  }

  #late(message: BusMessage): BusMessage {
    const own = withOwnBytes(message)
    return own.type === 'message' && this.#marksLate ? { ...own, type: 'late' } : own
  }

  #release(): void {
    for (const { ackCallbacks } of this.#batches) for (const onAck of ackCallbacks.splice(0)) onAck(false)
  }
}
