// Counter operations. They depend on neither the codec nor the value type, so a cache and its keyspaces share one implementation.
import { type CommandBody, QuorateError, type Result, type Value } from '@quorate/protocol'
import { argumentInvalid } from './argument-invalid.ts'
import type { Duration } from './duration.ts'
import { checkOptions } from './option-rules.ts'
import type { IncrOptions, Key, OperationOptions } from './options.ts'
import type { CommandSequence } from './command-sequence.ts'
import {
  awayResultOf,
  checkedWhenAway,
  limitCommand,
  type LimitOptions,
  type LimitResult,
  limitResultOf,
} from './limit.ts'
import { ttlOf } from './ttl.ts'
import { isUnavailable } from './unavailable.ts'

/** The operations on counters, which a cache and a keyspace both have. */
export interface Counting {
  /**
   * Adds `by` (default 1) to an integer and resolves with the sum. A missing key counts as 0. `ttl` applies only if this call creates the
   * counter. Rejects with `NOT_A_NUMBER` if the value is not an integer, and with `OVERFLOW` if
   * the sum is not a safe integer; both are `not-done`.
   */
  incr(key: Key, by?: number, options?: IncrOptions<Duration>): Promise<number>
  /**
   * Counts a call against a sliding-window rate limit. All processes together are allowed at most `max` within any `window` of the
   * cluster's clock. A call over the limit resolves with `allowed: false`, and is not counted. Rejects with `VALUE_INVALID` if the key
   * holds another kind of value.
   */
  limit(key: Key, options: LimitOptions): Promise<LimitResult>
}

export interface CommandRunner {
  /** Sends a command, and resolves with the result of calling `map` on the answer. */
  run<T>(
    key: Key,
    body: CommandBody | CommandSequence,
    options: OperationOptions<Duration>,
    map: (answer: { readonly result: Result }) => T,
  ): Promise<T>
}

/** Runs a call of the application, and turns an exception of `start` into a rejection. */
export type CallRunner = <T>(method: keyof Counting, key: Key, start: () => Promise<T>) => Promise<T>

/** Shared default, so that a call without options allocates nothing. */
const none = {} as const

export abstract class CountingCache implements Counting {
  readonly #runner: CommandRunner
  readonly #call: CallRunner

  constructor(runner: CommandRunner, call: CallRunner) {
    this.#runner = runner
    this.#call = call
  }

  incr(key: Key, by = 1, options: IncrOptions<Duration> = none): Promise<number> {
    return this.#call('incr', key, () => increment(this.#runner, key, by, options))
  }

  limit(key: Key, options: LimitOptions): Promise<LimitResult> {
    return this.#call('limit', key, () => limitRate(this.#runner, key, options))
  }
}

function limitRate(runner: CommandRunner, key: Key, options: LimitOptions): Promise<LimitResult> {
  checkOptions(options, 'limit')
  const command = limitCommand(options)
  const whenAway = checkedWhenAway(options.whenAway)
  const result = runner.run(key, command, options, limitResultOf)
  if (whenAway === 'fail') return result
  return result.catch((error: unknown) => {
    if (isUnavailable(error)) return awayResultOf(command, whenAway)
    throw error
  })
}

/** The command that creates a missing counter, so that the counter can be given a ttl. */
const zero = {
  op: 'set',
  value: { type: 'integer', integer: 0 },
  condition: { type: 'ifAbsent' },
  entryClass: 'kept',
} as const

function increment(
  runner: CommandRunner,
  key: Key,
  by: number,
  options: IncrOptions<Duration>,
): Promise<number> {
  const count = { op: 'incr', by: checkedIncrement(by) } as const
  checkOptions(options, 'incr')
  const ttl = ttlOf(options)
  const body = ttl === 0 ? count : { ...count, before: { commands: [{ ...zero, ttl }], answers: [] } }
  return runner.run(key, body, options, ({ result }) => {
    if (result.type === 'counted') return result.integer
    throw result.type === 'overflow' ? overflow(by) : notANumber()
  })
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedIncrement(by: number): number {
  // `+ 0` turns -0 into 0, because the wire format cannot represent -0.
  if (Number.isSafeInteger(by)) return by + 0
  throw argumentInvalid(`the increment must be a safe integer, got ${String(by)}`)
}

/** Counts as a shard does. @throws QuorateError `NOT_A_NUMBER`, `OVERFLOW`; `not-done`. */
export function sumOf(value: Value | null, by: number): number {
  if (value?.type === 'bytes') throw notANumber()
  const sum = (value?.integer ?? 0) + by
  if (Number.isSafeInteger(sum)) return sum
  throw overflow(by)
}

function notANumber(): QuorateError {
  return new QuorateError('NOT_A_NUMBER', 'not-done', 'the value is not an integer', {
    hint: 'incr works only on keys that hold a safe integer or do not exist',
  })
}

function overflow(by: number): QuorateError {
  return new QuorateError('OVERFLOW', 'not-done', `adding ${by} would overflow the safe integer range`)
}
