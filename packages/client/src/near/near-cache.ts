// What this client keeps of the answers to its reads (docs/internals/near-cache.md). A kept answer serves three ways: a `lease` read takes it
// while its holding is trusted, a `stale` read while it is young enough, and every other read tells the node its version.
import { isUtf8 } from 'node:buffer'
import { type GroupId, isPlaceholder, ownedCopy } from '@quorate/protocol'
import type { Key } from '../api/options.ts'
import type { NearReadOptions } from '../calls/call.ts'
import type { AppliedAnswer } from '../calls/outcome.ts'
import type { ClientRuntime } from '../runtime.ts'
import { HeapSizeEstimator } from '../values/heap-size.ts'
import { CachedValue } from '../values/cached-value.ts'
import type { NearLease } from './near-lease.ts'

/** Memory that an entry takes beside its key and value: its place in the map, its objects, and rounding up by the allocator. */
const OVERHEAD_BYTES = 512
/** A smaller value is not kept merely for its version: to leave it out of an answer saves less than keeping it costs. */
const KNOWN_BYTES_MIN = 512
/**
 * A recall costs about as much as four reads at a node. A key that was read less often than that between its grant and its recall is not
 * asked for again for a while, which doubles each time. So a counter that all programs write is hardly ever remembered.
 */
const WORTHWHILE_READS = 4
const PAUSE_MS_MIN = 50
const PAUSE_MS_MAX = 2_000
/** Begins the name of a key that is not UTF-8. No valid text begins with this half of a surrogate pair. */
const BINARY = '\uDC00'

/** Returns the name under which a key is kept. A text is its own name, so that a read from memory need not encode it. */
export function nearName(key: Key): string {
  if (typeof key === 'string') return key[0] === BINARY ? '' : key
  const bytes = Buffer.from(key.buffer, key.byteOffset, key.byteLength)
  return isUtf8(bytes) ? bytes.toString('utf8') : BINARY + bytes.toString('latin1')
}

/** An answer as it has come from a node. */
export interface FetchedAnswer {
  readonly answer: AppliedAnswer
  readonly group: GroupId
  /** The answer was current at this moment or later, monotonic ms; minus infinity if nobody can tell. */
  readonly currentAt: number
  /** The same moment by the wall clock. */
  readonly currentAtWall: number
  readonly isStale: boolean
  /** Null unless the leader has allowed this client to remember the answer. */
  readonly nearLease: NearLease | null
}

export class NearCacheEntry extends CachedValue {
  /** The bytes of its value are never given to a user, who might write into them. */
  readonly answer: AppliedAnswer
  readonly group: GroupId
  /** The entry's memory without its decoded value. */
  readonly encodedBytes: number
  /** What the entry counts towards the limit. Invariant: 0 once the entry has left the cache. */
  bytes: number
  currentAt: number
  currentAtWall: number
  /** Invariant: not null only from a grant of this very answer until the recall of the key. */
  nearLease: NearLease | null
  /** Reads from memory since the grant. */
  reads = 0
  /** It was read since the last search for entries to drop. */
  isUsed = false
  /** For how long, and until when, the client does not ask to remember the key; ms, and monotonic ms. */
  pauseMs = 0
  pausedUntil: number = -Infinity
  readonly #cache: NearCache

  constructor(
    cache: NearCache,
    { answer, group, currentAt, currentAtWall, nearLease }: FetchedAnswer,
    bytes: number,
  ) {
    super()
    this.#cache = cache
    // A piece of Node's pool would keep the pool's whole slab of 8 KiB alive.
    this.answer = copyOf(answer, (value) => new Uint8Array(value))
    this.group = group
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
  /** By name. The first entries are the next to be dropped, unless they were used. */
  readonly #cached = new Map<string, NearCacheEntry>()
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

  /** Returns what a read that goes to a node tells it. */
  readOptions(name: string, isLease: boolean, now: number): NearReadOptions {
    const cached = this.#cached.get(name)
    if (cached === undefined) return { name, known: null, remembers: isLease }
    cached.isUsed = true
    const known = cached.answer.result.type === 'entry' ? cached.answer.result : null
    return { name, known, remembers: isLease && now >= cached.pausedUntil }
  }

  /** Keeps an answer, also a miss, if a later read can use it. Drops entries that were not used lately if memory is short. */
  store(name: string, fetched: FetchedAnswer): void {
    const { answer, currentAt, isStale } = fetched
    const before = this.#cached.get(name)
    // A placeholder stands for a load that is under way, and its readers have to see the log time of the shard.
    const nearLease = isLoading(answer) ? null : fetched.nearLease
    if (before !== undefined && nearLease === null) {
      if (versionOf(before.answer) === versionOf(answer)) {
        if (currentAt <= before.currentAt) return
        before.currentAt = currentAt
        before.currentAtWall = fetched.currentAtWall
        return
      }
      // A replica may be behind the leader.
      if (isStale && (before.currentAt >= currentAt || before.nearLease?.isValid(this.#clock) === true))
        return
    }
    const size = valueBytes(answer)
    const isUseful = nearLease !== null || (isStale && currentAt > -Infinity) || size >= KNOWN_BYTES_MIN
    if (before === undefined && !isUseful) return
    this.#drop(name)
    const bytes = name.length + size + OVERHEAD_BYTES
    if (bytes > this.#bytesMax) return
    this.#evictFor(bytes)
    const cached = new NearCacheEntry(this, { ...fetched, nearLease }, bytes)
    cached.pauseMs = before?.pauseMs ?? 0
    cached.pausedUntil = before?.pausedUntil ?? -Infinity
    this.#cached.set(name, cached)
    this.#bytes += bytes
  }

  /** Counts the entry's decoded value, which its first read from memory makes. Returns false if the two exceed the limit by themselves. */
  reserve(cached: NearCacheEntry, decoded: unknown): boolean {
    if (cached.bytes === 0) return false
    const wanted = cached.encodedBytes + this.#heapSizes.of(decoded)
    const fits = wanted <= this.#bytesMax
    this.#resize(cached, fits ? wanted : cached.encodedBytes)
    this.#evictFor(0)
    return fits
  }

  /** Takes back what this holding got for the key. The answer stays, as its version may still be the newest. */
  invalidate(name: string, nearLease: NearLease): void {
    const cached = this.#cached.get(name)
    if (cached?.nearLease !== nearLease) return
    cached.nearLease = null
    cached.pauseMs =
      cached.reads >= WORTHWHILE_READS ? 0 : Math.min(PAUSE_MS_MAX, 2 * cached.pauseMs || PAUSE_MS_MIN)
    cached.pausedUntil = this.#clock.monotonicMs() + cached.pauseMs
  }

  /** An entry that was used since it last stood first goes to the end once more, so that a read from memory only has to set a flag. */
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

function isLoading(answer: AppliedAnswer): boolean {
  const bytes = bytesIn(answer)
  return bytes !== null && isPlaceholder(bytes)
}

/** Copies the value's bytes: users may write into what they get. */
export function copyOf(
  answer: AppliedAnswer,
  copy: (bytes: Uint8Array) => Uint8Array = ownedCopy,
): AppliedAnswer {
  const { result } = answer
  if (result.type !== 'entry' || result.value.type !== 'bytes') return answer
  return { ...answer, result: { ...result, value: { ...result.value, bytes: copy(result.value.bytes) } } }
}
