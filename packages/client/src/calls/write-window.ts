// The one queue in which a client's writes to a shard wait for room and for a sequence number (docs/internals/backpressure.md, "Writes that
// wait in the client").
//
// The window adapts, because 4 MiB take longer than a timeout at a slow node. Each `setMany` has its own window. In a shared one, a batch
// would wait for the whole of a larger one, and concurrent batches would be slower across a distance.
//
// Deletes wait like other writes; reads and lock requests do not wait. Large values and the writes of the Redis port have limits of their
// own and take no room, but a large value still waits for its turn. A call on a collection takes room, and its carrier the sequence number. A write that times out here while its shard was answering gets an
// error for which `isWriteRefused` is true.
import assert from 'node:assert/strict'
import type { GroupId } from '@quorate/protocol'
import { LateRule } from '@quorate/runtime'
import {
  BATCH_WINDOW_BYTES,
  WRITE_SLOW_MS,
  WRITE_WINDOW_BYTES_MAX,
  WRITE_WINDOW_BYTES_MIN,
} from '../limits.ts'

export interface WindowedWrite<Write extends WindowedWrite<Write>> {
  /** Invariant: it does not change between `admits` and `release`. */
  readonly length: number
  /** False if the write needs only a sequence number, and is never dropped. */
  readonly needsRoom: boolean
  /** True if the write sends others, which already have their room. If it waited behind a write that needs room, none could end. */
  readonly isCarrier?: boolean
  readonly deadlineAt: number
  readonly timeoutMs: number
  /** Null unless the write belongs to a `setMany`. `bytes` includes a large value, which `length` does not. */
  readonly batch: { readonly id: object; readonly bytes: number } | null
  /** The window in which the write waits, or from which it has its room and its sequence number. */
  window: WriteWindow<Write> | null
  /** Null unless the write waits. */
  queueEntry: QueueEntry<Write> | null
}

export interface WindowOwner<Write> {
  /** Monotonic time in ms. */
  readonly now: number
  /** Gives the write a sequence number of this shard. If it returns false, the owner must call `startWaiting` once it may have one. */
  assignSequence(write: Write, group: GroupId): boolean
  /** Continues a write that has waited. */
  admitted(write: Write, now: number): void
}

/** A member of a circular list, whose head has no write. A `Set` would take linear time to find its first member after many deletions. */
export class QueueEntry<Write> {
  readonly write: Write | null
  /** True while the write waits in the window of its batch, and so does not count there. */
  isInBatchWindow = false
  previous: QueueEntry<Write> = this
  next: QueueEntry<Write> = this

  constructor(write: Write | null) {
    this.write = write
  }

  /** False once the write was dropped. */
  get isQueued(): boolean {
    return this.next !== this
  }

  /** Inserts the write before this entry, which for the head is the end of the list. */
  append(write: Write): QueueEntry<Write> {
    return this.#insert(new QueueEntry(write))
  }

  /** Moves the entry from its batch's window to the end of this list. */
  takeFromBatchWindow(entry: QueueEntry<Write>): void {
    entry.remove()
    entry.isInBatchWindow = false
    this.#insert(entry)
  }

  #insert(entry: QueueEntry<Write>): QueueEntry<Write> {
    entry.previous = this.previous
    entry.next = this
    this.previous.next = entry
    this.previous = entry
    return entry
  }

  remove(): void {
    this.previous.next = this.next
    this.next.previous = this.previous
    this.previous = this.next = this
  }
}

/** A dropped write is never sent, and waits for its deadline. */
export const isDropped = <Write extends WindowedWrite<Write>>({ queueEntry }: Write): boolean =>
  queueEntry?.isQueued === false

/** The writes of one `setMany`. Only `BATCH_WINDOW_BYTES` of them are queued or in flight at a time, so that other writes can pass the rest. */
class BatchWindow<Write> {
  readonly waiting: QueueEntry<Write> = new QueueEntry<Write>(null)
  bytes = 0
}

/**
 * Invariants: a write gets its room and its sequence number together, and holds neither while it waits. Writes that need room start in the order
 * of the queue. While one is queued, another is in flight, whose `release` continues the queue, or a session is being opened. While
 * one waits in a batch's window, another of that batch is queued or in flight.
 */
export class WriteWindow<Write extends WindowedWrite<Write>> {
  readonly group: GroupId
  readonly #owner: WindowOwner<Write>
  readonly #waiting = new QueueEntry<Write>(null)
  readonly #batchWindows = new WeakMap<object, BatchWindow<Write>>()
  /** A late write is never sent, because it could undo a newer one. It stays unanswered until its deadline. */
  readonly #lateRule = new LateRule('drop')
  #bytes = 0
  #bytesMax = WRITE_WINDOW_BYTES_MAX
  /** How long the latest writes were in flight. */
  #flightMs = 0
  /** A write that fails as it starts is released synchronously, and thousands of them would overflow the stack. */
  #isStarting = false

  #lacksSession = false
  /** The newest write that was queued ahead of the others. */
  #lastAhead: QueueEntry<Write> | null = null

  constructor(group: GroupId, owner: WindowOwner<Write>) {
    this.group = group
    this.#owner = owner
  }

  /** True while a session is missing. A timeout that is missed then shows no overload. */
  get lacksSession(): boolean {
    return this.#lacksSession
  }

