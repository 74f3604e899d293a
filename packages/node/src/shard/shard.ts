// A shard: the replica of a group that holds entries. Handles writes and reads, and runs expiry, eviction and the comparison of state
// hashes.
import {
  clearVisibleOnly,
  commandKeys,
  encodeSection,
  type EvictionPolicy,
  evictionPolicyOf,
  limits,
  type ProgramAttempt,
  type RelaxedRead,
  type SectionHeader,
  slotOf,
  type ShardMap,
  validateSection,
  VISIBILITY_LEVEL,
} from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import type { LogEntry } from '@quorate/storage'
import { byteLimitOf } from './byte-limit.ts'
import { ShardEviction } from './shard-eviction.ts'
import { WriteAdmission } from './write-admission.ts'
import { executeRead, type ReadCallbacks } from './execute-read.ts'
import { FlushCollector } from './flush-collector.ts'
import { HostedShard } from './hosted-shard.ts'
import type { ReplicaHost } from '../replication/group/host.ts'
import { ShardLocks } from './locks/shard-locks.ts'
import type { NearCaller } from './near/invalidation-barrier.ts'
import { ShardBarriers } from './near/shard-barriers.ts'
import type { NearClient } from './near/near-client.ts'
import type { NearClients } from './near/near-clients.ts'
import {
  noopRequester,
  type ProgramRequest,
  type QueuedRead,
  type ReadRequest,
  type Requester,
} from '../base/requests.ts'
import { type MovingShard, slotBitmap, allSlots } from './moving-shard.ts'
import { KeyspaceNotifier } from './keyspace-notifier.ts'
import { admitUnderBackpressure } from './answer-backpressure.ts'
import type { LargeProgramExecutor } from './programs/large/large-executor.ts'
import type { ProgramExecutor } from './programs/program-executor.ts'
import { ShardPrograms } from './programs/shard-programs.ts'
import { isAbandoned } from '../base/read-waiter.ts'
import { FETCHED_ROWS_MAX, ReadLimiter } from './read-limiter.ts'
import { ReadQueue, TimedReads } from './read-queue.ts'
import type { Replica } from '../replication/group/replica.ts'
import type { ReplicaBehaviour } from '../replication/group/replica-deps.ts'
import { ScanQueue } from './scan-queue.ts'
import { readStale } from './stale-read.ts'
import type { StateHashes } from '../replication/group/state-hashes.ts'
import { ExpirySweeper } from './expiry-sweeper.ts'
import { ShardWatch } from './watch/shard-watch.ts'
import type { Watches } from './watch/watches.ts'
import type { Rejection } from '../base/overloads.ts'

/** Limit on one group's encoded commands that wait for the next log entry (16 MiB). Further ones are refused as `write_queue`. */
const QUEUED_BYTES = 16_777_216
const HEADROOM_FACTOR = 8
/** Maximum number of pending reads per group. Further reads are refused as `node_requests`. */
const READS_WAITING_MAX = 4_096

/**
 * Returns the free queue space required to admit a write. Large writes need proportionally more, so heavy writers are refused first and
 * small writes always fit.
 */
const headroomFor = (bytes: number): number => Math.min(HEADROOM_FACTOR * bytes, QUEUED_BYTES / 2)

/** The components that all shards of a node share. */
export interface ShardDeps {
  readonly nearClients: NearClients
  readonly watches: Watches
  readonly programs: ProgramExecutor
  readonly largePrograms: LargeProgramExecutor
}

