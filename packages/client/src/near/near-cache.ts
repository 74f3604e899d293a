// What this client keeps of the answers to its reads (docs/internals/near-cache.md). A kept answer serves three ways: a `lease` read takes it
// while its holding is trusted, a `stale` read while it is young enough, and every other read tells the node its version.
import { isUtf8 } from 'node:buffer'
import { type GroupId, isPlaceholder, ownCopy } from '@quorate/protocol'
import type { Key } from '../api/options.ts'
import type { NearReadOptions } from '../calls/call.ts'
import type { AppliedAnswer } from '../calls/outcome.ts'
import type { ClientRuntime } from '../runtime.ts'
import { HeapSizes } from '../values/heap-size.ts'
import { KeptValue } from '../values/kept-value.ts'
import type { Holding } from './holding.ts'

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
export interface Brought {
  readonly answer: AppliedAnswer
  readonly group: GroupId
  /** The answer was current at this moment or later, monotonic ms; minus infinity if nobody can tell. */
  readonly currentAt: number
  /** The same moment by the wall clock. */
  readonly currentAtWall: number
  readonly isStale: boolean
  /** Null unless the leader has allowed this client to remember the answer. */
  readonly holding: Holding | null
}

export class Kept extends KeptValue {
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
  holding: Holding | null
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
    { answer, group, currentAt, currentAtWall, holding }: Brought,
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
    this.holding = holding
  }

  protected reserve(decoded: unknown): boolean {
    return this.#cache.reserve(this, decoded)
  }
}

export class NearCache {
  /** By name. The first entries are the next to be dropped, unless they were used. */
  readonly #kept = new Map<string, Kept>()
  readonly #clock: ClientRuntime['clock']
  readonly #bytesMax: number
  readonly #heapSizes = new HeapSizes()
  /** Invariant: the sum of the entries' `bytes`, and at most `#bytesMax`. */
  #bytes = 0

  constructor(bytesMax: number, clock: ClientRuntime['clock']) {
    this.#bytesMax = bytesMax
    this.#clock = clock
  }

  find(name: string): Kept | undefined {
    return this.#kept.get(name)
  }

  /** Returns what a read that goes to a node tells it. */
  readOptions(name: string, isLease: boolean, now: number): NearReadOptions {
    const kept = this.#kept.get(name)
    if (kept === undefined) return { name, known: null, remembers: isLease }
    kept.isUsed = true
    const known = kept.answer.result.type === 'entry' ? kept.answer.result : null
    return { name, known, remembers: isLease && now >= kept.pausedUntil }
  }

  /** Keeps an answer, also a miss, if a later read can use it. Drops entries that were not used lately if memory is short. */
  keep(name: string, brought: Brought): void {
    const { answer, currentAt, isStale } = brought
    const before = this.#kept.get(name)
    // A placeholder stands for a load that is under way, and its readers have to see the log time of the shard.
    const holding = isLoading(answer) ? null : brought.holding
    if (before !== undefined && holding === null) {
      if (versionOf(before.answer) === versionOf(answer)) {
        if (currentAt <= before.currentAt) return
        before.currentAt = currentAt
        before.currentAtWall = brought.currentAtWall
        return
      }
      // A replica may be behind the leader.
      if (isStale && (before.currentAt >= currentAt || before.holding?.isTrusted(this.#clock) === true))
        return
    }
    const size = valueBytes(answer)
    const isUseful = holding !== null || (isStale && currentAt > -Infinity) || size >= KNOWN_BYTES_MIN
    if (before === undefined && !isUseful) return
    this.#drop(name)
    const bytes = name.length + size + OVERHEAD_BYTES
    if (bytes > this.#bytesMax) return
    this.#makeRoom(bytes)
    const kept = new Kept(this, { ...brought, holding }, bytes)
    kept.pauseMs = before?.pauseMs ?? 0
    kept.pausedUntil = before?.pausedUntil ?? -Infinity
    this.#kept.set(name, kept)
    this.#bytes += bytes
  }

  /** Counts the entry's decoded value, which its first read from memory makes. Returns false if the two exceed the limit by themselves. */
  reserve(kept: Kept, decoded: unknown): boolean {
    if (kept.bytes === 0) return false
    const wanted = kept.encodedBytes + this.#heapSizes.of(decoded)
    const fits = wanted <= this.#bytesMax
    this.#resize(kept, fits ? wanted : kept.encodedBytes)
    this.#makeRoom(0)
    return fits
  }

  /** Takes back what this holding got for the key. The answer stays, as its version may still be the newest. */
  invalidate(name: string, holding: Holding): void {
    const kept = this.#kept.get(name)
    if (kept?.holding !== holding) return
    kept.holding = null
    kept.pauseMs =
      kept.reads >= WORTHWHILE_READS ? 0 : Math.min(PAUSE_MS_MAX, 2 * kept.pauseMs || PAUSE_MS_MIN)
    kept.pausedUntil = this.#clock.monotonicMs() + kept.pauseMs
  }

  /** An entry that was used since it last stood first goes to the end once more, so that a read from memory only has to set a flag. */
  #makeRoom(bytes: number): void {
    for (const [name, oldest] of this.#kept) {
      if (this.#bytes + bytes <= this.#bytesMax) return
      this.#kept.delete(name)
      if (oldest.isUsed) this.#kept.set(name, oldest)
      else this.#resize(oldest, 0)
      oldest.isUsed = false
    }
  }

  #drop(name: string): void {
    const kept = this.#kept.get(name)
    if (kept !== undefined) this.#resize(kept, 0)
    this.#kept.delete(name)
  }

  #resize(kept: Kept, bytes: number): void {
    this.#bytes += bytes - kept.bytes
    kept.bytes = bytes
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
  copy: (bytes: Uint8Array) => Uint8Array = ownCopy,
): AppliedAnswer {
  const { result } = answer
  if (result.type !== 'entry' || result.value.type !== 'bytes') return answer
  return { ...answer, result: { ...result, value: { ...result.value, bytes: copy(result.value.bytes) } } }
}
