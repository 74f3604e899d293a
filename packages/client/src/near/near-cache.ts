// The client's in-process cache of read results (docs/internals/near-cache.md). A cached answer has three uses:
// - It serves `lease` reads while its lease is valid.
// - It serves `stale` reads while it is recent enough.
// - Other reads send its version, so that the node can omit an unchanged value.
//
// An entry counts as its key, its encoded value and 512 bytes. From its first read from memory on, the decoded value is kept too, and
// counts with an estimate of its size, which can far exceed the encoded size. A value that would exceed the whole limit is decoded for each
// read instead. The copies that readers get are not counted. The client trusts its memory for 150 ms after each renewal that it requests,
// and the leader waits up to 600 ms for a silent client.
//
// The log time of an answer from memory is that of the last renewal plus the time since, so a `ttl` runs down, and the client queries the
// leader once it has expired. After 2 ms of reads from memory in one turn, reads resolve at the end of the turn, so that a loop of them
// lets invalidations in.
import { isUtf8 } from 'node:buffer'
import {
  asKeyMap,
  decodeTaggedValue,
  type GroupId,
  isPlaceholder,
  isTagStateKey,
  ownedCopy,
  type TaggedValue,
  UNHASHED_LENGTH,
  type WindowedValue,
  windowIn,
} from '@quorate/protocol'
import type { Key } from '../api/options.ts'
import type { NearReadOptions } from '../calls/call.ts'
import type { AppliedAnswer } from '../calls/outcome.ts'
import type { ClientRuntime } from '../runtime.ts'
import { HeapSizeEstimator } from '../values/heap-size.ts'
import { isLargeHead } from '../values/large-value.ts'
import { CachedValue } from '../values/cached-value.ts'
import type { NearLease } from './near-lease.ts'

/** An entry's memory overhead beyond its key and value: the map slot, its objects, and allocator rounding. */
const OVERHEAD_BYTES = 512
/**
 * A value can be cached just to save bandwidth, because the node omits an unchanged value from its answer. That pays off only for values of
 * at least this size.
 */
const KNOWN_BYTES_MIN = 512
/**
 * The minimum number of hits that makes a key worth tracking, because an invalidation costs a node about as much as four reads. If a key is
 * invalidated sooner, the client stops requesting tracking for it, for a period that doubles each time. A counter that every client writes
 * is therefore rarely tracked.
 */
const WORTHWHILE_READS = 4
const PAUSE_MS_MIN = 50
const PAUSE_MS_MAX = 2_000
/** The prefix for the names of keys that are not UTF-8. It is a lone surrogate, so no valid string key starts with it. */
const BINARY = '\uDC00'

/** Returns the string under which a key is cached. A string key is used as is, so a cache hit does not have to encode it. */
export function nearName(key: Key): string {
  if (typeof key === 'string') return key[0] === BINARY ? '' : key
  const bytes = Buffer.from(key.buffer, key.byteOffset, key.byteLength)
  return isUtf8(bytes) ? bytes.toString('utf8') : BINARY + bytes.toString('latin1')
}

/** An answer received from a node. */
export interface FetchedAnswer {
  readonly answer: AppliedAnswer
  readonly group: GroupId
  /** The answer was current at this monotonic time in ms, or later; -Infinity if its age is unknown. */
  readonly currentAt: number
  /** `currentAt` on the wall clock. */
  readonly currentAtWall: number
  readonly isStale: boolean
  /** The lease under which the leader tracks this key for the client; null if the leader did not grant tracking. */
  readonly nearLease: NearLease | null
}

