// A client's connection to one node. It performs the handshake, sends one frame per event loop turn, and matches replies to requests.
import assert from 'node:assert/strict'
import {
  type ClientReply,
  type ErrorCode,
  type GroupId,
  type ServerFrame,
  type SessionGrant,
  type SessionId,
  encodeClientFrame,
  FRAGMENT_BYTES,
  PROTOCOL_ENTRY_CLASSES,
  QuorateError,
  type ReadCorrection,
  decodeServerFrame,
  serverFrameTypes,
} from '@quorate/protocol'
import { type Connection, messageOf, startHandshakeTimer, type Timer } from '@quorate/runtime'
import type { Call, Destination, Request } from '../calls/call.ts'
import type { Deadlines } from '../calls/deadlines.ts'
import { isStaleRead } from '../calls/operation-body.ts'
import { ProgramCall } from '../calls/program-call.ts'
import { HANDSHAKE_TIMEOUT_MS, RESENT_WRITE_BYTES_MAX, UNREAD_MS_MAX, WELCOME_TIMEOUT_MS } from '../limits.ts'
import type { NearCache } from '../near/near-cache.ts'
import { NearLink } from '../near/near-link.ts'
import { isOfferedProtocol } from '../route/hello.ts'
import type { NodeDialler } from '../route/node-dialler.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import type { LogTime } from '../time/not-after.ts'
import { STALL_THRESHOLD_MS } from '../time/stall-tolerant-timers.ts'
import type { AttemptEvents } from './attempt-events.ts'
import { BacklogDetector } from './backlog-detector.ts'
import { DirectRequests } from './direct-requests.ts'
import { FragmentLink } from './fragment-link.ts'
import { claimFrames, Grants } from './grants.ts'
import type { LinkEvents } from './link-events.ts'
import { type LinkState, NEXT_STATES, type Retirement } from './link-state.ts'
import { LockChannel } from './lock-channel.ts'
import { RequestBatcher } from './request-batcher.ts'
import { bytesMaxOf, correctionFrame, frameOf, packFrames } from './pack.ts'
import { type ControlRequest, type AnswerTo, PendingAdminRequests } from './admin-requests.ts'
import { SilenceDetector } from './silence-detector.ts'
import { validateReply } from './validate-reply.ts'
import { WatchLink } from './watch-link.ts'
import type { FrameChannel, WelcomingNode } from './frame-channel.ts'

export interface NodeLinkDeps {
  readonly runtime: ClientRuntime
  readonly topology: Topology
  readonly dialler: NodeDialler
  readonly deadlines: Deadlines
  readonly calls: AttemptEvents
  /** Null for a client without a near cache. */
  readonly near: NearCache | null
}

/** The part of `LinkPair` that links report to. */
export interface StandbyOwner {
  /** Whether reads have stayed on an earlier link to the node, which was blocked. */
  readonly isDraining: boolean
  /** The link may be dead or is blocked, and needs a standby. */
  paused(link: NodeLink): void
  /** The link works after all, and no other link to the node has completed its handshake. */
  resumed(link: NodeLink): void
  /** The link's handshake has completed, failed or become overdue. */
  handshakeEnded(link: NodeLink): void
}

type EndedRequests = readonly (readonly [Request, readonly Call[]])[]

const FRAGMENT = serverFrameTypes.fragment
const UNANSWERED = 'the node did not answer in time'
const SILENT: Retirement = { code: 'TIMEOUT', reason: 'the node stopped responding' }
const BLOCKED: Retirement = {
  code: 'TIMEOUT',
  reason: 'the connection is too slow for the calls that have timed out on it',
}

