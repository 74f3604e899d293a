// Executes admin operations on the leader of the group that they concern: the meta group, or the shard named in a leadership transfer or
// forecast.
import { planFingerprint, changePlan, type MetaState, type PlanResult } from '@quorate/cluster'
import {
  type ClusterPlan,
  type GroupId,
  type LimitForecast,
  limits,
  type MapNode,
  META_GROUP,
  type Operation,
  type OperationAnswer,
  type OperationRefusal,
  type PlanChange,
  PREFER_LEADERS_LEVEL,
  serializePlan,
} from '@quorate/protocol'
import type { Random } from '@quorate/runtime'
import type { NodeContext } from '../../base/context.ts'
import type { Replicas } from '../hosting/replicas.ts'
import type { LevelRaiser } from './level-raiser.ts'
import type { MapHolder } from './map-holder.ts'
import { type MembershipRefusal, MembershipRefusedError } from './membership-request.ts'
import type { MetaGroup } from './meta-group.ts'
import type { NodeViews } from './node-views.ts'
import type { Placement } from './placement.ts'
import type { Successors } from './successors.ts'

export interface OperationExecutorDeps extends Pick<NodeContext, 'settings' | 'random'> {
  readonly map: Pick<MapHolder, 'node' | 'nodeOf'>
  readonly nodes: NodeViews
  readonly successors: Pick<Successors, 'transfer' | 'objectionTo'>
  readonly levelRaiser: Pick<LevelRaiser, 'blocker'>
  readonly replicas: Pick<Replicas, 'get'>
  readonly meta: Pick<MetaGroup, 'state' | 'request'>
  readonly placement: Pick<Placement, 'view' | 'mayBeManual'>
  /** Routes requests to shard leaders. */
  readonly router: { operate(operation: Operation): Promise<OperationAnswer> }
}

/** The number of shards queried concurrently for an eviction forecast. */
const FORECAST_CONCURRENCY = 16
const SECRET_BYTES = 32

export const refusal = (code: OperationRefusal, message: string): OperationAnswer => ({
  ok: false,
  code,
  message,
})

export class OperationExecutor {
  readonly #deps: OperationExecutorDeps

  constructor(deps: OperationExecutorDeps) {
    this.#deps = deps
  }

  async execute(operation: Operation): Promise<OperationAnswer> {
    if (operation.do === 'transfer') return this.#transfer(operation)
    if (operation.do === 'forecast') return this.#forecast(operation)
    const state = this.#deps.meta.state
    if (state === null || !state.open) return refusal('NO_LEADER', 'the cluster is still forming')
    try {
      if (operation.do === 'view')
        return this.#withForecast(state, operation.change, this.#view(state, operation.change))
      if (operation.do === 'remove') return await this.#remove(state, operation)
      return await this.#change(state, operation)
    } catch (error) {
      if (error instanceof MembershipRefusedError) return toRefusal(error.code)
      throw error
    }
  }

