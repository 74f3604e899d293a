// The replicas of this node, by group. Recovers them at the start, creates and removes them as the shard map says, and gives them their
// messages and syncs.
import { isReplicaRemoved } from '@quorate/cluster'
import { asError } from '@quorate/runtime'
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
import { MemoryQuotas } from './memory-quotas.ts'
import { isMember, provesExclusion, removeReplica } from './removal.ts'
import { Replica } from '../../replication/group/replica.ts'

export interface ReplicasDeps extends HostReplicaDeps, Pick<NodeContext, 'self' | 'boot'> {
  /** Hears when the meta group's replica comes to this node, and when it is removed. */
  readonly meta: { hosted(replica: Replica): void; left(): void }
}

export class Replicas {
  readonly #deps: ReplicasDeps
  readonly #hosted = new Map<GroupId, HostedReplica>()
  readonly #quotas: MemoryQuotas
  /** Replicas that wait for a sync of the log. */
  readonly #waiting = new Set<Replica>()
  /** Replicas that were quarantined before this start or by recovery. They are shown and say nothing, until the map drops them. */
  readonly #quarantined = new Map<GroupId, RecoveredReplica>()
  /** The latest incarnation of each group in this directory. No incarnation up to it is ever created again. */
  readonly #latestIncarnations = new Map<GroupId, number>()
  /** Groups whose replica is being created or removed; nothing else happens to them meanwhile. */
  readonly #busy = new Set<GroupId>()
  /** False until recovery has finished. No replica is created before that, because it may still be recovered from disk. */
  #recovered = false
  #map: ShardMap | null = null
  #snapshots = 0

  constructor(deps: ReplicasDeps) {
    this.#deps = deps
    this.#quotas = new MemoryQuotas(deps.host, this.#hosted)
  }

  get(group: GroupId): HostedReplica | undefined {
    return this.#hosted.get(group)
  }

  all(): Iterable<HostedReplica> {
    return this.#hosted.values()
  }

  /** Returns the node that leads the group, as far as the replica here knows; null if it does not know, or there is none. */
  leaderOf(group: GroupId): DirId | null {
    const leader = this.#hosted.get(group)?.replica.raft.leader ?? null
    return leader === null ? null : this.#deps.host.map.nodeOf(group, leader)
  }

  /** Bytes of all entries and stored answers of the shards here. */
  get storedBytes(): number {
    let all = 0
    for (const { bytes } of this.storedByShard()) all += bytes
    return all
  }

