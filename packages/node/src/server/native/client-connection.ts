// One client's connection: a handshake, followed by requests to any group. Each request is answered exactly once (rule 19).
import assert from 'node:assert/strict'
import {
  negotiateProtocol,
  type Answer,
  type ClientFrame,
  type ClientReply,
  clientFrameTypes,
  clientRequestBytes,
  type ClientRequest,
  type CopyFrame,
  decodeClientFrame,
  FEATURE_OVERLOAD_REASONS,
  type LockRequest,
  FEATURE_PACKED_MAPS,
  FEATURE_LONG_KEYS,
  FEATURE_SLOT_MOVES,
  NODE_FEATURES,
  isIncompatibleHello,
  type OverloadReason,
  PROTOCOL_ENTRY_CLASSES,
  PROTOCOL_UPLOAD_KEEPALIVES,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
  type Right,
  type ShardMap,
  type SlotEncoding,
  COST_UNIT_US,
  requestCost,
  type ConnectionMeter,
  type AdminRequest,
  type OperateFrame,
  type OperationAnswer,
  retained,
  decodeBundle,
  slotOf,
  type NearGrant,
} from '@quorate/protocol'
import { type Connection, messageOf } from '@quorate/runtime'
import { CopyRequests } from './copy-requests.ts'
import { LargeTransfers, type LargeTransfersDeps } from './large-transfers.ts'
import { LockRequests, type LockRequestsDeps } from './lock-requests.ts'
import type { MapFrames } from './map-frames.ts'
import { ClientMapState } from './map-pushes.ts'
import { NearRequests, type NearRequestsDeps } from './near-requests.ts'
import type { AccessControl } from '../../access/access.ts'
import { type Caller, mayRead, mayReadPrefix, haveSameReadAccess } from '../../access/caller.ts'
import type { TokenUses } from '../../access/token-uses.ts'
import type { HotKeySampler } from '../../observability/hot/hot-key-sampler.ts'
import type { ServedShard, Service } from '../service.ts'
import type { FairQueuing } from '../../fairness/fair-queuing.ts'
import type { Turn } from '../../base/turn.ts'
import { ReplyOutbox, type Outgoing } from './outbox.ts'
import { SessionOwnership } from './session-ownership.ts'
import {
  cloneRead,
  isCount,
  type ClientRead,
  timeOf,
  omitUnchangedValue,
  withValueHeader,
} from './read-request.ts'
import { RequestBudget } from './request-budget.ts'
import { type ChargedRequest, groupOf, RequestThrottle, type Ticket } from './request-throttle.ts'
import { SlotHints } from './slot-hints.ts'
import { WatchRequests, type WatchRequestsDeps } from './watch-requests.ts'
import type { ClientReport, RequestKind } from '../../status.ts'
import type { RequestCounts } from '../../observability/request-counts.ts'
import type { OverloadCounts, PlainErrorCode, Rejection } from '../../base/overloads.ts'
import { Refusals } from './refusals.ts'
import { WorkStopwatch } from '../../base/stopwatch.ts'
import type { AuditLog } from '../../access/audit.ts'
import { isReadOnlyView, redactView } from '../../access/read-only-view.ts'
import { MembershipRefusedError } from '../../control/members/membership-request.ts'
import type { ReadWaiter } from '../../base/read-waiter.ts'
import type { Requester, ProgramRequest } from '../../base/requests.ts'
import { admitWrite, isTooFarAhead } from './admit-write.ts'
import { commandAnswersFor } from './fit-answers.ts'
import { pageFor, scanFor } from './older-scans.ts'
import { ProgramRights } from './program-rights.ts'

/**
 * Per-connection limit on unanswered requests, and on the size of their sections and keys (64 MiB). Further requests are refused as
 * `client_requests`.
 */
const CONNECTION_REQUESTS = { requests: 65_536, bytes: 67_108_864 }

const FRAGMENT = clientFrameTypes.fragment

type WriteRequest = Extract<ClientRequest, { type: 'write' }>

