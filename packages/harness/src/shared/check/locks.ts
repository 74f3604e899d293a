/**
 * Checks the history of locks. All clients of a run share one process, so the history has the true order of their events regardless of
 * their clocks. The rule: once a lock is known to be free or to have a new holder, the former holder's signal must read as aborted.
 */
import type { Violation } from './violation.ts'

/** A *hold* lasts from when a program acquires a lock until the program releases it. Each hold has a name that is unique in the run. */
export type LockEvent = { readonly lock: string; readonly atMs: number } & LockEventData

export type LockEventData =
  | { readonly type: 'began'; readonly hold: string; readonly token: number }
  /** The hold's `signal.aborted` was read, either by its program or by the harness right after another hold began. */
  | { readonly type: 'checked'; readonly hold: string; readonly isAborted: boolean }
  /** The signal has not fired its abort event, although its program was not paused. Only recorded right after another hold began. */
  | { readonly type: 'abort-missed'; readonly hold: string }
  /** The program has started to release the lock. */
  | { readonly type: 'left'; readonly hold: string }
  /**
   * A read or a failed check returned this version of the lock's entry (0 if absent). `since` is the history's length at the time of the
   * call.
   */
  | { readonly type: 'saw'; readonly version: number; readonly since: number }
  /** A transaction that was guarded by the fencing token `token` committed at `version` in the lock's slot. */
  | { readonly type: 'stored'; readonly token: number; readonly version: number }
  /** A write reached an external resource that rejects fencing tokens below the highest that it has seen. */
  | { readonly type: 'offered'; readonly hold: string; readonly isAccepted: boolean }

interface Hold {
  readonly name: string
  readonly token: number
  /** The index of the hold's `began` event in the history. */
  readonly eventIndex: number
  readonly acquiredMs: number
  isAborted: boolean
  /** Describes the first evidence that this hold has lost the lock, or null if there is none yet. */
  lossEvidence: string | null
}

/** The maximum number of violations reported per lock, because the same violation tends to repeat. */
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

/** Checks the events of one lock. */
class LockChecker {
  readonly #problems = new Set<string>()
  /** The holds that have not been released yet, by name. */
  readonly #open = new Map<string, Hold>()
  readonly #byToken = new Map<number, Hold>()
  readonly #stored: { readonly token: number; readonly version: number }[] = []
  /** The hold with the highest token. */
  #newest: Hold | null = null
  /** The hold whose write the external resource accepted most recently. */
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

  /** Returns one message for each violation. */
  end(): string[] {
    // Versions order the writes within a slot, and a fencing token is the version at which the lock was acquired, so the two are
    // comparable.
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
