// The life of every call, from its start to its one end: attempts, names, retries, outcomes (docs/internals/sessions.md).
import type { Answer, CodeWithReason, ErrorCode, GroupId, ShardMap } from '@quorate/protocol'
import type { Call, Request } from '../calls/call.ts'
import { Deadlines, type DeadlinesOwner } from '../calls/deadlines.ts'
import { Drafts } from '../calls/drafts.ts'
import {
  clientClosed,
  explain,
  isLeaderless,
  missingRight,
  overloadCause,
  timedOut,
} from '../calls/failures.ts'
import type { Age, Failure } from '../calls/outcome.ts'
import {
  backoffMs,
  isFinal,
  retriesImmediately,
  type RetryAction,
  retryActionFor,
} from '../calls/retry-policy.ts'
import {
  OpenSessionCall,
  type OpenSessionCallOwner,
  type SessionPool,
  SessionPools,
} from '../calls/session-pools.ts'
import { Session } from '../calls/session.ts'
import { isStaleRead } from '../calls/operation-body.ts'
import {
  ARRIVING_BACKOFF,
  THROTTLED_MS_MIN,
  OUTAGE_PAUSE_MS,
  IMMEDIATE_RETRIES_MAX,
  SESSION_POLL_MS,
  WELCOME_TIMEOUT_MS,
} from '../limits.ts'
import { Links, type LinksOwner } from '../link/links.ts'
import type { NearCache } from '../near/near-cache.ts'
import type { Events } from '../observe/events.ts'
import { traceRetry } from '../observe/tracing.ts'
import { NearestReplicas } from '../route/nearest-replicas.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import { type LogTime, tighterTime } from '../time/not-after.ts'
import { CircuitBreaker, type CircuitBreakerOwner } from './circuit-breaker.ts'

const noNodeAnswered: Failure = { code: 'CANNOT_CONNECT', message: 'no node has answered yet' }
const unassigned: Failure = { code: 'NO_LEADER', message: 'the key is not assigned to any shard' }
const sessionUnneeded: Failure = { code: 'WRONG_SHARD', message: 'the session is no longer needed' }

/**
 * A call that is not done waits for one of three things (`Call.phase`), and each leads back to `#attempt`: a session, the end of a backoff,
 * or the end of its newest attempt. Every way out leads through `#end`.
 */
export class CallDispatcher implements LinksOwner, DeadlinesOwner, OpenSessionCallOwner, CircuitBreakerOwner {
  readonly links: Links
  readonly deadlines: Deadlines
  readonly drafts: Drafts = new Drafts()
  readonly #runtime: ClientRuntime
  readonly #topology: Topology
  readonly #events: Events
  /** Deadline of the client's own calls, ms. */
  readonly #timeoutMs: number
  readonly #sessions = new SessionPools()
  readonly #replicas: NearestReplicas
  readonly #breaker: CircuitBreaker
  #closed = false

  constructor(
    runtime: ClientRuntime,
    topology: Topology,
    events: Events,
    timeoutMs: number,
    near: NearCache | null,
  ) {
    this.#runtime = runtime
    this.#topology = topology
    this.#events = events
    this.#timeoutMs = timeoutMs
    this.#replicas = new NearestReplicas(topology)
    this.deadlines = new Deadlines(runtime, this)
    this.links = new Links({
      runtime,
      topology,
      events,
      deadlines: this.deadlines,
      sessions: this.#sessions,
      calls: this,
      near,
    })
    this.#breaker = new CircuitBreaker(topology, this, timeoutMs)
  }

  get isClosed(): boolean {
    return this.#closed
  }

  /** Monotonic ms. */
  get now(): number {
    return this.#runtime.clock.monotonicMs()
  }

  /** Begins a call. `now` is the moment from which its deadline counts. */
  start(call: Call, now: number): void {
    this.deadlines.enter(call, now)
    this.#attempt(call, now)
  }

  /** Ends all calls, then the sessions and connections, and begins no more. Never rejects. */
  close(): Promise<void> {
    this.#closed = true
    for (const call of this.deadlines.calls()) this.fail(call, clientClosed)
    this.deadlines.stop()
    return this.links.close()
  }

  // An attempt begins.

