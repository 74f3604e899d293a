// Routes an admin operation from any node to the leader of the group that it concerns.
//
// The leader checks each change after all earlier ones are applied, proposes a whole new plan, and answers with what will happen.
// Concurrent operators therefore cannot overwrite each other. A node retries at the next leader only if the operation certainly had no
// effect; otherwise it answers `UNKNOWN`.
import {
  describeOverload,
  type DirId,
  type GroupId,
  META_GROUP,
  type Operation,
  type OperationAnswer,
  type PeerFrame,
} from '@quorate/protocol'
import { asError } from '@quorate/runtime'
import { type PeerAnswer, RpcClient } from '../../base/rpc-client.ts'
import type { NodeContext } from '../../base/context.ts'
import type { Replicas } from '../hosting/replicas.ts'
import type { PeerTransport } from '../../replication/links/peer-transport.ts'
import { CancellableTimeouts } from '../../base/timeouts.ts'
import type { MapHolder } from './map-holder.ts'
import { answerMoveQuery, type MoveQuery } from './move-reports.ts'
import { type OperationExecutor, refusal } from './operation-executor.ts'
import type { OverloadCounts } from '../../base/overloads.ts'
import type { NodeStatus } from '../../status.ts'
import { parseObject } from '../../base/json.ts'

/** A request between nodes. `who` is for leader discovery: only the group's leader responds to it. */
type RouterRequest =
  | Operation
  /** Finds the group's leader, which answers `query` with a report. */
  | { readonly do: 'who'; readonly group: GroupId; readonly query?: unknown }
  /** Any node answers with the `level` of its status. A node of 0.12.0 does not answer. */
  | { readonly do: 'level' }

type RouterAnswer = OperationAnswer & { readonly report?: unknown }

type OperationFrame = Extract<PeerFrame, { type: 'operate' | 'operated' }>

export interface OperationRouterDeps extends Pick<NodeContext, 'self' | 'boot' | 'timers' | 'halt'> {
  readonly map: Pick<MapHolder, 'map' | 'group' | 'hostsOf'>
  readonly replicas: Pick<Replicas, 'get'>
  readonly pairs: Pick<PeerTransport, 'send'>
  readonly executor: Pick<OperationExecutor, 'execute'>
  readonly finalizer: { readonly status: NodeStatus['level'] }
  readonly overloads: OverloadCounts
}

/** The maximum number of operations in flight per node. Further operations are refused. */
const IN_FLIGHT_MAX = 64
/** The number of attempts to find a leader, `RETRY_MS` apart. Together they outlast two elections. */
const ATTEMPTS_MAX = 20
const RETRY_MS = 250
/** Eviction forecasts get fewer attempts, because the operation that needs them must finish within `VIEW_TIMEOUT_MS`. */
const FORECAST_ATTEMPTS_MAX = 3
/** The timeout for the leader's response. */
const ANSWER_TIMEOUT_MS = 5_000
/** View requests are retried after this shorter timeout, because repeating them is harmless. */
const VIEW_TIMEOUT_MS = 1_000
/** A view waits this long for the progress of moves, and is then answered without it. */
const MOVE_QUERY_TIMEOUT_MS = VIEW_TIMEOUT_MS / 2

export class OperationRouter {
  readonly #deps: OperationRouterDeps
  readonly #waits: CancellableTimeouts
  /** Responses are JSON strings. */
  readonly #rpc: RpcClient<string>
  #inFlight = 0

  constructor(deps: OperationRouterDeps) {
    this.#deps = deps
    this.#waits = new CancellableTimeouts(deps.timers)
    this.#rpc = new RpcClient(deps.pairs, this.#waits, deps.boot)
  }

  /** Like `operate`, but takes unvalidated JSON from outside the node. */
  operateJson(json: string): Promise<OperationAnswer> {
    return this.#operate(parseObject(json))
  }

  /** Executes an operation locally or on the responsible leader. Never rejects, because failures are returned as refusals. */
  operate(operation: Operation): Promise<OperationAnswer> {
    return this.#operate(operation)
  }

