// The accepting side of a link: the three connections of one caller, how much has arrived on them, and how much of that is dealt with.
import {
  type Channel,
  channels,
  encodePeerFrame,
  limits,
  type PeerFrame,
  type PeerHello,
  type PeerRefusal,
  isAllowedOnChannel,
} from '@quorate/protocol'
import type { Connection } from '@quorate/runtime'
import { fixed } from '../../base/settings.ts'

/** A caller that does not ask is told how much of what it sent has arrived, but not more often than this. */
export const PROGRESS_MS = 200
/** 4 MiB: a caller is also told whenever so many bytes of its appends have been synced. */
const PROGRESS_DONE_BYTES = 4_194_304

/** The sender of a frame: one boot of one directory. */
export interface InboundPeer {
  readonly hello: PeerHello
}

export interface InboundLinkDeps {
  readonly received: (frame: PeerFrame) => void
  /** Monotonic ms. */
  readonly now: () => number
  /** Resolves when everything that is in the log by now is synced. Rejects if the node ends before. */
  readonly logSynced: () => Promise<void>
  /** Called once when a connection ended, which ends the others, too. Not called after `end`. */
  readonly ended: () => void
  readonly event: (event: { readonly code: string; readonly [fact: string]: unknown }) => void
}

interface InboundChannel {
  readonly connection: Connection
  /** Bytes of all frames after the hello. */
  received: number
  done: number
  /** When the caller was last told `received` and `done`, and what it was told of `done`. */
  reportedAt: number
  reportedDone: number
  silentTicks: number
}

export class InboundLink {
  readonly caller: InboundPeer
  readonly number: number
  readonly #deps: InboundLinkDeps
  readonly #inbound = new Map<Channel, InboundChannel>()
  #syncing = false
  #ended = false

  constructor(hello: PeerHello, deps: InboundLinkDeps) {
    this.caller = { hello }
    this.number = hello.link
    this.#deps = deps
  }

  /** True while all three connections are there; frames are believed only then. */
  get isEstablished(): boolean {
    return this.#inbound.size === channels.length && !this.#ended
  }

  /** Adds a connection. Returns false if the link has one for that channel already. */
  add(channel: Channel, connection: Connection): boolean {
    if (this.#inbound.has(channel)) return false
    const none = { received: 0, done: 0, reportedAt: -Infinity, reportedDone: 0 }
    this.#inbound.set(channel, { connection, ...none, silentTicks: 0 })
    return true
  }

  frame(channel: Channel, frame: PeerFrame, length: number): void {
    const inbound = this.#inbound.get(channel)
    // After the end of a link its connections may still deliver frames. They are late, as the caller has a newer link or boot.
    if (inbound === undefined || this.#ended) return
    if (!this.isEstablished)
      return this.refuse('BAD_FRAME', 'received a frame before all three connections were established')
    inbound.silentTicks = 0
    if (frame.type === 'probe') return this.#probe(channel, inbound, frame.sent, length)
    if (!isAllowedOnChannel(frame, channel))
      return this.refuse('BAD_FRAME', `unexpected frame of type ${frame.type} on the ${channel} connection`)
    if (
      channel === 'append' &&
      inbound.received - inbound.done > limits.appendCreditBytes + limits.frameBytes
    )
      return this.refuse('BAD_FRAME', 'received more appends than the flow control credit allows')
    this.#arrived(channel, inbound, length)
    this.#deps.received(frame)
    if (channel === 'append') this.#awaitSync(inbound)
    // The caller's own question may be stuck behind what it sent before.
    // A heartbeat of a node at rest has an answer of its own, and a load is followed by a heartbeat.
    const hasAnswer = frame.type === 'load' || (frame.type === 'heartbeat' && frame.idle)
    if (!hasAnswer && this.#deps.now() - inbound.reportedAt >= PROGRESS_MS) this.#sendProgress(inbound)
  }

  /** Called every `callerTickMs`. A caller probes each connection twice before it counts as silent. */
  tick(): void {
    for (const [channel, inbound] of this.#inbound) {
      inbound.silentTicks += 1
      if (inbound.silentTicks <= fixed.callerSilentTicks) continue
      this.#deps.event({ code: 'peer_silent', peer: this.caller.hello.dirId, channel })
      return this.closed()
    }
  }

  /** Called when a connection of this link ended. */
  closed(): void {
    if (this.#ended) return
    this.end()
    this.#deps.ended()
  }

  refuse(code: PeerRefusal, message: string): void {
    if (this.#ended) return
    this.#deps.event({ code: 'peer_refused_here', peer: this.caller.hello.dirId, reason: code, message })
    for (const { connection } of this.#inbound.values())
      connection.send(encodePeerFrame({ type: 'unwelcome', code, message }))
    this.closed()
  }

  end(): void {
    this.#ended = true
    for (const { connection } of this.#inbound.values()) connection.close()
  }

  #probe(channel: Channel, inbound: InboundChannel, sent: number, length: number): void {
    // If the counts differ, the network lost frames, and the caller's count is the right one.
    if (sent - inbound.received > limits.appendCreditBytes || sent > SENT_MAX)
      return this.refuse('BAD_FRAME', 'the probe reports far more bytes sent than were received')
    this.#arrived(channel, inbound, Math.max(sent - inbound.received, 0) + length)
    if (channel === 'append') this.#awaitSync(inbound)
    this.#sendProgress(inbound)
  }

  #arrived(channel: Channel, inbound: InboundChannel, bytes: number): void {
    inbound.received += bytes
    if (channel !== 'append') inbound.done = inbound.received
  }

  /** Counts appends as done when the log has synced them. There is one wait at a time, for everything that arrived before it. */
  #awaitSync(append: InboundChannel): void {
    if (this.#syncing || this.#ended) return
    this.#syncing = true
    const upTo = append.received
    this.#deps.logSynced().then(
      () => {
        this.#syncing = false
        append.done = upTo
        if (append.received > upTo) this.#awaitSync(append)
        if (append.done - append.reportedDone >= PROGRESS_DONE_BYTES) this.#sendProgress(append)
      },
      // The node ends, so that the caller need not be told.
      () => {},
    )
  }

  #sendProgress(inbound: InboundChannel): void {
    if (this.#ended) return
    inbound.reportedAt = this.#deps.now()
    inbound.reportedDone = inbound.done
    const { received, done } = inbound
    inbound.connection.send(encodePeerFrame({ type: 'progress', received, done }))
  }
}

/** Greatest count that is believed: far below the point where numbers stop being exact. */
const SENT_MAX = Number.MAX_SAFE_INTEGER / 2
