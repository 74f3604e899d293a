// The dialling side of a link. Opens three connections to one peer, and redials all three if any of them breaks.
//
// An idle connection is probed every 2 s. If one connection delivers nothing for an election timeout, the link is silent. It still takes
// frames, because TCP may only be repeating a lost packet. If the silence lasts, the node dials beside the link, and replaces it once the
// new connections are open. A hello ends the old link at a peer of any release, so it is sent only then. Silence is counted in timer ticks,
// so a process that was paused does not blame its peers.
//
// At most 64 MiB of appends (the credit) may be sent but not yet synced by the receiver. Another 16 MiB wait in a queue in which groups
// take turns.
import {
  type Channel,
  channelOf,
  channels,
  FRAGMENT_BYTES,
  groupMessageBytesMax,
  type GroupMessage,
  limits,
  MESSAGES_HEADER_BYTES,
  type PeerFrame,
  type PeerHello,
  type PeerRefusal,
  type ReadRoundAnswer,
  isAllowedOnChannel,
} from '@quorate/protocol'
import { fixed } from '../../base/settings.ts'
import type { Turn } from '../../base/turn.ts'
import { AppendQueue } from './append-queue.ts'
import { LargeAppends } from './large-appends.ts'
import { LinkDialler, type LinkDiallerDeps, type OpenConnections } from './link-dialler.ts'
import { type ChannelListener, type OutboundChannel, PROBE_MS, type Welcome } from './outbound-channel.ts'

/**
 * How long a link or a handshake may go unanswered before the node dials beside it. On a fast network, Linux repeats a lost packet after
 * 0.2, 0.6, 1.4 and 3 s. New connections are only worth the frames that they drop once the third repetition has failed.
 */
export const REPLACE_AFTER_MS = 1_600
/** How long a link or a handshake may go unanswered before it is closed. The accepting side gives up then too. */
export const CLOSE_AFTER_MS: number = fixed.callerSilentTicks * fixed.callerTickMs
/**
 * Send buffer limit for a peer's control connection (16 MiB). Further frames are dropped, which is safe because all control frames are
 * retried.
 */
const CONTROL_BUFFER_BYTES = 16_777_216
/** Limit on the appends waiting for a peer's flow control credit (16 MiB). Beyond it some are dropped, and Raft resends them. */
export const APPEND_QUEUE_BYTES = 16_777_216
/** Send buffer limit for a peer's bulk connection (8 MiB). Further frames are dropped, and are later requested again or resent. */
const BULK_BUFFER_BYTES = 8_388_608

export interface PeerLinkDeps extends LinkDiallerDeps {
  readonly turn: Turn
  /** Builds a fresh hello for each handshake, because each has its own link number and the map epoch may have changed. */
  readonly hello: () => PeerHello
  /**
   * Returns null if the responding node is the expected peer, otherwise the reason. `certificateNames` are the node names that its
   * certificate covers.
   */
  readonly verifyPeer?: (welcome: Welcome, certificateNames: readonly string[] | undefined) => string | null
  /** Called when all three connections have completed the handshake. */
  readonly welcomed: (welcome: Welcome) => void
  /** Called when the peer refuses this node. The link still redials later. */
  readonly refused: (code: PeerRefusal, message: string, address: string) => void
  readonly readRoundAnswered?: (answer: ReadRoundAnswer) => void
  readonly probeAnswered?: (sentAt: number) => void
  readonly lost: (reason: string) => void
  /** Set to send smaller entries in fragments than those that exceed a frame. See `LargeAppendsDeps`. */
  readonly fragmentBytes?: number
  /** Called when a link that was silent or lost reaches the same process again, so that no restart explains the interruption. */
  readonly recovered?: () => void
}

/** The three connections that have sent the same hello. */
interface ChannelSet extends OpenConnections {
  readonly largeAppends: LargeAppends
  /** How long the handshake has taken so far. Afterwards, how long the peer has not answered on a silent link, or else 0. */
  unansweredMs: number
}

/** The replacement of a link's connections while they still work. */
interface Renewal {
  readonly address: string
  dialledMs: number
  /** Why the old connections have ended, if that happened during the handshake of the new ones. */
  endReason: string | null
}

export class PeerLink {
  readonly #deps: PeerLinkDeps
  readonly #dialler: LinkDialler
  /** The connections that carry frames. All three are welcomed. */
  #current: ChannelSet | null = null
  /** The connections whose handshake is in progress. They replace `#current` even if it recovers, because their hello ends it at the peer. */
  #next: ChannelSet | null = null
  /** Null whenever `#current` is. */
  #renewal: Renewal | null = null
  #ticks = 0
  #graceMs = 0
  /** The address and boot number of the newest welcome. */
  #reached: { readonly address: string; readonly boot: number } | null = null
  #closed = false
  /** The frames and messages of this turn, by connection. `#messages` go to the control connection. */
  readonly #control: PeerFrame[] = []
  readonly #messages: GroupMessage[] = []
  readonly #appends: GroupMessage[] = []
  readonly #bulk: PeerFrame[] = []
  /** The appends of earlier turns that wait for credit. */
  readonly #waitingAppends = new AppendQueue(APPEND_QUEUE_BYTES)

