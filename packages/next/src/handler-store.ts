// The reads, writes and invalidations that both handlers share. None of them rejects (docs/internals/tags.md, "Next.js").
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Cache, Entry, Moment, Tagging } from '@quorate/client'
import { CacheCircuitBreaker } from './cache-circuit-breaker.ts'
import { ChunkedStore, type Stored } from './chunked-store.ts'
import { InvalidationQueue } from './invalidation-queue.ts'
import { MomentLog } from './moment-log.ts'
import type { Lifetime } from './next-types.ts'
import type { Reporter } from './reporter.ts'
import { StaleReads } from './stale-reads.ts'
import { ALL_TAG, clientTag, hashOf, oldestMoment, withoutMoments } from './tags.ts'

export interface StoreOptions {
  readonly prefix: string
  readonly ttlMs: number
  readonly timeoutMs: number
  readonly report: Reporter
}

export interface EntryId {
  readonly kind: 'page' | 'fetch' | 'image' | 'function'
  /** Next.js's key, which can have any length. */
  readonly key: string
}

export interface Hit<Value> {
  readonly value: Value
  readonly isStale: boolean
  /** The value reflects all invalidations up to this moment. */
  readonly moment: Moment | undefined
}

export interface Load {
  /** May include moment tags. */
  readonly tags: readonly string[]
  /** A moment before the load began. Without one, nothing is stored. */
  readonly since: Moment | undefined
  readonly expireSeconds: number | undefined
}

export class HandlerStore {
  readonly moments: MomentLog = new MomentLog()
  readonly staleReads: StaleReads = new StaleReads()
  readonly report: Reporter
  readonly #ttlMs: number
  readonly #scope: Tagging
  readonly #entries: ChunkedStore
  readonly #breaker: CacheCircuitBreaker
  readonly #hard: InvalidationQueue
  readonly #soft: InvalidationQueue
  /**
   * Runs a function outside the render's async context. The client reads the time and random numbers, which would make Next.js abort a
   * prerender.
   */
  readonly #outsideRender = AsyncLocalStorage.snapshot()

  constructor(cache: Cache, { prefix, ttlMs, timeoutMs, report }: StoreOptions) {
    this.report = (...args) => this.#outsideRender(report, ...args)
    this.#ttlMs = ttlMs
    this.#scope = cache.keyspace(prefix, { tagScope: prefix })
    this.#entries = new ChunkedStore(cache, prefix)
    this.#breaker = new CacheCircuitBreaker(timeoutMs, () =>
      this.report('rendering without the cache', `a read has taken more than ${timeoutMs} ms`),
    )
    this.#hard = new InvalidationQueue(this.#scope, 'hard', report)
    this.#soft = new InvalidationQueue(this.#scope, 'soft', report)
  }

  /** Checks the reader's tags beside the entry's own, and records a moment for the load that may follow. */
  async get<Value>(id: EntryId, readerTags: readonly string[]): Promise<Hit<Value> | undefined> {
    const beforeCheck = this.moments.latest
    const [isHardPending, isSoftPending] = [this.#hard.snapshot(), this.#soft.snapshot()]
    const named = clientTags(readerTags)
    const entry = await this.#breaker.read(
      this.#run('cannot read', id, () => this.#readThenTakeMoment(keyOf(id), named)),
    )
    const tags = [...named, ...(entry?.tags ?? [])]
    if (entry === undefined || tags.some(isHardPending)) return undefined
    // Chunks get the client's longer timeout, because the cluster has just answered, and a large page is expensive to render.
    const value = await this.#run('cannot read', id, () => this.#entries.unpack(entry.value)).catch(
      () => undefined,
    )
    if (value === undefined) return undefined
    const isStale = entry.stale === true || tags.some(isSoftPending)
    return { value: value as Value, isStale, moment: isStale ? entry.moment : (beforeCheck ?? entry.moment) }
  }

  async set(id: EntryId, value: unknown, load: Load): Promise<void> {
    const since = oldestMoment(load.since, load.tags)
    const ttl = Math.min(this.#ttlMs, (load.expireSeconds ?? Infinity) * 1_000)
    if (since === undefined || ttl <= 0) return
    const options = { ttl, since, tags: clientTags(load.tags) }
    await this.#breaker.write(
      this.#run('cannot store', id, () => this.#entries.set(keyOf(id), value, options)),
    )
  }

  /** A soft invalidation has no deadline, so it is used only if all entries expire within the time that `durations` allows. */
  invalidate(tags: readonly string[], durations: Lifetime | undefined): Promise<void> {
    const isSoft = durations !== undefined && (durations.expire ?? Infinity) * 1_000 >= this.#ttlMs
    // Next.js joins a page's tags with commas, so a tag that contains a comma is stored in pieces. Invalidate those pieces too.
    const withPieces = tags.flatMap((tag) => [tag, ...tag.split(',')])
    return this.#outsideRender(() => (isSoft ? this.#soft : this.#hard).add(withPieces.map(clientTag)))
  }

  /** Reads the entry and then takes a moment. The read may refill tags, and their state could be newer than a moment taken before it. */
  async #readThenTakeMoment(key: string, tags: readonly string[]): Promise<Entry<Stored> | undefined> {
    try {
      return await this.#entries.getEntry(key, tags)
    } finally {
      // An unreadable value needs a moment too, or it would never be replaced.
      this.moments.add(await this.#scope.moment())
    }
  }

  /** Starts an operation, and reports its failure even if nobody waits for it any more. */
  #run<T>(summary: string, { kind, key }: EntryId, start: () => Promise<T>): Promise<T> {
    // The key of a function holds its arguments, which do not belong in a log.
    const subject = kind === 'page' ? `the page ${key}` : `an entry of the kind "${kind}"`
    return this.#outsideRender(() => {
      const operation = start()
      operation.catch((error: unknown) => this.report(summary, error, subject))
      return operation
    })
  }
}

/** Builds an entry's key. Next.js encodes binary arguments with lone surrogates, which JSON keeps distinct but UTF-8 would not. */
const keyOf = ({ kind, key }: EntryId): string => `${kind}:${hashOf(JSON.stringify(key))}`

const clientTags = (tags: readonly string[]): string[] => [ALL_TAG, ...withoutMoments(tags).map(clientTag)]
