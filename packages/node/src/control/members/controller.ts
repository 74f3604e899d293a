// Drives the meta group while this node leads it: forms and opens the cluster, adds nodes, and manages membership
// (docs/internals/shards.md).
import {
  encodeMetaCommand,
  type MembershipCommand,
  type MetaCommand,
  type MetaReport,
  type MetaState,
  planForSuccessor,
  sharedMachines,
} from '@quorate/cluster'
import { compareBytes, type GroupId, FIRST_LEVEL, type MapNode, serializePlan } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { Replica } from '../../replication/group/replica.ts'
import type { ReplicaBehaviour } from '../../replication/group/replica-deps.ts'
import type { NodeOptions } from '../../node.ts'
import type { MapHolder } from './map-holder.ts'
import type { MembershipRequest, PlanRequest } from './membership-request.ts'
import type { NodeViews } from './node-views.ts'
import type { Placement } from './placement.ts'
import type { PlanHolder } from './plan-holder.ts'
import type { SlotMovesHolder } from './slot-moves-holder.ts'

/** The cluster's initial parameters, which the bootstrap node writes to its disk before forming the cluster. */
export interface BootstrapRecord {
  readonly clusterId: string
  readonly nodes: readonly MapNode[]
  readonly shards: number
  readonly replicas: number
  readonly bytesMax: number
  readonly level: number
}

export interface ControllerDeps extends Pick<NodeContext, 'turn' | 'event'> {
  readonly options: Pick<NodeOptions, 'labels'>
  readonly map: Pick<MapHolder, 'offer'>
  readonly plan: Pick<PlanHolder, 'offer'>
  readonly slotMoves: Pick<SlotMovesHolder, 'offer'>
  readonly nodes: Pick<NodeViews, 'isActive'>
  readonly placement: Placement
  /** `bootstrapRecord` is null unless this node formed the cluster. */
  readonly joining: { readonly bootstrapRecord: BootstrapRecord | null }
}

/**
 * Each step is derived only from committed state, and the state machine accepts it only once. A new leader can therefore continue where its
 * predecessor stopped.
 */
export class MetaController implements ReplicaBehaviour {
  readonly #deps: ControllerDeps
  readonly #replica: Replica
  readonly #joining: MapNode[] = []
  readonly #reports: MetaReport[] = []
  readonly #requests: MembershipRequest[] = []
  #proposing = false

  constructor(deps: ControllerDeps, replica: Replica) {
    this.#deps = deps
    this.#replica = replica
    this.#publish()
  }