  /** Begins the next attempt, or lets the call wait for what it needs first. */
  #attempt(call: Call, now: number = this.now): void {
    if (call.done) return
    if (now >= call.deadlineAt) return this.#timeOut(call, now)
    const wanted = call.groupIn(this.#topology)
    const outage =
      call.openAttempts > 0 ? null : (this.links.replaced ?? this.#breaker.failureFor(call, wanted, now))
    if (outage !== null) return this.#failForOutage(call, wanted, outage, now)
    const group = this.#targetGroup(call, wanted)
    const address = group === 0 ? null : this.#addressFor(call, group, now)
    if (address === null) return this.#waitForMap(call)
    if (call.kind === 'write' && call.session === null && !this.#assignSequence(call, group)) return
    call.phase = 'attempt'
    const settles = call.openAttempts > 0 && (group !== wanted || call.lastFailure?.code === 'MOVED')
    const link = this.links.to(address)
    const request = link.enqueue(call, group, settles)
    const attemptMs = link.isUnresponsive ? Math.min(call.attemptMs, WELCOME_TIMEOUT_MS) : call.attemptMs
    this.deadlines.awaitAttempt(call, request, Math.min(now + attemptMs, call.deadlineAt))
  }

  /**
   * Returns the group that the next attempt asks, for a call whose key is at `wanted`. While an attempt is open that is the shard whose
   * session has named the call, wherever the key has gone: no other one knows the name. Else the call gets a new name from the shard that
   * has the key.
   */
  #targetGroup(call: Call, wanted: GroupId): GroupId {
    const { session } = call
    if (session === null || session.id.group === wanted) return wanted
    if (call.openAttempts > 0) return session.id.group
    this.#releaseSequence(call)
    return wanted
  }

  #addressFor(call: Call, group: GroupId, now: number): string | null {
    if (!isStaleRead(call.how)) return this.#topology.addressFor(group)
    return this.#replicas.addressFor(group, (call.triedAddresses ??= new Set()), now)
  }

