// Checks the invariants that must hold at all times in every run, by observing nodes, messages, disks and client answers.
//
// It examines the nodes every 600 ms, and every message, log sync and answer. With the checkers in check/ that judge the history at the
// end, a run demands:
// - Raft. A term has one leader and one vote per replica, also across restarts. An index and term have one entry, a new leader has all
//   committed entries, and replicas have equal state at equal indexes. Terms and checkpoints never go back, nor do indexes while a process
//   lives. No assertion stops a replica.
// - Durability. An acknowledged value is in the synced bytes of a majority; the checker reads the disks and asks no node. No acknowledged
//   write is missing at the end.
// - Answers. One order explains all answers, including lease reads, and a shard's answers never go back. No two writes share a version,
//   and each increment counts once. A stale read is no older than it claims, or than was allowed.
// - Expiry and eviction. A key disappears at its deadline and stays gone; in real time at most 500 ms early or a minute late. No wrong
//   clock moves the log clock an hour ahead. Replicas agree on evictions, and a shard holds no more than its leader may admit.
// - Fills. A key has at most one fill lease, and none while it has a value. A load is stored only under its own lease, and a failed loader
//   releases the lease.
// - Programs. Each has read the entries that the shard held directly before it in the log.
// - Resends. A client's connection carries no two unanswered copies of a write.
// - Levels. With `--upgrade`, a release that lacks a level meets no data of it, and no format rises before the level does.
// - Placement. Only one cluster forms, and each epoch of a slot has one owner. A move completes or gives the slot back. The replicas of a
//   healed cluster are where the plan wants them.
import { LEVEL } from '@quorate/protocol'
import { wallMsAt } from '../cluster/simulated-process.ts'
import { AppliedChanges } from '../../shared/check/applied-changes.ts'
import { CommandLog } from '../../shared/check/command-log.ts'
import { DurableQuorumChecker } from '../../shared/check/durable-quorum.ts'
import type { Evictions } from '../../shared/check/evictions.ts'
import { BarrierWaitCounter } from '../../shared/check/barrier-waits.ts'
import { LevelChecker } from '../../shared/check/levels.ts'
import { ProgramReadChecker } from '../../shared/check/program-reads.ts'
import { ReplicaProgress } from '../../shared/check/replica-progress.ts'
import { SlotOwners } from '../../shared/check/slot-owners.ts'
import { StateHashChecker } from '../../shared/check/state-hashes.ts'
import type { Violation } from '../../shared/check/violation.ts'
import { RaftSafetyChecker } from '../../shared/check/raft-safety.ts'
import type { Operation } from '../../shared/history/history.ts'
import { slotsOf } from '../../shared/history/key-slots.ts'
import { keysOf, registerShape } from '../../shared/history/plan.ts'
import { type CrashPointCounts, CrashPoints } from '../cluster/crash-points.ts'
import { observeFrame, type ObservedMessage, readPeerFrame } from '../cluster/observed-message.ts'
import type { SimulatedCluster } from '../cluster/simulated-cluster.ts'
import type { SimulatedMachine } from '../cluster/simulated-machine.ts'
import type { RunPlan } from './run-plan.ts'
import type { World } from '../cluster/world.ts'

/** Membership changes never shrink a group below this number of replicas. */
const MEMBERS_MIN = 3

/** Only the first violations of each checker are reported, because the same violation tends to repeat. */
const SHOWN_MAX = 5

const CHECK_INTERVAL_MS = 600
/** The interval is shorter than the time for which a move freezes a slot. */
const MOVE_CHECK_INTERVAL_MS = 20

