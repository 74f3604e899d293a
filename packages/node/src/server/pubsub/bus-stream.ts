// The sending side of a stream of bus messages to one peer. It numbers the frames, keeps a window of them in flight, and repeats those that
// the peer has not confirmed: a link drops frames when it breaks, and while a snapshot fills the connection.
import { limits, type BusMessage, type BusFrame } from '@quorate/protocol'

/** 1 MiB in flight, so that messages leave room for snapshots on their connection, and a peer never has more than this to work off. */
const WINDOW_BYTES = 1_048_576
/** A frame takes further bus messages until it has 128 KiB. */
const FRAME_BYTES = 131_072
/** What a bus message costs besides its names and its payload, in memory and in work. */
const MESSAGE_OVERHEAD_BYTES = 128
/** Frames are repeated after 250 ms without a confirmation. */
const RETRANSMIT_TICKS = 250 / limits.heartbeatMs
/** The stream is given up after 5 s without any answer. */
const SILENT_TICKS = limits.operationTimeoutMsDefault / limits.heartbeatMs

/** Called once: with true when the peer has processed the messages, or with false if the stream ends first. */
export type AckCallback = (isConfirmed: boolean) => void

interface Batch {
  readonly sequence: number
  readonly messages: BusMessage[]
  readonly ackCallbacks: AckCallback[]
  bytes: number
}

export function busMessageBytes(message: BusMessage): number {
  if (message.type === 'topic') return MESSAGE_OVERHEAD_BYTES + message.name.length
  if (message.type !== 'message') return MESSAGE_OVERHEAD_BYTES
  const { channel, payload, key } = message.message
  return MESSAGE_OVERHEAD_BYTES + channel.length + payload.length + (key?.length ?? 0)
}

export class BusStream {
  readonly number: number
  /** The frames that are not confirmed. Invariant: their sequences have no gap, and end with `#lastSequence`. */
  readonly #batches: Batch[] = []
  #lastSequence = 0
  /** The highest sequence that was ever sent. Such a frame takes no further bus messages, as the peer may have it already. */
  #sealed = 0
  /** The highest sequence that was sent since the last repetition. */
  #sent = 0
  #bytes = 0
  #stuckTicks = 0
  #silentTicks = 0

  constructor(number: number) {
    this.number = number
  }

  /** Bytes of the bus messages that are not confirmed. */
  get bytes(): number {
    return this.#bytes
  }

  get isSilent(): boolean {
    return this.#silentTicks >= SILENT_TICKS
  }

  enqueue(message: BusMessage): void {
    let batch = this.#batches.at(-1)
    if (batch === undefined || batch.sequence <= this.#sealed || batch.bytes >= FRAME_BYTES) {
      this.#lastSequence += 1
      batch = { sequence: this.#lastSequence, messages: [], ackCallbacks: [], bytes: 0 }
      this.#batches.push(batch)
    }
    const bytes = busMessageBytes(message)
    batch.messages.push(message)
    batch.bytes += bytes
    this.#bytes += bytes
  }

  /** Calls `onAck` when the peer has acknowledged all messages queued so far. */
  whenConfirmed(onAck: AckCallback): void {
    const last = this.#batches.at(-1)
    if (last === undefined) onAck(true)
    else last.ackCallbacks.push(onAck)
  }

  /** Returns the frames that may leave now, and counts them as sent. */
  take(): BusFrame[] {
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

  /** Handles an answer. An answer without progress still shows that the peer is at work. */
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

  /** Returns true if frames must be retransmitted. It counts ticks instead of time, so that a local stall is not blamed on the peer. */
  tick(): boolean {
    if (this.#batches.length === 0) return false
    this.#silentTicks += 1
    this.#stuckTicks += 1
    if (this.#stuckTicks % RETRANSMIT_TICKS !== 0) return false
    this.#sent = 0
    return true
  }

  /** Discards everything that is unacknowledged. Returns the number of published messages that were lost. */
  end(): number {
    const batches = this.#batches.splice(0)
    this.#bytes = 0
    for (const { ackCallbacks } of batches) for (const onAck of ackCallbacks) onAck(false)
    return batches.flatMap(({ messages }) => messages).filter(({ type }) => type === 'message').length
  }
}
