// The unfinished calls of one client on one key, and which of them wait for calls of the other kind (docs/internals/sessions.md, "Order of
// calls").
//
// Reads and writes are in separate lists, each in the order of the calls. The blocked places are at the end of their list, so the first
// place of the other list decides about all of them, and no step takes longer because the key is busy.
import assert from 'node:assert/strict'
import type { Key } from '../api/options.ts'
import type { Abandoned, Session } from './session.ts'

/**
 * A `commuting` write needs no order relative to others of its kind. An `invisible` write changes nothing that a read shows, so it keeps its
 * order only with writes. Such are a fill lease, and a change of `transact` that only tests a condition.
 */
export type PlaceKind = 'read' | 'write' | 'commuting' | 'invisible'

/** The position of one call in the queue of one key. */
export class KeyPlace<Call> {
  readonly queue: KeyQueue<Call>
  readonly kind: PlaceKind
  /** Null while the place is only reserved, and after its call has ended. */
  call: Call | null = null
  /** The place of the same call in the queue of its next key. */
  sibling: KeyPlace<Call> | null = null
  /** If this is set, the place serves only for waiting, and is removed as soon as it is unblocked. */
  onUnblocked: (() => void) | null = null
  /** Only `KeyQueue` changes the remaining fields. */
  isQueued = true
  /** True while a read waits for earlier writes, or a write for earlier reads. Invariant: once it is false, it stays so. */
  isBlocked = false
  /** When the call was made, as its queue counts. A read that was blocked gets a new number when it is unblocked. */
  number: number
  previous: KeyPlace<Call> | null = null
  next: KeyPlace<Call> | null = null

  constructor(queue: KeyQueue<Call>, kind: PlaceKind, number: number) {
    this.queue = queue
    this.kind = kind
    this.number = number
  }
}

/** A place in the list of writes. A read has one only inside a reservation. */
export class WritePlace<Call> extends KeyPlace<Call> {
  declare previous: WritePlace<Call> | null
  declare next: WritePlace<Call> | null
  declare sibling: WritePlace<Call> | null
  /** The nearest earlier place that does not commute, or a removed place that leads to it. */
  barrier: WritePlace<Call> | null = null
  /** Null unless the write has ended with an attempt that may still take effect. */
  abandoned: Abandoned | null = null
  /** Null unless the place is reserved for keys. The last of `writes` writes takes the place itself. */
  reserved: { readonly keys: Key[]; writes: number } | null = null
  /** The later calls that wait for this one to be sent or to end. */
  waiters: Call[] | null = null
  /** The place for which the call is held. This field and the next two are used only in a call's first place. */
  blocker: WritePlace<Call> | null = null
  /** The session of the earlier write of the key, in which the call must be sent. */
  session: Session | null = null
  /** True if the call's latest attempt follows one that was refused. */
  willBeRefused = false

  /** Returns the nearest earlier place that does not commute, in constant time on average, even behind thousands of `incr`s. */
  previousBarrier(): WritePlace<Call> | null {
    while (this.barrier?.isQueued === false) this.barrier = this.barrier.barrier
    return this.barrier
  }
}

export class KeyQueue<Call> {
  readonly id: number
  /** Only `QueueTable` uses this. */
  nextInBucket: KeyQueue<Call> | null = null
  #count = 0
  #firstRead: KeyPlace<Call> | null = null
  #lastRead: KeyPlace<Call> | null = null
  #lastWrite: WritePlace<Call> | null = null
  /** The first write that reads wait for. Invariant: after `unblock`, it is neither invisible nor abandoned. */
  #firstChange: WritePlace<Call> | null = null
  /** Invariant: no place before these two is blocked, and every place after them is, unless it is invisible. */
  #firstBlockedRead: KeyPlace<Call> | null = null
  #firstBlockedWrite: WritePlace<Call> | null = null

  constructor(id: number) {
    this.id = id
  }

  get isEmpty(): boolean {
    return this.#lastRead === null && this.#lastWrite === null
  }

  /** The write for which a new read would wait first, or null. */
  get firstChange(): WritePlace<Call> | null {
    return this.#firstChange
  }

  /** The read for which a new write would wait first, or null. A write does not wait for a blocked read, which would double each wait. */
  get firstSentRead(): KeyPlace<Call> | null {
    return this.#firstRead?.isBlocked === false ? this.#firstRead : null
  }

