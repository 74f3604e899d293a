// The client's knowledge of the cluster: the shard map, what is newer than the map, the last known leader of each group, and the time of
// its log clock.
import { type ClusterId, type GroupId, type ShardMap, type SlotHint, QuorateError } from '@quorate/protocol'
import { type LogTime, tighterTime } from '../time/not-after.ts'

/** How many groups that the map no longer has are remembered: as many as a cluster has at most. */
const FORMER_GROUPS_MAX = 1_024

interface Route {
  /** Client address of the leader that a node named or that answered as one; null if none is known: then the candidate is asked. */
  leader: string | null
  /** The leader that last answered as one. */
  announced: string | null
  /** Which replica is asked while no leader is known. All calls ask the same one, so that their order is kept. */
  candidate: number
  time: LogTime | null
  /** When its leader last answered anything, monotonic ms. */
  answeredAt: number
}

export class Topology {
  readonly seeds: readonly string[]
  #map: ShardMap | null = null
  /** Client addresses of the hosts of each group, also of groups that the map no longer has: an open attempt is settled there. */
  #addresses = new Map<GroupId, readonly string[]>()
  /** Slots that have left the shard that the map names, and where they went. */
  readonly #hints = new Map<number, GroupId>()
  readonly #routes = new Map<GroupId, Route>()

  constructor(seeds: readonly string[]) {
    this.seeds = seeds
  }

  get map(): ShardMap | null {
    return this.#map
  }

  get epoch(): number {
    return this.#map?.epoch ?? 0
  }

  get clusterId(): ClusterId | null {
    return this.#map?.clusterId ?? null
  }

  /**
   * Takes the map if it is newer. Returns whether it was.
   * @throws QuorateError `WRONG_CLUSTER` for the map of another cluster: a node of that one now has an address that was known here.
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
    // A leader that no longer hosts its group does not lead it. If it stayed here, every attempt would go to it and be refused.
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
   * Follows a hint for the slots that this client believes to be where they were refused: for any other slot it has newer news. Hints count
   * until the next map, which may not have them yet: then they are given once more.
   */
  follow({ from, to, leader, slots }: SlotHint): void {
    const isMapped = this.#map?.groups.some(({ group }) => group === to) === true
    // Only hints know a shard that is newer than the map, and an earlier one may name a leader that has died since.
    if (!isMapped && leader !== null) this.#addresses.set(to, [leader])
    if (!this.#addresses.has(to)) return
    for (const slot of slots) if (this.groupOf(slot) === from) this.#hints.set(slot, to)
  }

  /** Returns the client address of every node, then the addresses that the user gave. */
  allAddresses(): readonly string[] {
    const known = this.#map?.nodes.map((node) => node.clientAddress) ?? []
    return [...new Set([...known, ...this.seeds])]
  }

  /** Returns where the next attempt for a group goes; null if the map names no replica. */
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

  /** Notes that the node at `address` answered as the group's leader. Returns true if another one did so last, or none. */
  recordLeader(group: GroupId, address: string): boolean {
    const route = this.#route(group)
    route.leader = address
    if (route.announced === address) return false
    route.announced = address
    return true
  }

  /** Notes that the node at `address` said that it does not lead. `hint` is the client address of the leader that it named, if any. */
  recordNotLeader(group: GroupId, address: string, hint: string | null): void {
    this.avoid(group, address)
    if (hint !== null && hint !== address) this.#route(group).leader = hint
  }

  /** Sends the next attempt elsewhere, as `address` failed to answer. A later answer from there makes it the leader again. */
  avoid(group: GroupId, address: string): void {
    const route = this.#route(group)
    const addresses = this.#addresses.get(group) ?? []
    if (route.leader === address) route.leader = null
    if (addresses[route.candidate % addresses.length] !== address) return
    route.candidate += 1
    // All hosts have been asked in vain: the slots may have gone back, and nobody here would say so.
    if (route.candidate % addresses.length === group % addresses.length) this.#dropHintsTo(group)
  }

  /** Whether a hint leads to the group, so that a slot may still be on its way there. */
  isHintTarget(group: GroupId): boolean {
    for (const to of this.#hints.values()) if (to === group) return true
    return false
  }

  /** Forgets the hints that lead to a group. */
  #dropHintsTo(group: GroupId): void {
    for (const [slot, to] of this.#hints) if (to === group) this.#hints.delete(slot)
  }

  /** The same for all groups, as the node is silent. Each that it led would else wait for a whole attempt before it finds out. */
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