export class Shard implements ReplicaBehaviour {
  readonly replica: Replica<ShardState>
  /** The interface through which slot moves access this shard. */
  readonly moving: MovingShard
  readonly locks: ShardLocks
  readonly watch: ShardWatch
  readonly #host: ReplicaHost
  readonly #reads = new ReadQueue()
  /** Lease reads waiting for apply to reach the commit index recorded when they arrived. */
  readonly #leases = new TimedReads()
  /**
   * Reads waiting for the log clock to advance, because an entry expires between the log clock and the read's time. Only a leader has such
   * reads (docs/internals/time.md).
   */
  readonly #ticks = new TimedReads()
  /** True while a tick entry is queued or in the log. All reads in `#ticks` share that entry. */
  #isTicking = false
  readonly #scans = new ScanQueue()
  readonly #fetches = new ReadLimiter(FETCHED_ROWS_MAX)
  readonly #hashes: StateHashes
  readonly #sweeper: ExpirySweeper
  readonly #eviction: ShardEviction
  readonly #admission: WriteAdmission
  readonly #barriers: ShardBarriers
  readonly #notifier: KeyspaceNotifier
  readonly #programs: ShardPrograms
  readonly #flushes: FlushCollector
  #isBootstrapping = false
  /** True if the shard has ever had slots. */
  #isBootstrapped = false

