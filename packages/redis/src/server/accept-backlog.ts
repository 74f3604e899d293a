// Tells which new connections may have waited in the kernel during a stall (docs/internals/redis-port.md, "Abandoned commands").
import { LISTEN_BACKLOG, type Timers } from '@quorate/runtime'
import { afterPoll } from './input-mark.ts'

/** Linux holds one connection more than it is asked to. */
const BACKLOG_CONNECTIONS = LISTEN_BACKLOG + 1

/** Node may accept only one connection in each turn of the event loop, so the backlog is empty only after a turn without any. */
export class AcceptBacklog {
  readonly #timers: Timers
  #accepted = 0
  /** The number of stalls whose connections may still wait. */
  #stalls = 0

  constructor(timers: Timers) {
    this.#timers = timers
  }

  get mayHoldOldConnections(): boolean {
    return this.#stalls > 0
  }

  readonly accepted = (): void => {
    this.#accepted += 1
  }

  stalled(): void {
    this.#stalls += 1
    this.#awaitEmpty(this.#accepted + BACKLOG_CONNECTIONS)
  }

  /** A whole poll follows the last old connection, because a port with TLS takes a connection only after it has read from it. */
  #awaitEmpty(lastOld: number): void {
    const before = this.#accepted
    afterPoll(this.#timers, () => {
      if (this.#accepted > before && before < lastOld) this.#awaitEmpty(lastOld)
      else this.#stalls -= 1
    })
  }
}
