// The tags of one scope: takes moments, decides whether an entry is fresh, and invalidates (docs/correctness.md, rule 34).
//
// A near cache parses the header once, and checks a hit synchronously if it holds the `tag/` keys. Otherwise reads share a lookup, but
// only one that has not started. A watch holds back later events and its cursor during a check.
import { type Position, QuorateError, type TagHeader, tagOriginOf, wildcardOriginOf } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { Duration } from '../api/duration.ts'
import type { Moment, OperationOptions } from '../api/options.ts'
import type { ReadBody } from '../calls/operation-body.ts'
import type { DeadlineScope } from '../compound/deadline-scope.ts'
import { TAG_KEYS_MEMOIZED, TAGS_PER_TRANSACTION } from '../limits.ts'
import type { Topology } from '../route/topology.ts'
import { familyOf, groupedTags, isWildcard, type TagFamily } from './families.ts'
import type { InvalidationRetries } from './invalidation-retries.ts'
import type { InvalidationKind } from './pending-invalidations.ts'
import { StateKeys } from './state-keys.ts'
import { type LookupOptions, NEW_HEAD, StateLookups, type Validity } from './state-lookups.ts'
import { type StateEntry, stateReads, TagStateStore, type TagStateStoreDeps } from './tag-state-store.ts'

/** `stale` means that all invalidations since the entry's moment were soft. */
export type Freshness = 'fresh' | 'stale' | 'dead'

/** A moment in its parsed form. */
export type TagStamp = Pick<TagHeader, 'origin' | 'moment'>

/** Lookups that a read started together with the request for its entry, by tag. */
export type Prefetched = ReadonlyMap<string, Promise<Validity>>

export interface Prepared {
  readonly stamp: TagStamp
  /** Resolves when the refills have ended. Never rejects. */
  readonly written: Promise<unknown>
}

export interface CheckOptions extends LookupOptions {
  /** Whether the entry may be served stale. Otherwise a stale entry counts as dead, and the `hard/` keys are not needed. */
  readonly allowStale: boolean
  readonly prefetched?: Prefetched | undefined
  /** Whether no family may answer for its tags. A load needs that, because its entry depends on their state once the family has changed. */
  readonly looksUpEachTag?: boolean
}

/** How a watch learns that an entry was invalidated. */
export interface TagDependency {
  /** The prefix of the scope's state. */
  readonly prefix: string
  readonly head: string
  /** The state keys. An invalidation of the entry deletes one of them, if it exists. */
  readonly keys: readonly string[]
  /** Checks the entry, and refills its state keys. `withoutState` means that the entry is fresh, but a key is not written yet. */
  check(): Promise<'fresh' | 'withoutState' | 'invalidated'>
}

export interface TagScopeDeps extends TagStateStoreDeps {
  readonly retries: InvalidationRetries
}

export class TagScope {
  readonly name: string
  readonly #retries: InvalidationRetries
  readonly #topology: Topology
  readonly #keys: StateKeys
  readonly #store: TagStateStore
  readonly #lookups: StateLookups
  /** By the key of a family, the latest moment that it failed to prove. Asking again would add a round trip to each hit of an older entry. */
  readonly #unproved = new Map<string, number>()
  #knownOrigin: string | null = null
  #knownWildcardOrigin: string | null = null

  constructor(name: string, deps: TagScopeDeps) {
    this.name = name
    this.#retries = deps.retries
    this.#topology = deps.topology
    this.#keys = new StateKeys(name)
    this.#store = new TagStateStore(deps)
    this.#lookups = new StateLookups(this.#store, deps.operations)
  }

