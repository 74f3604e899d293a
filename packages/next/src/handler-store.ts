// The reads, writes and invalidations that both handlers share. None of them rejects (docs/internals/adapters.md, "Next.js").
import { AsyncLocalStorage } from 'node:async_hooks'
import {
  type Cache,
  type Entry,
  FOR_ADAPTER,
  type Moment,
  type Tagging,
  recountRead,
  uncounted,
} from '@quorate/client'
import { KeySet } from '@quorate/protocol'
import { isBuilding } from './build.ts'
import { CacheCircuitBreaker } from './cache-circuit-breaker.ts'
import { ChunkedStore, type ReplaceCondition, type StoredContent } from './chunked-store.ts'
import { Invalidations } from './invalidations.ts'
import { MomentHistory } from './moment-history.ts'
import { MomentLog } from './moment-log.ts'
import type { Lifetime } from './next-types.ts'
import type { Reporter } from './reporter.ts'
import { StaleDeadlines } from './stale-deadlines.ts'
import { StaleReads } from './stale-reads.ts'
import { ALL_TAG, clientTag, hashOf, oldestMoment, withoutMoments } from './tags.ts'

/** Keeps a key within 1,024 bytes, at up to three bytes per character. Stored entries are found only with this number. */
const ROUTE_LENGTH_MAX = 128

/** A witness must outlive the pages that replace the build's page, and each of their renders restarts the `ttl`. */
const WITNESS_TTL_MS = 365 * 86_400_000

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
  /** The path of a page, for people who read keys and logs. */
  readonly route?: string
}

export interface Hit<Value> {
  readonly value: Value
  readonly isStale: boolean
  /** The value reflects all invalidations up to this moment. */
  readonly moment: Moment | undefined
}

export interface RenderLoad {
  /** May include moment tags. */
  readonly tags: readonly string[]
  /** A moment before the load began. Without one, nothing is stored. */
  readonly since: Moment | undefined
  readonly expireSeconds: number | undefined
  readonly condition?: ReplaceCondition | undefined
}

export class HandlerStore {
  readonly #cache: Cache
  readonly moments: MomentLog = new MomentLog()
  readonly staleReads: StaleReads = new StaleReads()
  readonly report: Reporter
  readonly #ttlMs: number
  readonly #scope: Tagging
  readonly #entries: ChunkedStore
  readonly #deadlines: StaleDeadlines
  readonly #history: MomentHistory
  #keepsHistory = false
  readonly #breaker: CacheCircuitBreaker
  readonly #invalidations: Invalidations
  /**
   * Runs a function outside the render's async context. The client reads the time and random numbers, which would make Next.js abort a
   * prerender.
   */
  readonly #outsideRender = AsyncLocalStorage.snapshot()

