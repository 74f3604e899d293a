/**
 * Chooses the entries to evict, by S3-FIFO (docs/internals/eviction.md). Unused keys leave from the small queue while it exceeds its share.
 * All other entries form the main queue, which is a clock. The host drives a search like this:
 *
 *     let step = state.eviction.begin(request)
 *     while (step.type === 'fetch') step = step.complete(await store.walk(..., step.walk))
 *     step.victims
 *
 * If the shard fits into memory, the hand moves over its records. Otherwise it walks the store in (slot, key) order, across slots, and
 * then the entries that have no row yet. A victim is only a key and a version, so a row that became outdated meanwhile does no harm.
 */
import { isCollectionKey, slotOf, type Victim } from '@quorate/protocol'
import type { DatabaseCounts } from '../databases/database-counts.ts'
import type { EntryTable } from '../entries/entry-table.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import type { ShardLoader } from '../loading/shard-loader.ts'
import type { EntryWalk, WalkedEntries } from '../reads/shard-scan.ts'
import type { SlotTable } from '../slots/slot-table.ts'
import { DatabaseHand, type DatabaseRules } from './database-hand.ts'
import { EvictionHand } from './eviction-hand.ts'
import type { KeptEntries } from './kept-entries.ts'
import type { S3Fifo, ShardUsage } from './s3-fifo.ts'
import type { QueuedKey } from './small-queue.ts'
import { type SparedEntry, StoreCursor } from './store-cursor.ts'
import { USES_MAX } from './use-counters.ts'
import { bytesFreedBy, VictimBatch, type VictimRequest } from './victim-batch.ts'

export type VictimStep =
  /** An empty list means that the search should be repeated, and null that nothing can be evicted at present. */
  | { readonly type: 'victims'; readonly victims: readonly Victim[] | null }
  | { readonly type: 'fetch'; readonly walk: EntryWalk; complete(walked: WalkedEntries): VictimStep }

/** The limits of one search. */
const QUEUE_STEPS_MAX = 4_096
const STORE_PAGES_MAX = 4
/** After this many revolutions without a victim the clock has none. The first may start in the middle, and the next only lower counters. */
const REVOLUTIONS_MAX = USES_MAX + 2
/** An urgent search that finds too few unused entries in the store takes this fraction of the others, the least used first. */
const URGENT_FRACTION = 1 / 4

export class VictimSearch {
  readonly #known: InMemoryEntries
  readonly #slots: SlotTable
  readonly #policy: S3Fifo
  readonly #loader: Pick<ShardLoader, 'hasLoaded'>
  readonly #databases: DatabaseCounts
  readonly #kept: KeptEntries
  readonly #hand: EvictionHand
  readonly #cursor: StoreCursor
  /** The revolutions of the clock since it last found a victim. */
  #revolutions = 0

  constructor(
    known: InMemoryEntries,
    slots: SlotTable,
    policy: S3Fifo,
    loader: Pick<ShardLoader, 'hasLoaded'>,
    { databases, kept }: { readonly databases: DatabaseCounts; readonly kept: KeptEntries },
  ) {
    this.#kept = kept
    this.#databases = databases
    this.#known = known
    this.#slots = slots
    this.#policy = policy
    this.#loader = loader
    this.#hand = new EvictionHand(known, slots, policy)
    this.#cursor = new StoreCursor(known, slots, policy)
  }

  /** Every replica calls this after applying entries, and when the limit changes. */
  setUsage(usage: ShardUsage): void {
    this.#policy.setUsage(usage)
  }

  /**
   * The size of the kept entries that count against the shard's limit, as far as they are loaded. An estimate for the other slots could be
   * far too high, because a hash tag or one long list puts many kept bytes into one slot.
   */
  get keptBytes(): number {
    return this.#kept.bytes
  }

