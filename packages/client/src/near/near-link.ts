// The near cache protocol on one connection: processes grants and invalidations in arrival order, and renews the leases.
//
// For the hit rate, each `renew` reports the `lease` reads from memory. Stale reads, and the last reads under a lease that has ended, are
// reported at the end of the next `requests` frame.
import {
  type Answer,
  type ClientReply,
  encodeClientFrame,
  type GroupId,
  limits,
  type NearFrame,
  type NearNotice,
  QuorateError,
  type ReadCorrection,
} from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { NearReadOptions, Request } from '../calls/call.ts'
import { isStaleRead } from '../calls/operation-body.ts'
import type { ClientRuntime } from '../runtime.ts'
import { NearLease, type SendTime } from './near-lease.ts'
import { copyOf, type NearCache, nearName } from './near-cache.ts'

/** Renew after half of the lease duration. The other half allows for the round trip to the leader. */
const RENEW_MS = limits.nearTrustMs / 2
/** Renewals stop after this long without a hit or a grant. The next read then needs one round trip to the node. */
const UNUSED_MS = 10_000

type Answers = Extract<ClientReply, { type: 'answers' }>

interface CorrectedNode {
  correct(correction: ReadCorrection): void
}

export class NearLink {
  readonly #runtime: ClientRuntime
  readonly #cache: NearCache
  readonly #connection: { send(frame: Uint8Array): void }
  readonly #node: CorrectedNode
  /** Keyed by holder id. Invariant: contains at most one lease per shard, and no ended leases. */
  readonly #nearLeases = new Map<number, NearLease>()
  /** The send times of the renewals that are recent enough to extend a lease, by renewal number. */
  readonly #renewals = new Map<number, SendTime>()
  #lastRenewal = 0
  #lastInvalidation = 0
  #ackedInvalidation = 0
  /** When any lease last had a grant or a hit, in monotonic ms. */
  #usedAt = -Infinity
  #timer: Timer | null = null

  constructor(
    runtime: ClientRuntime,
    cache: NearCache,
    connection: { send(frame: Uint8Array): void },
    node: CorrectedNode,
  ) {
    this.#runtime = runtime
    this.#cache = cache
    this.#connection = connection
    this.#node = node
  }

  /** Processes a reply's grant, which also renews the lease. Returns the lease, or null if the reply has no grant. */
  granted({ grant, leaderTime }: Answers, request: Request): NearLease | null {
    if (grant === undefined) return null
    const nearLease = this.#nearLeases.get(grant.holder) ?? this.#begin(grant.holder, request.group)
    nearLease.renew(request, leaderTime)
    this.#usedAt = request.sentAt
    this.#renewLater()
    return nearLease
  }

  #begin(id: number, group: GroupId): NearLease {
    for (const former of this.#nearLeases.values()) if (former.group === group) this.#end(former)
    const nearLease = new NearLease(id, group)
    this.#nearLeases.set(id, nearLease)
    return nearLease
  }

  /**
   * Caches the answer to one read and returns it, filling in the value if the node omitted it as unchanged. `nearLease` is null unless the
   * leader tracks this key.
   */
  answered(
    { name, known }: NearReadOptions,
    given: Answer,
    { age }: Answers,
    request: Request,
    nearLease: NearLease | null,
  ): Answer {
    if (given.type === 'refused') return given
    const answer =
      given.result.type === 'unchanged' && known !== null ? copyOf({ ...given, result: known }) : given
    // The node measures `age` back from the request's arrival, so using the send time is conservative. An answer without an age is
    // linearizable.
    const currentAt = age === null ? -Infinity : request.sentAt - (age ?? 0)
    const currentAtWall = request.sentAtWall - (request.sentAt - currentAt)
    const isStale = isStaleRead(request.how)
    this.#cache.store(name, { answer, group: request.group, currentAt, currentAtWall, isStale, nearLease })
    return answer
  }

