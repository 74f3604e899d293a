// Starts the operations of one database. All its calls end here, so this is the one place that pins their writes.
import type { Duration } from '../api/duration.ts'
import { type DatabaseAccess, IN_DATABASE, type InDatabaseOption } from '../api/in-database.ts'
import type { Key, OperationOptions } from '../api/options.ts'
import type { OperationBody, ProgramOperation, ReadBody } from '../calls/operation-body.ts'
import type { AnswerMapper } from '../dispatch/user-call.ts'
import type { KeyOperations } from '../dispatch/user-operations.ts'
import { pinnedBody } from './pin.ts'

type Options = OperationOptions<Duration>

export class DatabaseOperations implements KeyOperations {
  readonly #operations: KeyOperations
  readonly #database: DatabaseAccess

  constructor(operations: KeyOperations, database: DatabaseAccess) {
    this.#operations = operations
    this.#database = database
  }

  run<T>(key: Key, body: OperationBody, options: Options, map: AnswerMapper<T>): Promise<T> {
    return this.#operations.run(key, pinnedBody(body), this.#marked(options), map)
  }

  runCleanup<T>(key: Key, body: OperationBody, options: Options, map: AnswerMapper<T>): Promise<T> {
    return this.#operations.runCleanup(key, pinnedBody(body), this.#marked(options), map)
  }

  /** A leader pins whatever a program writes in a database. */
  runProgram(operation: ProgramOperation, options: Options): ReturnType<KeyOperations['runProgram']> {
    return this.#operations.runProgram(operation, this.#marked(options))
  }

  fromNearCache<T>(key: Key, body: ReadBody, options: Options, map: AnswerMapper<T>): Promise<T> | null {
    if (body.how === null) return null
    return this.#operations.fromNearCache(key, body, this.#marked(options), map)
  }

  page(...[request, options]: Parameters<KeyOperations['page']>): ReturnType<KeyOperations['page']> {
    return this.#operations.page(request, this.#marked(options))
  }

  keyPage(
    ...[request, timeout, signal]: Parameters<KeyOperations['keyPage']>
  ): ReturnType<KeyOperations['keyPage']> {
    return this.#operations.keyPage(request, timeout, signal)
  }

  #marked(options: Options): Options & InDatabaseOption {
    // The symbol comes first. After the spread, V8 takes as long to add it as a near cache takes for a hit.
    return { [IN_DATABASE]: this.#database, ...options }
  }
}
