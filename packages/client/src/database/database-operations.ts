// Starts the operations of one database. All its calls end here, so this is the one place that pins their writes and waits for the gate.
import type { Duration } from '../api/duration.ts'
import { IN_DATABASE, type InDatabaseOption } from '../api/in-database.ts'
import { keyBytes } from '../api/key.ts'
import { withNamedRejection } from '../api/named-error.ts'
import type { Key, OperationOptions } from '../api/options.ts'
import { withOwnValue } from '../api/set-body.ts'
import { methodOf, type OperationBody, type ReadBody, singleKeyOf } from '../calls/operation-body.ts'
import type { AnswerMapper } from '../dispatch/user-call.ts'
import type { KeyOperations } from '../dispatch/user-operations.ts'
import type { RemovalRetries } from '../removals/removal-retries.ts'
import type { DatabaseGate } from './database-gate.ts'
import { pinnedBody } from './pin.ts'

type Options = OperationOptions<Duration>

export class DatabaseOperations implements KeyOperations {
  readonly #operations: KeyOperations
  readonly #gate: DatabaseGate
  readonly #removals: RemovalRetries

  constructor(operations: KeyOperations, gate: DatabaseGate, removals: RemovalRetries) {
    this.#removals = removals
    this.#operations = operations
    this.#gate = gate
  }

  run<T>(key: Key, body: OperationBody, options: Options, map: AnswerMapper<T>): Promise<T> {
    if (!this.#gate.isOpen) return this.#runLater(key, body, options, map)
    return this.#operations.run(key, pinnedBody(body), this.#marked(options), map)
  }

  runCleanup<T>(key: Key, body: OperationBody, options: Options, map: AnswerMapper<T>): Promise<T> {
    if (!this.#gate.isOpen) return this.#runLater(key, body, options, map)
    return this.#operations.runCleanup(key, pinnedBody(body), this.#marked(options), map)
  }

  fromNearCache<T>(key: Key, body: ReadBody, options: Options, map: AnswerMapper<T>): Promise<T> | null {
    if (body.how === null || !this.#gate.isOpen) return null
    return this.#operations.fromNearCache(key, body, this.#marked(options), map)
  }

  page(...[request, options]: Parameters<KeyOperations['page']>): ReturnType<KeyOperations['page']> {
    if (!this.#gate.isOpen) return this.#gate.pass(options, (rest) => this.page(request, rest))
    return this.#operations.page(request, this.#marked(options))
  }

  keyPage(
    ...[request, timeout, signal]: Parameters<KeyOperations['keyPage']>
  ): ReturnType<KeyOperations['keyPage']> {
    if (!this.#gate.isOpen)
      return this.#gate.pass({ timeout, signal }, (rest) => this.keyPage(request, rest.timeout, signal))
    return this.#operations.keyPage(request, timeout, signal)
  }

  #marked(options: Options): Options & InDatabaseOption {
    // The symbol comes first. After the spread, V8 takes as long to add it as a near cache takes for a hit.
    return { [IN_DATABASE]: this.#gate, ...options }
  }

  /** Copies the key and the value, because the operation starts later. */
  #runLater<T>(given: Key, body: OperationBody, options: Options, map: AnswerMapper<T>): Promise<T> {
    const bytes = keyBytes(given)
    const key = typeof given === 'string' ? given : bytes
    const copy = body.op === 'set' ? withOwnValue(body) : body
    const written =
      body.op === 'get' ? [] : body.op === 'transact' ? body.changes.map((one) => one.key) : [bytes]
    for (const one of written) this.#removals.sendAhead(one)
    const result = this.#gate.passWrites(written, options, (rest) => this.run(key, copy, rest, map))
    return withNamedRejection(result, methodOf(body), singleKeyOf(body, key))
  }
}