  #forecast({ group, maxBytes }: Extract<Operation, { do: 'forecast' }>): OperationAnswer {
    const forecast = this.#deps.replicas.get(group)?.shard?.forecast(maxBytes) ?? null
    if (forecast === null) return refusal('NO_LEADER', `this node is not the leader of shard ${group}`)
    return { ok: true, view: null, forecast }
  }

  /**
   * Adds an eviction forecast to the answer for a change of `maxBytes`, or refuses the change if the entries with `evict: false` would not
   * fit. Returns other answers unchanged.
   */
  async #withForecast(
    { map, plan }: MetaState,
    change: PlanChange | undefined,
    answer: OperationAnswer,
  ): Promise<OperationAnswer> {
    const { maxBytes } = change ?? {}
    if (maxBytes === undefined || !answer.ok || answer.view === null) return answer
    const shards = map.groups.flatMap(({ group }) => (group === META_GROUP ? [] : group))
    const total = await this.#forecastOf(shards, maxBytes)
    // Do not pass on a shard's NO_LEADER. It would make the router retry the whole operation, although the meta group has a leader.
    if ('ok' in total)
      return refusal('UNSAFE', `cannot estimate how much the new limit would evict: ${total.message}`)
    const currentLimit = plan.plan.maxBytes ?? map.bytesMax
    const isLess = maxBytes > 0 && (currentLimit === 0 || maxBytes < currentLimit)
    if (isLess && maxBytes < total.maxBytesLeast) {
      const reason =
        'entries with evict: false may use only 10% of it, and each of the Redis databases 16 to 31 half'
      return refusal('UNSAFE', `maxBytes must be at least ${total.maxBytesLeast}, got ${maxBytes}: ${reason}`)
    }
    return { ...answer, view: { ...answer.view, forecast: total } }
  }

  /** Queries each shard's leader for the effect of a new `maxBytes`. Resolves with the combined forecast, or with the first refusal. */
  async #forecastOf(
    shards: readonly GroupId[],
    maxBytes: number,
  ): Promise<LimitForecast | Extract<OperationAnswer, { ok: false }>> {
    const { router } = this.#deps
    let sum: LimitForecast = { maxBytesLeast: 0, bytes: 0, entries: 0, ms: 0 }
    for (let at = 0; at < shards.length; at += FORECAST_CONCURRENCY) {
      const some = shards.slice(at, at + FORECAST_CONCURRENCY)
      const answers = await Promise.all(
        some.map((group) => router.operate({ do: 'forecast', group, maxBytes })),
      )
      for (const answer of answers) {
        if (!answer.ok) return answer
        if (answer.forecast !== undefined) sum = mergeForecasts(sum, answer.forecast)
      }
    }
    return sum
  }

  #view(state: MetaState, change: PlanChange | undefined): OperationAnswer {
    const { placement, settings } = this.#deps
    if (change === undefined) return { ok: true, view: placement.view(state) }
    const result = changePlan(state.map, state.plan.plan, change, state.slots, settings.shardBytesMin)
    if ('code' in result) return { ok: false, ...result }
    const blocker = this.#levelBlocker(state, result.plan, change)
    if (blocker !== null) return blocker
    return { ok: true, view: placement.view(state, { ...state.plan, plan: result.plan }) }
  }

  async #change(state: MetaState, operation: Extract<Operation, { do: 'change' }>): Promise<OperationAnswer> {
    const { maxBytes } = operation.change
    const preview =
      maxBytes === undefined
        ? null
        : await this.#withForecast(state, operation.change, this.#view(state, operation.change))
    if (preview?.ok === false) return preview
    const refused: OperationAnswer[] = []
    await this.#deps.meta.request({
      type: 'plan',
      textFor: (newest) => {
        const text = this.#textFor(newest, operation)
        if (typeof text === 'string') return text
        refused.push(text)
        return null
      },
    })
    const [refusedAs] = refused
    if (refusedAs !== undefined) return refusedAs
    if (operation.change.moves?.length === 0) {
      const open = await this.#undoOpenChanges()
      if (open !== null) return open
    }
    const now = this.#view(this.#deps.meta.state ?? state, undefined)
    const evicts = preview?.view?.forecast
    return evicts === undefined || !now.ok || now.view === null
      ? now
      : { ...now, view: { ...now.view, forecast: evicts } }
  }

  /** Returns the serialized new plan, or a refusal. */
  #textFor(
    state: MetaState,
    { change, basis }: Extract<Operation, { do: 'change' }>,
  ): string | OperationAnswer {
    const { settings, random } = this.#deps
    const { map, plan, slots } = state
    if (basis !== undefined && basis !== planFingerprint(map, plan.epoch))
      return refusal('STALE', 'the cluster has changed since that plan was made: make a new one')
    if (!plan.isReadable)
      return refusal(
        'MIXED_VERSIONS',
        "the cluster plan was written by a newer version: upgrade the meta group's leader",
      )
    const result: PlanResult = changePlan(map, plan.plan, change, slots, settings.shardBytesMin)
    if ('code' in result) return { ok: false, ...result }
    const blocker = this.#levelBlocker(state, result.plan, change)
    if (blocker !== null) return blocker
    const text = serializePlan(withSessionSecret(result.plan, random))
    return Buffer.byteLength(text) > limits.operationBytes
      ? refusal('BAD_REQUEST', `the plan would exceed ${limits.operationBytes} bytes`)
      : text
  }

  #levelBlocker({ map, plan }: MetaState, next: ClusterPlan, change: PlanChange): OperationAnswer | null {
    // A preference raises no level, so that nodes can still go back. But it would have no effect beside an older node.
    const level = Math.max(next.level, change.preferLeaders == null ? 0 : PREFER_LEADERS_LEVEL)
    return level > plan.plan.level ? this.#deps.levelRaiser.blocker(level, map) : null
  }

  /**
   * Requests cancellation of every pending shard membership change that an operator may have ordered. Each shard's log decides whether it
   * is too late to cancel.
   *
   * If a request fails, returns an `UNKNOWN` refusal. The plan has already changed by then, so the operation must not be retried as if it
   * had no effect.
   */
  async #undoOpenChanges(): Promise<OperationAnswer | null> {
    const groups = this.#deps.meta.state?.map.groups ?? []
    for (const { group, change } of groups) {
      if (group === META_GROUP || change === null || change.cancelled) continue
      if (!this.#deps.placement.mayBeManual(change.id)) continue
      try {
        await this.#deps.meta.request({ type: 'cancel', group, change: change.id })
      } catch (error) {
        if (!(error instanceof MembershipRefusedError)) throw error
        // The change has ended in the meantime.
        if (error.code === 'UNKNOWN_CHANGE' || error.code === 'NOTHING_TO_DO') continue
        return refusal(
          'UNKNOWN',
          'no new moves will start, but some running moves may not have been cancelled: try again',
        )
      }
    }
    return null
  }

  async #remove(
    state: MetaState,
    { node: name, lost = false }: Extract<Operation, { do: 'remove' }>,
  ): Promise<OperationAnswer> {
    const node = state.map.nodes.find((one) => one.name === name || one.dirId === name)
    if (node === undefined) return refusal('UNKNOWN_NODE', `there is no node ${name}`)
    if (lost) return this.#removeLost(state, node)
    const hosted = state.map.groups.filter(
      ({ group, replicas }) => group !== META_GROUP && replicas.some((one) => one.node === node.dirId),
    ).length
    if (hosted > 0) return refusal('UNSAFE', `${name} still hosts ${hosted} replicas: drain it first`)
    await this.#deps.meta.request({ type: 'removeNode', dirId: node.dirId })
    return this.#view(this.#deps.meta.state ?? state, undefined)
  }

  /**
   * Removes a node together with all its replicas. Shards that lose their quorum as a result must be recovered on a machine that still has
   * a replica.
   */
  async #removeLost(state: MetaState, { dirId, name }: MapNode): Promise<OperationAnswer> {
    if (this.#deps.nodes.isActive(dirId))
      return refusal('UNSAFE', `${name} is still reachable, so it cannot be removed as lost`)
    await this.#deps.meta.request({ type: 'banNodes', nodes: [dirId], survivors: [] })
    return this.#view(this.#deps.meta.state ?? state, undefined)
  }

  #transfer({ group, to }: Extract<Operation, { do: 'transfer' }>): OperationAnswer {
    const { map, successors, replicas } = this.#deps
    const replica = replicas.get(group)?.replica
    if (replica?.isLeader !== true)
      return refusal('NO_LEADER', `this node is not the leader of shard ${group}`)
    const { voters } = replica.raft.configuration
    const hosts = new Map(voters.map((voter) => [voter, map.node(map.nodeOf(group, voter) ?? '')]))
    if (to === undefined) {
      if (successors.transfer(replica, 'operator')) return { ok: true, view: null }
      return refusal('UNSAFE', `no other replica of shard ${group} is eligible to lead right now`)
    }
    const [successor] = [...hosts].find(([, node]) => node?.name === to || node?.dirId === to) ?? []
    if (successor === undefined)
      return refusal('UNKNOWN_NODE', `${to} has no voting replica of shard ${group}`)
    if (successor === replica.incarnation) return { ok: true, view: null }
    const objection = successors.objectionTo(replica, successor, 'operator')
    if (objection !== null) return refusal('UNSAFE', `${to} is not eligible to lead right now: ${objection}`)
    replica.transferTo(successor)
    return { ok: true, view: null }
  }
}

