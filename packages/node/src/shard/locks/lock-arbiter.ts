// Manages one lock on its shard's leader: the holder, the expiry time and the wait queue (docs/internals/locks.md).
import assert from 'node:assert/strict'
import {
  type Answer,
  type LockAcquisitionInfo,
  decodeLockValue,
  type LockSection,
  type LockRequestBody,
  type OverloadReason,
  type RefusalCode,
  type Result,
} from '@quorate/protocol'
import type { Timer, Timers } from '@quorate/runtime'
import type { LockChange } from '@quorate/state-machine'
import type { ReadRequest, Requester } from '../../base/requests.ts'
import type { LockCounts } from '../../status.ts'
import { type LockReply, OFFER_TIMEOUT_MS, type LockWaiter } from './waiter.ts'
import { LockWaitQueue } from './wait-queue.ts'
import type { Rejection } from '../../base/overloads.ts'

/** Delay before retrying after the shard refuses one of the arbiter's own reads or proposals. */
const RETRY_MS = 100

/** The lock table, as seen by its arbiters. */
export interface ArbiterTable {
  readonly timers: Timers
  readonly counts: LockCounts
  /** Monotonic time in ms. */
  now(): number
  /** Performs a linearizable read through the invalidation barrier. */
  read(read: ReadRequest): void
  propose(section: Omit<LockSection, 'kind' | 'group'>, requester: Requester): void
  /** Describes the limit that a new lock would exceed, or returns null if the lock fits. */
  exceededLimit(
    key: Uint8Array,
    claim: LockAcquisitionInfo,
  ): { readonly reason: OverloadReason; readonly message: string } | null
  /** Calls `advance` at the end of this turn. */
  advanceSoon(arbiter: LockArbiter): void
  /** Discards an arbiter that has no pending work and whose key holds no lock. */
  forget(arbiter: LockArbiter): void
}

interface CurrentHolder {
  readonly token: number
  readonly claim: LockAcquisitionInfo
  /**
   * When the lock expires, as monotonic time in ms.
   *
   * Invariant (rule 30): this is at least `ttl` after the arbiter first saw the lock, and at least `ttl` after the last renewal. Only an
   * unaccepted offer may expire sooner, because no program believes that it holds the lock yet.
   */
  expiresAt: number
  isRenewed: boolean
  /** The waiter to which the lock is offered, until it accepts by repeating its request. */
  offeredTo: LockWaiter | null
  /** Set once the arbiter has decided to revoke the lock. Renewals are refused from then on. */
  end: 'released' | 'expired' | null
}

interface Reader {
  readonly refused: (code: Rejection) => void
  readonly seen: (version: number) => void
}

export class LockArbiter {
  readonly key: Uint8Array
  /** The epoch of the key's slot. The arbiter ends when the slot moves away. */
  readonly epoch: number
  readonly #table: ArbiterTable
  readonly #queue = new LockWaitQueue()
  /** The lock as of the applied index. Null if the key holds no lock, and undefined until the key has been read. */
  #held: CurrentHolder | null | undefined
  /** Incremented whenever `#held` changes, so that a read that began before a change cannot undo it. */
  #changes = 0
  /** The callbacks waiting for the next read, and the number of reads in flight. */
  readonly #readers: Reader[] = []
  #reads = 0
  /** The single proposal in flight, if any. `next` is the waiter to which it grants the lock. */
  #proposal: { readonly next: LockWaiter | null } | null = null
  /** A grant that has been applied but not yet offered to its waiter. */
  #granted: { readonly token: number; readonly waiter: LockWaiter } | null = null
  /** Waiters whose latest request has completed its read of the key but has not been answered yet. */
  readonly #unanswered = new Set<LockWaiter>()
  /** Pending releases by acquisition id. Each is answered once that acquisition no longer holds the lock. */
  readonly #releases = new Map<string, LockReply>()
  /**
   * End of the grace period in which an earlier leader's waiters can reconnect. No waiter gets the lock before then. Like `#pausedUntil`,
   * this is monotonic time in ms.
   */
  readonly #graceUntil: number
  #pausedUntil = 0
  #alarm: { readonly at: number; readonly timer: Timer } | null = null
  #endCode: Rejection | null = null

