// Keeps a pinned database within its quota by its eviction policy (docs/internals/eviction.md, "Databases with a policy").
//
// A round collects up to 1,000 victims from one page, and waits for their commit. A round after a refused write is urgent. A new leader
// counts reads for 2 s before it evicts, unless that is urgent.
//
// With the flag `inDatabases`, apply also removes pinned entries under a database's prefix. Pages, owner records and stored replies have
// other prefixes.
//
// The database's key counts usually show that no key can be evicted. If they include locks, or are still loading, it takes a revolution
// without an evictable key. That result holds until such a key is written.
import { encodeSection, limits, type Victim } from '@quorate/protocol'
import { asError, type Timer } from '@quorate/runtime'
import {
  type CopyStep,
  type DatabaseHand,
  type DatabaseRules,
  type ShardState,
  VictimBatch,
} from '@quorate/state-machine'
import { noopRequester } from '../base/requests.ts'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { Replica } from '../replication/group/replica.ts'
import { databaseQuotaOf } from './database-quotas.ts'
import { fetchRows } from './fetch-rows.ts'

/** Eviction begins at this fraction of the quota, so that writes go on meanwhile. A database never exceeds its quota, unlike a shard. */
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
/** The pause after a round without victims, which leaves the shard to its clients. */
const PAUSE_MS = 1
const RETRY_MS = 100

export interface DatabaseEvictorDeps {
  readonly host: Pick<ReplicaHost, 'map' | 'memory' | 'store' | 'timers' | 'turn' | 'now'>
  readonly replica: Replica<ShardState>
  readonly propose: () => void
  /** Returns the size of the slot's pinned pages that the collector is known to free. */
  readonly garbageBytes: (slot: number) => number
  /** Until this time, in ms, the leader has counted too few reads, and evicts only if that is urgent. */
  readonly warmAt: number
}

/** An evictor lives until its leader's term ends, or the settings change. */
export class DatabaseEvictor {
  readonly #deps: DatabaseEvictorDeps
  readonly #slot: number
  readonly #hand: DatabaseHand
  /** The size of the largest write that was refused for lack of space. Eviction frees enough space for it. */
  #neededBytes = 0
  /** True from `EVICTION_START` until the database is down to `EVICTION_END`. */
  #isShrinking = false
  /** True while a page is being read, an eviction is in the log, or the timer is set. */
  #isBusy = false
  #isStopped = false
  #timer: Timer | null = null

  constructor(deps: DatabaseEvictorDeps, rules: DatabaseRules) {
    this.#deps = deps
    this.#slot = rules.database.slot
    this.#hand = deps.replica.state.eviction.handOf(rules)
  }

  /** Evicts for a write that does not fit. Returns false if that cannot help, so that the write should fail instead of being repeated. */
  makeRoom(growth: number): boolean {
    if (growth > databaseQuotaOf(this.#deps.host.map) || this.#hand.isExhausted) return false
    this.#neededBytes = Math.max(this.#neededBytes, growth)
    this.maybeEvict()
    return true
  }

  maybeEvict(): void {
    const { host, replica, warmAt } = this.#deps
    const { state } = replica
    if (this.#isBusy || this.#isStopped || state.isPartlyApplied) return
    const bytes = this.#excess()
    if (bytes === 0 || this.#hand.isExhausted) {
      this.#neededBytes = 0
      this.#isShrinking = false
      return
    }
    const isUrgent =
      this.#neededBytes > 0 || bytes > databaseQuotaOf(host.map) * (EVICTION_URGENT - EVICTION_END)
    // Like any change, an eviction uses memory until the next checkpoint.
    if (host.memory.admission === 'overloaded') return this.#pause(RETRY_MS)
    if (!isUrgent && host.now() < warmAt) return this.#pause(RETRY_MS)
    const slot = state.slotContent(this.#slot)
    const pages = isUrgent ? URGENT_PAGES : 1
    const count = Math.min(
      pages * limits.evictEntries,
      Math.ceil((bytes * slot.count) / Math.max(1, slot.bytes)),
    )
    this.#isBusy = true
    this.#search(new VictimBatch({ bytes, count: Math.max(1, count), isUrgent }), pages - 1)
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
    this.#hand.stop()
  }

  /** Returns how many bytes to evict. */
  #excess(): number {
    const { host, replica, garbageBytes } = this.#deps
    const quota = databaseQuotaOf(host.map)
    // Known garbage counts as freed. Otherwise the database would be emptied while the collector works.
    const kept = replica.state.pinnedBytesIn(this.#slot) - garbageBytes(this.#slot)
    if (quota === 0 || kept <= 0) return 0
    const wanted = kept + this.#neededBytes
    this.#isShrinking ||= wanted > quota * EVICTION_START
    return this.#isShrinking ? Math.max(0, wanted - quota * EVICTION_END) : 0
  }

  /** Examines the next page, and up to `pagesLeft` more until the batch is full. */
  #search(batch: VictimBatch, pagesLeft: number): void {
    // Another revolution would find the same victims again, and only lower the counters of the other keys.
    const examined = (): void =>
      batch.isFull || pagesLeft === 0 || this.#hand.isAtStart
        ? this.#evict(batch.victims)
        : this.#search(batch, pagesLeft - 1)
    const keys = this.#hand.nextKeys()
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
      if (!rows.isCurrent) return this.#evict(batch.victims)
      this.#hand.examineKeys(keys, (key) => rows.peek(key), batch, state.lastVersion)
      examined()
    })
  }

  #afterRead<Rows>(read: Promise<Rows>, batch: VictimBatch, use: (rows: Rows) => void): void {
    const { replica } = this.#deps
    const { state } = replica
    read
      .then((rows) => {
        if (this.#isStopped || replica.condition !== 'live' || replica.state !== state) return
        // The state cannot be read between two parts of a log entry.
        if (state.isPartlyApplied) return this.#evict(batch.victims)
        use(rows)
      })
      .catch((error: unknown) => replica.failed(asError(error)))
  }

  #evict(all: readonly Victim[]): void {
    const { host, replica, propose } = this.#deps
    if (all.length === 0) return this.#pause(PAUSE_MS)
    const failed = (): void => this.#pause(RETRY_MS)
    for (let at = 0; at < all.length; at += limits.evictEntries) {
      const victims = all.slice(at, at + limits.evictEntries)
      // The log keeps the order of the sections, so the last one ends the round.
      const isLast = at + victims.length === all.length
      replica.proposals.enqueue({
        bytes: encodeSection({ kind: 'evict', group: replica.group, victims, inDatabases: true }),
        requester: isLast ? { answers: this.#resume, refused: failed, open: failed } : noopRequester,
      })
    }
    host.turn.at('propose', propose)
  }

  #pause(ms: number): void {
    this.#isBusy = true
    if (!this.#isStopped) this.#timer = this.#deps.host.timers.after(ms, this.#resume)
  }

  readonly #resume = (): void => {
    this.#isBusy = false
    this.maybeEvict()
  }
}
