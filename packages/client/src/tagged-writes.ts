// Writes tagged entries, and runs the public operations on tags under their deadlines (docs/guide/tags.md).
import type { QuorateError, Value } from '@quorate/protocol'
import { argumentInvalid } from './api/argument-invalid.ts'
import type { CommandRunner } from './api/counting.ts'
import type { Duration } from './api/duration.ts'
import { keyBytes } from './api/key.ts'
import { namedError } from './api/named-error.ts'
import {
  checkedFlag,
  checkedTimeout,
  type Key,
  type Moment,
  type OperationOptions,
  type SetOptions,
  type TagOptions,
} from './api/options.ts'
import type { ConditionalResult, Written } from './api/results.ts'
import { type SetBody, setBody, withOwnValue } from './api/set-body.ts'
import { checkedTags, type InvalidateOptions, NO_TAGS } from './api/tags.ts'
import { ttlOf } from './api/ttl.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import type { DeadlineScope } from './compound/deadline-scope.ts'
import { failureOfKey, writeMany } from './dispatch/run-many.ts'
import { TaggedConditions } from './tagged-conditions.ts'
import { TaggedPresence } from './tagged-presence.ts'
import type { TaggedReads } from './tagged-reads.ts'
import { EVERY_TAG } from './tags/pending-invalidations.ts'
import { isRefilled } from './tags/refilled-option.ts'
import { formatMoment, parseMoment, type Prepared } from './tags/tag-scope.ts'
import { withHeader } from './values/stale-window.ts'
import type { InPlace } from './calls/key-queues.ts'
import { queueIdOfTag } from './calls/queue-id.ts'

/** Adds the tag header to an encoded value. */
type Tagger = (value: Value) => Value

export class TaggedWrites {
  readonly presence: TaggedPresence
  readonly conditions: TaggedConditions
  readonly #options: QuorateCacheOptions
  readonly #reads: TaggedReads

  constructor(options: QuorateCacheOptions, reads: TaggedReads) {
    this.#options = options
    this.#reads = reads
    this.presence = new TaggedPresence(options, reads)
    this.conditions = new TaggedConditions(options, this.presence)
  }

  /** Runs the counting commands of a keyspace. */
  readonly commands: CommandRunner = {
    run: (key, body, options, map) => {
      if (body.op === 'incr') this.refuseUntagged('incr')
      return this.conditions.run(key, body, options, map)
    },
  }

  /** Whether a write with these options stores a moment. */
  applyTo({ tags, since }: TagOptions): boolean {
    return tags !== undefined || since !== undefined || this.#options.tags !== undefined
  }

