// Executes admin operations on the leader of the group that they concern: the meta group, or the shard named in a leadership transfer or
// forecast.
import {
  planFingerprint,
  changePlan,
  type MetaState,
  plannedOwners,
  type PlanRecord,
  type PlanResult,
} from '@quorate/cluster'
import {
  type ClusterPlan,
  type LimitForecast,
  limits,
  type MapNode,
  META_GROUP,
  type Operation,
  type OperationAnswer,
  type OperationRefusal,
  type PlanChange,
  serializePlan,
} from '@quorate/protocol'
import type { Random } from '@quorate/runtime'
import type { NodeContext } from '../../base/context.ts'
import { slotSizesWithoutDatabases } from '../../shard/database-quotas.ts'
import type { Replicas } from '../hosting/replicas.ts'
import type { ClusterLevel } from './cluster-level.ts'
import {
  combineForecasts,
  type ForecastDeps,
  forecastLimit,
  forecastShard,
  forecastSlots,
} from './eviction-forecast.ts'
import type { LevelRaiser } from './level-raiser.ts'
import type { MapHolder } from './map-holder.ts'
import { type MembershipRefusal, MembershipRefusedError } from './membership-request.ts'
import type { MetaGroup } from './meta-group.ts'
import { fetchMoveReports, type MoveQuerySender } from './move-reports.ts'
import type { NodeViews } from './node-views.ts'
import type { Placement } from './placement.ts'
import type { Successors } from './successors.ts'

