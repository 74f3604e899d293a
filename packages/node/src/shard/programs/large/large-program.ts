// Drives one large program at its leader: has the worker run it while the shard holds its proposals, and proposes the outcome
// (docs/internals/programs.md, "Large programs").
//
// The body reaches the leader in fragments. The program waits for the node's one worker, and keeps it until the program is answered. The
// shard holds its proposals until its log is applied, and fixes the stamp of the next entry. The worker runs the program, and returns the
// encoded log entry. The leader admits the reply and the growth, and proposes the entry, followed by all that it held. Each replica applies
// the entry in parts, and the leader answers. If the reply has no room, the program gives up the worker, and starts again later.
import assert from 'node:assert/strict'
import { limitError, NO_LOOKUPS, type ProgramEvents } from '@quorate/redis-commands'
import {
  type Answer,
  encodeLimitError,
  encodeSection,
  LEVEL,
  limits,
  type ProgramAttempt,
  type ProgramResult,
} from '@quorate/protocol'
import { asError, type Timer } from '@quorate/runtime'
import { isServed, type ShardState } from '@quorate/state-machine'
import type { Rejection } from '../../../base/overloads.ts'
import type { ProgramRequest, Requester } from '../../../base/requests.ts'
import type { ReplicaHost } from '../../../replication/group/host.ts'
import type { Replica } from '../../../replication/group/replica.ts'
import type { ProgramAdmission } from '../../write-admission.ts'
import type { KeyspaceNotifier } from '../../keyspace-notifier.ts'
import type { ShardBarriers } from '../../near/shard-barriers.ts'
import type { BlockedReads } from '../blocked-reads.ts'
import type { ProgramWrites } from '../program-growth.ts'
import { type ProgramSettings, withoutReply } from '../program-view.ts'
import { QueryAnswers } from './answer-query.ts'
import type { LargeProgramExecutor } from './large-executor.ts'
import type { FromWorker, LargeJob, LargeOutcome } from './messages.ts'
import type { ReplyAdmission } from './reply-room.ts'
import type { ReplyTable } from './reply-table.ts'
import { type ReplyRows, tooManyUnreadReplies } from './stored-reply.ts'
import { WorkerMemoryError } from './workers.ts'

export interface LargeProgramDeps {
  readonly host: ReplicaHost
  readonly replica: Replica<ShardState>
  readonly large: LargeProgramExecutor
  readonly barriers: Pick<ShardBarriers, 'current'>
  readonly blocked: Pick<BlockedReads, 'wakeAll'>
  readonly notifier: Pick<KeyspaceNotifier, 'enabledEvents' | 'withEvents'>
  readonly settings: () => ProgramSettings
  readonly replies: Pick<ReplyTable, 'proposed'>
}

/** The requester of a large program, which also holds its place in the room for replies. */
export interface LargeRequester extends Requester {
  /** A suspended program has given up the worker, and the requester starts it again later. */
  admitReply(reply: ReplyRows): ReplyAdmission
}

/** What the shard's queue of programs does for a run. */
export interface RunOwner {
  admit(writes: ProgramWrites): ProgramAdmission
  /** The program is in the log, was refused or waits for room for its reply, so the shard may propose again. */
  ended(): void
  /** The log has grown during the run. The program must start again. */
  abandoned(): void
}

interface Run {
  readonly owner: RunOwner
  readonly answers: QueryAnswers
  readonly base: number
  readonly stamp: number
  /** Ends the run at the client's deadline. */
  timer: Timer | null
}

export class LargeProgram {
  readonly #deps: LargeProgramDeps
  readonly #request: ProgramRequest
  /** Null for a read-only program. */
  readonly #attempt: ProgramAttempt | null
  readonly #requester: LargeRequester
  /** Invariant: set only while the worker runs this program. */
  #run: Run | null = null

  constructor(
    deps: LargeProgramDeps,
    request: ProgramRequest,
    attempt: ProgramAttempt | null,
    requester: LargeRequester,
  ) {
    this.#deps = deps
    this.#request = request
    this.#attempt = attempt
    this.#requester = requester
  }

  get isRunning(): boolean {
    return this.#run !== null
  }

