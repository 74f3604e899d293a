// Decides which replica to move next, while this node leads the meta group (docs/internals/shards.md, "Members of a group"). In this file,
// a move is always a replica move. Slot moves are in slot-placement.ts.
import assert from 'node:assert/strict'
import {
  clusterView,
  type MetaCommand,
  type MetaReport,
  type MetaState,
  movesToStart,
  planCancel,
  planMetaMembers,
  planPlacement,
  type PlacementViews,
  type PlanRecord,
  planRemoval,
  skippedNodes,
  slotsView,
  stuckMetaMember,
  type PlannedMove,
  pendingMoves,
} from '@quorate/cluster'
import {
  type ClusterPlan,
  type ClusterView,
  type DirId,
  type GroupId,
  limits,
  type MapGroup,
  META_GROUP,
  type NodeView,
  type PeerFrame,
  serializePlan,
  type ShardMap,
} from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { NodeSettings } from '../../base/settings.ts'
import { MemberFailureDetector } from './failure-detector.ts'
import { FailureReportTable } from './failure-report-table.ts'
import { type MoveReports, noMoveReports } from './move-reports.ts'
import type { NodeViews } from './node-views.ts'
import { SlotPlacement } from './slot-placement.ts'
import { SpaceReportTable } from './space-report-table.ts'

export interface PlacementDeps extends Pick<NodeContext, 'self'> {
  readonly settings: Pick<NodeSettings, 'replaceAfterMs' | 'retireMs'>
  readonly nodes: Pick<NodeViews, 'isActive' | 'isEligible' | 'eligibilityOf'>
}

export class Placement {
  readonly #deps: PlacementDeps
  readonly #failureDetector: MemberFailureDetector
  readonly #failureReports = new FailureReportTable()
  readonly #spaceReports = new SpaceReportTable()
  readonly #slots: SlotPlacement
  #ticks = 0
  /** The tick at which each pending membership change was first seen. */
  readonly #seenAt = new Map<number, number>()
  /** Each group as this leader last saw it without an open change. */
  readonly #settledGroups = new Map<GroupId, MapGroup>()
  #seenMap: ShardMap | null = null
  /** New nodes that get no replicas yet, each with its deadline (in ticks) for publishing its labels. */
  readonly #labelsDue = new Map<DirId, number>()
  /** The nodes of the map that cannot take a replica, each with the tick at which that began. */
  #ineligibleSince: ReadonlyMap<DirId, number> = new Map()
  /** The moves to start now, in order. Invariant: at most one for each group, because a group has one open change at a time (rule 8). */
  #toStart: PlannedMove[] = []
  /**
   * The planned moves that follow `#toStart`. They start as earlier moves finish, because replanning after every move would be too slow in
   * a large cluster.
   */
  #queued: readonly PlannedMove[] = []
  /** The nodes that were reachable when the queued moves were planned. */
  #activeNodes: readonly DirId[] = []
  #hasCapacity = false
  /** Planning pauses until this tick after the meta group refuses a command, because an immediate retry would be refused too. */
  #pausedUntil = 0
  /** True if replanning is due. The tick sets it only once per second, because planning visits all replicas. */
  #isDue = false

  constructor(deps: PlacementDeps) {
    this.#deps = deps
    this.#failureDetector = new MemberFailureDetector(deps.settings.replaceAfterMs)
    this.#slots = new SlotPlacement(deps.settings.retireMs)
  }

