// Carries the questions about locks over one connection, and watches the node while claims wait there (docs/internals/locks.md).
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
  /** Gives the node up if it has been silent since `sentAt`, monotonic ms. */
  suspect(sentAt: number): void
}

interface PendingLockRequest {
  readonly group: GroupId
  readonly answered: (outcome: LockOutcome) => void
  /** The node has said `queued`, and says nothing more until the claim's turn. */
  isQueued: boolean
}

export class LockChannel {
  /** When the node last said something about locks, monotonic ms. */
  lastContactAt: number = Number.NEGATIVE_INFINITY
  readonly #runtime: ClientRuntime
  readonly #wire: LockWire
  /** By number: the questions whose answer is wanted, and those of them that have not left yet. */
  readonly #open = new Map<number, PendingLockRequest>()
  readonly #unsent = new Map<number, LockRequest>()
  /** The features that the node told; null while it takes no questions. */
  #features: number | null = null
  #isFlushDue = false
  #livenessTimer: Timer | null = null
  /** When the unanswered request for a sign of life left, monotonic ms. */
  #pingedAt: number | null = null

  constructor(runtime: ClientRuntime, wire: LockWire) {
    this.#runtime = runtime
    this.#wire = wire
  }

  /** Sends the question at the end of the turn, together with all others. `answered` is never called before this returns. */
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

  /** Sends the waiters of a shard to another node, which has answered as the shard's leader. */
  redirectWaiters(shard: GroupId, leader: string): void {
    for (const [number, { group }] of this.#queued())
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

  /** A leader that stands still tells its waiters nothing, so they have to find out. The requests also keep the connection from idling. */
  #checkLiveness(): void {
    const now = this.#runtime.clock.monotonicMs()
    if (this.#pingedAt === null) {
      if (now - this.lastContactAt < LOCK_PING_MS - LOCK_SILENCE_MS) return
      this.#pingedAt = now
      return this.#send([])
    }
    if (now - this.#pingedAt >= WELCOME_TIMEOUT_MS) this.#wire.suspect(this.#pingedAt)
    // One waiter of each shard looks for a new leader, and the others follow it. Thousands of questions would only slow a busy node further.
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
