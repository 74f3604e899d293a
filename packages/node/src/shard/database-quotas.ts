// The quotas of the pinned databases. The pinned bytes of such a database's slot count against the database, and not against its shard
// (docs/internals/programs.md, "Pinned databases"). Stored replies and flushed entries count against neither.
//
// A program that would fit once the collector has freed the slot's garbage is refused as `OVERLOADED`, so that the client repeats it. A
// new leader assumes this until it has examined the slot's owner records. A program that makes at least twice as much garbage as it
// writes, such as a large trim, is admitted beyond the quota and on a full disk.
import {
  commandForms,
  type TransactionChange,
  CommandCursor,
  decodeSection,
  isCommandSection,
  isPinnedDatabaseSlot,
  PINNED_DATABASE_FRACTION,
  pinnedDatabases,
  slotAt,
  slotOf,
  type SlotSize,
  valueLength,
} from '@quorate/protocol'
import { ENTRY_OVERHEAD_BYTES, type ShardState, type ShardStats } from '@quorate/state-machine'

/** A program whose first write removes something may exceed the quota by this factor, so that workers can drain a full queue. */
export const REMOVAL_HEADROOM = 1.25

/** The shard's own limit, or the slot of a pinned database. */
export type QuotaId = 'shard' | number

export const quotaIdOf = (slot: number): QuotaId => (isPinnedDatabaseSlot(slot) ? slot : 'shard')

type PinnedState = Pick<ShardState, 'stats' | 'pinnedBytesIn' | 'flushes'>

const flushedBytesIn = (state: PinnedState, slot: number): number => state.flushes.of(slot)?.bytes ?? 0

/** Returns the size of the database in a slot, without the entries that a flush has yet to free. */
export const databaseBytesIn = (state: PinnedState, slot: number): number =>
  Math.max(0, state.pinnedBytesIn(slot) - flushedBytesIn(state, slot))

/**
 * Returns the shard's statistics for its status and metrics. Their readers subtract the sizes of the databases, and would take the flushed
 * entries for other keys.
 */
export function statsWithoutFlushed(state: PinnedState): ShardStats {
  const { stats } = state
  let bytes = 0
  for (const { slot } of state.flushes.all) bytes += state.pinnedBytesIn(slot) - databaseBytesIn(state, slot)
  return withoutPinned(stats, bytes)
}

/** Returns the shard's statistics with the sizes that count against its own limit. */
export function statsWithoutDatabases(state: PinnedState): ShardStats {
  const { stats } = state
  if (stats.pinnedBytes === 0) return stats
  let bytes = 0
  for (const { slot } of pinnedDatabases) bytes += state.pinnedBytesIn(slot)
  return withoutPinned(stats, bytes)
}

const withoutPinned = (stats: ShardStats, bytes: number): ShardStats =>
  bytes === 0 ? stats : { ...stats, bytes: stats.bytes - bytes, pinnedBytes: stats.pinnedBytes - bytes }

const databaseSlots = new Set(pinnedDatabases.map(({ slot }) => slot))

const ownBytesIn = (state: PinnedState, slot: number, all: number): number =>
  databaseSlots.has(slot) ? all - state.pinnedBytesIn(slot) : all

/** Returns the sizes of the slots that hold entries which count against the shard's own limit. */
export function slotSizesWithoutDatabases(state: ShardState): SlotSize[] {
  const sizes: SlotSize[] = []
  state.forEachSlotSize((slot, all) => {
    const bytes = ownBytesIn(state, slot, all)
    if (bytes > 0) sizes.push({ slot, bytes })
  })
  return sizes
}

/** Returns the largest of `slotSizesWithoutDatabases`, or null if there is none. Each status asks for it, so it builds no list. */
export function largestSlotWithoutDatabases(state: ShardState): SlotSize | null {
  let largest = { slot: 0, bytes: 0 }
  state.forEachSlotSize((slot, all) => {
    if (all <= largest.bytes) return
    const bytes = ownBytesIn(state, slot, all)
    if (bytes > largest.bytes) largest = { slot, bytes }
  })
  return largest.bytes === 0 ? null : largest
}

