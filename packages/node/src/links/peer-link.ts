// The dialling side of a link: opens three connections to one peer and only sends on them. If one breaks, it dials all of them again.
import {
  type Channel,
  channelOf,
  channels,
  groupMessageBytesMax,
  type GroupMessage,
  limits,
  MESSAGES_HEADER_BYTES,
  type PeerFrame,
  type PeerHello,
  type PeerRefusal,
  travelsOn,
} from '@quorate/protocol'
import type { Network, Random, Timer, Timers } from '@quorate/runtime'
import { fixed } from '../settings.ts'
import type { Turn } from '../turn.ts'
import { AppendQueue } from './append-queue.ts'
import { OutboundChannel, PROBE_MS, type Welcome } from './outbound-channel.ts'

/** Pause between two attempts to reach a peer: doubles from min to max. */
const REDIAL_MS_MIN = 20
const REDIAL_MS_MAX = 500
/** Longest time from the dial to the third welcome. */
const HANDSHAKE_TIMEOUT_MS = 1_000
/** 16 MiB: what may wait in the control connection to one peer. Beyond, frames for it are dropped, as all of them are repeated. */
const CONTROL_BUFFER_BYTES = 16_777_216
/** 16 MiB: appends to one peer that may wait for its credit. Beyond, some are dropped, as Raft repeats them. */
export const APPEND_QUEUE_BYTES = 16_777_216
/** 8 MiB: what may wait in the bulk connection to one peer. Beyond, frames are dropped, as what is missing is asked for or sent again. */
const BULK_BUFFER_BYTES = 8_388_608

export interface PeerLinkDeps {
  /** Returns the address to dial this time. */
  readonly address: () => string
  readonly network: Network
  readonly timers: Timers
  readonly random: Random
  readonly turn: Turn
  /** Makes a hello for each dial, since each has a link number of its own, and the map's epoch changes. */
  readonly hello: () => PeerHello
  /** Returns why the node that answered is not the peer; null if it is. `proved` are the nodes for which it has proved to speak. */
  readonly mistaken?: (welcome: Welcome, proved: readonly string[] | undefined) => string | null
  /** Called when all three connections are welcomed. */
  readonly welcomed: (welcome: Welcome) => void
  /** Called when the peer refuses this node. It is dialled again later all the same. */
  readonly refused: (code: PeerRefusal, message: string) => void
  readonly lost: (reason: string) => void
  /** Called when a dial failed. */
  readonly unreached?: (reason: string) => void
}

/** The three connections of one dial. They are a link once all of them are welcomed (`ready`). */
interface Trio {
  readonly connections: Readonly<Record<Channel, OutboundChannel>>
  ready: boolean
  probes: number
}

export class PeerLink {
  readonly #deps: PeerLinkDeps
  #trio: Trio | null = null
  #backoffMs: number = REDIAL_MS_MIN
  /** Runs until the next dial. */
  #timer: Timer | null = null
  #ticks = 0
  #address = ''
  #closed = false
  readonly #control: PeerFrame[] = []
  readonly #messages: GroupMessage[] = []
  readonly #appends = new AppendQueue(APPEND_QUEUE_BYTES)
  readonly #bulk: PeerFrame[] = []

  constructor(deps: PeerLinkDeps) {
    this.#deps = deps
    this.#dial()
  }

  /** The address dialled last. */
  get address(): string {
    return this.#address
  }

  /** The boot of the peer that answers; null while none does. */
  get boot(): number | null {
    return this.#trio?.ready === true ? (this.#trio.connections.control.welcome?.boot ?? null) : null
  }

  /** True if the peer is alive: all three connections were welcomed, and each of them answers. */
  get ready(): boolean {
    return this.#trio?.ready === true
  }

  /** True while a dial is under way. */
  get isDialling(): boolean {
    return this.#trio?.ready === false
  }

  /** Sends a frame at the end of the turn, messages of all groups together. It is lost if the peer cannot be reached. */
  send(frame: PeerFrame): void {
    if (!this.ready) return
    if (frame.type === 'messages')
      for (const message of frame.messages)
        if (channelOf(message) === 'append') this.#appends.put(message)
        else this.#messages.push(message)
    else if (travelsOn(frame, 'bulk')) this.#bulk.push(frame)
    else this.#control.push(frame)
    this.#deps.turn.at('peers', this.#flush)
  }

  /** Called when the peer has answered the heartbeat of that sequence. */
  answered(sequence: number): void {
    this.#trio?.connections.control.answered(sequence)
  }

  /** Sends a frame with the next one that has no time. */
  sendLater(frame: PeerFrame): void {
    if (this.ready) this.#control.push(frame)
  }

