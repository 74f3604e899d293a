// Samples the sizes of the entries in the shards that this node leads. The store lists a slot in the order of its keys, so the beginning of
// a large slot, such as a pinned database or a popular hash tag, says nothing about the rest. The sample therefore has three strata:
//
// - Entries in memory are chosen by the hashes of their keys, which is uniform within a slot too.
// - Cold entries of ordinary slots are read slot by slot, from a random slot on.
// - Cold entries of large slots are read in order, and stand only for themselves. What remains of them is reported as `unsampledBytes`.
import { type GroupId, KeyMap, slotOf, valueLength } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { HASHES, isServed, keyName, type ShardState, sizeWithPages } from '@quorate/state-machine'
import type { NodeContext } from '../../base/context.ts'
import type { WeightedItem } from './frequent-items.ts'
import { prefixesOf } from './key-name.ts'
import { largestPrefixes, type PrefixSize, type SampledEntry, SizeTally } from './size-tally.ts'
import { PAGE_ENTRIES, type ScannedShard, SlotWalk, type WalkedPage } from './slot-walk.ts'

/** A step in memory visits about this many records, which takes as long as a page from the store. */
const STEP_RECORDS = 300
/** A step copies the keys, so it visits fewer records once the keys of a step have exceeded 256 KiB. */
const STEP_KEY_BYTES = 262_144
/** The pause after each step and page, extended for large values, keeps each below 5 % of the event loop's time. */
const PAUSE_MS = 20
const BYTES_PER_MS = 20_000
/** A slot is large if it has this many times the average number of entries, and a page more. */
const LARGE_SLOT_FACTOR = 4
/** Chance and concurrent writes explain a difference of up to this fraction between the estimates and the shards' true size. */
const TOLERANCE = 0.1
/** The list of largest keys is trimmed to this length whenever it exceeds twice that length. */
const KEPT = 100

export interface SampledShard {
  readonly group: GroupId
  readonly shard: ScannedShard & {
    readonly state: Pick<
      ShardState,
      'cache' | 'clock' | 'forEachSlotSize' | 'slotContent' | 'slotOwner' | 'stats'
    >
  }
}

type SampleDeps = Pick<NodeContext, 'timers' | 'random'>

/** The part of one shard that the sample has read. */
export interface ShardCoverage {
  readonly entries: number
  /** The size of these entries, with the pages of collections. */
  readonly bytes: number
  /** The walks, through memory and the store, that have not reached their end. At 0, the sample has seen the whole shard. */
  readonly openWalks: number
}

interface Source extends SampledShard {
  readonly coverage: { -readonly [Name in keyof ShardCoverage]: number }
}

interface ColdWalk {
  readonly source: Source
  readonly walk: SlotWalk
  /** The entries of ordinary slots that are not finished yet. Null in a walk of large slots. */
  readonly unfinished: Map<number, SampledEntry[]> | null
}

export class SizeSample {
  readonly #deps: SampleDeps
  readonly #below: string
  readonly #sources: readonly Source[]
  readonly #inMemory = new SizeTally()
  readonly #inOrdinarySlots = new SizeTally()
  readonly #inLargeSlots = new SizeTally()
  readonly #firstHash: number
  #hashesVisited = 0
  /** It begins low, because the length of the keys is still unknown. */
  #stepRecords = PAGE_ENTRIES
  readonly #walks: ColdWalk[] = []
  #ordinarySlots = 0
  #ordinarySlotsRead = 0
  /** By name, because an entry that leaves memory during the sample can be seen twice. */
  #largest = new KeyMap<string, number>()
  /** An entry that is no larger than this cannot be among the largest. */
  #largestFloor = 0
  #stepTimer: Timer | null = null
  #pageTimer: Timer | null = null
  #hasEnded = false

