// Sends lock requests over one connection, and pings the node while waiters are queued there (docs/internals/locks.md).
import {
  encodeClientFrame,
  type ErrorCode,
  type GroupId,
  limits,
  type LockAnswer,
  type LockOutcome,
  type LockRequest,
} from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { LOCK_PING_MS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'
import type { FrameChannel } from './frame-channel.ts'

interface PendingLockRequest {
  readonly group: GroupId
  readonly answered: (outcome: LockOutcome) => void
}

export class LockChannel {
  /** When the last lock frame arrived from the node, in monotonic ms. */
  lastContactAt: number = Number.NEGATIVE_INFINITY
  readonly #runtime: ClientRuntime
  readonly #wire: FrameChannel
  /** Both maps are keyed by request number. `#open` has all requests that await an answer, and `#unsent` has the subset not yet sent. */
  readonly #open = new Map<number, PendingLockRequest>()
  readonly #unsent = new Map<number, LockRequest>()
  #isReady = false
  /** The highest numbers of a sent `acquire` and of an answer. The node gets the requests in the order of their numbers. */
  #lastAcquire = 0
  #lastAnswered = 0
  #isFlushDue = false
  #pingTimer: Timer | null = null

  constructor(runtime: ClientRuntime, wire: FrameChannel) {
    this.#runtime = runtime
    this.#wire = wire
  }

  /** The shards of the requests that await an answer or their turn. */
  get groups(): Set<GroupId> {
    return new Set([...this.#open.values()].map(({ group }) => group))
  }

  get isAcquireInTransit(): boolean {
    return this.#lastAcquire > this.#lastAnswered
  }

  /** Queues the request, to be sent in a batch at the end of the event loop turn. `answered` is never called synchronously. */
  submit(request: LockRequest, answered: PendingLockRequest['answered']): void {
    this.#open.set(request.number, { group: request.group, answered })
    this.#unsent.set(request.number, request)
    this.#flushSoon()
  }

  forget(number: number): void {
    this.#open.delete(number)
    this.#unsent.delete(number)
  }

  welcomed(): void {
    this.#isReady = true
    this.#flushSoon()
  }

  receive(answers: readonly LockAnswer[]): void {
    this.lastContactAt = this.#runtime.clock.monotonicMs()
    for (const { number } of answers) this.#lastAnswered = Math.max(this.#lastAnswered, number)
    for (const answer of answers) this.#answer(answer.number, answer)
  }

  /** Ends a shard's requests at this node, because another node has answered as its leader. */
  redirect(shard: GroupId, leader: string): void {
    for (const [number, { group }] of Array.from(this.#open))
      if (group === shard) this.#answer(number, { type: 'refused', code: 'NOT_LEADER', leader })
  }

  closed(code: ErrorCode): void {
    this.#isReady = false
    this.#pingTimer?.cancel()
    this.#pingTimer = null
    for (const number of Array.from(this.#open.keys()))
      this.#answer(number, { type: 'refused', code, leader: null })
  }

  #answer(number: number, outcome: LockOutcome): void {
    const open = this.#open.get(number)
    if (open === undefined) return
    // After `queued`, the node answers again when it is this waiter's turn.
    if (outcome.type !== 'queued') this.forget(number)
    open.answered(outcome)
  }

  #flushSoon(): void {
    if (this.#isFlushDue || !this.#isReady || this.#unsent.size === 0) return
    this.#isFlushDue = true
    this.#runtime.timers.endOfTurn(() => this.#flush())
  }

  #flush(): void {
    this.#isFlushDue = false
    if (!this.#isReady) return
    const questions = [...this.#unsent.values()]
    this.#unsent.clear()
    this.#lastAcquire = questions.findLast(({ type }) => type === 'acquire')?.number ?? this.#lastAcquire
    this.#schedulePing()
    while (questions.length > 0)
      this.#wire.ask(encodeClientFrame({ type: 'locks', requests: questions.splice(0, limits.lockRequests) }))
  }

  /** A stalled leader cannot notify its waiters, so a ping makes it owe a frame. The pings also keep the connection from going idle. */
  #schedulePing(): void {
    this.#pingTimer ??= this.#runtime.timers.after(LOCK_PING_MS, () => {
      this.#pingTimer = null
      if (this.#open.size === 0) return
      this.#wire.ping()
      this.#schedulePing()
    })
  }
}