  /** Called at every tick of the node, `now` in monotonic ms. A timer for each link would wake an idle process more often. */
  tick(now: number): void {
    this.#ticks += 1
    if (this.#trio === null || this.#ticks % fixed.probeTicks !== 0) return
    const silent = this.#silence(this.#trio, now)
    if (silent !== null) this.#broken(this.#trio, silent)
  }

  /** Called when the peer is at another address, or was restarted: ends the link and dials again at once. */
  redial(): void {
    if (this.#closed) return
    const wasReady = this.ready
    this.#end()
    this.#backoffMs = REDIAL_MS_MIN
    if (wasReady) this.#deps.lost('the peer has restarted')
    this.#dial()
  }

  close(): void {
    this.#closed = true
    this.#end()
  }

  readonly #flush = (): void => {
    if (this.#trio?.ready !== true) return
    const { control, append, bulk } = this.#trio.connections
    this.#flushControl(control)
    this.#flushAppends(append)
    for (const frame of this.#bulk.splice(0)) if (bulk.bufferedBytes <= BULK_BUFFER_BYTES) bulk.send(frame)
  }

  /** Everything here is repeated sooner or later, so that it is not kept for a peer that does not read. */
  #flushControl(control: OutboundChannel): void {
    const [frames, messages] = [this.#control.splice(0), this.#messages.splice(0)]
    if (control.bufferedBytes > CONTROL_BUFFER_BYTES) return
    for (const frame of frames) control.send(frame)
    let batch: GroupMessage[] = []
    let bytes = MESSAGES_HEADER_BYTES
    for (const message of messages) {
      const size = groupMessageBytesMax(message)
      if (batch.length > 0 && bytes + size > limits.frameBytes) {
        control.send({ type: 'messages', messages: batch })
        batch = []
        bytes = MESSAGES_HEADER_BYTES
      }
      batch.push(message)
      bytes += size
    }
    if (batch.length > 0) control.send({ type: 'messages', messages: batch })
  }

  /** Sends as many appends as the receiver's credit allows. The rest waits for more credit. */
  #flushAppends(append: OutboundChannel): void {
    const allBytes = MESSAGES_HEADER_BYTES + this.#appends.bytes
    if (allBytes <= limits.frameBytes && append.openBytes + allBytes <= limits.appendCreditBytes) {
      const messages = this.#appends.takeAll()
      if (messages.length > 0) append.send({ type: 'messages', messages })
      return
    }
    let batch: GroupMessage[] = []
    let bytes = MESSAGES_HEADER_BYTES
    for (let next = this.#appends.peek(); next !== undefined; next = this.#appends.peek()) {
      const size = groupMessageBytesMax(next)
      if (append.openBytes + bytes + size > limits.appendCreditBytes) break
      if (batch.length > 0 && bytes + size > limits.frameBytes) {
        append.send({ type: 'messages', messages: batch })
        batch = []
        bytes = MESSAGES_HEADER_BYTES
        continue
      }
      this.#appends.take()
      batch.push(next)
      bytes += size
    }
    if (batch.length > 0) append.send({ type: 'messages', messages: batch })
  }

  #dial(): void {
    this.#address = this.#deps.address()
    const hello = this.#deps.hello()
    const open = (channel: Channel): OutboundChannel => this.#channel({ ...hello, channel }, () => trio)
    const connections = { control: open('control'), append: open('append'), bulk: open('bulk') }
    const trio: Trio = { connections, ready: false, probes: 0 }
    this.#trio = trio
  }

  #channel(hello: PeerHello, trio: () => Trio): OutboundChannel {
    const { network, refused } = this.#deps
    return new OutboundChannel({
      network,
      address: this.#address,
      hello,
      welcomed: () => this.#welcomed(trio()),
      refused: (code, message) => {
        this.#backoffMs = REDIAL_MS_MAX
        refused(code, message)
      },
      progressed: () => {
        if (this.#appends.bytes > 0) this.#deps.turn.at('peers', this.#flush)
      },
      broken: (reason) => this.#broken(trio(), reason, hello.channel),
    })
  }

  #welcomed(trio: Trio): void {
    const { control, append, bulk } = trio.connections
    const [first, second, third] = [control.welcome, append.welcome, bulk.welcome]
    if (trio !== this.#trio || first === null || second === null || third === null) return
    // Another process may have taken over the address between two welcomes.
    if ([second, third].some(({ dirId, boot }) => dirId !== first.dirId || boot !== first.boot))
      return this.#broken(trio, 'the connections of one link reached different nodes')
    for (const { nodeNames } of [control, append, bulk]) {
      const mistake = this.#deps.mistaken?.(first, nodeNames) ?? null
      if (mistake !== null) return this.#broken(trio, mistake)
    }
    trio.ready = true
    trio.probes = 0
    this.#backoffMs = REDIAL_MS_MIN
    this.#deps.welcomed(first)
  }

  /** Returns why the link is over, null if it is not. None of its three connections may be silent. */
  #silence(trio: Trio, now: number): string | null {
    trio.probes += 1
    if (!trio.ready) return trio.probes * PROBE_MS >= HANDSHAKE_TIMEOUT_MS ? 'handshake timed out' : null
    for (const channel of channels) if (!trio.connections[channel].probe(now)) return `${channel}: timed out`
    return null
  }

  /** Ends the link; `channel` is the connection that broke first. */
  #broken(trio: Trio, reason: string, channel?: Channel): void {
    if (trio !== this.#trio) return
    const wasReady = trio.ready
    this.#end()
    if (wasReady) this.#deps.lost(channel === undefined ? reason : `${channel}: ${reason}`)
    else this.#deps.unreached?.(reason)
    // The listener may have closed this link.
    if (this.#closed) return
    const delay = this.#backoffMs * (0.5 + this.#deps.random.next() / 2)
    this.#backoffMs = Math.min(this.#backoffMs * 2, REDIAL_MS_MAX)
    this.#timer = this.#deps.timers.after(delay, () => this.#dial())
  }

  #end(): void {
    const trio = this.#trio
    this.#trio = null
    this.#timer?.cancel()
    for (const connection of Object.values(trio?.connections ?? {})) connection.close()
    this.#control.length = 0
    this.#messages.length = 0
    this.#appends.clear()
    this.#bulk.length = 0
  }
}