  /** Asks the group's leader about a move. It makes one attempt, because a group without a leader must not hold up the cluster view. */
  async queryMove(group: GroupId, query: MoveQuery): Promise<unknown> {
    if (this.#leads(group)) return this.#answerMoveQuery(group, query)
    const reply = await this.#askLeader(group, MOVE_QUERY_TIMEOUT_MS, query)
    return reply === null ? undefined : parseAnswer(reply.answer)?.report
  }

  /** Resolves with undefined if the node does not answer in time. */
  async queryLevel(node: DirId): Promise<Partial<NodeStatus['level']> | undefined> {
    const reply = await this.#rpc.request([node], VIEW_TIMEOUT_MS, frameOf({ do: 'level' }))
    return (reply && parseAnswer(reply.answer)?.report) ?? undefined
  }

  /** Stops waiting for the operations in flight. Called at shutdown. */
  close(): void {
    this.#waits.close()
  }

  received(from: DirId, { type, requestId, json }: OperationFrame): void {
    if (type === 'operated') return this.#rpc.handleResponse(from, requestId, json)
    const request = parseObject(json)
    if (!isRouterRequest(request)) return
    const { pairs, executor, finalizer, halt } = this.#deps
    const answer = (given: RouterAnswer): void =>
      pairs.send(from, { type: 'operated', requestId, json: JSON.stringify(given) })
    if (request.do === 'level') return answer({ ok: true, view: null, report: finalizer.status })
    if (request.do === 'who') {
      const { group, query } = request
      if (this.#leads(group)) answer({ ok: true, view: null, report: this.#answerMoveQuery(group, query) })
      return
    }
    if (!this.#leads(groupOf(request))) return answer(refusal('NO_LEADER', 'another node is the leader now'))
    executor.execute(request).then(answer, (error: unknown) => halt(asError(error)))
  }

  async #operate(operation: unknown): Promise<OperationAnswer> {
    if (!isRouterRequest(operation)) return refusal('BAD_REQUEST', 'unknown or malformed operation')
    if (this.#inFlight >= IN_FLIGHT_MAX) return this.#overloaded('too many operations are in progress')
    this.#inFlight += 1
    try {
      const answer = await this.#route(operation)
      // The leader returns `OVERLOADED` for only one reason, so it can be counted as `admin_limit`.
      return !answer.ok && answer.code === 'OVERLOADED' ? this.#overloaded(answer.message) : answer
    } catch (error) {
      this.#deps.halt(asError(error))
      return refusal('UNKNOWN', 'the node halted')
    } finally {
      this.#inFlight -= 1
    }
  }

  #overloaded(cause: string): OperationAnswer {
    this.#deps.overloads.add('admin_limit')
    return refusal('OVERLOADED', describeOverload('admin_limit', cause))
  }

  async #route(operation: RouterRequest): Promise<OperationAnswer> {
    if (operation.do === 'who' || operation.do === 'level')
      return refusal('BAD_REQUEST', 'unknown or malformed operation')
    const group = groupOf(operation)
    const { executor } = this.#deps
    if (!this.#mayExist(group)) return refusal('UNKNOWN_SHARD', `there is no shard ${group}`)
    const attempts = operation.do === 'forecast' ? FORECAST_ATTEMPTS_MAX : ATTEMPTS_MAX
    for (let attempt = 0; attempt < attempts && !this.#waits.isClosed; attempt += 1) {
      const leader = this.#leads(group) ? null : (await this.#askLeader(group, RETRY_MS))?.from
      if (leader === undefined) continue
      const answer =
        leader === null ? await executor.execute(operation) : await this.#forwardToLeader(leader, operation)
      // `NO_LEADER` means that the node had lost its leadership and did nothing, so a retry is safe.
      if (answer.ok || answer.code !== 'NO_LEADER') return answer
      await this.#waits.pause(RETRY_MS)
    }
    const what = group === META_GROUP ? 'the meta group' : `shard ${group}`
    return refusal('NO_LEADER', `${what} has no leader right now`)
  }

  /** Returns false if there is no such group. A node that does not know the map yet cannot rule a group out. */
  #mayExist(group: GroupId): boolean {
    const { map } = this.#deps
    return group === META_GROUP || map.map === null || map.group(group) !== null
  }

  /** Returns true if this node leads the group and is ready to serve reads. */
  #leads(group: GroupId): boolean {
    const replica = this.#deps.replicas.get(group)?.replica
    return replica?.isLeader === true && replica.raft.servesReads
  }

  /** Resolves with the reply of the node that leads the group, or with null if no leader responds in time. */
  #askLeader(group: GroupId, timeoutMs: number, query?: MoveQuery): Promise<PeerAnswer<string> | null> {
    const { self, map } = this.#deps
    // This list may be empty for a moment after startup.
    const others = map.hostsOf(group).filter((node) => node !== self)
    return this.#rpc.request(others, timeoutMs, frameOf({ do: 'who', group, query }))
  }

  #answerMoveQuery(group: GroupId, query: unknown): unknown {
    const hosted = this.#deps.replicas.get(group)
    return hosted && answerMoveQuery(hosted, query)
  }

  async #forwardToLeader(leader: DirId, operation: Operation): Promise<OperationAnswer> {
    const timeoutMs = operation.do === 'view' ? VIEW_TIMEOUT_MS : ANSWER_TIMEOUT_MS
    const reply = await this.#rpc.request([leader], timeoutMs, frameOf(operation))
    const answer = reply === null ? null : parseAnswer(reply.answer)
    if (answer !== null) return answer
    if (operation.do === 'view') return refusal('NO_LEADER', 'the leader did not answer')
    return refusal(
      'UNKNOWN',
      'the leader did not answer: check whether the operation took effect, or try again',
    )
  }
}

const frameOf =
  (request: RouterRequest) =>
  (requestId: number): PeerFrame => ({ type: 'operate', requestId, json: JSON.stringify(request) })

const groupOf = (operation: Operation): GroupId =>
  operation.do === 'transfer' || operation.do === 'forecast' ? operation.group : META_GROUP

/** Returns null for a malformed answer, because a peer's bug must not crash this node. */
function parseAnswer(json: string): RouterAnswer | null {
  const value = parseObject(json)
  return value !== null && 'ok' in value ? (value as OperationAnswer) : null
}

/** Checks only the outer shape. The leader validates the fields of a plan change. */
function isRouterRequest(value: unknown): value is RouterRequest {
  if (typeof value !== 'object' || value === null || !('do' in value)) return false
  const { do: what, change, basis, node, group, to, maxBytes } = value as Record<string, unknown>
  const isChange = typeof change === 'object' && change !== null && !Array.isArray(change)
  const isGroup = Number.isSafeInteger(group) && (group as number) >= 0
  return (
    (what === 'view' && (change === undefined || isChange)) ||
    (what === 'change' && isChange && (basis === undefined || typeof basis === 'string')) ||
    (what === 'remove' && typeof node === 'string') ||
    (what === 'transfer' && isGroup && (to === undefined || typeof to === 'string')) ||
    (what === 'forecast' && isGroup && Number.isSafeInteger(maxBytes) && (maxBytes as number) >= 0) ||
    (what === 'who' && isGroup) ||
    what === 'level'
  )
}
