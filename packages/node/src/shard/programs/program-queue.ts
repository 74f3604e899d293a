// Queues a leader's writing programs, drives each batch, and proposes its effects (docs/internals/programs.md, "A batch").
import assert from 'node:assert/strict'
import type { LaneSharing } from '@quorate/redis-commands'
import { encodeSection, limits } from '@quorate/protocol'
import { asError } from '@quorate/runtime'
import type { ShardState } from '@quorate/state-machine'
import type { Rejection } from '../../base/overloads.ts'
import type { Requester } from '../../base/requests.ts'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { Replica } from '../../replication/group/replica.ts'
import type { ProgramAdmission, WriteAdmission } from '../write-admission.ts'
import type { KeyspaceNotifier } from '../keyspace-notifier.ts'
import type { ShardBarriers } from '../near/shard-barriers.ts'
import type { BlockedReads } from './blocked-reads.ts'
import { coalesce } from './coalesce.ts'
import { fetchRows } from '../fetch-rows.ts'
import type { LargeProgram, RunOwner } from './large/large-program.ts'
import { type BackloggedProgram, LatePrograms } from './late-programs.ts'
import {
  type AdmittedRun,
  type BatchedProgram,
  type BatchSteps,
  nothingReserved,
  ProgramBatch,
} from './program-batch.ts'
import { type ProgramExecutor, SLICE_WORK } from './program-executor.ts'
import { hasFlush, type ProgramWrites } from './program-growth.ts'
import { withVersions } from './program-versions.ts'
import type { ProgramSettings } from './program-view.ts'
import { UnappliedEntries } from './unapplied-entries.ts'

/** 16 MiB of programs may wait in one shard, each counted with its overhead in memory. Further ones are refused as `write_queue`. */
const WAITING_BYTES_MAX = 16_777_216
const OVERHEAD_BYTES = 1_024
/** A script that yields continues after a timer, so that other shards get several turns in between. */
const YIELD_MS = 1
/** On a full disk, a program that begins with a removal may still grow by this much, so that workers can take and finish jobs. */
const MOVE_GROWTH_MAX = 4_096
/** The programs of a lane, apart from its last, grow by less than this (2 MiB): 256 KiB of values, an edited row, and their keys. */
const LANE_GROWTH_MAX = 2_097_152

export interface ProgramQueueDeps {
  readonly host: Pick<
    ReplicaHost,
    'store' | 'turn' | 'timers' | 'memory' | 'reserve' | 'eligibility' | 'observer'
  >
  readonly replica: Replica<ShardState>
  readonly executor: ProgramExecutor
  readonly barriers: Pick<ShardBarriers, 'current'>
  readonly admission: Pick<WriteAdmission, 'admitProgram' | 'hasRoom'>
  readonly notifier: Pick<KeyspaceNotifier, 'enabledEvents' | 'withEvents'>
  /** Returns true while watchers or a slot move need the changes that apply reports. */
  readonly reportsChanges: () => boolean
  readonly blocked: BlockedReads
  readonly settings: () => ProgramSettings
}

/** A queued program. If the leader's own program has no effects, it may skip the log, and its requester gets an empty answer list. */
type WaitingProgram = BatchedProgram & BackloggedProgram

interface RunningBatch {
  readonly batch: ProgramBatch
  readonly steps: BatchSteps
  /** The last index of the log when the batch began. */
  readonly base: number
  readonly appliedAtStart: number
  readonly stamp: number
  /** The number of programs that waited when the batch began. */
  readonly waiting: number
  wasSuspended: boolean
  /** After a pause, the last step encodes many effects whose work is already counted, so it takes the whole budget of its turn. */
  hasPaused: boolean
}

const bytesOf = (program: WaitingProgram): number =>
  (program.attempt === null ? 0 : program.request.body.length) + OVERHEAD_BYTES

export class ProgramQueue {
  readonly #deps: ProgramQueueDeps
  /** In the order of arrival. The programs of the running batch stay at the front until it ends. Empty unless the replica leads. */
  readonly #waiting: WaitingProgram[] = []
  #waitingBytes = 0
  #running: RunningBatch | null = null
  /** True if the previous batch finished no program, so that the next batch must run only the first one. */
  #runsAlone = false
  readonly #late: LatePrograms
  readonly #unapplied: UnappliedEntries
  /** The large program that holds the node's worker. It runs instead of a batch, and is not among `#waiting`. */
  #large: LargeProgram | null = null
  /** True if a large program ran last. Waiting programs then go first, so that a stream of large ones cannot starve them. */
  #isBatchDue = false

