// Runs waiting programs in order against the predicted state and each other's effects, and decides what the next log entry holds. It
// does no I/O and never changes the state (docs/internals/programs.md, "A batch").
//
// No further program or lane begins after 5 ms of work, 1 MiB of log or 4 MiB of rewritten values.
import assert from 'node:assert/strict'
import {
  type LaneOutcome,
  type LaneSharing,
  NO_LOOKUPS,
  type ProgramHost,
  type ProgramOutcome,
  type ProgramRunner,
} from '@quorate/redis-commands'
import {
  asKeyMap,
  EFFECTS_HEADER_BYTES,
  limits,
  type LoggedProgram,
  loggedProgramBytes,
  mapKeyOf,
  type ProgramAttempt,
  type ProgramEntry,
  type ProgramResult,
  UNHASHED_LENGTH,
  valueLength,
} from '@quorate/protocol'
import { isExpired, isServed, keyName, type ProgramSessions, type ShardState } from '@quorate/state-machine'
import type { Rejection } from '../../base/overloads.ts'
import type { ClientProgram, ProgramCaller, ProgramOfBundle, ProgramRequest } from '../../base/requests.ts'
import { timedStep, type WorkStopwatch } from '../../base/stopwatch.ts'
import type { ProgramAdmission } from '../write-admission.ts'
import { BundleProgress } from './bundle-progress.ts'
import type { LoggedRun } from './coalesce.ts'
import { type BatchEffort, givesUp, mayWait, type MissPolicy, missPolicyOf } from './miss-policy.ts'
import type { BatchEffects } from './predict-entry.ts'
import { PredictedRows } from './predicted-rows.ts'
import { SLICE_WORK } from './program-executor.ts'
import { changesOf, hasFlush, type KeyChange, type ProgramWrites, writesOf } from './program-growth.ts'
import { type ProgramSettings, ProgramView, tooLarge, type ViewSource, withoutReply } from './program-view.ts'
import { asLane, awaitChanges, excessOf, type Steps } from './run-outcome.ts'
import { spliced } from './splice.ts'
import { attemptsOf, type UnappliedEntry } from './unapplied-entries.ts'

/** No further program begins once this many bytes of values are rewritten (4 MiB), because apply hashes them all. Events count too. */
const REWRITTEN_BYTES = 4_194_304
/** A script can use hundreds of thousands of missing keys, and change thousands. Going through this many takes a few milliseconds. */
const KEYS_PER_SLICE = 4_096

/** A bundle that begins adds at least two programs to the section. */
const LOGGED_MAX = limits.sectionCommands - 2

const noBytes = new Uint8Array(0)

interface SessionProgram {
  readonly slot: number
  readonly attempt: ProgramAttempt
  readonly request: ProgramRequest
}

/** A program of the leader itself. It frees space, so it is always admitted. */
interface OwnProgram {
  readonly slot: number
  readonly attempt: null
  readonly run: (host: ProgramHost) => ProgramOutcome
}

export type BatchedProgram = SessionProgram | OwnProgram

const leaderRights: ProgramCaller = { may: () => true, receivers: () => null }

export interface ProgramBatchDeps {
  readonly state: ShardState
  /** All log entries after the applied index. Each leaves the array when it is applied. */
  readonly unapplied: readonly UnappliedEntry[]
  readonly runner: Pick<ProgramRunner, 'run' | 'runLane'>
  readonly settings: ProgramSettings
  /** Called for each program that stores a value. */
  readonly admit: (writes: ProgramWrites) => ProgramAdmission
  /** Returns true if the disks are not full, and the slot is within its quota after growing by this much. */
  readonly hasRoom: (slot: number, pinnedBytes: number, bytes?: number) => boolean
  readonly sharingIn: (slot: number) => LaneSharing
}

export interface AdmittedRun extends LoggedRun {
  /** Frees the space that was reserved for the effects. It must be called once. */
  readonly release: () => void
  /** The view from which `changes` were computed, for the simulator's check. */
  readonly view?: ProgramView
}

/** The batch's decision about one program or bundle. */
export interface ProgramRun {
  /** The last of these gets the answer. A refused program leaves no trace in the log. */
  readonly logged: readonly AdmittedRun[] | Rejection
  /** One for each program or lane that ran. */
  readonly views: readonly ProgramView[]
}

/** A bundle that is running. */
interface BundleRun {
  readonly attempt: ProgramAttempt
  readonly results: BundleProgress
  readonly views: ProgramView[]
  /** The size of its last logged program, without the replies. */
  readonly lastBytes: number
  readonly policy: MissPolicy
}

