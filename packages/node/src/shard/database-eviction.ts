// Decides when and how much a leader evicts from a pinned database (docs/internals/eviction.md, "Databases with a policy").
//
// A round collects victims from one page, or from several if it is urgent, and waits for their commit. A round after a refused write is
// urgent. A new leader counts reads for 2 s before it evicts, unless that is urgent.
//
// With the flag `inDatabases`, apply also removes pinned entries under a database's prefix. Pages, owner records and stored replies have
// other prefixes.
//
// If no key can be evicted, the database's key counts usually show that. If the counts include locks, or are still loading, the leader
// learns it only from a whole revolution of the hand that finds no evictable key. That result holds until such a key is written.
//
// The victims are removed by `evict`, because a program's deletions would look like DEL to watches and metrics, and would hold the shard's
// proposals. The keys with a deadline have no stored index, which would slow every write.
import { limits } from '@quorate/protocol'
import {
  type CopyStep,
  type DatabaseHand,
  type DatabaseRules,
  KEPT_FRACTION,
  VictimBatch,
  type VictimRequest,
} from '@quorate/state-machine'
import { databaseBytesIn, databaseQuotaOf } from './database-quotas.ts'
import { fetchRows } from './fetch-rows.ts'
import { type EvictionQuota, Evictor, type EvictorDeps } from './evictor.ts'

/**
 * Eviction begins at this fraction of the quota, so that writes go on meanwhile. A database never exceeds its quota, unlike a shard. If the
 * keys that the policy protects take more than this, all other keys go soon after they are written.
 */
export const EVICTION_START: number = 15 / 16
/** Eviction continues down to this fraction, so that not every write causes one. */
const EVICTION_END = 29 / 32
/** Above this fraction the writers are outrunning eviction, so a search is as urgent as for a refused write. */
const EVICTION_URGENT = 61 / 64
/**
 * An urgent round may read this many pages and propose as many sections, and any other round one. Each round waits for a commit, in which
 * the writers may add more keys than one page has victims.
 */
const URGENT_PAGES = 4
const pagesOf = (isUrgent: boolean): number => (isUrgent ? URGENT_PAGES : 1)

export interface DatabaseEvictionDeps extends EvictorDeps {
  /** Returns the size of the slot's stored replies and known garbage, or infinity until the leader has found the replies. */
  readonly garbageBytes: (slot: number) => number
  /** Until this time, in ms, the leader has counted too few reads, and evicts only if that is urgent. */
  readonly warmAt: number
}

/** An instance lives until its leader's term ends, or the settings change. */
export class DatabaseEviction implements EvictionQuota {
  readonly inDatabases = true
  readonly #deps: DatabaseEvictionDeps
  readonly #slot: number
  readonly #hand: DatabaseHand
  readonly #evictor: Evictor
  /** The size of the largest write that was refused for lack of space. Eviction frees enough space for it. */
  #neededBytes = 0
  /** True from `EVICTION_START` until the database is down to `EVICTION_END`. */
  #isShrinking = false
  #isStopped = false

  constructor(deps: DatabaseEvictionDeps, rules: DatabaseRules) {
    this.#deps = deps
    this.#slot = rules.database.slot
    this.#hand = deps.replica.state.eviction.handOf(rules)
    this.#evictor = new Evictor(deps, this)
  }

  get isEnforced(): boolean {
    return !this.#isStopped && this.#deps.replica.condition === 'live'
  }