  constructor(deps: ProgramQueueDeps) {
    this.#deps = deps
    this.#late = new LatePrograms(deps.host.timers)
    this.#unapplied = new UnappliedEntries(deps.replica)
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0 && this.#large === null
  }

  add(program: WaitingProgram): void {
    const { host } = this.#deps
    if (host.memory.admission === 'overloaded') return program.requester.refused('checkpoint_lag')
    if (this.#waitingBytes + bytesOf(program) > WAITING_BYTES_MAX)
      return program.requester.refused('write_queue')
    this.#waiting.push(program)
    this.#waitingBytes += bytesOf(program)
    this.maybeStart()
  }

  addLarge(program: LargeProgram): void {
    assert(this.#large === null, 'two large programs hold the worker')
    // A step of a slot move may already be queued, and must not wait for the run.
    if (this.isEmpty) this.#deps.replica.proposeAll()
    this.#large = program
    this.maybeStart()
  }

  /** Lets the held proposals pass the large program. If it is running, it starts again. */
  interruptLarge(): void {
    if (this.#large === null || this.#running !== null) return
    this.#large.abandon()
    this.#largeOwner.abandoned()
  }

  readonly #largeOwner: RunOwner = {
    admit: (writes) => this.#admit(writes),
    ended: () => {
      this.#large = null
      this.#largeOwner.abandoned()
    },
    abandoned: () => {
      this.#isBatchDue = true
      this.#deps.replica.proposeAll()
      this.maybeStart()
    },
  }

  /** Calls `startIfDue` at the end of this turn, when all of the turn's programs have arrived. */
  maybeStart(): void {
    if (this.#hasWork) this.#deps.host.turn.at('propose', this.startIfDue)
  }

  readonly startIfDue = (): void => {
    if (this.#hasWork && (this.#isLogApplied || this.#isDueAhead())) this.#deps.executor.schedule(this.#start)
  }

  /** Must be called after each log entry is applied. */
  applied(index: number): void {
    this.#unapplied.applied(index)
  }

  /** Called when the replica stops leading. */
  stop(code: Rejection): void {
    this.refuseAll(code)
    this.#unapplied.clear()
  }

  /** Refuses the waiting programs, including those of the running batch. None of them is in the log. */
  refuseAll(code: Rejection): void {
    this.#abandon()
    const large = this.#large
    this.#large = null
    large?.refuse(code)
    for (const { requester } of this.#take(this.#waiting.length)) requester.refused(code)
  }

  /** True if programs wait, and none runs. */
  get #hasWork(): boolean {
    if (this.#large?.isRunning === true) return false
    return !this.isEmpty && this.#running === null && this.#deps.replica.isLeader
  }

  get #isLogApplied(): boolean {
    const { state, raft } = this.#deps.replica
    return state.appliedIndex === raft.lastIndex
  }

  #isDueAhead(): boolean {
    const { host, replica } = this.#deps
    const { raft, proposals } = replica
    // A committed log will be applied in a moment, which spares predicting it.
    if (raft.commitIndex === raft.lastIndex) return false
    // The reserve of a full disk counts only applied changes.
    if (host.memory.admission === 'diskFull') return false
    // Batches that always kept the log this full would starve a large held section, and all sections behind it.
    if (!raft.hasCapacityFor(limits.entryBytes + proposals.nextBytes)) return false
    return replica.pacingAllows()
  }

  readonly #start = (): number => {
    if (!this.#hasWork) return 0
    if (this.#large !== null && (!this.#isBatchDue || this.#waiting.length === 0)) {
      // The worker reads only applied state.
      if (this.#isLogApplied) this.#large.start(this.#largeOwner)
      return 0
    }
    // If the section had to wait in the queue, the next batch's section would be put before it (rule 33).
    if (!this.#deps.replica.raft.hasCapacityFor(limits.sectionBytes)) return 0
    const work = this.#unapplied.predict()
    return this.#unapplied.isPredicted ? work + this.#startBatch() : work
  }

  #startBatch(): number {
    const { replica, executor } = this.#deps
    const { state } = replica
    const stamp = replica.leaderTime()
    for (const program of this.#late.drop(this.#waiting, limits.sectionCommands, stamp))
      this.#waitingBytes -= bytesOf(program)
    const programs = this.#waiting.slice(0, this.#runsAlone ? 1 : limits.sectionCommands)
    const deps = {
      state,
      unapplied: this.#unapplied.entries,
      runner: executor.runner,
      settings: this.#deps.settings(),
      admit: this.#admit,
      hasRoom: (slot: number, pinnedBytes: number, bytes?: number): boolean =>
        !this.#isDiskFull && this.#deps.admission.hasRoom(slot, pinnedBytes, bytes),
      sharingIn: this.#sharingIn,
    }
    const batch = new ProgramBatch(deps, programs, stamp)
    this.#running = {
      batch,
      steps: batch.run(),
      base: replica.raft.lastIndex,
      appliedAtStart: state.appliedIndex,
      stamp,
      waiting: this.#waiting.length,
      wasSuspended: false,
      hasPaused: false,
    }
    return this.#advance(this.#running)
  }

  /** Watchers must see each program's changes, and near a limit each program must be admitted by itself. */
  readonly #sharingIn = (slot: number): LaneSharing => {
    const { reportsChanges, admission } = this.#deps
    const isWatched = reportsChanges() || this.#unapplied.entries.some(({ sections }) => sections.setsWatched)
    return isWatched || !admission.hasRoom(slot, LANE_GROWTH_MAX) ? 'additions' : 'all'
  }

  get #isDiskFull(): boolean {
    const { host, replica } = this.#deps
    return host.memory.admission === 'diskFull' || host.eligibility.quorumIsFull(replica)
  }

  readonly #admit = (writes: ProgramWrites): ProgramAdmission => {
    const { host, replica, admission } = this.#deps
    if (this.#isDiskFull) {
      const refusal = this.#refusalOnFullDisk(writes)
      if (refusal !== null)
        return refusal === 'DISK_FULL' ? host.eligibility.refusalForSpace(replica) : refusal
    } else host.reserve.reset()
    return writes.storesValues ? admission.admitProgram(writes) : nothingReserved
  }

  #refusalOnFullDisk({
    bytes,
    writtenBytes,
    storesValues,
    removesFirst,
    shrinks,
  }: ProgramWrites): Rejection | null {
    const { reserve } = this.#deps.host
    // A pop rewrites its collection's head, but is a deletion for the purposes of rule 15.
    if (!storesValues || bytes < 0 || shrinks('all')) return reserve.admit(writtenBytes, Math.min(0, bytes))
    return removesFirst && bytes <= MOVE_GROWTH_MAX ? reserve.admit(writtenBytes, bytes) : 'DISK_FULL'
  }

  /** Runs the batch until it ends or is suspended, and returns the work done. */
  #advance(running: RunningBatch): number {
    const { host, replica, executor } = this.#deps
    if (this.#running !== running) return 0
    // Configuration entries are appended even while proposals are held. The effects would then not directly follow `base`, so start over.
    if (!replica.isLeader || replica.raft.lastIndex !== running.base) {
      this.#abandon()
      this.maybeStart()
      return 0
    }
    const { batch, steps } = running
    const before = batch.work
    const step = steps.next()
    const { conflictIndex } = batch.rows
    // Proposals stay held meanwhile, so no further write can get ahead of these programs.
    if (conflictIndex > 0) {
      this.#abandon()
      this.#unapplied.waitFor(conflictIndex)
      return batch.work - before
    }
    if (step.done === true) {
      this.#propose(running)
      return running.hasPaused ? Math.max(SLICE_WORK, batch.work - before) : batch.work - before
    }
    running.wasSuspended = true
    const resume = (): void => executor.schedule(() => this.#advance(running))
    if (step.value.length === 0) {
      running.hasPaused = true
      host.timers.after(YIELD_MS, resume)
      return SLICE_WORK
    }
    fetchRows(host, replica, batch.rows.applied, step.value).then(
      () => host.turn.at('propose', resume),
      (error: unknown) => replica.failed(asError(error)),
    )
    return batch.work - before
  }

  #abandon(): void {
    this.#running?.steps.return()
    this.#running?.batch.undoFrom(0)
    this.#running = null
  }

  #take(count: number): WaitingProgram[] {
    const taken = this.#waiting.splice(0, count)
    for (const program of taken) this.#waitingBytes -= bytesOf(program)
    return taken
  }

  #propose({ batch, base, appliedAtStart, stamp, waiting, wasSuspended }: RunningBatch): void {
    const { runs } = batch
    const { host, replica, barriers, blocked, notifier } = this.#deps
    const barrier = barriers.current ?? assert.fail('a leader has no invalidation barrier')
    this.#running = null
    this.#isBatchDue = false
    this.#runsAlone = runs.length === 0
    this.#late.batchEnded(runs.length < waiting)
    // The leader's own programs may have read the effects of others, so they skip the log only if they have seen nothing but applied state.
    const isEmpty =
      !batch.rows.hasReadUnapplied &&
      runs.every(({ logged }) => typeof logged === 'string' || logged.every(isIdle))
    const accepted: AdmittedRun[] = []
    const requesters = new Map<number, Requester>()
    let reportsVersions = false
    const taken = this.#take(runs.length)
    for (const [at, { attempt, requester }] of taken.entries()) {
      const { logged, views } = runs[at] ?? assert.fail('a program has no run')
      if (typeof logged === 'string') requester.refused(logged)
      else if (isEmpty) requester.answers([])
      else {
        // Only now can neither a wrong guess nor a conflict repeat the run.
        for (const { lookups } of views) batch.rows.applied.count(lookups)
        accepted.push(...logged)
        reportsVersions ||= logged[0]?.reportsVersions === true
        const keys = views.length === 0 ? null : views.map((view) => view.keys)
        const flushedSlot = logged.find(({ changes }) => hasFlush(changes))?.logged.slot
        // No client sees the answer to the leader's own program, and the collector must learn of its deletions when they are applied.
        requesters.set(
          accepted.length - 1,
          attempt === null ? requester : barrier.program(keys, requester, flushedSlot),
        )
      }
    }
    const programs = coalesce(accepted)
    if (programs.length > 0) {
      // The runs hold the values that they have replaced, which need not stay in memory until the commit.
      const releases = accepted.map(({ release }) => release)
      const combined = combine(requesters, () => {
        for (const release of releases) release()
        blocked.applied(programs)
      })
      const versioned = reportsVersions ? withVersions(combined, accepted, replica.state) : combined
      const requester = notifier.withEvents(versioned, accepted)
      const { group } = replica
      const section = encodeSection({ kind: 'effects', group, base, programs })
      host.observer?.proposed({
        group,
        term: replica.raft.currentTerm,
        appliedAtStart,
        section,
        runs,
        bodies: taken.map((one) => (one.attempt === null ? null : one.request.body)),
      })
      this.#unapplied.proposed(base, { effects: batch.effects, requester, sectionBytes: section.length })
      replica.proposals.prepend({
        bytes: section,
        requester,
        stamp,
        // A write that arrived during the batch must not get the batch's stamp, or its time to live would end early.
        needsOwnEntry: wasSuspended,
      })
    }
    // Propose everything that was held now, so that a stream of programs cannot starve other writes.
    replica.proposeAll()
    this.maybeStart()
  }
}

const isIdle = ({ logged }: AdmittedRun): boolean => logged.attempt === null && logged.effects.length === 0

/** Returns the requester of an `effects` section, which gives each requester the answer at its index. `onEnd` runs first, whatever the outcome. */
function combine(requesters: ReadonlyMap<number, Requester>, onEnd: () => void): Requester {
  const end = (notify: (requester: Requester, at: number) => void): void => {
    onEnd()
    for (const [at, requester] of requesters) notify(requester, at)
  }
  return {
    answers: (answers) => end((requester, at) => requester.answers(answers.slice(at, at + 1))),
    refused: (code) => end((requester) => requester.refused(code)),
    open: (code) => end((requester) => requester.open(code)),
  }
}