export class NodeLink implements Destination, FrameChannel {
  readonly address: string
  readonly locks: LockChannel
  readonly watches: WatchLink
  readonly silence: SilenceDetector
  readonly direct: DirectRequests = new DirectRequests(this, () => this.#topology.epoch)
  readonly #runtime: ClientRuntime
  readonly #topology: Topology
  readonly #deadlines: Deadlines
  readonly #calls: AttemptEvents
  readonly #links: LinkEvents<NodeLink>
  readonly #pair: StandbyOwner
  readonly #connection: Connection
  #welcomeTimer: Timer
  /** Requests that were sent and not answered, by id. */
  readonly #pending = new Map<number, Request>()
  readonly #adminRequests = new PendingAdminRequests(this)
  readonly #batcher = new RequestBatcher(this)
  readonly #grants = new Grants()
  readonly #backlog = new BacklogDetector()
  readonly #near: NearLink | null
  /** Null until a large program needs fragments. */
  #fragments: FragmentLink | null = null
  /** The ids of the near cache leases that the link held when it retired, until the next link to the node releases them. */
  #formerHolders: number[] = []
  /** The last request id when the link last left service. The near cache leases that these requests were granted may have been released. */
  #retiredAtId = 0
  lastRequestId: number
  /** When the node's last bytes arrived, in monotonic ms. */
  lastContactAt: number = Number.NEGATIVE_INFINITY
  #state: LinkState = { name: 'opening', isNeeded: false }
  #flushArmed = false
  /** When the pending flush was scheduled, in monotonic ms. */
  #armedAt = 0
  /** When this process last had a chance to read from the connection, in monotonic ms. */
  #readAt = Number.NEGATIVE_INFINITY
  /** Whether the pending flush has already been deferred by one event loop turn, to read from the connection first. */
  #hasWaited = false
  #node: WelcomingNode = { name: '', protocol: 0, features: 0 }

  constructor(
    address: string,
    deps: NodeLinkDeps,
    links: LinkEvents<NodeLink>,
    pair: StandbyOwner,
    roundTripMs: number,
  ) {
    const { runtime, topology, dialler, deadlines, calls, near } = deps
    this.address = address
    this.#runtime = runtime
    this.lastRequestId = runtime.counterStart ?? 0
    this.#topology = topology
    this.#deadlines = deadlines
    this.#calls = calls
    this.#links = links
    this.#pair = pair
    this.silence = new SilenceDetector(runtime, roundTripMs, {
      hasPendingRequests: () => this.#pending.size > 0,
      hasWatches: () => !this.watches.isEmpty,
      unresponsive: () => {
        // Client tracking must learn now that it may miss changes, and not only after the standby's handshake.
        if (this.#pause(SILENT)) this.watches.closed('TIMEOUT')
      },
      silent: (silentMs) => links.silent(this, silentMs),
    })
    this.locks = new LockChannel(runtime, this)
    this.watches = new WatchLink(this)
    this.#welcomeTimer = startHandshakeTimer(runtime.timers, WELCOME_TIMEOUT_MS, this.#handshakeDelayed)
    this.#connection = dialler.dial(address, {
      frame: (bytes) => this.#receive(bytes),
      receiving: () => {
        if (!this.#isOpening) this.#noteContact()
        this.#checkService()
      },
      closed: (reason) => this.#closed(reason),
    })
    this.#near = near === null ? null : new NearLink(runtime, near, this.#connection, this)
  }

  get state(): LinkState['name'] {
    return this.#state.name
  }

  /** Whether the link is in service, and its handshake has completed. */
  get isReady(): boolean {
    return this.state === 'ready' || this.state === 'paused'
  }

  get #isOpening(): boolean {
    return 'isNeeded' in this.#state
  }