  /** @throws QuorateError `BAD_FRAME` if an invalidation was skipped, because nothing cached from this connection can be trusted then. */
  notice(notice: NearNotice): void {
    const nearLease = this.#nearLeases.get(notice.holder)
    if (notice.type === 'renewed') {
      const sent = this.#renewals.get(notice.renewal)
      if (sent !== undefined) nearLease?.renew(sent, notice.leaderTime)
      return
    }
    if (notice.number !== this.#lastInvalidation + 1)
      throw new QuorateError(
        'BAD_FRAME',
        'unknown',
        `invalidation ${notice.number} arrived out of sequence, after ${this.#lastInvalidation}`,
      )
    this.#lastInvalidation = notice.number
    if (nearLease === undefined) return
    if (notice.key === null) this.#end(nearLease)
    else this.#cache.invalidate(nearName(notice.key), nearLease)
  }

  /**
   * Acknowledges the invalidations received so far. Sends immediately instead of at the end of the event loop turn, because other clients
   * are waiting on this acknowledgement.
   */
  ackInvalidations(): void {
    if (this.#ackedInvalidation === this.#lastInvalidation) return
    this.#ackedInvalidation = this.#lastInvalidation
    this.#send({ type: 'invalidationAck', upTo: this.#lastInvalidation })
  }

  /** Ends all leases, because invalidations can no longer arrive. Returns their holder ids. */
  close(): number[] {
    const holders = [...this.#nearLeases.keys()]
    for (const nearLease of this.#nearLeases.values()) this.#end(nearLease)
    this.#timer?.cancel()
    this.#timer = null
    return holders
  }

  /** Notifies the node that the leases with these holder ids have ended, so that it need not wait for them. */
  release(holders: readonly number[]): void {
    if (holders.length > 0) this.#send({ type: 'release', holders: holders.slice(0, limits.releasedHolders) })
  }

  /** Returns the hits to report in a `requests` frame. */
  takeUnreportedReads(): number {
    const reads = this.#cache.unreportedReads
    this.#cache.unreportedReads = 0
    this.#takeBack(this.#cache.unreportedStateReads)
    this.#cache.unreportedStateReads = 0
    return reads
  }

  #end(nearLease: NearLease): void {
    this.#cache.unreportedReads += nearLease.reads
    this.#cache.unreportedStateReads += nearLease.stateReads
    nearLease.end()
    this.#nearLeases.delete(nearLease.id)
  }

  #renewLater(): void {
    this.#timer ??= this.#runtime.timers.after(RENEW_MS, () => {
      this.#timer = null
      this.#renew()
    })
  }

  #renew(): void {
    const { clock } = this.#runtime
    const sent = { sentAt: clock.monotonicMs(), sentAtWall: clock.wallMs() }
    let reads = 0
    let stateReads = 0
    for (const nearLease of this.#nearLeases.values()) {
      reads += nearLease.reads
      stateReads += nearLease.stateReads
      nearLease.reads = 0
      nearLease.stateReads = 0
    }
    if (reads > 0) this.#usedAt = sent.sentAt
    if (this.#nearLeases.size === 0 || sent.sentAt - this.#usedAt >= UNUSED_MS) return
    for (const [renewal, { sentAt }] of this.#renewals)
      if (sent.sentAt - sentAt >= limits.nearTrustMs) this.#renewals.delete(renewal)
    this.#lastRenewal += 1
    this.#renewals.set(this.#lastRenewal, sent)
    this.#send({ type: 'renew', renewal: this.#lastRenewal, reads })
    this.#takeBack(stateReads)
    this.#renewLater()
  }

  /** Takes reads of tag state out of the hit rate. The correction travels with the report of these reads, so that a sample sees both. */
  #takeBack(stateReads: number): void {
    if (stateReads > 0) this.#node.correct({ falseHits: stateReads, falseMisses: 0, unseenMisses: 0 })
  }

  #send(frame: NearFrame): void {
    this.#connection.send(encodeClientFrame(frame))
  }
}
