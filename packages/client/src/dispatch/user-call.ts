// A user's operation in flight: a call, together with the promise that it settles.
import { asError } from '@quorate/runtime'
import {
  type AbortCheck,
  type AbortOption,
  type GroupId,
  IS_ABORTED,
  type Outcome,
  type QuorateError,
} from '@quorate/protocol'
import type { Duration } from '../api/duration.ts'
import { type DatabaseAccess, databaseIn } from '../api/in-database.ts'
import { namedError, nameInPlace, withNamedRejection } from '../api/named-error.ts'
import type { Key, OperationOptions } from '../api/options.ts'
import { Call } from '../calls/call.ts'
import { databaseFull, errorOf } from '../calls/failures.ts'
import type { Age, AppliedAnswer, Failure } from '../calls/outcome.ts'
import {
  isConditional,
  methodOf,
  type OperationBody,
  type ReadBody,
  singleKeyOf,
} from '../calls/operation-body.ts'
import type { Generation } from '../calls/pending-work.ts'
import type { ProgramCall } from '../calls/program-call.ts'
import type { Topology } from '../route/topology.ts'
import type { CachedValue } from '../values/cached-value.ts'
import { isLargeHead } from '../values/large-value.ts'
import { tooManyBytes } from '../api/transact.ts'

/** Notified when a call ends, before the call's promise settles. */
export interface CallOwner {
  applied(call: UserCall, answer: AppliedAnswer, group: GroupId, age: Age): void
  /** The call has found the head of a large value. The owner fetches the value, and then ends the call with `finish` or `failed`. */
  foundHead(call: UserCall, version: number, age: Age): void
  failed(call: UserCall, failure: Failure, outcome: Outcome): void
}

/**
 * Converts an answer to the user's result. If the mapper throws, the operation rejects with that error. All operations of a kind use the
 * same mapper. For a near cache hit, the mapper must get the value from `cached`, and must not expose the answer's own value. A mapper
 * that makes further requests gets the operation's options, and its deadline in monotonic ms unless the operation has only just begun.
 */
export type AnswerMapper<T> = (
  answer: AppliedAnswer,
  age: Age,
  cached?: CachedValue,
  options?: OperationOptions<Duration>,
  deadlineAt?: number,
) => T

export class UserCall extends Call {
  declare readonly op: OperationBody['op']
  slot = 0
  /** Size of the key and value that are kept in memory for the call. */
  bytes = 0
  /** Null until the call counts as pending work. */
  generation: Generation | null = null
  /** The program that is sent instead of a `set` of a large value, and that ends the call; null for other calls. */
  program: ProgramCall | null = null
  /** Whether the call is a read that fetches a large value after finding its head. */
  fetchesLarge = false
  readonly options: OperationOptions<Duration> & AbortOption
  readonly promise: Promise<unknown>
  /** Removes the listener from the user's signal; null if there is none. */
  stopListening: (() => void) | null = null
  /** The method and the key that the call's errors name. */
  readonly #method: string
  readonly #key: Key | undefined
  readonly #owner: CallOwner
  readonly #map: AnswerMapper<unknown>
  readonly #resolve: (value: unknown) => void
  readonly #reject: (error: Error) => void

  constructor(
    key: Key,
    body: OperationBody,
    now: number,
    timeoutMs: number,
    owner: CallOwner,
    options: OperationOptions<Duration>,
    map: AnswerMapper<unknown>,
  ) {
    super(body.op, now, timeoutMs)
    this.#method = methodOf(body)
    this.#key = singleKeyOf(body, key)
    this.options = options
    this.#owner = owner
    this.#map = map
    this.promise = new Promise<unknown>(capture)
    this.#resolve = captured.resolve
    this.#reject = captured.reject
  }

  override get abortCheck(): AbortCheck | undefined {
    return this.options[IS_ABORTED]
  }

  override get needsRoom(): boolean {
    return this.abortCheck === undefined
  }

  override get failsWhenFull(): boolean {
    return databaseIn(this.options) !== undefined
  }

  groupIn(topology: Topology): GroupId {
    return topology.groupOf(this.slot)
  }

  applied(answer: AppliedAnswer, group: GroupId, age: Age): void {
    const { result } = answer
    if (!this.fetchesLarge || result.type !== 'entry' || !isLargeHead(result.value))
      return this.finish(answer, group, age)
    this.stopListening?.()
    this.stopListening = null
    return this.#owner.foundHead(this, result.version, age)
  }

  finish(answer: AppliedAnswer, group: GroupId, age: Age): void {
    this.stopListening?.()
    this.#owner.applied(this, answer, group, age)
    try {
      const result = this.#map(answer, age, undefined, this.options, this.deadlineAt)
      this.#resolve(withNamedRejection(result, this.#method, this.#key))
    } catch (error) {
      this.#reject(namedError(asError(error), this.#method, this.#key))
    }
  }

  failed(failure: Failure, outcome: Outcome): void {
    this.stopListening?.()
    this.#owner.failed(this, failure, outcome)
    const reject = (error: Error): void => this.#reject(nameInPlace(error, this.#method, this.#key))
    if (failure.reason === 'read_too_large' && failure.code === 'VALUE_TOO_LARGE')
      return reject(tooManyBytes('more than one answer can hold'))
    reject(errorIn(databaseIn(this.options), failure, outcome))
  }
}

export function describeWrite(call: UserCall, body: Exclude<OperationBody, ReadBody>): void {
  call.isConditional = isConditional(body)
  if (body.op === 'transact') call.changes = body.changes.length
  call.pins = 'evict' in body && body.evict === false
  if ('before' in body) call.before = body.before
}

/** Returns the error of an operation, which names its database if that is full. */
export function errorIn(
  database: DatabaseAccess | undefined,
  failure: Failure,
  outcome: Outcome,
): QuorateError {
  const isFull = database !== undefined && failure.reason === 'protected_entries' && outcome === 'not-done'
  return isFull ? databaseFull(database.number) : errorOf(failure, outcome)
}

interface Captured {
  resolve: (value: unknown) => void
  reject: (error: Error) => void
}

/**
 * Receives the resolvers of the most recently created promise. A promise runs its executor synchronously, so all promises can use the
 * single executor `capture`.
 */
const captured: Captured = { resolve: () => undefined, reject: () => undefined }

function capture(resolve: (value: unknown) => void, reject: (error: Error) => void): void {
  captured.resolve = resolve
  captured.reject = reject
}