  /** The queued writes in their order, without those in the windows of batches. */
  get waiting(): Write[] {
    const writes = []
    for (let entry = this.#waiting.next; entry.write !== null; entry = entry.next) writes.push(entry.write)
    return writes
  }

  /**
   * Returns false if the write has to wait until it is `admitted`. A write that waits for another shard, which its slot has left, moves here.
   * One that `hasLostSession` is older than the writes that never started, and so is queued ahead of them.
   */
  admits(write: Write, hasLostSession: boolean = false): boolean {
    if (write.window !== this && write.queueEntry?.isQueued === true) write.window?.release(write)
    if (write.window === null) {
      write.window = this
      if (this.#waitsInBatchWindow(write)) return false
      const isFirst = this.#waiting.next.write === null
      if (isFirst) this.#lateRule.backlogEnded()
      const mayStart = !write.needsRoom || (isFirst && this.#bytes < this.#bytesMax)
      if (!mayStart || !this.#take(write)) write.queueEntry = this.#queue(write, hasLostSession)
    }
    return write.queueEntry === null
  }

  #queue(write: Write, isAhead: boolean): QueueEntry<Write> {
    if (write.isCarrier === true) return this.#waiting.next.append(write)
    if (!isAhead) return this.#waiting.append(write)
    const previous = this.#lastAhead?.isQueued === true ? this.#lastAhead : this.#waiting
    return (this.#lastAhead = previous.next.append(write))
  }

  #take(write: Write): boolean {
    this.#lacksSession = !this.#owner.assignSequence(write, this.group)
    if (!this.#lacksSession && write.needsRoom) this.#bytes += write.length
    return !this.#lacksSession
  }

  #waitsInBatchWindow(write: Write): boolean {
    if (write.batch === null) return false
    let window = this.#batchWindows.get(write.batch.id)
    if (window === undefined) this.#batchWindows.set(write.batch.id, (window = new BatchWindow<Write>()))
    if (window.bytes < BATCH_WINDOW_BYTES) {
      window.bytes += write.batch.bytes
      return false
    }
    write.queueEntry = window.waiting.append(write)
    write.queueEntry.isInBatchWindow = true
    return true
  }

  /** Adapts the limit after writes of this size were answered, or were still unanswered, `elapsedMs` after they were sent. */
  adapt(bytes: number, elapsedMs: number): void {
    this.#flightMs = elapsedMs
    if (elapsedMs < WRITE_SLOW_MS)
      this.#bytesMax = Math.min(WRITE_WINDOW_BYTES_MAX, this.#bytesMax + (bytes >> 1))
    // With few bytes in flight, the delay has another cause.
    else if (this.#bytes > WRITE_WINDOW_BYTES_MIN)
      this.#bytesMax = Math.max(WRITE_WINDOW_BYTES_MIN, Math.min(this.#bytesMax, this.#bytes) - (bytes >> 1))
  }

  /** Removes a write that has ended or will enter again, and starts the waiting writes that now fit. */
  release(ended: Write): void {
    const { queueEntry, batch } = ended
    if (queueEntry !== null) queueEntry.remove()
    else if (ended.needsRoom) this.#bytes -= ended.length
    ended.window = ended.queueEntry = null
    if (batch !== null && queueEntry?.isInBatchWindow !== true) this.#advanceBatchWindow(batch)
    if (this.#isStarting || this.#waiting.next.write === null) return
    const { now } = this.#owner
    if (!this.#lacksSession && now >= ended.deadlineAt) this.#lateRule.missed(ended.timeoutMs)
    this.startWaiting(now)
  }

  /** Drops a write that would have to be sent again, if it is late by now. The owner must then release its sequence number. */
  dropsIfLate(write: Write, now: number): boolean {
    if (!write.needsRoom || !this.#isLate(write, now)) return false
    this.#bytes -= write.length
    write.queueEntry = new QueueEntry(write)
    return true
  }

  /** Queues the writes of the batch that fit into its window after one of them has ended. */
  #advanceBatchWindow({ id, bytes }: NonNullable<Write['batch']>): void {
    const window =
      this.#batchWindows.get(id) ?? assert.fail('a write has left a batch window that it never entered')
    window.bytes -= bytes
    for (
      let next = window.waiting.next;
      next.write !== null && window.bytes < BATCH_WINDOW_BYTES;
      next = window.waiting.next
    ) {
      window.bytes += next.write.batch?.bytes ?? 0
      this.#waiting.takeFromBatchWindow(next)
    }
  }

  /** Starts the queued writes for which there are room and sequence numbers. */
  startWaiting(now: number = this.#owner.now): void {
    if (this.#isStarting) return
    const hasLackedSession = this.#lacksSession
    this.#isStarting = true
    try {
      for (let next = this.#waiting.next; next.write !== null; next = this.#waiting.next) {
        const { write } = next
        if (write.needsRoom && this.#bytes >= this.#bytesMax) return
        const drops =
          write.needsRoom && (hasLackedSession ? now >= write.deadlineAt : this.#isLate(write, now))
        if (!drops && !this.#take(write)) return
        next.remove()
        if (next === this.#lastAhead) this.#lastAhead = null
        if (drops) continue
        write.queueEntry = null
        this.#owner.admitted(write, now)
      }
    } finally {
      this.#isStarting = false
    }
  }

  /** Adds the time in flight to a write's wait. One slow answer must neither make a new write late, nor make an old one count as expired. */
  #isLate({ timeoutMs, deadlineAt }: Write, now: number): boolean {
    const remainingMs = deadlineAt - now
    const waitedMs = timeoutMs - remainingMs
    const expectedMs = Math.min(timeoutMs, waitedMs + Math.min(this.#flightMs, waitedMs / 2))
    return this.#lateRule.judge(remainingMs < 0 ? waitedMs : expectedMs, timeoutMs) !== 'start'
  }
}
