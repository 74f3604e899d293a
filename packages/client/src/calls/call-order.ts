// Says what a call on a key waits for, so that it comes after its client's earlier calls (docs/internals/sessions.md, "Order of calls").
//
// `KeyQueue` keeps reads and writes from passing each other, and `verdictFor` orders the writes among themselves. This file gives the calls
// their places, holds them, and continues them.
import assert from 'node:assert/strict'
import { type GroupId, limits, type TransactionChange } from '@quorate/protocol'
import type { Call, Destination } from './call.ts'
import { behindEarlierCall, isLeaderUnreachable } from './failures.ts'
import { leaveWindow } from './leave-window.ts'
import type { OperationBody, ProgramOperation } from './operation-body.ts'
import type { AppliedAnswer, Failure } from './outcome.ts'
import type { Session } from './session.ts'
import { isDropped } from './write-window.ts'
import { type KeyPlace, WritePlace } from './key-queue.ts'
import { KeyQueues, type KeyQueuesOwner, type ReservedPlaces } from './key-queues.ts'
import { type OrderVerdict, verdictFor } from './predecessor.ts'
import { queueIdOf } from './queue-id.ts'

type Write = WritePlace<Call>

/** The answer `undecided`, with the places that its write keeps. */
export type UndecidedAnswer = AppliedAnswer & { readonly places: ReservedPlaces }

export interface CallOrderOwner {
  readonly links: { to(address: string): Destination }
  /** Continues a call that was held. */
  admitted(call: Call): void
}

export class CallOrder implements KeyQueuesOwner {
  readonly queues: KeyQueues = new KeyQueues(this)
  readonly #owner: CallOrderOwner
  /** Each write that is sent can release the next, and thousands of nested calls would overflow the stack. */
  readonly #released = new Set<Call>()
  #isStarting = false
  #abandoned: Write[] = []
  /** The monotonic time in ms at which `#abandoned` is next searched for expired writes. */
  #sweepAt = 0

  constructor(owner: CallOrderOwner) {
    this.#owner = owner
  }

  // Taking places.

  /** Puts a new call behind the earlier calls on its keys. */
  enter(call: Call, key: Uint8Array, body: OperationBody, isLease: boolean): void {
    if (body.op === 'transact') return this.#enterChanges(call, body.changes)
    if (body.op === 'get' && body.snapshot !== undefined) return this.#enterSnapshot(call, body.snapshot.keys)
    const queueId = queueIdOf(key)
    if (body.op === 'get') return give(call, this.queues.takeRead(queueId))
    const commutes = body.op === 'incr' || body.op === 'limit'
    give(call, this.queues.takeWrite(queueId, commutes ? 'commuting' : isLease ? 'invisible' : 'write'))
  }

