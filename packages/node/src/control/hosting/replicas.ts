// This node's replicas, by group. Recovers them at startup, creates and removes them to match the shard map, and dispatches messages and
// sync notifications to them.
import { isReplicaRemoved } from '@quorate/cluster'
import { asError, type ProcessMemory } from '@quorate/runtime'
import {
  BadFrameError,
  type DirId,
  encodeConfiguration,
  type GroupId,
  META_GROUP,
  type PeerFrame,
  type ShardMap,
} from '@quorate/protocol'
import { type Configuration, InvariantViolation, type Recovered } from '@quorate/raft'
import { BadStateError } from '@quorate/state-machine'
import { DamagedRowError, DamageError, type RecoveredReplica, type ReplicaHead } from '@quorate/storage'
import type { NodeContext } from '../../base/context.ts'
import {
  validateMessage,
  validateSnapshot,
  PeerFault,
} from '../../replication/heartbeat/message-validation.ts'
import { type ReplicaStart, type HostedReplica, hostReplica, type HostReplicaDeps } from './host-replica.ts'
import { recoverReplica } from './recover.ts'
import { CacheMaintainer } from './cache-maintainer.ts'
import { isMember, provesExclusion, removeReplica } from './removal.ts'
import { Replica } from '../../replication/group/replica.ts'

export interface ReplicasDeps extends HostReplicaDeps, Pick<NodeContext, 'self' | 'boot'> {
  readonly processMemory: ProcessMemory | null
  readonly level: { readonly outdatedReason: string | null }
  /** Notified when this node starts or stops hosting a replica of the meta group. */
  readonly meta: { hosted(replica: Replica): void; left(): void }
}

export class Replicas {
  readonly #deps: ReplicasDeps
  readonly #hosted = new Map<GroupId, HostedReplica>()
  readonly #caches: CacheMaintainer
  /** Replicas that wait for a sync of the log. */
  readonly #waiting = new Set<Replica>()
  /**
   * Replicas quarantined before this start or during recovery. They send no messages, but appear in the status until the map drops them.
   */
  readonly #quarantined = new Map<GroupId, RecoveredReplica>()
  /** The highest incarnation of each group that this data directory has hosted. Incarnations up to that number are never created again. */
  readonly #latestIncarnations = new Map<GroupId, number>()
  /** Groups whose replica is being created or removed. No other change to such a group starts meanwhile. */
  readonly #busy = new Set<GroupId>()
  /**
   * False until recovery has finished. No replica is created before then, because a replica that seems to be missing may yet be recovered.
   */
  #recovered = false
  #map: ShardMap | null = null
  #snapshots = 0

  constructor(deps: ReplicasDeps) {
    this.#deps = deps
    this.#caches = new CacheMaintainer(deps.host, this.#hosted, deps.processMemory)
  }

  get(group: GroupId): HostedReplica | undefined {
    return this.#hosted.get(group)
  }

  all(): Iterable<HostedReplica> {
    return this.#hosted.values()
  }

  /**
   * Returns the node that leads the group, according to the local replica. Returns null if the leader is unknown or there is no local
   * replica.
   */
  leaderOf(group: GroupId): DirId | null {
    const leader = this.#hosted.get(group)?.replica.raft.leader ?? null
    return leader === null ? null : this.#deps.host.map.nodeOf(group, leader)
  }

  /** The total size of the entries and stored answers of all local shards. */
  get storedBytes(): number {
    let all = 0
    for (const { bytes } of this.storedByShard()) all += bytes
    return all
  }

