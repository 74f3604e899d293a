// Searches for a peer whose address is unknown, by dialling candidate addresses one at a time.
//
// Nodes may change their addresses all at once. One node whose address all others know is enough, if it can reach them: it tells them
// where it has found the others. Without such a node, one of each pair of nodes must know the other's new address. Once there is a leader,
// clients learn the new addresses from any node that they reach.
//
// A node that finds no members for five seconds logs `peers_not_found` once, with each address that it tried.
import type { PeerHello, PeerRefusal } from '@quorate/protocol'
import type { Network } from '@quorate/runtime'
import { type ChannelListener, OutboundChannel, type Welcome } from './outbound-channel.ts'

/** Minimum ticks between two dial attempts (0.2 s). */
const PAUSE_TICKS = 4
/** Timeout for one dial attempt, in ticks (1 s). */
const TIMEOUT_TICKS = 20

export interface PeerSearchDeps {
  readonly network: Network
  /** Builds a hello addressed to the peer. Any other node refuses it without side effects. */
  readonly hello: () => PeerHello
  /** Returns the address to try next; null if there is none. */
  readonly next: () => string | null
  readonly welcomed: (address: string, welcome: Welcome) => void
  readonly failed: (address: string, reason: string) => void
  readonly refused: (code: PeerRefusal, message: string) => void
}

export class PeerSearch {
  readonly #deps: PeerSearchDeps
  #attempt: { readonly address: string; readonly channel: OutboundChannel } | null = null
  /** Ticks since the last dial attempt started. */
  #ticks = 0

  constructor(deps: PeerSearchDeps) {
    this.#deps = deps
  }

  /** Called on every tick of the node. Runs one dial attempt at a time, with a pause between attempts. */
  tick(): void {
    this.#ticks += 1
    const attempt = this.#attempt
    if (attempt !== null && this.#ticks >= TIMEOUT_TICKS) {
      this.close()
      this.#deps.failed(attempt.address, attempt.channel.unansweredReason)
    }
    if (this.#attempt === null && this.#ticks >= PAUSE_TICKS) this.#dialNext()
  }

  close(): void {
    this.#attempt?.channel.close()
    this.#attempt = null
  }

  #dialNext(): void {
    const { network, hello, next, welcomed, failed, refused } = this.#deps
    const address = next()
    if (address === null) return
    this.#ticks = 0
    const broken = (reason: string): void => {
      this.#attempt = null
      failed(address, reason)
    }
    const listener: ChannelListener = {
      welcomed: () => {
        const { welcome } = channel
        this.close()
        if (welcome !== null) welcomed(address, welcome)
      },
      refused,
      progressed: () => {},
      broken,
    }
    const channel: OutboundChannel = new OutboundChannel(network, address, {
      opened: () => channel.sendHello(hello(), listener),
      broken,
    })
    this.#attempt = { address, channel }
  }
}
