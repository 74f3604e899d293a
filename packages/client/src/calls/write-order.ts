// Makes one client's writes of a key apply in the order of their calls (docs/internals/sessions.md, "Order of writes").
//
// A write is sent in one of three cases: all earlier writes of its keys have ended; it follows the last of them on one connection and in
// one session, and names it as its predecessor; or they were abandoned, and its section acknowledges them. Otherwise the client holds it.
import assert from 'node:assert/strict'
import { type GroupId, limits } from '@quorate/protocol'
import { borrowKeyBytes } from '../api/key.ts'
import type { Key } from '../api/options.ts'
import type { Call, Destination, WritePlace } from './call.ts'
import { KeyQueues, queueIdOf } from './key-queues.ts'
import type { OperationBody } from './operation-body.ts'
import type { Abandoned, Session } from './session.ts'
import { isDropped } from './write-window.ts'
import { leaveWindow } from './leave-window.ts'

/** The places of writes that were called but have not started, by queue. Further places in the same queue are `sibling`s. */
export type ReservedPlaces = Map<number, WritePlace>

/** Runs `start`. The writes that it starts synchronously take their reserved places. */
export type InPlace = <T>(start: () => T) => T

export interface WriteOrderOwner {
  readonly links: { to(address: string): Destination }
  /** Continues a write that was held. */
  admitted(call: Call): void
}

export class WriteOrder {
  readonly #owner: WriteOrderOwner
  readonly #queues = new KeyQueues<Call, Abandoned>()
  #reservation: ReservedPlaces | null = null
  /** Each write that is sent can release the next, and thousands of nested calls would overflow the stack. */
  readonly #released = new Set<Call>()
  #isStarting = false
  #abandoned: WritePlace[] = []
  /** The monotonic time in ms at which `#abandoned` is next searched for expired writes. */
  #sweepAt = 0

  constructor(owner: WriteOrderOwner) {
    this.#owner = owner
  }

  // Taking places.

  /** Puts a new write behind the earlier writes of its keys. `key` is the first of them. */
  enter(call: Call, key: Uint8Array, body: OperationBody): void {
    let last = (call.place = this.#take(queueIdOf(key), body.op === 'incr' || body.op === 'limit'))
    last.write = call
    if (body.op !== 'transact' || body.changes.length === 1) return
    const queueIds = new Set(body.changes.map((change) => queueIdOf(change.key)))
    queueIds.delete(last.queueId)
    for (const queueId of queueIds) {
      last = last.sibling = this.#take(queueId, false)
      last.write = call
    }
  }

  #take(queueId: number, commutes: boolean): WritePlace {
    const reserved = this.#reservation?.get(queueId)
    if (reserved === undefined) return this.#queues.append(queueId, commutes)
    if (reserved.sibling === null) this.#reservation?.delete(queueId)
    else this.#reservation?.set(queueId, reserved.sibling)
    reserved.sibling = null
    return reserved
  }