export class NearCacheEntry extends CachedValue {
  /** The value's bytes are never exposed to the user, who might modify them. */
  readonly answer: AppliedAnswer
  readonly tagged: TaggedValue | null
  readonly window: WindowedValue | null
  readonly group: GroupId
  /** Whether the key holds the state of a tag, whose reads are left out of the hit rate. */
  readonly isTagState: boolean
  /** The entry's size in memory, excluding its decoded value. */
  readonly encodedBytes: number
  /** The size charged against the cache's limit. Invariant: 0 once the entry has been removed from the cache. */
  bytes: number
  currentAt: number
  currentAtWall: number
  /** Invariant: non-null only while the leader tracks this exact answer, from its lease grant until the key is invalidated. */
  nearLease: NearLease | null
  /** The number of hits since the leader started tracking this entry. */
  reads = 0
  /** The id of the key's `KeyQueue`; 0 until a hit has needed it. */
  queueId = 0
  /** Whether the entry was read since the last eviction pass. */
  isUsed = false
  /** The backoff during which the client does not request tracking for this key: its length in ms, and its end in monotonic ms. */
  pauseMs = 0
  pausedUntil: number = -Infinity
  readonly #cache: NearCache

  constructor(
    cache: NearCache,
    name: string,
    { answer, group, currentAt, currentAtWall, nearLease }: FetchedAnswer,
    bytes: number,
  ) {
    super()
    this.#cache = cache
    // Allocate outside Node's Buffer pool, because a pooled slice would keep its whole slab alive.
    this.answer = copyOf(answer, (value) => new Uint8Array(value))
    this.tagged = taggedIn(this.answer)
    this.window = windowIn(this.tagged)
    this.group = group
    this.isTagState = name.includes('\0') && isTagStateKey(Buffer.from(name))
    this.encodedBytes = bytes
    this.bytes = bytes
    this.currentAt = currentAt
    this.currentAtWall = currentAtWall
    this.nearLease = nearLease
  }

  protected reserve(decoded: unknown): boolean {
    return this.#cache.reserve(this, decoded)
  }
}

export class NearCache {
  /** Hits that no renewal will report: stale reads, and the last reads under a lease that has ended. The next request carries them. */
  unreportedReads = 0
  /** How many of `unreportedReads` were reads of tag state. */
  unreportedStateReads = 0
  /** Keyed by `nearName`, in eviction order: the first entries are evicted next unless they were recently used. */
  #cached = new Map<string, NearCacheEntry>()
  readonly #clock: ClientRuntime['clock']
  readonly #bytesMax: number
  readonly #heapSizes = new HeapSizeEstimator()
  /** Invariant: the sum of the entries' `bytes`, and at most `#bytesMax`. */
  #bytes = 0

  constructor(bytesMax: number, clock: ClientRuntime['clock']) {
    this.#bytesMax = bytesMax
    this.#clock = clock
  }

  find(name: string): NearCacheEntry | undefined {
    return this.#cached.get(name)
  }

  /** Returns the near cache information to send with a read request. */
  readOptions(name: string, isLease: boolean, now: number): NearReadOptions {
    const cached = this.#cached.get(name)
    if (cached === undefined) return { name, known: null, remembers: isLease }
    cached.isUsed = true
    const known = cached.answer.result.type === 'entry' ? cached.answer.result : null
    return { name, known, remembers: isLease && now >= cached.pausedUntil }
  }

