// The calls that send one operation: turns a key and a value into a body, and the answer into a result. They publish no `quorate:call`, so
// that `getOrSet`, `update` and the calls on many keys can be built from them.
import { classOption, type TransactionChange, type KeyCommandBody, KEEPS_LARGE_HEAD } from '@quorate/protocol'
import { touched, written } from './answer-decoder.ts'
import { conditionOf } from './api/condition.ts'
import type { Duration } from './api/duration.ts'
import { namedError, tryCall, withNamedRejection } from './api/named-error.ts'
import { checkOptions } from './api/option-rules.ts'
import type {
  DelOptions,
  GetEntryOptions,
  Key,
  OperationOptions,
  ReadOptions,
  SetOptions,
  UnconditionalOptions,
  UnconditionalSetOptions,
} from './api/options.ts'
import { relaxedReadOf } from './api/read-options.ts'
import type { ConditionalResult, Entry, Written } from './api/results.ts'
import { type SetBody, setBody } from './api/set-body.ts'
import { type Change, type Transacted, wireChanges } from './api/transact.ts'
import { checkedTtl } from './api/ttl.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import type { ReadBody } from './calls/operation-body.ts'
import type { AnswerMapper } from './dispatch/user-call.ts'
import type { KeyOperations } from './dispatch/user-operations.ts'
import { type ReadKind, TaggedReads } from './tagged-reads.ts'
import { TaggedWrites } from './tagged-writes.ts'
import type { Codec } from './values/codec.ts'
import { STALE_WINDOW, withHeader } from './values/stale-window.ts'
import { transacted } from './calls/outcome.ts'

/** Shared default, so that a call without options allocates nothing. */
export const none = {} as const

const withWindow = (body: SetBody, options: object): SetBody => ({
  ...body,
  value: withHeader(body.value, null, options),
})

export class KeyCalls {
  readonly #options: QuorateCacheOptions
  readonly #operations: KeyOperations
  readonly #codec: Codec
  readonly #reads: TaggedReads
  readonly #tagged: TaggedWrites
  /** The preallocated body of a read without options. A near cache hit is so cheap that one more allocation would be noticeable. */
  readonly #defaultRead: ReadBody
  readonly #defaultEntryRead: ReadBody
  readonly #keepsHead: boolean

  constructor(options: QuorateCacheOptions, reads: TaggedReads, tagged: TaggedWrites) {
    this.#options = options
    this.#operations = options.operations
    this.#codec = options.codec
    this.#reads = reads
    this.#tagged = tagged
    this.#keepsHead = KEEPS_LARGE_HEAD in options.codec
    this.#defaultRead = this.#readBody(none)
    this.#defaultEntryRead = this.#readBody(none, 'getEntry')
  }

  get<V = unknown>(key: Key, options: ReadOptions<Duration> = none): Promise<V | undefined> {
    // `get` and `set` avoid `tryCall`, because its closure would cost as much as all the argument checks.
    try {
      if (options !== none) checkOptions(options, 'get')
      return this.#read(key, options, 'value') as Promise<V | undefined>
    } catch (error) {
      return Promise.reject(namedError(error, 'get', key))
    }
  }

  /** Throws for invalid arguments instead of rejecting, as `has` does. Their only caller catches that anyway. */
  getEntry<V = unknown>(key: Key, options: GetEntryOptions<Duration> = none): Promise<Entry<V> | undefined> {
    const body = options === none ? this.#defaultEntryRead : this.#readBody(options, 'getEntry')
    return this.#read(key, options, 'entry', body) as Promise<Entry<V> | undefined>
  }

