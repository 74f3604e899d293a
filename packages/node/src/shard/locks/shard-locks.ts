// Lock support for a shard's replica. Every replica tracks which keys are locks, and the leader also keeps a lock table.
//
// Every replica notes the keys of locks as it applies them, including locks that a move or a restore writes. A replica that started from
// a checkpoint or a snapshot learns of the older locks from the loader.
import { keyName, type ShardState } from '@quorate/state-machine'
import type { LockFigures } from '../../status.ts'
import { LockTable, type LockTableDeps } from './lock-table.ts'

export class ShardLocks {
  readonly #deps: LockTableDeps
  #table: LockTable | null = null
  /** The state that `names` reflects, and the number of slot move steps last seen in that state. */
  #state: ShardState | null = null
  #slotSteps = 0
  /**
   * Set while this replica leads and has applied all entries of earlier terms. `since` is the monotonic time in ms at which it began to
   * serve its current slots.
   */
  #leadership: { readonly term: number; since: number } | null = null
  #isStopped = false

  constructor(host: LockTableDeps['host'], shard: LockTableDeps['shard']) {
    this.#deps = {
      host,
      shard,
      names: new Set(),
      counts: { grants: 0, renewals: 0, expiries: 0, missedTurns: 0 },
    }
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

  /** Called after each page of the loader. */
  loaded(): void {
    const found = this.#currentState().takeLoadedLocks().map(keyName)
    for (const name of found) this.#deps.names.add(name)
    this.#table?.adopt(found)
    this.#startExpiry()
  }

  /** Called after each log entry is applied. */
  applied(): void {
    const { host, shard, names } = this.#deps
    const { isLeader, raft } = shard.replica
    const state = this.#currentState()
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
    this.#startExpiry()
  }

  /** Starts the expiry timers of all locks, if this replica leads. */
  #startExpiry(): void {
    const { names } = this.#deps
    if (this.#leadership !== null && this.#table === null && names.size > 0)
      this.#table = new LockTable(this.#deps, this.#leadership.since)
  }

  stop(): void {
    this.#isStopped = true
    this.#endLeadership()
  }

  #endLeadership(): void {
    const table = this.#table
    this.#leadership = null
    this.#table = null
    table?.end('NOT_LEADER')
  }

  /** Returns the replica's state, after forgetting what belongs to a replaced state or to an ended leadership. */
  #currentState(): ShardState {
    const { state } = this.#deps.shard.replica
    if (state !== this.#state) this.#deps.names.clear()
    this.#state = state
    this.roleChanged()
    return state
  }
}
