// Tells which groups lack live copies, and whether more are on their way: a new node must not say that it is ready, and an old one must not stop,
// before those have come (docs/internals/shards.md, "Rolling replacement").
import {
  type ClusterPlan,
  type DirId,
  type GroupId,
  type MapGroup,
  META_GROUP,
  type ShardMap,
} from '@quorate/protocol'
import { nodesWithCopy } from './joining-nodes.ts'
import { desiredMetaReplicas } from './change-members.ts'
import { countMachines, machinesOf } from './machines.ts'
import { oddAtMost } from './plan-copies.ts'
import { isSuperseded } from './superseded.ts'

/** What one node knows of all nodes now, itself included. */
export interface ReplicationView {
  /** Returns true if the node is heard, and neither stops nor has a disk that hangs. Only copies there count. */
  readonly isPresent: (node: DirId) => boolean
  /** Returns true if the node could take another replica now. */
  readonly mayJoin: (node: DirId) => boolean
  /** Returns true if the node has been away for so long that others take its place. */
  readonly isLost: (node: DirId) => boolean
  /** Returns the nodes that had a copy before the open change of the group; null if this node has not heard of the group before that. */
  readonly membersOf: (group: GroupId) => readonly DirId[] | null
  /** False: replicas move only when an operator says so. */
  readonly isAutomatic: boolean
}

/**
 * `coming`: another copy is on its way, or will be. `noMajority`: nothing can be copied before more hosts of the group are back. `outage`: so
 * many nodes are away that none of them is replaced. No copy will come where moves are `paused` or `ordered` by operators only, or where
 * `nobody` can take one.
 */
export type RepairOutlook = 'coming' | 'noMajority' | 'outage' | 'paused' | 'ordered' | 'nobody'

export interface MissingCopy {
  readonly group: GroupId
  /** Hosts of the group whose copies do not count now. */
  readonly absent: readonly DirId[]
  readonly prospect: RepairOutlook
}

/** Returns the groups that have fewer copies on present nodes than the plan wants. */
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
 * Returns the groups for which a node that is to stop should stay a little longer: a copy is on its way that takes the place of its own, or
 * without which the group would lose its majority together with this node.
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
    // A node that was only just away comes back, or is replaced much later.
    const staying = members.filter((node) => !copies.isGone(node)).length
    return isArriving || copies.repairOutlookOf(group, staying) === 'coming'
  }
  return map.groups.filter(isAwaited).map(({ group }) => group)
}

/** Returns true if the open change of the group removes the node's replica. */
const isLeaving = ({ replicas, change }: MapGroup, self: DirId): boolean =>
  change !== null &&
  replicas.some(({ node, incarnation }) => node === self && !change.target.includes(incarnation))

/** The copies that groups have, and those that they may get. */
class ReplicationAnalysis {
  readonly #map: ShardMap
  readonly #plan: ClusterPlan
  readonly #views: ReplicationView
  /** Old directories of nodes that were wiped and are back. */
  readonly #superseded: ReadonlySet<DirId>
  /** Nodes that may host replicas, whether they are present or not. */
  readonly #hosts: readonly DirId[]
  /** Nodes that have copies of shards, without the old directories. Counted once, as each group without a copy asks for an outage. */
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

  /** An old directory may have been heard a moment ago; it never will be again. */
  isPresent(node: DirId): boolean {
    return !this.#superseded.has(node) && this.#views.isPresent(node)
  }

  /** Returns the hosts that have a copy: all but those to which it is still being copied. Where that is not known, some may be missing. */
  membersOf(group: MapGroup): readonly DirId[] {
    return nodesWithCopy(group, this.#views.membersOf(group.group))
  }

  /** Returns the nodes to which a copy is on its way now. */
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

  /** Returns true if others take the node's place, now or as soon as the leader of the meta group knows. */
  isGone(node: DirId): boolean {
    return !this.isPresent(node) && (this.#superseded.has(node) || this.#views.isLost(node))
  }

  desiredCopies({ group }: MapGroup): number {
    if (group !== META_GROUP) return this.#plan.copies
    const machines = machinesOf(this.#map.nodes, this.#plan.labels)
    return desiredMetaReplicas(this.#hosts.length, countMachines(this.#hosts, machines))
  }

  /** Returns whether a group gets more copies than the `count` that it has now. */
  repairOutlookOf(group: MapGroup, count: number): Exclude<RepairOutlook, 'noMajority'> {
    const members = this.membersOf(group)
    const wanted = this.desiredCopies(group)
    // As the planner does: a group of an even size would bear no more losses than one with a member less. But where two of five are lost and one
    // node can come, it takes the place of one of them.
    const gains = (coming: number): boolean => {
      const size = oddAtMost(Math.min(wanted, count + coming))
      return size > count || (coming > 0 && count < wanted && size < oddAtMost(members.length))
    }
    if (gains(this.joiningNodesOf(group).length)) return 'coming'
    if (!gains(this.candidatesExcluding(members).length)) return 'nobody'
    if (this.#plan.paused) return 'paused'
    if (!this.#views.isAutomatic) return 'ordered'
    // Those that are away now may be lost by then.
    return this.#isOutage(group, (node) => !this.isPresent(node)) ? 'outage' : 'coming'
  }

  /** Returns true if the copies of a group that has a majority now leave the drained nodes. */
  canDrain(group: MapGroup): boolean {
    if (this.#plan.paused || this.#isOutage(group, (node) => this.isGone(node))) return false
    return this.candidatesExcluding(this.membersOf(group)).length > 0
  }

  /**
   * Tells that more than a third of the nodes that host shards are away: then no copy of a shard moves. Wiped nodes that are back do not
   * count.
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
