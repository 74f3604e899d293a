// The lifecycle of a call: attempts, sequence numbers, retries and outcomes (docs/internals/sessions.md).
import type { Answer, CodeWithReason, ErrorCode, GroupId, ShardMap } from '@quorate/protocol'
import { BundledCall, CarrierCall } from '../calls/bundled-call.ts'
import type { Call, Request } from '../calls/call.ts'
import { Deadlines, type DeadlinesOwner } from '../calls/deadlines.ts'
import { Drafts } from '../calls/drafts.ts'
import {
  afterSent,
  afterUnsent,
  callAborted,
  clientClosed,
  explain,
  noNodeAnswered,
  refusalCause,
  overloadCause,
  timedOut,
  unassigned,
} from '../calls/failures.ts'
import type { Age, AppliedAnswer, Failure } from '../calls/outcome.ts'
import { ProgramCall, uncheckedRetry } from '../calls/program-call.ts'
import {
  backoffMs,
  codeOfRefusal,
  endsCall,
  mayBeTooLarge,
  mayBlockOthers,
  mayConcernAnotherCall,
  retriesImmediately,
  type RetryAction,
  retryActionFor,
} from '../calls/retry-policy.ts'
import { OpenSessionCall } from '../calls/session-pools.ts'
import { Session } from '../calls/session.ts'
import { isStaleRead } from '../calls/operation-body.ts'
import {
  ARRIVING_BACKOFF,
  BACKOFF_MS_MIN,
  OUTAGE_PAUSE_MS,
  IMMEDIATE_RETRIES_MAX,
  WELCOME_TIMEOUT_MS,
  WINDOW_POLL_MS,
} from '../limits.ts'
import { Links, type LinksOwner } from '../link/links.ts'
import type { NearCache } from '../near/near-cache.ts'
import { Availability } from '../observe/availability.ts'
import type { Events } from '../observe/events.ts'
import { traceRetry } from '../observe/tracing.ts'
import { NearestReplicas } from '../route/nearest-replicas.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import { type LogTime, tighterTime } from '../time/not-after.ts'
import { CircuitBreaker, type CircuitBreakerOwner } from './circuit-breaker.ts'
import { ElectionDetector } from './election-detector.ts'
import { blockerOf, CallOrder, type CallOrderOwner, heldFailure, holdsRead } from '../calls/call-order.ts'
import { Sequencer, type SequencerOwner } from './sequencer.ts'
import { isArrivingAt, targetGroupOf } from './target-group.ts'
import { leaveWindow } from '../calls/leave-window.ts'

/**
 * A pending call waits for an earlier call on its key, its turn in a write window, the end of a backoff, or the result of its latest
 * attempt. Each wait leads back to `#attempt`, and every call finishes through `#end`.
 */
