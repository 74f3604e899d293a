// Checks the tags of the entries that a cache or keyspace reads, and hides the dead ones (docs/internals/tags.md, "Reads"), and those
// in their stale windows. An entry without a header goes straight to the decoder.
import {
  decodeTaggedValue,
  isTagStateKey,
  outcomeOfValue,
  KEEPS_TAG_HEADER,
  QuorateError,
  type Position,
  type ScannedEntry,
  SKIPS_INVALIDATED,
  type TaggedValue,
  unwindowedValue,
  type Value,
  type WindowedValue,
  windowIn,
  windowOf,
  withoutWindow,
} from '@quorate/protocol'
import {
  AnswerDecoder,
  isLockOrCollection,
  refuseLockOrCollection,
  seenWithoutValue,
} from './answer-decoder.ts'
import type { Duration } from './api/duration.ts'
import {
  checkedFlag,
  checkedTimeout,
  type GetEntryOptions,
  type Key,
  type OperationOptions,
  type ReadOptions,
} from './api/options.ts'
import type { ConditionalResult, Entry } from './api/results.ts'
import { NO_TAGS, withTags } from './api/tags.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import type { ReadBody } from './calls/operation-body.ts'
import { type Age, type AppliedAnswer, rawValue } from './calls/outcome.ts'
import { FOR_LOAD, type KeyState } from './compound/key-handle.ts'
import type { AnswerMapper } from './dispatch/user-call.ts'
import { outerDependencies } from './fill/recursion-guard.ts'
import { traceMiss } from './observe/tracing.ts'
import type { FetchedPage } from './scan/scan.ts'
import { type LoadDependencies, DEPENDENT, type DependentOption } from './tags/dependencies.ts'
import { remainingMs, stateReads } from './tags/tag-state-store.ts'
import { formatMoment, type Freshness, type Prefetched, type TagDependency } from './tags/tag-scope.ts'
import type { CachedValue, DecodePolicy } from './values/cached-value.ts'
import { isLargeHead } from './values/large-value.ts'
import { withinWindow } from './values/stale-window.ts'

/** The result of a read: that of `get`, `has` or `getEntry`. */
export type ReadKind = 'value' | 'exists' | 'entry'

/** What one read demands of its entry. */
export interface TagQuery {
  /** Tags to check besides the entry's own. If there are any, an untagged entry is a miss, because it has no moment. */
  readonly tags: readonly string[]
  readonly allowStale: boolean
  /** For how long after its time to live an entry with a stale window is found. Default: 0. */
  readonly staleMs?: number
  /** Default: derived from the operation's consistency. */
  readonly read?: ReadBody
  /** The loader that reads. It inherits the tags of the entry. */
  readonly dependent?: LoadDependencies | undefined
  prefetched?: Prefetched | undefined
}

/** How one kind of read presents its result. */
interface ResultShape<T> {
  readonly decoder: 'value' | 'exists' | 'entry' | 'seenForLoad'
  readonly hit: (decoded: T, tagged: TaggedValue, freshness: Freshness) => T
  readonly miss: (answer: AppliedAnswer) => T
}

const shapes = {
  value: { decoder: 'value', hit: (value) => value, miss: () => undefined } satisfies ResultShape<unknown>,
  exists: { decoder: 'exists', hit: (exists) => exists, miss: () => false } satisfies ResultShape<boolean>,
  entry: {
    decoder: 'entry',
    hit: (entry, tagged, freshness) =>
      entry && {
        ...entry,
        tags: [...tagged.tags],
        moment: formatMoment(tagged),
        ...(freshness === 'stale' && { stale: true }),
      },
    miss: () => undefined,
  } satisfies ResultShape<Entry | undefined>,
  seen: {
    decoder: 'seenForLoad',
    // The spread comes last, because V8 is slow to add a property to a copy.
    hit: (seen, _tagged, freshness) => ({ freshness, ...seen }),
    miss: (answer) => ({ ...seenWithoutValue(answer), freshness: 'dead' }),
  } satisfies ResultShape<KeyState>,
}

