// Lock support for a shard's replica. Every replica tracks which keys are locks, and the leader also keeps a lock table.
//
// Every replica notes the keys of locks as it applies them, including locks that a move or a restore writes. A replica that started from
// a checkpoint or a snapshot has not seen every lock. When it first leads, it searches the slots that hold pinned entries.
import { decodeLockValue, keyAfterDatabase, type StagedEntry, LEVEL_MIN } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { keyName, type ShardState } from '@quorate/state-machine'
import type { LockFigures } from '../../status.ts'
import { LockTable, type LockTableDeps } from './lock-table.ts'

/** The background search for locks pauses after each batch of this many rows. */
const SEARCH_ROWS = 256
const SEARCH_PAUSE_MS = 100

interface Rows {
  readonly slots: readonly number[]
  readonly after: Uint8Array
}

/** Reads the shard's rows page by page. Resolves with null if the replica has stopped or its state was replaced. */
export interface RowSource {
  entries(range: Rows & { readonly limit: number }): Promise<{
    readonly entries: readonly StagedEntry[]
    readonly next: { readonly slot: number; readonly after: Uint8Array } | null
  } | null>
}

export class ShardLocks {
  readonly #deps: LockTableDeps
  readonly #rows: RowSource
  #table: LockTable | null = null
  /** The state that `names` reflects, and the number of slot move steps last seen in that state. */
  #state: ShardState | null = null
  #slotSteps = 0
  /** True if the state came from a checkpoint or snapshot, so it may contain locks that this process never saw applied. */
  #needsSearch = false
  #searchPause: Timer | null = null
  /**
   * Set while this replica leads and has applied all entries of earlier terms. `since` is the monotonic time in ms at which it began to
   * serve its current slots.
   */
  #leadership: { readonly term: number; since: number } | null = null
  #isStopped = false

  constructor(host: LockTableDeps['host'], shard: LockTableDeps['shard'], rows: RowSource) {
    this.#deps = {
      host,
      shard,
      names: new Set(),
      counts: { grants: 0, renewals: 0, expiries: 0, missedTurns: 0 },
    }
    this.#rows = rows
  }

  /** Null unless the replica leads, and has applied all that earlier leaders committed. */
  get table(): LockTable | null {
    this.roleChanged()
    if (this.#leadership !== null) this.#table ??= new LockTable(this.#deps, this.#leadership.since)
    return this.#table
  }

  /** The number of locks that this replica knows of. */
  get count(): number {
    return this.#deps.names.size
  }

  get stats(): LockFigures {
    return { held: 0, waiters: 0, ...this.#table?.stats, ...this.#deps.counts }
  }

  roleChanged(): void {
    const { isLeader, raft } = this.#deps.shard.replica
    if (this.#leadership !== null && (!isLeader || raft.currentTerm !== this.#leadership.term))
      this.#endLeadership()
  }

  /** Called after each log entry is applied. */
  applied(index: number): void {
    const { host, shard, names } = this.#deps
    const { state, isLeader, raft } = shard.replica
    if (state !== this.#state) {
      this.#state = state
      this.#needsSearch = index > 1
      names.clear()
    }
    this.roleChanged()
    for (const change of state.lockChanges) {
      // Update the table before `names`, because the table recognises a new lock by its absence from `names`. A new lock needs no grace
      // period for an earlier leader's waiters.
      this.#table?.changed(change)
      if (change.lock === null) names.delete(keyName(change.key))
      else names.add(keyName(change.key))
    }
    if (state.slotSteps !== this.#slotSteps) {
      this.#slotSteps = state.slotSteps
      if (this.#leadership !== null) this.#leadership.since = host.now()
      this.#table?.slotsChanged()
    }
    if (isLeader && state.appliedTerm === raft.currentTerm && !this.#isStopped)
      this.#leadership ??= { term: raft.currentTerm, since: host.now() }
    this.startExpiry()
  }

  /** Starts the expiry timers of all locks, if this replica leads. Also called when the plan changes. */
  startExpiry(): void {
    const { host, shard, names } = this.#deps
    if (this.#leadership === null || (!this.#needsSearch && (this.#table !== null || names.size === 0)))
      return
    if (!host.hasLevel(LEVEL_MIN)) return
    if (names.size > 0) this.#table ??= new LockTable(this.#deps, this.#leadership.since)
    if (!this.#needsSearch) return
    this.#needsSearch = false
    this.#searchPause?.cancel()
    void this.#search({ slots: shard.replica.state.pinnedSlots(), after: new Uint8Array(0) })
  }

  stop(): void {
    this.#isStopped = true
    this.#searchPause?.cancel()
    this.#endLeadership()
  }

  #endLeadership(): void {
    const table = this.#table
    this.#leadership = null
    this.#table = null
    table?.end('NOT_LEADER')
  }

  /** Searches these rows for locks. Without the search, a dead holder's lock would never expire unless a client requested it. */
  async #search({ slots, after }: Rows): Promise<void> {
    const { host, names } = this.#deps
    const page = slots.length === 0 ? null : await this.#rows.entries({ slots, after, limit: SEARCH_ROWS })
    if (page === null || this.#isStopped) return
    const found = page.entries
      .filter(
        ({ pinned, value }) => pinned && value.type === 'bytes' && decodeLockValue(value.bytes) !== null,
      )
      .map(({ key }) => keyName(key))
    for (const name of found) names.add(name)
    if (found.length > 0) this.table?.adopt(found)
    const { next } = page
    if (next === null) return
    // A pinned database may have millions of rows, and none of them is a lock of this kind.
    const rest = {
      slots: slots.filter((slot) => slot >= next.slot),
      after: keyAfterDatabase(next.after) ?? next.after,
    }
    this.#searchPause = host.timers.after(SEARCH_PAUSE_MS, () => void this.#search(rest))
  }
}
