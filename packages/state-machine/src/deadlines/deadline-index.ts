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
 * Until the next checkpoint, swept deadlines wait in one sorted buffer outside the JavaScript heap. A deadline that is set and removed
 * between two checkpoints never reaches the disk.
 */
import { asKeyMap, KeySet, UNHASHED_LENGTH } from '@quorate/protocol'
import { assert, failInvariant } from '../assert.ts'
import { BadStateError } from '../rows/bad-state-error.ts'
import {
  deadlineSortKey,
  deadlineOf,
  deadlineRowKey,
  decodeDeadlineRowKey,
  nameOf,
  slotOfDeadline,
} from './deadline-name.ts'
import { DeadlineWindow, totalWeight, weightOf } from './deadline-window.ts'
import { ENTRY_OVERHEAD_BYTES } from '../entries/entry.ts'
import type { RowChange, RowScan } from '../replicated-state.ts'
import { rowKind } from '../rows/row-kind.ts'
import type { SlotTable } from '../slots/slot-table.ts'
import { SortedStrings } from './sorted-strings.ts'
import { StringHeap } from './string-heap.ts'

/** A window that has grown to twice this weight (see `weightOf`) is cut back to this size. */
export const DEADLINE_WINDOW = 4096
/** The weight that one scan loads: enough short keys for four sweeps, and few enough that the store returns them in one read. */
const SCAN_WEIGHT = 1024
/** The first scan after a restart assumes long keys, because all shards scan at once. */
const FIRST_ROW_WEIGHT = 16

const DEADLINE_FORMAT = 1
const noNames: ReadonlySet<string> = new Set()
const rowValue = Uint8Array.of(DEADLINE_FORMAT)