  constructor(host: ReplicaHost, replica: Replica<ShardState>, hashes: StateHashes, shared: ShardDeps) {
    const { nearClients, watches, programs: executor, largePrograms: large } = shared
    this.#host = host
    this.replica = replica
    this.#barriers = new ShardBarriers(host, replica, nearClients)
    const moving = new HostedShard(
      host,
      replica,
      this.#barriers,
      () => this.#foundingEpoch(host.map.map) !== null,
    )
    moving.urgentStepQueued = () => this.#programs.interruptLarge()
    this.moving = moving
    this.locks = new ShardLocks(host, this)
    this.#notifier = new KeyspaceNotifier(host, this.#barriers)
    this.watch = new ShardWatch({ host, replica, barriers: this.#barriers, watches })
    this.#hashes = hashes
    this.#sweeper = new ExpirySweeper(host, replica, () => this.#admission.usesFinalQuota)
    const parts = { host, replica, barriers: this.#barriers }
    const deps = { ...parts, sweeper: this.#sweeper, garbage: () => this.#programs }
    this.#eviction = new ShardEviction(deps, () => this.#admission.pendingBytes)
    this.#admission = new WriteAdmission({ ...deps, lockCount: () => this.locks.count }, this.#eviction)
    const [admission, eviction, fetches] = [this.#admission, this.#eviction, this.#fetches]
    const reportsChanges = (): boolean => this.watch.wantsChanges || moving.dirtyKeys.isTracking
    this.#programs = new ShardPrograms({
      ...parts,
      executor,
      large,
      admission,
      eviction,
      moving,
      fetches,
      notifier: this.#notifier,
      reportsChanges,
    })
    const hasGarbage = (slot: number): boolean => this.#programs.pinnedGarbageBytes(slot) > 0
    this.#flushes = new FlushCollector({ host, replica, moving, hasGarbage })
  }

  get state(): ShardState {
    return this.replica.state
  }

  get isLeader(): boolean {
    return this.replica.isLeader
  }

  /** The leader's current reading of the log clock (L), or null if this replica is not the leader. */
  get leaderTime(): number | null {
    return this.replica.isLeader ? this.replica.leaderTime() : null
  }

  /** Size limit for the shard's entries in bytes, or 0 for no limit. */
  get bytesMax(): number {
    return byteLimitOf(this.#host, this.state)
  }

  /** True under the cache's policy `noeviction`. */
  get neverEvicts(): boolean {
    return this.#eviction.isOff
  }

  get bytesMaxAtEviction(): number {
    return this.#eviction.limitAtEviction
  }

  evictionPolicyOf(database: number): EvictionPolicy {
    return evictionPolicyOf({ redis: this.#host.redisSettings() }, database)
  }

  hasCapacityForLock(bytes: number): boolean {
    return this.#admission.hasRoomForLock(bytes)
  }

  /** Called when the cluster's size limit or an eviction policy may have changed. */
  limitChanged(): void {
    this.#eviction.maybeEvict()
  }

  /** Starts the leader's own work that has waited for the level. No log entry may follow that would start it. */
  levelChanged(): void {
    if (!this.replica.isLeader) return
    this.#programs.applied()
    this.#eviction.maybeEvict()
    this.#flushes.maybeStart()
  }

  get clock(): number {
    return this.state.clock
  }

  /**
   * Proposes taking ownership of the initial slots that the map assigned to this shard, if this replica leads and the shard has no slots
   * yet. Apply accepts such a proposal only once.
   */
  claimFirstSlots(map: ShardMap): void {
    const { replica } = this
    if (this.#isBootstrapping || !replica.isLeader || !replica.raft.servesReads) return
    if (replica.condition !== 'live' || replica.state.appliedIndex < replica.raft.commitIndex) return
    const foundedAt = this.#foundingEpoch(map)
    if (foundedAt === null) return
    const slots = slotBitmap(allSlots.filter((slot) => map.slots[slot] === replica.group))
    this.#isBootstrapping = true
    const again = (): void => {
      this.#isBootstrapping = false
      this.#host.quiet.stepped(replica)
    }
    const bytes = encodeSection({ kind: 'found', group: replica.group, epoch: foundedAt, slots })
    replica.proposals.enqueue({ bytes, requester: { answers: again, refused: again, open: again } })
    this.#host.turn.at('propose', replica.proposeQueued)
  }

  /** Returns the epoch of the initial slots that this shard has yet to claim, or null if there are none. */
  #foundingEpoch(map: ShardMap | null): number | null {
    if (this.state.stats.slots > 0) return null
    const foundedAt = map?.groups.find(({ group }) => group === this.replica.group)?.foundedAt ?? 0
    return foundedAt === 0 || this.#hasHadSlots() ? null : foundedAt
  }

  /**
   * Returns true if a bootstrap or a move has ever touched one of this shard's slots. A shard that has given away all its slots must not
   * bootstrap again.
   */
  #hasHadSlots(): boolean {
    for (let slot = 0; slot < limits.slots && !this.#isBootstrapped; slot += 1)
      this.#isBootstrapped = this.state.slotOwner(slot).lastMove > 0
    return this.#isBootstrapped
  }

  /** Proposes a client's validated section. The requester is notified of the outcome exactly once. */
  write(
    bytes: Uint8Array,
    header: SectionHeader,
    requester: Requester,
    client: NearClient | null = null,
  ): void {
    if (header.level === VISIBILITY_LEVEL && !this.#host.hasLevel(VISIBILITY_LEVEL)) {
      const older = new Uint8Array(bytes)
      clearVisibleOnly(older)
      return this.write(older, validateSection(older, { origin: 'log' }), requester, client)
    }
    const { replica } = this
    const barrier = this.#barriers.current
    const deletesOnly = header.deletesOnly || (header.kind !== 'commands' && !header.pins)
    if (replica.condition !== 'live') return requester.refused('REPLICA_STOPPED')
    if (barrier === null) return requester.refused('NOT_LEADER')
    if (this.state.goneSlots > 0 && this.#haveMoved(keysOf(bytes, header))) return requester.refused('MOVED')
    const lacksLevel = this.#host.requireLevel(header.level)
    if (lacksLevel !== null) return requester.refused(lacksLevel)
    const admission = this.#host.memory.admission
    if (admission === 'diskFull' && !deletesOnly)
      return requester.refused(this.#host.eligibility.refusalForSpace(replica))
    if (!deletesOnly && this.#host.eligibility.quorumIsFull(replica)) return requester.refused('DISK_FULL')
    if (admission === 'overloaded') return requester.refused('checkpoint_lag')
    if (replica.proposals.queuedBytes + headroomFor(bytes.length) > QUEUED_BYTES)
      return requester.refused('write_queue')
    if (this.state.storedAnswerBytes > limits.storedAnswersBytesPerShard) {
      const admitted = admitUnderBackpressure(bytes)
      if (admitted?.type === 'acknowledgement')
        replica.proposals.enqueue({ bytes: admitted.bytes, requester: noopRequester })
      if (admitted !== null) this.#host.turn.at('propose', replica.proposeQueued)
      if (admitted?.type !== 'whole') return requester.refused('stored_answers')
    }
    const behindBarrier = barrier.write(bytes, header, requester, client)
    const admitted = deletesOnly ? behindBarrier : this.#admission.admit(header, behindBarrier, bytes)
    if (typeof admitted === 'string') return behindBarrier.refused(admitted)
    replica.proposals.enqueue({ bytes, requester: admitted })
    this.#host.groupCommit.writeQueued()
    this.#host.turn.at('propose', replica.proposeQueued)
  }

  runProgram(request: ProgramRequest, attempt: ProgramAttempt, requester: Requester): void {
    if (!this.replica.isLeader) return requester.refused('NOT_LEADER')
    if (this.state.goneSlots > 0 && !attempt.settles && this.#haveMoved([request.key]))
      return requester.refused('MOVED')
    this.#programs.write(request, attempt, requester)
  }

  runLargeProgram(request: ProgramRequest, attempt: ProgramAttempt | null, requester: Requester): void {
    if (this.replica.isLeader) this.#programs.runLarge(request, attempt, requester)
    else requester.refused('NOT_LEADER')
  }

  get holdsProposals(): boolean {
    return this.#programs.holdsProposals
  }

  proposalsHeld(): void {
    this.#programs.proposalsHeld()
  }

  /** Answers a linearizable read exactly once, after leadership is confirmed by a read round that started after this call. */
  read(read: ReadRequest, nearRequester: NearCaller | null = null): void {
    // Key counts include expired entries until these are swept.
    if (read.scan?.returns === 'counts' && this.#sweeper.flush(() => this.#readNow(read, nearRequester)))
      return
    this.#readNow(read, nearRequester)
  }

  #readNow(read: ReadRequest, nearRequester: NearCaller | null): void {
    const admitted = this.#admit(read, nearRequester)
    if (admitted !== null) this.#waitForRound(admitted)
  }

  #waitForRound(read: ReadRequest): void {
    this.#reads.arrive(read)
    this.#host.turn.at('propose', this.#beginReads)
  }

  /**
   * Answers a lease read or a stale read without a read round. If that is not possible, a leader falls back to a linearizable read.
   */
  relaxedRead(read: ReadRequest, how: RelaxedRead, nearRequester: NearCaller | null = null): void {
    if (how.consistency === 'lease') return this.#leaseRead(read, nearRequester)
    const { replica } = this
    if (replica.condition !== 'live') return read.refused('REPLICA_STOPPED')
    readStale(this.#host, replica, { read, maxAge: how.maxAge, fetches: this.#fetches }, () => {
      if (!replica.isLeader) return read.refused('TOO_OLD')
      this.#host.quiet.requestHeartbeats()
      this.read({ ...read, answers: (answers) => read.answers(answers, 0) })
    })
  }

  /**
   * Answers a read under the leader's lease. The read is still linearizable: the lease proves that this leader knows every write
   * acknowledged before the read arrived, and the read is evaluated at that point or later.
   */
  #leaseRead(given: ReadRequest, nearRequester: NearCaller | null): void {
    const { replica } = this
    // Check the lease first, because the check may reveal that the replica is no longer the leader.
    const hasLease = replica.isLeader && holdsLease(this.#host, replica)
    const read = this.#admit(given, nearRequester)
    if (read === null) return
    if (!hasLease) {
      this.#host.quiet.requestHeartbeats()
      return this.#waitForRound(read)
    }
    const { commitIndex } = replica.raft
    // Fix the read's time now, because the lease proves nothing about a later time, when another node may lead. The lease only has to be
    // valid on arrival.
    const t = replica.leaderTime()
    if (commitIndex <= this.state.appliedIndex) return this.#begin(read, t)
    this.#leases.wait(read, t, commitIndex)
  }

  /** Returns the read wrapped by the invalidation barrier. If this replica cannot accept the read, refuses it and returns null. */
  #admit(read: QueuedRead, nearRequester: NearCaller | null): ReadRequest | null {
    const { replica } = this
    const barrier = this.#barriers.current
    const waiting = this.#reads.count + this.#ticks.count + this.#leases.count + this.#scans.count
    if (replica.condition !== 'live') read.refused('REPLICA_STOPPED')
    else if (barrier === null) read.refused('NOT_LEADER')
    // A read without keys renews locks, which must go on while other reads wait for a tick behind a large program.
    else if (waiting >= READS_WAITING_MAX && (read.keys.length > 0 || read.scan !== undefined))
      read.refused('node_requests')
    else if (this.state.goneSlots > 0 && this.#haveMoved(read.keys)) read.refused('MOVED')
    else return read.renewsLocks === true ? read : barrier.read(read, nearRequester)
    return null
  }

  /**
   * Returns true if the slots of all these keys have moved away. This saves the client from waiting for a commit or read round that would
   * give the same result. If the slots have since returned under another leader, the client finds out by following the redirect.
   */
  #haveMoved(keys: readonly Uint8Array[]): boolean {
    return (
      keys.length > 0 &&
      this.moving.leads &&
      keys.every((key) => this.state.slotOwner(slotOf(key)).state === 'gone')
    )
  }

  prepareTransfer(transfer: () => void): void {
    const barrier = this.#barriers.current
    if (barrier === null) transfer()
    else
      barrier.prepareTransfer(() => {
        this.#programs.prepareTransfer()
        transfer()
      })
  }

  roleChanged(): void {
    this.#barriers.roleChanged()
    this.locks.roleChanged()
    this.watch.roleChanged()
    if (!this.replica.isLeader) this.#refuseReads('NOT_LEADER')
    if (!this.replica.isLeader) this.#programs.stop('NOT_LEADER')
    this.#isBootstrapping = false
    this.#sweeper.schedule()
    this.#eviction.roleChanged()
  }

  readsConfirmed(tag: number, index: number): void {
    const round = this.#reads.confirmed(tag, index)
    if (round !== null) this.#host.rounds.ended(round.round, round.count)
    this.#evaluate()
  }

  readsDropped(tag: number): void {
    const round = this.#reads.dropped(tag, 'NOT_LEADER')
    if (round !== null) this.#host.rounds.ended(round.round, round.count)
  }

  get wantsChanges(): boolean {
    return this.#notifier.enabledEvents !== 0 || this.watch.wantsChanges || this.moving.dirtyKeys.isTracking
  }

  applied(entry: LogEntry): void {
    this.#barriers.applied()
    this.locks.applied()
    this.#notifier.applied(this.state)
    this.watch.applied()
    this.#programs.applied()
    this.moving.dirtyKeys.applied()
    const { removals } = this.state
    if (removals.length > 0) this.#host.removed(this.replica.group, removals)
    if (entry.index % this.#host.settings.stateHashEvery === 0)
      this.#hashes.publish(entry.index, this.state.stateHash())
  }

  appliedUpTo(): void {
    this.#evaluate()
    this.#sweeper.schedule()
    this.#eviction.maybeEvict()
    this.#programs.caughtUp()
    this.#flushes.maybeStart()
  }

  ended(): void {
    this.close()
    this.#refuseReads('REPLICA_STOPPED')
  }

  /** Stops the timers when the node shuts down. */
  close(): void {
    this.locks.stop()
    this.#barriers.stop()
    this.watch.stop()
    this.#sweeper.stop()
    this.#eviction.stop()
    this.#admission.stop()
    this.#flushes.stop()
    this.#programs.stop('REPLICA_STOPPED')
  }

  readonly #beginReads = (): void => {
    const round = this.#host.rounds.next
    const started = this.#reads.begin(round)
    if (started === null) return
    this.#host.rounds.wait(started.count)
    this.replica.step({ type: 'read', round, tag: started.tag })
  }

  #evaluate(): void {
    if (this.replica.condition !== 'live') return
    if (this.#reads.count + this.#ticks.count + this.#leases.count === 0) return
    // Nobody has been told of a partly applied entry of this term, so a lock may be renewed before it. A near cache may not, because the
    // next leader counts from the moment at which it applied the entry itself.
    if (this.state.isPartlyApplied && this.moving.leads)
      for (const read of [...this.#leases.takeRenewals(), ...this.#reads.takeRenewals()])
        this.#begin(read, this.state.clock)
    const ticked = this.#ticks.ready(this.state.clock)
    // Any remaining reads arrived after the tick entry was stamped, so they need another tick.
    if (this.#ticks.count > 0) this.#proposeTick()
    const now = this.#host.now()
    for (const { read, t } of ticked) this.#begin(read, t, now)
    for (const { read, t } of this.#leases.ready(this.state.appliedIndex)) this.#begin(read, t, now)
    const confirmed = this.#reads.ready(this.state.appliedIndex)
    if (confirmed.length === 0) return
    const t = this.replica.leaderTime()
    for (const read of confirmed) this.#begin(read, t, now)
  }

  /** `waitedUntil` is the monotonic time in ms, if the read has waited. */
  #begin(read: ReadRequest, t: number, waitedUntil?: number): void {
    const { keys, scan, program, waiter, isInternal, answers, refused } = read
    if (waitedUntil !== undefined && isAbandoned(waiter, waitedUntil)) return refused('read_deadline')
    const end: ReadCallbacks = {
      answers,
      refused,
      tick: (at) => {
        // Leadership may have been lost while rows were fetched, in which case the tick entry would never commit.
        if (!this.replica.isLeader) return refused('NOT_LEADER')
        this.#ticks.wait(read, at, at)
        this.#proposeTick()
      },
    }
    if (program !== undefined) return this.#programs.read(program, t, end)
    if (scan === undefined)
      return executeRead(
        this.#host,
        this.replica,
        { keys, t, waiter, isInternal, fetches: this.#fetches },
        end,
      )
    const begin = (callbacks: ReadCallbacks): void => {
      if (this.replica.condition !== 'live') return callbacks.refused('REPLICA_STOPPED')
      executeRead(
        this.#host,
        this.replica,
        { keys, scan, t, waiter, waitingScans: this.#scans.count },
        callbacks,
      )
    }
    this.#scans.enqueue(end, begin, waiter)
  }

  /** Proposes a tick entry to advance the log clock. It is stamped when it is appended, so it covers every read that is waiting by then. */
  #proposeTick(): void {
    if (this.#isTicking) return
    this.#isTicking = true
    const failed = (code: Rejection): void => {
      this.#isTicking = false
      this.#ticks.refuseAll(code)
    }
    this.replica.proposals.enqueue({
      bytes: encodeSection({ kind: 'tick', group: this.replica.group }),
      requester: {
        answers: () => {
          this.#isTicking = false
        },
        refused: failed,
        open: () => failed('NOT_LEADER'),
      },
    })
    this.#host.turn.at('propose', this.replica.proposeQueued)
  }

  /**
   * Refuses all reads after a leader change. This includes confirmed reads waiting for apply or a tick, because their read position is
   * valid only for the old leader (rule 6).
   */
  #refuseReads(code: 'NOT_LEADER' | 'REPLICA_STOPPED'): void {
    for (const { round, count } of this.#reads.refuseAll(code)) this.#host.rounds.ended(round, count)
    this.#ticks.refuseAll(code)
    this.#leases.refuseAll(code)
  }
}

/**
 * Returns true if the leader may serve lease reads now (docs/correctness.md, rule 7; D5, D6). No other leader can have been elected during
 * the lease, so the commit index covers every acknowledged write. The Raft core checks terms, transfers and voters, and the node checks for
 * stalls and clock drift.
 *
 * The node checks the lease when a read arrives, never by a timer. It ignores heartbeats sent before its last stall, or before its wall
 * and monotonic clocks moved 50 ms apart, as after a suspend. With a lease, the read notes the commit index and the leader's reading of
 * the log clock, and waits only for that index to be applied. Without a lease, it waits for a round of confirmations.
 */
function holdsLease(host: ReplicaHost, replica: Replica<ShardState>): boolean {
  // A quiesced leader has not processed the newest heartbeat confirmations yet (decision 12).
  replica.catchUp()
  if (!replica.isLeader) return false
  const now = host.now()
  const { raft } = replica
  const sentAt = raft.confirmedSentAt(now)
  return sentAt !== null && sentAt > host.quiet.leaseVoidedAt() && now < raft.leaseUntil(now)
}

/**
 * Returns the keys of a client's commands. Returns none if a command `settles` an earlier attempt, because only the log can determine that
 * attempt's outcome.
 */
function keysOf(bytes: Uint8Array, { kind, settles }: SectionHeader): readonly Uint8Array[] {
  return kind === 'commands' && !settles ? commandKeys(bytes) : []
}
