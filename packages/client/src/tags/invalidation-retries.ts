// Implements `retryInvalidations`: keeps a client's failed invalidations, and repeats them until the cluster confirms them
// (docs/internals/tags.md, "Failed invalidations").
//
// Retries pause for up to 250 ms. The client keeps hard and soft invalidations and `invalidateAll`, also if the application aborted the
// call. It does not keep a call that fails with `ARGUMENT_INVALID` or `NOT_ALLOWED`, or that begins after `close`.
//
// The queues belong to the client and are found by the scope's name, so keyspaces without the option also treat the queued tags as
// invalidated. A retry sends 300 tags at a time, so a long queue shrinks even if requests often fail.
import { QuorateError } from '@quorate/protocol'
import { messageOf } from '@quorate/runtime'
import type { Duration } from '../api/duration.ts'
import type { OperationOptions, RetryInvalidations } from '../api/options.ts'
import type { PendingWork } from '../calls/pending-work.ts'
import type { DeadlineScope, DeadlineScopes } from '../compound/deadline-scope.ts'
import { RetryLoop } from '../compound/retry-loop.ts'
import { LOST_TAGS_SHOWN, PENDING_TAGS_MAX } from '../limits.ts'
import type { Events } from '../observe/events.ts'
import type { ClientRuntime } from '../runtime.ts'
import { familyOf } from './families.ts'
import {
  EVERY_TAG,
  type TagInvalidation,
  type InvalidationKind,
  PendingInvalidations,
} from './pending-invalidations.ts'

export interface InvalidationRetriesDeps {
  readonly runtime: Pick<ClientRuntime, 'timers' | 'random'>
  readonly scopes: DeadlineScopes
  readonly work: PendingWork
  readonly events: Events
  /** The timeout of each retry, in ms. */
  readonly timeoutMs: number
}

/** The part of `TagScope` that sends invalidations. */
export interface InvalidationSender {
  readonly name: string
  invalidate(
    tags: readonly string[],
    isSoft: boolean,
    options: OperationOptions<Duration>,
    deadline: DeadlineScope,
  ): Promise<void>
  invalidateAll(options: OperationOptions<Duration>): Promise<void>
}

/** Invariant: while the client is open and tags are waiting, `loop` is active. */
interface Queue {
  readonly scope: InvalidationSender
  readonly overflowTag: string
  readonly pending: PendingInvalidations
  readonly loop: RetryLoop
  hasReportedRefusal: boolean
}

export class InvalidationRetries {
  /** Called when the last pending invalidation has ended. */
  onIdle: (() => void) | null = null
  readonly #deps: InvalidationRetriesDeps
  /**
   * The queues that are not empty, by the name of their scope. A scope has one for each `overflowTag`, because the overflow tag of one
   * keyspace does not end the entries of another.
   */
  readonly #queues = new Map<string, Queue[]>()
  #isClosed = false

  constructor(deps: InvalidationRetriesDeps) {
    this.#deps = deps
  }

  get isIdle(): boolean {
    return this.#queues.size === 0
  }