export type BatchSteps = Steps<void>

export const nothingReserved = (): void => {}

export class ProgramBatch {
  /** Invariant: run i belongs to program i. The programs beyond the last run wait for the next batch. */
  readonly runs: ProgramRun[] = []
  readonly rows: PredictedRows
  /** The work of all finished runs, including those that were undone. */
  work = 0
  readonly #deps: ProgramBatchDeps
  readonly #programs: readonly BatchedProgram[]
  readonly #stamp: number
  #source: ViewSource
  /** The random numbers of each program that has begun. */
  readonly #draws = new Map<object, number[]>()
  /** How many programs of each bundle have run. */
  readonly #reached = new Map<SessionProgram, number>()
  #restarts = 0
  #waits = 0
  /** The logged programs of `runs`, and then those of an unfinished bundle. The next five fields summarize them. */
  readonly #logged: AdmittedRun[] = []
  #pending = new Map<string, ProgramEntry | null>()
  #sessions: ProgramSessions
  #bytes = EFFECTS_HEADER_BYTES
  #rewrittenBytes = 0
  /** No program follows a flush, because `#pending` cannot show it. */
  #hasFlush = false

  /** The log must not grow until the batch has ended, and its log entry must have this stamp. */
  constructor(deps: ProgramBatchDeps, programs: readonly BatchedProgram[], stamp: number) {
    this.#deps = deps
    this.#programs = programs
    this.#stamp = stamp
    // A slot that moves to this shard can advance the log clock beyond the leader's stamps.
    const now = Math.max(stamp, deps.state.clock)
    this.rows = new PredictedRows(deps.state, deps.unapplied, now)
    this.#source = { rows: this.rows, now, pending: this.#pending, settings: deps.settings }
    this.#sessions = this.#newSessions()
  }

  /** What later batches may build on, once the runs are in the log. */
  get effects(): BatchEffects {
    return {
      changes: this.#pending,
      attempts: this.#sessions.attempts,
      valueBytes: this.#rewrittenBytes,
      hasFlush: this.#hasFlush,
    }
  }

