// Runs a transaction's function until its changes are committed (docs/internals/transactions.md).
import { type CommitInterceptor, QuorateError } from '@quorate/protocol'
import type { Duration } from '../api/duration.ts'
import { callbackError, isClientError } from '../api/named-error.ts'
import type { OperationOptions } from '../api/options.ts'
import type { TransactionFunction } from '../api/transaction.ts'
import type { DeadlineScope } from '../compound/deadline-scope.ts'
import type { UpdateQueue, UpdateTicket } from '../compound/update-queue.ts'
import type { ReadCorrections } from '../observe/read-corrections.ts'
import { ConflictGuard } from '../compound/conflict-guard.ts'
import { ReadSet } from './read-set.ts'
import { type Commit, readKeys, readWithCollections, sendCommit } from './requests.ts'
import type { TransactionKeys } from './transaction-keys.ts'
import { TransactionRun } from './transaction-run.ts'

export interface TransactionCallDeps {
  /** Stands for the client, whose caches and keyspaces share it. */
  readonly client: object
  readonly keys: TransactionKeys
  readonly scope: DeadlineScope
  readonly queue: UpdateQueue
  readonly corrections: ReadCorrections
  readonly observer: OperationOptions['observer']
  readonly interceptor: CommitInterceptor | null
}

export class TransactionCall<Result> {
  readonly #fn: TransactionFunction<Result>
  readonly #deps: TransactionCallDeps
  readonly #reads: ReadSet = new ReadSet((keys, commands) =>
    commands === null
      ? readKeys(this.#reads.operations, keys, this.#options(), this.#deps.corrections)
      : readWithCollections(this.#reads.operations, keys, commands, this.#options()),
  )
  readonly #guard: ConflictGuard
  /** Null until the first conflict, so that transactions without one never wait. */
  #ticket: UpdateTicket | null = null
  #conflicts = 0

  constructor(fn: TransactionFunction<Result>, deps: TransactionCallDeps) {
    this.#fn = fn
    this.#deps = deps
    this.#guard = new ConflictGuard(deps.client, 'transaction')
  }

  async run(): Promise<Result> {
    try {
      return await this.#runUntilCommitted()
    } catch (error) {
      if (this.#conflicts === 0 || !isTimeout(error)) throw error
      const message = `${error.message}, after ${this.#conflicts} runs of the function had conflicted with other writes`
      throw new QuorateError('TIMEOUT', error.outcome, message, { hint: error.hint, cause: error })
    } finally {
      this.#ticket?.release()
      this.#guard.end()
    }
  }

  /** Only a commit whose condition has failed leads to another run. Any error ends the call, because the commit may have been applied. */
  async #runUntilCommitted(): Promise<Result> {
    const { keys } = this.#deps
    for (; ; this.#conflicts += 1) {
      const run = new TransactionRun(keys, this.#reads)
      const result = await this.#runFunction(run)
      if (this.#reads.isOutdated) {
        this.#reads.restart()
        continue
      }
      const commit = run.commit()
      if (commit === null || (!this.#mustWait(run) && (await this.#commit(commit)).applied))
        return result as Result
      this.#reads.forgetEntries()
      await this.#waitForTurn(run)
    }
  }

  /** What an outdated run returns or throws does not count. */
  async #runFunction(run: TransactionRun): Promise<Result | undefined> {
    const { scope } = this.#deps
    scope.check()
    const timer = this.#ticket?.releaseIfSlow()
    try {
      const result = await scope.race(this.#callFunction(run))
      run.check()
      const reads = run.completeReads()
      if (reads !== null) await reads
      return result
    } catch (error) {
      // A pending read ends at the same deadline, and its error names the cause, such as a missing leader.
      if (isTimeout(error)) await this.#reads.round
      if (!this.#reads.isOutdated) throw error
      scope.check()
      return undefined
    } finally {
      timer?.cancel()
      run.end()
    }
  }

  async #callFunction(run: TransactionRun): Promise<Result> {
    try {
      return await this.#guard.run(
        (name) => run.hasRead(name),
        () => this.#fn(run.tx),
      )
    } catch (error) {
      throw callbackError(error)
    } finally {
      run.end()
    }
  }

  /** Whether the commit would pass other transactions of this client that wait for the same keys, and make the first of them fail. */
  #mustWait(run: TransactionRun): boolean {
    const { queue } = this.#deps
    return this.#ticket === null && !queue.isEmpty && queue.isBusy(run.uses())
  }

  /** A transaction that has its turn tries again at once. A pause would also hold up those that wait for its other keys. */
  async #waitForTurn(run: TransactionRun): Promise<void> {
    const { queue, scope } = this.#deps
    const uses = run.uses()
    if (this.#ticket?.covers(uses) === true) return
    this.#ticket?.release()
    this.#ticket = await queue.take(uses, scope)
  }

  #commit(commit: Commit): ReturnType<CommitInterceptor> {
    const { client, interceptor } = this.#deps
    // The transaction may itself run in the function of another.
    for (const key of commit.writtenKeys) ConflictGuard.checkWrite(client, key)
    this.#guard.committing()
    const send = (): ReturnType<CommitInterceptor> =>
      sendCommit(this.#reads.operations, commit, this.#options())
    return interceptor === null ? send() : interceptor(send)
  }

  #options(): OperationOptions<Duration> {
    const { scope, observer } = this.#deps
    return observer === undefined ? scope.callOptions() : { ...scope.callOptions(), observer }
  }
}

const isTimeout = (error: unknown): error is QuorateError => isClientError(error) && error.code === 'TIMEOUT'