  #waitForMap(call: Call): void {
    this.links.refresh.request()
    const hasNoMap = this.#topology.map === null
    if (hasNoMap) call.lastFailure = this.links.lastFailure ?? noNodeAnswered
    call.lastFailure ??= unassigned
    if (hasNoMap && this.links.isAccessDenied) this.fail(call, call.lastFailure)
    else this.#backOff(call)
  }

  // A write gets its name (docs/internals/sessions.md, "Sessions").

  /** Gives the call a name and returns true, or lets it wait for a session and returns false. */
  #assignSequence(call: Call, group: GroupId): boolean {
    const pool = this.#sessions.of(group)
    if (pool.assignSequence(call)) return true
    call.phase = 'session'
    pool.wait(call)
    // The call looks again meanwhile: the shard may be found to answer nobody.
    this.deadlines.pause(call, Math.min(this.now + SESSION_POLL_MS, call.deadlineAt))
    this.#openSession(pool)
    return false
  }

  /** Takes the name from a call that is answered or given up: the shard may forget it, and its place in the window is free. */
  #releaseSequence(call: Call): void {
    const { session } = call
    if (session === null) return
    call.session = null
    session.finish(call.sequence, call.commands)
    const pool = this.#sessions.of(session.id.group)
    if (pool.waiting.size > 0) this.#serveWaiting(pool)
  }

  #serveWaiting(pool: SessionPool): void {
    // A call that begins after its deadline ends at once, gives its name back and comes here again. Nested, thousands of them would
    // overflow the stack.
    if (pool.isServing) return
    pool.isServing = true
    try {
      for (const call of pool.waiting) {
        if (!pool.assignSequence(call)) return
        pool.leave(call)
        this.#attempt(call)
      }
    } finally {
      pool.isServing = false
    }
  }

  #openSession(pool: SessionPool): void {
    if (pool.opening !== null || pool.waiting.size === 0 || this.#closed) return
    const { now } = this
    pool.opening = new OpenSessionCall(pool, now, this.#timeoutMs, this)
    this.start(pool.opening, now)
  }

  openEnded(pool: SessionPool, failure: Failure | null): void {
    pool.opening = null
    // After a final refusal, opening again at once would be a hot loop. The waiting calls have no names yet, so no attempt of theirs is
    // open.
    if (failure !== null && isFinal(failure.code))
      for (const call of pool.takeWaiting()) this.fail(call, failure)
    else if (failure !== null) for (const call of pool.waiting) call.lastFailure = failure
    this.#openSession(pool)
  }

  remapped({ epoch }: ShardMap): void {
    this.#breaker.remapped()
    this.#events.emit('topology', { epoch })
    // The slots of waiting calls may belong to other shards now, and a session of the former shard would not help them.
    for (const pool of this.#sessions.pools) for (const call of pool.takeWaiting()) this.#attempt(call)
    // A shard that is gone would be asked for a session until the deadline, and each refusal would fetch a map.
    for (const { opening, waiting } of this.#sessions.pools)
      if (opening !== null && waiting.size === 0) this.fail(opening, sessionUnneeded)
  }

  // An attempt ends, as its link reports (`AttemptEvents`), or has waited long enough.

  leaderReplied({ destination, group, session }: Request, time: LogTime): void {
    const { address } = destination
    if (this.#topology.recordLeader(group, address)) this.#events.emit('leader', { shard: group, address })
    this.#topology.noteTime(group, time)
    this.#breaker.answered(group)
    if (session === null) return
    session.time = tighterTime(session.time, time)
    session.used(time.sentAt)
  }

  /** Measures the node, and draws no other conclusion: the replica need not lead, and its log time is not the leader's. */
  staleReadReplied(address: string, roundTripMs: number): void {
    this.#replicas.answered(address, roundTripMs, this.now)
  }

  answered(call: Call, request: Request, answer: Answer, time: LogTime, age: Age): void {
    if (answer.type === 'refused') {
      if (answer.code === 'MOVED' && request.isMarked) this.#settle(call, request)
      return this.refused(call, request, answer, null, null)
    }
    if (answer.result.type === 'sessionOpened' && call instanceof OpenSessionCall) {
      const { session } = answer.result
      const grant = request.destination.takeGrant(session)
      if (grant !== null) this.links.claim([grant])
      call.pool.add(new Session(session, time, this.#runtime.clock, grant))
      this.#serveWaiting(call.pool)
    }
    // No age in the answer to a stale read: the node knows no stale reads and answered with a linearizable one, whose age is 0.
    const shownAge = age === undefined && isStaleRead(call.how) ? 0 : age
    if (this.#end(call)) call.applied(answer, request.group, shownAge)
  }

  /**
   * Ends all attempts of a call but this one: the shard has recorded that it never executes anything under the call's name. So the
   * operation has not happened, and may take a new name.
   */
  #settle(call: Call, request: Request): void {
    for (const other of [call.request, ...(call.older ?? [])]) if (other !== request) other?.forget(call)
    call.request = call.phase === 'attempt' ? request : null
    call.older = null
    // The attempt in this request still counts: it is about to be reported as refused.
    call.openAttempts = 1
    this.#releaseSequence(call)
  }

  refused(
    call: Call,
    request: Request,
    why: CodeWithReason,
    leader: string | null,
    time: LogTime | null,
  ): void {
    const { code: given, reason } = why
    const code = given === 'BAD_FRAME' && call.needsLevel ? 'MIXED_VERSIONS' : given
    call.openAttempts -= 1
    if (time !== null) this.#topology.noteTime(request.group, time)
    // One key of a request may be forbidden, and the others are not: each call learns its own answer.
    const isShared = code === 'NOT_ALLOWED' && request.commands > call.commands
    if (isShared) call.isUnbatched = true
    const reaction = time !== null || isShared ? 'again' : retryActionFor(code)
    const message = `${request.destination.address} answered ${code}${missingRight(call, code)}${overloadCause(reason)}`
    this.#handleFailure(call, request, { code, reason, message }, leader, reaction)
  }

  indeterminate(call: Call, request: Request, code: ErrorCode, leader: string | null): void {
    const message = `${request.destination.address}: ${code} after the request was sent`
    this.#handleFailure(call, request, { code, message }, leader, retryActionFor(code))
  }

  unsent(call: Call, request: Request, code: ErrorCode, reason: string): void {
    const message = `${request.destination.address}: ${reason}`
    const known = call.lastFailure
    // An earlier refusal says more than a lost connection: that nobody leads, as when the majority is down.
    call.lastFailure =
      known !== null && isLeaderless(known) ? { ...known, elsewhere: message } : { code, message }
    // More attempts would be refused as well, each with a new connection.
    if (call.openAttempts === 0 && this.links.isAccessDenied) return this.fail(call, call.lastFailure)
    this.#avoid(call, request)
    // If none of the known nodes answers, the cluster may have moved to others.
    if (call.immediateRetries >= IMMEDIATE_RETRIES_MAX || this.links.connected.length === 0)
      this.links.refresh.request()
    this.#retry(call, request, this.links.failedRounds === 0)
  }

  wake(call: Call): void {
    if (call.done) return
    if (this.now >= call.deadlineAt) {
      if (call.phase === 'session') call.lastFailure = this.#sessions.failureFor(call) ?? call.lastFailure
      return this.#timeOut(call, this.now)
    }
    if (call.phase === 'attempt' && call.request !== null) this.#timeOutAttempt(call, call.request)
    this.#attempt(call)
  }

  /** Gives up waiting for the newest attempt, so that the next one begins at another node. If the attempt has left, it stays open. */
  #timeOutAttempt(call: Call, request: Request): void {
    const { destination } = request
    call.request = null
    traceRetry(call, 'TIMEOUT')
    this.drafts.isolate(call)
    this.#avoid(call, request)
    if (request.state === 'queued') {
      request.forget(call)
      call.lastFailure = { code: 'CANNOT_CONNECT', message: `${destination.address} did not connect in time` }
    } else {
      call.older ??= []
      call.older.push(request)
      destination.suspect(request.sentAt)
    }
  }

  // The next attempt is prepared.

  /** Decides what a call does after a node has refused an attempt, or has left it open. */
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
    // A follower that only points back to the leader must not hide why the leader has refused.
    const overload =
      code === 'NOT_LEADER' && leader !== null && call.lastFailure?.reason !== undefined
        ? call.lastFailure
        : null
    call.lastFailure = overload ?? failure
    // A leader that only has no room names itself: the next attempt belongs there, too.
    const isLeader = code === 'OVERLOADED' && leader === destination.address
    // `WRONG_SHARD` too: the node may have led the shard before it lost it, and is not asked again before the others. A replica that says
    // `MOVED` is as good as before, and may also have the slot's new shard.
    if (isStaleRead(call.how)) {
      if (code === 'MOVED') call.triedAddresses?.clear()
      else this.#avoid(call, request)
    } else if ((leader !== null && !isLeader) || reaction === 'elsewhere' || code === 'WRONG_SHARD')
      this.#topology.recordNotLeader(group, destination.address, leader)
    if (reaction === 'rename' && !this.#resetSequence(call, request, failure)) return
    // All answers to one section have to fit into one frame. Many large values may not, a single one does. But if the size was not the
    // reason, a request of its own would only cost five times as much of the client's share.
    if (call.kind === 'read' && code === 'OVERLOADED' && this.#mayBeTooLarge(request, failure, leader))
      call.isUnbatched = true
    const isLast = isFinal(code) || (code === 'OVERLOADED' && call.endsIfOverloaded)
    if (call.openAttempts === 0 && isLast && reaction !== 'again') return this.fail(call, failure)
    const isArriving = (code === 'OVERLOADED' || code === 'MOVED') && this.#isArriving(call, group)
    call.overloadCount = code === 'OVERLOADED' && !isArriving ? call.overloadCount + 1 : 0
    // A call that came by a hint is served in a moment.
    if (isArriving) return this.#retry(call, request, false, call.immediateRetries > 0 ? ARRIVING_BACKOFF : 1)
    const isImmediate =
      reaction === 'remap' ? this.#remap(call, request, isRepeated) : retriesImmediately(reaction)
    this.#retry(call, request, isImmediate)
  }

  /** An older node gives no reason. Its refusal of a request that has waited for its share comes late and names no leader. */
  #mayBeTooLarge({ sentAt }: Request, { reason }: Failure, leader: string | null): boolean {
    if (reason === undefined) return leader !== null || this.now - sentAt < THROTTLED_MS_MIN
    return reason === 'read_too_large' || reason === 'slow_client' || reason === 'near_invalidation'
  }

  /** Sends the next attempt to another node. A stale read says nothing about who leads, so it leaves the topology as it is. */
  #avoid(call: Call, { destination: { address }, group }: Request): void {
    if (!isStaleRead(call.how)) return this.#topology.avoid(group, address)
    call.triedAddresses?.add(address)
    this.#replicas.failed(address, this.now)
  }

  /** Takes the name from a call whose name was refused. Returns false if that ended the call. */
  #resetSequence(call: Call, request: Request, failure: Failure): boolean {
    const { session, group } = request
    if (session === null) return true
    if (failure.code === 'SESSION_EXPIRED' && session.id.group === group)
      this.#sessions.of(group).expire(session)
    // An older attempt's refusal decides nothing while the newest is under way.
    if (call.request !== request) return true
    if (call.openAttempts === 0) this.#releaseSequence(call)
    else if (failure.code === 'SESSION_EXPIRED') {
      // Under another name the operation could be executed twice. Under this one nobody can tell any more whether the open attempt was.
      this.fail(call, failure)
      return false
    }
    return true
  }

  /** Whether the call's slot may still be on its way to this group, as a hint led here. */
  #isArriving(call: Call, group: GroupId): boolean {
    return this.#topology.isHintTarget(group) && call.groupIn(this.#topology) === group
  }

  /**
   * Looks where the slot is that this shard does not serve. Returns whether the next attempt may begin at once, as it has better
   * chances.
   */
  #remap(call: Call, { destination, group, mapEpoch, settles }: Request, isRepeated: boolean): boolean {
    const isKnown = mapEpoch < this.#topology.epoch || call.groupIn(this.#topology) !== group
    // A node that tells where slots went, and did not, will know it in a moment: that spares thousands of clients a new map each.
    if (!isKnown && (isRepeated || !destination.supportsMoves)) this.links.refresh.request()
    // While an attempt is open the next one goes to the same shard, and has the mark that this one lacked.
    return call.session !== null && call.openAttempts > 0 ? !settles : isKnown
  }

  /** Begins the next attempt, at once or after a backoff, if it was the newest that ended. `fraction` is as in `#backOff`. */
  #retry(call: Call, request: Request, isImmediate: boolean, fraction: number = 1): void {
    if (call.request !== request || call.phase !== 'attempt') return
    call.request = null
    traceRetry(call, call.lastFailure?.code ?? null)
    if (!isImmediate || call.immediateRetries >= IMMEDIATE_RETRIES_MAX) return this.#backOff(call, fraction)
    call.immediateRetries += 1
    this.#attempt(call)
  }

  /** Lets the call wait before its next attempt: for the usual time, or a share of it. */
  #backOff(call: Call, fraction: number = 1): void {
    call.phase = 'backoff'
    this.drafts.isolate(call)
    call.immediateRetries = 0
    const pauseMs = fraction * backoffMs(call, this.links.failedRounds, this.#runtime.random.next())
    this.deadlines.pause(call, Math.min(this.now + pauseMs, call.deadlineAt))
  }

  // The call ends.

  #timeOut(call: Call, now: number): void {
    const { code, message } = call.lastFailure ?? timedOut
    this.#breaker.unanswered(call, call.groupIn(this.#topology), { code, message }, now)
    this.fail(call, timedOut)
  }

  /** Ends a call without an attempt, a moment after it has begun. */
  #failForOutage(call: Call, group: GroupId, outage: Failure, now: number): void {
    if (call.phase !== 'new') return this.fail(call, outage)
    this.#breaker.expediteProbe(group, now)
    call.phase = 'backoff'
    this.deadlines.pause(call, Math.min(now + OUTAGE_PAUSE_MS, call.deadlineAt))
  }

  /** Ends a call without an answer, unless it has ended. Its outcome is `unknown` if an attempt may still take effect. */
  fail(call: Call, failure: Failure): void {
    const outcome = call.openAttempts > 0 && call.kind !== 'read' ? 'unknown' : 'not-done'
    if (this.#end(call)) call.failed(explain(failure, call.lastFailure, outcome), outcome)
  }

  /** Ends the call: nothing of it happens from here on. Returns false if it had ended before. */
  #end(call: Call): boolean {
    if (call.done) return false
    call.done = true
    this.deadlines.resume(call)
    if (call.phase === 'session') this.#sessions.leave(call)
    call.request?.forget(call)
    if (call.older !== null) for (const request of call.older) request.forget(call)
    call.request = null
    call.older = null
    this.#releaseSequence(call)
    return true
  }
}
