// Samples the entries of the shards that this node leads, starting at a random slot. Keys are assigned to slots by hash, so the first few
// thousand entries are representative.
import {
  type Answer,
  decodeCollectionHeader,
  type GroupId,
  type ScannedEntry,
  type ScanCursor,
} from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { ENTRY_OVERHEAD_BYTES, keyName } from '@quorate/state-machine'
import type { NodeContext } from '../../base/context.ts'
import type { ReadRequest } from '../../base/requests.ts'
import { FrequentItems, type WeightedItem } from './frequent-items.ts'
import { prefixesOf } from './key-name.ts'
import { slotBitmap } from '../../shard/moving-shard.ts'

/** A page of this many entries blocks the event loop for less than 1 ms, unless the values are large. */
const PAGE_ENTRIES = 100
/** The pause after each page, extended for large values, keeps the sample below 5 % of the event loop's time. */
const PAUSE_MS = 20
const BYTES_PER_MS = 20_000
/** The list of largest keys is trimmed to this length whenever it exceeds twice that length. */
const KEPT = 100

export interface SampledShard {
  readonly group: GroupId
  readonly shard: {
    /** Answers once, with a page of entries or a refusal. */
    read(read: ReadRequest): void
  }
  /** The slots that the shard owns. */
  readonly slots: readonly number[]
}

type SampleDeps = Pick<NodeContext, 'timers' | 'random'>

/** The part of one shard that the sample has read. */
export interface ShardCoverage {
  readonly entries: number
  /** The size of these entries, with the pages of collections. */
  readonly bytes: number
  /** The ranges that have not been read to their end. At 0, the sample has seen the whole shard. */
  readonly openRanges: number
}

type Coverage = { -readonly [Name in keyof ShardCoverage]: number }

interface ScanRange extends Pick<SampledShard, 'group' | 'shard'> {
  /** A bitmap of the slots that remain to be scanned. */
  readonly slots: Uint8Array
  readonly after: Uint8Array
  readonly coverage: Coverage
}

export class SizeSample {
  readonly prefixes: FrequentItems = new FrequentItems()
  readonly #deps: SampleDeps
  readonly #left: ScanRange[]
  readonly #coverage = new Map<GroupId, Coverage>()
  #largest: WeightedItem[] = []
  #readBytes = 0
  #pauseTimer: Timer | null = null
  #hasEnded = false

  constructor(deps: SampleDeps, shards: readonly SampledShard[]) {
    this.#deps = deps
    const halves = shards.map(({ group, shard, slots }) => {
      const from = Math.floor(deps.random.next() * slots.length)
      const coverage = { entries: 0, bytes: 0, openRanges: 0 }
      this.#coverage.set(group, coverage)
      return [slots.slice(from), slots.slice(0, from)].map((some) => ({
        group,
        shard,
        slots: slotBitmap(some),
        after: none,
        coverage,
      }))
    })
    this.#left = [0, 1]
      .flatMap((half) => halves.flatMap((both) => both[half] ?? []))
      .filter(({ slots }) => slots.some((bits) => bits !== 0))
    for (const { coverage } of this.#left) coverage.openRanges += 1
    this.#next()
  }

  /** The number of entries sampled. `bytes` is their total size. */
  get entries(): number {
    return [...this.#coverage.values()].reduce((sum, { entries }) => sum + entries, 0)
  }

  get bytes(): number {
    return [...this.#coverage.values()].reduce((sum, { bytes }) => sum + bytes, 0)
  }

  /** Returns undefined for a shard that the node did not lead when the sample began. */
  coverageOf(group: GroupId): ShardCoverage | undefined {
    return this.#coverage.get(group)
  }

  largest(count: number): WeightedItem[] {
    return this.#largest.toSorted((one, other) => other.weight - one.weight).slice(0, count)
  }

  end(): void {
    this.#hasEnded = true
    this.#pauseTimer?.cancel()
  }

  /** Reads one page from the next range, in round-robin order. */
  #next(): void {
    const range = this.#left.shift()
    if (range === undefined || this.#hasEnded) return
    const bytesBefore = this.#readBytes
    const ended = (): void => {
      if (this.#hasEnded) return
      const pauseMs = PAUSE_MS + (this.#readBytes - bytesBefore) / BYTES_PER_MS
      this.#pauseTimer = this.#deps.timers.after(pauseMs, () => this.#next())
    }
    range.shard.read({
      keys: [],
      scan: { group: range.group, slots: range.slots, after: range.after, prefix: none, limit: PAGE_ENTRIES },
      answers: ([answer]) => {
        const cursor = this.#take(answer, range.coverage)
        if (cursor !== null)
          this.#left.push({ ...range, slots: bitsFrom(range.slots, cursor.slot), after: cursor.after })
        ended()
      },
      // Skip this range. The shard has a new leader, has lost slots, or is overloaded.
      refused: ended,
    })
  }

  #take(answer: Answer | undefined, coverage: Coverage): ScanCursor | null {
    if (answer?.type !== 'applied' || answer.result.type !== 'page' || this.#hasEnded) return null
    for (const entry of answer.result.entries) this.#add(entry, coverage)
    if (answer.result.next === null) coverage.openRanges -= 1
    return answer.result.next
  }

  #add({ key, value }: ScannedEntry, coverage: Coverage): void {
    const valueBytes = value.type === 'bytes' ? value.bytes.length : INTEGER_BYTES
    // A scan skips the pages of a collection, so its head stands for them.
    const pageBytes = value.type === 'bytes' ? (decodeCollectionHeader(value.bytes)?.pageBytes ?? 0) : 0
    const bytes = key.length + valueBytes + ENTRY_OVERHEAD_BYTES + pageBytes
    this.#readBytes += bytes - pageBytes
    const name = keyName(key)
    coverage.entries += 1
    coverage.bytes += bytes
    for (const prefix of prefixesOf(name)) this.prefixes.add(prefix, bytes)
    this.#largest.push({ name, weight: bytes })
    if (this.#largest.length > 2 * KEPT) this.#largest = this.largest(KEPT)
  }
}

const INTEGER_BYTES = 8
const none = new Uint8Array()

/** Returns a copy of the bitmap with all slots before `slot` cleared. */
function bitsFrom(bits: Uint8Array, slot: number): Uint8Array {
  const left = bits.slice().fill(0, 0, slot >> 3)
  left[slot >> 3] = (left[slot >> 3] ?? 0) & (0xff << (slot & 7))
  return left
}
