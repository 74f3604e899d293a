// The planner's working copy of the replica placement. Each planned move is applied to it immediately, so that later moves take it into
// account.
import {
  type ClusterPlan,
  type DirId,
  type GroupId,
  isSuperseded,
  type MapGroup,
  META_GROUP,
  type ReplicaState,
  replicaState,
  type ShardMap,
} from '@quorate/protocol'
import { DiskBudget } from './disk-budget.ts'
import { sameMembers } from './members.ts'
import { score } from './placement.ts'
import type { PlacementViews, PlannedMove } from './placement-plan.ts'
import { spreadPenalty, classifyDomains, type FailureDomain, failureDomainsOf } from './spread.ts'

/** A node and its state, as the planner sees them. */
export interface DraftNode extends FailureDomain {
  readonly dirId: DirId
  readonly name: string
  /** The peer address. A wiped node has the same address as its old directory. */
  readonly address: string
  readonly hash: number
  readonly isLost: boolean
  readonly isReachable: boolean
  /** True if this is the old directory of a wiped node: another directory has taken over its name and address. */
  readonly isWiped: boolean
  /** True if an operator has drained the node, or it is leaving the cluster. */
  readonly isDrained: boolean
  /** False for drained nodes, and for the old directories of wiped nodes, whose replicas will soon be declared lost. */
  readonly mayHost: boolean
  /** Whether the node can receive another replica now. */
  readonly mayJoin: boolean
  readonly shards: Set<DraftShard>
  /** Equals `shards.size`. Stored separately, because planning may compare it a million times. */
  load: number
  /**
   * Groups nodes with equivalent failure domains. Adding any node of a class to a shard gives the same spread, if none of them hosts the
   * shard yet.
   */
  readonly domainClass: number
}

export interface DraftShard {
  readonly id: GroupId
  members: readonly DraftNode[]
  /** The incarnations of the shard's current replicas, by node. A lower incarnation means an older replica. */
  readonly incarnations: ReadonlyMap<DirId, number>
  /** The incarnations with which the shard was founded. */
  readonly founders: readonly number[]
  /** Members whose replica is damaged. */
  quarantined: readonly DraftNode[]
  /** Members whose replica declines entries. */
  declining: readonly DraftNode[]
  /** True if the planner must not change the members, because an operator's move or the rollback of a change determines them. */
  isFixed: boolean
  /** The shard's last planned move. It can still be amended, because nothing has been copied yet. */
  last: DraftMove | null
}

interface DraftMove {
  readonly shard: DraftShard
  readonly before: readonly DraftNode[]
  /** The nodes in `before` whose replica was damaged. */
  readonly quarantined: readonly DraftNode[]
  nodes: readonly DraftNode[]
  readonly why: PlannedMove['why']
}

export class PlacementDraft {
  /** Sorted by directory id, so that plans do not depend on the order of nodes in the map. */
  readonly allNodes: readonly DraftNode[]
  /** Nodes to which replicas may be copied now. */
  readonly receivers: readonly DraftNode[]
  readonly byDirId: ReadonlyMap<DirId, DraftNode>
  readonly shards: readonly DraftShard[]
  readonly budget: DiskBudget
  readonly #moves: DraftMove[] = []
  /** Incremented on every change to the placement. */
  version = 0
  /** The first recorded reason why a move is blocked. */
  waits: string | null = null