  get loops(): RetryLoop[] {
    return [...this.#queues.values()].flat().map(({ loop }) => loop)
  }

  /** Returns the strongest kind of invalidation that is pending for the tag, or null. */
  pendingKind(scope: string, tag: string): InvalidationKind | null {
    const queues = this.#queues.get(scope)
    if (queues === undefined) return null
    if (queues.some(({ pending }) => pending.has(tag, 'hard'))) return 'hard'
    return queues.some(({ pending }) => pending.has(tag, 'soft')) ? 'soft' : null
  }

  /** Whether an invalidation of any kind is pending for a tag of the family. */
  isFamilyPending(scope: string, family: string): boolean {
    const isMember = (tag: string): boolean => tag === EVERY_TAG || familyOf(tag) === family
    return this.#queues.get(scope)?.some(({ pending }) => pending.tags.some(isMember)) === true
  }

  /** Whether a retry may invalidate the tag on behalf of an earlier call: it is pending, or could replace the tags that have failed. */
  mayInvalidate(scope: string, tag: string): boolean {
    const couldReplace = ({ overflowTag, loop }: Queue): boolean => overflowTag === tag && loop.isActive
    return this.pendingKind(scope, tag) !== null || this.#queues.get(scope)?.some(couldReplace) === true
  }

  /** Runs the first attempt of an invalidation and settles as it does. With the option, the invalidation is pending from now on. */
  run(
    scope: InvalidationSender,
    option: RetryInvalidations,
    invalidation: TagInvalidation,
    send: () => Promise<void>,
  ): Promise<void> {
    const { work } = this.#deps
    if (option === false || this.#isClosed || invalidation.tags.length === 0) return work.track(send())
    const queue = this.#queueOf(scope, option === true ? EVERY_TAG : option.overflowTag)
    return work.track(this.#attempt(queue, invalidation, send, isRetriable)).catch((error: unknown) => {
      throw isRetriable(error) && !this.#isClosed ? keptError(error) : error
    })
  }

  /** Stops all retries, and reports the invalidations that are still pending. Call it after the client's last operation has ended. */
  close(): void {
    this.#isClosed = true
    const queues = [...this.#queues.values()].flat()
    this.#queues.clear()
    for (const { scope, pending, loop } of queues) {
      loop.close()
      this.#deps.events.emitOrWarn(lostError(scope.name, pending.tags), 'QUORATE_INVALIDATION_LOST')
    }
  }

  #queueOf(scope: InvalidationSender, overflowTag: string): Queue {
    const queues = this.#queues.get(scope.name) ?? []
    const known = queues.find((queue) => queue.overflowTag === overflowTag)
    if (known !== undefined) return known
    const pending = new PendingInvalidations(overflowTag)
    const work = { send: () => this.#retry(queue), isWaiting: () => pending.isWaiting }
    const loop = new RetryLoop(this.#deps.runtime, work)
    const queue: Queue = { scope, overflowTag, pending, loop, hasReportedRefusal: false }
    this.#queues.set(scope.name, [...queues, queue])
    return queue
  }

  async #attempt(
    queue: Queue,
    invalidation: TagInvalidation,
    send: () => Promise<void>,
    isKept: (error: unknown) => boolean,
  ): Promise<void> {
    queue.pending.begin(invalidation)
    try {
      await send()
    } catch (error) {
      if (isKept(error) && !this.#isClosed) this.#keep(queue, invalidation)
      throw error
    } finally {
      queue.pending.end(invalidation)
      if (queue.pending.isEmpty) this.#remove(queue)
    }
  }

  #keep(queue: Queue, invalidation: TagInvalidation): void {
    const { scope, pending } = queue
    const wasEveryTagPending = pending.has(EVERY_TAG, 'hard')
    pending.keep(invalidation)
    queue.loop.schedule()
    if (!wasEveryTagPending && pending.has(EVERY_TAG, 'hard'))
      this.#deps.events.emitOrWarn(overflowError(scope.name), 'QUORATE_INVALIDATION_OVERFLOW')
  }

  #remove(queue: Queue): void {
    const { name } = queue.scope
    const others = this.#queues.get(name)?.filter((other) => other !== queue) ?? []
    if (others.length > 0) this.#queues.set(name, others)
    else this.#queues.delete(name)
    if (this.isIdle) this.onIdle?.()
  }

  /** Sends the waiting tags until none is left or a request fails. Never rejects. */
  async #retry(queue: Queue): Promise<void> {
    try {
      for (;;) {
        const next = queue.pending.takeNext()
        if (next === null) break
        // Keep the tags after any error, because no caller is left who could repeat them.
        await this.#attempt(
          queue,
          next,
          () => this.#send(queue.scope, next),
          () => true,
        )
      }
    } catch (error) {
      if (isRetriable(error) || queue.hasReportedRefusal) return
      queue.hasReportedRefusal = true
      this.#deps.events.emitOrWarn(refusedError(queue.scope.name, error), 'QUORATE_INVALIDATION_REFUSED')
    }
  }

  #send(scope: InvalidationSender, { tags, kind }: TagInvalidation): Promise<void> {
    if (tags[0] === EVERY_TAG) return scope.invalidateAll({})
    const { scopes, timeoutMs } = this.#deps
    return scopes.run({ timeoutMs, signal: undefined }, (deadline) =>
      scope.invalidate(tags, kind === 'soft', {}, deadline),
    )
  }
}

/** Whether the same call could succeed later. An aborted call counts too, because the caller's data has changed all the same. */
const isRetriable = (error: unknown): error is QuorateError =>
  error instanceof QuorateError && error.code !== 'ARGUMENT_INVALID' && error.code !== 'NOT_ALLOWED'

const scopeText = (name: string): string =>
  name === '' ? 'the default tag scope' : `the tag scope ${JSON.stringify(name)}`

/** The outcome is `unknown` even if the first attempt was not done, because a retry will probably take effect. */
function keptError(cause: QuorateError): QuorateError {
  const message = `${cause.message}; the client keeps the invalidation, and repeats it until it arrives`
  return new QuorateError(cause.code, 'unknown', message, { cause, hint: cause.hint })
}

function lostError(tagScope: string, tags: readonly string[]): QuorateError {
  const isEveryTag = tags.includes(EVERY_TAG)
  const shown = tags
    .slice(0, LOST_TAGS_SHOWN)
    .map((tag) => JSON.stringify(tag))
    .join(', ')
  const more = tags.length > LOST_TAGS_SHOWN ? ` and ${tags.length - LOST_TAGS_SHOWN} more` : ''
  const lost = `${isEveryTag ? 'all tags' : shown + more} in ${scopeText(tagScope)}`
  return new QuorateError('CLOSED', 'unknown', `the client was closed before it could invalidate ${lost}`, {
    cause: { tagScope, tags: isEveryTag ? null : tags },
    hint: 'other clients may read old values: invalidate again when the cluster is back; close({ timeout }) can wait longer',
  })
}

function overflowError(tagScope: string): QuorateError {
  const message = `more than ${PENDING_TAGS_MAX} tags of ${scopeText(tagScope)} wait for their invalidation, so the client will invalidate all its tags`
  return new QuorateError('OVERLOADED', 'not-done', message, {
    hint: 'until then this client misses every tagged entry of the scope; to invalidate one tag instead, set retryInvalidations.overflowTag',
  })
}

function refusedError(tagScope: string, cause: unknown): QuorateError {
  const message = `cannot repeat a failed invalidation in ${scopeText(tagScope)}: ${messageOf(cause)}`
  return new QuorateError(
    cause instanceof QuorateError ? cause.code : 'ARGUMENT_INVALID',
    'not-done',
    message,
    {
      cause,
      hint: 'the client keeps trying, and other clients may read old values meanwhile: check that the token may write the scope',
    },
  )
}