  constructor(deps: PeerLinkDeps) {
    this.#deps = deps
    const address = (): string => this.#renewal?.address ?? deps.address()
    this.#dialler = new LinkDialler({ ...deps, address }, () => this.#beginHandshake())
    this.#dialler.dialNow()
  }

  /** The address at which the peer was last reached, or '' if it never was. */
  get address(): string {
    return this.#reached?.address ?? ''
  }

  /** The connected peer's boot number, or null while the link is down. */
  get boot(): number | null {
    return this.#current?.connections.control.welcome?.boot ?? null
  }

  /** True if the link takes frames, which it also does while it is silent. */
  get ready(): boolean {
    return this.#current !== null
  }

  /** True if the link is ready, and was not silent at the last check. Nothing should wait for the peer otherwise. */
  get isResponsive(): boolean {
    return this.#current?.unansweredMs === 0
  }

  get isRenewing(): boolean {
    return this.#renewal !== null
  }

  /** Sends a frame at the end of the turn, batching the messages of all groups. The frame is dropped if the peer is unreachable. */
  send(frame: PeerFrame): void {
    if (!this.ready) return
    if (frame.type === 'messages')
      for (const message of frame.messages)
        if (channelOf(message) === 'append') this.#appends.push(message)
        else this.#messages.push(message)
    else if (isAllowedOnChannel(frame, 'bulk')) this.#bulk.push(frame)
    else this.#control.push(frame)
    this.#deps.turn.at('peers', this.#flush)
  }

  /** Called when the peer has answered the heartbeat with this sequence number. */
  answered(sequence: number): void {
    this.#current?.connections.control.answered(sequence)
  }

  /** Queues a frame without scheduling a flush, so that it is sent with the next urgent frame. */
  sendLater(frame: PeerFrame): void {
    if (this.ready) this.#control.push(frame)
  }