  /**
   * Runs the batch. At least the first program gets a result, unless the programs together exceed the limits of fetching. In that case the
   * caller must run the first program alone. The caller must discard the batch at the first step after which `rows` has a conflict.
   */
  *run(): BatchSteps {
    for (;;) {
      const confirmed = this.runs.length
      const policy = missPolicyOf(this.#effort)
      yield* this.#runMore(policy)
      const guessed = new Map<string, Uint8Array>()
      yield* this.#visitGuesses(confirmed, (key) => {
        guessed.set(mapKeyOf(key), key)
        return true
      })
      if (guessed.size === 0) return
      yield [...guessed.values()]
      const wrong = yield* this.#visitGuesses(confirmed, (key) => this.rows.applied.isAbsent(keyName(key)))
      if (wrong < 0) return
      this.undoFrom(wrong)
      this.#restarts += 1
      if (givesUp(policy, this.#effort)) break
    }
    const [first] = this.#programs
    if (this.#programs.length === 1 && first !== undefined)
      this.runs.push(this.#withoutEffects(first, tooLarge('fetches', this.#restarts), []))
  }

  /** Discards the runs from `index` on, and an unfinished bundle. */
  undoFrom(index: number): void {
    this.runs.splice(index)
    const kept = this.runs.flatMap(({ logged }) => (typeof logged === 'string' ? [] : logged))
    for (const { release } of this.#logged.splice(0).slice(kept.length)) release()
    this.#pending.clear()
    this.#sessions = this.#newSessions()
    this.#bytes = EFFECTS_HEADER_BYTES
    this.#rewrittenBytes = 0
    this.#hasFlush = false
    for (const one of kept) this.#record(one)
  }

  #newSessions(): ProgramSessions {
    const { state, unapplied } = this.#deps
    return state.programSessions(this.#stamp, () => attemptsOf(unapplied))
  }

  get #effort(): BatchEffort {
    return {
      restarts: this.#restarts,
      waits: this.#waits,
      work: this.work,
      fetchedBytes: this.rows.applied.fetchedBytes,
    }
  }

  /** Visits the guessed keys of the runs from `from` on, until `visit` returns false. Returns the index of that key's run, or -1. */
  *#visitGuesses(from: number, visit: (key: Uint8Array) => boolean): Steps<number> {
    let visited = 0
    for (let index = from; index < this.runs.length; index += 1)
      for (const { guessed } of this.runs[index]?.views ?? [])
        for (const key of guessed) {
          if (!visit(key)) return index
          visited += 1
          if (visited % KEYS_PER_SLICE === 0) yield []
        }
    return -1
  }

  *#runMore(policy: MissPolicy): BatchSteps {
    for (const program of this.#programs.slice(this.runs.length)) {
      if (this.runs.length > 0 && (this.work >= SLICE_WORK || !this.#mayGrow)) return
      let run: ProgramRun | null
      if (!this.#mayRun(program)) run = this.#withoutEffects(program, null, [])
      else if (program.attempt === null) run = yield* this.#runOwn(program, policy)
      else if (program.request.bundle === undefined) run = yield* this.#runAlone(program, policy)
      else run = yield* this.#runBundle(program, program.request.bundle, policy)
      if (run === null) return
      this.runs.push(run)
    }
  }

  /** These three methods return null if the program does not fit beside the earlier ones. */
  *#runOwn(program: OwnProgram, policy: MissPolicy): Steps<ProgramRun | null> {
    const view = this.#viewFor(program, leaderRights, policy)
    const outcome = program.run(view)
    const changes = yield* this.#changesOf(view, outcome, policy)
    const logged = this.#loggedOf(null, view.slot, replied(outcome.reply), changes)
    if (excessOf(view, logged) !== null) return this.#withoutEffects(program, null, [view])
    if (!this.#fits(loggedProgramBytes(logged))) return null
    return { logged: [this.#record({ logged, changes, release: nothingReserved, view })], views: [view] }
  }

  *#runAlone(program: SessionProgram, policy: MissPolicy): Steps<ProgramRun | null> {
    const { attempt, request } = program
    const { reportsVersions = false } = request
    const view = this.#viewFor(request, request.caller, policy)
    const outcome = yield* this.#runBody(request, view)
    const changes = yield* this.#changesOf(view, outcome, policy)
    const logged = this.#loggedOf(attempt, view.slot, replied(outcome.reply), changes)
    const excess = excessOf(view, logged)
    if (excess !== null) return this.#withoutEffects(program, excess, [view])
    if (!this.#fits(loggedProgramBytes(logged))) return null
    // If the session has no room for the reply, skip the program. The client retries after acknowledging earlier replies.
    if (!this.#sessions.mayStore(attempt, outcome.reply.length))
      return this.#withoutEffects(program, null, [view])
    const admission = this.#admit(
      changes,
      writesOf(view.slot, changes, outcome.reply.length, outcome.removesFirst),
    )
    if (typeof admission === 'function') {
      view.lookups = outcome.lookups ?? NO_LOOKUPS
      const run = { logged, changes, events: outcome.events, release: admission, reportsVersions, view }
      return { logged: [this.#record(run)], views: [view] }
    }
    if (isFullQuota(admission)) return this.#withoutEffects(program, withoutReply(admission), [view])
    return { logged: admission, views: [view] }
  }

  /**
   * Logs the effects of each program or lane as those of a program without a session, so a bundle needs no kind of section of its own. A last
   * logged program has the bundle's name and all the replies. The section applies whole or not at all, so no effect lacks its reply.
   */
  *#runBundle(
    program: SessionProgram,
    bundle: readonly ProgramOfBundle[],
    policy: MissPolicy,
  ): Steps<ProgramRun | null> {
    const { attempt, slot } = program
    // After a wrong guess, the undone work does not count. The bundle then runs as far as before, but no further, so that the guesses end.
    const reached = this.#reached.get(program)
    const results = new BundleProgress(bundle, this.#deps.state, reached)
    const views: ProgramView[] = []
    const from = this.#logged.length
    const lastBytes = loggedProgramBytes(this.#loggedOf(attempt, slot, replied(noBytes), []))
    if (!this.#fits(lastBytes + results.replyBytes)) return null
    let workMax = SLICE_WORK + (reached === undefined ? 0 : this.work)
    const mayGoOn = (): boolean => this.work < workMax && this.#mayGrow
    const bundleRun = { attempt, results, views, lastBytes, policy }
    let usesLanes = true
    for (let one = results.next(); one !== null; one = mayGoOn() ? results.next() : null) {
      const isLane = usesLanes && results.inLane(1) !== null && this.#deps.hasRoom(one.slot, 0)
      const { work } = this
      if (yield* this.#runNext(one, isLane, bundleRun)) continue
      // The cause may be any program of the lane, and may last.
      usesLanes = false
      // If the wasted work ended the bundle, the next one would begin with the same lane, and each commit would serve one program.
      workMax += this.work - work
      yield* this.#runNext(one, false, bundleRun)
    }
    this.#reached.set(program, results.count)
    const reply = results.encode()
    const hasRoom = this.#logged.length > from || this.#sessions.mayStore(attempt, reply.length)
    if (!hasRoom) for (const view of views) view.lookups = NO_LOOKUPS
    this.#withoutEffects(program, hasRoom ? replied(reply) : null, views)
    return { logged: this.#logged.slice(from), views }
  }

  /** Runs a program of a bundle, or the lane that begins with it. Returns false if the lane has left no trace, and its programs must run singly. */
  *#runNext(first: ProgramOfBundle, isLane: boolean, bundle: BundleRun): Steps<boolean> {
    const { attempt, results, views, lastBytes, policy } = bundle
    const view = this.#viewFor(first, first.caller, policy)
    const outcome = isLane
      ? yield* this.#runLane(first, results, view)
      : asLane(yield* this.#runBody(first, view))
    if (outcome === null) return false
    const changes = yield* this.#changesOf(view, outcome, policy)
    const logged = this.#loggedOf(null, first.slot, replied(noBytes), changes)
    // A program that is too large for the bundle runs again alone, and learns there whether it exceeds a limit.
    const addedBytes = outcome.results.reduce((sum, { reply }) => sum + reply.length, 0)
    const replyBytes = results.replyBytes + addedBytes
    const fits =
      view.exceeded === null &&
      results.hasRoomFor(addedBytes) &&
      this.#fits(loggedProgramBytes(logged) + lastBytes + replyBytes) &&
      this.#sessions.mayStore(attempt, replyBytes)
    const writes = writesOf(first.slot, changes, addedBytes, outcome.removesFirst)
    const isShared = outcome.results.length > 1
    // A program that frees space may exceed a quota, but must not take the others of its lane along.
    if (isShared && !this.#deps.hasRoom(first.slot, Math.max(0, writes.pinnedBytes), writes.bytes))
      return false
    const admission = fits ? this.#admit(changes, writes) : null
    if (typeof admission === 'function') {
      const { events } = outcome
      // Commands that create and delete a key have events, but no effect.
      if (changes.length > 0 || events?.list[0])
        this.#record({ logged, changes, events, release: admission, view })
      view.lookups = outcome.lookups ?? NO_LOOKUPS
      for (const { reply, isComplete } of outcome.results) results.add(replied(reply), isComplete)
    } else if (isShared) return false
    else results.add(isFullQuota(admission) ? withoutReply(admission) : null, false)
    views.push(view)
    return true
  }

  *#runLane(
    { slot, stopwatch }: ProgramOfBundle,
    results: BundleProgress,
    view: ProgramView,
  ): Steps<LaneOutcome | null> {
    const { runner, sharingIn } = this.#deps
    const run = runner.runLane((offset) => results.inLane(offset)?.body ?? null, sharingIn(slot), view)
    const earlierUs = stopwatch?.us ?? 0
    const outcome = yield* this.#drive(run, stopwatch, view)
    if (typeof outcome === 'number') {
      this.work += outcome
      // The slow log must not blame the first program for the others.
      if (stopwatch !== undefined) stopwatch.us = earlierUs
      return null
    }
    if (stopwatch !== undefined) results.divideTime(stopwatch, stopwatch.us - earlierUs, outcome)
    return outcome
  }

  #viewFor(program: { readonly slot: number }, caller: ProgramCaller, policy: MissPolicy): ProgramView {
    let draws = this.#draws.get(program)
    if (draws === undefined) this.#draws.set(program, (draws = []))
    const view = new ProgramView(this.#source, program.slot, caller, draws)
    if (policy !== 'guess') view.waitFor(policy === 'wait' ? 'all' : 'pages', () => mayWait(this.#effort))
    return view
  }

  *#changesOf(
    view: ProgramView,
    outcome: Pick<ProgramOutcome, 'effects' | 'work'>,
    policy: MissPolicy,
  ): Steps<KeyChange[]> {
    this.work += outcome.work
    // Looking up and encoding many effects takes as long as the command that made them, so it gets a turn of its own.
    if (outcome.effects.length > KEYS_PER_SLICE) yield []
    return policy === 'wait' ? yield* awaitChanges(view, outcome) : changesOf(view, outcome.effects)
  }

  *#runBody({ body, stopwatch }: ClientProgram, view: ProgramView): Steps<ProgramOutcome> {
    const outcome = yield* this.#drive(this.#deps.runner.run(body, view), stopwatch, view)
    return typeof outcome === 'number'
      ? { reply: noBytes, effects: [], removesFirst: false, work: outcome }
      : outcome
  }

  /** Returns only the work of a run that has exceeded a limit of its view. */
  *#drive<Outcome>(
    run: Iterator<void, Outcome>,
    stopwatch: WorkStopwatch | undefined,
    view: ProgramView,
  ): Steps<Outcome | number> {
    try {
      for (let work = SLICE_WORK; ;) {
        const step = timedStep(run, stopwatch)
        if (step.done === true) return step.value
        // The outcome would be discarded, so the rest of the run would only hold the shard's writes.
        if (view.exceeded !== null) return work
        if (view.awaited.length > 0) this.#waits += 1
        else work += SLICE_WORK
        yield view.awaited.splice(0)
      }
    } finally {
      // If the batch is abandoned, this frees the script's memory.
      run.return?.()
    }
  }

  #loggedOf(
    attempt: ProgramAttempt | null,
    slot: number,
    result: ProgramResult,
    changes: readonly KeyChange[],
  ): LoggedProgram {
    const effects = changes.map(({ effect, before }) => spliced(effect, before))
    return { attempt, slot, result, effects }
  }

  get #mayGrow(): boolean {
    return (
      this.rows.conflictIndex === 0 &&
      !this.#hasFlush &&
      this.#bytes < limits.entryBytes &&
      this.#rewrittenBytes < REWRITTEN_BYTES &&
      this.#logged.length < LOGGED_MAX
    )
  }

  #mayRun({ attempt, slot }: BatchedProgram): boolean {
    return attempt === null
      ? isServed(this.#deps.state.slotOwner(slot).state)
      : this.#sessions.mayRun(attempt, slot)
  }

  #fits(bytes: number): boolean {
    return this.#bytes + bytes <= limits.sectionBytes
  }

  #admit(changes: readonly KeyChange[], writes: ProgramWrites): ProgramAdmission {
    // The growth of a void run is wrong, and could start an eviction.
    if (changes.length === 0 || this.rows.conflictIndex > 0) return nothingReserved
    const admission = this.#deps.admit(writes)
    // A quota counts what unapplied entries add, but not what they free. This refusal is final, so only applied state may decide it.
    if (isFullQuota(admission)) this.rows.conflictIndex = this.#deps.unapplied.at(-1)?.index ?? 0
    return admission
  }

  /** The leader's own programs have no session to store a result in, so they are refused instead. */
  #withoutEffects(
    { attempt, slot }: BatchedProgram,
    result: ProgramResult | null,
    views: readonly ProgramView[],
  ): ProgramRun {
    if (attempt === null) return { logged: 'not_ready', views }
    const logged = { attempt, slot, result, effects: [] }
    return { logged: [this.#record({ logged, changes: [], release: nothingReserved })], views }
  }

  /** Adds a program to the log entry, and shows its effects to the later programs. */
  #record(one: AdmittedRun): AdmittedRun {
    const { logged, changes } = one
    this.#logged.push(one)
    this.#sessions.add(logged)
    this.#bytes += loggedProgramBytes(logged)
    this.#hasFlush ||= hasFlush(changes)
    this.#rewrittenBytes += one.events?.bytes ?? 0
    for (const { effect, name, after } of changes) {
      if (after !== null) this.#rewrittenBytes += valueLength(after.value)
      // A sweep in the same log entry relies on this.
      assert(
        effect.op === 'delete' || effect.op === 'flush' || !isExpired(effect.expiresAt, this.#source.now),
        'an effect has already expired',
      )
      if (name.length >= UNHASHED_LENGTH) {
        this.#pending = asKeyMap(this.#pending)
        this.#source = { ...this.#source, pending: this.#pending }
      }
      this.#pending.set(name, after)
    }
    return one
  }
}

const replied = (reply: Uint8Array): ProgramResult => ({ type: 'program', status: 'replied', reply })

const isFullQuota = (admission: ProgramAdmission | null): admission is 'pinnedFull' | 'databaseFull' =>
  admission === 'pinnedFull' || admission === 'databaseFull'
