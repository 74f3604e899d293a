// Notices that a live connection has a backlog in which calls have timed out (docs/internals/sessions.md, "A blocked connection").
//
// An unanswered request proves nothing, because a slow shard may hold it, and `bufferedBytes` misses the kernel and proxies. A node answers
// a ping at once, so a late ping shows a queue on the way there or back, including replies whose size the client cannot know. It does not
// show whose bytes are late, because replies leave in another order than requests.
//
// A link is blocked if other bytes arrive in place of the answer for a third of a waiting call's timeout, or for three seconds. It returns
// to service if the backlog ends before its standby is ready, or if the dial fails. If the handshake takes over 1.5 s, calls that began
// meanwhile can reach the new connection before the older ones.
//
// A request is abandoned only when all its calls have ended, so one patient call keeps its whole batch. A large write, a watch or an admin
// request would have to start over. If it is older than the abandoned requests, the backlog may be its own, so the link is not replaced
// before it has made progress.
import type { Request } from '../calls/call.ts'
import { ProgramCall } from '../calls/program-call.ts'
import { OVERDUE_MS_MIN, SILENCE_MS_MAX } from '../limits.ts'

export class BacklogDetector {
  /** The ids of the unanswered requests for which no call waits, each with whether a large reply may follow its arrival at the node. */
  readonly #abandoned = new Map<number, boolean>()
  /** For each unanswered ping, the id of the last request before it. */
  readonly #pings: number[] = []
  #pingedAt = Number.NEGATIVE_INFINITY
  /** Since when other bytes arrive in place of the answer to a ping, in monotonic ms; else Infinity. A silent node has no backlog. */
  #busySince = Number.POSITIVE_INFINITY
  /** How late a ping may be. A call that waits behind abandoned requests lowers it. */
  #delayMsMax = SILENCE_MS_MAX

  abandoned({ id, calls: [call] }: Request): void {
    // The node never answers a body that was cut short, and holds a blocking read on purpose.
    const isOpenEnded = call instanceof ProgramCall && (call.needsFragments || call.program.mayBlock === true)
    if (this.#abandoned.size === 0) this.clear()
    this.#abandoned.set(id, call?.kind === 'read' && !isOpenEnded)
  }

  answered(requestId: number): void {
    this.#abandoned.delete(requestId)
  }

  /** No byte of a reply to a later request can have arrived. Infinity if all pings are answered. */
  get lastIdBeforePing(): number {
    return this.#pings[0] ?? Number.POSITIVE_INFINITY
  }

  /** Whether a ping is due, because requests are abandoned and the last ping was answered some time ago. */
  needsPing(now: number): boolean {
    return this.#abandoned.size > 0 && this.#pings.length === 0 && now - this.#pingedAt >= OVERDUE_MS_MIN
  }

  /** Records a ping. Returns false instead if an unanswered one is so recent that it serves as well. */
  tryPing(lastRequestId: number, now: number): boolean {
    if (this.#pings.length > 0 && now - this.#pingedAt < OVERDUE_MS_MIN) return false
    this.#pings.push(lastRequestId)
    this.#pingedAt = now
    return true
  }

  /** Records the answer to a ping. It overtakes the fragments of a large reply, so it clears nothing while those arrive. */
  pong(isInLargeReply: boolean): void {
    const lastId = this.#pings.shift() ?? 0
    for (const [id, isRead] of this.#abandoned) if (!isRead && id <= lastId) this.#abandoned.delete(id)
    if (!isInLargeReply) this.clear()
  }

  /** Records that a call has waited for this long, which is as long as it can afford. */
  callWaited(waitedMs: number): void {
    this.#delayMsMax = Math.min(this.#delayMsMax, Math.max(waitedMs, OVERDUE_MS_MIN))
  }

  /** Records the arrival of bytes. Returns true if requests are abandoned, and a ping is late. */
  received(now: number, roundTripMs: number): boolean {
    if (this.#abandoned.size === 0) return false
    if (this.#pings.length > 0) this.#busySince = Math.min(this.#busySince, now)
    return now - this.#busySince >= this.#delayMsMax + roundTripMs
  }

  hasAbandonedUpTo(lastId: number): boolean {
    for (const id of this.#abandoned.keys()) if (id <= lastId) return true
    return false
  }

  /** Starts the wait for a late ping anew. */
  clear(): void {
    this.#busySince = Number.POSITIVE_INFINITY
    this.#delayMsMax = SILENCE_MS_MAX
  }
}
