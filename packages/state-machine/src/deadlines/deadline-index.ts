/**
 * The index of all keys that have a deadline (its *members*), in (deadline, key) order.
 *
 * The store holds the full index, with one row per member, written in the same checkpoint as the member's entry. Memory holds only:
 * - the changes that have not been checkpointed yet, and
 * - the *window*: all members that sort below a bound called the *horizon*.
 *
 * A sweep removes members from the front of the window, so its result never depends on how much of the index a replica has in memory.
 *
 * Members in slots that this shard does not serve are *suspended*: sweeps must not remove them, and the leader must not wait for their
 * deadlines. They are resumed when their slot is served again.
 *
 * A deadline that is set and removed between two checkpoints never reaches the disk.
 */
import { KeySet } from '@quorate/protocol'
import { assert, failInvariant } from '../assert.ts'
import { BadStateError } from '../rows/bad-state-error.ts'
import { deadlineOf, deadlineRowKey, decodeDeadlineRowKey, nameOf, slotOfDeadline } from './deadline-name.ts'
import { DeadlineWindow, totalWeight, weightOf } from './deadline-window.ts'
import type { RowChange, RowScan } from '../replicated-state.ts'
import { rowKind } from '../rows/row-kind.ts'
import type { SlotTable } from '../slots/slot-table.ts'
import { DEADLINE_FORMAT, DeadlineChanges } from './deadline-changes.ts'
import { type KeyHasher, SortKeyBuffer } from './sort-key-buffer.ts'

/** A window that has grown to twice this weight (see `weightOf`) is cut back to this size. */
export const DEADLINE_WINDOW = 4096
/** The weight that one scan loads: enough short keys for four sweeps, and few enough that the store returns them in one read. */
const SCAN_WEIGHT = 1024
/** The first scan after a restart assumes long keys, because all shards scan at once. */
const FIRST_ROW_WEIGHT = 16

const noNames: ReadonlySet<string> = new Set()
const changed = new SortKeyBuffer()

export class DeadlineIndex {
  readonly #windowMax: number
  /** The in-memory front of the index: the sort keys below `#horizon` whose slots are served, in ascending order. */
  #window: DeadlineWindow = new DeadlineWindow()
  /** The exclusive upper bound of the window. Null if the window covers the entire index. */
  #horizon: string | null = null
  readonly #slots: Pick<SlotTable, 'isServed' | 'unserved'>
  /**
   * For each slot that is not served, its sort keys below `#horizon`. Null if a slot had too many to keep in memory; they must then be
   * reread from the store.
   */
  readonly #suspended: Map<number, Set<string> | null> = new Map()
  #suspendedWeight = 0
  readonly #hasher: KeyHasher
  #active: DeadlineChanges
  #frozen: DeadlineChanges | null = null
  #releases = 0
  /** The expected weight of the rows that follow the window. The store limits a scan only by its number of rows. */
  #rowWeight = FIRST_ROW_WEIGHT

  constructor(windowMax: number, slots: Pick<SlotTable, 'isServed' | 'unserved'>, hasher: KeyHasher) {
    this.#hasher = hasher
    this.#active = new DeadlineChanges(hasher)
    this.#windowMax = windowMax
    this.#slots = slots
  }

  /**
   * The earliest deadline in any served slot, in ms. Null if there is no deadline, or `unknown` if the store must be scanned first
   * (`lookAhead`).
   */
  get earliest(): number | null | 'unknown' {
    const first = this.#window.at(0)
    if (first !== undefined) return deadlineOf(first)
    return this.#horizon === null ? null : 'unknown'
  }

  /** Returns the deadline that follows the first `count`, or a lower bound if it is not in the window. */
  deadlineAfter(count: number): number {
    const text = this.#window.at(count) ?? this.#horizon
    return text === null ? Infinity : deadlineOf(text)
  }

  /** Returns the names of the served keys whose deadline is at most `t`. Returns null if there are more than `limit`, or some may be on disk. */
  dueBy(t: number, limit: number): string[] | null {
    const names: string[] = []
    for (let text = this.#window.at(0); text !== undefined; text = this.#window.at(names.length)) {
      if (deadlineOf(text) > t) return names
      if (names.push(nameOf(text)) > limit) return null
    }
    return this.#horizon === null || deadlineOf(this.#horizon) > t ? names : null
  }

  /** The memory used by changes that await a checkpoint, so that the host can enforce its limit. */
  get bytes(): number {
    return this.#active.bytes + (this.#frozen?.bytes ?? 0)
  }

  get frozenCount(): number {
    return this.#frozen?.count ?? 0
  }

  /**
   * Records that the deadline of the key bytes[at..at + length) changed from `before` to `after`. 0 means no deadline or no entry. `hash`
   * must come from this index's hasher.
   */
  replace(
    bytes: Uint8Array,
    at: number,
    length: number,
    hash: number,
    before: number,
    after: number,
    isServed = true,
  ): void {
    if (before === after) return
    changed.setKey(bytes, at, length, hash)
    if (before !== 0) this.#remove(changed.setDeadline(before), isServed)
    if (after !== 0) this.#add(changed.setDeadline(after), isServed)
  }

