// Carries calls over one link: queues them, sends one frame per event loop turn, and matches replies to requests.
import {
  type ClientReply,
  decodeServerFrame,
  type ErrorCode,
  type GroupId,
  QuorateError,
  type ServerFrame,
  serverFrameTypes,
} from '@quorate/protocol'
import type { Connection } from '@quorate/runtime'
import type { Call, Destination, Request } from '../calls/call.ts'
import { isStaleRead } from '../calls/operation-body.ts'
import { ProgramCall } from '../calls/program-call.ts'
import type { NearLink } from '../near/near-link.ts'
import type { LogTime } from '../time/not-after.ts'
import { type FlushOwner, FlushScheduler } from './flush-scheduler.ts'
import { FragmentLink } from './fragment-link.ts'
import type { NodeLinkDeps } from './link-events.ts'
import type { LinkFault, LinkState, ServicePeriod } from './link-state.ts'
import { frameOf, packFrames } from './pack.ts'
import { RequestBatcher } from './request-batcher.ts'
import { mayBlock } from './request-kinds.ts'
import type { SilenceDetector } from './silence-detector.ts'
import { validateReply } from './validate-reply.ts'

/** The part of `NodeLink` that its calls need. */
export interface CallChannelOwner extends Destination {
  readonly state: LinkState['name']
  /** Null unless the link is ready or paused. */
  readonly service: ServicePeriod | null
  readonly silence: SilenceDetector
  readonly near: NearLink | null
  lastRequestId: number
  closeIfDrained(): void
  close(code: ErrorCode, reason: string): void
}

type EndedRequests = readonly (readonly [Request, readonly Call[]])[]

const FRAGMENT = serverFrameTypes.fragment

export class CallChannel implements FlushOwner {
  readonly #deps: NodeLinkDeps
  readonly #link: CallChannelOwner
  readonly #connection: Connection
  readonly #batcher: RequestBatcher
  readonly #scheduler: FlushScheduler
  /** Requests that were sent and not answered, by id. */
  readonly #pending = new Map<number, Request>()
  /** Null until a large program needs fragments. */
  #fragments: FragmentLink | null = null

  constructor(deps: NodeLinkDeps, link: CallChannelOwner, connection: Connection) {
    this.#deps = deps
    this.#link = link
    this.#connection = connection
    this.#batcher = new RequestBatcher(link)
    this.#scheduler = new FlushScheduler(deps.runtime, deps.deadlines, this)
  }

  get hasPending(): boolean {
    return this.#pending.size > 0
  }