  /** Like `enter`, for a program. */
  enterProgram(call: Call, { isReadOnly, keys, checkedKeys = [] }: ProgramOperation): void {
    if (keys.length + checkedKeys.length === 1) {
      const queueId = queueIdOf(keys[0])
      give(call, isReadOnly ? this.queues.takeRead(queueId) : this.queues.takeWrite(queueId, 'write'))
    } else if (isReadOnly) this.#enterSnapshot(call, keys)
    else
      this.#enterChanges(call, [
        ...keys.map((key) => ({ op: 'set', key }) as const),
        ...checkedKeys.map((key) => ({ op: 'check', key }) as const),
      ])
  }

  #enterChanges(call: Call, changes: readonly Pick<TransactionChange, 'op' | 'key'>[]): void {
    const kinds = new Map<number, 'write' | 'invisible'>()
    for (const { op, key } of changes) {
      const queueId = queueIdOf(key)
      kinds.set(queueId, op === 'check' ? (kinds.get(queueId) ?? 'invisible') : 'write')
    }
    for (const [queueId, kind] of kinds) give(call, this.queues.takeWrite(queueId, kind))
  }

  /** A read that waits at one key holds back no write of another. Otherwise the waits of busy keys would add up without end. */
  #enterSnapshot(call: Call, keys: readonly Uint8Array[]): void {
    const queueIds = [...new Set(keys.map(queueIdOf))]
    const busy = queueIds.length === 1 ? [] : queueIds.filter((id) => this.queues.hasWrite(id))
    for (const queueId of busy.length === 0 ? queueIds : busy) {
      const place = this.queues.takeRead(queueId)
      if (busy.length > 0) place.onUnblocked = ignore
      give(call, place)
    }
  }

  // Sending.

  /**
   * Returns true if the call must wait for an earlier one. Otherwise a write may ask for a sequence number in `wantedSessionOf(call)`, and
   * be sent to `address` with `call.predecessor`.
   */
  holds(call: Call, group: GroupId, address: string, now: number): boolean {
    const first = call.place
    // Later writes may have passed a dropped one, so it must not leave the window and enter it again.
    if (first === null || isDropped(call)) return false
    if (this.#released.size > 0) this.#released.delete(call)
    if (blockedPlaceOf(call) !== null) return true
    if (!(first instanceof WritePlace)) return false
    call.predecessor = 0
    first.session = null
    const blocker =
      first.previous === null && first.sibling === null
        ? null
        : this.#follow(call, first, group, address, now)
    if (blocker !== null && blocker !== first.blocker) (blocker.waiters ??= []).push(call)
    first.blocker = blocker
    return blocker !== null
  }

  /** Makes the write follow the earlier ones of its keys if it can. Otherwise returns the place that it must wait for. */
  #follow(call: Call, first: Write, group: GroupId, address: string, now: number): Write | null {
    const verdict = verdictFor(call, first, { group, destination: () => this.#owner.links.to(address) }, now)
    if (verdict.type !== 'send') return verdict.type === 'hold' ? verdict.place : null
    if (!isInSession(call, verdict)) {
      if (call.openAttempts > 0) return verdict.place
      if (call.session !== null) leaveWindow(call)
      if (!verdict.session.hasRoomFor(call.commands)) return verdict.place
    }
    first.session = verdict.session
    call.predecessor = verdict.predecessor
    return null
  }

  /**
   * Gives up a held write's room, which an earlier write may need to get a sequence number. That write can then start at once and
   * release this one, so the caller must do nothing with the call afterwards.
   */
  held(call: Call): void {
    const staysInSession = call.session !== null && call.session === blockerOf(call)?.call?.session
    if (call.openAttempts === 0 && !staysInSession) leaveWindow(call)
  }

  /** Notes that the write is in its shard's window or on a connection, where the next write of its keys can follow it. */
  advanced(call: Call): void {
    const first = call.place
    if (!(first instanceof WritePlace) || call.kind === 'read') return
    if (call.phase === 'attempt' && call.session !== (first.session ?? call.session))
      assert.fail('a write was sent in another session than the earlier write of its key')
    if (call.request?.state === 'queued') first.willBeRefused = false
    for (let place: Write | null = first; place !== null; place = place.sibling)
      this.#releaseWaiters(place, null)
    this.startReleased()
  }

  /**
   * Notes that the shard has refused the write for its predecessor, and so will refuse the writes that have followed it. If new writes
   * followed those, a busy key would send every write twice for ever.
   */
  refused(call: Call): void {
    for (let own = call.place; own !== null; own = own.sibling)
      for (let place = own.next; place !== null; place = place.next) {
        const write = place.call
        if (write === null || isDropped(write)) continue
        if (!(write.place instanceof WritePlace) || write.place.willBeRefused || write.request === null) break
        write.place.willBeRefused = true
      }
  }

  // Ending.

  /** Must be called while a write still has its sequence number, and be followed by `startReleased`. */
  ended(call: Call, isExecuted: boolean): void {
    // A carrier has only borrowed the places of its first call.
    if (call.isCarrier) return
    const { session, sequence, commands, openAttempts } = call.sent
    const last = sequence + commands - 1
    const isAbandoned = !isExecuted && openAttempts > 0 && session !== null
    for (let place = call.place; place !== null; place = place.sibling) {
      place.call = null
      if (place instanceof WritePlace) {
        place.blocker = null
        if (isExecuted) this.#executed(place, session, last)
        if (isAbandoned) {
          place.abandoned = { session, sequence: last, until: call.deadlineAt + limits.clockSkewMs }
          this.#abandoned.push(place)
        }
      }
      if (place.isQueued) this.queues.leave(place, isExecuted ? null : call)
    }
    call.place = null
  }

  /** Turns the places of an undecided write into a reservation for its further steps. Pair it with `KeyQueues.release`. */
  suspend(call: Call): ReservedPlaces {
    const reservation: ReservedPlaces = new Map()
    const reserved = { keys: [...call.keys], writes: Infinity }
    for (let place = call.place; place instanceof WritePlace; place = place.sibling) {
      place.call = place.blocker = null
      place.reserved = reserved
      reservation.set(place.queue.id, place)
    }
    call.place = null
    return reservation
  }

  #executed(own: Write, session: Session | null, sequence: number): void {
    const commutes = own.kind === 'commuting'
    // No earlier write can take effect any more.
    if (!commutes) while (own.previous !== null && own.previous.abandoned !== null) this.#forget(own.previous)
    // An unsent write must not name this predecessor, because its own section would make the shard forget the answer.
    for (let place = own.next; place !== null; place = place.next) {
      if (place.call?.session === session && place.call.predecessor === sequence) place.call.predecessor = 0
      if (commutes || place.kind !== 'commuting') break
    }
  }

  /** Forgets the abandoned writes that can no longer take effect. */
  sweep(now: number): void {
    if (this.#abandoned.length === 0 || now < this.#sweepAt) return
    this.#sweepAt = now + limits.clockSkewMs
    for (const place of this.#abandoned)
      if (place.isQueued && now >= (place.abandoned?.until ?? 0)) this.#forget(place)
    this.#abandoned = this.#abandoned.filter(({ isQueued }) => isQueued)
  }

  #forget(place: Write): void {
    place.abandoned = null
    this.queues.leave(place)
  }

  // Continuing the held calls.

  changed(place: KeyPlace<Call>, ended: Call | null): void {
    if (place.call?.phase === 'held') this.#release(place.call, ended)
    if (place.call === null && place instanceof WritePlace) this.#releaseWaiters(place, ended)
  }

  #releaseWaiters(place: Write, ended: Call | null): void {
    if (place.waiters === null) return
    for (const waiter of place.waiters) {
      if (!(waiter.place instanceof WritePlace) || waiter.place.blocker !== place) continue
      waiter.place.blocker = null
      this.#release(waiter, ended)
    }
    place.waiters = null
  }

  #release(call: Call, ended: Call | null): void {
    call.lastFailure ??= inheritedFailure(call, ended)
    this.#released.add(call)
  }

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

