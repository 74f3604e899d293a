// The placement that a plan works on: each planned move changes it at once, so that the next one is chosen for what will be.
import type { ClusterPlan, DirId, GroupId, MapGroup, ShardMap } from '@quorate/protocol'
import { sameMembers } from './members.ts'
import { score } from './placement.ts'
import type { PlacementViews, PlannedMove } from './placement-plan.ts'
import {
  spreadPenalty,
  classifyDomains,
  LABELS_PENALTY,
  MACHINE_PENALTY,
  type FailureDomain,
  failureDomainsOf,
} from './spread.ts'
import { isSuperseded } from './superseded.ts'

/** A node, with what is known of it. */
export interface DraftNode extends FailureDomain {
  readonly dirId: DirId
  readonly name: string
  /** Where other nodes reach it. A wiped node listens where its old directory did. */
  readonly address: string
  readonly hash: number
  readonly isLost: boolean
  readonly isReachable: boolean
  /** Another directory has its name and address. */
  readonly isWiped: boolean
  /** An operator wants it to be empty, or it leaves the cluster. */
  readonly isDrained: boolean
  /** Returns false also for nodes that were wiped: what they hosted is lost soon. */
  readonly mayHost: boolean
  /** Another replica may be copied to it now. */
  readonly mayJoin: boolean
  readonly shards: Set<DraftShard>
  /** Counts `shards`; kept beside them, as plans compare it a million times. */
  load: number
  /** Nodes of one kind spread the copies of any shard equally well, as long as none of them hosts it. */
  readonly domainClass: number
}

export interface DraftShard {
  readonly id: GroupId
  members: readonly DraftNode[]
  /** Incarnations that it has now, by node: the lowest has been there for the longest. */
  readonly incarnations: ReadonlyMap<DirId, number>
  /** Members whose replica is damaged. */
  quarantined: readonly DraftNode[]
  /** Something else decides on the members: an order, or the group's own log while a change is undone. */
  isFixed: boolean
  /** The last planned move, which may still be changed as nothing is copied yet. */
  last: DraftMove | null
}

interface DraftMove {
  readonly shard: DraftShard
  readonly before: readonly DraftNode[]
  /** Those of them whose replica was damaged. */
  readonly quarantined: readonly DraftNode[]
  nodes: readonly DraftNode[]
  readonly why: PlannedMove['why']
}

export class PlacementDraft {
  /** By directory: plans do not depend on the order of nodes in the map. */
  readonly allNodes: readonly DraftNode[]
  /** Nodes to which replicas may be copied now. */
  readonly receivers: readonly DraftNode[]
  readonly byDirId: ReadonlyMap<DirId, DraftNode>
  readonly shards: readonly DraftShard[]
  readonly #moves: DraftMove[] = []
  /** Rises with each change of the placement. */
  version = 0
  /** What a better spread has to mend before a copy moves for it. */
  readonly minPenaltyGain: number
  /** The first thing that is in the way of a move. */
  waits: string | null = null