/** The changes to the index between two checkpoints. */
interface Changes {
  /** Maps a sort key to true if it was added to the index, or false if it was removed. These changes are newer than `swept`. */
  members: Map<string, boolean>
  /** Sort keys that were removed from the front of the index. They are kept apart because there may be millions. */
  readonly swept: SortedStrings
  /** Added sort keys that lie beyond the in-memory window (at or above its horizon). Some may have been removed again. */
  readonly later: StringHeap
  /**
   * Added sort keys that would belong in the in-memory window, but whose slot is not served. They are in neither the window nor `later`.
   */
  suspended: string[]
  bytes: number
}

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
  #active: Changes = noChanges()
  #frozen: Changes | null = null
  #releases = 0
  /** The expected weight of the rows that follow the window. The store limits a scan only by its number of rows. */
  #rowWeight = FIRST_ROW_WEIGHT

  constructor(windowMax: number, slots: Pick<SlotTable, 'isServed' | 'unserved'>) {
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
    return this.#frozen === null ? 0 : this.#frozen.members.size + this.#frozen.swept.size
  }

  /** Records that the deadline of the key `name` changed from `before` to `after`. 0 means no deadline or no entry. */
  replace(name: string, before: number, after: number, isServed = true): void {
    if (before === after) return
    if (before !== 0) this.#remove(deadlineSortKey(before, name), isServed)
    if (after !== 0) this.#add(deadlineSortKey(after, name), isServed)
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
      if (!this.#isInWindow(text) && this.#isChanged(text) === true) this.#active.later.push(text)
  }

  /** Empties the window, so that it is refilled from the store and from the changes that have not been checkpointed yet. */
  #resetWindow(): void {
    for (const text of this.#window.toArray())
      if (this.#isChanged(text) === true) this.#active.later.push(text)
    for (const changes of [this.#active, this.#frozen]) {
      for (const text of changes?.suspended ?? []) this.#active.later.push(text)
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
   * Returns the names and deadlines of the keys that a sweep of `count` entries at time `clock` may remove. Keys in `touched`
   * are included but do not count towards `count`. Returns null if more of the index must be loaded first.
   */
  expired(
    clock: number,
    count: number,
    touched: ReadonlySet<string> = noNames,
  ): { readonly name: string; readonly deadline: number }[] | null {
    const found: { name: string; deadline: number }[] = []
    let left = count
    for (let index = 0; index < this.#window.length; index++) {
      const text = this.#window.at(index) ?? ''
      const deadline = deadlineOf(text)
      if (deadline > clock || left === 0) return found
      const name = nameOf(text)
      found.push({ name, deadline })
      if (touched.size === 0 || !touched.has(name)) left -= 1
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
    for (const text of dropped) if (this.#isChanged(text) === true) this.#active.later.push(text)
  }

  /** Initializes a new index from a checkpoint, with all members in the store and an empty window. */
  restore(): void {
    this.#horizon = ''
  }

  freeze(): void {
    assert(this.#frozen === null, 'deadlines: frozen twice')
    this.#frozen = this.#active
    this.#active = noChanges()
  }

  *frozenRows(): Generator<RowChange> {
    assert(this.#frozen !== null, 'deadlines: nothing is frozen')
    // The order matters, because a swept member may have been added again.
    for (const key of this.#frozen.swept.bytes()) yield { kind: rowKind.deadline, slot: 0, key, value: null }
    for (const [text, isMember] of this.#frozen.members)
      yield { kind: rowKind.deadline, slot: 0, key: deadlineRowKey(text), value: isMember ? rowValue : null }
  }

  release(): void {
    assert(this.#frozen !== null, 'deadlines: nothing to release')
    this.#frozen = null
    this.#releases += 1
  }

  #add(text: string, isServed: boolean): void {
    this.#mark(text, true)
    if (!this.#isInWindow(text)) this.#active.later.push(text)
    else if (isServed) this.#window.insert(text)
    else this.#suspend(text, slotOfDeadline(text))
  }

  #remove(text: string, isServed: boolean): void {
    this.#mark(text, false)
    if (!isServed) {
      if (this.#suspended.get(slotOfDeadline(text))?.delete(text) === true)
        this.#suspendedWeight -= weightOf(text)
      return
    }
    if (!this.#isInWindow(text)) return
    if (!this.#window.remove(text)) failInvariant(`deadline ${deadlineOf(text)} of a key is not in the index`)
  }

  #mark(text: string, isMember: boolean): void {
    const active = this.#active
    // Additions and removals of a member alternate, so a second change undoes the first, and the store needs neither. The bytes stay
    // counted, because `later` may still hold the string.
    if (active.members.size > 0 && active.members.delete(text)) return
    if (!isMember && text === this.#window.at(0) && active.swept.append(text)) {
      // The buffer of `swept` may be half empty.
      active.bytes += 2 * text.length
    } else {
      if (text.length >= UNHASHED_LENGTH) active.members = asKeyMap(active.members)
      active.members.set(text, isMember)
      active.bytes += text.length + ENTRY_OVERHEAD_BYTES
    }
  }

  /**
   * Returns true if a pending change added this sort key, false if it removed the key, and undefined if the store is up to date for the
   * key.
   */
  #isChanged(text: string): boolean | undefined {
    return changeIn(this.#active, text) ?? (this.#frozen === null ? undefined : changeIn(this.#frozen, text))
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
    for (let taken = 0; taken < this.#windowMax;) {
      const row = rows[at]
      const later = this.#peekBeyondHorizon()
      const isRow = row !== undefined && (later === undefined || row <= later.text)
      const text = isRow ? row : later?.text
      if (text === undefined || (scannedTo !== null && text >= scannedTo)) {
        this.#horizon = scannedTo
        return
      }
      if (isRow) at += 1
      else later?.heap.pop()
      const change = this.#isChanged(text)
      // Skip duplicates and stale members. A sort key may appear both as a row and in a heap, and several times in a heap.
      if (this.#isInWindow(text) || change === false || (!isRow && change === undefined)) continue
      this.#horizon = above(text)
      const slot = this.#slots.unserved.count === 0 ? null : slotOfDeadline(text)
      if (slot === null || this.#slots.isServed(slot)) {
        this.#window.insert(text)
        taken += weightOf(text)
      } else {
        this.#suspend(text, slot)
      }
    }
  }

  #expectRowsLike(texts: readonly string[]): void {
    if (texts.length > 0) this.#rowWeight = totalWeight(texts) / texts.length
  }

  #peekBeyondHorizon(): { readonly heap: StringHeap; readonly text: string } | undefined {
    const { later: active } = this.#active
    const frozen = this.#frozen?.later
    const [first, second] = [active.peek(), frozen?.peek()]
    if (second !== undefined && frozen !== undefined && (first === undefined || second < first))
      return { heap: frozen, text: second }
    return first === undefined ? undefined : { heap: active, text: first }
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

function changeIn({ members, swept }: Changes, text: string): boolean | undefined {
  // Even an empty map would compute the string's hash.
  return (members.size === 0 ? undefined : members.get(text)) ?? (swept.has(text) ? false : undefined)
}

function noChanges(): Changes {
  return { members: new Map(), swept: new SortedStrings(), later: new StringHeap(), suspended: [], bytes: 0 }
}
