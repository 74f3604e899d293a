// Applies committed log entries in order, one at a time: reads the rows that a log entry needs, then applies it. A long backlog is applied
// in slices, so that other work gets its turn (docs/internals/tour.md, "Apply and answer").
import { asError } from '@quorate/runtime'
import type { Answer } from '@quorate/protocol'
import type { ReplicatedState } from '@quorate/state-machine'
import type { LogEntry } from '@quorate/storage'
import { fixed } from '../../base/settings.ts'
import type { ReplicaHost } from './host.ts'

/** 1 MiB: small commands of this size take tens of milliseconds to apply. The first entry is applied whatever its size. */
export const APPLY_BYTES_PER_TURN = 1_048_576

export interface ApplyTarget {
  readonly group: number
  state(): ReplicatedState
  generation(): number
  /** The newest entry of the log if that is at hand; it may be far ahead of the one to be applied next. */
  latest(): LogEntry | null
  /** Returns true if a requester waits for the answers of the log entry at `index`. */
  isAwaited(index: number): boolean
  /** Returns true if somebody wants to hear what the next log entry changes. */
  wantsChanges(): boolean
  applied(entry: LogEntry, answers: readonly (readonly Answer[])[]): void
  /** Called whenever apply ends for now: all is applied, the share of this turn is used up, or it waits for rows or memory. */
  caughtUp(): void
  /** Apply threw. That stops this replica, never the node: after a restart the same entry would stop the node again and again. */
  failed(error: Error): void
}

const NONE: readonly LogEntry[] = []

export class ApplyLoop {
  readonly #host: ReplicaHost
  readonly #target: ApplyTarget
  #commitIndex = 0
  /** `advance` was called since the last run. */
  #due = false
  #running = false
  #paused = false
  /** Rows are being read from the store; `pause` waits for the end of it. */
  #fetching = false
  #stopped = false
  /** Committed log entries that were read ahead of time, without gaps. Kept because apply may pause at each to read rows. */
  #readAhead: readonly LogEntry[] = NONE
  #onIdle: (() => void)[] = []

  constructor(host: ReplicaHost, target: ApplyTarget) {
    this.#host = host
    this.#target = target
  }

  /** Number of log entries known to be committed and not yet applied. */
  get backlog(): number {
    return Math.max(0, this.#commitIndex - this.#target.state().appliedIndex)
  }

  /** Notes that everything up to `commitIndex` is committed; it is applied at the end of this turn. */
  advance(commitIndex: number): void {
    if (commitIndex > this.#commitIndex) this.#commitIndex = commitIndex
    this.#due = true
    this.#host.turn.at('apply', this.#runAgain)
  }

  /**
   * Applies now what the end of this turn would apply, for callers that need the state to match what the core knows. Runs at most once per
   * `advance`: working off a whole backlog at each call would delay heartbeats (rule 20).
   */
  flush(): void {
    if (this.#due) this.#run()
  }

  stop(): void {
    this.#stopped = true
    this.#readAhead = NONE
  }

  /** Resolves when nothing is being applied. Nothing is applied from then on until `resume`. */
  async pause(): Promise<void> {
    this.#paused = true
    if (this.#fetching) await new Promise<void>((resolve) => this.#onIdle.push(resolve))
  }

  resume(): void {
    this.#paused = false
    this.#run()
  }

  #run(): void {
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
    let left: number = fixed.applyEntriesPerTurn
    let bytes = 0
    while (left > 0 && state.appliedIndex < this.#commitIndex) {
      if (this.#host.memory.isFull) {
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
      // The entry may have shown that this replica must not go on.
      if (this.#stopped) return
    }
    if (state.appliedIndex >= this.#commitIndex) this.#readAhead = NONE
    this.#target.caughtUp()
    if (state.appliedIndex < this.#commitIndex) this.#host.turn.at('apply', this.#runAgain)
  }

  #apply(entry: LogEntry, state: ReplicatedState, rows: readonly (Uint8Array | undefined)[]): void {
    const target = this.#target
    target.applied(entry, state.apply(entry, rows, target.isAwaited(entry.index), target.wantsChanges()))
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

  #fetch(entry: LogEntry, keys: ReturnType<ReplicatedState['prefetch']>): void {
    const { group } = this.#target
    this.#read(this.#host.store.getMany(group, this.#target.generation(), keys), (state, rows) =>
      this.#apply(entry, state, rows),
    )
  }

  /** Hands the entry's scan its rows; the next run looks at the entry again. */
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
        // A snapshot install paused apply after the read began, and may replace the state: the next run looks at the entry again.
        if (this.#stopped || this.#paused || this.#target.state() !== state) return
        try {
          then(state, rows)
        } catch (error) {
          return this.#fail(error)
        }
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
