// Collects what a loader says about its value, its tags and time to live, and decides whether that value may be stored.
//
// A moment before every load would make applications without tags pay a round trip, depend on one more shard, and leave their token's
// prefix. A load takes a moment if its call or the old entry has tags, or if the loader's source contains the word `tag`. That is only a
// hint. If it misses, the value is not stored, and the client takes a moment before every later load.
//
// A call with tags that gets no moment releases its lease before it loads, so that nobody waits for a value that cannot be stored.
import { QuorateError } from '@quorate/protocol'
import { type Duration, durationMs } from '../api/duration.ts'
import type { FillTimes, LoadContext } from '../api/get-or-set-options.ts'
import type { TagOptions, TtlOption } from '../api/options.ts'
import { checkTagTypes, withTags } from '../api/tags.ts'
import { checkedTtl } from '../api/ttl.ts'
import { isUnavailable } from '../api/unavailable.ts'
import type { KeyState } from '../compound/key-handle.ts'
import type { Events } from '../observe/events.ts'
import { LoadDependencies, DEPENDENT, type DependentOption } from '../tags/dependencies.ts'
import { stateReads } from '../tags/tag-state-store.ts'
import { IS_REFILLED, type RefilledOption } from '../tags/refilled-option.ts'
import {
  type CheckOptions,
  formatMoment,
  type Prefetched,
  type TagScope,
  type TagStamp,
} from '../tags/tag-scope.ts'
import { IF_LARGE, type IfLargeOption } from '../values/large-value.ts'
import type { Waiters } from './waiters.ts'

/** The tags of one `getOrSet` call. */
export interface FillTags {
  readonly scope: TagScope
  /** The tags of the call and of its keyspace. */
  readonly known: readonly string[]
  /** Whether the call or its keyspace has the option `tags`, even an empty list. */
  readonly isDeclared: boolean
}

export interface LoadMetadataDeps {
  readonly tags: FillTags
  readonly times: FillTimes
  readonly events: Events
  readonly waiters: Waiters
  readonly loader: (context: LoadContext) => unknown
}

const REFUSES_LARGE: IfLargeOption = { [IF_LARGE]: 'refuse' }

export class LoadMetadata {
  readonly dependencies: LoadDependencies = new LoadDependencies()
  readonly #deps: LoadMetadataDeps
  #tags: readonly string[]
  /** Includes `staleMs`. Undefined if the entry never expires, and 0 if the value has already expired. */
  #ttl: number | undefined
  /** Invariant: taken before the loader started. Only `inheritTags` sets it later. */
  #stamp: TagStamp | null = null
  #hasAskedForMoment = false
  #hasLoaderStarted = false
  #inherits = false
  /** The reason why `takeMoment` failed. */
  #failure: unknown = null
  /** Why no entry can have the tags or the time to live that the loader gave, or null. */
  #refusal: QuorateError | null = null

  constructor(deps: LoadMetadataDeps) {
    this.#deps = deps
    this.#tags = deps.tags.known
    this.#ttl = deps.times.ttl
  }

  get hasLoaderStarted(): boolean {
    return this.#hasLoaderStarted
  }

  /** Whether the loader has read tagged entries. */
  get inherits(): boolean {
    return this.#inherits
  }

  get hasMoment(): boolean {
    return this.#stamp !== null
  }