  /** Keeps places for writes that start later. An invalid key gets none, and fails when its write starts. Pair it with `release`. */
  reserve(keys: Iterable<Key>): ReservedPlaces {
    const reservation: ReservedPlaces = new Map()
    for (const key of keys) {
      const queueId = queueIdIfValid(key)
      if (queueId === null) continue
      const place = this.#take(queueId, false)
      let last = reservation.get(queueId)
      while (last !== undefined && last.sibling !== null) last = last.sibling
      if (last === undefined) reservation.set(queueId, place)
      else last.sibling = place
    }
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

  /** Gives up the places that no write has taken. */
  release(reservation: ReservedPlaces): void {
    for (const first of reservation.values())
      for (let place: WritePlace | null = first; place !== null; place = place.sibling) this.#remove(place)
    reservation.clear()
    this.startReleased()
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

  // Sending.

  /**
   * Returns true if the write must wait for an earlier one; `call.blocker` is then its place. Otherwise the write may ask for a sequence
   * number in `call.wantedSession`, and be sent to `address` with `call.predecessor`.
   */
  holds(call: Call, group: GroupId, address: string, now: number): boolean {
    // Later writes may have passed a dropped one, so it must not leave the window and enter it again.
    if (call.place === null || isDropped(call)) return false
    if (this.#released.size > 0) this.#released.delete(call)
    const known = call.blocker
    call.predecessor = 0
    call.wantedSession = null
    const blocker = (call.blocker = this.#blockerOf(call, group, address, now))
    if (blocker === null) return false
    if (blocker !== known) (blocker.waiters ??= []).push(call)
    return true
  }

  /**
   * Gives up a held write's room, which an earlier write may need to get a sequence number. That write can then start at once and
   * release this one, so the caller must do nothing with the call afterwards.
   */
  held(call: Call): void {
    const staysInSession = call.session !== null && call.session === call.blocker?.write?.session
    if (call.openAttempts === 0 && !staysInSession) leaveWindow(call)
  }

  /** Returns the place that the write must wait for, or null. Sets its predecessor and its wanted session on the way. */
  #blockerOf(call: Call, group: GroupId, address: string, now: number): WritePlace | null {
    let nearest: WritePlace | null = null
    let fenced: WritePlace | null = null
    for (let own = call.place; own !== null; own = own.sibling) {
      let hasFound = false
      for (let place = earlierThan(own, own); place !== null; place = earlierThan(place, own)) {
        const { abandoned, write } = place
        if (abandoned !== null) {
          if (now >= abandoned.until || abandoned.session.hasEnded) continue
          if (!canAcknowledge(call, abandoned, group)) return place
          call.wantedSession = abandoned.session
          fenced = place
        } else if (write === null || !isDropped(write)) {
          // The `incr` or `limit` that was found already comes after this write.
          if (hasFound && !place.commutes) break
          // A command can name only one predecessor, so it waits until no second one is left.
          if (nearest !== null && nearest.write !== write) return nearest
          if (write === null) return place
          nearest = place
          hasFound = true
          if (!place.commutes) break
        }
      }
    }
    const earlier = nearest?.write ?? null
    if (earlier !== null && call.session === null && joinsSameQueue(call, earlier, group)) return null
    if (earlier !== null && !follows(call, earlier, group, this.#owner.links.to(address))) return nearest
    return this.#canUseWantedSession(call) ? null : (nearest ?? fenced)
  }

  /** Releases the write's sequence number if that is of another session, or lower than its predecessor's. */
  #canUseWantedSession(call: Call): boolean {
    const { wantedSession, session } = call
    if (wantedSession === null) return true
    if (session === wantedSession && call.sequence > call.predecessor) return true
    if (call.openAttempts > 0) return false
    if (session !== null) leaveWindow(call)
    return wantedSession.hasRoomFor(call.commands)
  }

  /** Notes that the write is in its shard's window or on a connection, where the next write of its keys can follow it. */
  advanced(call: Call): void {
    if (call.place === null) return
    if (call.phase === 'attempt' && call.session !== (call.wantedSession ?? call.session))
      assert.fail('a write was sent in another session than the earlier write of its key')
    if (call.request?.state === 'queued') call.willBeRefused = false
    for (let place: WritePlace | null = call.place; place !== null; place = place.sibling)
      this.#releaseWaiters(place)
    this.startReleased()
  }

  /**
   * Notes that the shard has refused the write for its predecessor, and so will refuse the writes that have followed it. If new writes
   * followed those, a busy key would send every write twice for ever.
   */
  refused(call: Call): void {
    for (let own = call.place; own !== null; own = own.sibling)
      for (let place = own.next; place !== null; place = place.next) {
        const { write } = place
        if (write === null || isDropped(write)) continue
        if (write.willBeRefused || write.request === null) break
        write.willBeRefused = true
      }
  }

  // Ending.

  /** Must be called while the write still has its sequence number, and be followed by `startReleased`. */
  ended(call: Call, isExecuted: boolean): void {
    const { session, sequence, commands, deadlineAt } = call
    const last = sequence + commands - 1
    const abandoned =
      isExecuted || call.openAttempts === 0 || session === null
        ? null
        : { session, sequence: last, until: deadlineAt + limits.clockSkewMs }
    for (let place = call.place; place !== null; place = place.sibling) {
      if (isExecuted) this.#executed(place, session, last)
      // A write that times out behind this one has the same reason.
      else for (const waiter of place.waiters ?? []) waiter.lastFailure ??= call.lastFailure
      place.write = null
      place.abandoned = abandoned
      if (abandoned === null) this.#remove(place)
      else this.#abandoned.push(place)
      this.#releaseWaiters(place)
    }
    call.place = call.blocker = null
  }

  #executed(own: WritePlace, session: Session | null, sequence: number): void {
    // No earlier write can take effect any more.
    if (!own.commutes)
      while (own.previous !== null && own.previous.abandoned !== null) this.#remove(own.previous)
    // An unsent write must not name this predecessor, because its own section would make the shard forget the answer.
    for (let place = own.next; place !== null; place = place.next) {
      if (place.write?.session === session && place.write.predecessor === sequence)
        place.write.predecessor = 0
      if (own.commutes || !place.commutes) break
    }
  }

  /** Forgets the abandoned writes that can no longer take effect. */
  sweep(now: number): void {
    if (this.#abandoned.length === 0 || now < this.#sweepAt) return
    this.#sweepAt = now + limits.clockSkewMs
    for (const place of this.#abandoned)
      if (place.isQueued && now >= (place.abandoned?.until ?? 0)) this.#remove(place)
    this.#abandoned = this.#abandoned.filter(({ isQueued }) => isQueued)
  }

  #remove(place: WritePlace): void {
    this.#queues.remove(place)
    this.#releaseWaiters(place)
  }

  #releaseWaiters(place: WritePlace): void {
    if (place.waiters === null) return
    for (const waiter of place.waiters) {
      if (waiter.blocker !== place) continue
      waiter.blocker = null
      this.#released.add(waiter)
    }
    place.waiters = null
  }

  /** Continues the held writes whose earlier write has advanced or ended. */
  startReleased(): void {
    if (this.#isStarting || this.#released.size === 0) return
    this.#isStarting = true
    try {
      for (const call of this.#released) {
        this.#released.delete(call)
        this.#owner.admitted(call)
      }
    } finally {
      this.#isStarting = false
    }
  }
}

/** Returns the next place before `place` that the write of `own` must not overtake. */
const earlierThan = (place: WritePlace, own: WritePlace): WritePlace | null =>
  own.commutes ? place.previousBarrier() : place.previous

/** Whether the write's section can tell the shard never to execute the abandoned write. */
const canAcknowledge = (call: Call, { session, sequence }: Abandoned, group: GroupId): boolean =>
  session.id.group === group &&
  !session.expired &&
  session.ackedUpTo >= sequence &&
  (call.wantedSession ?? session) === session

/** Whether the write will wait behind the earlier one in their shard's window. Holding it would cost a further pass through that queue. */
const joinsSameQueue = (call: Call, { queueEntry, window }: Call, group: GroupId): boolean =>
  call.needsRoom && queueEntry?.isInBatchWindow === false && window?.group === group

/**
 * Makes the write follow the earlier one, if that is ahead of it on the connection. A large value travels in a program, which cannot name
 * a predecessor.
 */
function follows(call: Call, earlier: Call, group: GroupId, destination: Destination): boolean {
  const { request, session } = earlier
  if (call.op === 'program' || earlier.op === 'program' || earlier.willBeRefused) return false
  if (request?.destination !== destination || request.group !== group || request.state === 'over')
    return false
  if (session === null || (call.wantedSession ?? session) !== session) return false
  call.wantedSession = session
  call.predecessor = earlier.sequence + earlier.commands - 1
  return true
}

function queueIdIfValid(key: Key): number | null {
  try {
    return queueIdOf(borrowKeyBytes(key))
  } catch {
    return null
  }
}
