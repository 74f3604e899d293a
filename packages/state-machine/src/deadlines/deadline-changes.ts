// The changes to the deadline index between two checkpoints. They live for seconds, so as strings they would all reach V8's old
// generation. They are kept outside the JavaScript heap instead.
import TinyQueue from 'tinyqueue'
import { EntryTable } from '../entries/entry-table.ts'
import { keyName } from '../entries/key-name.ts'
import type { RowChange } from '../replicated-state.ts'
import { rowKind } from '../rows/row-kind.ts'
import { DEADLINE_BYTES, deadlineOf } from './deadline-name.ts'
import { type KeyHasher, SortKeyBuffer } from './sort-key-buffer.ts'
import { SortedStrings } from './sorted-strings.ts'

export const DEADLINE_FORMAT = 1
const rowValue = Uint8Array.of(DEADLINE_FORMAT)
const sought = new SortKeyBuffer()

export class DeadlineChanges {
  /** Added sort keys that would belong in the window, but whose slot is not served. They are neither in the window nor queued. */
  suspended: string[] = []
  readonly #hasher: KeyHasher
  /** Has a record for each added sort key, and an absent one for each removed sort key. These changes are newer than `#swept`. */
  readonly #members = new EntryTable()
  /** Invariant: no deadline in `#members` is earlier. Sweeps and scans usually work far before it, and then need no lookup. */
  #deadlineMin = Infinity
  /** Sort keys that were removed from the front of the index. They are kept apart because there may be millions. */
  readonly #swept = new SortedStrings()
  #sweptBytes = 0
  /** These two heaps form the *queue*: the added sort keys that lie beyond the window. Some may have been removed again. */
  readonly #queuedRecords = new TinyQueue<number>([], (left, right) => this.#compare(left, right))
  /** Equal texts are interchangeable, so one comparison is enough. The default order makes two. */
  readonly #queuedTexts = new TinyQueue<string>([], (left, right) => (left < right ? -1 : 1))
  /** The record that `peek` converted last. */
  #peeked = { ref: 0, text: '' }

  constructor(hasher: KeyHasher) {
    this.#hasher = hasher
  }

  /** Includes the changes that were undone, because their records stay. */
  get bytes(): number {
    // The buffer of `#swept` may be half empty.
    return this.#members.bytes + 2 * this.#sweptBytes
  }

  get count(): number {
    return this.#members.count + this.#swept.size
  }

  add(key: SortKeyBuffer, isQueued: boolean): void {
    if (this.#undo(key)) {
      if (isQueued) this.enqueue(key.toText())
      return
    }
    const ref = this.#insert(key)
    this.#members.records.fill(ref, 0, 0, key.deadline, 0, 0, 0)
    if (isQueued) this.#queuedRecords.push(ref)
  }

  remove(key: SortKeyBuffer): void {
    if (!this.#undo(key)) this.#insert(key)
  }

  /** Like `remove`, for the first member of the index. */
  removeFirst(text: string): void {
    const ref = this.#findText(text)
    if (ref !== 0) this.#members.remove(ref)
    else if (this.#swept.append(text)) this.#sweptBytes += text.length
    else this.#insert(sought.setText(text, this.#hasher))
  }

  /** Returns true if the sort key was added, false if it was removed, and undefined if it has no change here. */
  changeOf(text: string): boolean | undefined {
    const ref = this.#findText(text)
    if (ref !== 0) return !this.#members.records.isAbsent(ref)
    return this.#swept.has(text) ? false : undefined
  }

  enqueue(text: string): void {
    this.#queuedTexts.push(text)
  }

  /** Returns the least sort key of the queue. */
  peek(): string | undefined {
    const text = this.#queuedTexts.peek()
    const ref = this.#queuedRecords.peek()
    if (ref === undefined) return text
    if (ref !== this.#peeked.ref) this.#peeked = { ref, text: keyName(this.#keyOf(ref)) }
    return text !== undefined && text < this.#peeked.text ? text : this.#peeked.text
  }

  dequeue(): void {
    if (this.peek() === this.#queuedTexts.peek()) this.#queuedTexts.pop()
    else this.#queuedRecords.pop()
  }

  /** The keys of the rows are views of memory that is never reused. */
  *rows(): Generator<RowChange> {
    // The order matters, because a swept member may have been added again.
    for (const key of this.#swept.bytes()) yield { kind: rowKind.deadline, slot: 0, key, value: null }
    const members = this.#members
    for (let ref = members.next(0); ref !== 0; ref = members.next(ref)) {
      const value = members.records.isAbsent(ref) ? null : rowValue
      yield { kind: rowKind.deadline, slot: 0, key: this.#keyOf(ref), value }
    }
  }

  /** Additions and removals of a member alternate, so a second change undoes the first, and the store needs neither. */
  #undo(key: SortKeyBuffer): boolean {
    const ref = this.#find(key)
    if (ref !== 0) this.#members.remove(ref)
    return ref !== 0
  }

  #insert({ bytes, length, hash, deadline }: SortKeyBuffer): number {
    if (deadline < this.#deadlineMin) this.#deadlineMin = deadline
    return this.#members.putAbsent(0, bytes, 0, length, hash)
  }

  #find({ bytes, length, hash }: SortKeyBuffer): number {
    return this.#members.find(bytes, 0, length, hash)
  }

  #findText(text: string): number {
    return deadlineOf(text) < this.#deadlineMin ? 0 : this.#find(sought.setText(text, this.#hasher))
  }

  #keyOf(ref: number): Uint8Array {
    const { records } = this.#members
    const at = records.keyAt(ref)
    return records.chunk(ref).bytes.subarray(at, at + records.keyLength(ref))
  }

  #compare(left: number, right: number): number {
    const { records } = this.#members
    let order = records.deadline(left) - records.deadline(right)
    if (order !== 0) return order
    const leftBytes = records.chunk(left).bytes
    const rightBytes = records.chunk(right).bytes
    const leftAt = records.keyAt(left)
    const rightAt = records.keyAt(right)
    const length = Math.min(records.keyLength(left), records.keyLength(right))
    for (let byte = DEADLINE_BYTES; order === 0 && byte < length; byte++)
      order = (leftBytes[leftAt + byte] ?? 0) - (rightBytes[rightAt + byte] ?? 0)
    return order || records.keyLength(left) - records.keyLength(right)
  }
}
