// A cluster in memory whose planned moves are executed through `changeMembers`, and judged one by one.
import {
  type ClusterPlan,
  type DirId,
  emptyPlan,
  emptyShardMap,
  type GroupId,
  type MapGroup,
  type MapNode,
  META_GROUP,
  type ShardMap,
} from '@quorate/protocol'
import assert from 'node:assert/strict'
import { expect } from 'vitest'
import { changeMembers } from '../src/change-members.ts'
import { type PlacementPlan, type PlacementViews, type PlannedMove, planPlacement } from '../src/index.ts'

export const dirId = (at: number): DirId =>
  (Math.imul(at, 2_654_435_761) >>> 0).toString(16).padStart(8, '0').repeat(4)

/** Each node has a machine of its own until `PlacementWorld.standOn` says otherwise. */
const addressOf = (at: number, machine = at): string => `m${machine}:${at}`

const nodeOf = (at: number): MapNode => ({
  dirId: dirId(at),
  name: `n${at}`,
  peerAddress: addressOf(at),
  clientAddress: `c:${at}`,
})

export const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1)

export const shardsOf = (map: ShardMap): MapGroup[] => map.groups.filter(({ group }) => group !== META_GROUP)

export const hostsOf = (group: MapGroup | undefined): DirId[] => group?.replicas.map(({ node }) => node) ?? []

/** Nodes 1 to `nodes`; for each shard, and for the meta group, the numbers of the nodes that host it. */
export function mapOf(
  nodes: number,
  shards: readonly (readonly number[])[],
  meta: readonly number[] = [1],
): ShardMap {
  let incarnation = 1
  const groups = [meta, ...shards].map((hosts, group): MapGroup => {
    const replicas = hosts.map((at) => ({ incarnation: incarnation++, node: dirId(at) }))
    const founders = group === META_GROUP ? [] : replicas.map((one) => one.incarnation)
    return { group, replicas, founders, change: null, foundedAt: group }
  })
  const empty = { ...emptyShardMap('c'.repeat(32)), slots: new Uint32Array() }
  return { ...empty, epoch: 1, nodes: upTo(nodes).map(nodeOf), nextIncarnation: incarnation, groups }
}

const SHARD_BYTES = 800
const REPLICA_DISK_BYTES = 1_000
const RESERVE_BYTES = 3_000

export class PlacementWorld {
  map: ShardMap
  plan: ClusterPlan
  readonly lost = new Set<DirId>()
  /** Heard by nobody; lost nodes are silent too. */
  readonly silent = new Set<DirId>()
  /** Silent, but heard a moment ago: nobody has noticed yet. */
  readonly remembered = new Set<DirId>()
  /** Heard, but cannot take a replica. */
  readonly full = new Set<DirId>()
  /** Incarnations of damaged replicas. */
  readonly quarantined = new Set<number>()
  /** Incarnations of replicas that have declined entries for long enough. */
  readonly declining = new Set<number>()
  /** For the nodes that report their space, how many more replicas fit beside twice the reserve. */
  readonly room = new Map<DirId, number>()
  /** For each group with an open change the nodes that come, and those that hosted it before. */
  readonly underWay = new Map<
    GroupId,
    { readonly coming: readonly DirId[]; readonly hosts: readonly DirId[] }
  >()
  /** Replicas that were copied to a node. */
  copied = 0
  copiedBytes = 0
  #sizes: readonly number[] = []
  #index = 1_000

  constructor(map: ShardMap, plan: Partial<ClusterPlan> = {}) {
    this.map = map
    this.plan = { ...emptyPlan, movesAtOnce: 4, ...plan }
  }

