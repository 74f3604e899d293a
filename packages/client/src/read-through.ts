// Starts a `getOrSet`: serves it from the near cache if possible, and otherwise assembles what the `fill` folder needs.
import { argumentInvalid } from './api/argument-invalid.ts'
import type { Duration } from './api/duration.ts'
import {
  type FillTimes,
  fillTimes,
  type GetOrSetOptions,
  type GetOrSetOutcome,
  type LoadContext,
  type Loader,
} from './api/get-or-set-options.ts'
import { keyBytes } from './api/key.ts'
import { namedError } from './api/named-error.ts'
import { checkOptions } from './api/option-rules.ts'
import { checkedTimeout, type Key } from './api/options.ts'
import { checkedConsistency, relaxedReadOf } from './api/read-options.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import type { ReadBody } from './calls/operation-body.ts'
import type { Generation } from './calls/pending-work.ts'
import type { KeyHandle } from './compound/key-handle.ts'
import { countNever, countOnce } from './fill/count-once.ts'
import { type FillResult, isStale } from './fill/fill.ts'
import { getOrSet } from './fill/get-or-set.ts'
import { leaseKeyOf } from './fill/lease.ts'
import { outerDependencies, outerWork } from './fill/recursion-guard.ts'
import { withStaleWindow } from './fill/with-stale-window.ts'
import type { KeyAccess } from './key-access.ts'
import type { TaggedReads, TagQuery } from './tagged-reads.ts'
import type { LoadDependencies } from './tags/dependencies.ts'
import type { Codec } from './values/codec.ts'
import { withStoredForm } from './values/stringify.ts'

export class ReadThrough {
  readonly #options: QuorateCacheOptions
  readonly #access: KeyAccess
  readonly #reads: TaggedReads
  readonly #codec: Codec
  /** Preallocated, because a hit of the near cache would notice the allocation. */
  readonly #leaseRead: ReadBody
  readonly #linearizableRead: ReadBody

  constructor(options: QuorateCacheOptions, access: KeyAccess, reads: TaggedReads, codec: Codec) {
    this.#options = options
    this.#access = access
    this.#reads = reads
    this.#codec = codec
    this.#leaseRead = { op: 'get', how: relaxedReadOf({}, 'lease'), isNear: options.isNear }
    this.#linearizableRead = { op: 'get', how: null, isNear: options.isNear }
  }

  async getOrSet<V>(
    key: Key,
    loader: Loader<V, LoadContext>,
    options: GetOrSetOptions<Duration>,
    report?: (outcome: GetOrSetOutcome) => void,
  ): Promise<V> {
    const generation = this.#options.work.begin(outerWork(this.#options.waiters))
    try {
      checkOptions(options, 'getOrSet')
      const { timeoutMs, operations } = this.#options
      const dependent = outerDependencies()
      const given = fillTimes(options, checkedTimeout(options.timeout, timeoutMs))
      // A loader gets no expired value, because its own entry would keep that value for a whole `ttl`.
      const times = dependent === undefined ? given : { ...given, revalidateMs: 0 }
      const body = this.#readBody(options)
      const known = this.#reads.tagsOf(options)
      const cached = operations.fromNearCache(key, body, options, this.#reads.seenInMemory(known, dependent))
      // Copy the key before the first `await`, because the caller may modify its array.
      const copied = typeof key === 'string' ? key : keyBytes(key)
      const hit = cached === null ? null : await cached
      if (hit?.value !== undefined && (hit.hasWindow || !isStale(hit, times))) {
        report?.('hit')
        return hit.value as V
      }
      // The near cache has counted a hit, but the read from the node decides.
      if (cached !== null) this.#options.calls.links.corrections.recount('hit', 'nothing')
      const load = withStoredForm(loader, this.#options.codec, this.#codec)
      const result = await this.#fill(
        keyBytes(copied),
        load,
        options,
        times,
        body,
        { known, dependent },
        generation,
      )
      if (result.outcome === 'failed') throw result.error
      report?.(result.outcome)
      return result.value
    } catch (error) {
      throw namedError(error, 'getOrSet', key)
    } finally {
      this.#options.work.end(generation)
    }
  }

  #fill<V>(
    key: Uint8Array,
    loader: Loader<V, LoadContext>,
    options: GetOrSetOptions<Duration>,
    times: FillTimes,
    body: ReadBody,
    {
      known,
      dependent,
    }: { readonly known: readonly string[]; readonly dependent: LoadDependencies | undefined },
    cause: Generation,
  ): Promise<FillResult<V>> {
    const { scopes, waiters, events, tagScope } = this.#options
    // Without a lease key there is no background reload, so a softly invalidated value would never be replaced.
    const leaseKey = times.staleMs > 0 ? leaseKeyOf(key) : null
    const read = this.#reads.stateRead({ consistency: body.how?.consistency ?? 'linearizable' })
    const query: TagQuery = {
      tags: known,
      allowStale: leaseKey !== null && dependent === undefined,
      read,
      dependent,
      staleMs: times.staleMs,
    }
    const handle = this.#access.of<V>(key, options, body, this.#reads.seen(query))
    const { corrections } = this.#options.calls.links
    const counted = countOnce(handle, corrections, times)
    const access =
      times.staleMs > 0 ? withStaleWindow(counted, times.staleMs, waiters.runtime.clock) : counted
    const tags = { scope: tagScope, known, isDeclared: (options.tags ?? this.#options.tags) !== undefined }
    const leaseAccess = (): KeyHandle | null => {
      const apart = leaseKeyOf(key)
      return apart && countNever(this.#access.of(apart, options), corrections)
    }
    if (known.length > 0)
      query.prefetched = tagScope.prefetch(known, {
        read,
        timeout: times.requestTimeoutMs,
        ttlMs: times.ttl ?? Infinity,
        allowStale: times.staleMs > 0,
      })
    const { signal } = options
    const { prefetched } = query
    const codec = this.#codec
    const fill = {
      key,
      waiters,
      scopes,
      cause,
      events,
      access,
      leaseKey,
      leaseAccess,
      codec,
      loader,
      tags,
      dependent,
      prefetched,
      times,
      signal,
    }
    return scopes.run({ timeoutMs: times.timeoutMs, signal }, (scope) => getOrSet(fill, scope))
  }

  /** Returns the read that `getOrSet` uses. It is never a stale read, which could reload an existing value or return a deleted one. */
  #readBody({ consistency }: GetOrSetOptions<Duration>): ReadBody {
    if (checkedConsistency(consistency, 'lease') === 'stale')
      throw argumentInvalid('getOrSet does not support stale reads: use "linearizable" or "lease"')
    const isLease = (consistency ?? this.#options.consistency) === 'lease'
    return isLease ? this.#leaseRead : this.#linearizableRead
  }
}