  /** The requests that are unanswered or unsent, oldest first. */
  get requests(): Request[] {
    return [...this.#pending.values(), ...this.#batcher.requests]
  }

  get isReceivingLargeReply(): boolean {
    return this.#fragments?.isReceiving === true
  }

  // Sending.

  /**
   * Queues the call, to be sent at the end of the event loop turn or after the handshake. Returns the request that will carry it. See
   * `Request` for `settles`. `now` is the monotonic time in ms.
   */
  enqueue(call: Call, group: GroupId, settles: boolean, now: number): Request {
    const request = call.resumeAttempt(this.#link, group, now) ?? this.#batcher.add(call, group, settles)
    this.#armFlush(now)
    return request
  }

  /** Sends the calls that have waited for the link to become ready. */
  sendQueued(): void {
    this.dropAborted()
    this.#armFlush(this.#deps.runtime.clock.monotonicMs())
  }

  dropAborted(): void {
    this.#deps.deadlines.failAborted(this.#batcher.requests)
  }

  #armFlush(now: number): void {
    if (this.#link.state === 'ready' && !this.#batcher.isEmpty) this.#scheduler.arm(now)
  }

  /** Sends the queued calls before the end of the turn, unless they have to wait as `FlushScheduler` describes. */
  flushEarly(): void {
    if (!this.#scheduler.isArmed || this.#link.state !== 'ready') return
    const now = this.#deps.runtime.clock.monotonicMs()
    if (!this.#scheduler.isUnread(now) && this.#connection.isEnding !== true) this.#flush(now)
  }

  flushDue(now: number): void {
    if (this.#link.state !== 'ready') return
    if (this.#connection.isEnding !== true) return this.#flush(now)
    this.#link.close('CANNOT_CONNECT', 'the node has closed the connection')
  }

  #flush(now: number): void {
    const link = this.#link
    const { runtime, topology } = this.#deps
    const mapEpoch = topology.epoch
    const protocol = link.service?.node.protocol ?? 0
    const requests = this.#batcher.take()
    let packed = requests
    for (const request of requests) {
      link.lastRequestId += 1
      if (request.near !== null) request.sentAtWall = runtime.clock.wallMs()
      request.markSent(link.lastRequestId, now, mapEpoch)
      const call = request.calls[0]
      link.silence.sent(now, mayBlock(request))
      this.#pending.set(request.id, request)
      if (!(call instanceof ProgramCall) || !call.needsFragments) continue
      this.#fragmentLink().send(request, frameOf([request], mapEpoch, topology, protocol), call.program.body)
      packed = packed.filter((other) => other !== request)
    }
    for (const frame of packFrames(packed))
      this.#connection.send(frameOf(frame, mapEpoch, topology, protocol, link.near?.takeUnreportedReads()))
  }

  #fragmentLink(): FragmentLink {
    return (this.#fragments ??= new FragmentLink(this.#connection, this.#deps.runtime.timers))
  }

  // Receiving.

  /** Records that the process has read from the connection at the monotonic time `now`. */
  noteRead(now: number): void {
    this.#scheduler.readAt = now
  }

  /** Returns null for a fragment that completes no reply. Throws if the connection has to be closed. */
  decode(bytes: Uint8Array): ServerFrame | null {
    return bytes[0] === FRAGMENT ? this.#fragmentLink().receive(bytes) : decodeServerFrame(bytes)
  }

  /**
   * Reports a reply to its calls. Returns false if no request awaits the reply: a late reply or a duplicate must not be mistaken for
   * another call's answer (E5).
   */
  receive(reply: ClientReply): boolean {
    const request = this.#pending.get(reply.requestId)
    if (request === undefined) return false
    if (reply.type === 'answers') this.#answered(request, reply)
    else this.#failed(request, reply)
    return true
  }

  #failed(request: Request, reply: Exclude<ClientReply, { type: 'answers' }>): void {
    const { calls: events } = this.#deps
    const leaderTime = reply.type === 'refused' ? reply.leaderTime : undefined
    const { sentAt } = request
    const time =
      leaderTime === undefined ? null : { leaderTime, sentAt, receivedAt: this.#link.lastContactAt }
    for (const call of this.end(request)) {
      if (!call.awaits(request)) continue
      if (reply.type === 'refused') events.refused(call, request, reply, reply.leader, time)
      else events.indeterminate(call, request, reply.code, reply.leader)
    }
  }

  #answered(request: Request, reply: Extract<ClientReply, { type: 'answers' }>): void {
    const { calls: events } = this.#deps
    const { address, lastContactAt: receivedAt, near } = this.#link
    const { sentAt } = request
    const stale = isStaleRead(request.how)
    const fault = validateReply(reply, request, stale)
    if (fault !== null) throw new QuorateError('BAD_FRAME', 'unknown', fault)
    const calls = this.end(request)
    const time: LogTime = { leaderTime: reply.leaderTime, sentAt, receivedAt }
    if (stale) events.staleReadReplied(address, receivedAt - sentAt)
    else events.leaderReplied(request, time)
    const nearLease = near !== null && this.#isOfThisService(request) ? near.granted(reply, request) : null
    let index = -1
    for (const call of calls) {
      index += call.commands
      const given = reply.answers[index]
      if (given === undefined || !call.awaits(request)) continue
      if (call.commands > 1) call.precedingAnswered(reply.answers.slice(index + 1 - call.commands, index))
      const granted = reply.grant?.keys[index] === true ? nearLease : null
      const answer =
        call.near === null ? given : (near?.answered(call.near, given, reply, request, granted) ?? given)
      events.answered(call, request, answer, time, reply.age)
    }
  }

  #isOfThisService({ id }: Request): boolean {
    const { service } = this.#link
    return service !== null && id > service.afterId
  }

  // Ending requests.

  /** Ends a request, and returns its calls. */
  end(request: Request): readonly Call[] {
    this.#pending.delete(request.id)
    this.#deps.deadlines.cancel(request)
    this.#link.closeIfDrained()
    return request.end()
  }

  /** Ends the queued requests, whose calls then try other nodes. */
  failUnsent(fault: LinkFault): void {
    this.#reportUnsent(fault, this.#endAll(this.#batcher.take()))
  }

  stopFragments(): void {
    this.#fragments?.close()
  }

  /** Ends all requests, because the connection has closed. The calls that were sent may still take effect. */
  closed(fault: LinkFault): void {
    const sent = this.#endAll([...this.#pending.values()])
    const queued = this.#endAll(this.#batcher.take())
    for (const [request, calls] of sent)
      for (const call of calls)
        if (call.awaits(request)) this.#deps.calls.indeterminate(call, request, fault.code, null)
    this.#reportUnsent(fault, queued)
  }

  /** Ends all these requests before any is reported, because a notified call may start its next attempt synchronously. */
  #endAll(requests: readonly Request[]): EndedRequests {
    return requests.map((request) => [request, this.end(request)])
  }

  #reportUnsent({ code, reason }: LinkFault, queued: EndedRequests): void {
    for (const [request, calls] of queued)
      for (const call of calls) if (call.awaits(request)) this.#deps.calls.unsent(call, request, code, reason)
  }
}