  /** Only keys with the prefix `below` are listed and grouped. */
  constructor(deps: SampleDeps, shards: readonly SampledShard[], below: string) {
    this.#deps = deps
    this.#below = below
    this.#sources = shards.map(({ group, shard }) => ({
      group,
      shard,
      coverage: { entries: 0, bytes: 0, openWalks: 1 },
    }))
    this.#firstHash = Math.floor(deps.random.next() * HASHES)
    this.#inLargeSlots.fraction = 1
    for (const source of this.#sources) if (!source.shard.state.cache.holdsAll) this.#planWalks(source)
    this.#step()
    this.#nextPage()
  }

  /** The number of entries sampled. */
  get entries(): number {
    return this.#sources.reduce((sum, { coverage }) => sum + coverage.entries, 0)
  }

  /** The bytes of the shards that no estimate includes. */
  get unsampledBytes(): number {
    if (this.#sources.every(({ coverage }) => coverage.openWalks === 0)) return 0
    const total = this.#sources.reduce((sum, { shard }) => sum + shard.state.stats.bytes, 0)
    const rest = this.#strata.reduce((left, { bytes, scale }) => left - bytes * scale, total)
    return rest > TOLERANCE * total ? Math.round(rest) : 0
  }

  /** Returns undefined for a shard that the node did not lead when the sample began. */
  coverageOf(group: GroupId): ShardCoverage | undefined {
    return this.#sources.find((source) => source.group === group)?.coverage
  }

  largestKeys(count: number): WeightedItem[] {
    return [...this.#largest]
      .map(([name, weight]) => ({ name, weight }))
      .toSorted((one, other) => other.weight - one.weight)
      .slice(0, count)
  }

  largestPrefixes(count: number): PrefixSize[] {
    return largestPrefixes(this.#strata, count)
  }

  end(): void {
    this.#hasEnded = true
    this.#stepTimer?.cancel()
    this.#pageTimer?.cancel()
  }

  get #strata(): readonly SizeTally[] {
    return [this.#inMemory, this.#inOrdinarySlots, this.#inLargeSlots]
  }

  /** Visits the next range of hashes in all shards, so that one factor holds for all of them. */
  #step(): void {
    const records = this.#sources.reduce((sum, { shard }) => sum + shard.state.cache.records, 0)
    const from = (this.#firstHash + this.#hashesVisited) % HASHES
    const wanted = Math.ceil((HASHES * this.#stepRecords) / Math.max(1, records))
    const hashes = Math.min(wanted, HASHES - this.#hashesVisited, HASHES - from)
    let keyBytes = 0
    for (const source of this.#sources) {
      const { state } = source.shard
      const hasUnserved = state.stats.unservedBytes > 0
      for (const { key, bytes } of state.cache.entrySizes(from, from + hashes, state.clock)) {
        keyBytes += key.length
        // Two shards hold the entries of a moving slot.
        if (hasUnserved && !isServed(state.slotOwner(slotOf(key)).state)) continue
        this.#inMemory.add(this.#note(source, key, bytes))
      }
    }
    this.#stepRecords = Math.min(
      STEP_RECORDS,
      Math.ceil((this.#stepRecords * STEP_KEY_BYTES) / Math.max(1, keyBytes)),
    )
    this.#hashesVisited += hashes
    this.#inMemory.fraction = this.#hashesVisited / HASHES
    if (this.#hashesVisited < HASHES) this.#stepTimer = this.#deps.timers.after(PAUSE_MS, () => this.#step())
    else for (const { coverage } of this.#sources) coverage.openWalks -= 1
  }

  #planWalks(source: Source): void {
    const { state } = source.shard
    const { keys, slots } = state.stats
    const entriesMax = PAGE_ENTRIES + (LARGE_SLOT_FACTOR * keys) / Math.max(1, slots)
    const ordinary: number[] = []
    const large: number[] = []
    state.forEachSlotSize((slot) =>
      (state.slotContent(slot).count > entriesMax ? large : ordinary).push(slot),
    )
    this.#ordinarySlots += ordinary.length
    for (const some of [ordinary, large].filter(({ length }) => length > 0)) {
      const from = Math.floor(this.#deps.random.next() * some.length)
      const walk = new SlotWalk(
        source.group,
        source.shard,
        some.toSorted((one, other) => one - other),
        from,
      )
      this.#walks.push({ source, walk, unfinished: some === ordinary ? new Map() : null })
      source.coverage.openWalks += 1
    }
  }

  /** Reads one page of the next walk, in round-robin order. A walk that is refused stays open. */
  #nextPage(): void {
    const cold = this.#walks.shift()
    cold?.walk.next((page) => {
      if (this.#hasEnded) return
      if (page !== null) {
        this.#take(page, cold)
        if (cold.walk.isDone) cold.source.coverage.openWalks -= 1
        else this.#walks.push(cold)
      }
      const readBytes = (page?.entries ?? []).reduce(
        (sum, { key, value }) => sum + key.length + valueLength(value),
        0,
      )
      this.#pageTimer = this.#deps.timers.after(PAUSE_MS + readBytes / BYTES_PER_MS, () => this.#nextPage())
    })
  }

  #take({ entries, finished }: WalkedPage, { source, unfinished }: ColdWalk): void {
    for (const { key, value } of entries) {
      if (source.shard.state.cache.holds(key)) continue
      const entry = this.#note(source, key, sizeWithPages(key, value))
      const slot = slotOf(key)
      if (unfinished === null) this.#inLargeSlots.add(entry)
      else if (unfinished.get(slot)?.push(entry) === undefined) unfinished.set(slot, [entry])
    }
    if (unfinished === null) return
    for (const slot of finished) {
      this.#inOrdinarySlots.addUnit(unfinished.get(slot) ?? [])
      unfinished.delete(slot)
    }
    this.#ordinarySlotsRead += finished.length
    this.#inOrdinarySlots.fraction = this.#ordinarySlotsRead / this.#ordinarySlots
  }

  /** Counts an entry as seen, and keeps it if it is among the largest. */
  #note({ coverage }: Source, key: Uint8Array, bytes: number): SampledEntry {
    coverage.entries += 1
    coverage.bytes += bytes
    const name = keyName(key)
    const prefixes = prefixesOf(name, this.#below)
    if (prefixes !== null && bytes > this.#largestFloor) this.#largest.set(name, bytes)
    if (this.#largest.size > 2 * KEPT) {
      const kept = this.largestKeys(KEPT)
      this.#largest = new KeyMap()
      for (const one of kept) this.#largest.set(one.name, one.weight)
      this.#largestFloor = kept.at(-1)?.weight ?? 0
    }
    return { bytes, prefixes: prefixes ?? [] }
  }
}
