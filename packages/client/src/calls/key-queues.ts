// The queues of all keys on which a client has unfinished calls, and the places of calls that have not started yet.
import { startsWith } from '@quorate/protocol'
import { borrowKeyBytes } from '../api/key.ts'
import type { Key } from '../api/options.ts'
import type { Call } from './call.ts'
import { KeyQueue, type KeyPlace, type PlaceKind, WritePlace } from './key-queue.ts'
import { queueIdIfValid } from './queue-id.ts'
import { QueueTable } from './queue-table.ts'

type Queue = KeyQueue<Call>
type WriteKind = Exclude<PlaceKind, 'read'>

/** The places of writes that were called but have not started, by queue. */
export type ReservedPlaces = Map<number, WritePlace<Call>>

/** Runs `start`. The calls that it starts synchronously take the reserved places of their keys. */
export type InPlace = <T>(start: () => T) => T

export interface KeyQueuesOwner {
  /** Notes that the place was unblocked, or that its write has left it. `ended` is the failed call that has caused this, if any. */
  changed(place: KeyPlace<Call>, ended: Call | null): void
  startReleased(): void
}

export class KeyQueues {
  readonly #owner: KeyQueuesOwner
  /** Invariant: no queue is empty. */
  readonly #queues = new QueueTable<Queue>()
  #reservation: ReservedPlaces | null = null

  constructor(owner: KeyQueuesOwner) {
    this.#owner = owner
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0
  }

  /** Whether a read would have to wait. */
  hasWrite(queueId: number): boolean {
    return (this.#queues.get(queueId)?.firstChange ?? null) !== null
  }

  #queueOf(id: number): Queue {
    return this.#queues.get(id) ?? this.#queues.add(new KeyQueue(id))
  }

  // Taking and leaving places.

  takeRead(queueId: number): KeyPlace<Call> {
    const reserved = this.#reservation?.get(queueId)
    return reserved === undefined
      ? this.#queueOf(queueId).appendRead()
      : reserved.queue.insertBefore(reserved)
  }

  takeWrite(queueId: number, kind: WriteKind): WritePlace<Call> {
    const place = this.#reservation?.get(queueId)
    if (place === undefined) return this.#queueOf(queueId).appendWrite(kind)
    if (place.reserved !== null && (place.reserved.writes -= 1) > 0) return place.queue.insertBefore(place)
    this.#reservation?.delete(queueId)
    place.reserved = null
    return place
  }

  /** Removes the place, unless its write was abandoned, and unblocks the calls that have waited for it. `ended` is its call if that failed. */
  leave(place: KeyPlace<Call>, ended: Call | null = null): void {
    const { queue } = place
    const isWrite = place instanceof WritePlace
    if (!isWrite || place.abandoned === null) queue.remove(place)
    if (isWrite) this.#owner.changed(place, ended)
    for (let next = queue.unblock(); next !== null; next = queue.unblock()) {
      if (next.onUnblocked !== null) {
        queue.remove(next)
        next.onUnblocked()
      }
      this.#owner.changed(next, ended)
    }
    if (queue.isEmpty) this.#queues.delete(queue)
  }

  // Reserving places.

  /**
   * Keeps places for writes that start later, one for each of the keys. An invalid key gets none, and fails when its write starts. With
   * `writes` of Infinity, the places stay until their `release`, which must follow in any case.
   */
  reserve(keys: Iterable<Key>, kind: WriteKind = 'write', writes: number = 1): ReservedPlaces {
    const reservation: ReservedPlaces = new Map()
    for (const key of keys) {
      const queueId = queueIdIfValid(key)
      if (queueId === null) continue
      const place = reservation.get(queueId) ?? this.takeWrite(queueId, kind)
      place.reserved ??= { keys: [], writes: 0 }
      place.reserved.keys.push(key)
      place.reserved.writes += writes
      reservation.set(queueId, place)
    }
    return reservation
  }

  /** Like `reserve`, for queues that belong to no key. Only `afterWrites` waits for such places. */
  reserveQueues(queueIds: Iterable<number>): ReservedPlaces {
    const reservation: ReservedPlaces = new Map()
    for (const id of queueIds)
      if (!reservation.has(id)) reservation.set(id, this.#queueOf(id).appendWrite('commuting'))
    return reservation
  }

  /** See `InPlace`. */
  within<T>(reservation: ReservedPlaces, start: () => T): T {
    const outer = this.#reservation
    this.#reservation = reservation
    try {
      return start()
    } finally {
      this.#reservation = outer
    }
  }

  /** Returns the reservation in which calls start now, for a step that has to wait first. Returns null outside `within`. */
  current(): InPlace | null {
    const reservation = this.#reservation
    return reservation && ((start) => this.within(reservation, start))
  }

  /** Gives up the places that no write has taken. */
  release(reservation: ReservedPlaces): void {
    for (const place of reservation.values()) this.leave(place)
    reservation.clear()
    this.#owner.startReleased()
  }

  /** Keeps the places of the keys while `work` runs, which must wait for something before it starts their writes. */
  async reserving<T>(keys: Iterable<Key>, work: (inPlace: InPlace) => Promise<T>): Promise<T> {
    const reservation = this.reserve(keys)
    try {
      return await work((start) => this.within(reservation, start))
    } finally {
      this.release(reservation)
    }
  }

  // Waiting without a call. Each method resolves when the calls made so far have ended, and returns null if there are none.

  afterWrites(queueIds: readonly number[]): Promise<void> | null {
    const queues = queueIds.filter((id) => this.hasWrite(id)).map((id) => this.#queueOf(id))
    return unblocked(queues.map((queue) => queue.appendRead()))
  }

  afterWritesUnder(prefix: Uint8Array): Promise<void> | null {
    return unblocked(this.#under(prefix, 'firstChange').map((queue) => queue.appendRead()))
  }

  /** Leaves out the reads that still wait for a write. */
  afterReadsUnder(prefix: Uint8Array): Promise<void> | null {
    return unblocked(this.#under(prefix, 'firstSentRead').map((queue) => queue.appendWrite('commuting')))
  }

  /** Returns the queues that have a key with the prefix, at or after the place `first`. */
  #under(prefix: Uint8Array, first: 'firstChange' | 'firstSentRead'): Queue[] {
    // A transaction has up to 1,000 places, and its keys would be decoded for each.
    const known = new Map<Call, boolean>()
    const hasPrefix = (key: Key): boolean => startsWith(borrowKeyBytes(key), prefix)
    const isUnder = (place: KeyPlace<Call>): boolean => {
      const { call } = place
      if (call === null) return place instanceof WritePlace && place.reserved?.keys.some(hasPrefix) === true
      if (!known.has(call)) known.set(call, call.keys.some(hasPrefix))
      return known.get(call) === true
    }
    return this.#queues.entries().filter((queue) => {
      for (let place: KeyPlace<Call> | null = queue[first]; place !== null; place = place.next)
        if (isUnder(place)) return true
      return false
    })
  }
}

function unblocked(places: readonly KeyPlace<Call>[]): Promise<void> | null {
  if (places.length === 0) return null
  return new Promise((resolve) => {
    let left = places.length
    const onUnblocked = (): void => void ((left -= 1) === 0 && resolve())
    for (const place of places) place.onUnblocked = onUnblocked
  })
}