/** Returns the session in which a write that is not held must be sent, or null if any will do. */
export const wantedSessionOf = ({ place }: Call): Session | null =>
  place instanceof WritePlace ? place.session : null

/** Returns the place of the earlier write for which a write is held, or null. */
export const blockerOf = ({ place }: Call): Write | null =>
  place instanceof WritePlace ? place.blocker : null

/** Whether a read, a scan or a `clear` waits for the write. */
export function holdsRead(call: Call): boolean {
  for (let { place } = call; place instanceof WritePlace; place = place.sibling)
    if (place.queue.holdsReadBehind(place)) return true
  return false
}

/** Returns the reason why a held call has not been sent. */
export function heldFailure(call: Call): Failure {
  const blocked = blockedPlaceOf(call)
  const other = blocked?.kind === 'read' ? blocked.queue.firstChange : blocked?.queue.firstSentRead
  return inheritedFailure(call, (other ?? blockerOf(call))?.call ?? null) ?? behindEarlierCall
}

/** A call that times out behind another has the same reason. A read and a write share only the reason that their leader is away. */
function inheritedFailure({ kind }: Call, earlier: Call | null): Failure | null {
  const failure = earlier?.sent.lastFailure ?? null
  if (failure === null || earlier?.kind === kind) return failure
  return isLeaderUnreachable(failure) || failure.code === 'WRONG_CLUSTER' ? failure : null
}

function blockedPlaceOf(call: Call): KeyPlace<Call> | null {
  let { place } = call
  while (place?.isBlocked === false) place = place.sibling
  return place
}

/** Whether the write's sequence number is of the session, and higher than its predecessor's. */
const isInSession = (
  call: Call,
  { session, predecessor }: Extract<OrderVerdict, { type: 'send' }>,
): boolean => call.session === session && call.sequence > predecessor

function give(call: Call, place: KeyPlace<Call>): void {
  place.call = call
  place.sibling = call.place
  call.place = place
}

const ignore = (): void => undefined
