// Decides whether this node is eligible to lead, based on its disk, its certificates, the cluster's level and its groups' commit progress,
// and transfers leadership away if it is not.
//
// An expired certificate moves leaders, but no replicas. The node reports it apart from its disk, because an `unfit` node would lose its
// replicas.
import assert from 'node:assert/strict'
import type { LeaderEligibility } from '@quorate/protocol'
import { isQuorum } from '@quorate/raft'
import type { Storage } from '@quorate/storage'
import type { TransferDeps } from './leadership-transfer.ts'
import type { NodeContext } from '../../base/context.ts'
import type { PeerHealth } from '../../replication/heartbeat/peer-health.ts'
import { fixed } from '../../base/settings.ts'
import { DiskLatency } from './disk-latency.ts'
import { CommitWatchdog } from './commit-watchdog.ts'
import type { NodeReplica, ReplicaLocations } from '../../replication/group/host.ts'
import { Resignations } from './resignations.ts'
import type { SnapshotSender } from '../../replication/checkpoint/snapshot-sender.ts'

/** How often a leader with a full or stalled disk tries to transfer leadership. */
const TRANSFER_RETRY_MS = 1_000
/** A leader with an expired certificate retries less often, because it still serves open connections, and each attempt pauses their writes. */
const EXPIRY_RETRY_MS = 5_000
/**
 * Certificates may expire together, and each node notices at its own next check, by its own clock. The leader waits for their reports, or
 * it would send its connected clients to a node that they cannot connect to.
 */
const EXPIRY_GRACE_MS = 3_000

/** The attempts of one leader to hand over. */
interface TransferAttempts {
  /** Invariant: at most the replica's current term, so a leader never inherits the attempts of another term. */
  readonly term: number
  readonly asked: Set<number>
  /** Monotonic time in ms. */
  lastAt: number
}

export interface EligibilityMonitorDeps
  extends TransferDeps, Pick<NodeContext, 'now' | 'event' | 'starvation'> {
  readonly storage: Pick<Storage, 'log' | 'store' | 'damage' | 'lowOnSpace'>
  readonly map: Pick<ReplicaLocations, 'nodeOf'>
  readonly peerHealth: Pick<PeerHealth, 'isEligible' | 'eligibilityOf' | 'anyDiskIsFull'>
  readonly certificates: { readonly expiredSince: number | null }
  readonly level: { readonly awaitsRaise: boolean }
}

export class EligibilityMonitor {
  readonly #deps: EligibilityMonitorDeps
  readonly #progress = new CommitWatchdog()
  readonly #resignations: Resignations
  readonly #latency: DiskLatency
  #disk: DiskVerdict = 'well'
  #nextTransferAt = 0
  readonly #attempts = new WeakMap<NodeReplica, TransferAttempts>()
  #isStopping = false

  constructor(deps: EligibilityMonitorDeps) {
    this.#deps = deps
    this.#latency = new DiskLatency(() => deps.storage.log.durations, deps.now())
    this.#resignations = new Resignations(deps)
  }

  /** The mean duration of recent log writes in ms, or null if there were none. */
  get meanWriteMs(): number | null {
    return this.#latency.meanWriteMs(this.#deps.now())
  }

  get mayLead(): boolean {
    return this.#disk === 'well'
  }

  /** Such a node still campaigns, because it may be the only voter that can win. It then hands over. */
  get hasExpiredCertificate(): boolean {
    return this.#deps.certificates.expiredSince !== null
  }

  /** Called when shutdown begins. The node keeps working until it stops, but peers must no longer rely on it. */
  markStopping(): void {
    this.#isStopping = true
  }

