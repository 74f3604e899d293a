// This node's copy of the shard map. It routes and decides nothing. A small file keeps it, so that a restarted node finds its peers.
import {
  BadFrameError,
  decodeShardMap,
  type DirId,
  encodeShardMap,
  type GroupId,
  type MapChange,
  type MapGroup,
  type MapNode,
  META_GROUP,
  type ShardMap,
} from '@quorate/protocol'
import { DamageError } from '@quorate/storage'
import { StateFile, type StateFileDeps } from './state-file.ts'
import type { PlanHolder } from './plan-holder.ts'

/** Name of the file in the data directory. */
export const MAP_FILE = 'map'

export interface MapHolderDeps extends StateFileDeps {
  /** The plan may override the cluster's size limit. */
  readonly plan: Pick<PlanHolder, 'record'>
}

/** Holds the newest map seen. Invariant: the epoch never goes back, and the cluster never changes. */
export class MapHolder {
  #map: ShardMap | null = null
  readonly #file: StateFile
  readonly #changed: ((map: ShardMap) => void)[] = []
  /** Node of each replica, by group and incarnation. Every message needs it. */
  #nodeOfReplica = new Map<GroupId, ReadonlyMap<number, DirId>>()
  #nodes = new Map<DirId, MapNode>()
  /** Number of shards. */
  #shards = 0
  readonly #plan: MapHolderDeps['plan']
  #changes = new Map<GroupId, MapChange>()

  constructor(deps: MapHolderDeps) {
    this.#file = new StateFile(deps, MAP_FILE)
    this.#plan = deps.plan
  }

  get map(): ShardMap | null {
    return this.#map
  }

  /** Bytes that the entries of one shard may take while slots never move; 0 = no limit. */
  get shardBytesMax(): number {
    const { bytesMax } = this
    return bytesMax === 0 ? 0 : Math.max(1, Math.floor(bytesMax / Math.max(1, this.#shards)))
  }

  /** Bytes that the entries of all shards may take; 0 = no limit. */
  get bytesMax(): number {
    return this.#plan.record.plan.maxBytes ?? this.#map?.bytesMax ?? 0
  }

  get epoch(): number {
    return this.#map?.epoch ?? 0
  }

  onChange(listener: (map: ShardMap) => void): void {
    this.#changed.push(listener)
  }

  /** Reads the copy on disk. A damaged one counts as none, since the map also comes from the log and from peers. */
  load(): void {
    try {
      const bytes = this.#file.read()
      if (bytes !== null) this.#set(decodeShardMap(bytes))
    } catch (error) {
      if (!(error instanceof DamageError) && !(error instanceof BadFrameError)) throw error
    }
  }

  /** Takes the map if it is newer than the one held, and of the same cluster. */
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

  /** Returns the incarnation under which `node` hosts the group, by the map; null if it does not. */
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

  /** Returns the group's open change of members; null if there is none. */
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
    this.#shards = map.groups.filter(({ group }) => group !== META_GROUP).length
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
