// This node's copy of the shard map. It is used for routing and is not authoritative. It is persisted in a small file, so that a restarted
// node can find its peers.
import {
  BadFrameError,
  decodeShardMap,
  type DirId,
  encodeShardMap,
  type GroupId,
  type MapChange,
  type MapGroup,
  type MapNode,
  type ShardMap,
} from '@quorate/protocol'
import { DamageError } from '@quorate/storage'
import { StateFile, type StateFileDeps } from './state-file.ts'
import type { PlanHolder } from './plan-holder.ts'

/** Name of the file in the data directory. */
export const MAP_FILE = 'map'

export interface MapHolderDeps extends StateFileDeps {
  /** The plan may override the map's size limit, if an operator has changed it. */
  readonly plan: Pick<PlanHolder, 'record'>
}

/** Holds the newest map seen. Invariant: the epoch never goes back, and the cluster never changes. */
export class MapHolder {
  #map: ShardMap | null = null
  /** The last result of `withCurrentLimit`, or null if the map has changed since. */
  #limited: ShardMap | null = null
  readonly #file: StateFile
  readonly #changed: ((map: ShardMap) => void)[] = []
  /** The node of each replica, by group and incarnation. Indexed because every message needs this lookup. */
  #nodeOfReplica = new Map<GroupId, ReadonlyMap<number, DirId>>()
  #nodes = new Map<DirId, MapNode>()
  readonly #plan: MapHolderDeps['plan']
  #changes = new Map<GroupId, MapChange>()

  constructor(deps: MapHolderDeps) {
    this.#file = new StateFile(deps, MAP_FILE)
    this.#plan = deps.plan
  }

  get map(): ShardMap | null {
    return this.#map
  }

  /** The size limit for the entries of all shards together, or 0 for no limit. */
  get bytesMax(): number {
    return this.#plan.record.plan.maxBytes ?? this.#map?.bytesMax ?? 0
  }

  /** The map with the plan's size limit, because `map` keeps the limit of the bootstrap. It stays the same object until either changes. */
  get withCurrentLimit(): ShardMap | null {
    const { bytesMax } = this
    if (this.#map !== null && this.#limited?.bytesMax !== bytesMax) this.#limited = { ...this.#map, bytesMax }
    return this.#limited
  }

  get epoch(): number {
    return this.#map?.epoch ?? 0
  }

  onChange(listener: (map: ShardMap) => void): void {
    this.#changed.push(listener)
  }

  /** Loads the map from disk. A damaged file is ignored, because the map also arrives from the log and from peers. */
  load(): void {
    try {
      const bytes = this.#file.read()
      if (bytes !== null) this.#set(decodeShardMap(bytes))
    } catch (error) {
      if (!(error instanceof DamageError) && !(error instanceof BadFrameError)) throw error
    }
  }

  /** Adopts `map` if it belongs to the same cluster and is newer than the current map. */
  offer(map: ShardMap): void {
    if (this.#map !== null && (map.clusterId !== this.#map.clusterId || map.epoch <= this.#map.epoch)) return
    this.#set(map)
    this.#file.write(() => encodeShardMap(map))
    for (const listener of this.#changed) listener(map)
  }

  group(id: GroupId): MapGroup | null {
    return this.#map?.groups.find(({ group }) => group === id) ?? null
  }

  nodeOf(group: GroupId, incarnation: number): DirId | null {
    return this.#nodeOfReplica.get(group)?.get(incarnation) ?? null
  }

  /** Returns the incarnation of the group's replica on `node` according to the map, or null if there is none. */
  incarnationAt(group: GroupId, node: DirId): number | null {
    return this.group(group)?.replicas.find((one) => one.node === node)?.incarnation ?? null
  }

  hosts(node: DirId, group: GroupId): boolean {
    return this.incarnationAt(group, node) !== null
  }

  /** Returns the nodes that host the group. */
  hostsOf(group: GroupId): readonly DirId[] {
    return [...new Set(this.#nodeOfReplica.get(group)?.values())]
  }

  /** Returns the group's pending membership change, or null if there is none. */
  changeOf(group: GroupId): MapChange | null {
    return this.#changes.get(group) ?? null
  }

  isRemoved(dirId: DirId): boolean {
    return this.#map?.removed.includes(dirId) ?? false
  }

  get changes(): ReadonlyMap<GroupId, MapChange> {
    return this.#changes
  }

  node(dirId: DirId): MapNode | null {
    return this.#nodes.get(dirId) ?? null
  }

  #set(map: ShardMap): void {
    this.#map = map
    this.#limited = null
    this.#nodes = new Map(map.nodes.map((node) => [node.dirId, node]))
    this.#changes = new Map(
      map.groups.flatMap(({ group, change }) => (change === null ? [] : [[group, change] as const])),
    )
    this.#nodeOfReplica = new Map(
      map.groups.map(({ group, replicas }) => [
        group,
        new Map(replicas.map(({ incarnation, node }) => [incarnation, node])),
      ]),
    )
  }
}
