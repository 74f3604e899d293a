// Applies committed log entries in order, one at a time: reads the rows that a log entry needs, then applies it. A long backlog is applied
// in slices, so that other work gets its turn (docs/internals/tour.md, "Apply and answer").
//
// A follower leaves up to 16 small log entries of a shard for the next heartbeat or tick, and then applies those of all shards together.
// A stale read or a leadership transfer applies them first.
import { asError, type Lane } from '@quorate/runtime'
import type { Answer } from '@quorate/protocol'
import type { ReplicatedState } from '@quorate/state-machine'
import type { LogEntry } from '@quorate/storage'
import { fixed } from '../../base/settings.ts'
import type { ReplicaHost } from './host.ts'

/**
 * A run applies no further entry after this many bytes, because commands that change nothing also take time. The first entry is
 * applied regardless of its size.
 */
export const APPLY_BYTES_PER_TURN = 1_048_576
/**
 * The estimate for the turn's budget. It is too high for a jump of the version and for each part of a large entry, which only makes the
 * other groups wait for one turn.
 */
const applyUs = (changes: number, bytes: number): number => 10 * changes + bytes / 256

/** Far below the backlog at which a replica counts as behind, so that it can take over at any time. */
export const LAZY_ENTRIES_MAX: number = fixed.applyEntriesPerTurn / 4

export interface ApplyTarget {
  readonly group: number
  state(): ReplicatedState
  generation(): number
  /** Returns the newest log entry if it is still in memory. It may be far ahead of the next entry to apply. */
  latest(): LogEntry | null
  /** Returns true if a requester waits for the answers of the log entry at `index`. */
  isAwaited(index: number): boolean
  /** Returns true if a listener needs the changes that the next log entry makes. */
  wantsChanges(): boolean
  applied(entry: LogEntry, answers: readonly (readonly Answer[])[]): void
  /** Called at the end of each run: everything is applied, the run has reached its limit, or the loop is waiting for rows or memory. */
  caughtUp(): void
  /**
   * Called when applying an entry throws. This stops only the replica, because the same entry would crash the node again after every
   * restart.
   */
  failed(error: Error): void
}

const NONE: readonly LogEntry[] = []

export class ApplyLoop {
  readonly #host: ReplicaHost
  readonly #target: ApplyTarget
  #commitIndex = 0
  /** True if `advance` was called since the last run. */
  #due = false
  #running = false
  /** The turn in which the loop became a lane of the budget, or null. Other groups overtake it, so a quiet one waits for no backlog. */
  #waitsSince: number | null = null
  #paused = false
  /** True while rows are being read from the store. `pause` waits for the read to finish. */
  #fetching = false
  /** Uses the rows that have been read. It is only kept while it waits for the turn's budget. */
  #useRows: (() => void) | null = null
  #stopped = false
  /** Consecutive committed log entries that were read ahead. They are cached because the loop may pause at each entry to read rows. */
  #readAhead: readonly LogEntry[] = NONE
  #onIdle: (() => void)[] = []
  #onWhole: (() => void)[] = []

  constructor(host: ReplicaHost, target: ApplyTarget) {
    this.#host = host
    this.#target = target
  }

