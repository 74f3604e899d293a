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
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
  type Right,
  type ShardMap,
  type SlotEncoding,
} from '@quorate/protocol'
import { type Connection, messageOf } from '@quorate/runtime'
import { ClientActivity } from './client-activity.ts'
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
import { localOnlyMessage, OperatorRequests, type OperatorRequestsDeps } from './operator-requests.ts'
import { Outbox, type Outgoing } from './outbox.ts'
import { beginProgram, type ProgramConnection } from './program-requests.ts'
import type { Responder } from './responder.ts'
import { SessionOwnership } from './session-ownership.ts'
import { beginRead, cloneRead, isCount, type ClientRead } from './read-request.ts'
import { RequestBudget } from './request-budget.ts'
import { type Arrival, groupOf, RequestThrottle, type Ticket } from './request-throttle.ts'
import { SlotHints } from './slot-hints.ts'
import { WatchRequests, type WatchRequestsDeps } from './watch-requests.ts'
import { beginWrite } from './write-requests.ts'
import type { ClientReport, RequestKind } from '../../status.ts'
import type { RequestCounts } from '../../observability/request-counts.ts'
import type { OverloadCounts, PlainErrorCode, Rejection } from '../../base/overloads.ts'
import { Refusals } from './refusals.ts'

/**
 * Per-connection limit on unanswered requests, and on the size of their sections and keys (64 MiB). Further requests are refused as
 * OVERLOADED.
 */
const CONNECTION_REQUESTS = { requests: 65_536, bytes: 67_108_864 }

const FRAGMENT = clientFrameTypes.fragment

export interface ClientConnectionDeps
  extends LargeTransfersDeps, LockRequestsDeps, NearRequestsDeps, OperatorRequestsDeps {
  readonly service: Service
  readonly watches: WatchRequestsDeps['watches']
  readonly turn: Turn
  /** The request budget shared by all connections of this node. */
  readonly budget: RequestBudget
  readonly counts: RequestCounts
  readonly overloads: OverloadCounts
  /** Shared by all connections of this node. */
  readonly frames: MapFrames
  readonly access: Pick<AccessControl, 'callerOf'>
  readonly hot: Pick<HotKeySampler, 'counts'>
  readonly fairQueuing: Pick<FairQueuing, 'open' | 'meters'>
}

export class ClientConnection {
  readonly map: ClientMapState = new ClientMapState()
  readonly activity: ClientActivity
  readonly #connection: Connection
  readonly #deps: ClientConnectionDeps
  readonly #outbox: Outbox
  readonly #watches: WatchRequests
  readonly #operator: OperatorRequests
  readonly #budget: RequestBudget
  readonly #throttle: RequestThrottle
  readonly #refusals: Refusals
  /** Null if the client does not support slot hints. */
  #hints: SlotHints | null = null
  #slotForm: SlotEncoding = 'runs'
  /** The bits of the client's hello. */
  #features = 0
  readonly #sessions = new SessionOwnership()
  /** Null until the client requests a shard copy, which most clients never do. */
  #copies: CopyRequests | null = null
  /** Created when the client sends its first program. Only the Redis port sends programs. */
  #programs: ProgramConnection | null = null
  /** Null until the client sends a large program. */
  #large: LargeTransfers | null = null
  /** Null until the client sends a lock request. */
  #locks: LockRequests | null = null
  /** Null until the client uses a near cache. */
  #near: NearRequests | null = null
  /** Null until the client has completed the handshake. */
  #caller: Caller | null = null
  #lastReceivedAt: number