  /** Removes the first member, whose sort key `expired` has returned. */
  removeFirst(text: string): void {
    this.#active.removeFirst(text)
    this.#removeFromWindow(text)
  }

  /** Suspends the deadlines of slots that are no longer served. */
  suspendSlots(slots: readonly number[]): void {
    const closed = new Set(slots)
    const served = this.#window.toArray().filter((text) => {
      const slot = slotOfDeadline(text)
      if (!closed.has(slot)) return true
      this.#suspend(text, slot)
      return false
    })
    this.#window = new DeadlineWindow(served)
  }

  /** Resumes the deadlines of slots that are served again. */
  resumeSlots(slots: readonly number[]): void {
    const members: string[] = []
    let isComplete = true
    for (const slot of slots) {
      const suspended = this.#suspended.get(slot)
      if (suspended === null) isComplete = false
      else if (suspended !== undefined) members.push(...suspended)
      this.#suspendedWeight -= totalWeight(suspended ?? [])
      this.#suspended.delete(slot)
    }
    if (!isComplete) return this.#resetWindow()
    const back = members.filter((text) => this.#isInWindow(text))
    if (back.length > 0)
      this.#window = new DeadlineWindow([...this.#window.toArray(), ...back].toSorted(compareStrings))
    // The window may have been trimmed since these members were suspended, so some may now lie beyond the horizon.
    for (const text of members)
      if (!this.#isInWindow(text) && this.#isChanged(text) === true) this.#active.enqueue(text)
  }

  /** Empties the window, so that it is refilled from the store and from the changes that have not been checkpointed yet. */
  #resetWindow(): void {
    for (const text of this.#window.toArray()) if (this.#isChanged(text) === true) this.#active.enqueue(text)
    for (const changes of [this.#active, this.#frozen]) {
      for (const text of changes?.suspended ?? []) this.#active.enqueue(text)
      if (changes !== null) changes.suspended = []
    }
    this.#window = new DeadlineWindow()
    this.#horizon = ''
    this.#suspended.clear()
    this.#suspendedWeight = 0
  }

  #suspend(text: string, slot: number): void {
    if (this.#isChanged(text) === true) this.#active.suspended.push(text)
    const suspended = this.#suspended.get(slot)
    if (suspended === null) return
    if (this.#suspendedWeight >= this.#windowMax) {
      this.#suspendedWeight -= totalWeight(suspended ?? [])
      this.#suspended.set(slot, null)
    } else if (suspended === undefined) {
      this.#suspended.set(slot, new KeySet([text]))
      this.#suspendedWeight += weightOf(text)
    } else if (!suspended.has(text)) {
      suspended.add(text)
      this.#suspendedWeight += weightOf(text)
    }
  }

  /**
   * Returns the sort keys that a sweep of `count` entries at time `clock` may remove. Keys in `touched`
   * are included but do not count towards `count`. Returns null if more of the index must be loaded first.
   */
  expired(clock: number, count: number, touched: ReadonlySet<string> = noNames): string[] | null {
    const found: string[] = []
    let left = count
    for (let index = 0; index < this.#window.length; index++) {
      const text = this.#window.at(index) ?? ''
      if (deadlineOf(text) > clock || left === 0) return found
      found.push(text)
      if (touched.size === 0 || !touched.has(nameOf(text))) left -= 1
    }
    const isComplete = left === 0 || this.#horizon === null || deadlineOf(this.#horizon) > clock
    return isComplete ? found : null
  }

  /** Returns a scan of the rows that follow the window, or null if the window covers the entire index. */
  scan(): RowScan | null {
    const horizon = this.#horizon
    if (horizon === null) return null
    const releases = this.#releases
    const limit = Math.min(this.#windowMax, Math.ceil(SCAN_WEIGHT / this.#rowWeight))
    return {
      kind: rowKind.deadline,
      slot: 0,
      key: deadlineRowKey(horizon),
      limit,
      complete: (rows) => {
        // Discard the rows if a checkpoint finished during the scan. Its changes are no longer in memory, and the scan may have missed
        // them. Reads have the same check (rule 27).
        if (this.#horizon !== horizon || this.#releases !== releases) return
        this.#advance(
          rows.map(({ key, value }) => decodeDeadlineRow(key, value)),
          limit,
        )
      },
    }
  }

  /** Returns a scan only if the window is empty. */
  lookAhead(): RowScan | null {
    return this.#window.length === 0 ? this.scan() : null
  }

  /** Shortens the window if it has grown too long. Called between log entries. */
  trim(): void {
    if (this.#window.weight <= 2 * this.#windowMax) return
    const dropped = this.#window.truncate(this.#windowMax)
    this.#expectRowsLike(dropped)
    this.#horizon = dropped[0] ?? this.#horizon
    for (const text of dropped) if (this.#isChanged(text) === true) this.#active.enqueue(text)
  }

  /** Initializes a new index from a checkpoint, with all members in the store and an empty window. */
  restore(): void {
    this.#horizon = ''
  }

  freeze(): void {
    assert(this.#frozen === null, 'deadlines: frozen twice')
    this.#frozen = this.#active
    this.#active = new DeadlineChanges(this.#hasher)
  }

  frozenRows(): Generator<RowChange> {
    assert(this.#frozen !== null, 'deadlines: nothing is frozen')
    return this.#frozen.rows()
  }

  release(): void {
    assert(this.#frozen !== null, 'deadlines: nothing to release')
    this.#frozen = null
    this.#releases += 1
  }

  #add(key: SortKeyBuffer, isServed: boolean): void {
    const text = this.#textIfInWindow(key)
    this.#active.add(key, text === null)
    if (text === null) return
    if (isServed) this.#window.insert(text)
    else this.#suspend(text, slotOfDeadline(text))
  }

  #remove(key: SortKeyBuffer, isServed: boolean): void {
    this.#active.remove(key)
    const text = isServed ? this.#textIfInWindow(key) : key.toText()
    if (text === null) return
    if (isServed) this.#removeFromWindow(text)
    else if (this.#suspended.get(slotOfDeadline(text))?.delete(text) === true)
      this.#suspendedWeight -= weightOf(text)
  }

  #removeFromWindow(text: string): void {
    if (!this.#window.remove(text)) failInvariant(`deadline ${deadlineOf(text)} of a key is not in the index`)
  }

  #textIfInWindow(key: SortKeyBuffer): string | null {
    if (this.#horizon !== null && key.deadline > deadlineOf(this.#horizon)) return null
    const text = key.toText()
    return this.#isInWindow(text) ? text : null
  }

  /**
   * Returns true if a pending change added this sort key, false if it removed the key, and undefined if the store is up to date for the
   * key.
   */
  #isChanged(text: string): boolean | undefined {
    return this.#active.changeOf(text) ?? this.#frozen?.changeOf(text)
  }

  #isInWindow(text: string): boolean {
    return this.#horizon === null || text < this.#horizon
  }

  /**
   * Extends the window with the scanned rows, merged with the pending changes, and advances the horizon. Adds a weight of about `#windowMax` at most.
   */
  #advance(rows: readonly string[], limit: number): void {
    this.#expectRowsLike(rows)
    const last = rows.at(-1)
    const scannedTo = rows.length < limit || last === undefined ? null : above(last)
    let at = 0
    let previous = ''
    let later = this.#peekBeyondHorizon()
    for (let taken = 0; taken < this.#windowMax;) {
      const row = rows[at]
      const isRow = row !== undefined && (later === undefined || row <= later.text)
      const text = isRow ? row : later?.text
      if (text === undefined || (!isRow && scannedTo !== null && text >= scannedTo)) {
        this.#horizon = scannedTo
        return
      }
      if (isRow) at += 1
      else {
        later?.changes.dequeue()
        later = this.#peekBeyondHorizon()
      }
      const change = this.#isChanged(text)
      // Skip duplicates and stale members. A sort key may appear both as a row and in a queue, and several times in a queue.
      if (text === previous || this.#isInWindow(text) || !(change ?? isRow)) continue
      previous = text
      const slot = this.#slots.unserved.count === 0 ? null : slotOfDeadline(text)
      if (slot === null || this.#slots.isServed(slot)) {
        this.#window.insert(text)
        taken += weightOf(text)
      } else {
        this.#suspend(text, slot)
      }
    }
    this.#horizon = above(previous)
  }

  #expectRowsLike(texts: readonly string[]): void {
    if (texts.length > 0) this.#rowWeight = totalWeight(texts) / texts.length
  }

  #peekBeyondHorizon(): { readonly changes: DeadlineChanges; readonly text: string } | undefined {
    const active = this.#active
    const frozen = this.#frozen
    const [first, second] = [active.peek(), frozen?.peek()]
    if (second !== undefined && frozen !== null && (first === undefined || second < first))
      return { changes: frozen, text: second }
    return first === undefined ? undefined : { changes: active, text: first }
  }
}

/**
 * Decodes a row of the index.
 * @throws BadStateError
 */
export function decodeDeadlineRow(key: Uint8Array, value: Uint8Array): string {
  if (value.length !== 1 || value[0] !== DEADLINE_FORMAT)
    throw new BadStateError(`deadline row: invalid value (${value.length} bytes, format ${value[0]})`)
  return decodeDeadlineRowKey(key)
}

const compareStrings = (left: string, right: string): number => (left < right ? -1 : left > right ? 1 : 0)

/** Returns the smallest string that sorts after `text`. */
const above = (text: string): string => `${text}\0`
