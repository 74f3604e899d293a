// A replica's window of recent changes, from which a watch stream can resume (docs/internals/watch.md, "The window").
import {
  type RemovalReason,
  isAfter,
  limits,
  type TaggedChange,
  type WatchedMove,
  type WatchPosition,
  type WatchProgress,
} from '@quorate/protocol'
import { type EntryChange, keyName, type ShardState, type SlotChange } from '@quorate/state-machine'
import { ChunkAllocator, HistoryChange } from './history-change.ts'

/** Memory used per record of a move or a flush, and per slot of a move. */
const MOVE_BYTES = 250
const SLOT_BYTES = 40

/**
 * A slot move in the history. The other shard involved is looked up only when the record is sent, because a follower may apply a step
 * before its node learns of the move.
 */
export interface HistoryMove extends WatchProgress {
  readonly type: 'move'
  /** Monotonic time in ms at which this replica applied the step. */
  readonly at: number
  readonly record: Omit<WatchedMove, 'other'>
  /** The record's slots as a set, for fast matching against single-key watches, of which there may be very many. */
  readonly slots: ReadonlySet<number>
  readonly isUndone: boolean
}

/** The flush of a database. It lists no keys, so a stream that may have some of them gets a gap. */
interface HistoryFlush extends WatchProgress {
  readonly type: 'flush'
  readonly at: number
  /** The prefix of the database, with one character for each byte. */
  readonly prefix: string
}

export type HistoryRecord = HistoryChange | HistoryMove | HistoryFlush

export type WindowState = Pick<
  ShardState,
  | 'appliedIndex'
  | 'lastVersion'
  | 'clock'
  | 'changes'
  | 'slotChange'
  | 'slotOwner'
  | 'stats'
  | 'flushedPrefixes'
  | 'versionBeforeEntry'
>

const bytesOf = (kept: HistoryRecord): number =>
  kept.type === 'change'
    ? kept.memoryBytes
    : MOVE_BYTES + (kept.type === 'move' ? SLOT_BYTES * kept.slots.size : 0)

export class HistoryWindow {
  /** Ordered by position. The elements before `#first` have been dropped and are undefined. */
  #records: (HistoryRecord | undefined)[] = []
  #first = 0
  #bytes = 0
  /** Invariant: the window has every record after this position. */
  #floor: WatchPosition
  #head: WatchProgress
  #isComplete: boolean
  readonly #chunks = new ChunkAllocator()

  /** Creates a window that starts with the log entry just applied. The caller must also call `applied` for that entry. */
  constructor(state: WindowState) {
    const [first] = state.changes
    const version = first === undefined ? state.lastVersion : first.version - 1
    this.#floor = { version, index: state.appliedIndex - 1 }
    this.#head = { ...this.#floor, move: newestMove(state) }
    this.#isComplete = state.lastVersion === 0 && state.stats.slots === 0
  }

  /** Creates a window that starts after the log entry just applied, so that no stream can resume from before that entry. */
  static after(state: WindowState): HistoryWindow {
    const window = new HistoryWindow(state)
    window.#floor = { version: state.lastVersion, index: state.appliedIndex }
    window.#head = { ...window.#head, ...window.#floor }
    window.#isComplete = false
    return window
  }

  get head(): WatchProgress {
    return this.#head
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The position before the shard received its first slot, or null if the window does not reach back that far. */
  get birth(): WatchPosition | null {
    return this.#isComplete ? this.#floor : null
  }

  hasAllAfter(position: WatchPosition): boolean {
    return !isAfter(this.#floor, position)
  }

  /** Records the changes of the log entry that was just applied. */
  applied(state: WindowState, now: number): void {
    const { appliedIndex: index, lastVersion: version, slotChange } = state
    const stepped = slotChange === null || slotChange.move > limits.moveMax ? 0 : slotChange.move
    this.#head = { version, index, move: Math.max(this.#head.move, stepped) }
    // A flush comes first, so that no stream gets a later change of its log entry before the gap.
    for (const prefix of state.flushedPrefixes)
      this.#append({
        type: 'flush',
        ...this.#head,
        version: state.versionBeforeEntry,
        at: now,
        prefix: keyName(prefix),
      })
    let transactionVersion = 0
    for (const change of state.changes) {
      if (!change.joinsPrevious) transactionVersion = change.version
      this.#appendChange(change, transactionVersion, state.clock, now)
    }
    if (slotChange !== null) this.#appendMove(slotChange, now)
    // If the shard has lost its last slot, a watch that starts while it is empty must not receive the earlier history.
    if (slotChange !== null && slotChange.closed.length > 0 && state.stats.slots === 0)
      this.#isComplete = false
  }