  constructor(map: ShardMap, groups: readonly MapGroup[], plan: ClusterPlan, views: PlacementViews) {
    const drained = new Set([...plan.drained, ...map.leaving])
    const domains = failureDomainsOf(map.nodes, plan.labels)
    const domainClassOf = classifyDomains(domains)
    this.allNodes = map.nodes
      .map((node, at): DraftNode => {
        const { dirId, name } = node
        const domain = domains[at] as FailureDomain
        const isLost = views.isLost(dirId)
        const isWiped = isSuperseded(node, map.nodes)
        const isDrained = drained.has(dirId)
        const mayHost = !isDrained && !isWiped
        // Copy the fields instead of using `...domain`, because V8 reads the fields of a spread-built object thirty times slower.
        return {
          zone: domain.zone,
          host: domain.host,
          machine: domain.machine,
          domainClass: domainClassOf(domain),
          dirId,
          name,
          address: node.peerAddress,
          hash: Number.parseInt(dirId.slice(0, 8), 16),
          isLost,
          // A wiped directory will never return, even if it was in contact a moment ago.
          isReachable: !isLost && !isWiped && views.isReachable(dirId),
          isWiped,
          isDrained,
          mayHost,
          mayJoin: mayHost && !isLost && views.mayJoin(dirId),
          shards: new Set(),
          load: 0,
        }
      })
      .toSorted((one, other) => (one.dirId < other.dirId ? -1 : 1))
    this.receivers = this.allNodes.filter(({ mayJoin }) => mayJoin)
    this.byDirId = new Map(this.allNodes.map((draftNode) => [draftNode.dirId, draftNode]))
    this.budget = new DiskBudget(groups, views)
    this.shards = groups.map((group) => this.#shardOf(group, views))
  }

  get moves(): PlannedMove[] {
    return this.#moves.map(({ shard, nodes, why }) => ({
      group: shard.id,
      nodes: nodes.map(({ dirId }) => dirId),
      why,
    }))
  }

  /** Records why a move is blocked. Only the first reason is shown to operators. */
  noteBlocker(why: string): void {
    this.waits ??= why
  }

  /** Changes the members of a shard. Returns false and changes nothing if the old or the new members lack a live quorum. */
  move(shard: DraftShard, nodes: readonly DraftNode[], why: PlannedMove['why']): boolean {
    if (!this.hasQuorum(shard) || !this.hasQuorum(shard, nodes)) return false
    const move = { shard, before: shard.members, quarantined: shard.quarantined, nodes, why }
    this.#moves.push(move)
    shard.last = move
    for (const node of nodes) if (!shard.members.includes(node)) this.budget.allocate(shard.id, node.dirId)
    this.#place(shard, nodes)
    return true
  }

  /** Replaces the member `from` with `to`. Amends the last planned move if that needs no extra copying, and otherwise adds a move. */
  replaceMember(shard: DraftShard, from: DraftNode, to: DraftNode, why: PlannedMove['why']): boolean {
    const nodes = withReplacement(shard.members, from, to)
    const { last } = shard
    if (last === null || !this.needsNoExtraCopy(shard, from, to)) return this.move(shard, nodes, why)
    if (!last.before.includes(from)) this.budget.release(shard.id, from.dirId)
    if (!last.before.includes(to)) this.budget.allocate(shard.id, to.dirId)
    last.nodes = nodes
    this.#place(shard, nodes)
    if (sameMembers(nodes, last.before)) {
      this.#moves.splice(this.#moves.indexOf(last), 1)
      shard.last = null
    }
    return true
  }

  /**
   * Whether replacing `from` with `to` needs no extra copying. This holds if the last planned move can add `to` instead of `from`, or if
   * `to` keeps a replica that the move would have removed.
   */
  needsNoExtraCopy({ id, last }: DraftShard, from: DraftNode, to: DraftNode): boolean {
    if (last === null) return false
    // A declining replica is replaced only on a node that is known to have the space.
    if (last.why === 'full' && this.budget.fits(id, to.dirId) !== true) return false
    return last.before.includes(to) ? !last.quarantined.includes(to) : !last.before.includes(from)
  }

  /** Whether a majority of `nodes` is live. A declining replica counts, because it takes entries again when its group needs it. */
  hasQuorum(shard: DraftShard, nodes: readonly DraftNode[] = shard.members): boolean {
    return nodes.filter((node) => stateOf(shard, node) !== 'silent').length * 2 > nodes.length
  }

  /**
   * Whether the node is known to lack the space for a move that only improves the spread or the balance. Such moves would otherwise fill a
   * node again as soon as its declining replicas are gone. The meta group is too small to matter.
   */
  lacksSpace({ id }: DraftShard, { dirId }: DraftNode): boolean {
    return id !== META_GROUP && this.budget.fits(id, dirId) === false
  }

  /**
   * Picks up to `count` nodes to join the `staying` members. Each pick prefers the best spread over failure domains, then the lowest load.
   */
  pickNewMembers(
    shard: Pick<DraftShard, 'id' | 'members'>,
    staying: readonly DraftNode[],
    count: number,
    candidates: readonly DraftNode[] = this.receivers,
  ): DraftNode[] {
    const chosen: DraftNode[] = []
    while (chosen.length < count) {
      const draftNode = this.#pickNewMember(
        shard,
        [...staying, ...chosen],
        staying.length + count,
        chosen,
        candidates,
      )
      if (draftNode === null) break
      chosen.push(draftNode)
    }
    return chosen
  }

  #pickNewMember(
    { id, members }: Pick<DraftShard, 'id' | 'members'>,
    present: readonly DraftNode[],
    size: number,
    chosen: readonly DraftNode[],
    candidates: readonly DraftNode[],
  ): DraftNode | null {
    const penalties: number[] = []
    let best: DraftNode | null = null
    let minPenalty = Infinity
    let load = 0
    let rank = 0
    for (const draftNode of candidates) {
      const known = penalties[draftNode.domainClass]
      if (known !== undefined && (known > minPenalty || (known === minPenalty && draftNode.load > load)))
        continue
      // Break ties between equally loaded nodes with a per-shard hash.
      const own = score(id, draftNode.hash)
      if (known === minPenalty && draftNode.load === load && own <= rank) continue
      // Run these slower checks last, because the checks above already eliminate most nodes.
      if (
        members.includes(draftNode) ||
        chosen.includes(draftNode) ||
        hasWipedPredecessor(draftNode, present)
      )
        continue
      const penalty = (penalties[draftNode.domainClass] =
        known ?? spreadPenalty([...present, draftNode], size))
      if (
        penalty > minPenalty ||
        (penalty === minPenalty && (draftNode.load > load || (draftNode.load === load && own <= rank)))
      )
        continue
      best = draftNode
      minPenalty = penalty
      load = draftNode.load
      rank = own
    }
    return best
  }

  #shardOf({ group: id, replicas, founders, change }: MapGroup, views: PlacementViews): DraftShard {
    const isUndone = change?.cancelled === true
    const members = replicas
      .filter(({ incarnation }) => change === null || isUndone || change.target.includes(incarnation))
      .flatMap(({ node }) => this.byDirId.get(node) ?? [])
    const quarantined = members.filter(({ dirId }) => views.isQuarantined(id, dirId))
    const declining = members.filter(({ dirId }) => views.isDeclining(id, dirId))
    const incarnations = new Map(replicas.map(({ node, incarnation }) => [node, incarnation]))
    const shard: DraftShard = {
      id,
      members: [],
      incarnations,
      founders,
      quarantined,
      declining,
      isFixed: isUndone,
      last: null,
    }
    this.#place(shard, members)
    return shard
  }

  #place(shard: DraftShard, nodes: readonly DraftNode[]): void {
    for (const draftNode of shard.members) {
      draftNode.shards.delete(shard)
      draftNode.load -= 1
    }
    // Forget the state of removed members, because a node that rejoins gets a new replica.
    shard.quarantined = shard.quarantined.filter((draftNode) => nodes.includes(draftNode))
    shard.declining = shard.declining.filter((draftNode) => nodes.includes(draftNode))
    shard.members = nodes.toSorted((one, other) => (one.dirId < other.dirId ? -1 : 1))
    for (const draftNode of nodes) {
      draftNode.shards.add(shard)
      draftNode.load += 1
    }
    this.version += 1
  }
}

/** Returns the state of the shard's replica on the node. A new member counts as current, because it votes only once it has caught up. */
export const stateOf = ({ members, quarantined, declining }: DraftShard, node: DraftNode): ReplicaState =>
  replicaState({
    isInContact: node.isReachable || !members.includes(node),
    isLive: !quarantined.includes(node),
    isDeclining: declining.includes(node),
  })

/**
 * Whether the node was wiped and its old directory is still a member. Adding the node would then give two of three votes to one machine,
 * which has already lost a disk.
 */
export const hasWipedPredecessor = ({ address }: DraftNode, present: readonly DraftNode[]): boolean =>
  present.some((one) => one.isWiped && one.address === address)

/** Returns `staying` without the old, wiped directories of the `joining` nodes. */
export const withoutPredecessorsOf = (
  staying: readonly DraftNode[],
  joining: readonly DraftNode[],
): DraftNode[] => staying.filter((draftNode) => !joining.some((one) => hasWipedPredecessor(one, [draftNode])))

export const withReplacement = (
  members: readonly DraftNode[],
  from: DraftNode,
  to: DraftNode,
): DraftNode[] => [...members.filter((draftNode) => draftNode !== from), to]