  constructor(cache: Cache, { prefix, ttlMs, timeoutMs, report }: StoreOptions) {
    this.#cache = cache
    this.report = (...args) => this.#outsideRender(report, ...args)
    this.#ttlMs = ttlMs
    this.#scope = cache.keyspace(prefix, {
      ...FOR_ADAPTER,
      tagScope: prefix,
      retryInvalidations: { overflowTag: ALL_TAG },
    })
    this.#entries = new ChunkedStore(cache, prefix)
    this.#deadlines = new StaleDeadlines(cache, prefix, ttlMs)
    this.#history = new MomentHistory(cache, prefix)
    this.#breaker = new CacheCircuitBreaker(timeoutMs, () =>
      this.report('rendering without the cache', `a read has taken more than ${timeoutMs} ms`),
    )
    this.#invalidations = new Invalidations(this.#scope, (...args) => this.#allowStale(...args), report)
  }

  /** Starts to record the moments that `momentBefore` needs. */
  keepHistory(): void {
    this.#keepsHistory = true
  }

  /** Resolves with a moment that precedes the time, if one is known. An entry from longer than `ttl` ago gets none. */
  async momentBefore(id: EntryId, timeMs: number): Promise<Moment | undefined> {
    const current = this.moments.latest
    if (current === undefined || Date.now() - timeMs > this.#ttlMs) return undefined
    return this.#breaker.read(this.#run('cannot read', id, () => this.#history.before(timeMs, current)))
  }

  /**
   * Whether one of the tags was invalidated since the first call for this entry. That call stores a *witness*, an empty entry with the tags.
   * An earlier moment would not do: for a tag that no entry has yet, the invalidations of other tags count too. False without the cluster.
   */
  async isInvalidatedSinceFirstCall(id: EntryId, tags: readonly string[]): Promise<boolean> {
    const [key, since] = [`witness:${keyOf(id)}`, this.moments.latest]
    if (since === undefined) return false
    const options = { ttl: WITNESS_TTL_MS, since, tags: clientTags(tags), condition: 'ifAbsent' } as const
    const check = async (): Promise<boolean> => {
      await this.#entries.set(key, null, options)
      const witness = await uncounted(this.#cache, this.#entries.getEntry(key, []))
      return witness === undefined || witness.stale === true
    }
    return (await this.#breaker.read(this.#run('cannot read', id, check))) === true
  }

  /**
   * Checks the reader's tags beside the entry's own, and records a moment for the load that may follow. `onRead` also gets the version of
   * an entry that cannot be served, because the load must be able to replace it.
   */
  async get<Value>(
    id: EntryId,
    readerTags: readonly string[],
    onRead?: (version: number | undefined) => void,
  ): Promise<Hit<Value> | undefined> {
    const beforeCheck = this.moments.latest
    const named = clientTags(readerTags)
    const entry = await this.#breaker.read(
      this.#run('cannot read', id, () => this.#readThenTakeMoment(keyOf(id), named)),
    )
    onRead?.(entry?.version)
    if (entry === undefined) return undefined
    const tags = [...named, ...(entry.tags ?? [])]
    const isStale = entry.stale === true
    if (isStale && !(await this.#mayServeStale(id, tags, entry.moment))) return this.#missed()
    // Chunks get the client's longer timeout, because the cluster has just answered, and a large page is expensive to render.
    const value = await this.#run('cannot read', id, () => this.#entries.unpack(entry.value)).catch(
      () => undefined,
    )
    if (value === undefined) return this.#missed()
    return {
      value: value as Value,
      isStale,
      moment: isStale ? entry.moment : (beforeCheck ?? entry.moment),
    }
  }

  /** Like `get`, for an entry that the handler has just stored after a miss. It does not count in the hit rate. */
  readBack<Value>(id: EntryId): Promise<Hit<Value> | undefined> {
    const read = this.get<Value>(id, [])
    return this.#outsideRender(() => uncounted(this.#cache, read))
  }

  /** The entry was found, but cannot be served. */
  #missed(): undefined {
    this.#outsideRender(() => recountRead(this.#cache, 'hit', 'miss'))
  }

  async set(id: EntryId, value: unknown, load: RenderLoad): Promise<void> {
    const since = oldestMoment(load.since, load.tags)
    const ttl = Math.min(this.#ttlMs, (load.expireSeconds ?? Infinity) * 1_000)
    if (since === undefined || ttl <= 0) return
    const options = { ttl, since, tags: clientTags(load.tags), condition: load.condition }
    await this.#breaker.write(
      this.#run('cannot store', id, () => this.#entries.set(keyOf(id), value, options)),
    )
  }

  invalidate(tags: readonly string[], durations: Lifetime | undefined): Promise<void> {
    const staleMs = durations === undefined ? 0 : (durations.expire ?? Infinity) * 1_000
    // Next.js joins a page's tags with commas, so a tag that contains a comma is stored in pieces. Invalidate those pieces too.
    const withPieces = tags.flatMap((tag) => [tag, ...tag.split(',')])
    return this.#outsideRender(() => this.#invalidations.add(withPieces.map(clientTag), staleMs))
  }

  /** No entry lives until a deadline beyond `ttl`. If a nearer deadline cannot be stored, the entries must end at once. */
  async #allowStale(tags: readonly string[], afterMs: number): Promise<boolean> {
    if (afterMs >= this.#ttlMs) return true
    let isSet = false
    await this.#breaker.write(this.#deadlines.set(tags, afterMs).then(() => void (isSet = true)))
    return isSet
  }

  async #mayServeStale(id: EntryId, tags: readonly string[], moment: Moment | undefined): Promise<boolean> {
    // The pages of a build count as fresh at its start, so they must not contain stale data.
    if (isBuilding()) return false
    const allowed = this.#run('cannot read', id, () => this.#deadlines.allow([...new KeySet(tags)], moment))
    return (await this.#breaker.read(allowed)) === true
  }

  /** Reads the entry and then takes a moment. The read may refill tags, and their state could be newer than a moment taken before it. */
  async #readThenTakeMoment(key: string, tags: readonly string[]): Promise<Entry<StoredContent> | undefined> {
    try {
      return await this.#entries.getEntry(key, tags)
    } finally {
      // An unreadable value needs a moment too, or it would never be replaced.
      const moment = await this.#scope.moment()
      this.moments.add(moment)
      if (this.#keepsHistory) this.#history.add(moment)
    }
  }

  /** Starts an operation, and reports its failure even if nobody waits for it any more. */
  #run<T>(summary: string, { kind, route }: EntryId, start: () => Promise<T>): Promise<T> {
    // The key of a function holds its arguments, which do not belong in a log.
    const subject = route !== undefined ? `the page ${route}` : `an entry of the kind "${kind}"`
    return this.#outsideRender(() => {
      const operation = start()
      operation.catch((error: unknown) => this.report(summary, error, subject))
      return operation
    })
  }
}

/** Builds an entry's key. Next.js encodes binary arguments with lone surrogates, which JSON keeps distinct but UTF-8 would not. */
function keyOf({ kind, key, route }: EntryId): string {
  const label = route === undefined ? '' : `${route.slice(0, ROUTE_LENGTH_MAX).toWellFormed()}:`
  return `${kind}:${label}${hashOf(JSON.stringify(key))}`
}

const clientTags = (tags: readonly string[]): string[] => [ALL_TAG, ...withoutMoments(tags).map(clientTag)]