  #appendChange(change: EntryChange, transactionVersion: number, clock: number, at: number): void {
    const { key, version, value, deadline, deadlineBefore } = change
    const isSet = value !== null && change.after === 'value'
    // Placeholders are invisible to users, so their removal is not reported.
    if (!isSet && change.before !== 'value') return
    const { index, move } = this.#head
    const tagged: TaggedChange = isSet
      ? { type: 'set', version, index, key, value, expiresAt: deadline }
      : { type: 'gone', version, index, key, why: reasonOf(change, clock) }
    const isLonger = deadline === 0 || (deadlineBefore !== 0 && deadline > deadlineBefore)
    const isRenewal = change.kind === 'redated' && isLonger
    this.#append(new HistoryChange(tagged, { move, at, isRenewal, transactionVersion }, this.#chunks))
  }

  #appendMove({ step, move, opened, closed, sourceVersion }: SlotChange, at: number): void {
    const [type, slots] = opened.length > 0 ? (['arrived', opened] as const) : (['left', closed] as const)
    if (slots.length === 0) return
    const { version, index } = this.#head
    const record = { type, version, index, move, sourceVersion, slots }
    this.#append({
      type: 'move',
      ...this.#head,
      at,
      record,
      slots: new Set(slots),
      isUndone: step === 'thaw',
    })
  }

  #append(kept: HistoryRecord): void {
    this.#records.push(kept)
    this.#bytes += bytesOf(kept)
  }

  /** Yields the records after `from`, up to and including `to`. */
  *between(from: WatchPosition, to: WatchPosition): Generator<HistoryRecord> {
    let [low, high] = [this.#first, this.#records.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (isAfter(this.#records[middle] ?? from, from)) high = middle
      else low = middle + 1
    }
    for (let kept = this.#records[low]; kept !== undefined && !isAfter(kept, to); kept = this.#records[++low])
      yield kept
  }

  /** Returns the position just before the slot arrived in this move, or null if the window has no such record. */
  beforeArrival(slot: number, move: number): WatchPosition | null {
    const found = this.#records.findLast(
      (kept) =>
        kept?.type === 'move' &&
        kept.record.type === 'arrived' &&
        kept.record.move === move &&
        kept.slots.has(slot),
    )
    return found === undefined ? null : { version: found.version, index: found.index - 1 }
  }

  /** Drops the oldest records for as long as `isDue` returns true. */
  trim(isDue: (oldest: HistoryRecord) => boolean): void {
    for (let kept = this.#records[this.#first]; kept !== undefined && isDue(kept);) {
      this.#bytes -= bytesOf(kept)
      this.#floor = { version: kept.version, index: kept.index }
      this.#isComplete = false
      this.#records[this.#first] = undefined
      this.#first += 1
      kept = this.#records[this.#first]
    }
    if (2 * this.#first <= this.#records.length) return
    this.#records = this.#records.slice(this.#first)
    this.#first = 0
  }
}

/**
 * Also checks the old deadline, because a placeholder may replace a value that has expired but was not swept yet. No sweep would report
 * that expiry.
 */
function reasonOf({ kind, deadlineBefore }: EntryChange, clock: number): RemovalReason {
  if (kind === 'expired' || kind === 'evicted') return kind
  return deadlineBefore !== 0 && deadlineBefore <= clock ? 'expired' : 'deleted'
}

function newestMove(state: WindowState): number {
  let newest = 0
  for (let slot = 0; slot < limits.slots; slot += 1) {
    const { lastMove } = state.slotOwner(slot)
    if (lastMove <= limits.moveMax) newest = Math.max(newest, lastMove)
  }
  return newest
}