  /** The caller holds the executor's permit, and the leader has applied its whole log. */
  start(owner: RunOwner): void {
    const { host, replica, large } = this.#deps
    const { state } = replica
    const attempt = this.#attempt
    const stamp = replica.leaderTime()
    const answers = new QueryAnswers(host, replica, this.#request)
    const run: Run = { owner, answers, base: state.appliedIndex, stamp, timer: null }
    if (attempt === null && !isServed(state.slotOwner(this.#request.slot).state))
      return this.#end(run, 'MOVED')
    // Apply gives the stored answer, or the reason why the attempt may not run.
    if (attempt !== null && !this.#mayRun(attempt, stamp)) return this.#proposeUnchanged(run, null)
    this.#run = run
    // The whole run counts, with its fetches, because no other program can use the worker meanwhile.
    this.#request.stopwatch?.start()
    const leftMs = attempt === null ? limits.operationTimeoutMsMax : attempt.notAfter - stamp
    run.timer = host.timers.after(leftMs, () => this.#end(run, 'not_ready'))
    large.begin(
      { type: 'run', job: this.#jobOf(run) },
      {
        received: (message) =>
          void this.#received(run, message).catch((error: unknown) => replica.failed(asError(error))),
        failed: (error) => this.#finished(run, { type: 'unchanged', result: workerFailure(error) }),
      },
    )
  }

  /** Stops the run, if any. The program can start again. */
  abandon(): void {
    if (this.#run === null) return
    this.#run.timer?.cancel()
    this.#request.stopwatch?.stop()
    this.#run = null
    this.#deps.large.terminate()
  }

  refuse(code: Rejection): void {
    this.abandon()
    this.#requester.refused(code)
  }

  #mayRun(attempt: ProgramAttempt, stamp: number): boolean {
    const { host, replica } = this.#deps
    const sessions = replica.state.programSessions(stamp, () => [])
    // Space for the reply is checked in advance, because the run would be too costly to repeat.
    return (
      sessions.mayRun(attempt, this.#request.slot) &&
      sessions.mayStore(attempt, host.settings.sessionReplyBytes)
    )
  }

  #jobOf({ base, stamp }: Run): LargeJob {
    const { host, replica, large, notifier, settings } = this.#deps
    const { slot, body, caller, entryClass } = this.#request
    const { pageBytes, rowBytes, entryPartEffects, sessionReplyBytes } = host.settings
    return {
      group: replica.group,
      slot,
      base,
      now: Math.max(stamp, replica.state.clock),
      clockLeadMs: replica.clockLeadMs(),
      attempt: this.#attempt,
      body,
      seed: Math.floor(host.draw() * Number.MAX_SAFE_INTEGER),
      limits: large.limits,
      collectionBytesMax: settings().collectionBytesMax,
      level: settings().level ?? LEVEL,
      enabledEvents: notifier.enabledEvents,
      mayUseAllKeys: caller.mayUseAllKeys === true,
      entryClass,
      pageBytes,
      rowBytes,
      entryPartEffects,
      sessionReplyBytes,
    }
  }

  async #received(run: Run, message: FromWorker): Promise<void> {
    const { large } = this.#deps
    if (message.type === 'changed' || message.type === 'unchanged') {
      large.finished(message.heapBytes ?? 0)
      return this.#finished(run, message)
    }
    const answer = run.answers.isCurrent ? await run.answers.to(message) : null
    if (this.#run !== run) return
    if (answer !== null) return large.send(answer)
    this.abandon()
    run.owner.abandoned()
  }

  #finished(run: Run, outcome: LargeOutcome): void {
    const { replica, replies, blocked } = this.#deps
    run.timer?.cancel()
    this.#request.stopwatch?.stop()
    this.#run = null
    // Configuration entries are appended even while proposals are held. The effects would then not directly follow their base.
    if (!run.answers.isCurrent) return run.owner.abandoned()
    // The entry has the stamp of the run's beginning, so apply would admit it although its client has given up and may have read since.
    if (this.#attempt !== null && replica.leaderTime() > this.#attempt.notAfter)
      return this.#end(run, 'not_ready')
    const count = (): void => replica.state.programRows().count(outcome.lookups ?? NO_LOOKUPS)
    if (outcome.type === 'unchanged') {
      count()
      return this.#proposeUnchanged(run, outcome.result, outcome.events)
    }
    const { writes, payload, reply, events } = outcome
    const room = reply === null ? 'admitted' : this.#requester.admitReply(reply)
    if (room === 'suspended') return run.owner.ended()
    if (room === 'barred') return this.#proposeUnchanged(run, tooManyUnreadReplies)
    const admission = run.owner.admit({ ...writes, shrinks: (counted) => writes.shrinks[counted] })
    if (admission === 'pinnedFull' || admission === 'databaseFull')
      return this.#proposeUnchanged(run, withoutReply(admission))
    if (typeof admission === 'string') return this.#end(run, admission)
    count()
    const { slot, connection = null } = this.#request
    const stored = reply === null ? null : replies.proposed({ ...reply, slot }, connection)
    const ended = (isApplied: boolean): void => (admission(), stored?.(isApplied))
    const requester = this.#barrier.changeOfSlot(slot, this.#requester)
    this.#propose(run, payload, events, {
      answers: (answers) => {
        ended(answers[0]?.type === 'applied')
        blocked.wakeAll()
        requester.answers(answers)
      },
      refused: (code) => (ended(false), requester.refused(code)),
      open: (code) => (ended(false), requester.open(code)),
    })
  }

  /**
   * A read-only program is followed by a tick. Its commit shows that this node still led after the program arrived, and moves the log
   * clock to the time at which the program saw keys expire. A writing program stores its result, unless the reply is too large.
   */
  #proposeUnchanged(run: Run, result: ProgramResult | null, events?: ProgramEvents): void {
    const { host, replica } = this.#deps
    const { group } = replica
    const attempt = this.#attempt
    const isDropped =
      result !== null && result.reply.length > host.settings.sessionReplyBytes && result.status === 'replied'
    const stored = isDropped ? withoutReply('replyDropped') : result
    const programs = [{ attempt, slot: this.#request.slot, result: stored, effects: [] }]
    const bytes = encodeSection(
      attempt === null ? { kind: 'tick', group } : { kind: 'effects', group, base: run.base, programs },
    )
    const requester = this.#barrier.readOfSlot(this.#request.slot, this.#requester)
    // A tick belongs to no slot, so its position has no epoch.
    const { epoch } = replica.state.slotOwner(this.#request.slot)
    const whole = (answer: Answer): Answer =>
      answer.type === 'applied' && result !== null
        ? { ...answer, position: { ...answer.position, epoch }, result }
        : answer
    // The client may run a program whose reply was dropped again, which would repeat its events.
    this.#propose(run, bytes, isDropped ? undefined : events, {
      answers: (answers) => requester.answers(answers.map(whole)),
      refused: (code) => requester.refused(code),
      open: (code) => requester.open(code),
    })
  }

  get #barrier(): NonNullable<ShardBarriers['current']> {
    return this.#deps.barriers.current ?? assert.fail('a leader has no invalidation barrier')
  }

  /** A write that arrived during the run must not get the run's stamp, or its time to live would end early. */
  #propose(
    { stamp, owner }: Run,
    bytes: Uint8Array,
    events: ProgramEvents | undefined,
    caller: Requester,
  ): void {
    const requester = this.#deps.notifier.withEvents(caller, [{ events }])
    this.#deps.replica.proposals.prepend({ bytes, requester, stamp, needsOwnEntry: true })
    owner.ended()
  }

  #end({ owner }: Run, code: Rejection): void {
    this.refuse(code)
    owner.ended()
  }
}

function describeFailure(error: Error): string {
  if (!(error instanceof WorkerMemoryError))
    return `could not run in the node's worker thread: ${error.message}`
  return error.heapFlag === null
    ? 'needs more memory than its node has for it; work on less at a time, or give the node more memory'
    : `needs a larger heap than ${error.heapFlag} allows; work on less at a time, or raise or remove that flag`
}

function workerFailure(error: Error): ProgramResult {
  const text = describeFailure(error)
  const reply = encodeLimitError(
    limitError('script_memory', `ERR the command, script or transaction ${text}; nothing was done`),
  )
  return { type: 'program', status: 'tooLarge', reply }
}