export class TaggedReads {
  /** The mappers of reads that name no tags. They return a promise if the check needs the network. */
  readonly value: AnswerMapper<unknown>
  readonly exists: AnswerMapper<unknown>
  readonly entry: AnswerMapper<unknown>
  readonly #options: QuorateCacheOptions
  readonly #decoder: AnswerDecoder
  /** Decodes the value inside a tagged one. It has its own policy object, because the near cache keeps one decoded value per policy. */
  readonly #innerDecoder: AnswerDecoder
  readonly #defaultQuery: TagQuery
  /** The codec of a tool that copies entries gets the stored bytes with their tags, unless tags are named. */
  readonly #isVerbatim: boolean

  constructor(options: QuorateCacheOptions, decoder: AnswerDecoder, policy: DecodePolicy) {
    this.#options = options
    this.#decoder = decoder
    this.#innerDecoder = new AnswerDecoder({ ...policy })
    this.#defaultQuery = { tags: options.tags ?? NO_TAGS, allowStale: false }
    this.#isVerbatim = options.tags === undefined && KEEPS_TAG_HEADER in options.codec
    this.value = this.#isVerbatim
      ? this.#verbatim(shapes.value)
      : this.#mapper(shapes.value, this.#defaultQuery)
    this.exists = this.#isVerbatim
      ? this.#verbatim(shapes.exists)
      : this.#mapper(shapes.exists, this.#defaultQuery)
    this.entry = this.#isVerbatim
      ? this.#verbatim(shapes.entry)
      : this.#mapper(shapes.entry, this.#defaultQuery)
  }