  set(key: Key, body: SetBody, options: SetOptions<Duration>): Promise<ConditionalResult> {
    // Copy the key and the value, because the caller or the codec may reuse their arrays before the write starts.
    const bytes = keyBytes(key)
    const { value } = withOwnValue(body)
    if (body.condition.type !== 'always') this.#options.removals.sendAhead(bytes)
    const map = this.#reads.conditionalMapper()
    return this.#prepared([bytes], options, async (tagger, rest) =>
      this.conditions.run(bytes, { ...body, value: tagger(value) }, rest, map),
    )
  }

  /** Writes all entries under one moment. */
  setMany<K extends Key>(
    entries: readonly (readonly [K, unknown])[],
    options: SetOptions<Duration>,
  ): Promise<Map<K, Written | QuorateError>> {
    const { operations, clientOperations, codec } = this.#options
    const keys = entries.map(([key]) => key)
    const write = (tagger: Tagger, rest: SetOptions<Duration>): Promise<Map<K, Written | QuorateError>> =>
      writeMany(clientOperations, entries, (key, value) => {
        const body = setBody(value, codec, rest)
        return operations.run(
          key,
          { ...body, value: tagger(body.value) },
          rest,
          this.#reads.conditional,
        ) as Promise<Written>
      })
    return this.#prepared(keys, options, write).catch((error: unknown) => {
      const failure = failureOfKey(error)
      if (failure.code === 'ARGUMENT_INVALID') throw failure
      return new Map(entries.map(([key]) => [key, namedError(failure, 'setMany', key)]))
    })
  }

  /**
   * Refills the tags and settles the moment, and then calls `write` with options that hold the remaining time. Later writes of the
   * keys, and later invalidations of the tags, wait meanwhile.
   * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
   */
  #prepared<T>(
    keys: readonly Key[],
    options: SetOptions<Duration>,
    write: (tagger: Tagger, rest: SetOptions<Duration>) => Promise<T>,
  ): Promise<T> {
    const { tagScope } = this.#options
    const { order } = this.#options.clientOperations
    const tags = this.#reads.tagsOf(options)
    const since = options.since === undefined ? undefined : parseMoment(options.since)
    const allowStale = checkedFlag(options.allowStale ?? false, 'allowStale')
    const ttlMs = ttlOf(options) || Infinity
    const read = this.#reads.stateRead({})
    const prepare = async (timeout: number): Promise<Prepared> => {
      const refilled = isRefilled(options) ? NO_TAGS : tags
      const prepared = await tagScope.prepare(refilled, { read, timeout, ttlMs, allowStale }, since)
      // A lazy client learns its origin only from an answer, so compare after the reads.
      if (since === undefined) return prepared
      if (since.origin === prepared.stamp.origin) return { ...prepared, stamp: since }
      throw argumentInvalid(
        'since is a moment of another tagScope or cluster',
        'take the moment from the cache or keyspace that writes the entry',
      )
    }
    const run = async (deadline: DeadlineScope, inPlace: InPlace): Promise<T> => {
      const preparing = deadline.race(prepare(deadline.callOptions().timeout))
      // A write whose moment came after a later invalidation would survive it.
      const ofTags = order.reserveQueues(since === undefined ? this.#queueIdsOf([EVERY_TAG, ...tags]) : [])
      const { stamp, written: refills } = await preparing.finally(() => order.release(ofTags))
      const tagger: Tagger = (value) => withHeader(value, { ...stamp, tags }, options)
      const result = await inPlace(() => write(tagger, { ...options, tags, ...deadline.callOptions() }))
      // The write's outcome is known, so a refill that is late must not reject it.
      await deadline.race(refills).catch(() => undefined)
      return result
    }
    return order.reserving(keys, (inPlace) =>
      this.#withDeadline(options, (deadline) => run(deadline, inPlace)),
    )
  }

  async invalidate(tags: string | readonly string[], options: InvalidateOptions<Duration>): Promise<void> {
    const list = checkedTags(tags)
    const { stale = false, ...rest } = options
    checkedFlag(stale, 'stale')
    const { tagScope, retries, retryInvalidations } = this.#options
    return retries.run(tagScope, retryInvalidations, { tags: list, kind: stale ? 'soft' : 'hard' }, () =>
      this.#withDeadline(options, async (deadline) => {
        const earlier = this.#afterMoments(list)
        if (earlier !== null) await deadline.race(earlier)
        return tagScope.invalidate(list, stale, rest, deadline)
      }),
    )
  }

  invalidateAll(options: OperationOptions<Duration>): Promise<void> {
    const { tagScope, retries, retryInvalidations } = this.#options
    return retries.run(tagScope, retryInvalidations, { tags: [EVERY_TAG], kind: 'hard' }, async () => {
      const earlier = this.#afterMoments([EVERY_TAG])
      if (earlier !== null) await this.#withDeadline(options, (deadline) => deadline.race(earlier))
      return tagScope.invalidateAll(options)
    })
  }

  /** Resolves once the writes so far with these tags have their moments or have failed. Returns null if there are none. */
  #afterMoments(tags: readonly string[]): Promise<void> | null {
    return this.#options.clientOperations.order.afterWrites(this.#queueIdsOf(tags))
  }

  #queueIdsOf(tags: readonly string[]): number[] {
    return tags.map((tag) => queueIdOfTag(this.#options.tagScope.name, tag))
  }

  async moment(options: OperationOptions<Duration>): Promise<Moment> {
    const read = this.#reads.stateRead({})
    return this.#withDeadline(options, async (deadline) =>
      formatMoment(await deadline.race(this.#options.tagScope.moment(read, deadline.callOptions().timeout))),
    )
  }

  /** @throws QuorateError `ARGUMENT_INVALID`, `not-done`, in a keyspace with tags, whose reads would never find the untagged result. */
  refuseUntagged(operation: string): void {
    if ((this.#options.tags?.length ?? 0) > 0)
      throw argumentInvalid(
        `${operation} cannot write values in a keyspace with tags`,
        'use set or getOrSet, or a keyspace without tags',
      )
  }

  #withDeadline<T>(
    { timeout, signal }: OperationOptions<Duration>,
    work: (deadline: DeadlineScope) => Promise<T>,
  ): Promise<T> {
    const { scopes, timeoutMs } = this.#options
    return scopes.run({ timeoutMs: checkedTimeout(timeout, timeoutMs), signal }, work)
  }
}
