// Sends a lock request to the leader of the key's shard, and retries across nodes until the leader responds.
import {
  type CodeWithReason,
  type GroupId,
  type LockOutcome,
  type LockRequestBody,
  slotOf,
} from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { Failure } from '../calls/outcome.ts'
import { backoffMs, retryActionFor } from '../calls/retry-policy.ts'
import { IMMEDIATE_RETRIES_MAX } from '../limits.ts'
import type { Links } from '../link/links.ts'
import type { NodeLink } from '../link/node-link.ts'
import type { SendTime } from '../near/near-lease.ts'
import type { Events } from '../observe/events.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import { overloadCause } from '../calls/failures.ts'

/** The maximum number of attempts that await an answer at once. Earlier attempts are kept so that a slow answer can still be used. */
const OPEN_ATTEMPTS_MAX = 4
/** A node that is still answering other lock requests gets up to this many times the normal timeout. */
const TIMEOUT_ROUNDS = 4
/** A waiter's backoff doubles after this many backoffs, so that thousands of waiters do not keep the cluster from electing a leader. */
const BACKOFFS_PER_ROUND = 4

export interface LockRequesterDeps {
  readonly runtime: ClientRuntime
  readonly topology: Topology
  readonly links: Links
  readonly events: Events
  /** Returns the next request number, which is higher than all earlier ones from this client. */
  nextNumber(): number
}

export type LockResult = Exclude<LockOutcome, { type: 'refused' | 'turn' }>

export interface LockRequestOwner {
  readonly key: Uint8Array
  /** How long the node may be silent before the request is retried at another node, in ms. */
  readonly attemptTimeoutMs: number
  buildRequest(): LockRequestBody
  /**
   * `sent` is the send time of the answered request, or slightly earlier. After any result except `queued`, the requester is idle until the
   * next `send`.
   */
  answered(result: LockResult, sent: SendTime): void
}

interface Attempt extends SendTime {
  readonly number: number
  readonly group: GroupId
  readonly address: string
  readonly link: NodeLink
}

export class LockRequester {
  /** Why the last attempt failed; null once the leader has responded. */
  lastFailure: Failure | null = null
  readonly #deps: LockRequesterDeps
  readonly #owner: LockRequestOwner
  /** The attempts that await an answer, oldest first. */
  readonly #attempts: Attempt[] = []
  /** The only attempt whose failure triggers a retry; null during a backoff and while idle. */
  #newest: Attempt | null = null
  #timer: Timer | null = null
  #immediateRetries = 0
  #backoffs = 0

  constructor(deps: LockRequesterDeps, owner: LockRequestOwner) {
    this.#deps = deps
    this.#owner = owner
  }

  get isPending(): boolean {
    return this.#timer !== null
  }

  send(): void {
    const { topology, links } = this.#deps
    if (links.replaced !== null) return this.#fail(links.replaced)
    const { key } = this.#owner
    const group = topology.groupOf(slotOf(key))
    const address = group === 0 ? null : topology.addressFor(group)
    if (address === null) {
      links.refresh.request()
      this.lastFailure = links.lastFailure
      return links.isAccessDenied ? this.#failAccessDenied() : this.#backOff()
    }
    const number = this.#deps.nextNumber()
    const link = links.to(address)
    const { sentAt, sentAtWall } = this.#now()
    const attempt = { number, group, address, link, sentAt, sentAtWall }
    this.#newest = attempt
    this.#attempts.push(attempt)
    this.#forgetAllBut(OPEN_ATTEMPTS_MAX)
    link.locks.submit({ number, group, key, ...this.#owner.buildRequest() }, (outcome) =>
      this.#answered(attempt, outcome),
    )
    this.#await(attempt, sentAt, TIMEOUT_ROUNDS)
  }

  stop(): void {
    this.#forgetAllBut(0)
    this.#newest = null
    this.#cancelTimer()
  }

  #now(): SendTime {
    const { clock } = this.#deps.runtime
    return { sentAt: clock.monotonicMs(), sentAtWall: clock.wallMs() }
  }