  constructor(table: ArbiterTable, key: Uint8Array, epoch: number, graceUntil: number) {
    this.#table = table
    this.key = key
    this.epoch = epoch
    this.#graceUntil = graceUntil
    table.advanceSoon(this)
  }

  get isHeld(): boolean {
    return this.#held !== null && this.#held !== undefined
  }

  get waiters(): number {
    return this.#queue.size
  }

  // Client requests.

  acquire(
    { id, ttl, holder, place: position, waits }: Extract<LockRequestBody, { type: 'acquire' }>,
    reply: LockReply,
  ): void {
    const known = this.#queue.get(id)
    // Ignore a superseded request that arrived late, on a connection that the client has abandoned.
    if (known !== undefined && known.reply.number > reply.number) return
    const waiter: LockWaiter = known ?? {
      key: this.key,
      claim: { id, ttl, holder },
      position,
      waits,
      reply,
      isGone: false,
      leave: () => this.#remove(waiter),
    }
    if (known === undefined) this.#queue.add(waiter)
    waiter.reply.connection.delete(waiter)
    waiter.reply = reply
    this.#unanswered.delete(waiter)
    if (reply.connection.add(waiter)) this.#confirm(waiter)
    else this.#fail(waiter, 'lock_limit', 'too many lock requests are waiting on this connection or node')
  }

  /** Renews the lock if its fencing token matches. Call this only after a read that began after the request arrived. */
  renew(token: number): boolean {
    const held = this.#held
    if (held?.token !== token || held.end !== null) return false
    held.expiresAt = this.#table.now() + held.claim.ttl
    held.isRenewed = true
    held.offeredTo = null
    return true
  }