  /** False while only a probe or a paused link waits for the handshake. */
  get isNeeded(): boolean {
    return !('isNeeded' in this.#state) || this.#state.isNeeded
  }

  markNeeded(): void {
    if ('isNeeded' in this.#state) this.#state.isNeeded = true
  }

  /** Whether the next link to the node has to take over from this one. */
  get needsSuccessor(): boolean {
    return this.state === 'suspended' || this.state === 'draining' || this.#formerHolders.length > 0
  }

  get isClosed(): boolean {
    return this.state === 'closing' || this.state === 'closed'
  }

  #become(next: LinkState): void {
    if (!NEXT_STATES[this.state].includes(next.name))
      assert.fail(`a link cannot go from ${this.state} to ${next.name}`)
    this.#state = next
  }

  /** The requests that are unanswered or unsent, oldest first. */
  get requests(): Request[] {
    return [...this.#pending.values(), ...this.#batcher.requests]
  }

  /**
   * Queues the call, to be sent at the end of the event loop turn or after the handshake. Returns the request that will carry it. See
   * `Request` for `settles`. `now` is the monotonic time in ms.
   */
  enqueue(call: Call, group: GroupId, settles: boolean, now: number): Request {
    const request = call.resumeAttempt(this, group, now) ?? this.#batcher.add(call, group, settles)
    this.#armFlush(now)
    return request
  }

  /** Sends an admin, status or copy request. Returns a cancel function, which in turn returns whether the request had already been sent. */
  requestAdmin<T extends ControlRequest>(request: T, answered: (answer: AnswerTo<T>) => void): () => boolean {
    if (this.state === 'overdue') {
      answered({ failure: new QuorateError('CANNOT_CONNECT', 'not-done', `${this.address}: ${UNANSWERED}`) })
      return () => false
    }
    return this.#adminRequests.submit(request, answered)
  }

  send(frame: Uint8Array): void {
    this.#connection.send(frame)
  }

  ask(frame: Uint8Array): void {
    this.silence.sent(this.#runtime.clock.monotonicMs(), false)
    this.#connection.send(frame)
  }

  /** Asks for a frame that neither a shard nor fair queuing delays. An empty list of lock requests does that. */
  ping(): void {
    if (this.#backlog.tryPing(this.lastRequestId, this.#runtime.clock.monotonicMs()))
      this.ask(encodeClientFrame({ type: 'locks', requests: [] }))
  }

  takeGrant(session: SessionId): SessionGrant | null {
    return this.#grants.take(session)
  }

  /** Sends session grants to the node as proof of ownership, ahead of all later requests. */
  claim(grants: readonly SessionGrant[]): void {
    for (const frame of claimFrames(grants)) this.#connection.send(frame)
  }

  /** Sends a correction of the hit rate. */
  correct(correction: ReadCorrection): void {
    this.#connection.send(correctionFrame(correction))
  }

  /** Notifies the node that the near cache has dropped the leases with these holder ids, so that writes need not wait for them. */
  release(holders: readonly number[]): void {
    this.#near?.release(holders)
  }

  abandon(request: Request): void {
    if (request.state === 'sent') {
      this.#backlog.abandoned(request)
      // The calls that start from now on must be behind a ping, or they could not move to a new connection.
      if (this.isReady && this.#backlog.lastIdBeforePing === Number.POSITIVE_INFINITY) this.ping()
    }
    this.#end(request)
  }

  /** Ends a request, and returns its calls. */
  #end(request: Request): readonly Call[] {
    this.#pending.delete(request.id)
    this.#deadlines.cancel(request)
    this.#closeIfDrained()
    return request.end()
  }

  isSilent(now: number): boolean {
    return this.silence.isSilent(now)
  }

  attemptTimedOut(call: Call, { group }: Request, now: number): boolean {
    const hasHeard = now - this.lastContactAt < call.attemptMs
    if (!hasHeard) this.silence.suspect()
    this.#backlog.callWaited(call.attemptMs)
    // A call that left during the second dial would return behind newer calls.
    if (this.isSilent(now)) return !hasHeard && this.state !== 'paused'
    this.#links.slow(this, call, group)
    return false
  }

  get isBlocked(): boolean {
    return 'why' in this.#state && this.#state.why === BLOCKED
  }

  /** Returns false unless the link was ready. */
  #pause(why: Retirement): boolean {
    if (this.state !== 'ready') return false
    this.#become({ name: 'paused', why })
    this.#pair.paused(this)
    return true
  }

  /**
   * Ends everything on a paused link except its calls, whose answers still count, because the connection may only be slow. The unsent calls
   * wait for `handOver` if the standby is ready. A blocked link is better than none, so it goes on, and tries another standby later.
   */
  standbyEnded({ isReady, isClosed }: Pick<NodeLink, 'isReady' | 'isClosed'>): void {
    if (this.isBlocked && isClosed) {
      this.#backlog.clear()
      return this.#resume()
    }
    const why = this.isBlocked ? BLOCKED : SILENT
    this.#retire('suspended', why, !isReady)
    if (!isReady) this.#reportUnsent(why)
  }

  takeFormerHolders(): readonly number[] {
    return this.#formerHolders.splice(0)
  }

  /** Sends the calls that have no prospect here to the new link to the node. */
  handOver(): void {
    if (this.state === 'suspended') this.#retire('draining', SILENT, false)
    const isSilent = this.isSilent(this.#runtime.clock.monotonicMs())
    for (const request of this.requests) {
      const leaves = this.isBlocked && !this.#mayStay(request)
      if (!leaves && !isSilent && request.state !== 'queued') continue
      for (const call of leaves && request.state === 'sent' ? this.#end(request) : Array.from(request.calls))
        this.#calls.superseded(call, request, 'TIMEOUT')
    }
    this.#closeIfDrained()
  }

  /**
   * Whether the request stays on a blocked link, because its reply may be the large value that is arriving. A write that stayed would undo
   * newer ones. A late request for a lock would take it again after its release, so the connection must then not stay open at all.
   */
  #mayStay(request: Request): boolean {
    return (
      readsValues(request) && request.id <= this.#backlog.lastIdBeforePing && !this.locks.isAcquireInTransit
    )
  }

  /**
   * Whether a new connection would help. It would not if the backlog begins with something large that cannot stay here, because that would
   * start over on each connection. One blocked link at a time drains, or a lasting overload would open dozens.
   */
  #isWorthReplacing(): boolean {
    const large = [...this.#pending.values()].find((request) => isLarge(request) && !this.#mayStay(request))
    const firstId = Math.min(large?.id ?? Infinity, this.watches.waitingAfterId, this.#adminRequests.oldestId)
    return this.#backlog.hasAbandonedUpTo(firstId) && !this.#pair.isDraining
  }

  /** A mere close would let the backlog compete with the successor for the bandwidth. */
  #closeIfDrained(): void {
    if (this.state !== 'draining' || this.#pending.size > 0) return
    this.close(SILENT.code, SILENT.reason)
    this.#connection.abort?.(SILENT.reason)
  }

  close(code: ErrorCode, reason: string, isUnresponsive: boolean = this.state === 'overdue'): void {
    if (this.isClosed) return
    this.#retire('closing', { code, reason }, isUnresponsive)
    this.#connection.close()
  }

  /** Enters a state that takes no new work. The first such step ends all work but the calls, and its reason holds. Returns that reason. */
  #retire(
    name: Extract<LinkState, { why: Retirement }>['name'],
    given: Retirement,
    isUnresponsive: boolean,
  ): Retirement {
    const { isNeeded } = this
    const before = this.#state
    const wasRetired = 'why' in before && before.name !== 'paused'
    const why = wasRetired ? before.why : given
    this.#become({ name, why })
    if (this.isClosed) {
      this.silence.stop()
      this.#welcomeTimer.cancel()
      this.#fragments?.close()
    }
    if (wasRetired) return why
    const { code, reason } = why
    this.#retiredAtId = this.lastRequestId
    this.#formerHolders = this.#near?.close() ?? []
    this.release(this.#formerHolders)
    const message = `${this.address}: ${reason}`
    // A node refuses a whole connection with `OVERLOADED` only when it is at its connection limit.
    const overload = code === 'OVERLOADED' ? { reason: 'connection_limit' as const } : {}
    this.#links.retired(this, isNeeded ? { code, ...overload, message } : null, isUnresponsive)
    this.#pair.handshakeEnded(this)
    this.locks.closed(code)
    this.watches.closed(code)
    this.#adminRequests.closed(code, message)
    this.direct.closed()
    return why
  }

  readonly #handshakeDelayed = (): void => {
    if (!this.#isOpening) return
    // A client without a map redials instead of waiting, because the same host name may resolve to other nodes.
    const mayStay =
      this.state === 'opening' && this.#connection.isReached === true && this.#topology.map !== null
    if (!mayStay) return this.close('CANNOT_CONNECT', this.#connection.dnsProblem ?? UNANSWERED, true)
    this.#become({ name: 'overdue', isNeeded: this.isNeeded })
    const remainingMs = HANDSHAKE_TIMEOUT_MS - WELCOME_TIMEOUT_MS
    this.#welcomeTimer = startHandshakeTimer(this.#runtime.timers, remainingMs, this.#handshakeDelayed)
    const message = `${this.address}: ${UNANSWERED}`
    if (this.isNeeded) this.#links.handshakeDelayed(this, { code: 'CANNOT_CONNECT', message })
    this.#pair.handshakeEnded(this)
    this.watches.closed('CANNOT_CONNECT')
    this.#adminRequests.closed('CANNOT_CONNECT', message)
    this.#reportUnsent({ code: 'CANNOT_CONNECT', reason: UNANSWERED })
  }

  #noteContact(): void {
    const now = (this.lastContactAt = this.#readAt = this.#runtime.clock.monotonicMs())
    this.silence.received(now)
  }

  /** Decides whether a link whose node has just spoken is fit for service. */
  #checkService(): void {
    if (!this.isReady && this.state !== 'suspended') return
    const isLate = this.#backlog.received(this.lastContactAt, this.silence.roundTripMs)
    if (this.#backlog.needsPing(this.lastContactAt)) this.ping()
    if (isLate && this.state === 'ready' && this.#isWorthReplacing()) this.#pause(BLOCKED)
    if (this.state !== 'ready' && !(isLate && this.isBlocked)) this.#resume()
  }

  #resume(): void {
    const wasSuspended = this.state === 'suspended'
    this.#become({ name: 'ready' })
    this.#pair.resumed(this)
    if (wasSuspended) this.#beginService()
    else this.#sendQueued()
  }

  #receive(bytes: Uint8Array): void {
    if (this.isClosed) return
    this.#noteContact()
    try {
      const frame = bytes[0] === FRAGMENT ? this.#fragmentLink().receive(bytes) : decodeServerFrame(bytes)
      if (frame !== null) this.#handleFrame(frame)
    } catch (error) {
      // A frame that does not decode, or a map of another cluster, ends the connection. The calls sent on it may still take effect.
      const code = error instanceof QuorateError ? error.code : 'BAD_FRAME'
      this.close(code, messageOf(error))
    }
    this.#checkService()
  }

  #fragmentLink(): FragmentLink {
    return (this.#fragments ??= new FragmentLink(this.#connection, this.#runtime.timers))
  }

  #handleFrame(frame: ServerFrame): void {
    switch (frame.type) {
      case 'welcome':
        if (!isOfferedProtocol(frame.protocol))
          return this.close(
            'PROTOCOL_VERSION',
            `the node chose unsupported protocol version ${frame.protocol}`,
          )
        this.#node = { name: frame.node, protocol: frame.protocol, features: frame.features }
        this.#links.map(frame.map)
        return this.#welcomed()
      case 'unwelcome':
        return this.close(frame.code, frame.message)
      case 'map':
        return this.#links.map(frame.map)
      case 'hints':
        // The node is about to refuse requests for slots that have moved. These hints give the slots' new shards.
        for (const hint of frame.hints) this.#topology.follow(hint)
        return
      case 'grants':
        // Buffer only the grants (proofs of ownership) of sessions that are not open yet. A grant can also arrive for an open session, if
        // the node learned of this client's token late.
        return this.#grants.add(frame.grants.filter((grant) => !this.#links.granted(grant)))
      case 'locks':
        if (frame.answers.length === 0) this.#backlog.pong(this.#fragments?.isReceiving === true)
        return this.locks.receive(frame.answers)
      case 'status':
      case 'operated':
      case 'copied':
        return this.#adminRequests.answered(frame)
      case 'begun':
      case 'changes':
      case 'ended':
      case 'progress':
        return this.watches.notice(frame)
      case 'admin':
        // This client never sends the request that this frame answers.
        return
      case 'replies':
        for (const reply of frame.replies)
          if (reply.type === 'invalidation' || reply.type === 'renewed') this.#near?.notice(reply)
          else this.#reply(reply)
        this.#near?.ackInvalidations()
        this.#links.mapEpoch(frame.mapEpoch)
    }
  }

  #welcomed(): void {
    if (!this.#isOpening) return
    this.#welcomeTimer.cancel()
    this.#become({ name: 'ready' })
    this.#pair.handshakeEnded(this)
    this.#beginService()
  }

  #beginService(): void {
    this.#adminRequests.welcomed(this.#node)
    this.locks.welcomed()
    this.watches.welcomed()
    this.#links.welcomed(this, this.#node.name)
    this.direct.welcomed()
    this.#sendQueued()
  }

  #sendQueued(): void {
    this.#deadlines.failAborted(this.#batcher.requests)
    this.#armFlush(this.#runtime.clock.monotonicMs())
  }

  #armFlush(now: number): void {
    if (this.#flushArmed || this.state !== 'ready' || this.#batcher.isEmpty) return
    this.#flushArmed = true
    this.#armedAt = now
    this.#runtime.timers.endOfTurn(this.#endOfTurn)
  }

  /** Sends the queued calls before the end of the turn, unless they have to wait as `#endOfTurn` describes. */
  flushEarly(): void {
    if (!this.#flushArmed || this.#hasWaited || this.state !== 'ready') return
    const now = this.#runtime.clock.monotonicMs()
    if (!this.#isUnread(now) && this.#connection.isEnding !== true) this.#flush(now)
  }

  /**
   * Flushes the queued calls.
   *
   * If the connection has not been read for a long time, the flush waits one event loop turn to read first. The node may have closed the
   * connection, and calls written to it would have an unknown outcome.
   *
   * The flush never waits twice in a row, or a process whose turns are all long would never send anything.
   */
  readonly #endOfTurn = (): void => {
    const { clock, timers } = this.#runtime
    const now = clock.monotonicMs()
    if (this.#hasWaited) this.#deadlines.released()
    if (this.#hasWaited) this.#deadlines.failAborted(this.#batcher.requests)
    this.#hasWaited = !this.#hasWaited && this.#isUnread(now)
    this.#readAt = now
    if (this.#hasWaited) {
      this.#deadlines.held()
      return timers.endOfTurn(this.#endOfTurn)
    }
    this.#flushArmed = false
    if (this.state !== 'ready') return
    if (this.#connection.isEnding === true) this.close('CANNOT_CONNECT', 'the node has closed the connection')
    else this.#flush(now)
  }

  /**
   * Whether the event loop has stalled long enough that the connection must be read before flushing. The threshold is higher for a stall
   * after the call was queued: busy programs often compute at that point, and an extra turn would double the call's latency.
   */
  #isUnread(now: number): boolean {
    return this.#armedAt - this.#readAt >= STALL_THRESHOLD_MS || now - this.#readAt >= UNREAD_MS_MAX
  }

  #flush(now: number): void {
    const mapEpoch = this.#topology.epoch
    const requests = this.#batcher.take().filter(this.#keepIfSupported)
    let packed = requests
    for (const request of requests) {
      this.lastRequestId += 1
      if (request.near !== null) request.sentAtWall = this.#runtime.clock.wallMs()
      request.markSent(this.lastRequestId, now, mapEpoch)
      const call = request.calls[0]
      this.silence.sent(now, mayBlock(request))
      this.#pending.set(request.id, request)
      if (!(call instanceof ProgramCall) || !call.needsFragments) continue
      const head = frameOf([request], mapEpoch, this.#topology, this.#node.protocol)
      this.#fragmentLink().send(request, head, call.program.body)
      packed = packed.filter((other) => other !== request)
    }
    for (const frame of packFrames(packed)) {
      const nearReads = this.#near?.takeUnreportedReads()
      this.#connection.send(frameOf(frame, mapEpoch, this.#topology, this.#node.protocol, nearReads))
    }
  }

  /** Ends the request and returns false if this node is too old for it. */
  readonly #keepIfSupported = (request: Request): boolean => {
    if (this.#node.protocol >= PROTOCOL_ENTRY_CLASSES || request.calls[0]?.needsClassesLevel !== true)
      return true
    for (const call of this.#end(request))
      this.#calls.unsent(call, request, 'MIXED_VERSIONS', 'the node is too old for the options of this write')
    return false
  }

  /**
   * Handles one reply. A reply without a pending request is late or a duplicate, and is ignored so that it cannot be mistaken for another
   * call's answer (E5).
   */
  #reply(reply: ClientReply): void {
    const request = this.#pending.get(reply.requestId)
    if (request === undefined) {
      this.#backlog.answered(reply.requestId)
      return this.direct.receive(reply)
    }
    const { sentAt } = request
    if (reply.type !== 'answers') {
      const leaderTime = reply.type === 'refused' ? reply.leaderTime : undefined
      const time = leaderTime === undefined ? null : { leaderTime, sentAt, receivedAt: this.lastContactAt }
      for (const call of this.#end(request)) {
        if (!call.awaits(request)) continue
        if (reply.type === 'refused') this.#calls.refused(call, request, reply, reply.leader, time)
        else this.#calls.indeterminate(call, request, reply.code, reply.leader)
      }
      return
    }
    const stale = isStaleRead(request.how)
    const fault = validateReply(reply, request, stale)
    if (fault !== null) throw new QuorateError('BAD_FRAME', 'unknown', fault)
    const calls = this.#end(request)
    const time: LogTime = { leaderTime: reply.leaderTime, sentAt, receivedAt: this.lastContactAt }
    if (stale) this.#calls.staleReadReplied(this.address, this.lastContactAt - sentAt)
    else this.#calls.leaderReplied(request, time)
    const near = request.id > this.#retiredAtId ? this.#near : null
    const nearLease = near?.granted(reply, request) ?? null
    let index = -1
    for (const call of calls) {
      index += call.commands
      const given = reply.answers[index]
      if (given === undefined || !call.awaits(request)) continue
      if (call.commands > 1) call.precedingAnswered(reply.answers.slice(index + 1 - call.commands, index))
      const granted = reply.grant?.keys[index] === true ? nearLease : null
      const answer =
        call.near === null
          ? given
          : (this.#near?.answered(call.near, given, reply, request, granted) ?? given)
      this.#calls.answered(call, request, answer, time, reply.age)
    }
  }

  /** Ends all these requests before any is reported, because a notified call may start its next attempt synchronously. */
  #endAll(requests: readonly Request[]): EndedRequests {
    return requests.map((request) => [request, this.#end(request)])
  }

  #reportUnsent(
    { code, reason }: Retirement,
    queued: EndedRequests = this.#endAll(this.#batcher.take()),
  ): void {
    for (const [request, calls] of queued)
      for (const call of calls) if (call.awaits(request)) this.#calls.unsent(call, request, code, reason)
  }

  #closed(given: string): void {
    if (this.state === 'closed') return
    const why = this.#retire('closed', { code: 'CANNOT_CONNECT', reason: given }, this.state === 'overdue')
    const sent = this.#endAll([...this.#pending.values()])
    const queued = this.#endAll(this.#batcher.take())
    for (const [request, calls] of sent)
      for (const call of calls)
        if (call.awaits(request)) this.#calls.indeterminate(call, request, why.code, null)
    this.#reportUnsent(why, queued)
  }
}

/** The size of the request's first frame. */
const uploadBytesOf = (request: Request): number =>
  request.calls[0] instanceof ProgramCall && request.calls[0].needsFragments
    ? FRAGMENT_BYTES
    : bytesMaxOf(request)

/** Whether a reply of any size may be on its way. Other calls wait for a probe or a new session, so those must never stay behind a backlog. */
const readsValues = (request: Request): boolean =>
  request.calls[0]?.kind === 'read' && !request.calls[0].isHeaderRead && !mayBlock(request)

const isLarge = (request: Request): boolean =>
  readsValues(request) || uploadBytesOf(request) > RESENT_WRITE_BYTES_MAX

const mayBlock = ({ calls: [call] }: Request): boolean =>
  call instanceof ProgramCall && call.program.mayBlock === true
