// The life cycle of a client's connection to one node, from the handshake to the close. `link-state.ts` has its states, and
// `link-parts.ts` lists the parts that carry its work.
import assert from 'node:assert/strict'
import {
  encodeClientFrame,
  type ErrorCode,
  QuorateError,
  type ReadCorrection,
  type ServerFrame,
  type SessionGrant,
  type SessionId,
} from '@quorate/protocol'
import { type Connection, messageOf, startHandshakeTimer } from '@quorate/runtime'
import type { Call, Request } from '../calls/call.ts'
import { HANDSHAKE_TIMEOUT_MS, WELCOME_TIMEOUT_MS } from '../limits.ts'
import { NearLink } from '../near/near-link.ts'
import { isOfferedProtocol } from '../route/hello.ts'
import { type AnswerTo, type ControlRequest, PendingAdminRequests } from './admin-requests.ts'
import { BacklogDetector } from './backlog-detector.ts'
import { CallChannel, type CallChannelOwner } from './call-channel.ts'
import { DirectRequests } from './direct-requests.ts'
import type { FrameChannel, WelcomingNode } from './frame-channel.ts'
import { claimFrames, Grants } from './grants.ts'
import { handOverCalls, isWorthReplacing } from './hand-over.ts'
import type { NodeLinkDeps, LinkEvents, StandbyOwner } from './link-events.ts'
import type { LinkParts } from './link-parts.ts'
import {
  assertTransition,
  BLOCKED,
  isBlockedState,
  type LinkFault,
  type LinkState,
  type Retirement,
  type ServicePeriod,
  SILENT,
} from './link-state.ts'
import { LockChannel } from './lock-channel.ts'
import { correctionFrame } from './pack.ts'
import { routeFrame } from './route-frame.ts'
import { SilenceDetector } from './silence-detector.ts'
import { WatchLink } from './watch-link.ts'

const UNANSWERED = 'the node did not answer in time'