  readonly views: PlacementViews = {
    isLost: (node) => this.lost.has(node),
    isReachable: (node) => this.remembered.has(node) || !this.#isSilent(node),
    mayJoin: (node) => !this.#isSilent(node) && !this.full.has(node),
    isQuarantined: (group, node) => this.#isQuarantined(group, node),
    isDeclining: (group, node) => this.#isDeclining(group, node),
    hasDeclinedTooLong: (group, node) => this.#isDeclining(group, node),
    spaceOf: (node) => {
      const room = this.room.get(node)
      if (room === undefined) return null
      const sizes = new Map(shardsOf(this.map).map(({ group }) => [group, this.#sizeOf(group)]))
      return { freeBytes: 2 * RESERVE_BYTES + room * REPLICA_DISK_BYTES, reserveBytes: RESERVE_BYTES, sizes }
    },
  }

  /** Lets every node report ample space, and these sizes of the shards 1, 2 and so on. */
  reportSizes(sizes: readonly number[]): this {
    this.#sizes = sizes
    for (const node of this.map.nodes) this.room.set(node.dirId, 1e12)
    return this
  }

  /** Fills the node's disk, so that the replicas of its shards decline entries. */
  fill(at: number): void {
    this.full.add(dirId(at))
    this.room.set(dirId(at), -5)
    for (const { node, incarnation } of shardsOf(this.map).flatMap(({ replicas }) => replicas))
      if (node === dirId(at)) this.declining.add(incarnation)
  }

  /** Puts the nodes on these machines, in their order. */
  standOn(machines: readonly number[]): this {
    const nodes = this.map.nodes.map((node, at) => ({
      ...node,
      peerAddress: addressOf(at + 1, machines[at]),
    }))
    this.map = { ...this.map, nodes }
    return this
  }

  /** Node `at` has lost its disk and came back as node `now`, which listens where it did. */
  wipe(at: number, now: number): void {
    if (at === now) return
    const peerAddress = this.#addressOf(dirId(now)) ?? ''
    const nodes = this.map.nodes.map((node) =>
      node.dirId === dirId(at) ? { ...node, name: `was-${node.dirId}`, peerAddress } : node,
    )
    this.map = { ...this.map, nodes }
    this.silent.add(dirId(at))
  }

  next(isAutomatic = true): PlacementPlan {
    return planPlacement(this.map, this.plan, this.views, isAutomatic)
  }

  /** Executes a move. */
  take(move: PlannedMove): void {
    this.open(move)
    this.finish(move.group)
  }

  /** Begins a change and leaves it open, after a look at whether it is safe. */
  open({ group: id, nodes, why }: PlannedMove): void {
    const hosts = hostsOf(this.#group(id))
    const isLive = (node: DirId): boolean => !this.#isSilent(node) && !this.#isQuarantined(id, node)
    const coming = nodes.filter((node) => !hosts.includes(node))
    const label = `shard ${id} from ${hosts.join()} to ${nodes.join()}, ${why}`
    // Properties make so many moves that `expect` would take most of their time.
    assert(hosts.filter(isLive).length * 2 > hosts.length, `${label}: no live majority before`)
    assert(nodes.filter(isLive).length * 2 > nodes.length, `${label}: no live majority after`)
    for (const node of coming) {
      const room = this.room.get(node)
      if (room !== undefined) this.room.set(node, room - 1)
      assert(this.views.mayJoin(node), `${label}: the node may not join`)
      assert(!this.plan.drained.includes(node), `${label}: the node is drained`)
      const [newest, ...others] = this.map.nodes.filter(
        ({ dirId: one, peerAddress }) => nodes.includes(one) && peerAddress === this.#addressOf(node),
      )
      assert.deepEqual([newest?.dirId, others], [node, []], `${label}: beside its old directory`)
    }
    this.copied += coming.length
    this.copiedBytes += coming.length * this.#sizeOf(id)
    this.map = this.#change({ type: 'assign', group: id, nodes })
    this.underWay.set(id, { coming, hosts })
  }

  /** Ends the open change of a group; `isUndone`: with the members from before it. */
  finish(id: GroupId, isUndone = false): void {
    const group = this.#group(id)
    const { change } = group ?? {}
    if (group === undefined || change == null) throw new Error(`group ${id} has no open change`)
    const old = group.replicas.filter(({ node }) => this.underWay.get(id)?.hosts.includes(node))
    const voters = isUndone ? old.map(({ incarnation }) => incarnation) : change.target
    if (isUndone) this.map = this.#change({ type: 'cancel', group: id, change: change.id })
    this.map = this.#change({ type: 'claim', group: id, change: change.id, term: 1 })
    this.map = this.#change({ type: 'settle', group: id, change: change.id, term: 1, voters })
    this.underWay.delete(id)
  }

  /** Executes the whole plan, and expects that nothing is left to do. Returns it. */
  settle(isAutomatic = true): PlacementPlan {
    const plan = this.next(isAutomatic)
    for (const move of plan.moves) this.take(move)
    expect(this.next(isAutomatic).moves).toEqual([])
    return plan
  }

  /** Replicas on each of these nodes. */
  loads(nodes: readonly number[]): number[] {
    const loads = new Map<DirId, number>()
    for (const group of shardsOf(this.map))
      for (const node of hostsOf(group)) loads.set(node, (loads.get(node) ?? 0) + 1)
    return nodes.map((at) => loads.get(dirId(at)) ?? 0)
  }

  #sizeOf(group: GroupId): number {
    return this.#sizes[group - 1] ?? SHARD_BYTES
  }

  #group(id: number): MapGroup | undefined {
    return this.map.groups.find(({ group }) => group === id)
  }

  #addressOf(node: DirId): string | undefined {
    return this.map.nodes.find((one) => one.dirId === node)?.peerAddress
  }

  #isSilent(node: DirId): boolean {
    return this.silent.has(node) || this.lost.has(node)
  }

  #isDeclining(id: number, node: DirId): boolean {
    if (this.declining.size === 0) return false
    return (
      this.#group(id)?.replicas.some((one) => one.node === node && this.declining.has(one.incarnation)) ===
      true
    )
  }

  #isQuarantined(id: number, node: DirId): boolean {
    const replica = this.#group(id)?.replicas.find((one) => one.node === node)
    return replica !== undefined && this.quarantined.has(replica.incarnation)
  }

  #change(command: Parameters<typeof changeMembers>[1]): ShardMap {
    const result = changeMembers(this.map, command, (this.#index += 1))
    if ('refused' in result) throw new Error(`${command.type} was refused: ${result.refused}`)
    return { ...result.map, epoch: this.#index }
  }
}

/** Fewest moves after which the loads differ by one at most. */
export function fewestMoves(loads: readonly number[]): number {
  const sum = loads.reduce((before, load) => before + load, 0)
  const [least, larger] = [Math.floor(sum / loads.length), sum % loads.length]
  return loads
    .toSorted((one, other) => other - one)
    .reduce((moves, load, at) => moves + Math.max(0, load - least - (at < larger ? 1 : 0)), 0)
}
