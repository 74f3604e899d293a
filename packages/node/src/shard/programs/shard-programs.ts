// Program support for a shard's replica: writing programs, read-only programs, stored replies, and the garbage collector of collections.
import { decodeStoredReplyRequest, LEVEL, LEVEL_MIN, limits, type ProgramAttempt } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import type { Rejection } from '../../base/overloads.ts'
import { isAbandoned } from '../../base/read-waiter.ts'
import type { ProgramRequest, Requester } from '../../base/requests.ts'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { Replica } from '../../replication/group/replica.ts'
import { byteLimitOf } from '../byte-limit.ts'
import { neverEvicts } from '../cache-policy.ts'
import type { QuotaId } from '../database-quotas.ts'
import type { ShardEviction } from '../shard-eviction.ts'
import type { ReadCallbacks } from '../execute-read.ts'
import { allSlots, type MovingShard } from '../moving-shard.ts'
import type { ShardBarriers } from '../near/shard-barriers.ts'
import type { ReadLimiter } from '../read-limiter.ts'
import { BlockedReads } from './blocked-reads.ts'
import { GarbageCollector, ofUnknownSize } from './garbage-collector.ts'
import type { LargeProgramExecutor } from './large/large-executor.ts'
import { LargeProgram } from './large/large-program.ts'
import { ReplyRoom, type ReplyWaiter } from './large/reply-room.ts'
import { ReplyTable } from './large/reply-table.ts'
import type { ProgramExecutor } from './program-executor.ts'
import { ProgramQueue, type ProgramQueueDeps } from './program-queue.ts'
import type { ProgramSettings } from './program-view.ts'
import { ReadOnlyProgram } from './read-only-program.ts'

/** An evictable collection may take this fraction of its shard. A larger one would evict everything else, and then itself. */
const COLLECTION_FRACTION = 0.5

export interface ShardProgramsDeps {
  readonly host: ReplicaHost
  readonly replica: Replica<ShardState>
  readonly executor: ProgramExecutor
  readonly fetches: ReadLimiter
  readonly large: LargeProgramExecutor
  readonly barriers: Pick<ShardBarriers, 'current'>
  readonly admission: ProgramQueueDeps['admission']
  readonly notifier: ProgramQueueDeps['notifier']
  readonly reportsChanges: ProgramQueueDeps['reportsChanges']
  readonly eviction: Pick<ShardEviction, 'maybeEvict'>
  readonly moving: Pick<MovingShard, 'versions' | 'entries' | 'leads'>
}

export class ShardPrograms {
  readonly #deps: ShardProgramsDeps & ProgramQueueDeps & { readonly replies: ReplyTable }
  readonly #queue: ProgramQueue
  readonly #room: ReplyRoom
  /** The large programs that wait for the node's worker, or for room for their replies. They hold no proposals. */
  readonly #waitingLarge = new Set<LargeProgram>()
  /** Null unless the replica leads, and the shard may hold pages. */
  #collector: GarbageCollector | null = null
  /** The last log entry whose garbage the collector has received. */
  #reportedIndex = 0
  /** Null until this leader has checked whether slots have moved to the shard. */
  #hasReceivedSlots: boolean | null = null

