// Records the actions and observations of lock holders, and simulates the external resource to which they write.
import type { LockEvent, LockEventData } from '../check/locks.ts'
import type { ClientHost } from '../lab/client-host.ts'
import type { Tally } from './workload.ts'
import type { WorkerClock } from './worker.ts'

export interface Grant {
  readonly token: number
  readonly signal: AbortSignal
}

export interface Hold extends Grant {
  readonly lock: string
  /** Unique in the run. */
  readonly name: string
  readonly host: ClientHost
  /** Returns true if the signal's `abort` event has not fired, although no pause has blocked the client's timers. */
  readonly isAbortEventOverdue: () => boolean
}

export interface LockRequest {
  readonly lock: string
  readonly client: string
  readonly host: ClientHost
  /** Returns true if no fault has paused the client since it requested the lock. */
  readonly hasRun: () => boolean
}

export class LockHistory {
  readonly events: LockEvent[] = []
  readonly #clock: Pick<WorkerClock, 'nowMs'>
  readonly #hasExactTimers: boolean
  /** The holds that have not been released. A crashed client's hold stays in the set until the next hold begins. */
  readonly #open = new Set<Hold>()
  /** Per lock: the highest fencing token that the external resource has seen. `#lastClient` has the most recent holder. */
  readonly #highest = new Map<string, number>()
  readonly #lastClient = new Map<string, string>()
  readonly #counts = { holds: 0, 'hand-overs': 0, 'take-overs': 0, 'checked writes': 0, 'fenced writes': 0 }

  /** Real timers can fire late, so a timely `abort` event is required only if `hasExactTimers` is true. */
  constructor(clock: Pick<WorkerClock, 'nowMs'>, hasExactTimers: boolean) {
    this.#clock = clock
    this.#hasExactTimers = hasExactTimers
  }

  /**
   * The counters include *take-overs* (a lock was granted before its previous holder released it) and *fenced* writes (rejected because of
   * an outdated token).
   */
  get counts(): Tally {
    return this.#counts
  }

  holders(): ClientHost[] {
    return [...this.#open].map(({ host }) => host)
  }

  /**
   * Records a new hold, and checks whether the abort signal of every other holder has fired. Must be called in the event loop turn in which
   * the client acquires the lock.
   */
  begin({ lock, client, host, hasRun }: LockRequest, { token, signal }: Grant): Hold {
    this.#counts.holds += 1
    if ((this.#lastClient.get(lock) ?? client) !== client) this.#counts['hand-overs'] += 1
    this.#lastClient.set(lock, client)
    const name = `${client}#${this.#counts.holds}`
    this.#note(lock, { type: 'began', hold: name, token })
    const others = [...this.#open].filter((other) => other.lock === lock)
    if (others.length > 0) this.#counts['take-overs'] += 1
    for (const other of others) {
      // Check this first, because reading `signal.aborted` may itself fire the event.
      if (this.#hasExactTimers && other.isAbortEventOverdue())
        this.#note(lock, { type: 'abort-missed', hold: other.name })
      if (this.isAborted(other) && other.host.isKilled) this.leave(other)
    }
    let hasAbortFired = signal.aborted
    signal.addEventListener('abort', () => (hasAbortFired = true))
    const hold = { lock, name, host, token, signal, isAbortEventOverdue: () => !hasAbortFired && hasRun() }
    this.#open.add(hold)
    return hold
  }

  isAborted({ lock, name, signal }: Hold): boolean {
    const isAborted = signal.aborted
    this.#note(lock, { type: 'checked', hold: name, isAborted })
    return isAborted
  }

  /** Must be called before the client releases the lock. */
  leave(hold: Hold): void {
    this.#open.delete(hold)
    this.#note(hold.lock, { type: 'left', hold: hold.name })
  }

  writeExternal({ lock, name, token }: Hold): void {
    const isAccepted = token >= (this.#highest.get(lock) ?? 0)
    if (isAccepted) this.#highest.set(lock, token)
    else this.#counts['fenced writes'] += 1
    this.#note(lock, { type: 'offered', hold: name, isAccepted })
  }

  /** Records the result of a transaction that checked the token. `since` is the length of `events` when the transaction started. */
  transacted(
    { lock, token }: Hold,
    { applied, version }: { applied: boolean; version: number },
    since: number,
  ): void {
    this.#counts[applied ? 'checked writes' : 'fenced writes'] += 1
    if (applied) this.stored(lock, token, version)
    else this.saw(lock, version, since)
  }

  stored(lock: string, token: number, version: number): void {
    this.#note(lock, { type: 'stored', token, version })
  }

  saw(lock: string, version: number, since: number): void {
    this.#note(lock, { type: 'saw', version, since })
  }

  #note(lock: string, data: LockEventData): void {
    this.events.push({ ...data, lock, atMs: this.#clock.nowMs() })
  }
}