/** Shards evict in parallel, so the combined duration is the maximum, not the sum. */
const mergeForecasts = (sum: LimitForecast, one: LimitForecast): LimitForecast => ({
  maxBytesLeast: Math.max(sum.maxBytesLeast, one.maxBytesLeast),
  bytes: sum.bytes + one.bytes,
  entries: sum.entries + one.entries,
  ms: Math.max(sum.ms, one.ms),
})

/**
 * Adds the secret with which nodes verify session grants. It is generated with the plan's first token and never changes, because a new
 * secret would invalidate the clients' sessions.
 */
const withSessionSecret = (plan: ClusterPlan, random: Random): ClusterPlan =>
  plan.tokens.length === 0 || plan.sessionSecret !== ''
    ? plan
    : { ...plan, sessionSecret: Buffer.from(random.bytes(SECRET_BYTES)).toString('hex') }

/** Converts a refusal code of the meta group into an answer with a readable message. */
const toRefusal = (code: MembershipRefusal): OperationAnswer => {
  const [given, message] = reasons[code] ?? ['UNSAFE', `the meta group refused the change: ${code}`]
  return refusal(given, message)
}

const reasons: Readonly<Partial<Record<MembershipRefusal, readonly [OperationRefusal, string]>>> = {
  NOT_LEADER: ['NO_LEADER', 'another node leads the meta group now'],
  UNKNOWN: ['UNKNOWN', 'the leader changed during the operation: check whether it took effect, or try again'],
  OVERLOADED: ['OVERLOADED', 'too many changes are queued'],
  UNKNOWN_NODE: ['UNKNOWN_NODE', 'the node has left the cluster'],
  NOTHING_TO_DO: ['BAD_REQUEST', 'the node is already leaving the cluster'],
  LAST_NODE: ['UNSAFE', 'cannot remove the last node'],
  NOTHING_LEFT: ['UNSAFE', 'a shard would lose its last replica'],
}