  constructor(deps: ShardProgramsDeps) {
    const { host, replica } = deps
    const settings = (): ProgramSettings => ({
      random: () => host.draw(),
      pageBytes: host.settings.pageBytes,
      rowBytes: host.settings.rowBytes,
      collectionBytesMax: neverEvicts(host, replica.state)
        ? Infinity
        : byteLimitOf(host, replica.state) * COLLECTION_FRACTION || Infinity,
      clockLeadMs: replica.clockLeadMs(),
      level: host.hasLevel(LEVEL) ? LEVEL : LEVEL_MIN,
      enabledEvents: deps.notifier.enabledEvents,
    })
    const replies = new ReplyTable({
      ...deps,
      removed: () => this.#room.checkSoon(),
      searched: () => (this.#room.checkSoon(), deps.eviction.maybeEvict()),
    })
    this.#room = new ReplyRoom({
      host,
      replica,
      replies,
      collect: ({ slot, id }) => this.#collector?.add(ofUnknownSize(slot, id)),
    })
    this.#deps = { ...deps, settings, replies, blocked: new BlockedReads(host) }
    this.#queue = new ProgramQueue(this.#deps)
  }

  /** While programs wait, other proposals are held. Otherwise a stream of writes to a program's key would starve the program. */
  get holdsProposals(): boolean {
    return !this.#queue.isEmpty
  }

  /** Returns the size of the evictable pages that are about to be freed. */
  garbageBytes(): number {
    // Report new garbage first, because the evictor resumes when its eviction is answered, before that entry's `applied` hook runs.
    this.applied()
    return this.#collector?.garbageBytes ?? 0
  }

  /** Returns an upper bound on the size of the slot's pinned pages that are about to be freed. */
  pinnedGarbageBytes(slot: number): number {
    this.applied()
    return this.#collector?.pinnedGarbageBytes(slot) ?? 0
  }

  /** Returns the size of the pinned pages outside the databases that are about to be freed. */
  lockGarbageBytes(): number {
    this.applied()
    return this.#collector?.lockGarbageBytes ?? 0
  }

  /** Like `pinnedGarbageBytes`, but leaves out the garbage of unknown size. */
  knownPinnedGarbageBytes(slot: number): number {
    this.applied()
    return this.#collector?.knownPinnedGarbageBytes(slot) ?? 0
  }

  /** Returns the size of the quota's stored replies, or null while this leader is still looking for them. */
  replyBytes(quota: QuotaId): number | null {
    const { replies } = this.#deps
    this.applied()
    if (this.#collector === null) return this.#mayHavePages ? null : replies.bytesOf(quota)
    return replies.isComplete(quota) ? replies.bytesOf(quota) : null
  }

  write(request: ProgramRequest, attempt: ProgramAttempt, requester: Requester): void {
    this.#queue.add({ attempt, slot: request.slot, request, requester })
  }

  /** Runs a large program, which is read-only without an attempt. It keeps the worker until it is answered, which bounds the memory. */
  runLarge(request: ProgramRequest, attempt: ProgramAttempt | null, requester: Requester): void {
    const { host, large, replies } = this.#deps
    if (attempt !== null && host.memory.admission === 'overloaded') return requester.refused('checkpoint_lag')
    const { slot, body, connection = null } = request
    const deadline = host.now() + limits.operationTimeoutMsMax
    const asked = decodeStoredReplyRequest(body)
    const endUse = asked === null ? null : replies.use(slot, asked.id)
    let releaseWorker: () => void
    const waitForWorker = (): void => {
      this.#waitingLarge.add(program)
      releaseWorker = large.acquire(() => {
        this.#waitingLarge.delete(program)
        if (isAbandoned(request.waiter)) program.refuse('read_deadline')
        // A client that has sent no remaining time has given up by now too.
        else if (host.now() > deadline) program.refuse('not_ready')
        else this.#queue.addLarge(program)
      })
    }
    const waiter: ReplyWaiter = {
      slot,
      connection,
      notAfter: attempt?.notAfter ?? 0,
      suspend: () => (releaseWorker(), this.#waitingLarge.add(program)),
      resume: waitForWorker,
      refuse: (code) => program.refuse(code),
    }
    const release = (): void => {
      releaseWorker()
      endUse?.()
      this.#waitingLarge.delete(program)
      this.#room.leave(waiter)
    }
    const program: LargeProgram = new LargeProgram(this.#deps, request, attempt, {
      admitReply: (reply) => this.#room.admit(waiter, reply),
      answers: (answers) => (release(), requester.answers(answers)),
      refused: (code) => (release(), requester.refused(code)),
      open: (code) => (release(), attempt === null ? requester.refused('NOT_LEADER') : requester.open(code)),
    })
    waitForWorker()
  }

  interruptLarge(): void {
    this.#queue.interruptLarge()
  }

  /** Evaluates a read-only program at log time `t`. */
  read(request: ProgramRequest, t: number, callbacks: ReadCallbacks): void {
    new ReadOnlyProgram(this.#deps, request, t, callbacks).start()
  }

  /** Called after each log entry is applied. */
  applied(): void {
    const { replica, moving, eviction, replies } = this.#deps
    const { state } = replica
    this.#queue.applied(state.appliedIndex)
    if (!this.#mayHavePages || state.appliedIndex === this.#reportedIndex || !moving.leads) return
    this.#reportedIndex = state.appliedIndex
    if (this.#collector === null) replies.search(allSlots)
    else if (state.slotChange !== null) {
      replies.forget(state.slotChange.closed)
      replies.search(state.slotChange.opened)
    }
    this.#collector ??= new GarbageCollector({
      ...this.#deps,
      queue: this.#queue,
      overestimated: () => eviction.maybeEvict(),
    })
    for (const candidate of state.garbageCandidates) this.#collector.add(candidate)
    if (state.slotChange !== null) this.#collector.search(state.slotChange.opened)
  }

  /** Apply does not set `hasHadPages` for a dead collection that arrives with its slot, so a shard that has received slots must search. */
  get #mayHavePages(): boolean {
    const { host, replica } = this.#deps
    const { state } = replica
    if (state.hasHadPages) return true
    if (!replica.isLeader) return false
    if (state.slotChange !== null) this.#hasReceivedSlots = null
    return (this.#hasReceivedSlots ??= hasReceivedSlots(host, replica))
  }

  proposalsHeld(): void {
    this.#queue.startIfDue()
  }

  caughtUp(): void {
    this.#queue.maybeStart()
  }

  /** The entry that clears the tracking flag must be in the log before a leadership transfer begins, so it waits neither for programs nor for pacing. */
  prepareTransfer(): void {
    this.#refuseWaitingLarge('not_ready')
    if (!this.#queue.isEmpty) this.#queue.refuseAll('not_ready')
    this.#deps.replica.proposeAll()
  }

  /** Called when the replica stops leading. */
  stop(code: 'NOT_LEADER' | 'REPLICA_STOPPED'): void {
    this.#collector?.stop()
    this.#collector = this.#hasReceivedSlots = null
    this.#refuseWaitingLarge(code)
    this.#queue.stop(code)
    this.#deps.replies.clear()
    this.#deps.blocked.wakeAll()
  }

  #refuseWaitingLarge(code: Rejection): void {
    for (const program of this.#waitingLarge) program.refuse(code)
  }
}

/** A shard's first slots have the epoch of its founding, and each later move gives a slot a higher one. */
function hasReceivedSlots({ map }: ReplicaHost, { group, state }: Replica<ShardState>): boolean {
  const foundedAt = map.map?.groups.find((one) => one.group === group)?.foundedAt ?? 0
  for (let slot = 0; slot < limits.slots; slot += 1) if (state.slotOwner(slot).epoch > foundedAt) return true
  return false
}
