// The tags of one scope: takes moments, decides whether an entry is fresh, and invalidates (docs/correctness.md, rule 34).
//
// A near cache parses the header once, and checks a hit synchronously if it holds the `tag/` keys. Otherwise reads share a lookup, but
// only one that has not started. A watch holds back later events and its cursor during a check.
import { createHash } from 'node:crypto'
import { QuorateError, type TagHeader } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { Duration } from '../api/duration.ts'
import type { Moment, OperationOptions } from '../api/options.ts'
import type { ReadBody } from '../calls/operation-body.ts'
import type { DeadlineScope } from '../compound/deadline-scope.ts'
import { TAGS_PER_TRANSACTION } from '../limits.ts'
import type { Topology } from '../route/topology.ts'
import type { InvalidationRetries } from './invalidation-retries.ts'
import type { InvalidationKind } from './pending-invalidations.ts'
import { StateKeys } from './state-keys.ts'
import { type LookupOptions, NEW_HEAD, StateLookups, type Validity } from './state-lookups.ts'
import { TagStateStore, type TagStateStoreDeps } from './tag-state-store.ts'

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
  #knownOrigin: string | null = null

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
    this.#knownOrigin = createHash('sha256').update(`${clusterId}\0${this.name}`).digest('hex').slice(0, 16)
    return this.#knownOrigin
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
      return Promise.all([state, this.#lookupHard(early && (await early), tag, options)])
    }
    const isGiven = since?.origin === this.origin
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
  isFreshInMemory({ origin, moment }: TagStamp, tags: readonly string[], ttlMs: number): boolean {
    for (const tag of tags) {
      if (this.#pendingKind(tag) !== null) return false
      const state = this.#store.peek(this.#keys.tag(tag))
      if (state === null || state.validSince === null || state.validSince > moment) return false
      if (state.ttlMs < ttlMs && !this.#store.isReadOnly) return false
    }
    return origin === this.origin
  }

  async check(
    { origin, moment }: TagStamp,
    tags: readonly string[],
    options: CheckOptions,
  ): Promise<Freshness> {
    if (origin !== this.origin) return 'dead'
    const checkTag = async (tag: string): Promise<Freshness> => {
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
    const all = await Promise.all(tags.map(checkTag))
    return all.includes('dead') ? 'dead' : all.includes('stale') ? 'stale' : 'fresh'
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
        await this.#store.advance(this.#keys.head, keys, { ...options, ...deadline.callOptions() })
      } catch (error) {
        throw at === 0 ? error : partlyDone(error)
      }
    }
  }

  /** Works from parents to children, because a child that is deleted earlier could be refilled with its parent's old number. */
  async invalidateAll(options: OperationOptions<Duration>): Promise<void> {
    const { head, prefixes } = this.#keys
    await this.#store.advance(head, [], options)
    try {
      for (const prefix of prefixes) {
        const keys: Uint8Array[] = []
        for await (const key of this.#store.keys(prefix, options))
          if (keys.push(key) === 3 * TAGS_PER_TRANSACTION)
            await this.#store.advance(head, keys.splice(0), options)
        if (keys.length > 0) await this.#store.advance(head, keys, options)
      }
    } catch (error) {
      throw partlyDone(error)
    }
  }

  #pendingKind(tag: string): InvalidationKind | null {
    return this.#retries.pendingKind(this.name, tag)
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
