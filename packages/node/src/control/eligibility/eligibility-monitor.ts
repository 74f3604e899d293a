// Decides from disk health and commit progress whether this node should lead, and transfers its leaderships if not.
import type { LeaderEligibility } from '@quorate/protocol'
import { isQuorum } from '@quorate/raft'
import type { Storage } from '@quorate/storage'
import { transferToEligible } from './leadership-transfer.ts'
import type { NodeContext } from '../../base/context.ts'
import type { PeerHealth } from '../../replication/heartbeat/peer-health.ts'
import { fixed } from '../../base/settings.ts'
import { DiskLatency } from './disk-latency.ts'
import { CommitWatchdog } from './commit-watchdog.ts'
import type { NodeReplica, ReplicaLocations } from '../../replication/group/host.ts'
import { Resignations } from './resignations.ts'
import type { SnapshotSender } from '../../replication/checkpoint/snapshot-sender.ts'

/** How often a leader without disk space, or with a stuck disk, tries to hand over. */
const TRANSFER_RETRY_MS = 1_000

export interface EligibilityMonitorDeps extends Pick<NodeContext, 'now' | 'event'> {
  readonly storage: Pick<Storage, 'log' | 'store' | 'damage' | 'lowOnSpace'>
  readonly map: Pick<ReplicaLocations, 'nodeOf'>
  readonly peerHealth: Pick<PeerHealth, 'isEligible' | 'eligibilityOf' | 'anyDiskIsFull'>
  readonly replicas: { all(): Iterable<{ readonly replica: NodeReplica }> }
}

export class EligibilityMonitor {
  readonly #deps: EligibilityMonitorDeps
  readonly #progress = new CommitWatchdog()
  readonly #resignations: Resignations
  readonly #latency: DiskLatency
  #disk: DiskVerdict = 'well'
  #nextTransferAt = 0
  #isStopping = false

  constructor(deps: EligibilityMonitorDeps) {
    this.#deps = deps
    this.#latency = new DiskLatency(() => deps.storage.log.durations, deps.now())
    this.#resignations = new Resignations(deps)
  }

  /** How long a write of the log takes recently, ms; null if there was none. */
  get meanWriteMs(): number | null {
    return this.#latency.meanWriteMs(this.#deps.now())
  }

  get mayLead(): boolean {
    return this.#disk === 'well'
  }

  /** Marks the node as stopping. It keeps working, but peers must no longer rely on it. */
  markStopping(): void {
    this.#isStopping = true
  }

  /** The state of this node, as peers are told. */
  get reported(): LeaderEligibility {
    const { damage, store, lowOnSpace } = this.#deps.storage
    if (!this.mayLead || (damage ?? store.damage) !== null) return 'unfit'
    if (this.#isStopping) return 'stopping'
    return lowOnSpace ? 'full' : 'fit'
  }

  /**
   * Returns true if only full disks keep a quorum of the group from taking more log entries. If the leader admitted writes all the same,
   * its followers would write until they halt (rule 15). This node counts as fit here: its own space is checked for all its groups
   * together.
   */
  quorumIsFull({ group, incarnation, raft }: NodeReplica): boolean {
    const { map, peerHealth } = this.#deps
    // This fast path matters because every write calls this method.
    if (!peerHealth.anyDiskIsFull) return false
    const reportedBy = (voter: number): LeaderEligibility | null => {
      if (voter === incarnation) return 'fit'
      const node = map.nodeOf(group, voter)
      return node === null ? null : peerHealth.eligibilityOf(node)
    }
    if (isQuorum(raft.configuration, (voter) => reportedBy(voter) === 'fit')) return false
    return isQuorum(
      raft.configuration,
      (voter) => reportedBy(voter) === 'fit' || reportedBy(voter) === 'full',
    )
  }

  /**
   * Judges the disk; called at each tick. Groups must not wait for a write or sync that does not end if other nodes could lead them.
   * Returns true if the verdict changed: then each replica that leads, or waited to campaign, has to be examined in this tick.
   */
  checkDisk(): boolean {
    const { now, storage, event } = this.#deps
    this.#latency.tick(now())
    // Only writes and syncs of the log count, no checkpoints.
    const since = storage.log.stats.busySince
    const verdict = classifyDiskStall(since === null ? 0 : now() - since)
    if (verdict === this.#disk) return false
    this.#disk = verdict
    event({ code: 'disk_watch', verdict })
    return true
  }

  /** Hands over the group of a leader that no longer applies. */
  resign(replica: NodeReplica): void {
    this.#resignations.begin(replica)
  }

  /** Hands leaderships to other nodes while this one cannot write or apply, and tries again until it has none. Called at each tick. */
  shedLeadership(): void {
    this.#resignations.tick()
    const { now, storage, replicas } = this.#deps
    if (!storage.lowOnSpace && this.#disk !== 'handOver') return
    if (now() < this.#nextTransferAt) return
    this.#nextTransferAt = now() + TRANSFER_RETRY_MS
    for (const { replica } of replicas.all()) if (replica.isLeader) transferToEligible(this.#deps, replica)
  }

  /** Judges one replica; called at each tick for replicas that may wait for something. `skip` keeps the tick from its core. */
  checkReplica(
    replica: NodeReplica,
    sender: Pick<SnapshotSender, 'isMakingProgress'> | undefined,
  ): 'tick' | 'skip' {
    if (!replica.isLeader && (this.#disk !== 'well' || replica.isBehind)) return 'skip'
    if (this.#disk === 'stepDown') return this.#stepDown(replica, 'disk')
    const isReceivingSnapshot = (voter: number): boolean => sender?.isMakingProgress(voter) ?? false
    switch (this.#progress.check(replica.group, replica.raft, this.#deps.now(), isReceivingSnapshot)) {
      case 'wait':
        return 'tick'
      case 'stepDown':
        return this.#stepDown(replica, 'progress')
      case 'transfer':
        transferToEligible(this.#deps, replica)
        this.#deps.event({ code: 'leader_stuck', group: replica.group })
        return 'tick'
    }
  }

  #stepDown(replica: NodeReplica, reason: 'disk' | 'progress'): 'skip' {
    this.#deps.event({ code: 'stepped_down', group: replica.group, reason })
    replica.step({ type: 'stepDown' })
    return 'skip'
  }
}

/**
 * `well`: nothing is in flight for long. `handOver`: leaders ask healthy peers to take over. `stepDown`: leaders step down. Unless the disk
 * is well, no replica here campaigns; heartbeats and acknowledgements go on (docs/internals/time.md, "Stalls"; etcd#13527).
 */
export type DiskVerdict = 'well' | 'handOver' | 'stepDown'

/** Judges the disk by how long the write or sync in flight has taken; 0 if there is none. */
export function classifyDiskStall(busyMs: number): DiskVerdict {
  if (busyMs >= fixed.diskStepDownMs) return 'stepDown'
  return busyMs >= fixed.diskHandOverMs ? 'handOver' : 'well'
}
