// The client's view of the cluster: the shard map, slot move hints that are newer than the map, and each group's last known leader and log
// time.
import { type ClusterId, type GroupId, type ShardMap, type SlotHint, QuorateError } from '@quorate/protocol'
import { type LogTime, tighterTime } from '../time/not-after.ts'

/** How many groups are remembered after their removal from the map. Equals the maximum number of groups in a cluster. */
const FORMER_GROUPS_MAX = 1_024

interface Route {
  /** The leader's client address, from a leader hint or from its own answer. While this is null, requests are sent to `candidate`. */
  leader: string | null
  /** The address of the last node that answered as the leader. */
  announced: string | null
  /** The index of the replica to try while no leader is known. All calls use the same replica, which preserves their order. */
  candidate: number
  time: LogTime | null
  /** When the group's leader last responded, in monotonic ms. */
  answeredAt: number
}

export class Topology {
  readonly seeds: readonly string[]
  #map: ShardMap | null = null
  /**
   * The client addresses of each group's hosts. Includes groups that were removed from the map, because writes with an unknown outcome must
   * be resolved there.
   */
  #addresses = new Map<GroupId, readonly string[]>()
  /** The new shard of each slot that has moved since the map was issued. */
  readonly #hints = new Map<number, GroupId>()
  readonly #routes = new Map<GroupId, Route>()

  constructor(seeds: readonly string[]) {
    this.seeds = seeds
  }

  get map(): ShardMap | null {
    return this.#map
  }

  /** Whether the map assigns any slots. A node accepts clients even before its cluster is formed, and then sends a map without assignments. */
  get isServing(): boolean {
    return this.#map?.slots.some((group) => group !== 0) === true
  }

  get epoch(): number {
    return this.#map?.epoch ?? 0
  }

  get clusterId(): ClusterId | null {
    return this.#map?.clusterId ?? null
  }

  /**
   * Adopts the map if it is newer, and returns whether it was.
   * @throws QuorateError `WRONG_CLUSTER` if the map belongs to another cluster, one of whose nodes has taken over a known address.
   */
  adopt(map: ShardMap): boolean {
    if (this.#map !== null && map.clusterId !== this.#map.clusterId) {
      throw new QuorateError(
        'WRONG_CLUSTER',
        'not-done',
        `the node belongs to cluster ${map.clusterId}, expected ${this.#map.clusterId}`,
      )
    }
    if (this.#map !== null && map.epoch <= this.#map.epoch) return false
    this.#map = map
    this.#hints.clear()
    const clientAddress = new Map(map.nodes.map((node) => [node.dirId, node.clientAddress]))
    const mapped = new Set(map.groups.map(({ group }) => group))
    const former = [...this.#addresses].filter(([group]) => !mapped.has(group))
    this.#addresses = new Map([
      ...former.slice(-FORMER_GROUPS_MAX),
      ...map.groups.map(
        ({ group, replicas }) =>
          [group, replicas.flatMap((replica) => clientAddress.get(replica.node) ?? [])] as const,
      ),
    ])
    // Forget leaders that no longer host their group. Otherwise every attempt would be sent to them and be refused.
    for (const [group, route] of this.#routes)
      if (route.leader !== null && this.#addresses.get(group)?.includes(route.leader) === false)
        route.leader = null
    return true
  }

  /** Returns the group that has a slot, as far as this client knows; 0 if there is none. */
  groupOf(slot: number): GroupId {
    const hinted = this.#hints.size === 0 ? undefined : this.#hints.get(slot)
    return hinted ?? this.#map?.slots[slot] ?? 0
  }

  /**
   * Applies a node's hint that slots have moved from shard `from` to shard `to`. Slots that this client no longer routes to `from` are
   * skipped, because the client has newer information.
   *
   * Hints last until the next map. If that map does not include the move yet, the node sends the hint again.
   */
  follow({ from, to, leader, slots }: SlotHint): void {
    const isMapped = this.#map?.groups.some(({ group }) => group === to) === true
    // A shard that is not in the map yet is known only from hints. Use the latest hint's leader, because an earlier leader may have died.
    if (!isMapped && leader !== null) this.#addresses.set(to, [leader])
    if (!this.#addresses.has(to)) return
    for (const slot of slots) if (this.groupOf(slot) === from) this.#hints.set(slot, to)
  }

  /** Returns the client address of every node, then the addresses that the user gave. */
  allAddresses(): readonly string[] {
    const known = this.#map?.nodes.map((node) => node.clientAddress) ?? []
    return [...new Set([...known, ...this.seeds])]
  }

  /** Returns the address for the next attempt at a group; null if the map lists no replica. */
  addressFor(group: GroupId): string | null {
    const { leader, candidate } = this.#route(group)
    if (leader !== null) return leader
    const addresses = this.#addresses.get(group) ?? []
    return addresses[candidate % addresses.length] ?? null
  }

  /** Returns the client addresses of all replicas of a group. */
  replicasOf(group: GroupId): readonly string[] {
    return this.#addresses.get(group) ?? []
  }

  /** Returns the client address of the last known leader; null if none is known. */
  leaderOf(group: GroupId): string | null {
    return this.#route(group).leader
  }

  /** Records that the node at `address` answered as the group's leader. Returns true if this is a new leader. */
  recordLeader(group: GroupId, address: string): boolean {
    const route = this.#route(group)
    route.leader = address
    if (route.announced === address) return false
    route.announced = address
    return true
  }

  /** Records that the node at `address` is not the leader. `hint` is the leader's client address according to that node, if any. */
  recordNotLeader(group: GroupId, address: string, hint: string | null): void {
    this.avoid(group, address)
    if (hint !== null && hint !== address) this.#route(group).leader = hint
  }

  /**
   * Routes the group's next attempt away from `address`, which failed to answer. A later answer from that node restores it as the leader.
   */
  avoid(group: GroupId, address: string): void {
    const route = this.#route(group)
    const addresses = this.#addresses.get(group) ?? []
    if (route.leader === address) route.leader = null
    if (addresses[route.candidate % addresses.length] !== address) return
    route.candidate += 1
    // After all of the group's hosts have failed, drop the hints that route moved slots to this group. The slots may have moved back, and
    // unreachable hosts cannot report that.
    if (route.candidate % addresses.length === group % addresses.length) this.#dropHintsTo(group)
  }

  /** Whether any move hint points to the group, in which case a slot may still be arriving there. */
  isHintTarget(group: GroupId): boolean {
    for (const to of this.#hints.values()) if (to === group) return true
    return false
  }

  #dropHintsTo(group: GroupId): void {
    for (const [slot, to] of this.#hints) if (to === group) this.#hints.delete(slot)
  }

  /** Avoids an unresponsive node for all groups. Otherwise each group that it led would have to wait for its own attempt to time out. */
  avoidEverywhere(address: string): void {
    for (const group of this.#addresses.keys()) this.avoid(group, address)
  }

  answeredAt(group: GroupId): number {
    return this.#route(group).answeredAt
  }

  timeOf(group: GroupId): LogTime | null {
    return this.#route(group).time
  }

  noteTime(group: GroupId, time: LogTime): void {
    const route = this.#route(group)
    route.time = tighterTime(route.time, time)
    route.answeredAt = time.receivedAt
  }

  #route(group: GroupId): Route {
    const known = this.#routes.get(group)
    if (known !== undefined) return known
    const route: Route = {
      leader: null,
      announced: null,
      candidate: group,
      time: null,
      answeredAt: -Infinity,
    }
    this.#routes.set(group, route)
    return route
  }
}