  constructor(map: ShardMap, groups: readonly MapGroup[], plan: ClusterPlan, views: PlacementViews) {
    this.minPenaltyGain = views.spreadOverMachines ? MACHINE_PENALTY : LABELS_PENALTY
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
        // Not spread into it: V8 reads fields of such objects thirty times as slowly.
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
          // A wiped directory may have been heard a moment ago; it never will be again.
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
    this.shards = groups.map((group) => this.#shardOf(group, views))
  }

  get moves(): PlannedMove[] {
    return this.#moves.map(({ shard, nodes, why }) => ({
      group: shard.id,
      nodes: nodes.map(({ dirId }) => dirId),
      why,
    }))
  }

  /** Notes what is in the way of a move; people are told the first. */
  noteBlocker(why: string): void {
    this.waits ??= why
  }

  /** Changes the members of a shard; returns false, and changes nothing, where the old or the new ones would have no live quorum. */
  move(shard: DraftShard, nodes: readonly DraftNode[], why: PlannedMove['why']): boolean {
    if (!this.hasQuorum(shard) || !this.hasQuorum(shard, nodes)) return false
    const move = { shard, before: shard.members, quarantined: shard.quarantined, nodes, why }
    this.#moves.push(move)
    shard.last = move
    this.#place(shard, nodes)
    return true
  }

  /** Puts `to` in the place of `from`: by another move, or by a change of the last planned one where that copies nothing more. */
  replaceMember(shard: DraftShard, from: DraftNode, to: DraftNode, why: PlannedMove['why']): boolean {
    const nodes = withReplacement(shard.members, from, to)
    const { last } = shard
    if (last === null || !this.needsNoExtraCopy(shard, from, to)) return this.move(shard, nodes, why)
    last.nodes = nodes
    this.#place(shard, nodes)
    if (sameMembers(nodes, last.before)) {
      this.#moves.splice(this.#moves.indexOf(last), 1)
      shard.last = null
    }
    return true
  }

  /**
   * Returns true if nothing more is copied where `to` takes the place of `from`: it comes with the last planned move instead of `from`, or keeps
   * the replica that this move would remove.
   */
  needsNoExtraCopy({ last }: DraftShard, from: DraftNode, to: DraftNode): boolean {
    if (last === null) return false
    return last.before.includes(to) ? !last.quarantined.includes(to) : !last.before.includes(from)
  }

  /** Members that come are live, as nobody else is let in. */
  hasQuorum({ members, quarantined }: DraftShard, nodes: readonly DraftNode[] = members): boolean {
    const live = nodes.filter(
      (draftNode) =>
        !members.includes(draftNode) || (draftNode.isReachable && !quarantined.includes(draftNode)),
    )
    return live.length * 2 > nodes.length
  }

  /** Returns up to `count` nodes that may join these of the shard, each time one that spreads them best, then one that hosts the fewest. */
  pickNewMembers(
    shard: Pick<DraftShard, 'id' | 'members'>,
    staying: readonly DraftNode[],
    count: number,
  ): DraftNode[] {
    const chosen: DraftNode[] = []
    while (chosen.length < count) {
      const draftNode = this.#pickNewMember(shard, [...staying, ...chosen], staying.length + count, chosen)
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
  ): DraftNode | null {
    const penalties: number[] = []
    let best: DraftNode | null = null
    let minPenalty = Infinity
    let load = 0
    let rank = 0
    for (const draftNode of this.receivers) {
      const known = penalties[draftNode.domainClass]
      if (known !== undefined && (known > minPenalty || (known === minPenalty && draftNode.load > load)))
        continue
      // Equally loaded nodes are ordered for each shard in another way.
      const own = score(id, draftNode.hash)
      if (known === minPenalty && draftNode.load === load && own <= rank) continue
      // Looked up last, as most nodes are worse anyway.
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

  #shardOf({ group: id, replicas, change }: MapGroup, views: PlacementViews): DraftShard {
    const isUndone = change?.cancelled === true
    const members = replicas
      .filter(({ incarnation }) => change === null || isUndone || change.target.includes(incarnation))
      .flatMap(({ node }) => this.byDirId.get(node) ?? [])
    const quarantined = members.filter(({ dirId }) => views.isQuarantined(id, dirId))
    const incarnations = new Map(replicas.map(({ node, incarnation }) => [node, incarnation]))
    const shard: DraftShard = { id, members: [], incarnations, quarantined, isFixed: isUndone, last: null }
    this.#place(shard, members)
    return shard
  }

  #place(shard: DraftShard, nodes: readonly DraftNode[]): void {
    for (const draftNode of shard.members) {
      draftNode.shards.delete(shard)
      draftNode.load -= 1
    }
    // A member that goes and comes again is another replica.
    shard.quarantined = shard.quarantined.filter((draftNode) => nodes.includes(draftNode))
    shard.members = nodes.toSorted((one, other) => (one.dirId < other.dirId ? -1 : 1))
    for (const draftNode of nodes) {
      draftNode.shards.add(shard)
      draftNode.load += 1
    }
    this.version += 1
  }
}

/**
 * Returns true if the old directory of the wiped node is still a member: two of three votes would then be those of one machine, which has
 * lost a disk already.
 */
export const hasWipedPredecessor = ({ address }: DraftNode, present: readonly DraftNode[]): boolean =>
  present.some((one) => one.isWiped && one.address === address)

/** Returns those that may stay beside the nodes that come: all but their old directories. */
export const withoutPredecessorsOf = (
  staying: readonly DraftNode[],
  joining: readonly DraftNode[],
): DraftNode[] => staying.filter((draftNode) => !joining.some((one) => hasWipedPredecessor(one, [draftNode])))

export const withReplacement = (
  members: readonly DraftNode[],
  from: DraftNode,
  to: DraftNode,
): DraftNode[] => [...members.filter((draftNode) => draftNode !== from), to]
