// Renews a node's links after its peer certificate or CA file has changed. They take turns, so that the other links keep carrying
// heartbeats and entries during each handshake.
//
// The node dials beside the old link, because closing a link drops published messages, and the peer takes this node's leaders for lost. It
// keeps the link if the dial fails, because the peer's certificate may only have expired.
import type { PeerLink } from './peer-link.ts'

type Link = Pick<PeerLink, 'renew' | 'isRenewing'>

export class LinkRenewals {
  #waiting: Link[] = []
  #current: Link | undefined
  /** Null unless renewals are in progress. */
  #done: (() => void) | null = null

  /** Calls `done` once each link is renewed or has given up. Replaces an earlier call that has not finished. */
  begin(links: readonly Link[], done: () => void): void {
    this.#waiting = [...links]
    this.#done = done
  }

  tick(): void {
    const done = this.#done
    if (done === null || this.#current?.isRenewing === true) return
    this.#current = this.#waiting.shift()
    if (this.#current !== undefined) return this.#current.renew()
    this.#done = null
    done()
  }
}
