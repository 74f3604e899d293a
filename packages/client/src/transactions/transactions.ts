// Starts the transactions of one client, and knows the caches whose keys they may use.
import type { CommitInterceptor } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { Duration } from '../api/duration.ts'
import { checkedTimeout, type OperationOptions } from '../api/options.ts'
import type { TransactionFunction } from '../api/transaction.ts'
import type { DeadlineScopes } from '../compound/deadline-scope.ts'
import { TransactionCall, type TransactionCallDeps } from './transaction-call.ts'
import { type KeySettings, TransactionKeys } from './transaction-keys.ts'
import { UpdateQueue } from '../compound/update-queue.ts'
import type { ClientRuntime } from '../runtime.ts'

export interface TransactionsDeps extends Pick<TransactionCallDeps, 'corrections'> {
  readonly runtime: ClientRuntime
  readonly scopes: DeadlineScopes
  readonly timeoutMs: number
}

export class Transactions {
  /** Null except in the test cache. */
  interceptor: CommitInterceptor | null = null
  /** The client's updates take their turns here too. */
  readonly queue: UpdateQueue
  readonly #deps: TransactionsDeps
  readonly #settings = new WeakMap<object, KeySettings>()

  constructor(deps: TransactionsDeps) {
    this.queue = new UpdateQueue(deps.runtime.timers)
    this.#deps = deps
  }

  register(cache: object, settings: KeySettings): void {
    this.#settings.set(cache, settings)
  }

  /** `home` is the cache or database whose method was called. @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
  run<Result>(
    home: object,
    fn: TransactionFunction<Result>,
    { timeout, signal, observer }: OperationOptions<Duration>,
  ): Promise<Result> {
    if (typeof fn !== 'function')
      throw argumentInvalid(
        `transaction takes a function, got ${typeof fn}`,
        'pass a list of changes to transact',
      )
    const { scopes, corrections, timeoutMs } = this.#deps
    const { interceptor, queue } = this
    const keys = new TransactionKeys(home, this.#settings)
    return scopes.run({ timeoutMs: checkedTimeout(timeout, timeoutMs), signal }, (scope) =>
      new TransactionCall(fn, { client: this, keys, scope, queue, corrections, observer, interceptor }).run(),
    )
  }
}
