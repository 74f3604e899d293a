// The dialling side of one of a link's three connections. It says hello, sends frames, and notices when the other side falls silent.
import {
  type Channel,
  decodePeerFrame,
  encodePeerFrame,
  limits,
  type PeerFrame,
  type PeerHello,
  type PeerRefusal,
  type ShardMap,
} from '@quorate/protocol'
import type { Connection, Network } from '@quorate/runtime'
import { fixed } from '../../base/settings.ts'

/** An idle connection is probed after so long. Whatever is sent on it is a probe too. */
export const IDLE_PROBE_MS = 2_000
/** 4 MiB/s: a large frame may take as long as at this speed before the peer's silence counts. */
const SLOWEST_PEER_BYTES_PER_MS = 4_194

/** How often a connection is checked, and probed while an answer is due. */
export const PROBE_MS: number = fixed.probeTicks * limits.heartbeatMs

/** A peer at rest answers a heartbeat with its own next one, which is there by so many checks. */
const IDLE_TICKS: number = Math.ceil(limits.idleHeartbeatMs / PROBE_MS)

export type Welcome = Extract<PeerFrame, { readonly type: 'welcome' }>

export interface OutboundChannelDeps {
  readonly network: Network
  readonly address: string
  readonly hello: PeerHello
  readonly welcomed: () => void
  readonly refused: (code: PeerRefusal, message: string) => void
  /** Called when the peer has received or dealt with more of what was sent. */
  readonly progressed: () => void
  /** Called when the connection ended, on whichever side, or when the peer sent something that it must not. */
  readonly broken: (reason: string) => void
}

export class OutboundChannel {
  readonly channel: Channel
  readonly #deps: OutboundChannelDeps
  readonly #connection: Connection
  #welcome: Welcome | null = null
  /** Bytes of all frames sent after the hello, and how many of them the peer has received and dealt with. */
  #sent = 0
  #received = 0
  /** The highest count that the peer told. */
  #reportedBytes = 0
  #done = 0
  #advanced = false
  #silentTicks = 0
  /** Monotonic ms at which the last check found that something had been sent. */
  #lastSentAt = -Infinity
  #sentAtTick = 0
  /** Heartbeats of a node at rest that are not answered yet, and how much was sent up to each: an answer tells that it has arrived. */
  readonly #idleHeartbeats: { readonly sequence: number; readonly sent: number }[] = []
  #ended = false

  constructor(deps: OutboundChannelDeps) {
    this.#deps = deps
    this.channel = deps.hello.channel
    this.#connection = deps.network.dial(deps.address, {
      opened: () => {
        if (!this.#ended) this.#connection.send(encodePeerFrame(deps.hello))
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

  /** The nodes for which the other side has proved to speak, as a `Connection` tells them. */
  get nodeNames(): readonly string[] | undefined {
    return this.#connection.nodeNames
  }

  /** Bytes that this process still holds. */
  get bufferedBytes(): number {
    return this.#connection.bufferedBytes
  }

  /** Bytes sent that the receiver has not dealt with yet. */
  get unacknowledgedBytes(): number {
    return this.#sent - this.#done
  }

  send(frame: PeerFrame): void {
    const bytes = frame.type === 'map' ? encodeMap(frame) : encodePeerFrame(frame)
    this.#sent += bytes.length
    if (frame.type === 'heartbeat' && frame.idle)
      this.#idleHeartbeats.push({ sequence: frame.sequence, sent: this.#sent })
    this.#connection.send(bytes)
  }

  /** Called when the peer has answered the heartbeat of that sequence. */
  answered(sequence: number): void {
    while ((this.#idleHeartbeats[0]?.sequence ?? Infinity) <= sequence)
      this.#arrived(this.#idleHeartbeats.shift()?.sent ?? 0)
  }

  /**
   * Checks the connection; called every `PROBE_MS`. Returns false if the peer has not answered for too long. It counts calls, not time: if
   * this process stalls, its peer is not silent. What flows is answered without a question, so that a probe is sent only if nothing else
   * is: at each call while an answer is due, and now and then otherwise.
   */
  probe(now: number): boolean {
    const waiting = this.#sent - this.#received
    this.#silentTicks = waiting === 0 || this.#advanced ? 0 : this.#silentTicks + 1
    this.#advanced = false
    // A frame can be answered only once it has arrived whole.
    const timeoutMs =
      limits.electionTimeoutMsMax +
      (this.#idleHeartbeats.length > 0 ? limits.idleHeartbeatMs : 0) +
      Math.min(waiting, limits.frameBytes) / SLOWEST_PEER_BYTES_PER_MS
    if (this.#silentTicks * PROBE_MS >= timeoutMs) return false
    const hasTraffic = this.#sent > this.#sentAtTick
    const awaitsHeartbeat = this.#idleHeartbeats.at(-1)?.sent === this.#sent && this.#silentTicks < IDLE_TICKS
    const shouldProbe =
      !hasTraffic && ((waiting > 0 && !awaitsHeartbeat) || now - this.#lastSentAt >= IDLE_PROBE_MS)
    if (shouldProbe) this.send({ type: 'probe', sent: this.#sent })
    if (hasTraffic || shouldProbe) this.#lastSentAt = now
    this.#sentAtTick = this.#sent
    return true
  }

  close(): void {
    this.#ended = true
    this.#connection.close()
  }

  #receive(bytes: Uint8Array): void {
    let frame: PeerFrame
    try {
      frame = decodePeerFrame(bytes)
    } catch {
      return this.#break('the reply could not be decoded')
    }
    if (frame.type === 'unwelcome') {
      this.#deps.refused(frame.code, frame.message)
      this.#break(`refused: ${frame.code}`)
    } else if (frame.type === 'progress') this.#progress(frame)
    else if (frame.type !== 'welcome') this.#break(`unexpected reply of type ${frame.type}`)
    else if (this.#welcome === null) {
      this.#welcome = frame
      this.#deps.welcomed()
    }
  }

  /** Notes what the peer has answered for. Late and repeated answers change nothing, and no answer counts for more than was sent. */
  #progress({ received, done }: Extract<PeerFrame, { type: 'progress' }>): void {
    if (received > this.#reportedBytes) {
      this.#reportedBytes = received
      this.#advanced = true
    }
    this.#arrived(received)
    this.#done = Math.max(this.#done, Math.min(done, this.#sent))
    this.#deps.progressed()
  }

  #arrived(received: number): void {
    if (received <= this.#received) return
    this.#received = Math.min(received, this.#sent)
    this.#advanced = true
  }

  #break(reason: string): void {
    if (this.#ended) return
    this.close()
    this.#deps.broken(reason)
  }
}

/** Frames with a map, which goes to every peer: each is encoded once, and connections share the bytes. */
const mapFrames = new WeakMap<ShardMap, Uint8Array>()

function encodeMap(frame: Extract<PeerFrame, { readonly type: 'map' }>): Uint8Array {
  const before = mapFrames.get(frame.map)
  if (before !== undefined) return before
  const bytes = encodePeerFrame(frame)
  mapFrames.set(frame.map, bytes)
  return bytes
}