  /** Returns the tags of the keyspace and of the call. @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
  tagsOf({ tags }: Pick<ReadOptions, 'tags'>): readonly string[] {
    return withTags(this.#defaultQuery.tags, tags)
  }

  /** Returns the mapper of a read that names no tags, and that starts now. */
  mapperOf(kind: ReadKind): AnswerMapper<unknown> {
    const dependent = outerDependencies()
    if (dependent === undefined || this.#isVerbatim) return this[kind]
    return this.#mapper(shapes[kind] as ResultShape<unknown>, { ...this.#defaultQuery, dependent })
  }

  /** Runs a read that names tags or accepts a stale entry. The named tags are looked up in the same round trip as the entry. */
  read(kind: ReadKind, key: Key, body: ReadBody, options: GetEntryOptions<Duration>): Promise<unknown> {
    const { operations, tagScope, timeoutMs } = this.#options
    const allowStale =
      kind === 'entry' && checkedFlag(options.allowStale ?? false, 'allowStale') && mayServeStale()
    const query: TagQuery = { tags: this.tagsOf(options), allowStale, dependent: outerDependencies() }
    const map = this.#mapper(shapes[kind] as ResultShape<unknown>, query)
    const hit = operations.fromNearCache(key, body, options, map)
    if (hit !== null) return hit
    const result = operations.run(key, body, options, map)
    const timeout = checkedTimeout(options.timeout, timeoutMs)
    const read = this.stateRead(options)
    query.prefetched = tagScope.prefetch(query.tags, { read, timeout, ttlMs: 0, allowStale })
    return result
  }

  /** Returns the mapper for the reads of one `getOrSet`. A dead entry has a version but no value, like a placeholder. */
  seen(query: TagQuery): AnswerMapper<KeyState | Promise<KeyState>> {
    return this.#mapper<KeyState>(shapes.seen, query)
  }

  /** Returns the mapper for a near cache hit of `getOrSet`. It yields null unless memory alone proves that the entry is fresh. */
  seenInMemory(tags: readonly string[], dependent?: LoadDependencies): AnswerMapper<KeyState | null> {
    if (tags === this.#defaultQuery.tags && dependent === undefined) return this.#defaultSeenInMemory
    return (answer, age, cached, options) => this.#seenInMemory(tags, answer, age, cached, options, dependent)
  }

  readonly #defaultSeenInMemory: AnswerMapper<KeyState | null> = (answer, age, cached, options) =>
    this.#seenInMemory(this.#defaultQuery.tags, answer, age, cached, options)

  #seenInMemory(
    tags: readonly string[],
    stored: AppliedAnswer,
    age: Age,
    cached?: CachedValue,
    options?: OperationOptions<Duration>,
    dependent?: LoadDependencies,
  ): KeyState | null {
    const window = windowAt(stored, cached)
    const answer = window === null ? stored : withinWindow(stored, window, 0, stored.position.t)
    if (answer?.result.type === 'entry') {
      const { result, position } = answer
      const tagged = window === null ? taggedIn(result.value, cached) : window.tagged
      let seen: KeyState | null = null
      if (tagged === null) seen = tags.length === 0 ? this.#decoder.seenForLoad(answer, age, cached) : null
      else if (this.#isFreshInMemory(tagged, tags, remainingMs(result.expiresAt, position.t), position)) {
        this.#passOn(dependent, tagged, tags)
        seen = this.#innerDecoder.seen(unwrapped(answer, tagged), age, cached)
      }
      if (seen !== null) return window === null ? seen : { ...seen, hasWindow: true }
    }
    traceMiss(options ?? {})
    return null
  }

  /** Maps the answer to a conditional write. If the condition failed, the current value is shown only if a read would return it. */
  readonly conditional: AnswerMapper<ConditionalResult | Promise<ConditionalResult>> = (
    stored,
    _age,
    _cached,
    options = {},
    deadlineAt,
  ) => {
    const answer = lostWithoutWindow(stored)
    const { result } = answer
    if (result.type !== 'lost' || result.value === null || isLargeHead(result.value))
      return this.#decoder.conditional(answer)
    const hidden = { applied: false, version: result.version, value: undefined } as const
    if (FOR_LOAD in options && isLockOrCollection(result.value)) return hidden
    if (this.#isVerbatim && (options as ReadOptions<Duration>).tags === undefined)
      return this.#decoder.conditional(answer)
    const tags = this.tagsOf(options as ReadOptions<Duration>)
    const tagged = taggedIn(result.value)
    if (tagged === null) return tags.length === 0 ? this.#decoder.conditional(answer) : hidden
    return this.#check(tagged, { tags, allowStale: false }, 0, options, deadlineAt).then(
      (freshness) => {
        if (freshness !== 'fresh') return hidden
        this.#passOn((options as DependentOption)[DEPENDENT], tagged, tags)
        return this.#decoder.conditional(unwrapped(answer, tagged))
      },
      // The write's outcome is known, so a failed check must not reject it.
      () => ({ ...hidden, valueOmitted: true }),
    )
  }

  /** Returns `conditional` for a write that starts now. A loader inherits the tags of the value that the write returns. */
  conditionalMapper(): TaggedReads['conditional'] {
    const dependent = outerDependencies()
    if (dependent === undefined) return this.conditional
    return (stored, age, cached, options, deadlineAt) => {
      const own: DependentOption = { [DEPENDENT]: dependent }
      return this.conditional(stored, age, cached, { ...own, ...options }, deadlineAt)
    }
  }

  /** Whether the entry belongs to this scope, and has a tag that was invalidated. With `allowStale`, only hard invalidations count. */
  async isInvalidated(
    tagged: TaggedValue,
    options: GetEntryOptions<Duration>,
    deadlineAt?: number,
  ): Promise<boolean> {
    if (!this.#options.tagScope.owns(tagged.origin)) return false
    const query = { tags: this.#defaultQuery.tags, allowStale: options.allowStale === true }
    return (await this.#check(tagged, query, 0, options, deadlineAt)) === 'dead'
  }

  /** Whether a scan or watch shows the entry, which was read at the log time `t`. A head does not show the tags of its value. */
  isVisible(
    { value, expiresAt }: ScannedEntry,
    t: number,
    options: OperationOptions<Duration> = {},
  ): boolean | Promise<boolean> {
    const query = this.#defaultQuery
    const kept = SKIPS_INVALIDATED in options ? taggedIn(value) : null
    if (kept !== null) return this.isInvalidated(kept, options).then((is) => !is, unlessNotAllowed)
    const tagged = this.#isVerbatim ? null : taggedIn(value)
    if (tagged === null) return query.tags.length === 0 || isLargeHead(value)
    return this.#check(tagged, query, remainingMs(expiresAt, t), options).then(
      (freshness) => freshness === 'fresh',
    )
  }

  /** Returns the state on which a watch's entry depends. Returns null unless the entry has tags of this scope. */
  dependencyOf({ value, expiresAt }: ScannedEntry, t: number): TagDependency | null {
    const { tagScope, timeoutMs: timeout } = this.#options
    const tagged = this.#isVerbatim ? null : taggedIn(value)
    if (tagged === null || !tagScope.owns(tagged.origin)) return null
    const options = { read: this.stateRead({}), timeout, ttlMs: remainingMs(expiresAt, t) }
    return tagScope.dependencyOf(tagged, union(tagged.tags, this.#defaultQuery.tags), options)
  }

  /** Removes the entries that a scan does not show. State keys appear only in a scan of their own prefix. */
  async visiblePage(fetched: FetchedPage, options: OperationOptions<Duration>): Promise<FetchedPage> {
    const { page, section, t } = fetched
    if (isTagStateKey(section.prefix)) return fetched
    const entries = page.entries.map((entry) => withoutWindow(entry, t)).filter((entry) => entry !== null)
    const checks = entries.map((entry) => !isTagStateKey(entry.key) && this.isVisible(entry, t, options))
    if (checks.every((check) => check === true)) return { ...fetched, page: { ...page, entries } }
    const isVisible = await Promise.all(checks.map(async (check) => check))
    return { ...fetched, page: { ...page, entries: entries.filter((_, at) => isVisible[at]) } }
  }

  /** Reads a key whose head a scan has found. Resolves with null unless it still has a visible entry. */
  async visibleLarge(
    head: ScannedEntry,
    options: OperationOptions<Duration>,
  ): Promise<{ entry: ScannedEntry; t: number } | null> {
    const { result, position } = await this.#options.operations.run(
      head.key,
      stateReads.linearizable,
      options,
      (answer) => answer,
    )
    const stored = result.type === 'entry' ? result.value : null
    this.#options.calls.links.corrections.recount(outcomeOfValue(stored), 'nothing')
    if (result.type !== 'entry') return null
    const { version, value, expiresAt } = result
    const entry = withoutWindow({ ...head, version, value, expiresAt }, position.t)
    return entry !== null && (await this.isVisible(entry, position.t, options))
      ? { entry, t: position.t }
      : null
  }

  /** Decodes the value of a visible entry, for the loader with the dependencies `dependent`, if any. */
  valueOf(key: Uint8Array, stored: Value, dependent?: LoadDependencies): unknown {
    const tagged = this.#isVerbatim ? null : taggedIn(stored)
    if (tagged !== null) this.#passOn(dependent, tagged, this.#defaultQuery.tags)
    return this.#decoder.valueOf(key, tagged?.value ?? stored)
  }

  /** Returns how an operation with these options reads tag state. */
  stateRead({ consistency = this.#options.consistency }: ReadOptions<Duration>): ReadBody {
    if (consistency === 'linearizable') return stateReads.linearizable
    return this.#options.isNear ? stateReads.near : stateReads.lease
  }

  #mapper<T>(shape: ResultShape<T>, query: TagQuery): AnswerMapper<T | Promise<T>> {
    const decode = this.#decoder[shape.decoder] as AnswerMapper<T>
    return (stored, age, cached, options, deadlineAt) => {
      const { result } = stored
      if (result.type !== 'entry') return decode(stored, age, cached)
      const header = taggedIn(result.value, cached)
      const window = header && (cached === undefined ? windowIn(header) : cached.window)
      const within = window && this.#within(stored, window, age, query.staleMs)
      if (window !== null && within === null) return this.#expired(shape, stored, window, options)
      const answer = within ?? stored
      const tagged = window === null ? header : window.tagged
      if (tagged === null && query.tags.length === 0) {
        if (shape.decoder !== 'seenForLoad' && rawValue(answer) === null) this.#countMiss(answer)
        return decode(answer, age, cached)
      }
      if (shape.decoder === 'seenForLoad') refuseLockOrCollection(answer)
      const ttlMs = remainingMs(result.expiresAt, answer.position.t)
      return this.#checked(shape, query, { answer, age, cached, tagged, ttlMs }, options ?? {}, deadlineAt)
    }
  }

  /** Returns a mapper that leaves tags in the value, unchecked. */
  #verbatim<T>(shape: ResultShape<T>): AnswerMapper<T> {
    const decode = this.#decoder[shape.decoder] as AnswerMapper<T>
    return (stored, age, cached, options) => {
      const window = windowAt(stored, cached)
      if (window === null) return decode(stored, age, cached)
      const answer = this.#within(stored, { ...window, value: unwindowedValue(window) }, age)
      return answer === null ? this.#expired(shape, stored, window, options) : decode(answer, age, cached)
    }
  }

  /** The log clock of a stale read stands still while its shard is idle, so such a read also asks the wall clock. */
  #within(stored: AppliedAnswer, window: WindowedValue, age: Age, staleMs = 0): AppliedAnswer | null {
    const wallMs = age === undefined ? 0 : this.#options.runtime.clock.wallMs()
    return withinWindow(stored, window, staleMs, Math.max(stored.position.t, wallMs))
  }

  /** Presents an entry in its stale window to a read that must not use it. */
  #expired<T>(
    shape: ResultShape<T>,
    stored: AppliedAnswer,
    window: WindowedValue,
    options: OperationOptions<Duration> = {},
  ): T {
    traceMiss(options)
    if (shape.decoder !== 'seenForLoad') {
      this.#countMiss(stored)
      return shape.miss(stored)
    }
    // A `freshness` would make the reload take a moment, and so use the state of tags.
    const seen = window.tagged === null ? seenWithoutValue(stored) : shape.miss(stored)
    const isOfUse = withinWindow(stored, window, window.windowMs, stored.position.t) !== null
    return (isOfUse ? { ...seen, hasWindow: true } : seen) as T
  }

  #checked<T>(
    shape: ResultShape<T>,
    query: TagQuery,
    found: Found,
    options: OperationOptions<Duration>,
    deadlineAt: number | undefined,
  ): T | Promise<T> {
    const { answer, age, cached, tagged, ttlMs } = found
    const present = (freshness: Freshness): T => {
      if (tagged !== null && freshness !== 'dead') {
        this.#passOn(query.dependent, tagged, query.tags)
        const decoded = this.#innerDecoder[shape.decoder](unwrapped(answer, tagged), age, cached)
        return shape.hit(decoded as T, tagged, freshness)
      }
      traceMiss(options)
      // `getOrSet` corrects its own reads, because it may read its key several times.
      if (shape.decoder !== 'seenForLoad') this.#countMiss(answer)
      return shape.miss(answer)
    }
    if (tagged === null) return present('dead')
    const isNear = (query.read ?? this.stateRead(options)).isNear
    const result =
      isNear && this.#isFreshInMemory(tagged, query.tags, ttlMs, answer.position)
        ? present('fresh')
        : this.#check(tagged, query, ttlMs, options, deadlineAt).then(present)
    // A `getOrSet` that reads again must not be held to the result, or the failure, of its first lookups.
    if (query.prefetched !== undefined) query.prefetched = undefined
    return result
  }