  constructor(connection: Connection, deps: ClientConnectionDeps) {
    this.#connection = connection
    this.#deps = deps
    this.#outbox = new Outbox(connection, this, deps.service)
    this.#refusals = new Refusals(deps.overloads)
    this.#watches = new WatchRequests(connection, this.#outbox, deps)
    this.#operator = new OperatorRequests(connection, this.#outbox, deps)
    this.#budget = new RequestBudget(CONNECTION_REQUESTS, deps.budget)
    this.#throttle = new RequestThrottle(deps.fairQueuing.open(connection.remote), deps.service, {
      begin: (arrival, ticket) => this.#begin(arrival, ticket),
      overloaded: (arrival, reason) => this.#shed(arrival, reason),
    })
    this.#lastReceivedAt = deps.service.now()
    this.activity = new ClientActivity(connection, this.#throttle.flow, deps)
  }

  /** Null until the client has completed the handshake. */
  get report(): ClientReport | null {
    return this.#caller === null ? null : this.activity.report(this.#budget.requests)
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
    this.activity.received(bytes.length)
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
        json: this.#deps.service.statusJson(caller.rights.has('admin')),
      })
    if (frame.type === 'admin') return this.#operator.admin(frame, caller)
    if (frame.type === 'operate') return this.#operator.operate(frame, caller)
    if (frame.type === 'locks') return this.#lock(frame.requests, caller)
    if (frame.type === 'claims') return this.#sessions.claim(frame.grants)
    if (frame.type === 'readCorrection') return this.#deps.counts.correct(frame)
    if (frame.type === 'nodeLink') return void (this.activity.link = frame.node)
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
   * would otherwise take a busy node or a slow uplink for a dead connection, and send its requests again on a new one.
   */
  sendKeepalive(before: number, isReceiving: boolean = false): void {
    const isAwaited = isReceiving ? this.#caller !== null : !this.#budget.idle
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
    this.activity.close()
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
  #denied({ name }: Caller, right: Right): void {
    this.#deps.audit.logRefusal({ code: 'right_refused', by: name, from: this.#connection.remote, right })
  }

  #lock(requests: readonly LockRequest[], caller: Caller): void {
    this.activity.count(requests.length)
    this.#locks ??= new LockRequests(this.#outbox, this.#budget, this.#refusals, this.#deps)
    if (!this.#locks.receive(requests, caller)) this.#denied(caller, 'write')
  }

  #copy({ requestId, request }: CopyFrame, caller: Caller): void {
    const { service, audit, overloads } = this.#deps
    const { remote, listensAt } = this.#connection
    this.#copies ??= new CopyRequests({
      service,
      overloads,
      readsLongKeys: (this.#features & FEATURE_LONG_KEYS) !== 0,
      denied: (who, right) => this.#denied(who, right),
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
    const reserve = (answers: readonly Answer[]): OverloadReason | null => {
      this.#hints?.answered(request.section.group, own, answers)
      return this.#outbox.reserve(answers)
    }
    const refused = (code: Rejection): void => {
      if (code === 'MOVED') this.#hints?.refused(request.section.group, own)
      end.refused(code)
    }
    const near = request.type === 'read' ? request.near : undefined
    const nearCaller = (near === undefined ? this.#near : this.#nearOf(caller))?.caller(
      near?.wantsTracking === true,
    )
    beginRead(shard, own, nearCaller ?? null, {
      waiter: end.waiter,
      reply: end.reply,
      refused,
      reserve,
      activity: this.activity,
      features: this.#features,
    })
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
    if (!this.#budget.take(bytes)) return this.#overloaded(request, this.#budget.reasonFor(bytes))
    const remainingMs = request.type === 'write' ? undefined : request.remainingMs
    const arrivedAt = this.#lastReceivedAt
    this.#throttle.arrive({ request, bytes, arrivedAt, remainingMs, connection: this.#outbox })
  }

  /** Refuses a request that fair queuing dropped before it began. */
  #shed({ request, bytes }: Arrival, reason: OverloadReason): void {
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
  #begin(arrival: Arrival, ticket: Ticket | null): void {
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
    if (request.type === 'write')
      beginWrite(request, caller, shard, end, {
        service: this.#deps.service,
        hot: this.#deps.hot,
        sessions: this.#sessions,
        hints: this.#hints,
        features: this.#features,
        nearClient: this.#near?.client ?? null,
      })
    else if (request.type === 'program') beginProgram(request, caller, shard, end, this.#programConnection())
    else this.#read(request, caller, shard, end)
  }

  #programConnection(): ProgramConnection {
    return (this.#programs ??= {
      service: this.#deps.service,
      hot: this.#deps.hot,
      sessions: this.#sessions,
      activity: this.activity,
      outbox: this.#outbox,
      hints: this.#hints,
      logDenial: (caller, right) => this.#denied(caller, right),
    })
  }

  #reply(request: ClientRequest, reply: ClientReply, kind: RequestKind = kindOf(request)): void {
    const framed =
      request.type === 'program' && request.section.isLarge === true
        ? this.#largeTransfers().answered(request, reply)
        : reply
    if (framed === 'slow_client') return this.#overloaded(request, framed)
    this.#deps.counts.replied(kind, framed ?? reply)
    this.activity.replied(framed ?? reply)
    if (framed !== null) this.#queue(framed)
    else this.#deps.turn.at('clients', this.#flush)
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

const VERSIONS = `this node supports protocol versions ${PROTOCOL_VERSION_MIN} to ${PROTOCOL_VERSION_MAX}`