export interface ClientConnectionDeps extends LargeTransfersDeps, LockRequestsDeps, NearRequestsDeps {
  readonly service: Service
  readonly watches: WatchRequestsDeps['watches']
  readonly turn: Turn
  /** The request budget shared by all connections of this node. */
  readonly budget: RequestBudget
  readonly counts: RequestCounts
  readonly overloads: OverloadCounts
  /** Shared by all connections of this node. */
  readonly frames: MapFrames
  readonly access: Pick<AccessControl, 'callerOf' | 'requiresToken'>
  readonly hot: Pick<HotKeySampler, 'counts'>
  readonly fairQueuing: Pick<FairQueuing, 'open' | 'meters'>
  /** Executes a membership change. Resolves with the change's id, or rejects with the reason. Null if clients may not request changes. */
  readonly admin: ((request: AdminRequest) => Promise<number>) | null
  readonly audit: Pick<AuditLog, 'logRefusal' | 'operation'>
}

/** Callbacks that complete a request. Exactly one of them is called, once. */
interface Responder {
  readonly waiter: ReadWaiter
  /** Pass `wasBlocked` for a request that was meant to wait, to keep it out of the latency metrics. */
  readonly reply: (reply: ClientReply, wasBlocked?: boolean) => void
  readonly refused: (code: Rejection) => void
  readonly denied: () => void
}

export class ClientConnection {
  readonly map: ClientMapState = new ClientMapState()
  /** Counts this connection's work for operators (docs/internals/node.md, "Clients' work"). */
  readonly meter: ConnectionMeter
  readonly #connection: Connection
  readonly #deps: ClientConnectionDeps
  readonly #outbox: ReplyOutbox
  readonly #watches: WatchRequests
  readonly #budget: RequestBudget
  readonly #throttle: RequestThrottle
  readonly #refusals: Refusals
  /** Null if the client does not support slot hints. */
  #hints: SlotHints | null = null
  #slotForm: SlotEncoding = 'runs'
  /** The bits of the client's hello. */
  #features = 0
  /** The negotiated version; 0 until the client has completed the handshake. */
  #protocol = 0
  readonly #sessions = new SessionOwnership()
  /** Null until the client requests a shard copy, which most clients never do. */
  #copies: CopyRequests | null = null
  /** Null until the client sends a large program. */
  #large: LargeTransfers | null = null
  /** Null until the client sends a lock request. */
  #locks: LockRequests | null = null
  /** Null until the client uses a near cache. */
  #near: NearRequests | null = null
  /** Null until the client has completed the handshake. */
  #caller: Caller | null = null
  #lastReceivedAt: number
  readonly #connectedAt: number
  #done = 0
  #operations = 0