  /** Corrects the hit rate for an entry that the application does not see. A node has counted it as a hit, unless it is a placeholder. */
  #countMiss(answer: AppliedAnswer): void {
    const { corrections } = this.#options.calls.links
    corrections.recount(rawValue(answer) === null ? 'nothing' : 'hit', 'miss')
  }

  /** Lets the loader that has read an entry inherit the tags that were checked. */
  #passOn(dependent: LoadDependencies | undefined, tagged: TaggedValue, named: readonly string[]): void {
    dependent?.add(this.#options.tagScope, union(tagged.tags, named), tagged)
  }

  #isFreshInMemory(tagged: TaggedValue, named: readonly string[], ttlMs: number, beside: Position): boolean {
    return this.#options.tagScope.isFreshInMemory(tagged, union(tagged.tags, named), ttlMs, beside)
  }

  /** Checks the tags within what remains of the operation's deadline. */
  #check(
    tagged: TaggedValue,
    query: TagQuery,
    ttlMs: number,
    options: OperationOptions<Duration>,
    deadlineAt?: number,
  ): Promise<Freshness> {
    const { scopes, tagScope, runtime } = this.#options
    const timeout = checkedTimeout(options.timeout, this.#options.timeoutMs)
    const timeoutMs = deadlineAt === undefined ? timeout : deadlineAt - runtime.clock.monotonicMs()
    const { allowStale, prefetched, read = this.stateRead(options) } = query
    const tags = union(tagged.tags, query.tags)
    return scopes.run({ timeoutMs, signal: options.signal }, (deadline) =>
      deadline.race(tagScope.check(tagged, tags, { read, timeout, ttlMs, allowStale, prefetched })),
    )
  }
}