  has(key: Key, options: ReadOptions<Duration> = none): Promise<boolean> {
    const body = { ...this.#readBody(options, 'has'), isHeaderRead: true }
    return this.#read(key, options, 'exists', body) as Promise<boolean>
  }

  /** @throws QuorateError `ARGUMENT_INVALID`, `not-done`, if a read would refuse the options. */
  checkReadOptions(options: ReadOptions<Duration>): void {
    this.#readBody(options)
    this.#reads.tagsOf(options)
  }

  #read(
    key: Key,
    options: GetEntryOptions<Duration>,
    kind: ReadKind,
    body: ReadBody = this.#isDefaultRead(options) ? this.#defaultRead : this.#readBody(options),
  ): Promise<unknown> {
    if (options.tags !== undefined || options.allowStale !== undefined || this.#options.tags !== undefined)
      return this.#reads.read(kind, key, body, options)
    const map = this.#reads.mapperOf(kind)
    return (
      this.#operations.fromNearCache(key, body, options, map) ?? this.#operations.run(key, body, options, map)
    )
  }

  #isDefaultRead({ consistency, maxAge }: ReadOptions<Duration>): boolean {
    return maxAge === undefined && (consistency === undefined || consistency === this.#options.consistency)
  }

  #readBody(options: ReadOptions<Duration>, method: ReadBody['method'] = 'get'): ReadBody {
    const { consistency, isNear } = this.#options
    return { op: 'get', method, how: relaxedReadOf(options, consistency), isNear, keepsHead: this.#keepsHead }
  }

  set(key: Key, value: unknown, options?: UnconditionalSetOptions<Duration>): Promise<Written>
  set<V = unknown>(key: Key, value: V, options: SetOptions<Duration>): Promise<ConditionalResult<V>>
  set(key: Key, value: unknown, options: SetOptions<Duration> = none): Promise<ConditionalResult> {
    try {
      if (options !== none) checkOptions(options, 'set')
      const body = setBody(value, this.#codec, options)
      return this.#tagged.applyTo(options)
        ? withNamedRejection(this.#tagged.set(key, body, options), 'set', key)
        : this.#write(key, STALE_WINDOW in options ? withWindow(body, options) : body, options, written)
    } catch (error) {
      return Promise.reject(namedError(error, 'set', key))
    }
  }

  del(key: Key, options?: UnconditionalOptions<Duration>): Promise<boolean>
  del<V = unknown>(key: Key, options: DelOptions<Duration>): Promise<ConditionalResult<V>>
  del(key: Key, options: DelOptions<Duration> = none): Promise<boolean | ConditionalResult> {
    return tryCall('del', key, () =>
      this.#write(
        key,
        { op: 'del', condition: conditionOf(options) },
        options,
        this.#tagged.presence.existed as AnswerMapper<boolean>,
      ),
    )
  }

  touch(key: Key, ttl: Duration, options?: UnconditionalOptions<Duration>): Promise<boolean>
  touch<V = unknown>(key: Key, ttl: Duration, options: DelOptions<Duration>): Promise<ConditionalResult<V>>
  touch(key: Key, ttl: Duration, options: DelOptions<Duration> = none): Promise<boolean | ConditionalResult> {
    return tryCall('touch', key, () => {
      const condition = conditionOf(options)
      return this.#write(
        key,
        { op: 'touch', condition, ttl: checkedTtl(ttl), entryClass: classOption(options) },
        options,
        touched,
      )
    })
  }

  persist(key: Key, options?: UnconditionalOptions<Duration>): Promise<boolean>
  persist<V = unknown>(key: Key, options: DelOptions<Duration>): Promise<ConditionalResult<V>>
  persist(key: Key, options: DelOptions<Duration> = none): Promise<boolean | ConditionalResult> {
    return tryCall('persist', key, () =>
      this.#write(key, { op: 'persist', condition: conditionOf(options) }, options, touched),
    )
  }

  #write<T>(
    key: Key,
    body: KeyCommandBody,
    options: OperationOptions<Duration>,
    unconditional: AnswerMapper<T>,
  ): Promise<T | ConditionalResult> {
    const map =
      body.condition.type === 'always'
        ? unconditional
        : (this.#reads.conditionalMapper() as AnswerMapper<ConditionalResult>)
    return this.#tagged.conditions.run<T | ConditionalResult>(key, body, options, map)
  }

  transact(
    changes: Iterable<Change<unknown, Duration>>,
    options: OperationOptions<Duration> = none,
  ): Promise<Transacted> {
    return tryCall('transact', undefined, () => {
      const wanted = wireChanges(changes, this.#codec)
      if (wanted.some(({ op }) => op === 'set')) this.#tagged.refuseUntagged('transact')
      const [{ key }] = wanted as [TransactionChange]
      return this.#tagged.conditions.run(key, { op: 'transact', changes: wanted }, options, transacted)
    })
  }
}