  /** This node's eligibility, as reported to its peers. */
  get reported(): LeaderEligibility {
    const { damage, store, lowOnSpace } = this.#deps.storage
    if (!this.mayLead || (damage ?? store.damage) !== null) return 'unfit'
    // The previous release knows no better word for a node that must get no leadership, but keeps its replicas and its vote.
    if (this.#isStopping || this.#deps.level.awaitsRaise) return 'stopping'
    return lowOnSpace ? 'full' : 'fit'
  }

  /**
   * Returns true if so many followers have full disks that no quorum can accept more log entries. The leader must then refuse writes, or
   * those followers would write until they halt (rule 15).
   *
   * This node's own disk is assumed to have space, because it is checked separately.
   */
  quorumIsFull({ group, incarnation, raft }: NodeReplica): boolean {
    const { map, peerHealth } = this.#deps
    // Fast path: this runs for every write, and usually no disk is full.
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
   * Returns the refusal for a write that lacks disk space. If the other voters are a quorum with space, one of them is about to lead, so the
   * client should retry, which it does not after `DISK_FULL`.
   */
  refusalForSpace({ group, incarnation, raft }: NodeReplica): 'DISK_FULL' | 'not_ready' {
    const { map, peerHealth } = this.#deps
    const hasSpace = (voter: number): boolean => {
      const node = voter === incarnation ? null : map.nodeOf(group, voter)
      return node !== null && peerHealth.isEligible(node)
    }
    return isQuorum(raft.configuration, hasSpace) ? 'not_ready' : 'DISK_FULL'
  }

  /**
   * Checks for a stalled disk on each tick, so that groups do not wait for a hanging write or sync while other nodes could lead them.
   * Returns true if the verdict changed. The caller must then, in the same tick, check every replica that leads or was waiting to campaign.
   */
  checkDisk(): boolean {
    const { now, storage, event, starvation } = this.#deps
    this.#latency.tick(now())
    // Only log writes and syncs are considered, not checkpoints.
    const since = storage.log.stats.busySince
    // A starved process learns late that a write has ended.
    const verdict = classifyDiskStall(since === null ? 0 : now() - since - starvation.graceMs)
    if (verdict === this.#disk) return false
    this.#disk = verdict
    event({ code: 'disk_watch', verdict })
    return true
  }

  /** Gives up the leadership of a replica that can no longer apply entries. */
  resign(replica: NodeReplica): void {
    this.#resignations.begin(replica)
  }

  /** Transfers leadership while this node cannot write, apply, serve or accept connections, retrying until it succeeds. Called on each tick. */
  shedLeadership(): void {
    this.#resignations.tick()
    const { now, replicas } = this.#deps
    const cause = this.#causeToShed()
    if (cause === null || now() < this.#nextTransferAt) return
    this.#nextTransferAt = now() + TRANSFER_RETRY_MS
    for (const { replica } of replicas.all()) if (replica.isLeader) this.#transfer(replica, cause)
  }

  #causeToShed(): 'failure' | 'expiry' | null {
    const { now, storage, certificates, level } = this.#deps
    if (storage.lowOnSpace || this.#disk === 'handOver' || level.awaitsRaise) return 'failure'
    const { expiredSince } = certificates
    return expiredSince !== null && now() - expiredSince >= EXPIRY_GRACE_MS ? 'expiry' : null
  }

  #transfer(leader: NodeReplica, cause: 'failure' | 'expiry'): void {
    const { now, successors } = this.#deps
    const term = leader.raft.currentTerm
    const known = this.#attempts.get(leader)
    assert((known?.term ?? 0) <= term, `attempts of term ${known?.term} in term ${term}`)
    const attempts = known?.term === term ? known : { term, asked: new Set<number>(), lastAt: -Infinity }
    this.#attempts.set(leader, attempts)
    if (cause === 'expiry' && now() - attempts.lastAt < EXPIRY_RETRY_MS) return
    if (successors.transfer(leader, cause, attempts.asked)) attempts.lastAt = now()
  }

  /**
   * Checks one replica; called on each tick for replicas that may have pending work. Returns `skip` if the replica's Raft core must not
   * receive this tick.
   */
  checkReplica(
    replica: NodeReplica,
    sender: Pick<SnapshotSender, 'isMakingProgress'> | undefined,
  ): 'tick' | 'skip' {
    if (!replica.isLeader && (this.#disk !== 'well' || replica.isBehind)) return 'skip'
    if (this.#disk === 'stepDown') return this.#stepDown(replica, 'disk')
    const isReceivingSnapshot = (voter: number): boolean => sender?.isMakingProgress(voter) ?? false
    const { now, starvation } = this.#deps
    switch (this.#progress.check(replica, now(), isReceivingSnapshot, starvation.graceMs)) {
      case 'wait':
        return 'tick'
      case 'stepDown':
        return this.#stepDown(replica, 'progress')
      case 'transfer':
        this.#transfer(replica, 'failure')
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
 * - `well`: no write or sync is stalled.
 * - `handOver`: leaders transfer leadership to healthy peers.
 * - `stepDown`: leaders step down.
 *
 * In the last two states no local replica campaigns, but heartbeats and acknowledgements continue (docs/internals/time.md, "Stalls";
 * etcd#13527).
 */
export type DiskVerdict = 'well' | 'handOver' | 'stepDown'

/** Classifies the disk by `busyMs`, the age of the write or sync in flight (0 if the disk is idle). */
export function classifyDiskStall(busyMs: number): DiskVerdict {
  if (busyMs >= fixed.diskStepDownMs) return 'stepDown'
  return busyMs >= fixed.diskHandOverMs ? 'handOver' : 'well'
}