/** Returns the lowest size limit of the cluster with which the shard's databases are within their quotas. */
export const limitForDatabases = (state: PinnedState): number =>
  Math.ceil(
    Math.max(...pinnedDatabases.map(({ slot }) => databaseBytesIn(state, slot))) / PINNED_DATABASE_FRACTION,
  )

/** Returns the quota of each pinned database in bytes, or 0 for no limit. */
export const databaseQuotaOf = ({ bytesMax }: { readonly bytesMax: number }): number =>
  bytesMax * PINNED_DATABASE_FRACTION

export class DatabaseQuotas {
  readonly #map: { readonly bytesMax: number }
  readonly #replica: { readonly state: PinnedState }
  readonly #replyBytes: (slot: number) => number
  /** The growth that was admitted and is not yet applied, by slot. */
  readonly #pending = new Map<number, number>()
  /** The part of `#pending` that is only an upper bound: a native write is charged its whole size, even for an overwrite. */
  readonly #estimated = new Map<number, number>()

  constructor(
    map: { readonly bytesMax: number },
    replica: { readonly state: PinnedState },
    replyBytes: (slot: number) => number,
  ) {
    this.#map = map
    this.#replica = replica
    this.#replyBytes = replyBytes
  }

  fits(slot: number, growth: number, removesFirst = false): boolean {
    const quota = databaseQuotaOf(this.#map) * (removesFirst ? REMOVAL_HEADROOM : 1)
    const stored = databaseBytesIn(this.#replica.state, slot) + this.flushBacklog(slot)
    const bytes = stored + (this.#pending.get(slot) ?? 0) + growth
    return bytes <= quota || bytes - this.#replyBytes(slot) <= quota
  }

  /**
   * Returns the flushed bytes beyond those of one full database. They count against the quota until they are freed, or a client that fills
   * and flushes faster than the leader frees would fill the disk.
   */
  flushBacklog(slot: number): number {
    return Math.max(
      0,
      flushedBytesIn(this.#replica.state, slot) - databaseQuotaOf(this.#map) * REMOVAL_HEADROOM,
    )
  }

  /** Returns true if the growth may fit once this much of the database has been freed, and the pending native writes are applied. */
  mayFit(slot: number, growth: number, removesFirst: boolean, freedBytes: number): boolean {
    return this.fits(
      slot,
      growth -
        Math.min(freedBytes, databaseBytesIn(this.#replica.state, slot) - this.#replyBytes(slot)) -
        (this.#estimated.get(slot) ?? 0),
      removesFirst,
    )
  }

  /** A negative `growth` releases a reservation. */
  reserve(slot: number, growth: number, isEstimate: boolean): void {
    if (isEstimate) this.#estimated.set(slot, (this.#estimated.get(slot) ?? 0) + growth)
    this.#pending.set(slot, (this.#pending.get(slot) ?? 0) + growth)
  }
}

const cursor = new CommandCursor()

/**
 * Returns the slots in which a validated section may add pinned bytes, with the most that each may grow by. `lockGrowth` is that of a lock
 * section. A database must not be charged for the section's other keys, or a restore could not fill it up to its quota.
 */
export function pinnedGrowthBySlot(bytes: Uint8Array, lockGrowth: number): Map<number, number> {
  const growth = new Map<number, number>()
  if (!isCommandSection(bytes, 0)) {
    const { section } = decodeSection(bytes)
    return section.kind === 'lock' ? growth.set(slotOf(section.key), lockGrowth) : growth
  }
  cursor.attach(bytes)
  cursor.begin(0)
  while (cursor.next()) {
    const { op, pins, changes, keyAt, keyLength } = cursor
    if (!pins && changes === null) continue
    const slot = slotAt(bytes, keyAt, keyLength)
    const added =
      changes?.reduce((sum, change) => sum + bytesOf(change), 0) ??
      keyLength + (commandForms[op].storedBytesMax ?? cursor.valueLength) + ENTRY_OVERHEAD_BYTES
    growth.set(slot, (growth.get(slot) ?? 0) + added)
  }
  cursor.attach()
  return growth
}

const bytesOf = (change: TransactionChange): number =>
  'value' in change ? change.key.length + valueLength(change.value) + ENTRY_OVERHEAD_BYTES : 0