  /**
   * Whether the value is likely to get tags. Other loads must not depend on the shard of the tags. A wrong guess is safe, because a tagged
   * value without a moment is not stored, and it happens once per client (decision 51).
   */
  #needsMoment(seen: KeyState): boolean {
    const { tags, waiters, loader } = this.#deps
    if (tags.isDeclared || seen.freshness !== undefined || waiters.hasUnexpectedTags) return true
    return loader.length > 0 && /\btag\b/.test(Function.prototype.toString.call(loader))
  }

  /**
   * Refills the known tags and takes the moment, if the value that replaces `seen` needs one. The loader need not wait for the end, but its
   * value is then not stored. Rejects only if the call has tags and must not load without them.
   */
  async takeMoment(seen: KeyState, prefetched?: Prefetched): Promise<void> {
    if (!this.#needsMoment(seen)) return
    const { tags, times } = this.#deps
    this.#hasAskedForMoment = true
    try {
      const { stamp } = await tags.scope.prepare(tags.known, { ...this.#checkOptions(), prefetched })
      if (!this.#hasLoaderStarted) this.#stamp = stamp
    } catch (error) {
      if (tags.isDeclared && !(times.loadsIfUnavailable && isUnavailable(error))) throw error
      this.#failure = error
    }
  }

  /** Returns the argument for the loader, which starts now. */
  startLoader(signal: AbortSignal): LoadContext {
    this.#hasLoaderStarted = true
    return {
      signal,
      tag: (...tags) => {
        const added = tags.flat()
        // A tag of the wrong type is a mistake in the program, so it throws.
        checkTagTypes(added)
        if (this.#refusal === null) this.#unlessRefused(() => (this.#tags = withTags(this.#tags, added)))
      },
      setTtl: (ttl: Duration) => {
        const ms = Math.ceil(durationMs(ttl, 'ttl'))
        const change = (): void => void (this.#ttl = ms <= 0 ? 0 : checkedTtl(ms + this.#deps.times.staleMs))
        // NaN is a mistake in the program too.
        if (Number.isNaN(ms)) change()
        else this.#unlessRefused(change)
      },
    }
  }

  /** Completes `dependencies` with the value's own tags. */
  endLoader(): void {
    const { dependencies } = this
    const { scope } = this.#deps.tags
    this.#inherits = !dependencies.isEmpty
    dependencies.add(scope, this.#tags, this.#stamp)
    if (this.#stamp !== null) dependencies.date(scope, this.#stamp)
    if (this.#refusal !== null) dependencies.refuse(this.#refusal)
  }

  /**
   * Adds the tags of the entries that the loader read, and finds a moment for all tags. Resolves with false if an inner load had no moment,
   * so that the value must not be stored.
   * @throws QuorateError `VALUE_INVALID`, `not-done`, if no entry can have these tags.
   */
  async inheritTags(): Promise<boolean> {
    // `writeOptions` refuses these values anyway, and knows what to report.
    if (this.#ttl === 0 || (this.#tags.length > 0 && this.#stamp === null)) return true
    const header = await this.dependencies.header(this.#deps.tags.scope, this.#tags, this.#checkOptions())
    if (header === null) return false
    this.#tags = header.tags
    // A read may name further tags, whose invalidations count from the start of the load if that moment is known.
    this.#stamp = { ...header.stamp, moment: Math.min(header.stamp.moment, this.#stamp?.moment ?? Infinity) }
    return true
  }

  /** Remembers a refusal instead of failing the loader. Tags and times come from the loaded data, and the value is usable without them. */
  #unlessRefused(change: () => void): void {
    try {
      change()
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error
      this.#refusal ??= new QuorateError('VALUE_INVALID', 'not-done', error.message, { cause: error })
    }
  }

  /**
   * Returns the options for writing the loaded value, or null if it must not be stored.
   * @throws QuorateError `VALUE_INVALID`, `not-done`, if the loader's tags or time to live break a limit.
   */
  writeOptions(): (TtlOption & TagOptions & IfLargeOption & RefilledOption & DependentOption) | null {
    const [tags, ttl, stamp, failure] = [this.#tags, this.#ttl, this.#stamp, this.#failure]
    if (ttl === 0) return null
    if (this.#refusal !== null) throw this.#refusal
    const common = {
      ttl,
      [DEPENDENT]: this.dependencies,
      ...(!this.#deps.times.allowsLarge && REFUSES_LARGE),
    }
    if (tags.length === 0) return common
    if (stamp !== null) return { ...common, tags, since: formatMoment(stamp), [IS_REFILLED]: true }
    if (!this.#hasAskedForMoment) this.#deps.waiters.hasUnexpectedTags = true
    else if (failure !== null && !isUnavailable(failure)) this.#deps.events.emit('error', { error: failure })
    return null
  }

  /**
   * Checks the value's tags, and refills those that the loader has added. Resolves with true if one was invalidated during the load;
   * `acceptsStale` ignores soft invalidations. Never rejects, because every reader checks the tags again.
   */
  async isInvalidated(acceptsStale: boolean): Promise<boolean> {
    const [tags, stamp, options] = [this.#tags, this.#stamp, this.#checkOptions()]
    if (tags.length === 0 || stamp === null) return false
    const { scope } = this.#deps.tags
    // The check of a fresh value ignores the `hard/` keys, but these too must exist and outlive the entry.
    const [checked] = await Promise.allSettled([
      scope.check(stamp, tags, { ...options, allowStale: acceptsStale, looksUpEachTag: true }),
      options.allowStale && scope.prepare(tags, options, stamp).then(({ written }) => written),
    ])
    return checked.status === 'fulfilled' && checked.value === 'dead'
  }

  #checkOptions(): CheckOptions {
    const { requestTimeoutMs: timeout, staleMs } = this.#deps.times
    return { read: stateReads.linearizable, timeout, ttlMs: this.#ttl ?? Infinity, allowStale: staleMs > 0 }
  }
}