/** An entry that needs a check. */
interface Found {
  readonly answer: AppliedAnswer
  readonly age: Age
  readonly cached: CachedValue | undefined
  readonly tagged: TaggedValue | null
  readonly ttlMs: number
}

/** A token for a prefix may not reach the state of tags. The entry keeps its header, so a copy of it still obeys every invalidation. */
function unlessNotAllowed(error: unknown): true {
  if (error instanceof QuorateError && error.code === 'NOT_ALLOWED') return true
  throw error
}

/** A loader never gets a softly invalidated value, because its own result would carry that old data under a new moment. */
const mayServeStale = (): boolean => outerDependencies() === undefined

function taggedIn(stored: Value, cached?: CachedValue): TaggedValue | null {
  if (cached !== undefined) return cached.tagged
  return stored.type === 'bytes' ? decodeTaggedValue(stored.bytes) : null
}

function windowAt({ result }: AppliedAnswer, cached?: CachedValue): WindowedValue | null {
  if (cached !== undefined) return cached.window
  return result.type === 'entry' ? windowOf(result.value) : null
}

/** Removes the stale window from the value that a conditional write has found, and the whole value after its time to live. */
function lostWithoutWindow(answer: AppliedAnswer): AppliedAnswer {
  const { result, position } = answer
  if (result.type !== 'lost' || result.value === null) return answer
  const value = withoutWindow({ value: result.value, expiresAt: 0 }, position.t)?.value ?? null
  return value === result.value ? answer : { ...answer, result: { ...result, value } }
}

/** Returns the answer as it would be for the same entry without tags. */
const unwrapped = ({ type, position, result }: AppliedAnswer, { value }: TaggedValue): AppliedAnswer =>
  ({ type, position, result: { ...result, value } }) as AppliedAnswer

function union(own: readonly string[], named: readonly string[]): readonly string[] {
  for (let at = 0; at < named.length; at += 1)
    if (own[at] !== named[at]) return [...new Set([...own, ...named])]
  return own
}
