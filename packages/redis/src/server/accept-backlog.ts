// Tells which new connections may have waited in the kernel during a stall (docs/internals/redis-port.md, "Abandoned commands").
import { LISTEN_BACKLOG, type Timers } from '@quorate/runtime'
import type { StallKind } from '../state/stall-detector.ts'
import { afterPoll } from './input-mark.ts'

/** Linux holds one connection more than it is asked to. */
const BACKLOG_CONNECTIONS = LISTEN_BACKLOG + 1

/** Node may accept only one connection in each turn of the event loop, so the backlog is empty only after a turn without any. */
export class AcceptBacklog {
  readonly #timers: Timers
  #accepted = 0
  /** The number of stalls whose connections may still wait. */
  readonly #stalls: Record<StallKind, number> = { short: 0, long: 0 }

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** The longest stall through which a connection that is accepted now may have waited, or null if there is none. */
  get stall(): StallKind | null {
    if (this.#stalls.long > 0) return 'long'
    return this.#stalls.short > 0 ? 'short' : null
  }

  readonly accepted = (): void => {
    this.#accepted += 1
  }

  stalled(kind: StallKind): void {
    this.#stalls[kind] += 1
    this.#awaitEmpty(kind, this.#accepted + BACKLOG_CONNECTIONS)
  }

  /** A whole poll follows the last old connection, because a port with TLS takes a connection only after it has read from it. */
  #awaitEmpty(kind: StallKind, lastOld: number): void {
    const before = this.#accepted
    afterPoll(this.#timers, () => {
      if (this.#accepted > before && before < lastOld) this.#awaitEmpty(kind, lastOld)
      else this.#stalls[kind] -= 1
    })
  }
}
