// Bounds the stored replies of a shard and of each pinned database (docs/internals/eviction.md, "Stored replies"). A large program whose
// reply does not fit has changed nothing yet. It gives up the worker, waits here in the order of arrival, and runs again.
import type { Timer } from '@quorate/runtime'
import type { ShardState } from '@quorate/state-machine'
import type { Rejection } from '../../../base/overloads.ts'
import type { ReplicaHost } from '../../../replication/group/host.ts'
import type { Replica } from '../../../replication/group/replica.ts'
import { byteLimitOf } from '../../byte-limit.ts'
import { databaseQuotaOf, type QuotaId, quotaIdOf } from '../../database-quotas.ts'
import type { ReplyTable, StoredReply } from './reply-table.ts'
import type { ReplyRows } from './stored-reply.ts'

/** The size of the room, as a fraction of the quota beside which it lies. */
const ROOM_FRACTION = 0.25
/** While programs wait, their deadlines and the replies' ages are checked this often. */
const CHECK_MS = 100
/** A program stops waiting this long before its deadline, so that its caller learns in time that nothing was done. */
const REFUSAL_LEAD_MS = 1_000

export interface ReplyWaiter {
  readonly slot: number
  readonly connection: { readonly isClosed: boolean } | null
  /** The program's deadline on the log clock. */
  readonly notAfter: number
  /** Gives up the worker. */
  suspend(): void
  /** Runs the program again. It keeps its place until it leaves. */
  resume(): void
  refuse(code: Rejection): void
}

/** `barred` means that the program must fail. */
export type ReplyAdmission = 'admitted' | 'suspended' | 'barred'

export interface ReplyRoomDeps {
  readonly host: Pick<ReplicaHost, 'now' | 'timers' | 'map' | 'settings'>
  readonly replica: Replica<ShardState>
  readonly replies: Pick<ReplyTable, 'isComplete' | 'repliesOf'>
  /** Hands a dropped reply to the collector. */
  readonly collect: (reply: StoredReply) => void
}

interface Place {
  /** The reply of the program's last run. */
  readonly reply: ReplyRows
  isSuspended: boolean
}

interface Usage {
  readonly quotaBytes: number
  readonly overdue: readonly StoredReply[]
  readonly bytesInRoom: number
  /** The overdue replies that must not be dropped. They have left the room, so that other programs can go on. */
  readonly bytesSetAside: number
}

const totalOf = (replies: readonly StoredReply[]): number =>
  replies.reduce((sum, { bytes }) => sum + bytes, 0)

/** A reply that is larger than the room needs an empty room. */
const fits = ({ bytes }: ReplyRows, { quotaBytes, bytesInRoom }: Usage): boolean =>
  bytesInRoom === 0 || bytesInRoom + bytes <= quotaBytes * ROOM_FRACTION

/**
 * Returns true if the reply could add to those that are set aside, although they take a whole quota. That can last ten minutes, so its
 * program must not wait: a Redis port has only two large calls in flight, and two waiting pops would hold up its calls to all shards.
 */
const isBarred = ({ mayDrop }: ReplyRows, { quotaBytes, bytesSetAside }: Usage): boolean =>
  !mayDrop && bytesSetAside >= quotaBytes

export class ReplyRoom {
  readonly #deps: ReplyRoomDeps
  /** In the order of arrival. */
  readonly #waiting = new Map<ReplyWaiter, Place>()
  /** Invariant: set while a program waits. */
  #timer: Timer | null = null

  constructor(deps: ReplyRoomDeps) {
    this.#deps = deps
  }

  /** Decides whether the program may store this reply now, and suspends the program if it has to wait. */
  admit(waiter: ReplyWaiter, reply: ReplyRows): ReplyAdmission {
    const quota = quotaIdOf(waiter.slot)
    const usage = this.#usageOf(quota)
    if (usage !== null && isBarred(reply, usage)) return 'barred'
    const place = { reply, isSuspended: false }
    this.#waiting.set(waiter, place)
    if (usage === null || (this.#firstOf(quota)?.[0] === waiter && this.#hasRoom(quota, reply, usage))) {
      this.leave(waiter)
      return 'admitted'
    }
    place.isSuspended = true
    waiter.suspend()
    this.checkSoon()
    return 'suspended'
  }

  /** Must be called when a program has ended. */
  leave(waiter: ReplyWaiter): void {
    if (this.#waiting.delete(waiter)) this.checkSoon()
  }

  /** Called when a waiting program may have got room. */
  checkSoon(): void {
    this.#checkAfter(0)
  }

  #checkAfter(delayMs: number): void {
    this.#timer?.cancel()
    this.#timer = this.#waiting.size === 0 ? null : this.#deps.host.timers.after(delayMs, () => this.#check())
  }

  #check(): void {
    const refuseFrom = this.#deps.replica.leaderTime() + REFUSAL_LEAD_MS
    this.#refuse(({ connection, notAfter }) => connection?.isClosed === true || notAfter <= refuseFrom)
    for (const quota of new Set([...this.#waiting.keys()].map(({ slot }) => quotaIdOf(slot))))
      this.#advance(quota)
    this.#checkAfter(CHECK_MS)
  }

  /** Resumes the quota's first program if it can now succeed or must fail, and otherwise makes room for it. */
  #advance(quota: QuotaId): void {
    const usage = this.#usageOf(quota)
    for (const reply of usage?.overdue ?? []) this.#suspectCallerOf(reply)
    const first = this.#firstOf(quota)
    if (first === undefined || !first[1].isSuspended) return
    const [waiter, place] = first
    if (usage === null || isBarred(place.reply, usage) || this.#hasRoom(quota, place.reply, usage)) {
      place.isSuspended = false
      return waiter.resume()
    }
    for (const reply of usage.overdue) {
      if (!reply.mayDrop || reply.isDropped) continue
      reply.isDropped = true
      this.#deps.collect(reply)
    }
  }

  /**
   * A machine that loses power closes no connection, and each of its waiting programs would block the room in turn. If the caller lives,
   * it sends them again.
   */
  #suspectCallerOf(reply: StoredReply): void {
    if (reply.connection === null) return
    this.#refuse(({ connection }) => connection === reply.connection)
    reply.connection = null
  }

  #refuse(isRefused: (waiter: ReplyWaiter) => boolean): void {
    for (const [waiter, { isSuspended }] of this.#waiting)
      if (isSuspended && isRefused(waiter)) waiter.refuse('stored_replies')
  }

  #firstOf(quota: QuotaId): [ReplyWaiter, Place] | undefined {
    return [...this.#waiting].find(([{ slot }]) => quotaIdOf(slot) === quota)
  }

  #hasRoom(quota: QuotaId, reply: ReplyRows, usage: Usage): boolean {
    return this.#deps.replies.isComplete(quota) && fits(reply, usage)
  }

  /** Returns null if the cluster has no size limit. */
  #usageOf(quota: QuotaId): Usage | null {
    const { host, replica, replies } = this.#deps
    const quotaBytes = quota === 'shard' ? byteLimitOf(host, replica.state) : databaseQuotaOf(host.map)
    if (quotaBytes === 0) return null
    const all = replies.repliesOf(quota)
    const overdueAt = host.now() - host.settings.replyOverdueMs
    const overdue = all.filter(
      ({ slotBytesBefore, users, usedAt }) => slotBytesBefore === null && users === 0 && usedAt <= overdueAt,
    )
    const bytesSetAside = totalOf(overdue.filter(({ mayDrop }) => !mayDrop))
    return { quotaBytes, overdue, bytesInRoom: totalOf(all) - bytesSetAside, bytesSetAside }
  }
}