  #await(attempt: Attempt, since: number, rounds: number): void {
    this.#after(this.#owner.attemptTimeoutMs, () => {
      const { runtime, topology } = this.#deps
      if (attempt.link.locks.lastContactAt > since && rounds > 1)
        return this.#await(attempt, runtime.clock.monotonicMs(), rounds - 1)
      this.lastFailure = { code: 'TIMEOUT', message: `${attempt.address} did not answer in time` }
      if (attempt.link.lastContactAt <= since) this.#suspect(attempt.link)
      topology.avoid(attempt.group, attempt.address)
      this.send()
    })
  }

  /**
   * A node sends no keepalives while it syncs the grant or the release of a lock, so only a ping tells a slow disk from a dead connection.
   * A renewal needs no sync, and has no time for a ping.
   */
  #suspect(link: NodeLink): void {
    const needsPing = this.#owner.buildRequest().type !== 'renew'
    if (needsPing) link.ping()
    link.silence.suspect(needsPing)
  }

  #answered(attempt: Attempt, outcome: LockOutcome): void {
    // Ignore answers to older attempts, because a leader keeps only a waiter's latest request. The exception is `held`, which is valid for
    // any attempt.
    if (attempt !== this.#newest && outcome.type !== 'held') return
    if (outcome.type === 'refused') return this.#refused(attempt, outcome, outcome.leader)
    const { topology, events } = this.#deps
    const { group, address } = attempt
    this.lastFailure = null
    this.#immediateRetries = 0
    this.#backoffs = 0
    if (outcome.type === 'turn') return this.send()
    if (outcome.type === 'queued') {
      this.#forgetAllBut(1)
      this.#cancelTimer()
    } else this.stop()
    const isNewLeader = outcome.type !== 'failed' && topology.recordLeader(group, address)
    this.#owner.answered(outcome, attempt)
    // Emit last, because listeners run arbitrary user code.
    if (isNewLeader) events.emit('leader', { shard: group, address })
  }

  #refused({ group, address }: Attempt, { code, reason }: CodeWithReason, leader: string | null): void {
    const { topology, links } = this.#deps
    this.lastFailure = { code, reason, message: `${address}: ${code}${overloadCause(reason)}` }
    if (code === 'NOT_ALLOWED' && links.isAccessDenied) return this.#failAccessDenied()
    if (code === 'DISK_FULL') return this.#fail({ code, message: `${address} answered ${code}` })
    const reaction = retryActionFor(code)
    const hasMoved = topology.groupOf(slotOf(this.#owner.key)) !== group
    if ((reaction === 'remap' && !hasMoved) || links.connected.length === 0) links.refresh.request()
    if (code !== 'MOVED' && (reaction !== 'later' || (leader !== null && leader !== address)))
      topology.recordNotLeader(group, address, leader)
    const isImmediate = hasMoved || (reaction === 'elsewhere' && links.failedRounds === 0)
    if (!isImmediate || this.#immediateRetries >= IMMEDIATE_RETRIES_MAX) return this.#backOff()
    this.#immediateRetries += 1
    this.send()
  }

  #failAccessDenied(): void {
    this.#fail(
      this.#deps.links.lastFailure ?? {
        code: 'NOT_ALLOWED',
        message: 'every node denied access to this client',
      },
    )
  }

  #fail({ code, message }: Failure): void {
    this.stop()
    this.#owner.answered({ type: 'failed', code, message }, this.#now())
  }

  #backOff(): void {
    const { links, runtime } = this.#deps
    this.#newest = null
    this.#immediateRetries = 0
    this.#backoffs += 1
    // Renewals are urgent, so their backoff does not grow with repeated refusals.
    const overloadCount =
      this.#owner.buildRequest().type === 'renew' ? 0 : Math.ceil(this.#backoffs / BACKOFFS_PER_ROUND)
    this.#after(backoffMs({ overloadCount }, links.failedRounds, runtime.random.next()), () => this.send())
  }

  #after(delayMs: number, then: () => void): void {
    this.#cancelTimer()
    this.#timer = this.#deps.runtime.timers.after(delayMs, then)
  }

  #cancelTimer(): void {
    this.#timer?.cancel()
    this.#timer = null
  }

  #forgetAllBut(newest: number): void {
    const older = this.#attempts.splice(0, Math.max(0, this.#attempts.length - newest))
    for (const { link, number } of older) link.locks.forget(number)
  }
}