export interface OperationExecutorDeps extends ForecastDeps, Pick<NodeContext, 'random'> {
  readonly map: Pick<MapHolder, 'node' | 'nodeOf'>
  readonly nodes: NodeViews
  readonly successors: Pick<Successors, 'transfer' | 'objectionTo'>
  readonly level: Pick<ClusterLevel, 'min'>
  readonly levelRaiser: Pick<LevelRaiser, 'blocker'>
  readonly replicas: Pick<Replicas, 'get'>
  readonly meta: Pick<MetaGroup, 'state' | 'request'>
  readonly placement: Pick<Placement, 'view'>
  readonly router: ForecastDeps['router'] & MoveQuerySender
}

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
        return operation.change === undefined
          ? await this.#view(state)
          : await this.#preview(state, operation.change)
      if (operation.do === 'remove') return await this.#remove(state, operation)
      return await this.#change(state, operation)
    } catch (error) {
      if (error instanceof MembershipRefusedError) return toRefusal(error.code)
      throw error
    }
  }

  #forecast({ group, maxBytes, withSlots }: Extract<Operation, { do: 'forecast' }>): OperationAnswer {
    const shard = this.#deps.replicas.get(group)?.shard
    if (shard?.replica.isLeader !== true)
      return refusal('NO_LEADER', `this node is not the leader of shard ${group}`)
    const forecast = forecastShard(shard.state, maxBytes, this.#deps.settings.shardBytesMin)
    if (withSlots !== true) return { ok: true, view: null, forecast }
    const { keys, bytes } = shard.state.stats
    return {
      ok: true,
      view: null,
      forecast,
      content: { keys, bytes, slots: slotSizesWithoutDatabases(shard.state) },
    }
  }

  async #view(state: MetaState): Promise<OperationAnswer> {
    const reports = await fetchMoveReports(this.#deps.router, state)
    return { ok: true, view: this.#deps.placement.view(state, state.plan, reports) }
  }

  /** Returns the view after a change, with a forecast if the change sets the size limit or lets slots move under one. */
  async #preview(state: MetaState, change: PlanChange): Promise<OperationAnswer> {
    const { placement, router } = this.#deps
    const { map, plan, slots } = state
    const result = this.#changed(state, change)
    if ('code' in result) return { ok: false, ...result }
    const currentLimit = plan.plan.maxBytes ?? map.bytesMax
    const { maxBytes = currentLimit } = change
    const isNew = change.maxBytes !== undefined
    const isLess = maxBytes > 0 && (currentLimit === 0 || maxBytes < currentLimit)
    const owners = plannedOwners(map, result.plan.slots)
    const hasSlotMoves = maxBytes > 0 && owners.some((owner, slot) => owner !== map.slots[slot])
    const [reports, ofLimit, ofSlots] = await Promise.all([
      fetchMoveReports(router, state),
      isNew ? forecastLimit(this.#deps, map, maxBytes, isLess ? 'required' : 'optional') : null,
      hasSlotMoves && (isNew || change.shards !== undefined || change.paused === false)
        ? forecastSlots(this.#deps, map, owners, { maxBytes, isNew })
        : null,
    ])
    const objection = isLess && ofLimit !== null ? objectionToLowering(maxBytes, ofLimit) : null
    // Do not pass on a shard's NO_LEADER. It would make the router retry the whole operation, although the meta group has a leader.
    if (objection !== null) return refusal('UNSAFE', objection)
    const view = placement.view({ map, plan, slots }, { ...plan, plan: result.plan }, reports)
    const forecast = combineForecasts(ofLimit, ofSlots)
    return { ok: true, view: forecast === null ? view : { ...view, forecast } }
  }

  async #change(state: MetaState, operation: Extract<Operation, { do: 'change' }>): Promise<OperationAnswer> {
    const { maxBytes } = operation.change
    const preview = maxBytes === undefined ? null : await this.#preview(state, operation.change)
    if (preview?.ok === false) return preview
    const refused: OperationAnswer[] = []
    let replaced = state.plan
    await this.#deps.meta.request({
      type: 'plan',
      textFor: (newest) => {
        replaced = newest.plan
        const text = this.#textFor(newest, operation)
        if (typeof text === 'string') return text
        refused.push(text)
        return null
      },
    })
    const [refusedAs] = refused
    if (refusedAs !== undefined) return refusedAs
    if (operation.change.moves?.length === 0) {
      const open = await this.#undoOpenChanges(this.#deps.meta.state ?? state, replaced)
      if (open !== null) return open
    }
    const now = await this.#view(this.#deps.meta.state ?? state)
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
    const { map, plan } = state
    if (basis !== undefined && basis !== planFingerprint(map, plan.epoch))
      return refusal('STALE', 'the cluster has changed since that plan was made: make a new one')
    if (!plan.isReadable)
      return refusal(
        'MIXED_VERSIONS',
        "the cluster plan was written by a newer version: upgrade the meta group's leader",
      )
    const result = this.#changed(state, change)
    if ('code' in result) return { ok: false, ...result }
    const text = serializePlan(withSessionSecret(result.plan, this.#deps.random))
    return Buffer.byteLength(text) > limits.operationBytes
      ? refusal('BAD_REQUEST', `the plan would exceed ${limits.operationBytes} bytes`)
      : text
  }

  /** An older node would ignore newer settings, so every change brings the level that keeps such nodes out. */
  #changed({ map, plan: { plan }, slots }: MetaState, change: PlanChange): PlanResult {
    const { level, levelRaiser, settings } = this.#deps
    const raised = { ...plan, level: Math.max(plan.level, level.min) }
    const result = changePlan(map, raised, change, slots, settings.shardBytesMin)
    if ('code' in result || result.plan.level === plan.level) return result
    return levelRaiser.blocker(result.plan.level, map) ?? result
  }

  /**
   * Requests cancellation of every pending shard membership change that an operator may have ordered, according to the `replaced` plan.
   * The planner would start any other change again. Each shard's log decides whether it is too late to cancel.
   *
   * If a request fails, returns an `UNKNOWN` refusal. The plan has already changed by then, so the operation must not be retried as if it
   * had no effect.
   */
  async #undoOpenChanges(state: MetaState, replaced: PlanRecord): Promise<OperationAnswer | null> {
    const { placement, router } = this.#deps
    const reports = await fetchMoveReports(router, state)
    const { underWay } = placement.view(
      { map: state.map, slots: state.slots, plan: replaced },
      replaced,
      reports,
    )
    for (const { group, change, cancelled, why } of underWay) {
      if (group === META_GROUP || change === undefined || cancelled === true) continue
      if (why !== 'ordered' && why !== 'unknown') continue
      try {
        await this.#deps.meta.request({ type: 'cancel', group, change })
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
    return this.#view(this.#deps.meta.state ?? state)
  }

  /**
   * Removes a node together with all its replicas. Shards that lose their quorum as a result must be recovered on a machine that still has
   * a replica.
   */
  async #removeLost(state: MetaState, { dirId, name }: MapNode): Promise<OperationAnswer> {
    if (this.#deps.nodes.isActive(dirId))
      return refusal('UNSAFE', `${name} is still reachable, so it cannot be removed as lost`)
    await this.#deps.meta.request({ type: 'banNodes', nodes: [dirId], survivors: [] })
    return this.#view(this.#deps.meta.state ?? state)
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

/** A lower limit needs the answer of every shard, because the entries that are never evicted must still fit. */
function objectionToLowering(
  maxBytes: number,
  { maxBytesLeast, unknownShards }: LimitForecast,
): string | null {
  if (unknownShards !== undefined)
    return `cannot estimate how much the new limit would evict: no leader of shard ${unknownShards[0]} answered`
  if (maxBytes >= maxBytesLeast) return null
  const reason =
    "entries with evict: false may use only 10% of their shard's share, and each database of the --redis port half of the whole"
  return `maxBytes must be at least ${maxBytesLeast}, got ${maxBytes}: ${reason}`
}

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