  /** Yields `storedBytes` for each shard. */
  *storedByShard(): Iterable<{ readonly group: GroupId; readonly bytes: number }> {
    for (const [group, { shard }] of this.#hosted)
      if (shard !== null) yield { group, bytes: shard.state.stats.bytes + shard.state.storedAnswerBytes }
  }

  /**
   * Returns the bytes of changed entries that the group's replica keeps in memory until a checkpoint; 0 if it is not live, as then no
   * checkpoint frees them.
   */
  overlayBytes(group: GroupId): number {
    const { replica, shard } = this.#hosted.get(group) ?? {}
    return replica?.condition === 'live' ? (shard?.state.overlayBytes ?? 0) : 0
  }

  /** Returns true if the replica exists or existed here, so that its incarnation is used up. */
  isIncarnationUsed(group: GroupId, incarnation: number): boolean {
    return incarnation <= (this.#latestIncarnations.get(group) ?? 0)
  }

  /** Closes all replicas, as the node ends. */
  close(): void {
    this.#quotas.close()
    for (const { replica, shard, sender } of this.#hosted.values()) {
      replica.close()
      shard?.close()
      sender.stop()
    }
  }

  /** Replicas that were quarantined before this start or by recovery. */
  quarantined(): RecoveredReplica[] {
    return [...this.#quarantined.values()]
  }

  /** Groups whose replica here was quarantined, now or before this start. */
  quarantinedGroups(): GroupId[] {
    const now = [...this.#hosted.values()].filter(({ replica }) => replica.condition === 'condemned')
    return [...new Set([...this.#quarantined.keys(), ...now.map(({ replica }) => replica.group)])]
  }

  /** Recovers the replicas that storage found. Live ones go on, others are only remembered. */
  async recover(): Promise<void> {
    const { storage } = this.#deps
    await this.#dropOrphanedRows()
    for (const { log, head } of storage.replicas) {
      this.#latestIncarnations.set(log.group, log.incarnation)
      if (log.state === 'live') await this.#recoverOrQuarantine(log, head)
      else if (log.state === 'condemned') this.#trackQuarantined(log)
      // The node crashed after it had written the record of the removal: the rest is deleted now.
      else if (storage.store.remembers(log.group)) this.#end(log.group, null, () => head?.generation ?? null)
    }
    this.#recovered = true
    if (this.#map !== null) this.applyMap(this.#map)
  }

  /**
   * Creates the replicas that the map places on this node and that it never had, and removes those that are over. Only the map creates
   * replicas.
   */
  applyMap(map: ShardMap): void {
    this.#map = map
    // A damaged directory may have lost replicas, and none of them may be created again as if it were new.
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
      // The initial members of a group all know its first members. Later members learn the configuration from its log.
      const voters = founders.includes(own.incarnation) ? founders : []
      this.create(group, own.incarnation, { voters, outgoing: [], learners: [], learnersNext: [] }).catch(
        this.#failed,
      )
    }
  }

  /** Creates a replica. The record of that is synced before the replica says anything. */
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

  /** Notifies replicas that the log is synced up to `ticket`. Only waiting replicas are visited, because a node may host a thousand. */
  synced(ticket: number): void {
    for (const replica of this.#waiting) if (!replica.synced(ticket)) this.#waiting.delete(replica)
  }

  /**
   * Handles a frame for one of this node's replicas. One for another incarnation changes nothing. Throws a `PeerFault` for what no correct
   * peer sends.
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
        // The message is handled all the same, as its sender may know a newer configuration than this replica.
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
    if (frame.type === 'stateHash') return hosted.hashes.received(frame.from, frame.index, frame.hash)
    if (hosted.replica.incarnation !== frame.to) return
    if (frame.type === 'snapshotChunk') {
      throwIfInvalid(validateSnapshot(hosted.replica.raft, frame))
      hosted.receiver.receive(frame)
    } else hosted.sender.answered(frame)
  }

  /**
   * Removes a replica if a peer's committed configuration, at the index given, no longer has it (docs/internals/node.md,
   * "How a removed replica finds out").
   */
  excluded({ group, to, configurationIndex }: Extract<PeerFrame, { type: 'excluded' }>): void {
    const replica = this.#hosted.get(group)?.replica
    if (replica?.incarnation !== to) return
    // This replica's state shows that it was a member at an index. Only a later configuration can have removed it.
    const { appliedConfiguration, appliedConfigurationIndex } = replica
    if (!isMember(appliedConfiguration, to) || configurationIndex <= appliedConfigurationIndex) return
    this.#remove(group)
  }

  /**
   * Removes a replica. It is silent at once; the record and then its rows are dealt with later. Messages for it are ignored from here on.
   */
  #remove(group: GroupId): void {
    const hosted = this.#hosted.get(group)
    const incarnation = hosted?.replica.incarnation ?? this.#quarantined.get(group)?.incarnation
    if (incarnation === undefined || this.#busy.has(group)) return
    hosted?.replica.leave()
    hosted?.sender.stop()
    this.#hosted.delete(group)
    this.#quotas.changed()
    this.#quarantined.delete(group)
    if (group === META_GROUP) this.#deps.meta.left()
    const { replicas } = this.#deps.storage
    const found = replicas.find(({ log }) => log.group === group && log.incarnation === incarnation)
    this.#end(group, incarnation, () => hosted?.replica.generation ?? found?.head?.generation ?? null)
  }

  /** `incarnation` is null if the record of the removal is written already. */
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

  /**
   * Recovers a replica. Data that does not read back as it was written quarantines this replica only; any other failure ends the node's
   * start.
   */
  async #recoverOrQuarantine(log: RecoveredReplica, head: ReplicaHead | null): Promise<void> {
    try {
      await this.#recoverOne(log, head?.incarnation === log.incarnation ? head : null)
    } catch (error) {
      if (!isDamage(error)) throw error
      await this.#quarantine(log, String(error))
    }
  }

  /** Deletes rows that a crash left behind. A damaged store takes no writes. A damaged row quarantined its replica when it was found. */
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

  /** Keeps a quarantined replica for the status and logs it at every start, because storage quarantines silently. */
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
    this.#quotas.changed()
    if (group === META_GROUP) this.#deps.meta.hosted(replica)
    this.#deps.host.quiet.stepped(replica)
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
