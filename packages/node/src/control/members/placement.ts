// Decides which replica moves to another node next, while this node leads the meta group (docs/internals/shards.md, "Members of a group").
// A move in this file is one of a replica; slot-placement.ts has those of slots.
import {
  type StartedMove,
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
  slotsView,
  type PlannedMove,
  pendingMoves,
} from '@quorate/cluster'
import {
  type ClusterView,
  type DirId,
  type GroupId,
  limits,
  META_GROUP,
  type PeerFrame,
  serializePlan,
  type ShardMap,
  levels,
} from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { NodeSettings } from '../../base/settings.ts'
import { FailureDetector } from './failure-detector.ts'
import { FailureReportTable } from './failure-report-table.ts'
import type { NodeViews } from './node-views.ts'
import { SlotPlacement } from './slot-placement.ts'

export interface PlacementDeps extends Pick<NodeContext, 'self'> {
  readonly settings: Pick<NodeSettings, 'replaceAfterMs' | 'retireMs'>
  readonly nodes: Pick<NodeViews, 'isActive' | 'isEligible' | 'eligibilityOf' | 'supportsLevel'>
}

export class Placement {
  readonly #deps: PlacementDeps
  readonly #failureDetector: FailureDetector
  readonly #failureReports = new FailureReportTable()
  readonly #slots: SlotPlacement
  #ticks = 0
  /** The tick at which each open change was first met. */
  readonly #seenAt = new Map<number, number>()
  /** The planned move behind each open change that this node started. */
  readonly #started = new Map<number, StartedMove>()
  /** New nodes that get no copies yet, each with the tick up to which it may still tell its labels. */
  readonly #labelsDue = new Map<DirId, number>()
  #proposed: (StartedMove & { readonly group: GroupId }) | null = null
  /** Moves that are to begin now, in order. */
  #toStart: PlannedMove[] = []
  /** The remaining moves of the latest plan. They start as others finish, because replanning each time is too slow in a large cluster. */
  #queued: readonly PlannedMove[] = []
  /** The nodes that were active when the moves were planned. */
  #activeNodes: readonly DirId[] = []
  #hasCapacity = false
  /** The tick up to which nothing is planned, as the meta group has refused the newest command: it would refuse it again at once. */
  #pausedUntil = 0
  /** The placement is planned once for each second of ticks, as a plan examines all replicas. */
  #isDue = false

  constructor(deps: PlacementDeps) {
    this.#deps = deps
    this.#failureDetector = new FailureDetector(deps.settings.replaceAfterMs)
    this.#slots = new SlotPlacement(deps.settings.retireMs)
  }

