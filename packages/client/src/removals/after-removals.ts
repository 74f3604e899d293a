// Makes a client obey its failed removals: each operation on such a key comes after a repeat (docs/internals/tags.md, "Failed removals").
//
// Only the shard knows whether the repeat removes the key's entry. A read therefore waits for that answer instead of guessing a miss, which
// would hide a counter or a session. While no removal is pending, an operation pays for one comparison.
import { startsWith } from '@quorate/protocol'
import type { Duration } from '../api/duration.ts'
import { isRepeat } from '../api/is-repeat.ts'
import { keyBytes } from '../api/key.ts'
import { withNamedRejection } from '../api/named-error.ts'
import { checkedTimeout, type Key, type OperationOptions } from '../api/options.ts'
import {
  methodOf,
  type OperationBody,
  type ProgramOperation,
  type ReadBody,
} from '../calls/operation-body.ts'
import type { DeadlineScope, DeadlineScopes } from '../compound/deadline-scope.ts'
import type { AnswerMapper } from '../dispatch/user-call.ts'
import type { KeyOperations } from '../dispatch/user-operations.ts'
import type { KeyQueues } from '../calls/key-queues.ts'
import { unreadError } from './removal-errors.ts'
import type { PendingRemoval, RemovalRetries } from './removal-retries.ts'

type Options = OperationOptions<Duration>

export interface AfterRemovalsDeps {
  readonly operations: KeyOperations
  readonly removals: RemovalRetries
  readonly order: KeyQueues
  readonly scopes: DeadlineScopes
  readonly timeoutMs: number
}

export class AfterRemovals implements KeyOperations {
  readonly #operations: KeyOperations
  readonly #removals: RemovalRetries
  readonly #order: KeyQueues
  readonly #scopes: DeadlineScopes
  readonly #timeoutMs: number

  constructor({ operations, removals, order, scopes, timeoutMs }: AfterRemovalsDeps) {
    this.#operations = operations
    this.#removals = removals
    this.#order = order
    this.#scopes = scopes
    this.#timeoutMs = timeoutMs
  }

  run<T>(key: Key, body: OperationBody, options: Options, map: AnswerMapper<T>): Promise<T> {
    if (this.#removals.isIdle) return this.#operations.run(key, body, options, map)
    return this.#runAfter('run', key, body, options, map)
  }

  runCleanup<T>(key: Key, body: OperationBody, options: Options, map: AnswerMapper<T>): Promise<T> {
    if (this.#removals.isIdle) return this.#operations.runCleanup(key, body, options, map)
    return this.#runAfter('runCleanup', key, body, options, map)
  }

  runProgram(operation: ProgramOperation, options: Options): ReturnType<KeyOperations['runProgram']> {
    if (this.#removals.isIdle) return this.#operations.runProgram(operation, options)
    const { keys, checkedKeys = [], isReadOnly } = operation
    if (isReadOnly)
      return this.#readAllAfter(keys, options, (rest) => this.#operations.runProgram(operation, rest))
    for (const key of [...keys, ...checkedKeys]) this.#removals.sendAhead(key)
    return this.#operations.runProgram(operation, options)
  }

  fromNearCache<T>(key: Key, body: ReadBody, options: Options, map: AnswerMapper<T>): Promise<T> | null {
    if (!this.#removals.isIdle && this.#removals.find(key) !== undefined) return null
    return this.#operations.fromNearCache(key, body, options, map)
  }

  page(...[request, options]: Parameters<KeyOperations['page']>): ReturnType<KeyOperations['page']> {
    const pending = this.#removals.all.filter(({ key }) => startsWith(keyBytes(key), request.prefix))
    if (pending.length === 0) return this.#operations.page(request, options)
    return this.#readAfter(pending, options, (rest) => this.#operations.page(request, rest))
  }

  /** A list of keys shows no value, and serves only to delete or count them. */
  keyPage(...page: Parameters<KeyOperations['keyPage']>): ReturnType<KeyOperations['keyPage']> {
    return this.#operations.keyPage(...page)
  }

  #runAfter<T>(
    method: 'run' | 'runCleanup',
    key: Key,
    body: OperationBody,
    options: Options,
    map: AnswerMapper<T>,
  ): Promise<T> {
    if (body.op === 'get' && body.snapshot !== undefined)
      return this.#readAllAfter(body.snapshot.keys, options, (rest) =>
        this.#operations[method](key, body, rest, map),
      )
    const removal = isRepeat(options) ? undefined : this.#removals.find(key)
    if (removal !== undefined && body.op === 'get') {
      // The removal has a copy of the key, and the caller may modify its own array meanwhile.
      const read = (rest: Options): Promise<T> => this.#operations[method](removal.key, body, rest, map)
      return withNamedRejection(this.#readAfter([removal], options, read), methodOf(body), removal.key)
    }
    if (removal !== undefined && isOverwrite(body)) {
      const write = this.#operations[method](key, body, options, map)
      this.#removals.overwrite(removal, write)
      return write
    }
    if (body.op === 'transact') for (const change of body.changes) this.#removals.sendAhead(change.key)
    else if (removal !== undefined) this.#removals.sendAhead(key)
    return this.#operations[method](key, body, options, map)
  }

  #readAllAfter<T>(
    keys: readonly Uint8Array[],
    options: Options,
    read: (rest: Options) => Promise<T>,
  ): Promise<T> {
    const pending = keys.flatMap((one) => this.#removals.find(one) ?? [])
    return pending.length === 0 ? read(options) : this.#readAfter(pending, options, read)
  }

  /** Calls `read` with the rest of the timeout, once the removals have arrived. */
  #readAfter<T>(
    pending: PendingRemoval[],
    options: Options,
    read: (rest: Options) => Promise<T>,
  ): Promise<T> {
    const limits = { timeoutMs: checkedTimeout(options.timeout, this.#timeoutMs), signal: options.signal }
    // A read that left its reserved place would wait behind it, and so for itself.
    const inPlace = this.#order.current()
    return this.#scopes.run(limits, async (scope) => {
      await Promise.all(pending.map((removal) => this.#arrived(removal, scope, inPlace !== null)))
      const start = (): Promise<T> => read({ ...options, ...scope.callOptions(limits.timeoutMs) })
      return inPlace === null ? start() : inPlace(start)
    })
  }

  async #arrived(removal: PendingRemoval, scope: DeadlineScope, isInPlace: boolean): Promise<void> {
    const isPending = (): boolean => this.#removals.find(removal.key) === removal
    // Later writes wait for a reserved place, so a repeat in that place must not wait for them.
    if (!isInPlace)
      while (isPending() && removal.overwrites.size > 0) await scope.race(Promise.all(removal.overwrites))
    const error = isPending() ? await this.#removals.repeat(removal, scope.callOptions()) : null
    if (error !== null) throw unreadError(error)
  }
}

/** Whether the write leaves nothing of the old entry, whatever that is. A sequence of commands may read the entry first. */
const isOverwrite = (body: OperationBody): boolean =>
  (body.op === 'set' || body.op === 'del') && body.condition.type === 'always' && !('before' in body)