  /**
   * Reads the key before answering a renewal, for two reasons:
   * - The arbiter may not know the lock yet.
   * - Near caches must be invalidated before a client learns that it lost the lock, and a read waits for that.
   */
  renewAfterRead(token: number, reply: LockReply): void {
    this.#read(reply.refuse, () => {
      if (this.#held === undefined) reply.refuse('not_ready')
      else reply.answer(this.renew(token) ? { type: 'held', token } : { type: 'ended' })
    })
  }

  release(id: string, reply: LockReply): void {
    const waiter = this.#queue.get(id)
    if (waiter !== undefined) this.#remove(waiter)
    const note = (): void => void this.#releases.set(id, reply)
    if (this.#held?.claim.id === id) note()
    else this.#read(reply.refuse, note)
    this.#table.advanceSoon(this)
  }

  /** Reads the key, and answers `held` if the waiter holds the lock. `advance` sends all other answers. */
  #confirm(waiter: LockWaiter): void {
    const { reply, claim } = waiter
    const refused = (code: Rejection): void => {
      if (waiter.reply === reply) this.#remove(waiter)
      reply.refuse(code)
    }
    this.#read(refused, (version) => {
      if (this.#held?.claim.id === claim.id && this.renew(version)) {
        const current = this.#queue.get(claim.id)
        if (current !== undefined) this.#remove(current)
        reply.answer({ type: 'held', token: version })
        // If the client has sent a newer request, prompt it to retry. Otherwise it would keep waiting: after a `queued` answer it ignores
        // replies to older requests, and a lock that was renewed is never offered to it.
        if (current !== undefined && current.reply !== reply) current.reply.answer({ type: 'turn' })
      } else if (!waiter.isGone && waiter.reply === reply) this.#unanswered.add(waiter)
    })
  }

  #remove(waiter: LockWaiter): void {
    if (waiter.isGone) return
    this.#queue.delete(waiter)
    this.#unanswered.delete(waiter)
    waiter.reply.connection.delete(waiter)
    if (this.#held?.offeredTo === waiter) this.#held.end ??= 'released'
    this.#table.advanceSoon(this)
  }

  #fail(waiter: LockWaiter, code: Rejection, message: string): void {
    this.#remove(waiter)
    waiter.reply.fail(code, message)
  }

  // Tracking the lock's entry.

  /** Called by apply for each change of the lock's entry. */
  changed(lock: LockChange['lock']): void {
    this.#changes += 1
    this.#held = lock && {
      token: lock.version,
      claim: lock.claim,
      expiresAt: this.#table.now() + lock.claim.ttl,
      isRenewed: false,
      offeredTo: null,
      end: null,
    }
    this.#table.advanceSoon(this)
  }

  /** Calls `seen` with the key's version, or 0 if the key does not exist. All requests in one turn share a single read. */
  #read(refused: Reader['refused'], seen: Reader['seen']): void {
    this.#readers.push({ refused, seen })
    this.#table.advanceSoon(this)
  }

  #beginRead(): void {
    const readers = this.#readers.splice(0)
    const changes = this.#changes
    const refuse = (code: Rejection): void => {
      for (const { refused } of readers) refused(code)
    }
    const ended = (answer: Answer | Rejection): void => {
      this.#reads -= 1
      if (this.#endCode !== null) return refuse(this.#endCode)
      this.#table.advanceSoon(this)
      if (typeof answer === 'string') return refuse(answer)
      if (answer.type === 'refused') return refuse(rejectionOf(answer.code))
      const entry = answer.result.type === 'entry' ? answer.result : null
      // If a client has given the lock's key a time to live, the entry is gone before a sweep reports that.
      const isOutdated = this.#held === undefined || (this.#held !== null && entry === null)
      if (isOutdated && this.#changes === changes) this.#learn(entry)
      for (const { seen } of readers) seen(entry?.version ?? 0)
    }
    this.#reads += 1
    this.#table.read({
      keys: [this.key],
      isInternal: true,
      answers: ([answer]) => ended(answer ?? 'not_ready'),
      refused: ended,
    })
  }

  #learn(entry: Extract<Result, { type: 'entry' }> | null): void {
    const claim = entry?.value.type === 'bytes' ? decodeLockValue(entry.value.bytes) : null
    this.changed(entry && claim && { version: entry.version, claim })
    if (entry === null || claim !== null) return
    for (const waiter of this.#queue.all())
      this.#fail(waiter, 'NOT_A_LOCK', 'the key holds an ordinary value, not a lock')
  }

  // Decisions.

  /** Performs any pending work. Runs at the end of a turn, so it never interrupts an apply or another call. */
  advance(): void {
    if (this.#readers.length > 0) this.#beginRead()
    // The read may have revealed that the replica is no longer the leader.
    if (this.#endCode !== null) return
    const now = this.#table.now()
    if (now < this.#pausedUntil) return this.#wakeAt(this.#pausedUntil)
    if (this.#granted !== null) this.#offer(this.#granted.token, this.#granted.waiter, now)
    if (this.#proposal === null) this.#decide(now)
    if (this.#held === undefined) return
    for (const waiter of this.#unanswered) this.#answer(waiter)
    const isBusy =
      this.#proposal !== null ||
      this.#reads + this.#readers.length + this.#queue.size + this.#releases.size > 0
    if (this.#held === null && !isBusy && now >= this.#graceUntil) this.#table.forget(this)
  }

  #decide(now: number): void {
    const held = this.#held
    if (held === undefined) {
      if (this.#reads === 0)
        this.#read(
          () => this.#pause(),
          () => {},
        )
      return
    }
    for (const [id, reply] of this.#releases) {
      if (held?.claim.id === id) held.end ??= 'released'
      else if (this.#releases.delete(id)) reply.answer({ type: 'ended' })
    }
    if (held?.end === null) {
      if (now < held.expiresAt) return this.#wakeAt(held.expiresAt)
      this.#expire(held, now)
    }
    const next = this.#nextHolder(now)
    if (held !== null || next !== null) this.#propose(held, next)
  }

  #expire(held: CurrentHolder, now: number): void {
    held.end = 'expired'
    if (held.offeredTo === null) {
      this.#table.counts.expiries += 1
      return
    }
    this.#table.counts.missedTurns += 1
    this.#remove(held.offeredTo)
    // Other waiters may be stalled too. Probe them all now, so that they time out in parallel rather than one after another.
    for (const waiter of this.#queue.all())
      if (!waiter.reply.connection.isNotified) waiter.reply.connection.notifyTurn(waiter, now)
  }

  #nextHolder(now: number): LockWaiter | null {
    for (;;) {
      const waiter = this.#queue.first
      if (now < this.#graceUntil && waiter?.waits !== false) {
        this.#wakeAt(this.#graceUntil)
        return null
      }
      if (waiter === undefined) return null
      const { connection } = waiter.reply
      if (connection.isUnresponsive(now)) {
        // When the stalled client resumes, it repeats its request and gets its old queue position back.
        this.#remove(waiter)
        connection.notifyTurn(waiter, now)
        continue
      }
      const limit = this.#held === null ? this.#table.exceededLimit(this.key, waiter.claim) : null
      if (limit === null) return waiter
      this.#fail(waiter, limit.reason, limit.message)
    }
  }

  #propose(held: CurrentHolder | null, next: LockWaiter | null): void {
    const { key, epoch } = this
    const ended = (answer: Answer | Rejection): void => {
      this.#proposal = null
      if (this.#endCode !== null) return
      this.#table.advanceSoon(this)
      if (typeof answer === 'string') return this.#notProposed(next, answer)
      if (answer.type === 'refused') return this.#notProposed(next, rejectionOf(answer.code))
      if (answer.result.type === 'written' && next !== null)
        this.#granted = { token: answer.result.version, waiter: next }
      if (answer.result.type !== 'lost') return
      // The version check failed because a client wrote to the key directly, so the key must be read again.
      this.#changes += 1
      this.#held = undefined
    }
    this.#proposal = { next }
    this.#table.propose(
      {
        key,
        epoch,
        version: held?.token ?? 0,
        claim: next?.claim ?? null,
        hasExpired: held?.end === 'expired',
      },
      { answers: ([answer]) => ended(answer ?? 'not_ready'), refused: ended, open: ended },
    )
  }

  #notProposed(next: LockWaiter | null, code: Rejection): void {
    this.#pause()
    if (next === null || next.isGone) return
    this.#remove(next)
    next.reply.refuse(code)
  }

  /** Offers a newly granted lock to its waiter, which has a short time to accept by repeating its request. */
  #offer(token: number, waiter: LockWaiter, now: number): void {
    const held = this.#held
    this.#granted = null
    this.#table.counts.grants += 1
    if (held?.token !== token || held.isRenewed) return
    held.offeredTo = waiter
    held.expiresAt = now + OFFER_TIMEOUT_MS
    if (waiter.isGone) held.end = 'released'
    else if (!this.#unanswered.has(waiter)) waiter.reply.connection.notifyTurn(waiter, now)
  }

  #answer(waiter: LockWaiter): void {
    const isNext = this.#proposal !== null && (this.#proposal.next ?? this.#queue.first) === waiter
    if (isNext) return
    this.#unanswered.delete(waiter)
    if (this.#held?.claim.id === waiter.claim.id && this.#held.end === null) return this.#confirm(waiter)
    if (waiter.waits) return waiter.reply.answer({ type: 'queued', place: waiter.position })
    this.#remove(waiter)
    waiter.reply.answer({ type: 'ended' })
  }

  #pause(): void {
    this.#pausedUntil = this.#table.now() + RETRY_MS
  }

  /** Keeps an existing timer that fires earlier, so that a renewal does not need a new timer. */
  #wakeAt(at: number): void {
    if (this.#alarm !== null && this.#alarm.at <= at) return
    this.#alarm?.timer.cancel()
    const timer = this.#table.timers.after(Math.ceil(at - this.#table.now()), () => {
      this.#alarm = null
      this.#table.advanceSoon(this)
    })
    this.#alarm = { at, timer }
  }

  /** Refuses all waiters and pending requests, because the term has ended or the slot has moved away. */
  end(code: Rejection): void {
    this.#endCode = code
    this.#alarm?.timer.cancel()
    for (const waiter of this.#queue.all()) {
      this.#remove(waiter)
      waiter.reply.refuse(code)
    }
    for (const reply of this.#releases.values()) reply.refuse(code)
    for (const { refused } of this.#readers.splice(0)) refused(code)
  }
}

const rejectionOf = (code: RefusalCode): Rejection =>
  code === 'OUT_OF_ORDER' ? assert.fail('a lock has no predecessor') : code
