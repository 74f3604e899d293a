// Sends lock requests over one connection, and monitors the node's liveness while waiters are queued there (docs/internals/locks.md).
import {
  encodeClientFrame,
  type ErrorCode,
  FEATURE_LOCKS,
  type GroupId,
  limits,
  type LockAnswer,
  type LockOutcome,
  type LockRequest,
} from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { LOCK_PING_MS, LOCK_SILENCE_MS, WELCOME_TIMEOUT_MS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'

export interface LockWire {
  /** Sends a frame that the node has to answer. */
  sendRequest(frame: Uint8Array): void
  readonly silence: { suspect(): void }
}

interface PendingLockRequest {
  readonly group: GroupId
  readonly answered: (outcome: LockOutcome) => void
  /** True once the node has answered `queued`. It sends no further answer until it is this waiter's turn. */
  isQueued: boolean
}

export class LockChannel {
  /** When the last lock frame arrived from the node, in monotonic ms. */
  lastContactAt: number = Number.NEGATIVE_INFINITY
  readonly #runtime: ClientRuntime
  readonly #wire: LockWire
  /** Both maps are keyed by request number. `#open` has all requests that await an answer, and `#unsent` has the subset not yet sent. */
  readonly #open = new Map<number, PendingLockRequest>()
  readonly #unsent = new Map<number, LockRequest>()
  /** The node's feature bits; null while the connection is not ready. */
  #features: number | null = null
  #isFlushDue = false
  #livenessTimer: Timer | null = null
  /** When the outstanding ping was sent, in monotonic ms. */
  #pingedAt: number | null = null

  constructor(runtime: ClientRuntime, wire: LockWire) {
    this.#runtime = runtime
    this.#wire = wire
  }

  /** The shards of the requests that await an answer or their turn. */
  get groups(): Set<GroupId> {
    return new Set([...this.#open.values()].map(({ group }) => group))
  }

  /** Queues the request, to be sent in a batch at the end of the event loop turn. `answered` is never called synchronously. */
  submit(request: LockRequest, answered: PendingLockRequest['answered']): void {
    this.#open.set(request.number, { group: request.group, answered, isQueued: false })
    this.#unsent.set(request.number, request)
    this.#flushSoon()
  }

  forget(number: number): void {
    this.#open.delete(number)
    this.#unsent.delete(number)
  }

  welcomed(features: number): void {
    this.#features = features
    this.#flushSoon()
  }

  receive(answers: readonly LockAnswer[]): void {
    this.lastContactAt = this.#runtime.clock.monotonicMs()
    this.#pingedAt = null
    for (const answer of answers) this.#answer(answer.number, answer)
  }

  /** Redirects a shard's queued waiters to another node that has responded as the shard's leader. */
  redirectWaiters(shard: GroupId, leader: string): void {
    for (const [number, { group }] of this.#queued())
      if (group === shard) this.#answer(number, { type: 'refused', code: 'NOT_LEADER', leader })
  }

  /** Like `redirectWaiters`, but also gives up the unanswered requests, because this node is silent. */
  redirect(shard: GroupId, leader: string): void {
    for (const [number, { group }] of Array.from(this.#open))
      if (group === shard) this.#answer(number, { type: 'refused', code: 'NOT_LEADER', leader })
  }

  closed(code: ErrorCode): void {
    this.#features = null
    this.#livenessTimer?.cancel()
    for (const number of Array.from(this.#open.keys()))
      this.#answer(number, { type: 'refused', code, leader: null })
  }

  #answer(number: number, outcome: LockOutcome): void {
    const open = this.#open.get(number)
    if (open === undefined) return
    if (outcome.type === 'queued') open.isQueued = true
    else this.forget(number)
    open.answered(outcome)
  }

  #flushSoon(): void {
    if (this.#isFlushDue || this.#features === null || this.#unsent.size === 0) return
    this.#isFlushDue = true
    this.#runtime.timers.endOfTurn(() => this.#flush())
  }

  #flush(): void {
    this.#isFlushDue = false
    if (this.#features === null) return
    const questions = [...this.#unsent.values()]
    this.#unsent.clear()
    if ((this.#features & FEATURE_LOCKS) === 0) {
      const message = 'the node is too old for locks'
      for (const { number } of questions)
        this.#answer(number, { type: 'failed', code: 'MIXED_VERSIONS', message })
      return
    }
    this.#scheduleLivenessCheck()
    while (questions.length > 0) this.#send(questions.splice(0, limits.lockRequests))
  }

  #send(requests: readonly LockRequest[]): void {
    this.#wire.sendRequest(encodeClientFrame({ type: 'locks', requests }))
  }

  #scheduleLivenessCheck(): void {
    if (this.#open.size === 0 || this.#features === null) return
    this.#livenessTimer ??= this.#runtime.timers.after(LOCK_SILENCE_MS, () => {
      this.#livenessTimer = null
      if (this.#open.size > 0) this.#checkLiveness()
      this.#scheduleLivenessCheck()
    })
  }

  /** Pings the node, because a stalled leader cannot notify its waiters. The pings also keep the connection from going idle. */
  #checkLiveness(): void {
    const now = this.#runtime.clock.monotonicMs()
    if (this.#pingedAt === null) {
      if (now - this.lastContactAt < LOCK_PING_MS - LOCK_SILENCE_MS) return
      this.#pingedAt = now
      return this.#send([])
    }
    if (now - this.#pingedAt >= WELCOME_TIMEOUT_MS) this.#wire.silence.suspect()
    // Only one waiter per shard searches for a new leader, and the others follow it. Thousands of retries would only slow down a busy node
    // further.
    const probedGroups = new Set<GroupId>()
    for (const [number, { group }] of this.#queued()) {
      if (probedGroups.has(group)) continue
      probedGroups.add(group)
      this.#answer(number, { type: 'refused', code: 'TIMEOUT', leader: null })
    }
  }

  #queued(): (readonly [number, PendingLockRequest])[] {
    return [...this.#open].filter(([, { isQueued }]) => isQueued)
  }
}
