// Keeps the turns of the event loop short while connections wait in the kernel, because Node accepts only one for each port and turn
// (docs/internals/backpressure.md, "New connections").
//
// Turns that are always short would make batches smaller for everybody, so requests are deferred only while connections keep arriving. The
// thread never idles meanwhile, so only the order of its work changes.
import { now, setImmediate } from './native-timers.ts'

/**
 * The backlog of `listen`, and the most that Linux allows by default (`net.core.somaxconn`). A client that finds it full tries again only
 * after a second.
 */
export const LISTEN_BACKLOG = 4_096

/** A shorter turn has done little else than accept its connection, so deferring requests would gain nothing. */
const LONG_TURN_MS = 2
/** Bounds the delay of a request. Clients look for another leader after 200 ms without an answer. */
const DEFER_MS_MAX = 50

export interface TurnDeps {
  readonly now: () => number
  readonly endOfTurn: (callback: () => void) => unknown
}

export const realTurns: TurnDeps = { now, endOfTurn: setImmediate }

/**
 * If two turns in a row accept a connection, more may wait. New requests of clients are then deferred until a turn accepts none, or
 * accepting has taken as long as the last turn. A flood of connections therefore leaves half of the time to the connected clients.
 */
export class AcceptPriority {
  readonly #deps: TurnDeps
  /** Invariant: it implies `#isWatching`, so a later turn clears it. */
  #isDeferring = false
  #deferred: (() => void)[] = []
  #deferUntil = 0
  /** The time that accepting may still take before the requests go on. */
  #leftMs = 0
  #hasAccepted = false
  /** True while `#turnEnded` is scheduled. The event loop does not sleep then, so the length of a turn is all work. */
  #isWatching = false
  /** Infinity in the first turn that accepts, whose start is unknown. */
  #turnStartedAt = Infinity

  constructor(deps: TurnDeps) {
    this.#deps = deps
  }

  /** While true, a port passes new requests to `defer`. */
  get isDeferring(): boolean {
    return this.#isDeferring
  }

  readonly accepted = (): void => {
    this.#hasAccepted = true
    if (this.#isWatching) return
    this.#isWatching = true
    this.#turnStartedAt = Infinity
    this.#deps.endOfTurn(this.#turnEnded)
  }

  /** Calls `resume` when `isDeferring`, which must be true, has become false. */
  defer(resume: () => void): void {
    this.#deferred.push(resume)
  }

  readonly #turnEnded = (): void => {
    const endedAt = this.#deps.now()
    const turnMs = endedAt - this.#turnStartedAt
    this.#turnStartedAt = endedAt
    this.#isWatching = this.#hasAccepted
    this.#hasAccepted = false
    if (this.#isWatching) this.#deps.endOfTurn(this.#turnEnded)
    if (this.#isDeferring) {
      // The rest of a long turn has gone to requests that had already started.
      this.#leftMs -= Math.min(turnMs, LONG_TURN_MS)
      if (!this.#isWatching || this.#leftMs <= 0 || endedAt >= this.#deferUntil) this.#resume()
    } else if (this.#isWatching && turnMs >= LONG_TURN_MS) {
      this.#isDeferring = true
      this.#deferUntil = endedAt + DEFER_MS_MAX
      this.#leftMs = turnMs
    }
  }

  #resume(): void {
    const deferred = this.#deferred
    this.#deferred = []
    this.#isDeferring = false
    for (const resume of deferred) resume()
  }
}

/** All ports of a thread share its event loop, and so this instance. */
export const acceptPriority: AcceptPriority = new AcceptPriority(realTurns)
