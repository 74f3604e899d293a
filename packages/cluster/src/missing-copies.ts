// Finds the groups that lack live replicas, and whether replacements are expected. Until the replacements exist, a new node must not report
// ready and an old node must not stop (docs/internals/shards.md, "Rolling replacement").
import {
  type ClusterPlan,
  type DirId,
  type GroupId,
  isSuperseded,
  type MapGroup,
  META_GROUP,
  type ShardMap,
} from '@quorate/protocol'
import { nodesWithCopy } from './joining-nodes.ts'
import { desiredMetaReplicas } from './change-members.ts'
import { countMachines, machinesOf } from './machines.ts'
import { oddAtMost } from './plan-copies.ts'

/** One node's current view of all nodes, including itself. */
export interface ReplicationView {
  /** Whether the node is in contact, is not stopping, and has no hung disk. Only replicas on such nodes are considered live. */
  readonly isPresent: (node: DirId) => boolean
  /** Returns true if the node could take another replica now. */
  readonly mayJoin: (node: DirId) => boolean
  /** Whether the node has been unreachable for long enough to be replaced. */
  readonly isLost: (node: DirId) => boolean
  /**
   * Returns the nodes that had a replica before the group's open membership change; null if this node never saw the group before that
   * change.
   */
  readonly membersOf: (group: GroupId) => readonly DirId[] | null
  /** If false, replicas move only at an operator's request. */
  readonly isAutomatic: boolean
}

/**
 * Whether a missing replica will be replaced.
 *
 * - `coming`: a new replica is being copied, or will be.
 * - `noMajority`: nothing can be copied until more of the group's hosts return.
 * - `outage`: so many nodes are unreachable that none is replaced.
 * - `paused`: moves are paused.
 * - `ordered`: only operators start moves.
 * - `nobody`: no node can take the replica.
 */
export type RepairOutlook = 'coming' | 'noMajority' | 'outage' | 'paused' | 'ordered' | 'nobody'

export interface MissingCopy {
  readonly group: GroupId
  /** The group's hosts whose replicas are not currently live. */
  readonly absent: readonly DirId[]
  readonly prospect: RepairOutlook
}

/** Returns the groups that have fewer live replicas than the plan requires. */
export function missingCopies(map: ShardMap, plan: ClusterPlan, views: ReplicationView): MissingCopy[] {
  const copies = new ReplicationAnalysis(map, plan, views)
  return map.groups.flatMap((group): MissingCopy[] => {
    const members = copies.membersOf(group)
    const absent = members.filter((node) => !copies.isPresent(node))
    const present = members.length - absent.length
    if (present >= copies.desiredCopies(group)) return []
    const size = Math.max(members.length, group.change?.target.length ?? 0)
    const prospect = absent.length * 2 >= size ? 'noMajority' : copies.repairOutlookOf(group, present)
    return [{ group: group.group, absent, prospect }]
  })
}

/**
 * Returns the groups for which a stopping node should delay its exit. In each, a pending new replica either replaces this node's replica,
 * or is needed to keep a majority once this node stops.
 */
export function copiesToAwait(
  map: ShardMap,
  plan: ClusterPlan,
  views: ReplicationView,
  self: DirId,
): GroupId[] {
  const copies = new ReplicationAnalysis(map, plan, views)
  const isAwaited = (group: MapGroup): boolean => {
    const members = copies.membersOf(group)
    if (!members.includes(self)) return false
    const isArriving = copies.joiningNodesOf(group).length > 0
    if (isArriving && isLeaving(group, self)) return true
    const others = members.filter((node) => node !== self && copies.isPresent(node)).length
    const hasQuorum = (others + 1) * 2 > members.length
    if (hasQuorum && plan.drained.includes(self) && copies.canDrain(group)) return true
    if (!hasQuorum || others * 2 > members.length) return false
    // Treat a briefly unreachable node as staying, because it either returns or is replaced only much later.
    const staying = members.filter((node) => !copies.isGone(node)).length
    return isArriving || copies.repairOutlookOf(group, staying) === 'coming'
  }
  return map.groups.filter(isAwaited).map(({ group }) => group)
}

/** Returns true if the open change of the group removes the node's replica. */
const isLeaving = ({ replicas, change }: MapGroup, self: DirId): boolean =>
  change !== null &&
  replicas.some(({ node, incarnation }) => node === self && !change.target.includes(incarnation))

/** Works out which replicas each group has, and which it can expect to get. */
class ReplicationAnalysis {
  readonly #map: ShardMap
  readonly #plan: ClusterPlan
  readonly #views: ReplicationView
  /** The old directories of nodes that were wiped and have rejoined. */
  readonly #superseded: ReadonlySet<DirId>
  /** Nodes that may host replicas, whether they are present or not. */
  readonly #hosts: readonly DirId[]
  /**
   * `size` is the number of nodes that host shards. `known` lists their ids, without the old directories of wiped nodes. Cached, because
   * `#isOutage` runs for every under-replicated group.
   */
  #shardHosts: { readonly size: number; readonly known: readonly DirId[] } | null = null