  /** Returns the size of the kept entries of the pinned database in this slot, as far as they are loaded. After a flush it is a lower bound. */
  keptBytesIn(slot: number): number {
    return Math.max(0, this.#kept.pinnedBytesIn(slot) - (this.#slots.flushes.of(slot)?.bytes ?? 0))
  }

  /** Called when this replica becomes the leader. */
  beginWarmUp(): void {
    this.#policy.beginWarmUp()
  }

  /** Returns a new hand for a pinned database, whose entries `begin` never chooses. The database's previous hand becomes invalid. */
  handOf(rules: DatabaseRules): DatabaseHand {
    const { number, slot } = rules.database
    const counted = rules.policy === 'volatile-lru' ? 'expiring' : 'keys'
    const hand = new DatabaseHand(rules, {
      // The counts of a database cover only the keys that the loader has passed.
      countCandidates: () =>
        this.#loader.hasLoaded
          ? this.#databases.countIn(number, slot, counted)
          : this.#slots.contentOf(slot).count,
      age: (key) => this.#policy.age(this.#known.hash(key)),
    })
    this.#databases.onGrowth(number, (key, weight) => {
      if (counted === 'keys' || weight === 3) hand.addCandidate(key)
    })
    return hand
  }

  /** Only one search may run at a time. */
  begin(request: VictimRequest): VictimStep {
    // Until the loader has rebuilt the small queue, the clock would choose among entries of whose use it knows nothing.
    if (!this.#loader.hasLoaded && !request.isUrgent) return { type: 'victims', victims: null }
    const batch = new VictimBatch(request)
    this.#fromQueue(batch, () => this.#policy.isQueueOverShare)
    if (batch.isFull || this.#policy.isQueueOverShare) return { type: 'victims', victims: batch.victims }
    const { hot } = this.#known
    return hot.cold.isEmpty
      ? this.#fromMemory(batch, hot.tables)
      : this.#fromStore(batch, [], STORE_PAGES_MAX)
  }

  #fromQueue(batch: VictimBatch, isDue: () => boolean): void {
    for (let step = 0; step < QUEUE_STEPS_MAX && !batch.isFull && isDue(); step++) {
      const queued = this.#policy.shiftQueue()
      if (queued === undefined) return
      this.#judge(queued, batch)
    }
  }

  /** Adds a key from the small queue to the batch if it is unused. A key that is not chosen has thereby moved to the main queue. */
  #judge({ key, hash, version, entryBytes, isKept }: QueuedKey, batch: VictimBatch): void {
    if (isCollectionKey(key) || !this.#slots.isServed(slotOf(key))) return
    const { table, ref } = this.#known.locate(key, 0, key.length, hash)
    this.#known.clearLastResult()
    // A cold entry is not read here, because apply compares its version anyway (rule 23).
    const isChanged = ref === 0 ? !this.#known.mayBeCold(hash) : table.records.version(ref) !== version
    // The counter of a changed key is left alone, because the key may have been queued again.
    if (isChanged || this.#policy.promote(hash) || (isKept && batch.sparesKept)) return
    batch.add(key, version, ref === 0 ? entryBytes : bytesFreedBy(key, table.view(ref)), isKept)
    this.#policy.addGhost(hash)
  }

  #fromStore(batch: VictimBatch, spared: SparedEntry[], pagesLeft: number): VictimStep {
    const page = this.#cursor.plan(batch)
    // A revolution ends with the entries that the store does not have yet.
    if (page === null) return batch.isFull ? this.#result(batch) : this.#fromMemory(batch, [])
    return {
      type: 'fetch',
      walk: page.walk,
      complete: (walked) => {
        this.#cursor.complete(page, walked, batch, spared)
        if (!batch.isFull && pagesLeft > 1) return this.#fromStore(batch, spared, pagesLeft - 1)
        addLeastUsed(spared, batch)
        return this.#result(batch)
      },
    }
  }

  #fromMemory(batch: VictimBatch, clean: readonly EntryTable[]): VictimStep {
    const { frozen, active } = this.#known.overlay
    if (this.#hand.advance(frozen === null ? [...clean, active] : [...clean, frozen, active], batch)) {
      this.#revolutions += 1
      this.#cursor.rewind()
    }
    return this.#result(batch)
  }

  #result(batch: VictimBatch): VictimStep {
    const { victims } = batch
    if (victims.length > 0) this.#revolutions = 0
    if (victims.length > 0 || this.#revolutions < REVOLUTIONS_MAX) return { type: 'victims', victims }
    this.#revolutions = 0
    this.#fromQueue(batch, () => true)
    return { type: 'victims', victims: victims.length > 0 ? victims : null }
  }
}

/** If all entries have been used, the clock needs three revolutions to find a victim, which on disk takes too long. */
function addLeastUsed(spared: readonly SparedEntry[], batch: VictimBatch): void {
  const wanted = Math.ceil(spared.length * URGENT_FRACTION) - batch.victims.length
  if (wanted <= 0) return
  const leastUsed = spared.toSorted((left, right) => left.uses - right.uses).slice(0, wanted)
  for (const { key, version, freedBytes, isKept } of leastUsed)
    if (!batch.isFull && !(isKept && batch.sparesKept))
      batch.add(Uint8Array.from(key), version, freedBytes, isKept)
}