export class InvariantMonitor {
  readonly barrierWaits: BarrierWaitCounter = new BarrierWaitCounter()
  readonly levels: LevelChecker = new LevelChecker()
  readonly programs: ProgramReadChecker = new ProgramReadChecker()
  /** Absent unless a workload asks for it, because it applies every log entry once more. */
  readonly applied: AppliedChanges | undefined
  /** Absent unless a workload asks for it, for the same reason. */
  readonly commandLog: CommandLog | undefined
  readonly #world: World
  readonly #cluster: SimulatedCluster
  readonly #hashes = new StateHashChecker()
  readonly #progress = new ReplicaProgress()
  readonly #wire = new RaftSafetyChecker()
  readonly #durable = new DurableQuorumChecker()
  readonly #owners = new SlotOwners()
  readonly #evictions: Evictions
  readonly #crashPoints: CrashPoints
  /** The slots of the workload's keys. Empty if the run has no slot moves. */
  readonly #slots: readonly number[]
  /** Whether the run has membership changes, in which case a group may have been smaller than it is now. */
  readonly #changing: boolean
  /** Whether the run has large programs, whose replies may be stored in rows. */
  readonly #storesReplies: boolean
  /** The cached quorum size of each group. */
  readonly #quorums = new Map<number, number>()

  constructor(
    world: World,
    cluster: SimulatedCluster,
    plan: RunPlan,
    evictions: Evictions,
    message?: (message: ObservedMessage) => void,
  ) {
    this.#world = world
    this.#cluster = cluster
    this.#evictions = evictions
    this.#crashPoints = new CrashPoints(cluster)
    if (plan.slotPauseMsMean !== undefined) world.nodeDying = (name) => this.#crashPoints.dying(name)
    this.#slots =
      plan.slotPauseMsMean === undefined
        ? []
        : [...new Set([...slotsOf(keysOf(registerShape)), ...cluster.programSlots])]
    this.#changing = plan.faults.includes('members') || plan.operatorPauseMsMean !== undefined
    this.#storesReplies = plan.largeProgramShare !== undefined
    this.applied =
      plan.recordsChanges === true ? new AppliedChanges(() => world.time.nowMs, wallMsAt(0)) : undefined
    this.commandLog = plan.recordsCommands === true ? new CommandLog(() => world.time.nowMs) : undefined
    world.programObserver = {
      proposed: (batch) => {
        this.programs.proposed(batch)
        this.commandLog?.proposed(batch)
      },
      applying: (group, entry, state) => {
        this.programs.applying(group, entry, state)
        this.applied?.applying(group, entry)
        this.commandLog?.applying(group, entry)
      },
    }
    // Check a restarted node's recovered state before any peer message can update it.
    world.nodeStarted = (name) => {
      this.#progress.started(name)
      const machine = cluster.machine(name)
      const status = machine.status()
      if (status === null) return
      this.#progress.observe(status, !mayStop(machine))
      this.barrierWaits.observe(status)
    }
    world.nodeOpening = (name) => {
      const machine = cluster.machine(name)
      const formats = new Map(cluster.machines.map((one) => [one.name, one.directoryFormat]))
      this.levels.opened(name, machine.supportedLevel, () => machine.storedBytes(), formats)
    }
    world.logSynced = (name, bytes) => {
      this.#durable.synced(name, bytes)
      if (plan.raiseAtMs !== undefined) this.levels.synced(name, bytes, cluster.machine(name).directoryFormat)
    }
    world.frameArrived = (from, to, bytes) => {
      if (!isNode(from) || !isNode(to)) return
      this.levels.frameArrived(from, to, bytes)
      const frame = readPeerFrame(bytes, message === undefined ? 'messages' : 'all')
      if (frame === null) return
      if (frame.type === 'messages') for (const one of frame.messages) this.#wire.observe(one)
      if (message !== undefined)
        for (const one of observeFrame(world.time.nowMs, from, to, frame)) message(one)
    }
  }