  /** Called at each tick while this node leads the meta group. */
  tick({ map, plan }: MetaState): void {
    this.#ticks += 1
    this.#isDue ||= this.#ticks % PLAN_TICKS === 0
    for (const [node, tick] of this.#labelsDue)
      if (tick <= this.#ticks || plan.plan.labels[node] !== undefined) this.#labelsDue.delete(node)
    const ineligible = map.nodes.filter(({ dirId }) => !this.#deps.nodes.isEligible(dirId))
    this.#ineligibleSince = new Map(
      ineligible.map(({ dirId }) => [dirId, this.#ineligibleSince.get(dirId) ?? this.#ticks]),
    )
    this.#failureReports.tick()
    this.#spaceReports.tick()
    this.#slots.tick()
    const observers = new Set(map.nodes.map(({ dirId }) => dirId).filter(this.#deps.nodes.isActive))
    this.#failureDetector.tickAsLeader(map.nodes, (node) =>
      this.#failureReports.isSuspectedByMajority(node, observers),
    )
  }

  /**
   * Withholds replicas from a new node until it has published its labels or a timeout has passed. A node can only publish labels after
   * joining, and without them the planner would assume that it runs on a machine of its own. Called before the node is added.
   */
  awaitLabels(node: DirId): void {
    this.#labelsDue.set(node, this.#ticks + LABELS_TICKS)
  }

  /** Called when a membership change of the group has completed, so that the next change can start immediately. */
  settled(group: GroupId): void {
    this.#failureReports.membersChanged(group)
    if (this.#queued.length === 0) this.replanSoon()
    else this.#hasCapacity = true
  }

  /** Discards the planned moves and schedules replanning. Called after an event that may unblock the next step. */
  replanSoon(): void {
    this.#isDue = true
    this.#toStart = []
    this.#queued = []
  }

  /** Called at each tick while this node hosts the meta group and does not lead it. */
  follow(): void {
    this.#failureDetector.tickAsFollower()
    this.#spaceReports.tick()
  }

  /** How long each silent node has been silent, in ms. The next leader continues from these values. */
  get silences(): readonly (readonly [DirId, number])[] {
    return this.#failureDetector.silences
  }

  downtimesReceived(silences: readonly (readonly [DirId, number])[]): void {
    this.#failureDetector.applyLeaderReport(silences)
  }

  /** Called when this node gains or loses the leadership. Resets the planning state, but keeps the downtimes and space reports. */
  clear(): void {
    this.#failureDetector.roleChanged()
    this.#failureReports.clear()
    this.#slots.clear()
    this.#ineligibleSince = new Map()
    this.#seenAt.clear()
    this.#settledGroups.clear()
    this.#seenMap = null
    this.#toStart = []
    this.#queued = []
  }

  nodeReportReceived(from: DirId, report: Extract<PeerFrame, { type: 'findings' | 'space' }>): void {
    if (report.type === 'space') this.#spaceReports.received(from, report)
    else this.#failureReports.received(from, report)
  }

  /** Called when the report of a shard's leader was applied. */
  reported(report: MetaReport, state: MetaState): void {
    if (report.type === 'settle') this.settled(report.group)
    this.#slots.reported(report, state)
  }

  /** Returns the next command about shards and slots; null if there is nothing to do now. */
  nextOfSlots(state: MetaState): MetaCommand | null {
    return this.#slots.next(state, this.#views())
  }

  /** Returns the next command about members of groups; null if there is nothing to do now. */
  next(state: MetaState): MetaCommand | null {
    const { map, plan } = state
    this.#noteSettledGroups(map)
    if (this.#ticks < this.#pausedUntil) return null
    const views = this.#views()
    const stopped = planCancel(
      map,
      plan.plan,
      views,
      (change) => this.#isOpenFor(change, CANCEL_MS),
      (group) => this.#settledGroups.get(group)?.replicas.map(({ node }) => node) ?? [],
    )
    if (stopped !== null) return { type: 'cancel', ...stopped }
    const meta = planMetaMembers(map, plan.plan, views)
    // The size of the meta group depends on the number of machines, which is uncertain until all new nodes have published their labels.
    const membersMax =
      this.#labelsDue.size === 0 ? Infinity : Math.max(3, map.groups[0]?.replicas.length ?? 0)
    if (meta !== null && meta.length <= membersMax) return { type: 'assign', group: META_GROUP, nodes: meta }
    // Replan if a node has become unreachable, because a planned move might remove a replica that is now needed.
    if (this.#toStart.length + this.#queued.length > 0 && !this.#activeNodes.every(views.isReachable))
      this.replanSoon()
    const next = this.#toStart.shift()
    if (next !== undefined) return assignment(next)
    if (!this.#isDue && !this.#hasCapacity) return null
    const isNew = this.#isDue
    this.#isDue = false
    this.#hasCapacity = false
    const { replaceAfterMs } = this.#deps.settings
    if (isNew) {
      this.#forgetEnded(state)
      this.#activeNodes = map.nodes.map(({ dirId }) => dirId).filter(views.isReachable)
      this.#queued = planPlacement(map, plan.plan, views, replaceAfterMs > 0).moves
    }
    const isOverdue = (change: number): boolean =>
      replaceAfterMs > 0 && this.#isOpenFor(change, replaceAfterMs)
    const started = movesToStart(map, plan.plan, this.#queued, isOverdue)
    this.#queued = this.#queued.filter((move) => !started.includes(move))
    const groups = started.map(({ group }) => group)
    assert(new Set(groups).size === groups.length, `two moves of one group start together: ${groups.join()}`)
    const [first, ...others] = started
    this.#toStart = others
    if (first !== undefined) return assignment(first)
    return isNew ? this.#cleanUp(state, views) : null
  }

  /** Called when the last command returned by `next` has been applied. */
  applied({ refused }: MetaState): void {
    if (refused !== null) this.#pausedUntil = this.#ticks + PLAN_TICKS
  }

  /** Returns the cluster view for operators. Pass a different `record` to preview a change of the plan. */
  view(
    { map, plan, slots }: Pick<MetaState, 'map' | 'plan' | 'slots'>,
    record: PlanRecord = plan,
    reports: MoveReports = noMoveReports,
  ): ClusterView {
    const { self, settings } = this.#deps
    const { replaceAfterMs } = settings
    const views = this.#views()
    const placement = planPlacement(map, record.plan, views, replaceAfterMs > 0)
    const awaitedNodes = this.#awaitedNodes(map, record.plan, placement.moves)
    const isBrief = awaitedNodes.length > 0
    const automatic = replaceAfterMs > 0 ? placement : planPlacement(map, record.plan, views, true)
    const skipReasons = skippedNodes(map, record.plan, views, automatic, this.#stateOf)
    const view = clusterView(map, record, {
      decidedBy: self,
      replaceAfterMs,
      stateOf: this.#stateOf,
      placement:
        isBrief && placement.waits !== null
          ? { ...placement, waits: `waiting for ${awaitedNodes.join(', ')} to become ready` }
          : placement,
      possible: replaceAfterMs > 0 ? [] : automatic.moves,
      views,
      currentPlan: plan.plan,
      reports: reports.changes,
    })
    const waits = this.#slots.waitReason({ map, slots, plan: record }, views)
    return {
      ...view,
      nodes: view.nodes.map((node) => {
        const skipped = skipReasons.get(node.dirId)
        return skipped === undefined || awaitedNodes.includes(node.name) ? node : { ...node, skipped }
      }),
      ...(isBrief && { awaitedNodes }),
      slots: slotsView(map, slots, record.plan.slots, waits, reports.slotMoves),
    }
  }

  readonly #stateOf = (node: DirId): NodeView['state'] => {
    const { nodes } = this.#deps
    if (this.#failureDetector.isLost(node)) return 'lost'
    if (!nodes.isActive(node)) return 'silent'
    const fitness = nodes.eligibilityOf(node)
    return fitness === 'unfit' || fitness === 'full' ? fitness : 'up'
  }

  /**
   * Returns the names of the nodes that will probably be ready soon, if the planner would then find more than `moves`, or could drain the
   * meta group. On a busy machine, a single late heartbeat briefly excludes a node from placement. The view must not report that as a lack
   * of nodes.
   */
  #awaitedNodes(map: ShardMap, plan: ClusterPlan, moves: readonly PlannedMove[]): string[] {
    const views = this.#views()
    const isLate = (node: DirId): boolean =>
      !views.mayJoin(node) &&
      !views.isLost(node) &&
      this.#deps.nodes.eligibilityOf(node) !== 'full' &&
      this.#ticks - (this.#ineligibleSince.get(node) ?? this.#ticks) < LATE_TICKS
    const late = map.nodes.filter(({ dirId }) => isLate(dirId))
    if (late.length === 0) return []
    const onceReady: PlacementViews = {
      ...views,
      isReachable: (node) => views.isReachable(node) || isLate(node),
      mayJoin: (node) => views.mayJoin(node) || isLate(node),
    }
    const later = planPlacement(map, plan, onceReady, this.#deps.settings.replaceAfterMs > 0)
    const freesMeta = stuckMetaMember(map, plan, views) !== stuckMetaMember(map, plan, onceReady)
    return later.moves.length > moves.length || freesMeta ? late.map(({ name }) => name) : []
  }

  #views(): PlacementViews {
    const { nodes } = this.#deps
    const { replaceAfterMs } = this.#deps.settings
    const space = this.#spaceReports
    return {
      isReachable: nodes.isActive,
      mayJoin: (node) => nodes.isEligible(node) && !this.#labelsDue.has(node),
      isLost: (node) => this.#failureDetector.isLost(node),
      isQuarantined: (group, node) => this.#failureReports.isQuarantined(group, node),
      isDeclining: (group, node) => space.decliningMs(group, node) !== null,
      hasDeclinedTooLong: (group, node) =>
        replaceAfterMs > 0 && (space.decliningMs(group, node) ?? 0) >= replaceAfterMs,
      spaceOf: (node) => space.spaceOf(node),
    }
  }

  /** Returns a command that removes leftovers: the old data directory of a wiped node, or manual moves that have completed. */
  #cleanUp({ map, plan }: MetaState, { isLost }: PlacementViews): MetaCommand | null {
    const dirId = planRemoval(map, isLost)
    if (dirId !== null) return { type: 'removeNode', dirId }
    const moves = pendingMoves(map, plan.plan)
    return moves.length === plan.plan.moves.length
      ? null
      : { type: 'plan', text: serializePlan({ ...plan.plan, moves }) }
  }

  #noteSettledGroups(map: ShardMap): void {
    if (map === this.#seenMap) return
    this.#seenMap = map
    const known = new Map(this.#settledGroups)
    this.#settledGroups.clear()
    for (const group of map.groups) {
      const settled = group.change === null ? group : known.get(group.group)
      if (settled !== undefined) this.#settledGroups.set(group.group, settled)
    }
  }

  #forgetEnded({ map }: MetaState): void {
    const open = new Set(map.groups.flatMap(({ change }) => (change === null ? [] : [change.id])))
    for (const change of this.#seenAt.keys()) if (!open.has(change)) this.#seenAt.delete(change)
  }

  #isOpenFor(change: number, ms: number): boolean {
    const since = this.#seenAt.get(change) ?? this.#ticks
    this.#seenAt.set(change, since)
    return (this.#ticks - since) * limits.heartbeatMs >= ms
  }
}

const assignment = ({ group, nodes }: PlannedMove): MetaCommand => ({ type: 'assign', group, nodes })

/** A membership change that waits for a lost, quarantined or declining replica, or copies to a drained node, is cancelled after this long. */
const CANCEL_MS = 10_000

/** A node that has been ineligible for ten seconds is no longer expected back soon. That outlasts a stall or a quick restart. */
const LATE_TICKS = 10_000 / limits.heartbeatMs

/** The number of ticks between two runs of the replica planner (one second). */
const PLAN_TICKS = 1_000 / limits.heartbeatMs

/**
 * How long to wait for a new node's labels: ten seconds. Publishing them usually takes under a second, but several seconds on a busy
 * machine.
 */
const LABELS_TICKS = 10_000 / limits.heartbeatMs
