// Owns a client's connections to one node: the link in service, and the standby that may replace it (docs/internals/sessions.md, "A silent
// connection"). No link refers to another.
//
// A pause ends the link's watch streams. If a byte arrives before the standby is ready, the link returns to service and the standby is
// closed. If the standby fails or takes 1.5 s, the link is suspended, and its unsent calls try other nodes. When a suspended link returns
// to service, its near cache leases and lock requests begin anew.
import assert from 'node:assert/strict'
import type { ErrorCode } from '@quorate/protocol'
import type { StandbyOwner } from './link-events.ts'
import type { NodeLink } from './node-link.ts'

export class LinkPair implements StandbyOwner<NodeLink> {
  /** The link that takes new work. Null between the end of one link and the next dial. */
  current: NodeLink | null = null
  readonly #dial: (owner: LinkPair, roundTripMs?: number) => NodeLink
  /** Invariant: there is a standby only while `current` is paused. */
  #standby: NodeLink | null = null
  /** The links that are out of service, and may still have something to hand over to the next one. */
  #retired: NodeLink[] = []

  constructor(dial: (owner: LinkPair, roundTripMs?: number) => NodeLink) {
    this.#dial = dial
  }

  get isEmpty(): boolean {
    return this.current === null && !this.#retired.some(({ needsSuccessor }) => needsSuccessor)
  }

  get isDraining(): boolean {
    return this.#retired.some(({ state, isBlocked }) => state === 'draining' && isBlocked)
  }

  /** Returns the link in service, and dials if there is none. */
  open(): NodeLink {
    return (this.current ??= this.#dial(this))
  }

  paused(link: NodeLink): void {
    assert(link === this.current && this.#standby === null, 'only the link in service has a standby')
    this.#standby = this.#dial(this, link.silence.roundTripMs)
  }

  resumed(link: NodeLink): void {
    const dial = this.#takeStandby() ?? this.current
    this.current = link
    this.#retired = this.#retired.filter((other) => other !== link)
    if (dial !== link) dial?.close('CANNOT_CONNECT', 'the earlier connection works')
  }

  handshakeEnded(link: NodeLink): void {
    if (link === this.#standby) this.current?.standbyEnded(link)
  }

  /** Puts the standby in the place of a link that takes no new work. Returns false if that link was not in service. */
  retire(link: NodeLink): boolean {
    if (link !== this.current) return false
    const standby = this.#takeStandby()
    this.current = standby?.isClosed === false ? standby : null
    this.#retired = [...this.#retired, link].filter(({ needsSuccessor }) => needsSuccessor)
    return true
  }

  /** Lets a link that has completed its handshake take over from the earlier ones. */
  succeed(successor: NodeLink): void {
    for (const old of this.#retired) old.handOver(successor)
  }

  close(code: ErrorCode, reason: string): void {
    for (const link of [this.#takeStandby(), this.current, ...this.#retired]) link?.close(code, reason)
  }

  #takeStandby(): NodeLink | null {
    const standby = this.#standby
    this.#standby = null
    return standby
  }
}