  /** Yields the size of the entries and stored answers of each local shard. */
  *storedByShard(): Iterable<{ readonly group: GroupId; readonly bytes: number }> {
    for (const [group, { shard }] of this.#hosted)
      if (shard !== null) yield { group, bytes: shard.state.stats.bytes + shard.state.storedAnswerBytes }
  }

  /**
   * Returns the bytes of changed entries that the group's replica holds in memory until the next checkpoint. Returns 0 for a replica that
   * is not live, because no checkpoint would free them.
   */
  overlayBytes(group: GroupId): number {
    const { replica, shard } = this.#hosted.get(group) ?? {}
    return replica?.condition === 'live' ? (shard?.state.overlayBytes ?? 0) : 0
  }

  /** Returns true if this node has hosted this incarnation or a later one, so that it must not be created again. */
  isIncarnationUsed(group: GroupId, incarnation: number): boolean {
    return incarnation <= (this.#latestIncarnations.get(group) ?? 0)
  }

  /** Called at every heartbeat. */
  tick(): void {
    this.#caches.tick()
  }

  /** Stops all replicas if this release lacks the cluster's level. They would skip the entries that they cannot decode (rule 46). */
  stopIfOutdated(): void {
    const reason = this.#deps.level.outdatedReason
    if (reason !== null) for (const { replica } of this.#hosted.values()) replica.stop(reason)
  }

  /** Closes all replicas at shutdown. */
  close(): void {
    this.#caches.close()
    for (const { replica, shard, sender } of this.#hosted.values()) {
      replica.close()
      shard?.close()
      sender.stop()
    }
  }

  /** Returns the replicas that were quarantined before this start or during recovery. */
  quarantined(): RecoveredReplica[] {
    return [...this.#quarantined.values()]
  }

  /** Returns the groups whose local replica is quarantined, whether that happened in this run or earlier. */
  quarantinedGroups(): GroupId[] {
    const now = [...this.#hosted.values()].filter(({ replica }) => replica.condition === 'condemned')
    return [...new Set([...this.#quarantined.keys(), ...now.map(({ replica }) => replica.group)])]
  }

  /** Recovers the replicas found on disk. Live replicas resume, and the others are only recorded. */
  async recover(): Promise<void> {
    const { storage } = this.#deps
    await this.#dropOrphanedRows()
    for (const { log, head } of storage.replicas) {
      this.#latestIncarnations.set(log.group, log.incarnation)
      if (log.state === 'live') await this.#recoverOrQuarantine(log, head)
      else if (log.state === 'condemned') this.#trackQuarantined(log)
      // The node crashed after logging the replica's removal, so finish deleting its data.
      else if (storage.store.remembers(log.group)) this.#end(log.group, null, () => head?.generation ?? null)
    }
    this.#recovered = true
    if (this.#map !== null) this.applyMap(this.#map)
  }

  /**
   * Creates the new replicas that the map assigns to this node, and removes the replicas that the map has dropped. Only the map causes
   * replicas to be created.
   */
  applyMap(map: ShardMap): void {
    this.#map = map
    // A damaged data directory may have lost replicas, and they must not be recreated as if they were new.
    const { damage, store } = this.#deps.storage
    if (!this.#recovered || damage !== null || store.damage !== null) return
    const groups = new Map(map.groups.map((group) => [group.group, group]))
    for (const { replica } of this.#hosted.values())
      if (isReplicaRemoved(map, groups.get(replica.group), replica.incarnation)) this.#remove(replica.group)
    for (const { group, incarnation } of this.#quarantined.values())
      if (isReplicaRemoved(map, groups.get(group), incarnation)) this.#remove(group)
    for (const { group, replicas, founders } of map.groups) {
      const own = replicas.find((one) => one.node === this.#deps.self)
      if (own === undefined || this.#hosted.has(group) || this.#busy.has(group)) continue
      if (this.isIncarnationUsed(group, own.incarnation)) continue
      // A group's initial members start with the initial voter list. Later members learn the configuration from the log.
      const voters = founders.includes(own.incarnation) ? founders : []
      this.create(group, own.incarnation, { voters, outgoing: [], learners: [], learnersNext: [] }).catch(
        this.#failed,
      )
    }
  }

  /** Creates a replica. Its `created` record is synced before the replica sends any message. */
  async create(group: GroupId, incarnation: number, configuration: Configuration): Promise<void> {
    const { host } = this.#deps
    this.#busy.add(group)
    this.#latestIncarnations.set(group, incarnation)
    this.#quarantined.delete(group)
    await host.journal.whenSynced(
      host.journal.append({
        kind: 'created',
        group,
        incarnation,
        configuration: encodeConfiguration(configuration),
      }),
    )
    const recovered: Recovered = {
      hardState: { currentTerm: 0, votedFor: null },
      compacted: { index: 0, term: 0 },
      terms: [],
      lastIndex: 0,
      configurations: [{ index: 0, configuration }],
      commitIndex: 0,
      appliedIndex: 0,
    }
    await this.#host({
      group,
      incarnation,
      recovered,
      head: null,
      configuration,
      configurationIndex: 0,
      lastStamp: 0,
    })
    this.#busy.delete(group)
    host.event({ code: 'replica_created', group, incarnation })
    // The map may have changed meanwhile.
    if (this.#map !== null) this.applyMap(this.#map)
  }

  /** Notifies replicas that the log is synced up to `ticket`. Visits only the waiting replicas, because a node may host a thousand. */
  synced(ticket: number): void {
    for (const replica of this.#waiting) if (!replica.synced(ticket)) this.#waiting.delete(replica)
  }

  /**
   * Handles a frame for one of this node's replicas. Frames for another incarnation are ignored. Throws a `PeerFault` if no correct peer
   * could have sent the frame.
   */
  receive(
    peer: DirId,
    frame: Extract<PeerFrame, { type: 'messages' | 'snapshotChunk' | 'snapshotAnswer' | 'stateHash' }>,
  ): void {
    const { map, peers } = this.#deps.host
    if (frame.type === 'messages') {
      for (const message of frame.messages) {
        const hosted = this.#hosted.get(message.group)
        if (hosted?.replica.incarnation !== message.to) continue
        const { appliedConfigurationIndex: configurationIndex, condition } = hosted.replica
        // Notify a sender that has been removed, but still handle its message, because it may know a newer configuration than this replica.
        if (condition === 'live' && provesExclusion(hosted.replica, message.from))
          peers.send(peer, { type: 'excluded', group: message.group, to: message.from, configurationIndex })
        if (map.nodeOf(message.group, message.from) !== peer) continue
        throwIfInvalid(validateMessage(hosted.replica.raft, message))
        hosted.replica.receive(message)
      }
      return
    }
    const hosted = this.#hosted.get(frame.group)
    if (hosted === undefined || map.nodeOf(frame.group, frame.from) !== peer) return
    if (frame.type === 'stateHash') return hosted.hashes.record(frame.from, frame.index, frame.hash)
    if (hosted.replica.incarnation !== frame.to) return
    if (frame.type === 'snapshotChunk') {
      throwIfInvalid(validateSnapshot(hosted.replica.raft, frame))
      hosted.receiver.receive(frame)
    } else hosted.sender.answered(frame)
  }

  /**
   * Removes a replica that is missing from a peer's committed configuration at `configurationIndex` (docs/internals/node.md, "How a removed
   * replica finds out").
   */
  excluded({ group, to, configurationIndex }: Extract<PeerFrame, { type: 'excluded' }>): void {
    const replica = this.#hosted.get(group)?.replica
    if (replica?.incarnation !== to) return
    // Absence from a configuration only proves removal if this replica was a member of an earlier one. Otherwise it may simply not have
    // been added yet.
    const { appliedConfiguration, appliedConfigurationIndex } = replica
    if (!isMember(appliedConfiguration, to) || configurationIndex <= appliedConfigurationIndex) return
    this.#remove(group)
  }

  /**
   * Removes a replica. It stops sending and receiving messages immediately. The removal record is written, and the rows are then deleted,
   * asynchronously.
   */
  #remove(group: GroupId): void {
    const hosted = this.#hosted.get(group)
    const incarnation = hosted?.replica.incarnation ?? this.#quarantined.get(group)?.incarnation
    if (incarnation === undefined || this.#busy.has(group)) return
    hosted?.replica.leave()
    hosted?.sender.stop()
    this.#hosted.delete(group)
    this.#caches.divide()
    this.#quarantined.delete(group)
    if (group === META_GROUP) this.#deps.meta.left()
    const { replicas } = this.#deps.storage
    const found = replicas.find(({ log }) => log.group === group && log.incarnation === incarnation)
    this.#end(group, incarnation, () => hosted?.replica.generation ?? found?.head?.generation ?? null)
  }

  /** `incarnation` is null if the removal is already recorded in the log. */
  #end(group: GroupId, incarnation: number | null, generation: () => number | null): void {
    const { host } = this.#deps
    this.#busy.add(group)
    removeReplica(this.#deps, { group, incarnation, generation }).then(() => {
      this.#busy.delete(group)
      host.event({ code: 'replica_removed', group, incarnation: this.#latestIncarnations.get(group) })
      if (this.#map !== null) this.applyMap(this.#map)
    }, this.#failed)
  }

  readonly #newSnapshotId = (): string => {
    this.#snapshots += 1
    return `${this.#deps.self}.${this.#deps.boot}.${this.#snapshots}`
  }

  readonly #failed = (error: unknown): void => {
    this.#deps.host.halt(asError(error))
  }

  async #recoverOne(log: RecoveredReplica, head: ReplicaHead | null): Promise<void> {
    const { host, storage } = this.#deps
    const { group, incarnation } = log
    const recovery = recoverReplica(log, head)
    if (recovery.type === 'damaged') return this.#quarantine(log, recovery.reason)
    if (recovery.type === 'beginAtState' && head !== null)
      await host.journal.whenSynced(
        host.journal.append({
          kind: 'reset',
          group,
          incarnation,
          index: head.appliedIndex,
          term: head.appliedTerm,
          checkpoint: storage.store.checkpointNumber,
          configuration: encodeConfiguration(head.configuration),
          configurationIndex: head.configurationIndex,
        }),
      )
    if (head !== null) this.#deps.checkpointer.adopt(head, storage.store.checkpointNumber)
    const { recovered, configuration, configurationIndex } = recovery
    const { lastStamp } = log
    await this.#host({ group, incarnation, recovered, head, configuration, configurationIndex, lastStamp })
  }

  /** Recovers a replica. Corrupt data quarantines only this replica. Any other error aborts the node's startup. */
  async #recoverOrQuarantine(log: RecoveredReplica, head: ReplicaHead | null): Promise<void> {
    try {
      await this.#recoverOne(log, head?.incarnation === log.incarnation ? head : null)
    } catch (error) {
      if (!isDamage(error)) throw error
      await this.#quarantine(log, String(error))
    }
  }

  /**
   * Deletes rows orphaned by a crash. Skips a damaged store, which accepts no writes. A damaged row is only logged, because its replica was
   * quarantined when the damage was found.
   */
  async #dropOrphanedRows(): Promise<void> {
    const { store } = this.#deps.storage
    if (store.damage !== null) return
    try {
      for (const { group, generation } of await store.strayGenerations())
        await store.dropGeneration(group, generation)
    } catch (error) {
      if (!(error instanceof DamagedRowError)) throw error
      this.#deps.host.event({ code: 'stray_rows_damaged', group: error.group, reason: error.message })
    }
  }

  async #quarantine(log: RecoveredReplica, reason: string): Promise<void> {
    const { host } = this.#deps
    const { group, incarnation } = log
    this.#trackQuarantined({ ...log, state: 'condemned', reason })
    await host.journal.whenSynced(host.journal.append({ kind: 'condemned', group, incarnation, reason }))
  }

  /**
   * Tracks a quarantined replica for the status. Logs it at every start, because the storage layer quarantines damaged replicas silently.
   */
  #trackQuarantined(log: RecoveredReplica): void {
    this.#quarantined.set(log.group, log)
    this.#deps.host.event({ code: 'replica_condemned', group: log.group, reason: log.reason ?? 'damaged' })
  }

  async #host(start: ReplicaStart): Promise<void> {
    const { group } = start
    const hosted = await hostReplica(this.#deps, start, this.#newSnapshotId)
    const { replica } = hosted
    replica.waitsForDisk = () => this.#waiting.add(replica)
    this.#hosted.set(group, hosted)
    this.#caches.divide()
    if (group === META_GROUP) this.#deps.meta.hosted(replica)
    this.#deps.host.quiet.stepped(replica)
    this.stopIfOutdated()
    replica.apply.advance(start.recovered.commitIndex)
    this.#deps.host.leadershipChanged(group)
  }
}

const isDamage = (error: unknown): boolean =>
  error instanceof DamagedRowError ||
  error instanceof DamageError ||
  error instanceof BadStateError ||
  error instanceof BadFrameError ||
  error instanceof InvariantViolation

function throwIfInvalid(fault: string | null): void {
  if (fault !== null) throw new PeerFault(fault)
}