export class CallDispatcher
  implements LinksOwner, DeadlinesOwner, SequencerOwner, CallOrderOwner, CircuitBreakerOwner
{
  readonly links: Links
  readonly deadlines: Deadlines
  readonly breaker: CircuitBreaker
  readonly elections: ElectionDetector
  readonly drafts: Drafts = new Drafts()
  readonly order: CallOrder = new CallOrder(this)
  readonly #runtime: ClientRuntime
  readonly #topology: Topology
  readonly #events: Events
  readonly #sequencer: Sequencer
  readonly #replicas: NearestReplicas
  readonly #quoteKey: (key: Uint8Array) => string
  #closed = false

  constructor(
    runtime: ClientRuntime,
    topology: Topology,
    events: Events,
    timeoutMs: number,
    near: NearCache | null,
    quoteKey: (key: Uint8Array) => string,
  ) {
    this.#quoteKey = quoteKey
    this.#runtime = runtime
    this.#topology = topology
    this.#events = events
    this.#sequencer = new Sequencer(this, topology, timeoutMs)
    this.#replicas = new NearestReplicas(topology)
    this.elections = new ElectionDetector(runtime.clock)
    this.deadlines = new Deadlines(runtime, this)
    this.links = new Links({
      runtime,
      topology,
      events,
      deadlines: this.deadlines,
      sessions: this.#sequencer.sessions,
      calls: this,
      near,
    })
    this.breaker = new CircuitBreaker(topology, this, timeoutMs, new Availability(runtime, events))
  }

  get isClosed(): boolean {
    return this.#closed
  }

  /** Monotonic time in ms. */
  get now(): number {
    return this.#runtime.clock.monotonicMs()
  }

  /** Starts a call. Its timeout is measured from `now`. */
  start(call: Call, now: number): void {
    this.deadlines.enter(call, now)
    this.order.sweep(now)
    this.#attempt(call, now)
  }

  /** Fails all pending calls, then closes the sessions and connections. No call starts afterwards. Never rejects. */
  close(): Promise<void> {
    this.#closed = true
    this.breaker.close()
    for (const call of this.deadlines.calls()) this.fail(call, clientClosed)
    this.deadlines.stop()
    return this.links.close()
  }

  // Starting an attempt.

  /** Starts the next attempt, unless the call first has to wait for a shard map, earlier calls or a session. */
  #attempt(call: Call, now: number = this.now): void {
    if (call.done) return
    this.elections.check(call)
    if (call.isAborted) return this.fail(call, callAborted)
    if (now >= call.deadlineAt && !call.extendDeadline(now)) return this.#timeOut(call, now)
    if (call.phase === 'bundled') return this.#wait(call, 'bundled', call.deadlineAt)
    const wanted = call.groupIn(this.#topology)
    const replaced = call.openAttempts > 0 ? null : this.links.replaced
    const outage = replaced ?? this.breaker.failureFor(call, wanted, now)
    if (outage !== null) return this.#failForOutage(call, wanted, outage, now)
    const group = targetGroupOf(call, wanted)
    const address = group === 0 ? null : this.#addressFor(call, group, now)
    if (address === null) return this.#waitForMap(call)
    if (this.order.holds(call, group, address, now)) return this.#hold(call, now)
    if (call.kind === 'write' && call.session === null) {
      const { window } = this.#sequencer.sessions.of(group)
      if (!window.admits(call, call.lastFailure?.code === 'SESSION_EXPIRED')) {
        this.#wait(call, 'window', now + WINDOW_POLL_MS)
        return this.order.advanced(call)
      }
    }
    if (call instanceof BundledCall) {
      this.#wait(call, 'bundled', call.deadlineAt)
      call.enqueue()
      return this.order.advanced(call)
    }
    call.phase = 'attempt'
    const settles = call.openAttempts > 0 && (group !== wanted || call.lastFailure?.code === 'MOVED')
    const link = this.links.to(address)
    if (link.state !== 'ready') this.elections.awaitsHandshake(call, group, now)
    const request = link.calls.enqueue(call, group, settles, now)
    const attemptMs = link.state === 'overdue' ? Math.min(call.attemptMs, WELCOME_TIMEOUT_MS) : call.attemptMs
    this.deadlines.awaitAttempt(call, request, Math.min(now + attemptMs, call.deadlineAt))
    this.order.advanced(call)
  }

  #addressFor(call: Call, group: GroupId, now: number): string | null {
    if (!isStaleRead(call.how)) return this.#topology.addressFor(group)
    return this.#replicas.addressFor(group, (call.triedAddresses ??= new Set()), now)
  }

  /** No event tells when a session can acknowledge an abandoned write, so a write behind one polls more often. */
  #hold(call: Call, now: number): void {
    const isBehindAbandoned = (blockerOf(call)?.abandoned ?? null) !== null
    this.#wait(call, 'held', now + (isBehindAbandoned ? BACKOFF_MS_MIN : WINDOW_POLL_MS))
    this.order.held(call)
  }

  #wait(call: Call, phase: Exclude<Call['phase'], 'new' | 'attempt'>, until: number): void {
    call.phase = phase
    this.deadlines.pause(call, Math.min(until, call.deadlineAt))
  }

  #waitForMap(call: Call): void {
    this.links.refresh.request()
    const hasNoMap = this.#topology.map === null
    if (hasNoMap) call.lastFailure = this.links.lastFailure ?? noNodeAnswered
    call.lastFailure ??= unassigned
    if (hasNoMap && this.links.isAccessDenied) this.fail(call, call.lastFailure)
    else this.#backOff(call)
  }

  admitted(call: Call, now: number = this.now): void {
    if (this.#closed) return
    this.deadlines.compensateHeld(call, now)
    this.#attempt(call, now)
  }

  remapped({ epoch }: ShardMap): void {
    this.breaker.remapped()
    this.#events.emit('topology', { epoch })
    // Reroute the waiting writes, because their slots may now belong to other shards. One that leaves may start the next.
    for (const { window } of this.#sequencer.sessions.pools)
      for (const call of window.waiting) if (call.queueEntry !== null) this.#attempt(call)
    this.#sequencer.stopUnneededOpens()
  }

  // Handling the end of an attempt: a result from its link (`AttemptEvents`), or a timeout.

  leaderReplied({ destination, group, session, draftBytes }: Request, time: LogTime): void {
    const { address } = destination
    if (this.#topology.recordLeader(group, address)) this.#events.emit('leader', { shard: group, address })
    this.#topology.noteTime(group, time)
    this.breaker.answered(group)
    if (session === null) return
    session.time = tighterTime(session.time, time)
    session.used(time.sentAt)
    this.#sequencer.sessions.of(group).window.adapt(draftBytes, time.receivedAt - time.sentAt)
  }

  /** Records only the node's latency. A follower may answer a stale read, so the reply reveals neither the leader nor its log time. */
  staleReadReplied(address: string, roundTripMs: number): void {
    this.#replicas.answered(address, roundTripMs, this.now)
  }

  answered(call: Call, request: Request, answer: Answer, time: LogTime, age: Age): void {
    if (answer.type === 'refused') {
      const { code } = answer
      if (code === 'OUT_OF_ORDER') return this.#repeatInOrder(call, request)
      if (code === 'SESSION_EXPIRED' && request.session !== null) request.session.hasEnded = true
      if (code === 'MOVED' && request.settles) this.#settle(call, request)
      return this.refused(call, request, { code }, null, null)
    }
    if (answer.result.type === 'sessionOpened' && call instanceof OpenSessionCall) {
      const { session } = answer.result
      const grant = request.destination.takeGrant(session)
      if (grant !== null) this.links.claim([grant])
      call.pool.add(new Session(session, time, this.#runtime.clock, grant, this.#runtime.counterStart))
    }
    if (call instanceof ProgramCall && call.isUncheckedRetry(answer)) return this.fail(call, uncheckedRetry)
    // A leader answers at position zero if it has refused a program without logging it.
    const isExecuted = call.op !== 'program' || answer.position.t !== 0
    const own = answer.result.type === 'undecided' ? { ...answer, places: this.order.suspend(call) } : answer
    this.finish(call, own, request.group, isExecuted, age)
  }

  #repeatInOrder(call: Call, request: Request): void {
    call.openAttempts -= 1
    if (call.request !== request) return
    this.order.refused(call)
    this.#sequencer.dropIfLate(call)
    this.#retry(call, request, true)
  }

  /**
   * Abandons all attempts of the call except `request`. The shard has recorded that it will never execute the call's sequence number, so
   * the operation has not happened and can be retried with a new number.
   */
  #settle(call: Call, request: Request): void {
    for (const other of [call.request, ...(call.older ?? [])]) if (other !== request) other?.forget(call)
    call.request = call.phase === 'attempt' ? request : null
    call.older = null
    // Keep the attempt in `request` open, because `refused` is called next and decrements the count.
    call.openAttempts = 1
    leaveWindow(call)
  }

  refused(
    call: Call,
    request: Request,
    refusal: CodeWithReason,
    leader: string | null,
    time: LogTime | null,
  ): void {
    call.openAttempts -= 1
    if (time !== null) this.#topology.noteTime(request.group, time)
    const isShared = mayConcernAnotherCall(refusal, call, request)
    if (isShared) call.isUnbatched = true
    const code = isShared ? refusal.code : codeOfRefusal(call, refusal)
    const { reason } = refusal
    const reaction = time !== null || isShared ? 'again' : retryActionFor(code)
    const message = `${request.destination.address} answered ${code}${refusalCause(call, code, this.#quoteKey)}${overloadCause(reason)}`
    this.#handleFailure(call, request, { code, reason, message }, leader, reaction)
  }

  indeterminate(call: Call, request: Request, code: ErrorCode, leader: string | null): void {
    const message = `${request.destination.address}: ${code} after the request was sent`
    this.#handleFailure(call, request, { code, message }, leader, retryActionFor(code))
  }

  unsent(call: Call, request: Request, code: ErrorCode, reason: string): void {
    const message = `${request.destination.address}: ${reason}`
    call.lastFailure = afterUnsent(call.lastFailure, { code, message })
    // Fail now if access is denied, because each retry would open a new connection only to be refused again.
    if (call.openAttempts === 0 && this.links.isAccessDenied) return this.fail(call, call.lastFailure)
    this.#avoid(call, request)
    // If no known node responds, refresh the map, because the cluster may have moved to other nodes.
    if (call.immediateRetries >= IMMEDIATE_RETRIES_MAX || this.links.connected.length === 0)
      this.links.refresh.request()
    this.#retry(call, request, this.links.failedRounds === 0)
  }

  superseded(call: Call, request: Request, code: 'NOT_LEADER' | 'TIMEOUT'): void {
    if (call.request !== request) return
    this.#leaveAttempt(call, request, code === 'NOT_LEADER')
    traceRetry(call, code)
    if (code === 'NOT_LEADER') this.#avoid(call, request)
    this.#attempt(call)
  }

  wake(call: Call): void {
    if (call.done) return
    this.deadlines.compensateHeld(call, this.now)
    if (this.now >= call.deadlineAt && !call.extendDeadline(this.now)) {
      const { sent } = call
      call.lastFailure =
        sent.queueEntry !== null && sent.window !== null
          ? this.#sequencer.waitFailure(sent, sent.window.group)
          : (sent.lastFailure ?? call.lastFailure)
      if (call.phase === 'held') call.lastFailure ??= heldFailure(call)
      return this.#timeOut(call, this.now)
    }
    // A wait for room is no sign of an outage, so the circuit breaker must not see it.
    if (call.queueEntry !== null && call.window?.lacksSession === false)
      return this.#wait(call, 'window', this.now + WINDOW_POLL_MS)
    if (call.phase === 'attempt' && call.request !== null) this.#timeOutAttempt(call, call.request)
    this.#attempt(call)
  }

  /**
   * Stops waiting for the latest attempt, which may still take effect if it was sent. The route stays the same while the link is alive, so
   * `#attempt` then takes up this attempt again. A stale read always tries another replica.
   */
  #timeOutAttempt(call: Call, request: Request): void {
    const { destination } = request
    const { now } = this
    const wasSent = request.state !== 'queued'
    this.#leaveAttempt(call, request, false)
    if (wasSent) {
      call.window?.adapt(call.length, now - request.sentAt)
      if (!destination.attemptTimedOut(call, request, now) && !isStaleRead(call.how)) return
    } else
      call.lastFailure = { code: 'CANNOT_CONNECT', message: `${destination.address} did not connect in time` }
    traceRetry(call, 'TIMEOUT')
    this.#avoid(call, request)
  }

  #leaveAttempt(call: Call, request: Request, hasSuccessor: boolean): void {
    this.elections.attemptLeft(call, request, hasSuccessor)
    call.leaveAttempt(request)
    this.drafts.isolate(call)
  }

  // Preparing the next attempt.

  /** Decides whether and how to retry after an attempt was refused or ended with an unknown outcome. */
  #handleFailure(
    call: Call,
    request: Request,
    failure: Failure,
    leader: string | null,
    reaction: RetryAction,
  ): void {
    const { destination, group } = request
    const { code } = failure
    const isRepeated = call.lastFailure?.code === code
    call.lastFailure = afterSent(call.lastFailure, failure, leader)
    // An overloaded leader gives its own address as the leader hint, so the retry should use the same node.
    const isLeader = code === 'OVERLOADED' && leader === destination.address
    // Choose the node for the retry. After `WRONG_SHARD`, try the other nodes first, because this node may be a former leader that no
    // longer hosts the shard. After `MOVED`, the node stays eligible, because it is healthy and may also host the slot's new shard.
    if (isStaleRead(call.how)) {
      if (code === 'MOVED') call.triedAddresses?.clear()
      else this.#avoid(call, request)
    } else if ((leader !== null && !isLeader) || reaction === 'elsewhere' || code === 'WRONG_SHARD')
      this.#topology.recordNotLeader(group, destination.address, leader)
    if (reaction === 'rename' && !this.#sequencer.resetSequence(call, request, failure)) return
    // Retry the read in its own request if the batch's answers may have exceeded the frame size, since a single value always fits. Keep
    // batching after other overloads, because the node's fair queuing charges five times as much for a separate request.
    if (call.kind === 'read' && mayBeTooLarge(failure)) call.isUnbatched = true
    if (mayBlockOthers(call, failure)) call.isUnbatched = true
    // A full quota may last, and must not stop the reads of the key, nor the `clear` that would make room.
    const isFinal = endsCall(call, failure) || (failure.reason === 'protected_entries' && holdsRead(call))
    if (call.openAttempts === 0 && isFinal && reaction !== 'again') return this.fail(call, failure)
    // Only a later write, such as a delete, can make room for this one, which therefore queues again behind the waiting writes.
    if (
      failure.reason === 'protected_entries' &&
      call.needsRoom &&
      call.openAttempts === 0 &&
      call.request === request
    )
      leaveWindow(call)
    const isArriving =
      (code === 'OVERLOADED' || code === 'MOVED') && isArrivingAt(this.#topology, call, group)
    call.overloadCount = code === 'OVERLOADED' && !isArriving ? call.overloadCount + 1 : 0
    // The slot is still arriving at the hinted shard and will be served shortly, so shorten the backoff for a call that was just
    // redirected.
    if (isArriving) return this.#retry(call, request, false, call.immediateRetries > 0 ? ARRIVING_BACKOFF : 1)
    const isImmediate =
      reaction === 'remap' ? this.#remap(call, request, isRepeated) : retriesImmediately(reaction)
    this.#retry(call, request, isImmediate)
  }

  /** Steers the next attempt to another node. A failed stale read reveals nothing about the leader, so it does not update the topology. */
  #avoid(call: Call, { destination: { address }, group }: Request): void {
    if (!isStaleRead(call.how)) return this.#topology.avoid(group, address)
    call.triedAddresses?.add(address)
    this.#replicas.failed(address, this.now)
  }

  /** Handles a shard's refusal of a slot, and refreshes the map if necessary. Returns true if an immediate retry may succeed. */
  #remap(call: Call, { group, mapEpoch, settles }: Request, isRepeated: boolean): boolean {
    const isKnown = mapEpoch < this.#topology.epoch || call.groupIn(this.#topology) !== group
    // The node will soon be able to redirect to the slot's new shard, so refresh the map only after a repeated refusal. This
    // saves thousands of clients from each fetching a new map.
    if (!isKnown && isRepeated) this.links.refresh.request()
    // While an earlier attempt may still take effect, the retry is sent to the same shard with `settles` set, to get a final decision on
    // that attempt. Back off if the refused request already had that flag.
    return call.session !== null && call.openAttempts > 0 ? !settles : isKnown
  }

  /** Retries immediately or after a backoff, but only if `request` carried the call's latest attempt. `fraction` scales the backoff. */
  #retry(call: Call, request: Request, isImmediate: boolean, fraction: number = 1): void {
    if (call.request !== request || call.phase !== 'attempt') return
    call.request = null
    this.elections.attemptFailed(call, request)
    traceRetry(call, call.lastFailure?.code ?? null)
    if (!isImmediate || call.immediateRetries >= IMMEDIATE_RETRIES_MAX) return this.#backOff(call, fraction)
    call.immediateRetries += 1
    this.#attempt(call)
  }

  /** Pauses the call before its next attempt, for `fraction` times the normal backoff. */
  #backOff(call: Call, fraction: number = 1): void {
    this.drafts.isolate(call)
    call.immediateRetries = 0
    const pauseMs = fraction * backoffMs(call, this.links.failedRounds, this.#runtime.random.next())
    this.#wait(call, 'backoff', this.now + pauseMs)
  }

  // Ending a call.

  finish(call: Call, answer: AppliedAnswer, group: GroupId, isExecuted: boolean, age?: Age): void {
    if (this.#end(call, isExecuted)) call.applied(answer, group, age)
  }

  #timeOut(call: Call, now: number): void {
    const { code, message } = call.lastFailure ?? timedOut
    this.breaker.unanswered(call, call.groupIn(this.#topology), { code, message }, now)
    this.fail(call, timedOut)
  }

  /** Fails a call without sending it. A new call first pauses briefly, in case a probe finds that the outage is over. */
  #failForOutage(call: Call, group: GroupId, outage: Failure, now: number): void {
    if (call.phase !== 'new') return this.fail(call, outage)
    this.breaker.expediteProbe(group, now)
    this.#wait(call, 'backoff', now + OUTAGE_PAUSE_MS)
  }

  /** Fails the call unless it has already ended. The outcome is `unknown` if an attempt may still take effect. */
  fail(call: Call, failure: Failure): void {
    const outcome = call.sent.openAttempts > 0 && call.kind !== 'read' ? 'unknown' : 'not-done'
    // The places of these calls must learn the sequence number that may still take effect, before the carrier releases it.
    if (outcome === 'unknown' && call instanceof CarrierCall)
      for (const one of call.calls) this.fail(one, failure)
    if (this.#end(call, false)) call.failed(explain(failure, call.lastFailure, outcome), outcome)
  }

  /** Marks the call as done, and releases its alarm, requests and sequence number. Returns false if it was already done. */
  #end(call: Call, isExecuted: boolean): boolean {
    if (call.done) return false
    call.done = true
    this.elections.callEnded(call)
    this.deadlines.resume(call)
    call.forgetAttempts()
    // A read of a key may go on to fetch a large value, so it keeps its place until its operation ends.
    if (call.place !== null && call.op !== 'get') this.order.ended(call, isExecuted)
    leaveWindow(call)
    this.order.startReleased()
    return true
  }
}