  constructor(connection: Connection, deps: ClientConnectionDeps) {
    this.#connection = connection
    this.#deps = deps
    this.#outbox = new ReplyOutbox(connection, this, deps.service)
    this.#refusals = new Refusals(deps.overloads)
    this.#watches = new WatchRequests(connection, this.#outbox, deps)
    this.#budget = new RequestBudget(CONNECTION_REQUESTS, deps.budget)
    this.#throttle = new RequestThrottle(
      deps.fairQueuing.open(connection.remote),
      deps.service,
      deps.turn.budget,
      {
        begin: (arrival, ticket) => this.#begin(arrival, ticket),
        overloaded: (arrival, reason) => this.#shed(arrival, reason),
      },
    )
    this.#connectedAt = this.#lastReceivedAt = deps.service.now()
    const { flow } = this.#throttle
    this.meter = deps.fairQueuing.meters.open(() => ({
      protocol: 'quorate',
      address: connection.remote,
      token: flow.token,
      name: null,
      link: flow.link,
    }))
  }

  /** Null until the client has completed the handshake. */
  get report(): ClientReport | null {
    if (this.#caller === null) return null
    const { token, heldMs, link } = this.#throttle.flow
    return {
      address: this.#connection.remote,
      token,
      connectedMsAgo: Math.round(this.#deps.service.now() - this.#connectedAt),
      underWay: this.#budget.requests,
      done: this.#done,
      heldMs: Math.round(heldMs),
      operations: this.#operations,
      workMsPerSecond: this.meter.workMsPerSecond,
      unreadBytes: this.#connection.bufferedBytes,
      name: null,
      link,
    }
  }

  /** Records the arrival of the client's last frame as a use of its token. */
  recordTokenUse(uses: TokenUses): void {
    uses.record(this.#caller?.name ?? null, this.#lastReceivedAt)
  }

  /** Monotonic time in ms of the last received frame, or null while a request is unanswered or a watch is open. */
  get idleSince(): number | null {
    return this.#budget.idle && this.#watches.isIdle ? this.#lastReceivedAt : null
  }

  receive(bytes: Uint8Array): void {
    if (this.#outbox.isClosed) return
    this.#lastReceivedAt = this.#deps.service.now()
    this.meter.charge(COST_UNIT_US * requestCost(0, bytes.length))
    if (bytes[0] === FRAGMENT && this.#caller !== null) return this.#fragment(bytes)
    let frame: ClientFrame
    try {
      frame = decodeClientFrame(bytes)
    } catch (error) {
      if (this.#caller === null && isIncompatibleHello(bytes))
        return this.#refuse('PROTOCOL_VERSION', VERSIONS)
      return this.#refuse('BAD_FRAME', messageOf(error))
    }
    if (frame.type === 'hello') return this.#hello(frame)
    const caller = this.#caller
    if (caller === null) return this.#refuse('BAD_FRAME', 'the first frame is not a hello')
    if (frame.type === 'status')
      return this.#outbox.send({
        type: 'status',
        requestId: frame.requestId,
        json: this.#deps.service.statusJson(caller.rights.has('admin'), this.meter),
      })
    if (frame.type === 'history')
      return this.#outbox.send({
        type: 'status',
        requestId: frame.requestId,
        json: this.#deps.service.historyJson(frame.first),
      })
    if (frame.type === 'admin') return this.#admin(frame, caller)
    if (frame.type === 'operate') return this.#operate(frame, caller)
    if (frame.type === 'locks') return this.#lock(frame.requests, caller)
    if (frame.type === 'claims') return this.#sessions.claim(frame.grants)
    if (frame.type === 'readCorrection') return this.#deps.counts.correct(frame)
    if (frame.type === 'nodeLink') return void (this.#throttle.flow.link = frame.node)
    if (frame.type === 'copy') return this.#copy(frame, caller)
    if (frame.type === 'watch' || frame.type === 'unwatch') return this.#watches.receive(frame, caller)
    if (frame.type !== 'requests')
      return this.#nearOf(caller).receive(frame)
        ? undefined
        : this.#refuse('BAD_FRAME', 'the client acknowledged an invalidation that was never sent')
    if (frame.nearReads !== undefined) this.#deps.nearClients.counts.reads += frame.nearReads
    this.map.reported(frame.mapEpoch, this.#deps.service.map(), this.#lastReceivedAt)
    for (const request of frame.requests) this.#request(request, clientRequestBytes(request))
  }

  /**
   * Sends a keepalive if nothing was sent since `before`, and the client waits for an answer or its frame is still arriving. The client
   * would otherwise take a busy node or a slow uplink for a dead connection, and send its requests again on a new one. A client of protocol 1
   * may resend on the same connection, and only its closing of a silent connection ends that backlog.
   */
  sendKeepalive(before: number, isReceiving: boolean = false): void {
    const isAwaited = isReceiving ? this.#protocol >= PROTOCOL_UPLOAD_KEEPALIVES : !this.#budget.idle
    if (isAwaited && this.#outbox.lastSentAt <= before) this.#outbox.sendReplies([])
  }

  pushMap(map: ShardMap): void {
    this.map.pushed(map, this.#deps.service.now())
    this.#outbox.sendBytes(this.#deps.frames.push(map, this.#slotForm))
  }

  /** Called when tokens change. Closes the connection if its token is no longer valid. */
  checkAccess(): void {
    if (this.#caller === null || this.#outbox.isClosed) return
    const before = this.#caller
    this.#caller = this.#admit()
    if (this.#caller === null) return
    if (!haveSameReadAccess(before, this.#caller)) this.#near?.client.endHolders()
    this.#throttle.flow.useToken(this.#caller.name)
    this.#locks?.checkAccess(this.#caller)
    this.#sessions.authenticated(this.#caller)
    this.#watches.checkAccess(this.#caller)
    this.#deps.turn.at('clients', this.#flush)
  }

  /** Called when the client has disconnected. Later answers are dropped. */
  ended(): void {
    this.#outbox.close()
    this.#throttle.close()
    this.meter.close()
    this.#large?.close()
    this.#locks?.closed()
    this.#copies?.close()
    this.#watches.close()
    this.#near?.client.closed()
  }

  close(): void {
    this.ended()
    this.#connection.close()
  }

  #hello(hello: Extract<ClientFrame, { type: 'hello' }>): void {
    const { clusterId, name, boot } = this.#deps.service.identity()
    const map = this.#deps.service.map()
    const protocol = negotiateProtocol(hello.protocolMin, hello.protocolMax)
    if (protocol === null) return this.#refuse('PROTOCOL_VERSION', VERSIONS)
    // Check the cluster id before the token, because a rebuilt cluster would not know the token. The client is not authenticated yet, so
    // the message must not reveal the id.
    if (hello.clusterId !== null && clusterId !== null && hello.clusterId !== clusterId)
      return this.#refuse('WRONG_CLUSTER', 'this node belongs to another cluster')
    const caller = this.#admit()
    if (caller === null) return
    if (clusterId === null || map === null || map.epoch === 0)
      return this.#refuse('NO_LEADER', 'this node has not joined a cluster yet')
    this.#caller = caller
    this.#throttle.flow.useToken(caller.name)
    this.map.welcomed(map)
    if ((hello.features & FEATURE_PACKED_MAPS) !== 0) this.#slotForm = 'packed'
    if ((hello.features & FEATURE_SLOT_MOVES) !== 0) this.#hints = new SlotHints(this.#deps.service)
    this.#features = hello.features
    this.#protocol = protocol
    this.#refusals.readsReasons = (hello.features & FEATURE_OVERLOAD_REASONS) !== 0
    this.#watches.readsLongKeys = (hello.features & FEATURE_LONG_KEYS) !== 0
    const features = NODE_FEATURES
    const welcome = { type: 'welcome', protocol, clusterId, node: name, boot, features, map } as const
    this.#outbox.sendBytes(this.#deps.frames.welcome(welcome, this.#slotForm))
  }

  /** Authenticates the client. If access is denied, closes the connection and returns null. */
  #admit(): Caller | null {
    const { access, audit } = this.#deps
    const found = access.callerOf(this.#connection)
    if ('code' in found) {
      audit.logRefusal({
        code: 'access_refused',
        by: this.#caller?.name ?? null,
        from: this.#connection.remote,
        reason: found.message,
      })
      this.#refuse(found.code, found.message)
      return null
    }
    return found
  }

  /** Logs that the caller attempted something its token does not allow. Keys are not logged. */
  readonly #denied = ({ name }: Caller, right: Right): void => {
    this.#deps.audit.logRefusal({ code: 'right_refused', by: name, from: this.#connection.remote, right })
  }

  #admin({ requestId, request }: Extract<ClientFrame, { type: 'admin' }>, { name, rights }: Caller): void {
    const answer = (change: number | null, reason: string): void =>
      this.#outbox.send({ type: 'admin', requestId, change, reason })
    const { admin } = this.#deps
    // Callers without a token are allowed, because tests send these requests without a token, even from other machines.
    if (admin === null || (name !== null && !rights.has('admin'))) return answer(null, 'NOT_ALLOWED')
    admin(request).then(
      (change) => answer(change, ''),
      (error: unknown) => answer(null, error instanceof MembershipRefusedError ? error.code : 'FAILED'),
    )
  }

  #operate({ requestId, json }: OperateFrame, caller: Caller): void {
    const answer = (text: string): void => this.#outbox.send({ type: 'operated', requestId, json: text })
    const { audit, service } = this.#deps
    const { remote, listensAt } = this.#connection
    if (caller.rights.has('admin')) {
      audit.operation(json, caller.name, remote)
      void service.operate(json).then(answer)
      return
    }
    const message =
      caller.name === null ? localOnlyMessage(listensAt) : 'the token does not have the admin right'
    // A caller without a token may view the cluster. A caller with a token needs the `admin` right for that, because an operator has chosen
    // the token's rights.
    if (caller.name === null && isReadOnlyView(json)) {
      void service.operate(json).then((text) => answer(redactView(text, message)))
      return
    }
    audit.logRefusal({ code: 'right_refused', by: caller.name, from: remote, right: 'admin' })
    answer(JSON.stringify({ ok: false, code: 'NOT_ALLOWED', message } satisfies OperationAnswer))
  }

  #lock(requests: readonly LockRequest[], caller: Caller): void {
    // An empty list is a ping.
    if (requests.length > 0) this.meter.recordCall()
    this.#count(requests.length)
    this.#locks ??= new LockRequests(this.#outbox, this.#budget, this.#refusals, this.#deps)
    if (!this.#locks.receive(requests, caller)) this.#denied(caller, 'write')
  }

  #copy({ requestId, request }: CopyFrame, caller: Caller): void {
    this.meter.recordCall()
    const { service, audit, overloads } = this.#deps
    const { remote, listensAt } = this.#connection
    this.#copies ??= new CopyRequests({
      service,
      overloads,
      readsClasses: this.#protocol >= PROTOCOL_ENTRY_CLASSES,
      readsLongKeys: (this.#features & FEATURE_LONG_KEYS) !== 0,
      denied: this.#denied,
      audit: (who, { type, group }) =>
        audit.operation(JSON.stringify({ do: type === 'begin' ? 'copy' : type, group }), who.name, remote),
      sendMap: () => {
        const map = service.map()
        if (map !== null && map.epoch > this.map.epoch) this.pushMap(map)
      },
      localOnlyMessage: () => localOnlyMessage(listensAt),
    })
    void this.#copies
      .answer(request, caller)
      .then((answer) => this.#outbox.send({ type: 'copied', requestId, answer }))
  }

  #nearOf({ name }: Caller): NearRequests {
    const wire = this.#connection
    this.#near ??= new NearRequests(
      { address: wire.remote, token: name, wire, notify: this.#queue },
      this.#deps,
    )
    return this.#near
  }

  #fragment(bytes: Uint8Array): void {
    const fault = this.#largeTransfers().receive(bytes)
    if (fault !== null) this.#refuse('BAD_FRAME', fault)
  }

  #largeTransfers(): LargeTransfers {
    return (this.#large ??= new LargeTransfers(
      {
        client: this,
        wire: this.#connection,
        outbox: this.#outbox,
        budget: this.#budget,
        arrived: (request, bytes) => this.#request(request, bytes),
        reply: (request, reply) => this.#reply(request, reply),
        refuse: (request, code) => {
          if (code === 'WRONG_SHARD') this.#hints?.refused(request.section.group, request)
          this.#reply(
            request,
            this.#refusal(request, code, this.#deps.service.leaderHint(request.section.group)),
          )
        },
      },
      this.#deps,
    ))
  }

  #request(request: ClientRequest, bytes: number): void {
    if (isCall(request, this.#throttle.flow.link !== null)) this.meter.recordCall()
    if (!this.#budget.take(bytes)) return this.#overloaded(request, this.#budget.reasonFor(bytes))
    const remainingMs = request.type === 'write' ? undefined : request.remainingMs
    const arrivedAt = this.#lastReceivedAt
    this.#throttle.arrive({ request, bytes, arrivedAt, remainingMs, connection: this.#outbox })
  }

  /** Refuses a request that fair queuing dropped before it began. */
  #shed({ request, bytes }: ChargedRequest, reason: OverloadReason): void {
    this.#budget.release(bytes)
    // A disconnected client's requests are also dropped this way, but must not be reported as overload.
    if (this.#outbox.isClosed) this.#large?.release(request)
    else this.#overloaded(request, reason)
  }

  #overloaded(request: ClientRequest, reason: OverloadReason): void {
    this.#reply(request, this.#refusal(request, reason, null))
  }

  #refusal({ requestId }: ClientRequest, code: Rejection, leader: string | null): ClientReply {
    return { type: 'refused', requestId, ...this.#refusals.report(code), leader }
  }

  /** Dispatches a request to its shard, using the token's current rights, which may have changed while the request was queued. */
  #begin(arrival: ChargedRequest, ticket: Ticket | null): void {
    const { request, bytes, arrivedAt } = arrival
    const caller = this.#caller
    assert(caller !== null, 'a request started on a refused connection')
    const { type } = request
    const group = groupOf(request)
    const kind = kindOf(request)
    const reply = (given: ClientReply, wasBlocked = false): void => {
      this.#budget.release(bytes)
      if (ticket !== null) this.#throttle.replied(ticket, type, given)
      if (given.type !== 'refused' && !wasBlocked)
        this.#deps.counts.recordDuration(
          type === 'program' ? kind : type,
          this.#deps.service.now() - arrivedAt,
        )
      this.#reply(request, given, kind)
      if (type === 'read' && this.#throttle.shouldSendEarly && this.#outbox.isDrained) this.#sendReplies()
    }
    // The dropped reads of a client that has disconnected are no sign of overload.
    const refused = (code: Rejection): void =>
      reply(
        this.#refusal(request, this.#outbox.isClosed ? 'CLOSED' : code, this.#deps.service.leaderHint(group)),
      )
    const shard = this.#deps.service.shard(group)
    if (shard === null) {
      if (this.#deps.service.isMapped(group)) return refused('NOT_LEADER')
      this.#hints?.refused(group, request)
      return refused('WRONG_SHARD')
    }
    const denied = (): void => {
      this.#denied(caller, kind)
      refused('NOT_ALLOWED')
    }
    const end: Responder = { reply, refused, denied, waiter: arrival }
    if (request.type === 'write') this.#write(request, caller, shard, end)
    else if (request.type === 'program') this.#program(request, caller, shard, end)
    else this.#read(request, caller, shard, end)
  }

  #read(request: ClientRead, caller: Caller, shard: ServedShard, end: Responder): void {
    const isAllowed =
      request.type === 'read'
        ? mayRead(caller, request.section.keys)
        : mayReadPrefix(caller, request.section.prefix)
    // A Redis port counts keys for INFO, which most libraries send by themselves. Its refusal is no sign of misuse, so it is not logged.
    if (!isAllowed) return isCount(request) ? end.refused('NOT_ALLOWED') : end.denied()
    const { counts } = this.#deps.hot
    if (counts !== null && request.type === 'read' && shard.isLeader) counts.read(request.section.keys)
    const own = cloneRead(request)
    const { requestId } = own
    const { group } = own.section
    const { waiter } = end
    const refused = (code: Rejection): void => {
      if (code === 'MOVED') this.#hints?.refused(group, own)
      end.refused(code)
    }
    const near = own.type === 'read' ? own.near : undefined
    const nearRequests = near === undefined ? this.#near : this.#nearOf(caller)
    const nearCaller = nearRequests?.caller(near?.wantsTracking === true) ?? null
    const versions = near?.versions
    const answers = (whole: readonly Answer[], age?: number | null, grant?: NearGrant): void => {
      const given =
        versions === undefined ? whole : whole.map((answer, at) => omitUnchangedValue(answer, versions[at]))
      this.#hints?.answered(group, own, given)
      const overload = this.#outbox.reserve(given)
      if (overload !== null) return refused(overload)
      if (grant !== undefined)
        end.reply({ type: 'answers', requestId, leaderTime: timeOf(shard), answers: given, grant })
      else if (age === undefined)
        end.reply({ type: 'answers', requestId, leaderTime: timeOf(shard), answers: given })
      else end.reply({ type: 'answers', requestId, leaderTime: shard.clock, answers: given, age })
    }
    if (own.type === 'scan') {
      const scan = { ...scanFor(this.#features, own.section), stopwatch: this.#newStopwatch() }
      const page: typeof answers = (whole, age, grant) =>
        answers(
          whole.map((one) => this.#withWork(pageFor(this.#features, one), [scan])),
          age,
          grant,
        )
      return shard.read({ keys: [], scan, answers: page, refused, waiter }, nearCaller)
    }
    const { section, how } = own
    const { keys } = section
    const found: typeof answers =
      own.isHeaderRead === true
        ? (whole, age, grant) => answers(whole.map(withValueHeader), age, grant)
        : answers
    if (how === undefined) shard.read({ keys, answers: found, refused, waiter }, nearCaller)
    else shard.relaxedRead({ keys, answers: found, refused, waiter }, how, nearCaller)
  }

  #write(
    request: WriteRequest,
    caller: Caller,
    shard: ServedShard,
    { reply, refused, denied }: Responder,
  ): void {
    const { service, hot } = this.#deps
    const { requestId, group } = request
    const section = retained(request.section)
    const own: WriteRequest = { type: 'write', requestId, group, section }
    const { leaderTime } = shard
    const admission = admitWrite(section, { group, caller, leaderTime })
    if (admission.type === 'refused') return refused(admission.code)
    if (admission.type === 'denied') return denied()
    if (admission.type === 'late')
      return reply({
        type: 'refused',
        requestId,
        code: 'LATE',
        leader: null,
        leaderTime: admission.leaderTime,
      })
    const { header } = admission
    // Only the leader checks session ownership. Any other node redirects the client to the leader, which checks it then.
    if (leaderTime !== null && header.session !== null && !this.#sessions.mayUse(header.session, caller))
      return refused('SESSION_EXPIRED')
    if (leaderTime !== null) hot.counts?.changed(section)
    const requester: Requester = {
      answers: (whole) => {
        this.#hints?.answered(group, own, whole)
        const [first] = whole
        if (first?.type === 'applied' && first.result.type === 'sessionOpened')
          this.#sessions.opened(first.result.session, caller)
        const answers = commandAnswersFor(this.#protocol, this.#features, whole)
        reply({ type: 'answers', requestId, leaderTime: timeOf(shard), answers })
      },
      refused: (code) => {
        if (code === 'MOVED') this.#hints?.refused(group, own)
        refused(code)
      },
      open: (code) => reply({ type: 'open', requestId, code, leader: service.leaderHint(group) }),
    }
    shard.write(section, header, requester, this.#near?.client ?? null)
  }

  #program(
    given: Extract<ClientRequest, { type: 'program' }>,
    caller: Caller,
    shard: ServedShard,
    end: Responder,
  ): void {
    const { service, hot } = this.#deps
    const { requestId } = given
    const { group, attempt, key, body, isLarge = false } = given.section
    const { leaderTime } = shard
    if (!caller.rights.has(attempt === null ? 'read' : 'write')) return end.denied()
    if (leaderTime === null) return end.refused('NOT_LEADER')
    const bundle = isLarge ? null : decodeBundle(body)
    hot.counts?.read(bundle?.map((one) => one.key) ?? [key])
    const waiter = attempt === null ? end.waiter : undefined
    const program: ProgramRequest = {
      waiter,
      connection: end.waiter.connection,
      key,
      slot: slotOf(key),
      body,
      caller: new ProgramRights(caller, service, this.#denied),
      stopwatch: this.#newStopwatch(),
      bundle: bundle?.map((one) => ({
        slot: slotOf(one.key),
        body: one.body,
        caller: new ProgramRights(caller, service, this.#denied),
        stopwatch: this.#newStopwatch(),
        followsPrevious: one.followsPrevious,
        isSkipped: one.isSkipped,
      })),
      reportsVersions: given.section.reportsVersions === true && bundle === null,
      entryClass: given.section.entryClass,
      usedKeys: [],
      blockedUntil: null,
    }
    const refused = (code: Rejection): void => {
      if (code === 'MOVED') this.#hints?.refused(group, given)
      end.refused(code)
    }
    const answers = (untimed: readonly Answer[]): void => {
      const all = untimed.map((one) => this.#withWork(one, program.bundle ?? [program]))
      const overload = attempt === null && !isLarge ? this.#outbox.reserve(all) : null
      if (overload !== null) return refused(overload)
      this.#hints?.answered(group, given, all)
      end.reply(
        { type: 'answers', requestId, leaderTime: timeOf(shard), answers: all },
        program.blockedUntil !== null,
      )
    }
    if (attempt === null && !isLarge)
      return shard.read({ keys: [key], program, answers, refused, waiter }, null)
    const requester: Requester = {
      answers,
      refused,
      open: (code) => end.reply({ type: 'open', requestId, code, leader: service.leaderHint(group) }),
    }
    if (attempt === null) return shard.runLargeProgram(program, null, requester)
    if (isTooFarAhead(attempt.notAfter, leaderTime))
      return end.reply({ type: 'refused', requestId, code: 'LATE', leader: null, leaderTime })
    if (!this.#sessions.mayUse(attempt.session, caller)) return refused('SESSION_EXPIRED')
    if (isLarge) shard.runLargeProgram(program, attempt, requester)
    else shard.runProgram(program, attempt, requester)
  }

  #reply(request: ClientRequest, reply: ClientReply, kind: RequestKind = kindOf(request)): void {
    const framed =
      request.type === 'program' && request.section.isLarge === true
        ? this.#largeTransfers().answered(request, reply)
        : reply
    if (framed === 'slow_client') return this.#overloaded(request, framed)
    const sent = framed ?? reply
    this.#deps.counts.replied(kind, sent)
    this.#done += 1
    this.#count(sent.type === 'answers' ? sent.answers.length : 0)
    if (framed !== null) this.#queue(framed)
    else this.#deps.turn.at('clients', this.#flush)
  }

  #count(operations: number): void {
    this.#operations += operations
    this.meter.charge(COST_UNIT_US * requestCost(operations, 0))
  }

  #newStopwatch(): WorkStopwatch {
    return new WorkStopwatch(this.#deps.service, this.meter)
  }

  /** Adds the measured work to the answer of a program or a key scan. Only a node's link can decode it. */
  #withWork(answer: Answer, timed: readonly { readonly stopwatch?: WorkStopwatch | undefined }[]): Answer {
    if (this.#throttle.flow.link === null || answer.type !== 'applied') return answer
    const { position, result } = answer
    if (result.type !== 'program' && result.type !== 'keys') return answer
    const workUs = timed.map(({ stopwatch }) => Math.round(stopwatch?.us ?? 0))
    return { type: 'applied', position, result: { ...result, workUs } }
  }

  readonly #queue = (reply: Outgoing): void => {
    this.#outbox.queue(reply)
    this.#deps.turn.at('clients', this.#flush)
  }

  readonly #flush = (): void => {
    this.#sendReplies()
    this.#throttle.endReplied()
  }

  /** Sends the queued replies, preceded by the slot hints and session grants that the client needs to process them. */
  #sendReplies(): void {
    const hints = this.#hints?.take() ?? []
    if (hints.length > 0) this.#outbox.send({ type: 'hints', hints })
    for (const grants of this.#sessions.takeGrants()) this.#outbox.send({ type: 'grants', grants })
    this.#outbox.flush()
    this.#throttle.repliesSent()
  }

  #refuse(code: PlainErrorCode, message: string): void {
    this.#outbox.send({ type: 'unwelcome', code, message })
    this.close()
  }
}

const kindOf = (request: ClientRequest): RequestKind =>
  request.type === 'write' || (request.type === 'program' && request.section.attempt !== null)
    ? 'write'
    : 'read'

/**
 * A count of keys is no call, because monitors ask for it with every INFO. Nor is a read-only program of a Redis port, which repeats one
 * each second for a blocked client. The port records the commands themselves.
 */
const isCall = (request: ClientRequest, isOfLink: boolean): boolean =>
  request.type === 'program'
    ? !isOfLink || request.section.attempt !== null
    : request.type === 'write' || !isCount(request)

/** Suggests 127.0.0.1 only if the port listens on all addresses, because a port bound to a specific address is not reachable there. */
const localOnlyMessage = (listensAt: string | undefined): string =>
  `this node accepts cluster changes only from its own machine: ${listensAt === undefined ? 'connect to 127.0.0.1 on that machine' : 'connect from that machine'}, or start the node with --allow-admin`

const VERSIONS = `this node supports protocol versions ${PROTOCOL_VERSION_MIN} to ${PROTOCOL_VERSION_MAX}`
