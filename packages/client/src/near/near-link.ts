// The near cache's part in one connection: it takes grants and recalls in the order in which they come, and renews its holdings.
import {
  type Answer,
  type ClientReply,
  encodeClientFrame,
  type GroupId,
  limits,
  type NearFrame,
  type NearNotice,
  QuorateError,
} from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { NearReadOptions, Request } from '../calls/call.ts'
import { isStaleRead } from '../calls/operation-body.ts'
import type { ClientRuntime } from '../runtime.ts'
import { NearLease, type SendTime } from './near-lease.ts'
import { copyOf, type NearCache, nearName } from './near-cache.ts'

/** Half of the time for which a renewal holds. The other half is for its way to the leader and back. */
const RENEW_MS = limits.nearTrustMs / 2
/** Renewals end when nothing was read from memory, and nothing granted, for so long. The next read then goes to the node once. */
const UNUSED_MS = 10_000

type Answers = Extract<ClientReply, { type: 'answers' }>

export class NearLink {
  readonly #runtime: ClientRuntime
  readonly #cache: NearCache
  readonly #connection: { send(frame: Uint8Array): void }
  /** By the number of the holder. Invariant: at most one for each shard, and none that has ended. */
  readonly #nearLeases = new Map<number, NearLease>()
  /** Renewals whose answers would still count, by their numbers. */
  readonly #renewals = new Map<number, SendTime>()
  #lastRenewal = 0
  #lastInvalidation = 0
  #ackedInvalidation = 0
  /** When a holding was last granted something or read, monotonic ms. */
  #usedAt = -Infinity
  #timer: Timer | null = null

  constructor(runtime: ClientRuntime, cache: NearCache, connection: { send(frame: Uint8Array): void }) {
    this.#runtime = runtime
    this.#cache = cache
    this.#connection = connection
  }

  /** Takes the grant of a reply, which also renews its holding. Returns null for a reply without one. */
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

  /** Keeps the answer to one read, and returns it with the value that the node has left out. `nearLease` is null unless this key was granted. */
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
    // The age counts back from the arrival of the request. An answer without one is linearizable.
    const currentAt = age === null ? -Infinity : request.sentAt - (age ?? 0)
    const currentAtWall = request.sentAtWall - (request.sentAt - currentAt)
    const isStale = isStaleRead(request.how)
    this.#cache.store(name, { answer, group: request.group, currentAt, currentAtWall, isStale, nearLease })
    return answer
  }

  /** @throws QuorateError `BAD_FRAME` if a recall is missing: then nothing that came over this connection can be trusted. */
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

  /** Confirms the recalls that have come. It does not wait for the end of the turn, as other programs wait for this. */
  ackInvalidations(): void {
    if (this.#ackedInvalidation === this.#lastInvalidation) return
    this.#ackedInvalidation = this.#lastInvalidation
    this.#send({ type: 'invalidationAck', upTo: this.#lastInvalidation })
  }

  /** Ends all holdings, as recalls can no longer arrive. Returns the numbers of their holders. */
  close(): number[] {
    const holders = [...this.#nearLeases.keys()]
    for (const nearLease of this.#nearLeases.values()) this.#end(nearLease)
    this.#timer?.cancel()
    return holders
  }

  /** Tells the node that it need not wait for these holders, whose holdings have ended. */
  release(holders: readonly number[]): void {
    if (holders.length > 0) this.#send({ type: 'release', holders: holders.slice(0, limits.releasedHolders) })
  }

  #end(nearLease: NearLease): void {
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
    for (const nearLease of this.#nearLeases.values()) {
      reads += nearLease.reads
      nearLease.reads = 0
    }
    if (reads > 0) this.#usedAt = sent.sentAt
    if (this.#nearLeases.size === 0 || sent.sentAt - this.#usedAt >= UNUSED_MS) return
    for (const [renewal, { sentAt }] of this.#renewals)
      if (sent.sentAt - sentAt >= limits.nearTrustMs) this.#renewals.delete(renewal)
    this.#lastRenewal += 1
    this.#renewals.set(this.#lastRenewal, sent)
    this.#send({ type: 'renew', renewal: this.#lastRenewal, reads })
    this.#renewLater()
  }

  #send(frame: NearFrame): void {
    this.#connection.send(encodeClientFrame(frame))
  }
}