  /** Whether a read waits for the write in this place. */
  holdsReadBehind(place: WritePlace<Call>): boolean {
    return holdsReads(place) && this.#lastRead?.isBlocked === true && this.#lastRead.number > place.number
  }

  appendRead(): KeyPlace<Call> {
    const place = new KeyPlace(this, 'read', (this.#count += 1))
    link(this.#lastRead, place, null)
    this.#lastRead = place
    this.#firstRead ??= place
    place.isBlocked = this.#firstChange !== null
    if (place.isBlocked) this.#firstBlockedRead ??= place
    return place
  }

  appendWrite(kind: Exclude<PlaceKind, 'read'>): WritePlace<Call> {
    const place = new WritePlace(this, kind, (this.#count += 1))
    const last = this.#lastWrite
    link(last, place, null)
    this.#lastWrite = place
    place.barrier = last?.kind === 'commuting' ? last.previousBarrier() : last
    if (kind === 'invisible') return place
    this.#firstChange ??= place
    place.isBlocked = this.firstSentRead !== null
    if (place.isBlocked) this.#firstBlockedWrite ??= place
    return place
  }

  /** Returns a place just before a reserved one, which counts as taken at the same time. */
  insertBefore(reserved: WritePlace<Call>): WritePlace<Call> {
    if (!reserved.isQueued || reserved.call !== null)
      assert.fail('a call has started in a place that is not reserved')
    const place = new WritePlace(this, reserved.kind, reserved.number)
    link(reserved.previous, place, reserved)
    place.isBlocked = reserved.isBlocked
    place.barrier = reserved.barrier
    if (place.kind !== 'commuting') reserved.barrier = place
    if (this.#firstChange === reserved) this.#firstChange = place
    if (this.#firstBlockedWrite === reserved) this.#firstBlockedWrite = place
    return place
  }

  /** Must be followed by `unblock`, and so must a change of `abandoned`. */
  remove(place: KeyPlace<Call>): void {
    if (!place.isQueued) assert.fail('a call has left the queue of its key twice')
    if (place instanceof WritePlace) this.#removeWrite(place)
    else this.#removeRead(place)
    if (place.previous !== null) place.previous.next = place.next
    if (place.next !== null) place.next.previous = place.previous
    place.isQueued = false
    place.previous = place.next = null
  }

  #removeRead(place: KeyPlace<Call>): void {
    if (this.#firstRead === place) this.#firstRead = place.next
    if (this.#lastRead === place) this.#lastRead = place.previous
    if (this.#firstBlockedRead === place) this.#firstBlockedRead = place.next
  }

  #removeWrite(place: WritePlace<Call>): void {
    if (this.#lastWrite === place) this.#lastWrite = place.previous
    if (this.#firstChange === place) this.#firstChange = place.next
    if (this.#firstBlockedWrite === place) this.#firstBlockedWrite = place.next
    // Without this, the newest place of a busy key would keep all earlier ones alive.
    place.previousBarrier()
  }

  /** Unblocks the next place that need not wait any more, and returns it. Returns null if there is none. */
  unblock(): KeyPlace<Call> | null {
    while (this.#firstChange !== null && !holdsReads(this.#firstChange))
      this.#firstChange = this.#firstChange.next
    const read = this.#firstBlockedRead
    if (read !== null && read.number < (this.#firstChange?.number ?? Infinity)) {
      this.#firstBlockedRead = read.next
      read.number = this.#count += 1
      read.isBlocked = false
      return read
    }
    while (this.#firstBlockedWrite?.isBlocked === false)
      this.#firstBlockedWrite = this.#firstBlockedWrite.next
    const write = this.#firstBlockedWrite
    if (write === null || write.number > (this.firstSentRead?.number ?? Infinity)) return null
    write.isBlocked = false
    return write
  }
}

/** A write whose outcome is unknown may take effect after a read, so that read need not wait for it. */
const holdsReads = <Call>({ kind, abandoned }: WritePlace<Call>): boolean =>
  kind !== 'invisible' && abandoned === null

function link<Call>(
  previous: KeyPlace<Call> | null,
  place: KeyPlace<Call>,
  next: KeyPlace<Call> | null,
): void {
  place.previous = previous
  place.next = next
  if (previous !== null) previous.next = place
  if (next !== null) next.previous = place
}