  /** Evicts for a write that does not fit. Returns false if that cannot help, so that the write should fail instead of being repeated. */
  makeRoom(growth: number): boolean {
    if (growth > databaseQuotaOf(this.#deps.host.map) || this.#hand.isExhausted) return false
    this.#neededBytes = Math.max(this.#neededBytes, growth)
    this.maybeEvict()
    return true
  }

  maybeEvict(): void {
    if (this.isEnforced && !this.#deps.replica.state.isPartlyApplied) this.#evictor.beginRound()
  }

  stop(): void {
    this.#isStopped = true
    this.#evictor.cancelPause()
    this.#hand.stop()
  }

  nextRequest(): VictimRequest | null {
    const { host, replica } = this.#deps
    const bytes = this.#excess()
    if (bytes === 0 || this.#hand.isExhausted) {
      this.#neededBytes = 0
      this.#isShrinking = false
      this.#hand.rest()
      return null
    }
    const isUrgent =
      this.#neededBytes > 0 || bytes > databaseQuotaOf(host.map) * (EVICTION_URGENT - EVICTION_END)
    const slot = replica.state.slotContent(this.#slot)
    const count = Math.min(
      pagesOf(isUrgent) * limits.evictEntries,
      Math.ceil((bytes * slot.count) / Math.max(1, slot.bytes)),
    )
    const keptBytesMax =
      replica.state.eviction.keptBytesIn(this.#slot) - databaseQuotaOf(host.map) * KEPT_FRACTION
    return { bytes, count: Math.max(1, count), isUrgent, keptBytesMax }
  }

  search(request: VictimRequest): void {
    const { host, warmAt } = this.#deps
    if (!request.isUrgent && host.now() < warmAt) return this.#evictor.evict(null)
    this.#examinePages(new VictimBatch(request), pagesOf(request.isUrgent) - 1)
  }

  pauseMs(): number {
    return 0
  }

  /** Returns how many bytes to evict. */
  #excess(): number {
    const { host, replica, garbageBytes } = this.#deps
    const quota = databaseQuotaOf(host.map)
    // Known garbage counts as freed. Otherwise the database would be emptied while the collector works.
    const kept = databaseBytesIn(replica.state, this.#slot) - garbageBytes(this.#slot)
    if (quota === 0 || kept <= 0) return 0
    const wanted = kept + this.#neededBytes
    this.#isShrinking ||= wanted > quota * EVICTION_START
    return this.#isShrinking ? Math.max(0, wanted - quota * EVICTION_END) : 0
  }

  /** Examines the next page, and up to `pagesLeft` more until the batch is full. */
  #examinePages(batch: VictimBatch, pagesLeft: number): void {
    // Another revolution would find the same victims again, and only lower the counters of the other keys.
    const examined = (): void =>
      batch.isFull || pagesLeft === 0 || this.#hand.isAtStart
        ? this.#evictor.evict(batch.victims)
        : this.#examinePages(batch, pagesLeft - 1)
    const keys = this.#hand.nextKeys(batch)
    if (keys !== null) return this.#lookUp(keys, batch, examined)
    this.#walk(this.#deps.replica.state.beginCopy(this.#hand.nextPage(batch.request)), batch, examined)
  }

  #walk(step: CopyStep, batch: VictimBatch, examined: () => void): void {
    const { host, replica } = this.#deps
    const { group, generation, state } = replica
    if (step.type === 'fetch')
      return this.#afterRead(host.store.walk(group, generation, step.walk), batch, (walked) =>
        this.#walk(state.completeCopy(step.ticket, walked), batch, examined),
      )
    this.#hand.examine(step.page, batch, state.lastVersion)
    examined()
  }

  #lookUp(keys: readonly Uint8Array[], batch: VictimBatch, examined: () => void): void {
    const { host, replica } = this.#deps
    const { state } = replica
    const rows = state.programRows()
    const cold = keys.filter((key) => rows.needsFetch(key))
    this.#afterRead(fetchRows(host, replica, rows, cold), batch, () => {
      if (!rows.isCurrent) return this.#evictor.evict(batch.victims)
      this.#hand.examineKeys(keys, (key) => rows.peek(key), batch, state.lastVersion)
      examined()
    })
  }

  #afterRead<Rows>(read: Promise<Rows>, batch: VictimBatch, use: (rows: Rows) => void): void {
    this.#evictor.afterRead(read, (rows) => {
      // The state cannot be read between two parts of a log entry.
      if (this.#isStopped || this.#deps.replica.state.isPartlyApplied) this.#evictor.evict(batch.victims)
      else use(rows)
    })
  }
}
