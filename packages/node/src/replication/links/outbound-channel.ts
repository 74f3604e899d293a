// The dialling side of one of a link's three connections. Performs the handshake, sends frames, and detects a silent peer.
import {
  decodePeerFrame,
  encodeMessagesInParts,
  encodePeerFrame,
  type FrameParts,
  limits,
  type PeerFrame,
  type PeerHello,
  type PeerRefusal,
  type ReadRoundAnswer,
  sendFrame,
  type ShardMap,
} from '@quorate/protocol'
import type { Connection, Network } from '@quorate/runtime'
import { fixed } from '../../base/settings.ts'

/** A connection is probed after being idle for this long. Any other frame also serves as a probe. */
export const IDLE_PROBE_MS = 2_000

/** Interval between connection checks, and between probes while an acknowledgement is outstanding. */
export const PROBE_MS: number = fixed.probeTicks * limits.heartbeatMs

/** An idle peer piggybacks its heartbeat answer on its own next heartbeat, which arrives within this many checks. */
const IDLE_TICKS: number = Math.ceil(limits.idleHeartbeatMs / PROBE_MS)

export type Welcome = Extract<PeerFrame, { readonly type: 'welcome' }>

/** Receives a connection's events before its hello. */
export interface DialListener {
  readonly opened: () => void
  readonly broken: (reason: string) => void
}

/** Receives a connection's events from its hello on. */
export interface ChannelListener {
  readonly welcomed: () => void
  readonly refused: (code: PeerRefusal, message: string) => void
  /** Called when the peer reports that it has received or processed more bytes. */
  readonly progressed: () => void
  readonly readRoundAnswered?: (answer: ReadRoundAnswer) => void
  /** Called when the peer has received the newest probe. `sentAt` is monotonic time in ms. */
  readonly probeAnswered?: (sentAt: number) => void
  /** Called when either side closes the connection, or when the peer violates the protocol. */
  readonly broken: (reason: string) => void
}

export class OutboundChannel {
  readonly #dialListener: DialListener
  /** Null until the hello is sent. */
  #listener: ChannelListener | null = null
  readonly #connection: Connection
  #welcome: Welcome | null = null
  /** Bytes of all frames sent after the hello, and how many of those bytes the peer has received and processed. */
  #sent = 0
  #received = 0
  /** The highest received byte count that the peer has reported. */
  #reportedBytes = 0
  #done = 0
  #advanced = false
  #silentTicks = 0
  #isSilent = false
  /** Monotonic time in ms of the last check that found outgoing traffic. */
  #lastSentAt = -Infinity
  #sentAtTick = 0
  /** Unanswered idle heartbeats, each with the total bytes sent up to it. An answer to the heartbeat acknowledges those bytes. */
  readonly #idleHeartbeats: { readonly sequence: number; readonly sent: number }[] = []
  /** The newest probe while it is unanswered, with the total bytes sent up to it. */
  #probe: { readonly sentAt: number; readonly sent: number } | null = null
  #ended = false

  constructor(network: Network, address: string, listener: DialListener) {
    this.#dialListener = listener
    this.#connection = network.dial(address, {
      opened: () => {
        if (!this.#ended) listener.opened()
      },
      frame: (bytes) => {
        if (!this.#ended) this.#receive(bytes)
      },
      closed: (reason) => this.#break(reason),
    })
  }

  get welcome(): Welcome | null {
    return this.#welcome
  }

  /** True from the check that finds an acknowledgement overdue until the next acknowledgement. */
  get isSilent(): boolean {
    return this.#isSilent && !this.#advanced
  }

  /** How long an acknowledgement had been outstanding at the last check. */
  get unansweredMs(): number {
    return this.#silentTicks * PROBE_MS
  }

  /** The node names that the peer's certificate covers, as reported by the `Connection`. */
  get nodeNames(): readonly string[] | undefined {
    return this.#connection.nodeNames
  }

  /** The reason to report for a dial that takes too long. */
  get unansweredReason(): string {
    return this.#connection.dnsProblem ?? 'no answer'
  }

  /** Outgoing bytes still buffered in this process. */
  get bufferedBytes(): number {
    return this.#connection.bufferedBytes
  }

  /** Bytes sent that the receiver has not processed yet. */
  get unacknowledgedBytes(): number {
    return this.#sent - this.#done
  }

  /** Begins the handshake on the open connection. When the hello arrives, the peer closes every earlier link from this node. */
  sendHello(hello: PeerHello, listener: ChannelListener): void {
    this.#listener = listener
    this.#connection.send(encodePeerFrame(hello))
  }