  /** Empty until a node has answered. A client never changes its cluster afterwards. */
  get origin(): string {
    if (this.#knownOrigin !== null) return this.#knownOrigin
    const { clusterId } = this.#topology
    if (clusterId === null) return ''
    this.#knownOrigin = tagOriginOf(clusterId, this.name)
    return this.#knownOrigin
  }

  /** The origin that entries with wildcards are stored with. */
  get wildcardOrigin(): string {
    if (this.origin === '') return ''
    this.#knownWildcardOrigin ??= wildcardOriginOf(this.origin)
    return this.#knownWildcardOrigin
  }

  /** Whether the moments of this origin belong to the scope. */
  owns(origin: string): boolean {
    return origin === this.origin || origin === this.wildcardOrigin
  }

  async moment(read: ReadBody, timeout: number): Promise<TagStamp> {
    const { head } = this.#keys
    const { validSince } = await this.#lookups.lookup({ chain: [head], options: { read, timeout, ttlMs: 0 } })
    // If the lookup could not create `head`, write it here, so that the caller learns the reason.
    const moment =
      validSince === Infinity
        ? (await this.#store.compareAndSet(head, NEW_HEAD, { timeout })).version
        : validSince
    return { origin: this.origin, moment }
  }

  /**
   * Makes the state of the tags exist for `ttlMs`, and takes a moment unless `since` is one of this scope. The state must exist before the
   * load, because a later refill may exceed the moment.
   */
  async prepare(tags: readonly string[], options: CheckOptions, since?: TagStamp): Promise<Prepared> {
    const refill = async (tag: string): Promise<readonly Validity[]> => {
      const early = options.prefetched?.get(tag)
      const state = early ?? this.#lookup('tag', tag, { ...options, allowStale: false })
      if (!options.allowStale) return [await state]
      const known = early && (await early)
      return Promise.all([state, this.#lookupHard(known, tag, options)])
    }
    const isGiven = since !== undefined && this.owns(since.origin)
    const [stamp, refilled] = await Promise.all([
      isGiven ? since : this.moment(options.read, options.timeout),
      Promise.all(tags.map(refill)),
    ])
    const states = refilled.flat()
    const written = Promise.all(states.map(async (state) => state.written))
    if (isGiven) return { stamp, written }
    // A refill may have found a later version of `head` than the read beside it. That version is a moment too.
    const numbers = states.map(({ validSince }) => validSince).filter(Number.isFinite)
    return { stamp: { ...stamp, moment: Math.max(stamp.moment, ...numbers) }, written }
  }

  /**
   * Returns one moment for an entry whose data has a moment for each tag. The oldest is always safe, but a tag that was refilled since
   * would end the entry at once. If no tag was invalidated since its own moment, the current moment is safe too. Never rejects.
   */
  async commonMoment(
    moments: ReadonlyMap<string, number>,
    { origin, tags }: Omit<TagHeader, 'moment'>,
    options: LookupOptions,
  ): Promise<number> {
    const oldest = [...moments.values()].reduce((one, other) => Math.min(one, other))
    const validUntil = async ([tag, moment]: readonly [string, number]): Promise<number> => {
      const { validSince, asOf } = await (this.#isWildcard(origin, tag)
        ? this.#lookupFamily(tag, options)
        : this.#lookup('tag', tag, { ...options, ttlMs: 0, allowStale: false }))
      return validSince <= moment ? asOf : oldest
    }
    // Hits read these families, so their state must exist, and be no newer than the entry.
    const families = [
      ...tags.filter((tag) => this.#isWildcard(origin, tag)),
      ...(groupedTags(tags)?.large.map(({ first }) => first) ?? []),
    ]
    const { read, timeout } = options
    try {
      const [{ moment }, refilled, all, bounds] = await Promise.all([
        this.moment(read, timeout),
        Promise.all(families.map((tag) => this.#lookupFamily(tag, options))),
        this.#store.read(this.#keys.all, read, { timeout }),
        Promise.all([...moments].map(validUntil)),
      ])
      // A running `invalidateAll` may not have reached the tags yet, and is only sure to end the entries from before its start.
      if (all.version > oldest) return oldest
      const current = Math.max(
        moment,
        ...refilled.map(({ validSince }) => validSince).filter(Number.isFinite),
      )
      await Promise.all(refilled.map(async ({ written }) => written))
      return bounds.reduce((one, other) => Math.min(one, other), Math.min(current, all.asOf))
    } catch {
      // The check after the write meets the same error.
      return oldest
    }
  }

  prefetch(tags: readonly string[], options: CheckOptions): Prefetched {
    // Skip the tags that a retry may invalidate. Their state could be read before it arrives, and be used when nothing is pending any more.
    const settled = this.#retries.isIdle
      ? tags
      : tags.filter((tag) => !this.#retries.mayInvalidate(this.name, tag))
    const prefetched = new Map(settled.map((tag) => [tag, this.#lookup('tag', tag, options)]))
    // Avoid unhandled rejections, because a read that misses does not need the results.
    for (const lookup of prefetched.values()) lookup.catch(() => undefined)
    return prefetched
  }

  /** Whether the near cache alone proves that the tags are valid since the stamp, and that their state needs no extension. */
  isFreshInMemory(
    { origin, moment }: TagStamp,
    tags: readonly string[],
    ttlMs: number,
    beside: Position,
  ): boolean {
    // A hit of the near cache notices each comparison of two origins.
    const hasWildcards = origin !== this.origin
    if (hasWildcards && origin !== this.wildcardOrigin) return false
    const groups = this.#retries.isIdle ? groupedTags(tags) : null
    if (groups === null) return this.#areFreshInMemory(hasWildcards, moment, tags, ttlMs, beside)
    for (const { first, tags: members } of groups.large) {
      const family = this.#store.peek(this.#keys.family(first), beside)
      if (
        !this.#proves(family, moment, ttlMs) &&
        !this.#areFreshInMemory(hasWildcards, moment, members, ttlMs, beside)
      )
        return false
    }
    return this.#areFreshInMemory(hasWildcards, moment, groups.others, ttlMs, beside)
  }

  #areFreshInMemory(
    hasWildcards: boolean,
    moment: number,
    tags: readonly string[],
    ttlMs: number,
    beside: Position,
  ): boolean {
    for (const tag of tags) {
      const isFamily = hasWildcards && isWildcard(tag)
      if (isFamily ? this.#isFamilyPending(tag) : this.#pendingKind(tag) !== null) return false
      const state = this.#store.peek(isFamily ? this.#keys.family(tag) : this.#keys.tag(tag), beside)
      if (!this.#proves(state, moment, ttlMs)) return false
    }
    return true
  }

  /** Whether the state is valid since the moment, and needs no extension. */
  #proves(state: StateEntry | null, moment: number, ttlMs: number): boolean {
    if (state === null || state.validSince === null || state.validSince > moment) return false
    return state.ttlMs >= ttlMs || this.#store.isReadOnly
  }

  async check(
    { origin, moment }: TagStamp,
    tags: readonly string[],
    options: CheckOptions,
  ): Promise<Freshness> {
    if (!this.owns(origin)) return 'dead'
    const checkTag = async (tag: string): Promise<Freshness> => {
      if (this.#isWildcard(origin, tag)) return this.#checkWildcard(tag, moment, options)
      // Ask before the lookups, because a retry that arrives during them would be in neither the queue nor their answers.
      const pending = this.#pendingKind(tag)
      let state: Validity | undefined
      if (pending === null) {
        state = await options.prefetched?.get(tag)
        if (state === undefined || state.ttlMs < options.ttlMs)
          state = await this.#lookup('tag', tag, options)
        if (state.validSince <= moment) return whenWritten(state, 'fresh')
      }
      if (pending === 'hard' || !options.allowStale) return 'dead'
      const hard = await this.#lookupHard(state, tag, options)
      return hard.validSince <= moment ? whenWritten(hard, 'stale') : 'dead'
    }
    const groups = options.looksUpEachTag === true ? null : groupedTags(tags)
    if (groups === null) return worstOf(await Promise.all(tags.map(checkTag)))
    const checkFamily = async (family: TagFamily): Promise<Freshness> =>
      this.#mayAskFamily(family, moment, options) && (await this.#isProvedByFamily(family, moment, options))
        ? 'fresh'
        : worstOf(await Promise.all(family.tags.map(checkTag)))
    const checks = [...groups.large.map(checkFamily), ...groups.others.map(checkTag)]
    return worstOf(await Promise.all(checks))
  }

  dependencyOf({ origin, moment }: TagStamp, tags: readonly string[], options: LookupOptions): TagDependency {
    const keyOf = (tag: string): string =>
      this.#isWildcard(origin, tag) ? this.#keys.family(tag) : this.#keys.tag(tag)
    const lookup = (tag: string): Promise<Validity> =>
      this.#isWildcard(origin, tag)
        ? this.#lookupFamily(tag, options)
        : this.#lookup('tag', tag, { ...options, allowStale: false })
    return {
      prefix: this.#keys.prefix,
      head: this.#keys.head,
      keys: tags.map(keyOf),
      check: async () => {
        const states = await Promise.all(tags.map(lookup))
        if (states.some(({ validSince }) => validSince > moment)) return 'invalidated'
        // During its refill a key is a placeholder, whose deletion no watch reports.
        return states.every(({ ttlMs, written }) => ttlMs > 0 && written === undefined)
          ? 'fresh'
          : 'withoutState'
      },
    }
  }

  /** A family has no `hard/` key, so a soft invalidation ends the entry too. */
  async #checkWildcard(wildcard: string, moment: number, options: LookupOptions): Promise<Freshness> {
    if (this.#isFamilyPending(wildcard)) return 'dead'
    const state = await this.#lookupFamily(wildcard, options)
    return state.validSince <= moment ? whenWritten(state, 'fresh') : 'dead'
  }

  /** The lookups of named tags are on their way, so their family would only add a round trip. */
  #mayAskFamily({ first, tags }: TagFamily, moment: number, { prefetched }: CheckOptions): boolean {
    if (moment <= (this.#unproved.get(this.#keys.family(first)) ?? -1)) return false
    return !this.#isFamilyPending(first) && !tags.every((tag) => prefetched?.has(tag))
  }

  /** Whether one read shows that no tag of the family was invalidated since the moment. It refills nothing. */
  async #isProvedByFamily({ first }: TagFamily, moment: number, options: LookupOptions): Promise<boolean> {
    const key = this.#keys.family(first)
    const state = await this.#store.read(key, options.read, { timeout: options.timeout })
    if (this.#proves(state, moment, options.ttlMs)) return true
    if (this.#unproved.size >= TAG_KEYS_MEMOIZED) this.#unproved.clear()
    this.#unproved.set(key, Math.max(moment, (state.validSince ?? 0) - 1, this.#unproved.get(key) ?? 0))
    return false
  }

  async invalidate(
    tags: readonly string[],
    isSoft: boolean,
    options: OperationOptions<Duration>,
    deadline: DeadlineScope,
  ): Promise<void> {
    for (let at = 0; at < tags.length; at += TAGS_PER_TRANSACTION) {
      const keys = this.#keys.invalidatedBy(tags.slice(at, at + TAGS_PER_TRANSACTION), isSoft)
      try {
        await this.#store.advance([this.#keys.head], keys, { ...options, ...deadline.callOptions() })
      } catch (error) {
        throw at === 0 ? error : partlyDone(error)
      }
    }
  }

  async invalidateAll(options: OperationOptions<Duration>): Promise<void> {
    const { all, head, prefixes } = this.#keys
    const begin = (): Promise<void> => this.#store.advance([all, head], [], options)
    await begin()
    try {
      for (;;) {
        // Work from parents to children, because a child that is deleted earlier could be refilled with its parent's old number.
        for (const prefix of prefixes) await this.#deleteState(prefix, options)
        // If `all` was evicted meanwhile, a load may have given old data a new moment.
        if ((await this.#store.read(all, stateReads.linearizable, options)).version > 0) return
        await begin()
      }
    } catch (error) {
      throw partlyDone(error)
    }
  }

  /** Deletes each batch's families too. Otherwise an entry that was built since the call, from an entry of the batch, would outlive it. */
  async #deleteState(prefix: string, options: OperationOptions<Duration>): Promise<void> {
    const keys: Uint8Array[] = []
    const families = new Set<string>()
    const deleteBatch = async (): Promise<void> => {
      await this.#store.advance([this.#keys.head], [...keys.splice(0), ...families], options)
      families.clear()
    }
    for await (const key of this.#store.keys(prefix, options)) {
      const family = this.#keys.parentOf(key)
      if (family !== null) families.add(family)
      if (keys.push(key) + families.size >= 3 * TAGS_PER_TRANSACTION) await deleteBatch()
    }
    if (keys.length > 0) await deleteBatch()
  }

  #pendingKind(tag: string): InvalidationKind | null {
    return this.#retries.pendingKind(this.name, tag)
  }

  #isFamilyPending(tag: string): boolean {
    return !this.#retries.isIdle && this.#retries.isFamilyPending(this.name, familyOf(tag))
  }

  #isWildcard(origin: string, tag: string): boolean {
    return origin !== this.origin && isWildcard(tag)
  }

  #lookupFamily(tag: string, options: LookupOptions): Promise<Validity> {
    return this.#lookups.lookup({ chain: [this.#keys.family(tag), this.#keys.head], options })
  }

  #lookup(kind: 'tag' | 'hard', tag: string, options: CheckOptions): Promise<Validity> {
    const keys = this.#keys
    const family = keys.family(tag)
    const hasSibling = kind === 'tag' && options.allowStale
    return this.#lookups.lookup({
      chain: [keys[kind](tag), family, keys.head],
      options,
      siblingOf: hasSibling ? () => [keys.hard(tag), family, keys.head] : undefined,
    })
  }

  /** Looks up the tag's `hard/` key, unless the lookup that found `state` has done so. */
  #lookupHard(state: Validity | undefined, tag: string, options: CheckOptions): Promise<Validity> {
    return state?.sibling ?? this.#lookup('hard', tag, options)
  }
}

const worstOf = (all: readonly Freshness[]): Freshness =>
  all.includes('dead') ? 'dead' : all.includes('stale') ? 'stale' : 'fresh'

/** An entry that stays depends on its state, so its check waits for the refill. The reload of a dead entry need not. */
const whenWritten = ({ written }: Validity, freshness: Freshness): Freshness | Promise<Freshness> =>
  written?.then(() => freshness) ?? freshness

/** The version has a fixed width, so that the moments of one scope sort as strings. */
export const formatMoment = ({ origin, moment }: TagStamp): Moment =>
  `${origin}-${String(moment).padStart(16, '0')}`

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function parseMoment(text: unknown): TagStamp {
  const [, origin, digits] = (typeof text === 'string' && /^([\da-f]{16})-(\d{16})$/.exec(text)) || []
  const moment = Number(digits)
  if (origin !== undefined && Number.isSafeInteger(moment)) return { origin, moment }
  throw argumentInvalid(`since must be the result of "await cache.moment()", got ${String(text)}`)
}

function partlyDone(error: unknown): unknown {
  if (!(error instanceof QuorateError)) return error
  return new QuorateError(
    error.code,
    'unknown',
    `only some tags may have been invalidated: ${error.message}`,
    {
      cause: error,
      hint: 'repeat the call',
    },
  )
}
