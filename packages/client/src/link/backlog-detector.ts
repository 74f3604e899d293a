// Notices that a live connection is busy with the bytes of calls that have ended (docs/internals/sessions.md, "A blocked connection").
//
// An unanswered request proves nothing, because a slow shard may hold it, and `bufferedBytes` misses the kernel and proxies. A node answers
// a ping at once, so a late ping shows a queue on the way there or back. The oldest unanswered request shows whose bytes are at its head.
import type { Request } from '../calls/call.ts'
import { ProgramCall } from '../calls/program-call.ts'
import { OVERDUE_MS_MIN, SILENCE_MS_MAX } from '../limits.ts'

export class BacklogDetector {
  /** The unanswered requests for which no call waits, by id. A read may still cause a large reply after it has reached the node. */
  readonly #abandoned = new Map<number, { readonly sentAt: number; readonly isRead: boolean }>()
  /** When the unanswered pings were sent, oldest first. All times are monotonic ms. */
  readonly #pings: number[] = []
  #pingedAt = Number.NEGATIVE_INFINITY
  /** When the first ping was sent that has not shown the connection to be clear; Infinity if there is none. */
  #busySince = Number.POSITIVE_INFINITY
  /** How late a ping may be. A call that waits behind abandoned requests lowers it. */
  #delayMsMax = SILENCE_MS_MAX

  abandoned({ id, sentAt, calls: [call] }: Request): void {
    // The node never answers a body that was cut short, and holds a blocking read on purpose.
    const isOpenEnded = call instanceof ProgramCall && (call.needsFragments || call.program.mayBlock === true)
    this.#abandoned.set(id, { sentAt, isRead: call?.kind === 'read' && !isOpenEnded })
  }

  answered(requestId: number): void {
    if (this.#abandoned.delete(requestId) && this.#abandoned.size === 0) this.#clear()
  }

  get needsPing(): boolean {
    return this.#abandoned.size > 0 && this.#pings.length === 0
  }

  /** Records a ping. Returns false instead if the last one is so recent that it serves as well. */
  tryPing(now: number): boolean {
    if (now - this.#pingedAt < OVERDUE_MS_MIN) return false
    this.#pings.push((this.#pingedAt = now))
    this.#busySince = Math.min(this.#busySince, now)
    return true
  }

  /** Records the answer to a ping. It overtakes the fragments of a large reply, so it clears nothing while those arrive. */
  pong(isInLargeReply: boolean): void {
    const pingedAt = this.#pings.shift() ?? Number.NEGATIVE_INFINITY
    for (const [id, { sentAt, isRead }] of this.#abandoned)
      if (!isRead && sentAt < pingedAt) this.#abandoned.delete(id)
    if (!isInLargeReply) this.#clear()
  }

  /** Records that a call has waited for this long, which is as long as it can afford. */
  callWaited(waitedMs: number): void {
    if (this.#abandoned.size > 0)
      this.#delayMsMax = Math.min(this.#delayMsMax, Math.max(waitedMs, OVERDUE_MS_MIN))
  }

  /** Whether abandoned requests are unanswered, and a ping is late. */
  isLate(now: number, roundTripMs: number): boolean {
    return this.#abandoned.size > 0 && now - this.#busySince >= this.#delayMsMax + roundTripMs
  }

  /** Whether an abandoned request was sent before this time. */
  beginsBefore(time: number): boolean {
    return [...this.#abandoned.values()].some(({ sentAt }) => sentAt < time)
  }

  #clear(): void {
    this.#busySince = this.#pings[0] ?? Number.POSITIVE_INFINITY
    this.#delayMsMax = SILENCE_MS_MAX
  }
}
