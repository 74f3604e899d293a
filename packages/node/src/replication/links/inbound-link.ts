// The accepting side of a link. Holds one caller's three connections, and tracks the bytes received and processed on each.
import {
  BadFrameError,
  type Channel,
  channels,
  encodePeerFrame,
  limits,
  type PeerFrame,
  type PeerHello,
  type PeerRefusal,
  type ReadRound,
  isAllowedOnChannel,
  decodePeerFrame,
  type EntryPayload,
  FragmentReceiver,
  type GroupMessage,
  largeProgramLimits,
} from '@quorate/protocol'
import type { Connection } from '@quorate/runtime'
import { fixed } from '../../base/settings.ts'

/** Minimum interval between unsolicited reports to the caller of how many bytes have arrived. */
export const PROGRESS_MS = 200
/** A progress report is also sent whenever another 4 MiB of the caller's appends have been synced. */
const PROGRESS_DONE_BYTES = 4_194_304

/** Appends are marked as done in steps of this size, which is a small part of the credit. */
const DONE_STEP_BYTES = 65_536

/** Stands for a fragment that completes no entry. */
const noMessages: PeerFrame = { type: 'messages', messages: [] }

/** The sender of a frame, identified by its data directory and boot number. */
export interface InboundPeer {
  readonly hello: PeerHello
}

export interface InboundLinkDeps {
  readonly received: (frame: PeerFrame) => void
  /** Returns true if this node follows every group in the caller's led set with this number. */
  readonly confirms: (setNumber: number) => boolean
  /** Monotonic time in ms. */
  readonly now: () => number
  /** Resolves once everything written to the log so far is synced. Rejects if the node stops first. */
  readonly logSynced: () => Promise<void>
  /** Called once when any of the connections closes, which also closes the others. Not called after `end`. */
  readonly ended: () => void
  readonly event: (event: { readonly code: string; readonly [fact: string]: unknown }) => void
}

interface InboundChannel {
  readonly connection: Connection
  /** Bytes of all frames after the hello. */
  received: number
  done: number
  /** When the last progress report was sent, and the value of `done` that it carried. */
  reportedAt: number
  reportedDone: number
  silentTicks: number
}

export class InboundLink {
  readonly caller: InboundPeer
  readonly #deps: InboundLinkDeps
  readonly #inbound = new Map<Channel, InboundChannel>()
  /** Joins the fragments of a large log entry (packages/protocol/README.md#fragments). */
  readonly #fragments = new FragmentReceiver(largeProgramLimits.entryBytes, appendIn)
  #syncing = false
  #ended = false

  constructor(hello: PeerHello, deps: InboundLinkDeps) {
    this.caller = { hello }
    this.#deps = deps
  }

  /** True while all three connections are open. Frames are accepted only in this state. */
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
    // Connections may still deliver frames after the link has ended. These frames are stale, because the caller has reconnected or
    // restarted.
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
    if (frame.type === 'readRound') return this.#answerReadRound(inbound, frame)
    if (frame !== noMessages) this.#deps.received(frame)
    if (inbound.received - inbound.done >= DONE_STEP_BYTES) this.#awaitSync(inbound)
    // Report progress without waiting for a probe, which may be queued behind the caller's earlier frames. Two frames need no report:
    // - an idle heartbeat, which gets its own answer
    // - a `load` frame, which is followed by a heartbeat
    const hasAnswer = frame.type === 'load' || (frame.type === 'heartbeat' && frame.idle)
    if (!hasAnswer && this.#deps.now() - inbound.reportedAt >= PROGRESS_MS) this.#sendProgress(inbound)
  }

  /** Counts a fragment like an append. The last fragment of an entry delivers the append. */
  fragment(channel: Channel, bytes: Uint8Array): void {
    if (this.#ended) return
    if (channel !== 'append' || !this.isEstablished)
      return this.refuse('BAD_FRAME', `unexpected fragment on the ${channel} connection`)
    let outcome
    try {
      outcome = this.#fragments.receive(bytes)
    } catch (error) {
      if (error instanceof BadFrameError) return this.refuse('BAD_FRAME', error.message)
      throw error
    }
    if (outcome === 'outOfSequence') return this.closed()
    if (typeof outcome === 'string') return this.frame(channel, noMessages, bytes.length)
    const { head, payload } = outcome
    const messages = [{ ...head.append, payloads: [{ ...head.entry, payload }] }]
    this.frame(channel, { type: 'messages', messages }, bytes.length)
  }

  /**
   * Called every `callerTickMs` to detect silent connections. The timeout is long enough for a healthy caller to probe each connection
   * twice.
   */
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

  /** Answers at once and on the same connection, because reads are waiting and the answer depends on no other work of this turn. */
  #answerReadRound({ connection }: InboundChannel, { round, setNumber }: ReadRound): void {
    const confirms = this.#deps.confirms(setNumber)
    connection.send(encodePeerFrame({ type: 'readRoundAnswer', round, setNumber, confirms }))
  }

  #probe(channel: Channel, inbound: InboundChannel, sent: number, length: number): void {
    // If the counts differ, the network lost frames, and the caller's count is the right one.
    if (sent - inbound.received > limits.appendCreditBytes || sent > SENT_MAX)
      return this.refuse('BAD_FRAME', 'the probe reports far more bytes sent than were received')
    this.#arrived(channel, inbound, Math.max(sent - inbound.received, 0) + length)
    if (inbound.received > inbound.done) this.#awaitSync(inbound)
    this.#sendProgress(inbound)
  }

  #arrived(channel: Channel, inbound: InboundChannel, bytes: number): void {
    inbound.received += bytes
    if (channel !== 'append') inbound.done = inbound.received
  }

  /**
   * Marks appends as done once the log has synced them. Only one wait is active at a time, and it covers everything received before it
   * started.
   */
  #awaitSync(append: InboundChannel): void {
    if (this.#syncing || this.#ended) return
    this.#syncing = true
    const upTo = append.received
    this.#deps.logSynced().then(
      () => {
        this.#syncing = false
        append.done = upTo
        if (append.received - upTo >= DONE_STEP_BYTES) this.#awaitSync(append)
        if (append.done - append.reportedDone >= PROGRESS_DONE_BYTES) this.#sendProgress(append)
      },
      // The node is stopping, so no progress report is needed.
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

/** Largest byte count accepted in a probe, far below the point where integers lose precision. */
const SENT_MAX = Number.MAX_SAFE_INTEGER / 2

function appendIn(head: Uint8Array): { readonly append: GroupMessage; readonly entry: EntryPayload } {
  const frame = decodePeerFrame(head)
  const append = frame.type === 'messages' && frame.messages.length === 1 ? frame.messages[0] : undefined
  const entry = append?.payloads.length === 1 ? append.payloads[0] : undefined
  if (append === undefined || entry?.type !== 'commands' || entry.payload.length > 0)
    throw new BadFrameError('fragments must carry one entry of commands')
  return { append, entry }
}