  /** Caches an answer, including a miss, if a later read can use it. Evicts entries that were not recently used to make space. */
  store(name: string, fetched: FetchedAnswer): void {
    const { answer, currentAt, isStale } = fetched
    // A hit is served without a request, and a head is of no use without one.
    if (answer.result.type === 'entry' && isLargeHead(answer.result.value)) return this.#drop(name)
    const before = this.#cached.get(name)
    // Never serve `lease` reads from a cached `getOrSet` placeholder. It marks a running load, and its readers need the shard's current log
    // time.
    const nearLease = isLoading(answer) ? null : fetched.nearLease
    if (before !== undefined && nearLease === null) {
      if (versionOf(before.answer) === versionOf(answer)) {
        if (currentAt <= before.currentAt) return
        before.currentAt = currentAt
        before.currentAtWall = fetched.currentAtWall
        return
      }
      // A stale read may come from a lagging replica, so it must not replace a newer or still leased entry.
      if (isStale && (before.currentAt >= currentAt || before.nearLease?.isValid(this.#clock) === true))
        return
    }
    const size = valueBytes(answer)
    const isUseful = nearLease !== null || (isStale && currentAt > -Infinity) || size >= KNOWN_BYTES_MIN
    if (before === undefined && !isUseful) return
    this.#drop(name)
    const bytes = name.length + size + OVERHEAD_BYTES + parsedTagBytes(answer)
    if (bytes > this.#bytesMax) return
    this.#evictFor(bytes)
    const cached = new NearCacheEntry(this, name, { ...fetched, nearLease }, bytes)
    cached.pauseMs = before?.pauseMs ?? 0
    cached.pausedUntil = before?.pausedUntil ?? -Infinity
    if (name.length >= UNHASHED_LENGTH) this.#cached = asKeyMap(this.#cached)
    this.#cached.set(name, cached)
    this.#bytes += bytes
  }

  /**
   * Charges the entry for its decoded value, which is created on the first hit. Returns false if the entry alone would then exceed the
   * cache's limit.
   */
  reserve(cached: NearCacheEntry, decoded: unknown): boolean {
    if (cached.bytes === 0) return false
    const wanted = cached.encodedBytes + this.#heapSizes.of(decoded)
    const fits = wanted <= this.#bytesMax
    this.#resize(cached, fits ? wanted : cached.encodedBytes)
    this.#evictFor(0)
    return fits
  }

  /** Stops serving the key under this lease. The answer stays cached, because its version may still be the latest. */
  invalidate(name: string, nearLease: NearLease): void {
    const cached = this.#cached.get(name)
    if (cached?.nearLease !== nearLease) return
    cached.nearLease = null
    cached.pauseMs =
      cached.reads >= WORTHWHILE_READS ? 0 : Math.min(PAUSE_MS_MAX, 2 * cached.pauseMs || PAUSE_MS_MIN)
    cached.pausedUntil = this.#clock.monotonicMs() + cached.pauseMs
  }

  /**
   * Second-chance eviction: an entry that was used since its last pass moves to the back instead of being evicted, so a hit only has to set
   * a flag.
   */
  #evictFor(bytes: number): void {
    for (const [name, oldest] of this.#cached) {
      if (this.#bytes + bytes <= this.#bytesMax) return
      this.#cached.delete(name)
      if (oldest.isUsed) this.#cached.set(name, oldest)
      else this.#resize(oldest, 0)
      oldest.isUsed = false
    }
  }

  #drop(name: string): void {
    const cached = this.#cached.get(name)
    if (cached !== undefined) this.#resize(cached, 0)
    this.#cached.delete(name)
  }

  #resize(cached: NearCacheEntry, bytes: number): void {
    this.#bytes += bytes - cached.bytes
    cached.bytes = bytes
  }
}

const versionOf = ({ result }: AppliedAnswer): number => (result.type === 'entry' ? result.version : 0)

const bytesIn = ({ result }: AppliedAnswer): Uint8Array | null =>
  result.type === 'entry' && result.value.type === 'bytes' ? result.value.bytes : null

const valueBytes = (answer: AppliedAnswer): number => bytesIn(answer)?.length ?? 0

function taggedIn(answer: AppliedAnswer): TaggedValue | null {
  const bytes = bytesIn(answer)
  return bytes === null ? null : decodeTaggedValue(bytes)
}

/** Estimates the memory of a parsed tag header: its objects, and a string for each tag. */
const parsedTagBytes = (answer: AppliedAnswer): number =>
  taggedIn(answer)?.tags.reduce((sum, tag) => sum + 32 + 2 * tag.length, OVERHEAD_BYTES) ?? 0

function isLoading(answer: AppliedAnswer): boolean {
  const bytes = bytesIn(answer)
  return bytes !== null && isPlaceholder(bytes)
}

/** Copies the value's bytes, because users may modify the arrays that they receive. */
export function copyOf(
  answer: AppliedAnswer,
  copy: (bytes: Uint8Array) => Uint8Array = ownedCopy,
): AppliedAnswer {
  const { result } = answer
  if (result.type !== 'entry' || result.value.type !== 'bytes') return answer
  return { ...answer, result: { ...result, value: { ...result.value, bytes: copy(result.value.bytes) } } }
}
