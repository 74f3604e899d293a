/**
 * Judges the history of locks. All clients of a run share one process, so the history has the true order of their events, whatever their
 * own clocks say. The rule: once a lock is known to be another's or nobody's, no look at its holder's signal may say "not aborted".
 */
import type { Violation } from './violation.ts'

/** A *hold* lasts from the moment in which a program gets a lock until the program gives the lock back. Its name is unique in the run. */
export type LockEvent = { readonly lock: string; readonly atMs: number } & LockEventData

export type LockEventData =
  | { readonly type: 'began'; readonly hold: string; readonly token: number }
  /** Somebody read `signal.aborted` of the hold: its program, or the harness right after another hold began. */
  | { readonly type: 'checked'; readonly hold: string; readonly isAborted: boolean }
  /** The signal has not fired its event, although its program has run without a pause. Only noted right after another hold began. */
  | { readonly type: 'abort-missed'; readonly hold: string }
  /** The program has begun to give the lock back. */
  | { readonly type: 'left'; readonly hold: string }
  /** A read or a failed check showed this version of the lock's entry, 0 for none. It was called when the history had `since` events. */
  | { readonly type: 'saw'; readonly version: number; readonly since: number }
  /** A transaction that checked `token` wrote `version` in the lock's slot. */
  | { readonly type: 'stored'; readonly token: number; readonly version: number }
  /** A resource outside the cluster, which refuses tokens below the highest that it has seen, got a write. */
  | { readonly type: 'offered'; readonly hold: string; readonly isAccepted: boolean }

interface Hold {
  readonly name: string
  readonly token: number
  /** The place of its beginning in the history. */
  readonly eventIndex: number
  readonly acquiredMs: number
  isAborted: boolean
  /** The first proof that the lock is no longer this hold's; null while there is none. */
  lossEvidence: string | null
}

/** A broken rule is broken again and again. */
const SHOWN_MAX = 3

/** Returns the first violations of each lock. */
export function checkLocks(history: readonly LockEvent[]): Violation[] {
  const checkers = new Map<string, LockChecker>()
  for (const [eventIndex, event] of history.entries()) {
    const lockChecker = checkers.get(event.lock) ?? new LockChecker()
    checkers.set(event.lock, lockChecker)
    lockChecker.observe(event, eventIndex)
  }
  return [...checkers].flatMap(([lock, lockChecker]) =>
    lockChecker
      .end()
      .slice(0, SHOWN_MAX)
      .map((message) => ({ checker: 'locks', message: `${lock}: ${message}`, operations: [] })),
  )
}

/** Judges one lock. */
class LockChecker {
  readonly #problems = new Set<string>()
  /** The holds that have begun and not left, by name. */
  readonly #open = new Map<string, Hold>()
  readonly #byToken = new Map<number, Hold>()
  readonly #stored: { readonly token: number; readonly version: number }[] = []
  /** The hold with the highest token. */
  #newest: Hold | null = null
  /** The hold whose write the resource outside accepted last. */
  #writer: Hold | null = null

  observe(event: LockEvent, eventIndex: number): void {
    switch (event.type) {
      case 'began': {
        const { hold: name, token, atMs: acquiredMs } = event
        return this.#onAcquired({ name, token, eventIndex, acquiredMs, isAborted: false, lossEvidence: null })
      }
      case 'checked':
        return this.#onSignalChecked(this.#holdOf(event), event.isAborted, event.atMs)
      case 'abort-missed': {
        const hold = this.#holdOf(event)
        if (hold.lossEvidence !== null)
          this.#problems.add(`${describe(hold)} had received no abort event when ${hold.lossEvidence}`)
        return
      }
      case 'left':
        return void this.#open.delete(event.hold)
      case 'saw':
        for (const hold of this.#open.values())
          if (hold.eventIndex < event.since && hold.token !== event.version)
            hold.lossEvidence ??= `its entry was seen with version ${event.version} at ${time(event.atMs)}`
        return
      case 'stored':
        return void this.#stored.push(event)
      case 'offered':
        return this.#onExternalWrite(this.#holdOf(event), event.isAccepted, event.atMs)
    }
  }

  /** Returns what is wrong, a sentence each. */
  end(): string[] {
    // Versions of one slot give the order of its writes, and a token is the version with which its hold began.
    const stored = this.#stored.toSorted((left, right) => left.version - right.version)
    const tokens = [...this.#byToken.keys(), ...stored.map(({ token }) => token)].toSorted((a, b) => a - b)
    let next = 0
    let current = 0
    for (const { token, version } of stored) {
      for (; (tokens[next] ?? Infinity) < version; next += 1) current = tokens[next] ?? 0
      if (token !== current)
        this.#problems.add(
          `a write that checked token ${token} got version ${version}, when the current token was ${current}`,
        )
    }
    return [...this.#problems]
  }

  #onAcquired(hold: Hold): void {
    const duplicate = this.#byToken.get(hold.token)
    if (duplicate !== undefined)
      this.#problems.add(`${describe(hold)} has the same token as ${describe(duplicate)}`)
    this.#byToken.set(hold.token, hold)
    for (const other of this.#open.values())
      if (other.token < hold.token) other.lossEvidence ??= beginning(hold)
    // A grant may reach its program late. That is harmless if the signal is aborted from the start.
    if (this.#newest !== null && this.#newest.token > hold.token) hold.lossEvidence = beginning(this.#newest)
    else this.#newest = hold
    this.#open.set(hold.name, hold)
  }

  #onSignalChecked(hold: Hold, isAborted: boolean, atMs: number): void {
    if (isAborted) hold.isAborted = true
    else if (hold.isAborted)
      this.#problems.add(`the signal of ${describe(hold)} went from aborted back to not aborted`)
    else if (hold.lossEvidence !== null)
      this.#problems.add(
        `the signal of ${describe(hold)} was not aborted at ${time(atMs)}, after ${hold.lossEvidence}`,
      )
  }

  #onExternalWrite(hold: Hold, isAccepted: boolean, atMs: number): void {
    const writer = this.#writer
    if (!isAccepted) return void (hold.lossEvidence ??= `its token was refused at ${time(atMs)}`)
    if (writer !== null && writer.eventIndex > hold.eventIndex)
      this.#problems.add(`a write of ${describe(hold)} was accepted after a write of ${describe(writer)}`)
    this.#writer = hold
  }

  #holdOf({ hold }: { readonly hold: string }): Hold {
    const open = this.#open.get(hold)
    if (open === undefined) throw new Error(`the history has an event for ${hold}, which holds no lock`)
    return open
  }
}

const time = (ms: number): string => `${ms.toFixed(2)} ms`

const describe = ({ name, token, acquiredMs }: Hold): string =>
  `${name} (token ${token}, since ${time(acquiredMs)})`

const beginning = (hold: Hold): string => `${describe(hold)} began`
