// Lets the model describe a call as plain code, although the search (search.ts) advances it one step at a time.
//
// To advance a call, its code runs again from the start. The steps and choices that it has already made return their logged results, one
// new step runs, and the step after that throws to stop the code.
import type { CallEvent, RecordedCall, Span, Version } from './program.ts'

/** Matches every value in an expected result. */
export const ANY = '<any>'

/** How far a call has come. */
export interface Progress {
  /** The results of its steps, and its choices between them. */
  readonly log: readonly unknown[]
  /** The keys on which it has made a step. */
  readonly passed: readonly string[]
  /** The next step's keys and window. Null once the call has ended. */
  readonly next: (Span & { readonly keys: readonly string[] }) | null
}

interface Advance {
  readonly call: RecordedCall
  readonly mayBeAborted: boolean
  /** Belongs to the model (state.ts). */
  readonly state: object
  /** The real number of each version that the program has seen. */
  readonly numbers: Record<Version, number>
  /** The answers to `either`. Further answers are false, and are appended. */
  readonly choices: boolean[]
  /** Hears of each result that differs from the recorded one. */
  readonly mismatch: (expected: Omit<CallEvent, 'at'>) => void
}

const SUSPENDED = Symbol('suspended')
const ABORTED = Symbol('aborted')
const IMPOSSIBLE = Symbol('impossible')

class Refusal {
  readonly code: string

  constructor(code: string) {
    this.code = code
  }
}

interface Current extends Advance {
  readonly log: unknown[]
  passed: readonly string[]
  next: Progress['next']
  /** The number of results in `log`, of choices and of events that the code has used so far. */
  used: { log: number; choices: number; events: number }
  mayStep: boolean
  isInStep: boolean
}

/** The call whose code is running. The code is synchronous, so there is only one. */
let current: Current

/** Makes the call's next step, or without `progress` runs up to its first. Returns null if that contradicts the record. */
export function advance(code: () => unknown, progress: Progress | null, given: Advance): Progress | null {
  const [log, passed] = [[...(progress?.log ?? [])], progress?.passed ?? []]
  const used = { log: 0, choices: 0, events: 0 }
  current = { ...given, log, passed, used, next: null, mayStep: progress !== null, isInStep: false }
  try {
    finish(code)
  } catch (signal) {
    if (signal === IMPOSSIBLE) return null
    if (signal !== SUSPENDED && signal !== ABORTED) throw signal
  }
  return { log, passed: current.passed, next: current.next }
}

function finish(code: () => unknown): void {
  const { call, used } = current
  try {
    const result = code()
    if (!call.events.slice(0, used.events).some(isResult)) emit('resolved', result)
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    emit('rejected', error.code)
  }
  if (used.events === call.events.length) return
  current.mismatch({ name: 'resolved', value: '(and nothing more)' })
  throw IMPOSSIBLE
}

/** Runs `act` atomically. The step waits for the client's earlier calls on the `keys`, as `comesAfter` says. */
export function step<T>(keys: readonly string[], act: () => T): T {
  const { log, used, call } = current
  const isOwed = call.events.slice(used.events).some((event) => isResult(event) && !isClosed(event))
  if (current.mayBeAborted && !isOwed && !isLock(call) && either()) throw ABORTED
  if (used.log < log.length) return log[used.log++] as T
  if (!current.mayStep) {
    current.next = { keys, ...currentWindow() }
    throw SUSPENDED
  }
  current.mayStep = false
  current.isInStep = true
  current.passed = [...current.passed, ...keys]
  const result = act()
  current.isInStep = false
  used.log = log.push(result)
  return result
}

/** Handles each key in a step of its own, in any order, and returns the results by key. */
export function eachKey(keys: readonly string[], act: (key: string) => unknown): Record<string, unknown> {
  const next = keys.find((_, index) => index === keys.length - 1 || !either())
  if (next === undefined) return {}
  const others = keys.filter((key) => key !== next)
  return { [next]: step([next], () => act(next)), ...eachKey(others, act) }
}

export const currentStep = (): Pick<Advance, 'call' | 'state'> => current

export function either(): boolean {
  const { log, used, choices, isInStep } = current
  if (!isInStep && used.log < log.length) return log[used.log++] as boolean
  const choice = (choices[used.choices++] ??= false)
  if (!isInStep) used.log = log.push(choice)
  return choice
}

export function wait(): never {
  current.mismatch({ name: 'resolved', value: '(later)' })
  throw IMPOSSIBLE
}

/** Rejects the call. */
export function refuse(code: string): never {
  throw new Refusal(code)
}

/** Demands that the program saw this next of the call, and returns its position. */
export function emit(name: CallEvent['name'], value?: unknown): number {
  const seen = nextEvent()
  if (current.mayBeAborted && seen !== undefined && isClosed(seen) && !isLock(current.call)) throw ABORTED
  current.used.events += 1
  if (seen?.name === name && matches(value, seen.value)) return seen.at
  current.mismatch({ name, value })
  throw IMPOSSIBLE
}

const nextEvent = (): CallEvent | undefined => current.call.events[current.used.events]

export function currentWindow(): Span {
  const { call, used } = current
  const next = nextEvent()
  // A write that was aborted may still arrive.
  const isOpen = current.mayBeAborted && (next === undefined || isClosed(next))
  return {
    from: call.events[used.events - 1]?.at ?? call.from,
    to: isOpen ? Infinity : (next?.at ?? call.quietAt),
  }
}

const isResult = ({ name }: CallEvent): boolean => name === 'resolved' || name === 'rejected'
/** The model itself says what `close` does to a lock. */
const isLock = ({ method }: RecordedCall): boolean => method === 'lock' || method === 'lead'
const isClosed = ({ name, value }: CallEvent): boolean =>
  name === 'rejected' && String(value).startsWith('CLOSED')

export const numberOf = (version: Version): number | undefined => current.numbers[version]

/** A missing field equals undefined. */
function matches(expected: unknown, seen: unknown): boolean {
  if (expected === ANY || expected === seen) return true
  if (typeof expected === 'string' && typeof seen === 'number')
    return expected.includes('#') && bind(expected as Version, seen)
  if (typeof expected !== 'object' || typeof seen !== 'object' || expected === null || seen === null)
    return false
  const [left, right] = [expected, seen] as [Record<string, unknown>, Record<string, unknown>]
  return Object.keys({ ...left, ...right }).every((name) => matches(left[name], right[name]))
}

/** Notes the real number of a version. Returns false unless the key's versions then still grow with each write. */
function bind(version: Version, number: number): boolean {
  const [key, index] = version.split('#')
  const agrees = ([other, otherNumber]: [string, number]): boolean => {
    const [otherKey, otherIndex] = other.split('#')
    return (
      otherKey !== key || Math.sign(Number(index) - Number(otherIndex)) === Math.sign(number - otherNumber)
    )
  }
  if (number <= 0 || !Object.entries(current.numbers).every(agrees)) return false
  current.numbers[version] = number
  return true
}