export class NodeLink implements CallChannelOwner, FrameChannel, LinkParts {
  readonly address: string
  readonly calls: CallChannel
  readonly locks: LockChannel
  readonly watches: WatchLink = new WatchLink(this)
  readonly direct: DirectRequests = new DirectRequests(this, () => this.#deps.topology.epoch)
  readonly adminRequests: PendingAdminRequests = new PendingAdminRequests(this)
  readonly grants: Grants = new Grants()
  readonly backlog: BacklogDetector = new BacklogDetector()
  readonly silence: SilenceDetector
  readonly near: NearLink | null
  lastRequestId: number
  /** When the node's last bytes arrived, in monotonic ms. */
  lastContactAt: number = Number.NEGATIVE_INFINITY
  readonly #deps: NodeLinkDeps
  readonly #links: LinkEvents<NodeLink>
  readonly #pair: StandbyOwner<NodeLink>
  readonly #connection: Connection
  /** Invariant: only `#become` replaces the state. */
  #state: LinkState

  constructor(
    address: string,
    deps: NodeLinkDeps,
    links: LinkEvents<NodeLink>,
    pair: StandbyOwner<NodeLink>,
    roundTripMs: number,
  ) {
    const { runtime, dialler, near } = deps
    this.address = address
    this.lastRequestId = runtime.counterStart ?? 0
    this.#deps = deps
    this.#links = links
    this.#pair = pair
    this.silence = new SilenceDetector(runtime, roundTripMs, {
      hasPendingRequests: () => this.calls.hasPending,
      hasWatches: () => !this.watches.isEmpty,
      unresponsive: () => {
        // Client tracking must learn now that it may miss changes, and not only after the standby's handshake.
        if (this.#pause(SILENT)) this.watches.closed('TIMEOUT')
      },
      silent: (silentMs) => links.silent(this, silentMs),
    })
    this.locks = new LockChannel(runtime, this)
    const timer = startHandshakeTimer(runtime.timers, WELCOME_TIMEOUT_MS, this.#handshakeDelayed)
    this.#state = { name: 'opening', isNeeded: false, timer }
    this.#connection = dialler.dial(address, {
      frame: (bytes) => this.#receive(bytes),
      receiving: () => {
        if (!('isNeeded' in this.#state)) this.#noteContact()
        this.#checkService()
      },
      closed: (reason) => this.#closed(reason),
    })
    this.calls = new CallChannel(deps, this, this.#connection)
    this.near = near === null ? null : new NearLink(runtime, near, this.#connection, this)
  }

  get state(): LinkState['name'] {
    return this.#state.name
  }

  get service(): ServicePeriod | null {
    const state = this.#state
    return state.name === 'ready' || state.name === 'paused' ? state.service : null
  }

  /** Whether the link is in service, and its handshake has completed. */
  get isReady(): boolean {
    return this.service !== null
  }

  /** False while only a probe or a paused link waits for the handshake. */
  get isNeeded(): boolean {
    return !('isNeeded' in this.#state) || this.#state.isNeeded
  }

  markNeeded(): void {
    if ('isNeeded' in this.#state) this.#state.isNeeded = true
  }

  get isBlocked(): boolean {
    return isBlockedState(this.#state)
  }

  /** Whether the next link to the node has to take over from this one. */
  get needsSuccessor(): boolean {
    return 'retirement' in this.#state && (!this.isClosed || this.#state.retirement.holders.length > 0)
  }

  get isClosed(): boolean {
    return this.state === 'closing' || this.state === 'closed'
  }

  #become(next: LinkState): void {
    assertTransition(this.#state, next)
    if ('timer' in this.#state) this.#state.timer.cancel()
    this.#state = next
  }

  // What the link offers to its parts, and to the rest of the client.

  /** Sends an admin, status or copy request. Returns a cancel function, which in turn returns whether the request had already been sent. */
  requestAdmin<T extends ControlRequest>(request: T, answered: (answer: AnswerTo<T>) => void): () => boolean {
    if (this.state !== 'overdue') return this.adminRequests.submit(request, answered)
    answered({ failure: new QuorateError('CANNOT_CONNECT', 'not-done', `${this.address}: ${UNANSWERED}`) })
    return () => false
  }

  send(frame: Uint8Array): void {
    this.#connection.send(frame)
  }

  ask(frame: Uint8Array): void {
    this.silence.sent(this.#deps.runtime.clock.monotonicMs(), false)
    this.#connection.send(frame)
  }

  /** Asks for a frame that neither a shard nor fair queuing delays. An empty list of lock requests does that. */
  ping(): void {
    if (this.backlog.tryPing(this.lastRequestId, this.#deps.runtime.clock.monotonicMs()))
      this.ask(encodeClientFrame({ type: 'locks', requests: [] }))
  }

  takeGrant(session: SessionId): SessionGrant | null {
    return this.grants.take(session)
  }

  /** Sends session grants to the node as proof of ownership, ahead of all later requests. */
  claim(grants: readonly SessionGrant[]): void {
    for (const frame of claimFrames(grants)) this.#connection.send(frame)
  }

  /** Sends a correction of the hit rate. */
  correct(correction: ReadCorrection): void {
    this.#connection.send(correctionFrame(correction))
  }

  abandon(request: Request): void {
    if (request.state === 'sent') {
      this.backlog.abandoned(request)
      // The calls that start from now on must be behind a ping, or they could not move to a new connection.
      if (this.isReady && this.backlog.lastIdBeforePing === Number.POSITIVE_INFINITY) this.ping()
    }
    this.calls.end(request)
  }

  isSilent(now: number): boolean {
    return this.silence.isSilent(now)
  }

  attemptTimedOut(call: Call, { group }: Request, now: number): boolean {
    const hasHeard = now - this.lastContactAt < call.attemptMs
    if (!hasHeard) this.silence.suspect()
    this.backlog.callWaited(call.attemptMs)
    // A call that left during the second dial would return behind newer calls.
    if (this.isSilent(now)) return !hasHeard && this.state !== 'paused'
    this.#links.slow(this, call, group)
    return false
  }

  // The handshake, and the node's frames.

  #receive(bytes: Uint8Array): void {
    if (this.isClosed) return
    this.#noteContact()
    try {
      const frame = this.calls.decode(bytes)
      if (frame?.type === 'welcome') this.#welcomed(frame)
      else if (frame?.type === 'unwelcome') this.close(frame.code, frame.message)
      else if (frame !== null) routeFrame(frame, this, this.#links, this.#deps.topology)
    } catch (error) {
      // A frame that does not decode, or a map of another cluster, ends the connection. The calls sent on it may still take effect.
      const code = error instanceof QuorateError ? error.code : 'BAD_FRAME'
      this.close(code, messageOf(error))
    }
    this.#checkService()
  }

  #noteContact(): void {
    const now = (this.lastContactAt = this.#deps.runtime.clock.monotonicMs())
    this.calls.noteRead(now)
    this.silence.received(now)
  }

  #welcomed({ node: name, protocol, features, map }: Extract<ServerFrame, { type: 'welcome' }>): void {
    if (!isOfferedProtocol(protocol))
      return this.close('PROTOCOL_VERSION', `the node chose unsupported protocol version ${protocol}`)
    this.#links.map(map)
    if (!('isNeeded' in this.#state)) return
    const node = { name, protocol, features }
    this.#become({ name: 'ready', service: { node, afterId: this.lastRequestId } })
    this.#pair.handshakeEnded(this)
    this.#beginService(node)
  }

  #beginService(node: WelcomingNode): void {
    this.adminRequests.welcomed(node)
    this.locks.welcomed()
    this.watches.welcomed()
    this.#links.welcomed(this, node.name)
    this.direct.welcomed()
    this.calls.sendQueued()
  }

  readonly #handshakeDelayed = (): void => {
    if (!('isNeeded' in this.#state)) return
    const { runtime, topology } = this.#deps
    // A client without a map redials instead of waiting, because the same host name may resolve to other nodes.
    const mayStay = this.state === 'opening' && this.#connection.isReached === true && topology.map !== null
    if (!mayStay) return this.close('CANNOT_CONNECT', this.#connection.dnsProblem ?? UNANSWERED, true)
    const remainingMs = HANDSHAKE_TIMEOUT_MS - WELCOME_TIMEOUT_MS
    const timer = startHandshakeTimer(runtime.timers, remainingMs, this.#handshakeDelayed)
    this.#become({ name: 'overdue', isNeeded: this.isNeeded, timer })
    const message = `${this.address}: ${UNANSWERED}`
    if (this.isNeeded) this.#links.handshakeDelayed(this, { code: 'CANNOT_CONNECT', message })
    this.#pair.handshakeEnded(this)
    this.watches.closed('CANNOT_CONNECT')
    this.adminRequests.closed('CANNOT_CONNECT', message)
    this.calls.failUnsent({ code: 'CANNOT_CONNECT', reason: UNANSWERED, isBlocked: false })
  }

  // Pausing, and returning to service.

  /** Decides whether a link whose node has just spoken is fit for service. */
  #checkService(): void {
    if (!this.isReady && this.state !== 'suspended') return
    const isLate = this.backlog.received(this.lastContactAt, this.silence.roundTripMs)
    if (this.backlog.needsPing(this.lastContactAt)) this.ping()
    // One blocked link at a time drains, or a lasting overload would open dozens.
    if (isLate && this.state === 'ready' && isWorthReplacing(this) && !this.#pair.isDraining)
      this.#pause(BLOCKED)
    if (this.state !== 'ready' && !(isLate && this.isBlocked)) this.#resume()
  }

  /** Returns false unless the link was ready. */
  #pause(fault: LinkFault): boolean {
    if (this.#state.name !== 'ready') return false
    this.#become({ name: 'paused', service: this.#state.service, fault })
    this.#pair.paused(this)
    return true
  }

  #resume(): void {
    const before = this.#state
    assert(
      before.name === 'paused' || before.name === 'suspended',
      `a link that is ${before.name} cannot resume`,
    )
    const service =
      before.name === 'paused' ? before.service : { node: before.node, afterId: this.lastRequestId }
    this.#become({ name: 'ready', service })
    this.#pair.resumed(this)
    if (before.name === 'suspended') this.#beginService(service.node)
    else this.calls.sendQueued()
  }

  // Leaving service.

  /**
   * Ends everything on a paused link except its calls, whose answers still count, because the connection may only be slow. The unsent calls
   * wait for `handOver` if the standby is ready. A blocked link is better than none, so it goes on, and tries another standby later.
   */
  standbyEnded({ isReady, isClosed }: Pick<NodeLink, 'isReady' | 'isClosed'>): void {
    const before = this.#state
    assert(before.name === 'paused', `a link that is ${before.name} has no standby`)
    if (before.fault.isBlocked && isClosed) {
      this.backlog.clear()
      return this.#resume()
    }
    const retirement = this.#retirementFor(before.fault)
    this.#become({ name: 'suspended', node: before.service.node, retirement })
    this.#endOtherWork(retirement, true, !isReady)
    if (!isReady) this.calls.failUnsent(retirement)
  }

  /** Lets the new link to the node release this link's near cache leases, and take the calls that have no prospect here. */
  handOver(successor: NodeLink): void {
    const before = this.#state
    if ('retirement' in before) successor.near?.release(before.retirement.holders.splice(0))
    if (before.name === 'suspended') this.#become({ name: 'draining', retirement: before.retirement })
    handOverCalls(this, this.isSilent(this.#deps.runtime.clock.monotonicMs()), this.#deps.calls)
    this.closeIfDrained()
  }

  /** A mere close would let the backlog compete with the successor for the bandwidth. */
  closeIfDrained(): void {
    if (this.state !== 'draining' || this.calls.hasPending) return
    this.close(SILENT.code, SILENT.reason)
    this.#connection.abort?.(SILENT.reason)
  }

  close(code: ErrorCode, reason: string, isUnresponsive: boolean = this.state === 'overdue'): void {
    if (this.isClosed) return
    this.#stop('closing', { code, reason, isBlocked: false }, isUnresponsive)
    this.#connection.close()
  }

  #closed(reason: string): void {
    if (this.state === 'closed') return
    const fault = { code: 'CANNOT_CONNECT', reason, isBlocked: false } as const
    this.calls.closed(this.#stop('closed', fault, this.state === 'overdue'))
  }

  /** Stops the link for good. Returns the fault for which it left service, which may be an earlier one. */
  #stop(name: 'closing' | 'closed', fault: LinkFault, isUnresponsive: boolean): Retirement {
    const { isNeeded } = this
    const earlier = 'retirement' in this.#state ? this.#state.retirement : null
    const retirement = earlier ?? this.#retirementFor(fault)
    this.#become({ name, retirement })
    this.silence.stop()
    this.calls.stopFragments()
    if (earlier === null) this.#endOtherWork(retirement, isNeeded, isUnresponsive)
    return retirement
  }

  /** Ends the near cache leases, because their invalidations may no longer arrive. */
  #retirementFor(fault: LinkFault): Retirement {
    return { ...fault, holders: this.near?.close() ?? [] }
  }

  /** Ends all work but the calls, once the link has left service. */
  #endOtherWork({ code, reason, holders }: Retirement, isNeeded: boolean, isUnresponsive: boolean): void {
    this.near?.release(holders)
    const message = `${this.address}: ${reason}`
    // A node refuses a whole connection with `OVERLOADED` only when it is at its connection limit.
    const overload = code === 'OVERLOADED' ? { reason: 'connection_limit' as const } : {}
    this.#links.retired(this, isNeeded ? { code, ...overload, message } : null, isUnresponsive)
    this.#pair.handshakeEnded(this)
    this.locks.closed(code)
    this.watches.closed(code)
    this.adminRequests.closed(code, message)
    this.direct.closed()
  }
}
