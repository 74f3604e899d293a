// Opens connections to one peer until three are open at the same address.
//
// TCP repeats a lost SYN only after a second or more. A slow dial may therefore still succeed, but after a partition a new dial is faster.
// Dials therefore overlap. A connection belongs to no link before its hello, so the first three that open will do.
import { type Channel, channels } from '@quorate/protocol'
import type { Network, Random, Timer, Timers } from '@quorate/runtime'
import { OutboundChannel, PROBE_MS } from './outbound-channel.ts'

/** Exponential backoff after all dials have failed, doubling from min to max. */
const REDIAL_MS_MIN = 20
const REDIAL_MS_MAX = 500
/** While dials are unanswered, one more starts at this interval, which bounds the wait after a partition has healed. */
export const DIAL_INTERVAL_MS = 300
/** An unanswered dial is reported after this long, so that `peers_not_found` can name its address. The dial goes on. */
const UNANSWERED_MS = 1_000
/** The peer closes a connection that has sent no hello for this long. */
const DIAL_TIMEOUT_MS = 5_000
/** The number of connections to one peer that may wait for a link. Overlapping dials time out before they reach it. */
export const DIALS_MAX = 24

export interface LinkDiallerDeps {
  /** Returns the address to dial this time. */
  readonly address: () => string
  readonly network: Network
  readonly timers: Timers
  readonly random: Random
  readonly dialFailed?: (address: string, reason: string) => void
}

export interface OpenConnections {
  readonly address: string
  readonly connections: Readonly<Record<Channel, OutboundChannel>>
}

interface Dial {
  readonly address: string
  readonly connection: OutboundChannel
  isOpen: boolean
  /** Counted in checks, so that a stall of this process ends no dial. */
  ageMs: number
}

export class LinkDialler {
  readonly #deps: LinkDiallerDeps
  readonly #opened: () => void
  /** Oldest first, and at most `DIALS_MAX`. */
  readonly #dials = new Set<Dial>()
  #sinceDialMs = 0
  #backoffMs: number = REDIAL_MS_MIN
  #backoff: Timer | null = null

  /** `opened` is called whenever `take` may have a new result. */
  constructor(deps: LinkDiallerDeps, opened: () => void) {
    this.#deps = deps
    this.#opened = opened
  }

  /** Dials three connections, beside the dials in progress. */
  dialNow(): void {
    this.#cancelBackoff()
    this.#dialMany(this.#deps.address(), channels.length)
  }

  dialAfterBackoff(): void {
    if (this.#backoff !== null) return
    const delayMs = this.#backoffMs * (0.5 + this.#deps.random.next() / 2)
    this.#backoffMs = Math.min(this.#backoffMs * 2, REDIAL_MS_MAX)
    this.#backoff = this.#deps.timers.after(delayMs, () => this.dialNow())
  }

  /** Called when the peer has refused this node, which a quick retry would not change. */
  refused(): void {
    this.#backoffMs = REDIAL_MS_MAX
  }

  /** Called every `PROBE_MS` while the link needs new connections. */
  check(): void {
    for (const dial of this.#dials) {
      dial.ageMs += PROBE_MS
      if (dial.ageMs === UNANSWERED_MS && !dial.isOpen)
        this.#deps.dialFailed?.(dial.address, dial.connection.unansweredReason)
      if (dial.ageMs >= DIAL_TIMEOUT_MS) this.#close(dial)
    }
    if (this.#backoff !== null) return
    this.#sinceDialMs += PROBE_MS
    if (this.#dials.size === 0) this.dialNow()
    else if (this.#sinceDialMs >= DIAL_INTERVAL_MS) this.#dial(this.#deps.address(), true)
  }

  /**
   * Hands over three open connections, or returns null. Dials to other addresses go on, because a wrong node that answers quickly would
   * otherwise end each dial to a distant peer.
   */
  take(): OpenConnections | null {
    for (const { address } of this.#dials) {
      const [control, append, bulk] = this.#openAt(address)
      if (control === undefined || append === undefined || bulk === undefined) continue
      for (const dial of [control, append, bulk]) this.#dials.delete(dial)
      for (const dial of this.#dials) if (dial.address === address) this.#close(dial)
      this.#cancelBackoff()
      const connections = { control: control.connection, append: append.connection, bulk: bulk.connection }
      return { address, connections }
    }
    return null
  }

  /** Ends all dials, and resets the backoff. */
  stop(): void {
    this.#cancelBackoff()
    this.#backoffMs = REDIAL_MS_MIN
    for (const dial of this.#dials) this.#close(dial)
  }

  #dialMany(address: string, count: number): void {
    for (let dialled = 0; dialled < count; dialled += 1) this.#dial(address, false)
  }

  /** A single dial that opens shows that the address answers again, so the missing connections follow at once. */
  #dial(address: string, isSingle: boolean): void {
    const [oldest] = this.#dials
    if (oldest !== undefined && this.#dials.size >= DIALS_MAX) this.#close(oldest)
    const connection = new OutboundChannel(this.#deps.network, address, {
      opened: () => {
        dial.isOpen = true
        if (isSingle) this.#dialMany(address, channels.length - this.#openAt(address).length)
        this.#opened()
      },
      broken: (reason) => {
        this.#dials.delete(dial)
        if (this.#dials.size === 0) this.dialAfterBackoff()
        this.#deps.dialFailed?.(address, reason)
      },
    })
    const dial: Dial = { address, connection, isOpen: false, ageMs: 0 }
    this.#dials.add(dial)
    this.#sinceDialMs = 0
  }

  #openAt(address: string): Dial[] {
    return [...this.#dials].filter((dial) => dial.isOpen && dial.address === address)
  }

  #close(dial: Dial): void {
    this.#dials.delete(dial)
    dial.connection.close()
  }

  #cancelBackoff(): void {
    this.#backoff?.cancel()
    this.#backoff = null
  }
}