  /** Number of log entries known to be committed and not yet applied. */
  get backlog(): number {
    return Math.max(0, this.#commitIndex - this.#target.state().appliedIndex)
  }

  /** True if committed log entries wait behind one whose rows are being read from the store. */
  get isHeldUpByStore(): boolean {
    return (this.#fetching || this.#useRows !== null) && this.backlog > 1
  }

  /** Records that everything up to `commitIndex` is committed, and schedules it to be applied at the end of this turn. */
  advance(commitIndex: number): void {
    if (commitIndex > this.#commitIndex) this.#commitIndex = commitIndex
    this.#due = true
    this.#host.turn.at('apply', this.#runAgain)
  }

  /** Like `advance`, but leaves a short backlog for a later `advance` or `flush`. The caller must make sure that one follows. */
  advanceLazily(commitIndex: number): void {
    if (commitIndex - this.#target.state().appliedIndex > LAZY_ENTRIES_MAX) return this.advance(commitIndex)
    if (commitIndex > this.#commitIndex) this.#commitIndex = commitIndex
    this.#due = true
  }

  /**
   * Applies immediately instead of at the end of this turn, for callers that need the state to match the Raft core. Runs at most once per
   * `advance`, and not while the loop waits for the turn's budget, because draining a whole backlog on every call would delay heartbeats (rule 20).
   */
  flush(): void {
    if (this.#due) this.#run()
  }

  stop(): void {
    this.#stopped = true
    this.#readAhead = NONE
    this.#notifyWhole()
  }

  /** True between two parts of a large log entry, when nobody may read the state. */
  get isWithinEntry(): boolean {
    return !this.#stopped && this.#target.state().isPartlyApplied === true
  }

  /** Resolves when `isWithinEntry` has become false. The next large entry may have begun by then, so check again. */
  entryApplied(): Promise<void> {
    return new Promise((resolve) => this.#onWhole.push(resolve))
  }

  #notifyWhole(): void {
    for (const resolve of this.#onWhole.splice(0)) resolve()
  }

  /** Resolves when nothing is being applied. Nothing is applied from then on until `resume`. */
  async pause(): Promise<void> {
    this.#paused = true
    this.#useRows = null
    if (this.#fetching) await new Promise<void>((resolve) => this.#onIdle.push(resolve))
  }

  resume(): void {
    this.#paused = false
    // A snapshot may have replaced a partly applied state.
    this.#notifyWhole()
    this.#run()
  }

  #run(): void {
    if (this.#waitsSince !== null) return
    this.#due = false
    if (this.#running || this.#fetching || this.#paused || this.#stopped) return
    this.#running = true
    try {
      this.#applyBatch()
    } catch (error) {
      this.#fail(error)
    } finally {
      this.#running = false
    }
  }

  #fail(error: unknown): void {
    this.stop()
    this.#target.failed(asError(error))
  }

  #applyBatch(): void {
    const state = this.#target.state()
    const { applyBudget } = this.#host.turn
    if (applyBudget.leftUs <= 0) return this.#wait()
    const useRows = this.#useRows
    this.#useRows = null
    useRows?.()
    if (this.#stopped) return
    let left: number = fixed.applyEntriesPerTurn
    let bytes = 0
    while (left > 0 && applyBudget.leftUs > 0 && state.appliedIndex < this.#commitIndex) {
      // A partly applied entry cannot wait for a checkpoint, because that checkpoint would wait for the entry.
      if (this.#host.memory.isFull && state.isPartlyApplied !== true) {
        this.#target.caughtUp()
        return this.#host.checkpoints.onRelease(this.#runAgain)
      }
      const entry = this.#entryAt(state.appliedIndex + 1)
      bytes += entry.payload.byteLength
      left = bytes < APPLY_BYTES_PER_TURN ? left - 1 : 0
      const keys = state.prefetch(entry)
      if (state.scan !== null) return this.#lookUp(state.scan)
      if (keys.length > 0) return this.#fetch(entry, keys)
      this.#apply(entry, state, [])
      // Applying the entry may have stopped this replica.
      if (this.#stopped) return
      if (state.isPartlyApplied === true) break
    }
    if (state.appliedIndex >= this.#commitIndex) this.#readAhead = NONE
    this.#target.caughtUp()
    if (state.appliedIndex < this.#commitIndex) this.#wait()
  }

  #wait(): void {
    this.#waitsSince ??= this.#host.turn.number
    this.#host.turn.applyBudget.wait(this.#lane)
  }

  #apply(entry: LogEntry, state: ReplicatedState, rows: readonly (Uint8Array | undefined)[]): void {
    const target = this.#target
    const { lastVersion } = state
    this.#host.observer?.applying(target.group, entry, state)
    const answers = state.apply(entry, rows, target.isAwaited(entry.index), target.wantsChanges())
    this.#host.turn.applyBudget.charge(applyUs(state.lastVersion - lastVersion, entry.payload.byteLength))
    // Keep the entry for its next part. It is too large for the log's cache.
    if (state.isPartlyApplied === true) return void (this.#readAhead = [entry])
    target.applied(entry, answers)
    if (this.#onWhole.length > 0) this.#notifyWhole()
  }

  #entryAt(index: number): LogEntry {
    const known = this.#readAhead[index - (this.#readAhead[0]?.index ?? 0)]
    if (known !== undefined) return known
    const latest = this.#target.latest()
    if (latest?.index === index) return latest
    const { group } = this.#target
    this.#readAhead =
      this.#host.journal.entries(group, index, this.#commitIndex, APPLY_BYTES_PER_TURN) ?? NONE
    const [first] = this.#readAhead
    if (first === undefined) throw new Error(`committed entry ${index} of group ${group} is not in the log`)
    return first
  }

  readonly #runAgain = (): void => this.#run()

  readonly #lane: Lane = () => {
    if (this.#waitsSince === this.#host.turn.number) return true
    this.#waitsSince = null
    this.#run()
    return false
  }

  #fetch(entry: LogEntry, keys: ReturnType<ReplicatedState['prefetch']>): void {
    const { group } = this.#target
    this.#read(this.#host.store.getMany(group, this.#target.generation(), keys), (state, rows) =>
      this.#apply(entry, state, rows),
    )
  }

  /** Reads the rows for the log entry's scan. The next run then retries the entry. */
  #lookUp(scan: NonNullable<ReplicatedState['scan']>): void {
    const { group } = this.#target
    this.#read(this.#host.store.scan(group, this.#target.generation(), scan), (_, rows) =>
      scan.complete(rows),
    )
  }

  #read<Rows>(read: Promise<Rows>, then: (state: ReplicatedState, rows: Rows) => void): void {
    const state = this.#target.state()
    this.#fetching = true
    this.#target.caughtUp()
    read.then(
      (rows) => {
        this.#fetching = false
        for (const idle of this.#onIdle.splice(0)) idle()
        // A snapshot install may have paused the loop or replaced the state during the read. If so, discard the rows; the next run retries
        // the entry.
        if (this.#stopped || this.#paused || this.#target.state() !== state) return
        this.#useRows = () => then(state, rows)
        this.#run()
      },
      (error: unknown) => {
        this.#fetching = false
        for (const idle of this.#onIdle.splice(0)) idle()
        if (!this.#stopped) this.#fail(error)
      },
    )
  }
}
