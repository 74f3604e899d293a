// Starts the programs of the application's calls, as `UserOperations` starts its other operations.
import { conflictReply, ErrorReply, type Reply } from '@quorate/protocol'
import type { Duration } from '../api/duration.ts'
import { databaseIn } from '../api/in-database.ts'
import { checkedTimeout, type OperationOptions } from '../api/options.ts'
import { BundledCall } from '../calls/bundled-call.ts'
import type { Call } from '../calls/call.ts'
import { aborted } from '../calls/failures.ts'
import type { ProgramOperation } from '../calls/operation-body.ts'
import type { CallResult } from '../calls/outcome.ts'
import { errorOfReply } from '../collections/replies.ts'
import { commandChannel } from '../observe/channels.ts'
import { failedEvent } from '../observe/failed-event.ts'
import { traced } from '../observe/tracing.ts'
import { onAbort } from '../time/abort-listeners.ts'
import { CallBundler, type CallBundlerDeps } from './call-bundler.ts'
import type { Observers } from './observers.ts'
import type { ProgramStarter } from './program-sender.ts'
import { errorIn } from './user-call.ts'

type Options = OperationOptions<Duration>

export interface UserProgramsOwner extends ProgramStarter {
  runInternal(
    bytes: number,
    create: (now: number, ended: (result: CallResult) => void) => Call,
  ): Promise<CallResult>
}

export class UserPrograms {
  readonly #deps: CallBundlerDeps & { readonly timeoutMs: number }
  readonly #owner: UserProgramsOwner
  readonly #observers: Observers
  readonly #bundler: CallBundler

  constructor(
    deps: CallBundlerDeps & { readonly timeoutMs: number },
    owner: UserProgramsOwner,
    observers: Observers,
  ) {
    this.#deps = deps
    this.#owner = owner
    this.#observers = observers
    this.#bundler = new CallBundler(deps, owner)
  }

  close(): void {
    this.#bundler.close()
  }

  run(operation: ProgramOperation, options: Options): Promise<readonly Reply[]> {
    if (!commandChannel.hasSubscribers) return this.#run(operation, options)
    return traced(operation.keys[0], 'collection', options, (_key, own) => this.#run(operation, own))
  }

  async #run(operation: ProgramOperation, options: Options): Promise<readonly Reply[]> {
    const { calls } = this.#deps
    const { signal } = options
    const timeoutMs = checkedTimeout(options.timeout, this.#deps.timeoutMs)
    let call: BundledCall | undefined
    let stopListening: (() => void) | undefined
    const create = (now: number, ended: (result: CallResult) => void): Call => {
      const own = new BundledCall(operation, now, timeoutMs, this.#bundler, ended)
      calls.order.enterProgram(own, operation)
      if (!operation.isReadOnly) own.queue = own.place?.queue ?? null
      stopListening = signal && onAbort(signal, () => calls.fail(own, aborted(signal)))
      return (call = own)
    }
    const end: CallResult =
      signal?.aborted === true
        ? { failure: aborted(signal), outcome: 'not-done' }
        : await this.#owner.runInternal(operation.body.length, create)
    stopListening?.()
    if (this.#observers.has(options)) this.#notify(operation, options, end, call)
    if ('failure' in end) throw errorIn(databaseIn(options), end.failure, end.outcome)
    return call?.replies ?? []
  }

  #notify(
    { keys }: ProgramOperation,
    options: Options,
    end: CallResult,
    call: BundledCall | undefined,
  ): void {
    const attempts = call?.sent.attempts ?? 0
    const [op, key] = ['collection', new Uint8Array(keys[0])] as const
    if ('failure' in end)
      return this.#observers.notify(options, failedEvent(op, key, end.failure.code, end.outcome, attempts))
    const reply = call?.replies.find((one) => one instanceof ErrorReply)
    // The event describes the request, so it also shows the error of a read that a transaction has made ahead of its function.
    // A commit whose condition fails is `ok`, as it is without collections.
    if (reply !== undefined && reply.text !== conflictReply.text) {
      const { code, outcome } = errorOfReply(reply)
      return this.#observers.notify(options, failedEvent(op, key, code, outcome, attempts))
    }
    const { group, answer } = end
    const { position } = answer
    // The replies are views of these bytes, and an observer may change what it gets.
    const result =
      answer.result.type === 'program'
        ? { ...answer.result, reply: new Uint8Array(answer.result.reply) }
        : null
    return this.#observers.notify(options, {
      op,
      key,
      outcome: 'ok',
      code: null,
      group,
      position,
      result,
      attempts,
    })
  }
}