  get #state(): MetaState {
    return this.#replica.state as MetaState
  }

  /** Queues a new node's request to join. Only the leader processes the queue. */
  join(node: MapNode): void {
    if (this.#joining.length < WAITING_MAX && !this.#joining.some((one) => one.dirId === node.dirId))
      this.#joining.push(node)
  }

  /** Queues a group leader's report on its pending membership change or slot move. The sender repeats reports that get lost. */
  report(report: MetaReport): void {
    if (!this.#replica.isLeader) return
    if (this.#reports.length >= WAITING_MAX || this.#reports.some((one) => isSame(one, report))) return
    this.#reports.push(report)
    this.#deps.turn.at('propose', this.#next)
  }

  request(request: MembershipRequest): void {
    if (!this.#replica.isLeader) return request.refused('NOT_LEADER')
    if (this.#requests.length >= WAITING_MAX) return request.refused('OVERLOADED')
    this.#requests.push(request)
    this.#deps.turn.at('propose', this.#next)
  }

  tick(): void {
    if (this.#replica.isLeader) this.#deps.placement.tick(this.#state)
    else this.#deps.placement.follow()
    this.#next()
  }

  roleChanged(): void {
    this.#joining.length = 0
    // Also discard the failure reports received as a follower. They never expire on a follower, and may describe damage that was repaired
    // long ago.
    this.#deps.placement.clear()
    if (!this.#replica.isLeader) this.ended()
  }

  applied(): void {
    this.#publish()
  }

  readsConfirmed(): void {}
  readsDropped(): void {}

  /** Also called after a snapshot install, which replaces the state without applying entries. */
  appliedUpTo(): void {
    this.#publish()
  }

  ended(): void {
    this.#joining.length = 0
    this.#reports.length = 0
    for (const request of this.#requests.splice(0)) request.refused('NOT_LEADER')
  }

  /** Updates this node's copies of the map, the plan and the slot moves from the committed state. */
  #publish(): void {
    const { map, plan, slotMoves } = this.#deps
    const state = this.#state
    if (state.formed) map.offer(state.map)
    plan.offer(state.plan)
    slotMoves.offer(state.slots)
  }

  /** Takes the next step that the committed state requires, provided that this node leads and has applied all committed entries. */
  readonly #next = (): void => {
    const replica = this.#replica
    if (!replica.isLeader || !replica.raft.servesReads || replica.condition !== 'live') return
    if (this.#proposing || replica.state.appliedIndex < replica.raft.commitIndex) return
    const state = this.#state
    if (!state.formed) return this.#form()
    // Propose the initial plan before any report. Until then no other node has joined the meta group, so a node without the bootstrap
    // record cannot become its leader.
    const text = this.#initialPlan(state)
    if (text !== null) return this.#propose({ type: 'plan', text })
    const report = this.#reports.shift()
    if (report !== undefined) return this.#proposeReport(report)
    if (!state.open) return this.#openWhenAllJoined(state)
    const request = this.#requests.shift()
    if (request !== undefined) return this.#execute(request)
    const node = this.#joining.shift()
    if (node !== undefined && !isKnownNode(state, node)) return this.#admit(state, node)
    const { placement } = this.#deps
    const command = placement.next(state)
    if (command !== null)
      return this.#propose(command, { ...noopCallbacks, applied: () => placement.applied(this.#state) })
    const slots = placement.nextOfSlots(state)
    if (slots !== null) this.#propose(slots)
  }

  #proposeReport(report: MetaReport): void {
    const applied = (): void => {
      this.#deps.placement.reported(report, this.#state)
      if (report.type === 'settle' && this.#state.refused === null) this.#warnOfColocation(report.group)
    }
    this.#propose(report, { ...noopCallbacks, applied })
  }

  #admit({ map, plan }: MetaState, node: MapNode): void {
    const text = planForSuccessor(map, plan, node)
    const isNew = map.nodes.every(({ dirId, name }) => dirId !== node.dirId && name !== node.name)
    // While the cluster is forming, this node's own options are the only sign that the operator uses labels.
    const usesLabels = Object.keys({ ...plan.plan.labels, ...this.#deps.options.labels }).length > 0
    if (text === null && isNew && usesLabels && plan.plan.labels[node.dirId] === undefined)
      this.#deps.placement.awaitLabels(node.dirId)
    if (text === null) return this.#propose({ type: 'addNode', node })
    this.#joining.unshift(node)
    this.#propose({ type: 'plan', text })
  }

  /** Warns operators if two replicas of the group are on one machine, which the planner prefers to leaving a replica missing. */
  #warnOfColocation(id: GroupId): void {
    const { map, plan } = this.#state
    const group = map.groups.find((one) => one.group === id)
    for (const shared of group === undefined ? [] : sharedMachines(group, map.nodes, plan.plan.labels))
      this.#deps.event({ code: 'copies_share_machine', group: id, ...shared })
  }

  #form(): void {
    const { bootstrapRecord } = this.#deps.joining
    if (bootstrapRecord === null) return
    const { nodes, shards, replicas, bytesMax } = bootstrapRecord
    this.#propose({ type: 'form', nodes, shards, replicas, bytesMax })
  }

  /**
   * Returns the first plan of a new cluster, or null if the cluster is open or has that plan. Only a cluster that has never been open is
   * known to hold no keys of the plain port's earlier mapping, so only here may `standalone` be set without the operator.
   */
  #initialPlan({ open, plan: { plan } }: MetaState): string | null {
    if (open) return null
    const level = this.#deps.joining.bootstrapRecord?.level ?? FIRST_LEVEL
    const redis = { ...plan.redis, standalone: true }
    return plan.level < level ? serializePlan({ ...plan, level, redis }) : null
  }

  /** The initial nodes join the meta group through an ordinary membership change, so the cluster opens once that change is complete. */
  #openWhenAllJoined({ map }: MetaState): void {
    if (map.groups[0]?.change === null) this.#propose({ type: 'open' })
  }

  #execute({ command: requested, accepted, refused }: MembershipRequest): void {
    const command = requested.type === 'plan' ? this.#planCommand(requested) : requested
    if (command === null) {
      this.#deps.turn.at('propose', this.#next)
      return accepted(this.#state.number)
    }
    if (!this.#leavesLiveQuorum(command)) return refused('NO_LIVE_QUORUM')
    this.#propose(command, {
      applied: () => {
        const state = this.#state
        this.#deps.placement.replanSoon()
        if (state.refused === null) accepted(state.number)
        else refused(state.refused)
      },
      refused: () => refused('NOT_LEADER'),
      open: () => refused('UNKNOWN'),
    })
  }

  #planCommand({ textFor }: PlanRequest): MetaCommand | null {
    const text = textFor(this.#state)
    return text === null ? null : { type: 'plan', text }
  }

  /**
   * Returns true if a majority of the command's nodes was recently active. Liveness is not replicated state, so it is checked before
   * proposing rather than in the state machine. The group's own leader checks it again (rule 9).
   */
  #leavesLiveQuorum(command: MetaCommand): boolean {
    if (command.type !== 'assign') return true
    return (
      command.nodes.filter(this.#deps.nodes.isActive).length * 2 > command.nodes.length || hasNoNodes(command)
    )
  }

  #propose(command: MetaCommand, callbacks: CommandCallbacks = noopCallbacks): void {
    this.#proposing = true
    const ended = (how: () => void) => (): void => {
      this.#proposing = false
      how()
    }
    this.#replica.proposals.enqueue({
      bytes: encodeMetaCommand(command),
      requester: {
        answers: ended(() => {
          callbacks.applied()
          this.#deps.turn.at('propose', this.#next)
        }),
        // A leader refuses all proposals during a leadership transfer, so retry on the next tick instead of immediately.
        refused: ended(callbacks.refused),
        open: ended(callbacks.open),
      },
    })
    this.#deps.turn.at('propose', () => this.#replica.proposeQueued())
  }
}

interface CommandCallbacks {
  /** Called right after the command is applied, before the state changes again. */
  readonly applied: () => void
  readonly refused: () => void
  readonly open: () => void
}

const noopCallbacks: CommandCallbacks = { applied: () => {}, refused: () => {}, open: () => {} }

/**
 * Returns true if the command names no nodes. Such a command skips the quorum check, because the state machine refuses it with a clearer
 * reason.
 */
const hasNoNodes = (command: Extract<MembershipCommand, { type: 'assign' }>): boolean =>
  command.nodes.length === 0

const isSame = (left: MetaReport, right: MetaReport): boolean =>
  left.type === right.type && compareBytes(encodeMetaCommand(left), encodeMetaCommand(right)) === 0

const isKnownNode = (state: MetaState, node: MapNode): boolean =>
  state.map.removed.includes(node.dirId) ||
  state.map.nodes.some(
    (one) =>
      one.dirId === node.dirId &&
      one.peerAddress === node.peerAddress &&
      one.clientAddress === node.clientAddress,
  )

/** The capacity of each of the queues of joining nodes, reports and requests. Senders must retry when a queue is full. */
const WAITING_MAX = 64