  send(frame: PeerFrame): void {
    if (frame.type === 'messages') return this.sendBytes(encodeMessagesInParts(frame.messages))
    const bytes = frame.type === 'map' ? encodeMap(frame) : encodePeerFrame(frame)
    this.#sent += bytes.length
    if (frame.type === 'heartbeat' && frame.idle)
      this.#idleHeartbeats.push({ sequence: frame.sequence, sent: this.#sent })
    this.#connection.send(bytes)
  }

  /** Sends a frame that is already encoded. */
  sendBytes(frame: FrameParts): void {
    this.#sent += sendFrame(this.#connection, frame)
  }

  /** Called when the peer has answered the heartbeat with this sequence number. */
  answered(sequence: number): void {
    while ((this.#idleHeartbeats[0]?.sequence ?? Infinity) <= sequence)
      this.#arrived(this.#idleHeartbeats.shift()?.sent ?? 0)
  }

  /**
   * Checks whether an acknowledgement is overdue, which sets `isSilent`. Called every `PROBE_MS`. Silence is measured in
   * calls rather than time, so that a local stall is not blamed on the peer.
   *
   * The peer acknowledges regular traffic by itself, so only a connection without traffic is probed. That happens on every call while an
   * acknowledgement is outstanding, and occasionally otherwise.
   */
  probe(now: number, graceMs: number): void {
    const waiting = this.#sent - this.#received
    this.#silentTicks = waiting === 0 || this.#advanced ? 0 : this.#silentTicks + 1
    this.#advanced = false
    // Allow extra time for large frames, because the peer can acknowledge a frame only after receiving all of it.
    const timeoutMs =
      limits.electionTimeoutMsMax +
      graceMs +
      (this.#idleHeartbeats.length > 0 ? limits.idleHeartbeatMs : 0) +
      Math.min(waiting, limits.frameBytes) / fixed.slowestPeerBytesPerMs
    if (this.#silentTicks === 0) this.#isSilent = false
    else if (this.unansweredMs >= timeoutMs) this.#isSilent = true
    const hasTraffic = this.#sent > this.#sentAtTick
    const awaitsHeartbeat = this.#idleHeartbeats.at(-1)?.sent === this.#sent && this.#silentTicks < IDLE_TICKS
    const shouldProbe =
      !hasTraffic && ((waiting > 0 && !awaitsHeartbeat) || now - this.#lastSentAt >= IDLE_PROBE_MS)
    if (shouldProbe) {
      this.send({ type: 'probe', sent: this.#sent })
      this.#probe = { sentAt: now, sent: this.#sent }
    }
    if (hasTraffic || shouldProbe) this.#lastSentAt = now
    this.#sentAtTick = this.#sent
  }

  close(): void {
    this.#ended = true
    this.#connection.close()
  }

  #receive(bytes: Uint8Array): void {
    if (this.#listener === null) return this.#break('received a frame before the hello')
    let frame: PeerFrame
    try {
      frame = decodePeerFrame(bytes)
    } catch {
      return this.#break('the reply could not be decoded')
    }
    if (frame.type === 'readRoundAnswer') this.#listener.readRoundAnswered?.(frame)
    else if (frame.type === 'unwelcome') {
      this.#listener.refused(frame.code, frame.message)
      this.#break(`refused: ${frame.code}`)
    } else if (frame.type === 'progress') this.#progress(frame)
    else if (frame.type !== 'welcome') this.#break(`unexpected reply of type ${frame.type}`)
    else if (this.#welcome === null) {
      this.#welcome = frame
      this.#listener.welcomed()
    }
  }

  /** Records the peer's progress report. Late and duplicate reports change nothing, and the byte counts are capped at the bytes sent. */
  #progress({ received, done }: Extract<PeerFrame, { type: 'progress' }>): void {
    if (received > this.#reportedBytes) {
      this.#reportedBytes = received
      this.#advanced = true
    }
    if (this.#probe !== null && received >= this.#probe.sent) {
      this.#listener?.probeAnswered?.(this.#probe.sentAt)
      this.#probe = null
    }
    this.#arrived(received)
    this.#done = Math.max(this.#done, Math.min(done, this.#sent))
    this.#listener?.progressed()
  }

  #arrived(received: number): void {
    if (received <= this.#received) return
    this.#received = Math.min(received, this.#sent)
    this.#advanced = true
  }

  #break(reason: string): void {
    if (this.#ended) return
    this.close()
    const listener = this.#listener ?? this.#dialListener
    listener.broken(reason)
  }
}

/** Cache of encoded map frames. A map is sent to every peer, so it is encoded once and all connections share the bytes. */
const mapFrames = new WeakMap<ShardMap, Uint8Array>()

function encodeMap(frame: Extract<PeerFrame, { readonly type: 'map' }>): Uint8Array {
  const before = mapFrames.get(frame.map)
  if (before !== undefined) return before
  const bytes = encodePeerFrame(frame)
  mapFrames.set(frame.map, bytes)
  return bytes
}