  /** Called at each tick while this node leads the meta group. */
  tick({ map, plan }: MetaState): void {
    this.#ticks += 1
    this.#isDue ||= this.#ticks % PLAN_TICKS === 0
    for (const [node, tick] of this.#labelsDue)
      if (tick <= this.#ticks || plan.plan.labels[node] !== undefined) this.#labelsDue.delete(node)
    this.#failureReports.tick()
    this.#slots.tick()
    const observers = new Set(map.nodes.map(({ dirId }) => dirId).filter(this.#deps.nodes.isActive))
    this.#failureDetector.tickAsLeader(map.nodes, (node) =>
      this.#failureReports.isSuspectedByMajority(node, observers),
    )
  }

  /**
   * Called before adding a node that may have labels. It can publish them only as a member, and until then it would count as a separate
   * machine. So it gets no replicas until its labels are in the plan or overdue.
   */
  awaitLabels(node: DirId): void {
    this.#labelsDue.set(node, this.#ticks + LABELS_TICKS)
  }

  /** Called when a change of the group's members was settled: the next one need not wait. */
  settled(group: GroupId): void {
    this.#failureReports.membersChanged(group)
    if (this.#queued.length === 0) this.replanSoon()
    else this.#hasCapacity = true
  }

  /** Called when something has ended for which the next step may have waited. */
  replanSoon(): void {
    this.#isDue = true
    this.#toStart = []
    this.#queued = []
  }

  /** Called at each tick while this node hosts the meta group and does not lead it. */
  follow(): void {
    this.#failureDetector.tickAsFollower()
  }

  /** For how long nodes have been silent, ms; the next leader goes on from there. */
  get silences(): readonly (readonly [DirId, number])[] {
    return this.#failureDetector.silences
  }

  downtimesReceived(silences: readonly (readonly [DirId, number])[]): void {
    this.#failureDetector.applyLeaderReport(silences)
  }

  /** Resets everything except the nodes' downtimes, when this node gains or loses leadership. */
  clear(): void {
    this.#failureDetector.roleChanged()
    this.#failureReports.clear()
    this.#slots.clear()
    this.#seenAt.clear()
    this.#started.clear()
    this.#proposed = null
    this.#toStart = []
    this.#queued = []
  }

  failureReportReceived(from: DirId, failureReports: Extract<PeerFrame, { type: 'findings' }>): void {
    this.#failureReports.received(from, failureReports)
  }

  /** Called when the report of a shard's leader was applied. */
  reported(report: MetaReport, state: MetaState): void {
    if (report.type === 'settle') this.settled(report.group)
    this.#slots.reported(report, state)
  }

  /** Returns the next command about shards and slots; null if there is nothing to do now. */
  nextOfSlots(state: MetaState): MetaCommand | null {
    return this.#slots.next(state, this.#views(state.map))
  }

  /** Returns the next command about members of groups; null if there is nothing to do now. */
  next(state: MetaState): MetaCommand | null {
    if (this.#ticks < this.#pausedUntil) return null
    const { map, plan } = state
    const views = this.#views(map)
    const stopped = planCancel(
      map,
      views,
      // For a change that another leader started, it is unknown which nodes are being added.
      (node, change) => this.#started.get(change)?.coming.includes(node) ?? true,
      (change) => this.#isOpenFor(change, CANCEL_MS),
    )
    if (stopped !== null) return { type: 'cancel', ...stopped }
    const meta = planMetaMembers(map, plan.plan, views)
    // The size of the meta group depends on the number of machines, which is in doubt while labels are due.
    const membersMax =
      this.#labelsDue.size === 0 ? Infinity : Math.max(3, map.groups[0]?.replicas.length ?? 0)
    if (meta !== null && meta.length <= membersMax) return { type: 'assign', group: META_GROUP, nodes: meta }
    // Discard the planned moves if a node has become inactive, because they may remove a replica that is now needed.
    if (this.#toStart.length + this.#queued.length > 0 && !this.#activeNodes.every(views.isReachable))
      this.replanSoon()
    const next = this.#toStart.shift()
    if (next !== undefined) return this.#assign(map, next)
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
    const [first, ...others] = started
    this.#toStart = others
    if (first !== undefined) return this.#assign(map, first)
    return isNew ? this.#cleanUp(state, views) : null
  }

  /** Called when the newest command of `next` was applied. */
  applied({ map, refused }: MetaState): void {
    if (refused !== null) this.#pausedUntil = this.#ticks + PLAN_TICKS
    const proposed = this.#proposed
    this.#proposed = null
    const change = map.groups.find(({ group }) => group === proposed?.group)?.change
    if (proposed !== null && change != null) this.#started.set(change.id, proposed)
  }

  /** Returns false if this node's own planner started the change. Cancelling it would only start it again. */
  mayBeManual(change: number): boolean {
    const started = this.#started.get(change)
    return started === undefined || started.why === 'ordered'
  }

  /** Returns what operators see; with another `record` than the state's, what they would see after such a change of the plan. */
  view({ map, plan, slots }: MetaState, record: PlanRecord = plan): ClusterView {
    const { self, settings, nodes } = this.#deps
    const { replaceAfterMs } = settings
    const views = this.#views(map)
    const placement = planPlacement(map, record.plan, views, replaceAfterMs > 0)
    const view = clusterView(map, record, {
      decidedBy: self,
      replaceAfterMs,
      stateOf: (node) => {
        if (this.#failureDetector.isLost(node)) return 'lost'
        if (!nodes.isActive(node)) return 'silent'
        const fitness = nodes.eligibilityOf(node)
        return fitness === 'unfit' || fitness === 'full' ? fitness : 'up'
      },
      placement,
      possible: replaceAfterMs > 0 ? [] : planPlacement(map, record.plan, views, true).moves,
      startedMoveOf: (change) => this.#started.get(change) ?? null,
    })
    if (record.plan.level < levels.slotMoves) return view
    const waits = this.#slots.waitReason({ map, slots, plan: record }, views)
    return { ...view, slots: slotsView(map, slots, record.plan.slots, waits) }
  }

  #assign({ groups }: ShardMap, { group, nodes, why }: PlannedMove): MetaCommand {
    const hosts = groups.find((one) => one.group === group)?.replicas.map(({ node }) => node) ?? []
    this.#proposed = { group, why, coming: nodes.filter((node) => !hosts.includes(node)) }
    return { type: 'assign', group, nodes }
  }

  #views(map: ShardMap): PlacementViews {
    const { nodes } = this.#deps
    return {
      isReachable: nodes.isActive,
      mayJoin: (node) => nodes.isEligible(node) && !this.#labelsDue.has(node),
      isLost: (node) => this.#failureDetector.isLost(node),
      isQuarantined: (group, node) => this.#failureReports.isQuarantined(group, node),
      // Older nodes do not infer machines from addresses when they spread replicas.
      spreadOverMachines: map.nodes.every(
        ({ dirId }) => !nodes.isActive(dirId) || nodes.supportsLevel(dirId, levels.machines),
      ),
    }
  }

  /** Removes the old directories of wiped nodes, and manual moves that are complete. */
  #cleanUp({ map, plan }: MetaState, { isLost }: PlacementViews): MetaCommand | null {
    const dirId = planRemoval(map, isLost)
    if (dirId !== null) return { type: 'removeNode', dirId }
    const moves = pendingMoves(map, plan.plan)
    return moves.length === plan.plan.moves.length
      ? null
      : { type: 'plan', text: serializePlan({ ...plan.plan, moves }) }
  }

  #forgetEnded({ map }: MetaState): void {
    const open = new Set(map.groups.flatMap(({ change }) => (change === null ? [] : [change.id])))
    for (const kept of [this.#seenAt, this.#started])
      for (const change of kept.keys()) if (!open.has(change)) kept.delete(change)
  }

  #isOpenFor(change: number, ms: number): boolean {
    const since = this.#seenAt.get(change) ?? this.#ticks
    this.#seenAt.set(change, since)
    return (this.#ticks - since) * limits.heartbeatMs >= ms
  }
}

/** A change that leads to a lost or quarantined replica is given up after this long. */
const CANCEL_MS = 10_000

/** Ticks between two plans of who hosts the shards: a second. */
const PLAN_TICKS = 1_000 / limits.heartbeatMs

/** Ten seconds. A new node needs under a second to tell its labels, but several on a busy machine. */
const LABELS_TICKS = 10_000 / limits.heartbeatMs