  /** The numbers of state hashes compared, of acknowledged writes checked against the disks, and of slots moved. */
  get compared(): { readonly hashes: number; readonly durable: number; readonly moved: number } {
    return { hashes: this.#hashes.compared, durable: this.#durable.checkedWrites, moved: this.#owners.moved }
  }

  /** The number of leaders that died at each step of a slot move. */
  get crashPoints(): CrashPointCounts {
    return this.#crashPoints.counts
  }

  get violations(): Violation[] {
    const checkers = [
      this.programs,
      this.#hashes,
      this.#progress,
      this.#wire,
      this.#durable,
      this.#owners,
      this.levels,
    ]
    return checkers.flatMap(({ violations }) => violations.slice(0, SHOWN_MAX))
  }

  /** Checks an answer that a client has just received. */
  answered(operation: Operation): void {
    if (operation.type === 'ok' && operation.shard !== null)
      this.#durable.acknowledged(operation, this.#quorumOf(operation.shard))
  }

  /** Returns the quorum size of the smallest configuration that could have committed a write in this group. */
  #quorumOf(group: number): number {
    const known = this.#quorums.get(group)
    if (known !== undefined) return known
    const replicas = this.#cluster
      .statuses()
      .flatMap(({ shards }) => shards.filter((one) => one.group === group))
    const copies = this.#changing ? MEMBERS_MIN : Math.min(...replicas.map(({ voters }) => voters.length))
    const quorum = Math.floor(copies / 2) + 1
    // Fall back to the minimum quorum if no replica of the group is currently responsive.
    if (!Number.isFinite(quorum)) return Math.floor(MEMBERS_MIN / 2) + 1
    this.#quorums.set(group, quorum)
    return quorum
  }

  /** Starts the periodic checks of the nodes. */
  start(): void {
    const movesSlots = this.#slots.length > 0
    this.#every(CHECK_INTERVAL_MS, () => this.#check(movesSlots ? 'moving' : 'running'))
    if (movesSlots) this.#every(MOVE_CHECK_INTERVAL_MS, () => this.#checkMoves())
  }

  #every(intervalMs: number, check: () => void): void {
    check()
    this.#world.process.schedule(intervalMs, 'observe', () => this.#every(intervalMs, check))
  }

  /** Checks every node at the end of the run, when no slot moves and the stored replies have expired. */
  checkAtEnd(): void {
    this.#check('ended')
  }

  #check(phase: 'moving' | 'running' | 'ended'): void {
    const clusters = new Set<string>()
    const mayHaveReplies = this.#storesReplies && phase !== 'ended'
    for (const machine of this.#cluster.machines) {
      const status = machine.status()
      if (status === null) continue
      this.#hashes.observe(status)
      this.barrierWaits.observe(status)
      this.#progress.observe(status, !mayStop(machine))
      // Skip the size check while slots move. A shard that gives up slots or receives slots full of data can exceed its size limit until
      // eviction catches up.
      if (phase !== 'moving')
        this.#evictions.observe(
          status,
          mayHaveReplies ? machine.responsiveNode : null,
          this.#cluster.programSlots,
        )
      if (status.clusterId !== null) clusters.add(status.clusterId)
      for (const slot of this.#slots)
        for (const { group } of status.shards) this.#observe(machine, group, slot)
    }
    if (clusters.size > 1) this.#world.fail(`there is more than one cluster: ${[...clusters].join(' ')}`)
  }

  /** Checks the ownership of the workload's slots in the source and target shard of every open move. It is cheap enough to run often. */
  #checkMoves(): void {
    for (const machine of this.#cluster.machines)
      for (const { from, to } of machine.slotMoves())
        for (const slot of this.#slots) for (const group of [from, to]) this.#observe(machine, group, slot)
  }

  #observe(machine: SimulatedMachine, group: number, slot: number): void {
    const owner = machine.slotOwner(group, slot)
    if (owner !== null) this.#owners.observe(group, slot, owner)
  }
}

/** A replica may stop if its data is damaged, or if its release lacks the cluster's level. */
const mayStop = ({ damaged, supportedLevel }: SimulatedMachine): boolean => damaged || supportedLevel < LEVEL

function isNode(host: string): boolean {
  return host.startsWith('n')
}