  constructor(map: ShardMap, plan: ClusterPlan, views: ReplicationView) {
    this.#map = map
    this.#plan = plan
    this.#views = views
    this.#superseded = new Set(
      map.nodes.filter((node) => isSuperseded(node, map.nodes)).map(({ dirId }) => dirId),
    )
    const out = new Set([...this.#superseded, ...plan.drained, ...map.leaving])
    this.#hosts = map.nodes.map(({ dirId }) => dirId).filter((node) => !out.has(node))
  }

  /** The old directory of a wiped node is never present: even if it was in contact a moment ago, it will not return. */
  isPresent(node: DirId): boolean {
    return !this.#superseded.has(node) && this.#views.isPresent(node)
  }

  /**
   * Returns the hosts that have a complete replica, excluding hosts that are still receiving one. If the earlier membership is unknown, the
   * result may omit some hosts.
   */
  membersOf(group: MapGroup): readonly DirId[] {
    return nodesWithCopy(group, this.#views.membersOf(group.group))
  }

  /** Returns the nodes that are currently receiving a replica of the group. */
  joiningNodesOf(group: MapGroup): DirId[] {
    const { replicas, change } = group
    if (change === null || change.cancelled) return []
    const members = this.membersOf(group)
    return replicas
      .filter(({ incarnation, node }) => change.target.includes(incarnation) && !members.includes(node))
      .map(({ node }) => node)
      .filter((node) => this.isPresent(node))
  }

  /** Returns the nodes that could take a copy of a group with these members. */
  candidatesExcluding(members: readonly DirId[]): DirId[] {
    const { mayJoin } = this.#views
    return this.#hosts.filter((node) => !members.includes(node) && this.isPresent(node) && mayJoin(node))
  }

  /** Whether the node is being replaced, or will be as soon as the meta group's leader notices. */
  isGone(node: DirId): boolean {
    return !this.isPresent(node) && (this.#superseded.has(node) || this.#views.isLost(node))
  }

  desiredCopies({ group }: MapGroup): number {
    if (group !== META_GROUP) return this.#plan.copies
    const machines = machinesOf(this.#map.nodes, this.#plan.labels)
    return desiredMetaReplicas(this.#hosts.length, countMachines(this.#hosts, machines))
  }

  /** Predicts whether the group will get more replicas than its current `count`. */
  repairOutlookOf(group: MapGroup, count: number): Exclude<RepairOutlook, 'noMajority'> {
    const members = this.membersOf(group)
    const wanted = this.desiredCopies(group)
    // Mirrors the planner, which rounds down to an odd size because an even size tolerates no extra failure. As an exception, if two of
    // five members are lost and only one node can join, that node still replaces one of them.
    const gains = (coming: number): boolean => {
      const size = oddAtMost(Math.min(wanted, count + coming))
      return size > count || (coming > 0 && count < wanted && size < oddAtMost(members.length))
    }
    if (gains(this.joiningNodesOf(group).length)) return 'coming'
    if (!gains(this.candidatesExcluding(members).length)) return 'nobody'
    if (this.#plan.paused) return 'paused'
    if (!this.#views.isAutomatic) return 'ordered'
    // Include all absent nodes, because they may be declared lost by the time the repair would start.
    return this.#isOutage(group, (node) => !this.isPresent(node)) ? 'outage' : 'coming'
  }

  /** Whether the planner can move the group's replicas off drained nodes, assuming that the group has a majority. */
  canDrain(group: MapGroup): boolean {
    if (this.#plan.paused || this.#isOutage(group, (node) => this.isGone(node))) return false
    return this.candidatesExcluding(this.membersOf(group)).length > 0
  }

  /**
   * Whether more than a third of the shard hosts are away, in which case no shard replica moves. The old directories of wiped nodes are not
   * considered away.
   */
  #isOutage({ group }: MapGroup, isAway: (node: DirId) => boolean): boolean {
    if (group === META_GROUP) return false
    this.#shardHosts ??= this.#countShardHosts()
    const { size, known } = this.#shardHosts
    return known.filter((node) => isAway(node)).length * 3 > size
  }

  #countShardHosts(): { readonly size: number; readonly known: readonly DirId[] } {
    const shards = this.#map.groups.filter(({ group }) => group !== META_GROUP)
    const hosts = new Set(shards.flatMap((shard) => this.membersOf(shard)))
    return { size: hosts.size, known: [...hosts].filter((node) => !this.#superseded.has(node)) }
  }
}