  /**
   * Called on every tick of the node, because a timer per link would wake an idle process more often. `now` is monotonic time in ms.
   * `graceMs` extends the timeouts, because a peer whose link closes takes the leaders on this node for lost.
   */
  tick(now: number, graceMs: number = 0): void {
    this.#ticks += 1
    if (this.#ticks % fixed.probeTicks !== 0) return
    this.#graceMs = graceMs
    if (this.#current !== null) this.#checkSilence(this.#current, now)
    if (this.#next !== null) this.#checkHandshake(this.#next)
    else if (this.#renewal !== null) this.#checkRenewal(this.#renewal)
    this.#beginHandshake()
    if (this.#needsConnections) this.#dialler.check()
  }

  /** Dials at once if the link is waiting for new connections. Called when the peer has shown that it is reachable. */
  dialIfNeeded(): void {
    if (this.#needsConnections) this.#dialler.dialNow()
  }

  /** Closes the link and redials immediately. Called when the peer has changed address or restarted. */
  redial(): void {
    if (this.#closed) return
    this.#dialler.stop()
    this.#closeNext()
    this.#lose('the peer has restarted')
    this.dialIfNeeded()
  }

  /**
   * Replaces the connections, so that both sides show their current certificates. The link stays ready meanwhile. It keeps the old
   * connections if no new ones open, as when the peer's certificate has expired.
   */
  renew(): void {
    if (this.#current === null || this.#next !== null) return
    this.#renewal = { address: this.#current.address, dialledMs: 0, endReason: null }
    this.#dialler.dialNow()
  }

  close(): void {
    this.#closed = true
    this.#dialler.stop()
    this.#closeNext()
    this.#closeCurrent()
  }

  readonly #flush = (): void => {
    if (this.#current === null) return
    // After the hello of a renewal the peer ignores the old connections, so frames wait for the new ones.
    if (this.#renewal !== null && this.#next !== null) return
    const { control, append, bulk } = this.#current.connections
    if (this.#control.length > 0) sendFrames(control, this.#control.splice(0), CONTROL_BUFFER_BYTES)
    if (this.#messages.length > 0)
      sendFrames(control, inFrames(this.#messages.splice(0)), CONTROL_BUFFER_BYTES)
    if (this.#appends.length > 0 || this.#waitingAppends.bytes > 0)
      this.#flushAppends(append, this.#current.largeAppends)
    if (this.#bulk.length > 0) sendFrames(bulk, this.#bulk.splice(0), BULK_BUFFER_BYTES)
  }

  /** Sends as many appends as the receiver's credit allows. The rest waits for more credit. */
  #flushAppends(append: OutboundChannel, largeAppends: LargeAppends): void {
    const waiting = this.#waitingAppends
    const messages = this.#appends.splice(0).filter(largeAppends.passes)
    if (messages.length === 0 && waiting.bytes === 0) return
    const credit = limits.appendCreditBytes - append.unacknowledgedBytes
    if (waiting.bytes === 0 && frameBytesOf(messages) <= Math.min(credit, limits.frameBytes))
      return append.send({ type: 'messages', messages })
    for (const message of messages) waiting.put(message)
    const allowed: GroupMessage[] = []
    let bytes = 0
    for (let next = waiting.peek(); next !== undefined; next = waiting.peek()) {
      bytes += frameBytesOf([next])
      if (bytes > credit) break
      waiting.take()
      allowed.push(next)
    }
    for (const frame of inFrames(allowed)) append.send(frame)
  }

  get #needsConnections(): boolean {
    if (this.#closed) return false
    if (this.#next !== null) return this.#next.unansweredMs >= REPLACE_AFTER_MS + this.#graceMs
    if (this.#current === null || this.#renewal !== null) return true
    return this.#current.unansweredMs >= REPLACE_AFTER_MS && silentChannel(this.#current) !== undefined
  }

  #checkSilence(current: ChannelSet, now: number): void {
    for (const channel of channels) current.connections[channel].probe(now, this.#graceMs)
    const silent = silentChannel(current)
    if (silent !== undefined) {
      // The time runs on while any connection is silent, because after a partition each one waits for a retransmission of its own.
      current.unansweredMs = Math.max(
        current.unansweredMs + PROBE_MS,
        current.connections[silent].unansweredMs,
      )
      if (current.unansweredMs >= CLOSE_AFTER_MS + this.#graceMs) this.#lose('timed out')
    } else if (current.unansweredMs > 0 && this.#next === null) {
      current.unansweredMs = 0
      this.#dialler.stop()
      this.#deps.recovered?.()
    }
  }

  #checkHandshake(next: ChannelSet): void {
    next.unansweredMs += PROBE_MS
    if (next.unansweredMs >= CLOSE_AFTER_MS + this.#graceMs) this.#handshakeFailed(next, HANDSHAKE_TIMED_OUT)
  }

  #checkRenewal(renewal: Renewal): void {
    renewal.dialledMs += PROBE_MS
    if (renewal.dialledMs >= CLOSE_AFTER_MS) this.#endRenewal()
  }

  #endRenewal(): void {
    this.#renewal = null
    this.#dialler.stop()
    this.#deps.turn.at('peers', this.#flush)
  }

  /** Sends the hellos if new connections are open and still needed. The old link stays, or the peer would take this node's leaders for lost. */
  #beginHandshake(): void {
    const open = this.#needsConnections ? this.#dialler.take() : null
    if (open === null) return
    if (this.#wouldFailRenewal(open)) {
      for (const channel of channels) open.connections[channel].close()
      return this.#endRenewal()
    }
    if (this.#next !== null) this.#deps.dialFailed?.(this.#next.address, HANDSHAKE_TIMED_OUT)
    this.#closeNext()
    const { address, connections } = open
    const { timers, turn, fragmentBytes = FRAGMENT_BYTES } = this.#deps
    const largeAppends = new LargeAppends({
      channel: connections.append,
      timers,
      fragmentBytes,
      isWaiting: (group) => this.#waitingAppends.has(group),
      release: (held) => {
        this.#appends.unshift(...held)
        turn.at('peers', this.#flush)
      },
    })
    const next: ChannelSet = { address, connections, largeAppends, unansweredMs: 0 }
    this.#next = next
    const hello = this.#deps.hello()
    for (const channel of channels)
      connections[channel].sendHello({ ...hello, channel }, this.#listenerOf(next, channel))
  }

  /** A renewal checks the peer's certificate before its hello, which would end the working connections at the peer. */
  #wouldFailRenewal(open: OpenConnections): boolean {
    const welcome = this.#current?.connections.control.welcome ?? null
    if (this.#renewal === null || this.#next !== null || welcome === null) return false
    return this.#mismatchOf(open, welcome) !== null
  }

  #mismatchOf({ connections }: OpenConnections, welcome: Welcome): string | null {
    for (const channel of channels) {
      const mismatch = this.#deps.verifyPeer?.(welcome, connections[channel].nodeNames) ?? null
      if (mismatch !== null) return mismatch
    }
    return null
  }

  #listenerOf(channelSet: ChannelSet, channel: Channel): ChannelListener {
    return {
      welcomed: () => this.#welcomed(channelSet),
      refused: (code, message) => {
        this.#dialler.refused()
        this.#deps.refused(code, message, channelSet.address)
      },
      progressed: () => {
        if (this.#waitingAppends.bytes > 0) this.#deps.turn.at('peers', this.#flush)
      },
      // Until all three connections are welcomed, the responding node may not be the peer.
      readRoundAnswered: (answer) => {
        if (channelSet === this.#current) this.#deps.readRoundAnswered?.(answer)
      },
      probeAnswered: (sentAt) => this.#deps.probeAnswered?.(sentAt),
      broken: (reason) => {
        if (channelSet === this.#next) return this.#handshakeFailed(channelSet, reason)
        if (this.#renewal !== null && this.#next !== null) this.#renewal.endReason ??= `${channel}: ${reason}`
        else this.#lose(`${channel}: ${reason}`)
        if (this.#needsConnections) this.#dialler.dialAfterBackoff()
      },
    }
  }

  #welcomed(channelSet: ChannelSet): void {
    const { control, append, bulk } = channelSet.connections
    const [first, second, third] = [control.welcome, append.welcome, bulk.welcome]
    if (first === null || second === null || third === null) return
    // Another process may have taken over the address between the handshakes of two connections.
    if ([second, third].some(({ dirId, boot }) => dirId !== first.dirId || boot !== first.boot))
      return this.#handshakeFailed(channelSet, 'the connections of one link reached different nodes')
    const mismatch = this.#mismatchOf(channelSet, first)
    if (mismatch !== null) return this.#handshakeFailed(channelSet, mismatch)
    const renewed = this.#renewal !== null && this.boot === first.boot ? this.#current : null
    if (renewed === null) this.#lose('replaced after a silence')
    else closeAll(renewed)
    // The listener may have closed this link.
    if (this.#closed) return
    this.#dialler.stop()
    this.#next = null
    this.#current = channelSet
    channelSet.unansweredMs = 0
    if (renewed !== null) this.#endRenewal()
    else if (this.#reached?.boot === first.boot) this.#deps.recovered?.()
    this.#reached = { address: channelSet.address, boot: first.boot }
    this.#deps.welcomed(first)
  }

  #handshakeFailed({ address }: ChannelSet, reason: string): void {
    this.#closeNext()
    if (this.#renewal !== null) {
      const { endReason } = this.#renewal
      this.#endRenewal()
      if (endReason !== null) this.#lose(endReason)
    }
    this.#deps.dialFailed?.(address, reason)
    if (this.#needsConnections) this.#dialler.dialAfterBackoff()
  }

  /** Closes the current connections, if any, and reports the loss. A silence is reported instead of `reason`, because it came first. */
  #lose(reason: string): void {
    if (this.#current === null) return
    const silent = silentChannel(this.#current)
    this.#closeCurrent()
    this.#deps.lost(silent === undefined ? reason : `${silent}: timed out`)
  }

  #closeNext(): void {
    if (this.#next !== null) closeAll(this.#next)
    this.#next = null
  }

  #closeCurrent(): void {
    if (this.#current !== null) closeAll(this.#current)
    this.#current = null
    this.#renewal = null
    this.#control.length = 0
    this.#messages.length = 0
    this.#appends.length = 0
    this.#waitingAppends.clear()
    this.#bulk.length = 0
  }
}

const HANDSHAKE_TIMED_OUT = 'handshake timed out'

const silentChannel = ({ connections }: ChannelSet): Channel | undefined =>
  channels.find((channel) => connections[channel].isSilent)

function closeAll({ connections, largeAppends }: ChannelSet): void {
  for (const channel of channels) connections[channel].close()
  largeAppends.close()
}

/** Control and bulk traffic is eventually retried, so it is dropped rather than buffered if the peer is not reading. */
function sendFrames(channel: OutboundChannel, frames: readonly PeerFrame[], bufferedBytesMax: number): void {
  for (const frame of frames) if (channel.bufferedBytes <= bufferedBytesMax) channel.send(frame)
}

/** Returns an upper bound on the size of one frame with these messages. */
function frameBytesOf(messages: readonly GroupMessage[]): number {
  let bytes = MESSAGES_HEADER_BYTES
  for (const message of messages) bytes += groupMessageBytesMax(message)
  return bytes
}

/** Packs the messages into as few frames as their order allows. */
function inFrames(messages: readonly GroupMessage[]): PeerFrame[] {
  const frames: PeerFrame[] = []
  let batch: GroupMessage[] = []
  let bytes = Infinity
  for (const message of messages) {
    const size = groupMessageBytesMax(message)
    if (bytes + size > limits.frameBytes) {
      batch = []
      bytes = MESSAGES_HEADER_BYTES
      frames.push({ type: 'messages', messages: batch })
    }
    batch.push(message)
    bytes += size
  }
  return frames
}
