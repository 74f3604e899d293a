// Evaluates a read-only program in place of a read's keys. Each run sees one applied state, so the program starts over after a fetch.
import { type ProgramOutcome, mainThreadBudget, type ReadLane } from '@quorate/redis-commands'
import { isCollectionKey, limits, programLimits, type ProgramResult } from '@quorate/protocol'
import { asError } from '@quorate/runtime'
import { isExpired, isServed, keyName, type ProgramRows, type ShardState } from '@quorate/state-machine'
import type { ClientProgram, ProgramOfBundle, ProgramRequest } from '../../base/requests.ts'
import { timedStep } from '../../base/stopwatch.ts'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { Replica } from '../../replication/group/replica.ts'
import type { ReadCallbacks } from '../execute-read.ts'
import type { BlockedReads } from './blocked-reads.ts'
import { BundleProgress } from './bundle-progress.ts'
import { fetchRows } from '../fetch-rows.ts'
import { fetchWeightOf, type ReadLimiter } from '../read-limiter.ts'
import { FETCHED_BYTES_MAX } from './miss-policy.ts'
import { type ProgramExecutor, SLICE_WORK } from './program-executor.ts'
import { type ProgramSettings, ProgramView, tooLarge, type ViewSource } from './program-view.ts'

/** A program that keeps finding new keys on disk is given up after this many runs, or this much work. Each run fetches at least one key. */
const RUNS_MAX = 4_096
const WORK_MAX = RUNS_MAX * (SLICE_WORK / 2)
/** A blocked program is answered after this long, which is before its client would send another attempt. */
const BLOCKED_MS = 1_000

export interface ReadOnlyProgramDeps {
  readonly host: Pick<ReplicaHost, 'store' | 'now'>
  readonly replica: Replica<ShardState>
  readonly executor: ProgramExecutor
  readonly fetches: ReadLimiter
  readonly blocked: BlockedReads
  readonly settings: () => ProgramSettings
}

interface FinishedRun {
  readonly views: readonly ProgramView[]
  readonly result: ProgramResult
  readonly work: number
  readonly blocks: boolean
  readonly isComplete: boolean
}

/** Neighbouring programs of a bundle that have the same slot (docs/internals/programs.md, "Lanes"). */
interface Lane extends ReadLane {
  readonly view: ProgramView
}

/** `outcome` is null if the program has yielded. */
function resultOf({ exceeded }: ProgramView, outcome: ProgramOutcome | null): ProgramResult {
  if (exceeded !== null) return tooLarge(exceeded)
  if (outcome === null) return tooLarge('read_only_work', mainThreadBudget.readWork / 1_000)
  const { reply } = outcome
  if (reply.length > programLimits.replyBytes) return tooLarge('reply_bytes', reply.length)
  return { type: 'program', status: 'replied', reply }
}

/**
 * Slots take turns instead of connections, because a port sends for all its clients. A bundle of several slots shares its flow with none of
 * them, or a small read would wait behind all heavy reads of another slot.
 */
function flowOf({ slot, bundle }: ProgramRequest): number {
  const other = bundle?.find((one) => one.slot !== slot)?.slot ?? slot
  return slot * limits.slots + other
}

export class ReadOnlyProgram {
  readonly #deps: ReadOnlyProgramDeps
  readonly #request: ProgramRequest
  readonly #t: number
  readonly #callbacks: ReadCallbacks
  readonly #state: ShardState
  /** The random numbers of each program that has begun. */
  readonly #draws = new Map<ClientProgram, number[]>()
  #rows: ProgramRows
  #runs = 0
  #work = 0

  /** `t` is the log time of the read. */
  constructor(deps: ReadOnlyProgramDeps, request: ProgramRequest, t: number, callbacks: ReadCallbacks) {
    this.#deps = deps
    this.#request = request
    this.#t = t
    this.#callbacks = callbacks
    this.#state = deps.replica.state
    this.#rows = this.#state.programRows()
  }

  /** Calls exactly one of the callbacks, now or later. */
  start(): void {
    const { waiter } = this.#request
    const run = (): number => {
      const { replica } = this.#deps
      if (replica.condition !== 'live') this.#callbacks.refused('REPLICA_STOPPED')
      else if (replica.state !== this.#state || !replica.isLeader) this.#callbacks.refused('NOT_LEADER')
      else if (this.#state.isPartlyApplied) void replica.apply.entryApplied().then(() => this.start())
      else if (isServed(this.#state.slotOwner(this.#request.slot).state)) return this.#run()
      else this.#answer(null)
      return 0
    }
    this.#deps.executor.scheduleRead(flowOf(this.#request), { waiter, run, refused: this.#callbacks.refused })
  }

  get #now(): number {
    return Math.max(this.#t, this.#state.clock)
  }

  #run(): number {
    this.#runs += 1
    if (!this.#rows.isCurrent) this.#rows = this.#state.programRows()
    const source = { rows: this.#rows, now: this.#now, pending: null, settings: this.#deps.settings() }
    const { bundle } = this.#request
    const { views, result, work, blocks } =
      bundle === undefined
        ? this.#runOne(this.#request, this.#laneFor(this.#request, source, null))
        : this.#runBundle(bundle, source)
    this.#work += work
    const guessed = views.flatMap((view) => view.guessed)
    const mayFetch =
      this.#runs < RUNS_MAX && this.#work < WORK_MAX && this.#rows.fetchedBytes <= FETCHED_BYTES_MAX
    if (guessed.length > 0 && mayFetch) this.#fetch(guessed)
    else if (guessed.length > 0) this.#answer(tooLarge('fetches', this.#runs))
    else if (result.status !== 'replied') this.#answer(result)
    else if (!blocks || !this.#block(views)) this.#reply(views, result, source.now)
    return work
  }

  /** Returns the `previous` lane if the program can continue it, and otherwise a new one. */
  #laneFor(program: ClientProgram, source: ViewSource, previous: Lane | null): Lane {
    const draws = this.#draws.getOrInsert(program, [])
    if (previous?.view.slot !== program.slot)
      return { view: new ProgramView(source, program.slot, program.caller, draws), last: null }
    previous.view.beginProgram(program.caller, draws)
    return previous
  }

  #runOne(program: ClientProgram, lane: Lane): FinishedRun {
    const { view } = lane
    const run: Iterator<void, ProgramOutcome> = this.#deps.executor.runner.run(program.body, view, lane)
    const step = timedStep(run, program.stopwatch)
    // The state could change during a yield, so the port has to send a long program in another way.
    if (step.done !== true) run.return?.()
    const outcome = step.done === true ? step.value : null
    const result = resultOf(view, outcome)
    // The outcome's lookups include those of the lane's earlier programs.
    if (result.status === 'replied') view.lookups = outcome?.lookups ?? view.lookups
    const { work = mainThreadBudget.readWork, blocks = false, isComplete = false } = outcome ?? {}
    return { views: [view], result, work, blocks, isComplete: isComplete && result.status === 'replied' }
  }

  #runBundle(bundle: readonly ProgramOfBundle[], source: ViewSource): FinishedRun {
    const results = new BundleProgress(bundle, this.#state)
    const views: ProgramView[] = []
    let work = 0
    let previous: Lane | null = null
    for (let one = results.next(); one !== null; one = work < SLICE_WORK ? results.next() : null) {
      const lane = this.#laneFor(one, source, previous)
      if (lane !== previous) views.push(lane.view)
      const { lookups } = lane.view
      const run = this.#runOne(one, lane)
      // This reply is not stored, so it may be as long as that of a single program. A result that is left out costs a second run.
      const fits = results.hasRoomFor(run.result.reply.length, programLimits.replyBytes)
      results.add(fits ? run.result : null, fits && run.isComplete)
      if (!fits) lane.view.lookups = lookups
      // A read-only program may publish, and the next one would return its message too.
      previous = fits && run.isComplete && lane.last?.mayShareDraft === true ? lane : null
      work += run.work
    }
    const result = { type: 'program', status: 'replied', reply: results.encode() } as const
    return { views, result, work, blocks: false, isComplete: true }
  }

  /** Returns false if the program has waited long enough. */
  #block(views: readonly ProgramView[]): boolean {
    const names = views.flatMap(({ entries }) => [...entries.keys()])
    const { host, blocked } = this.#deps
    this.#request.blockedUntil ??= host.now() + BLOCKED_MS
    const leftMs = Math.floor(this.#request.blockedUntil - host.now())
    if (leftMs <= 0 || names.length === 0) return false
    this.#runs = this.#work = 0
    blocked.add(names, leftMs, () => this.start())
    return true
  }

  #fetch(keys: readonly Uint8Array[]): void {
    const start = (release: () => void): void => void this.#fetchNow(keys).finally(release)
    const { refused } = this.#callbacks
    this.#deps.fetches.add({
      waiter: this.#request.waiter,
      weight: fetchWeightOf(keys.length),
      start,
      refused,
    })
  }

  async #fetchNow(keys: readonly Uint8Array[]): Promise<void> {
    const { host, replica } = this.#deps
    // `start` refuses the program if the replica has changed during the wait.
    if (replica.condition !== 'live' || replica.state !== this.#state) return this.start()
    await fetchRows(host, replica, this.#rows, keys).then(
      () => this.start(),
      (error: unknown) => {
        this.#callbacks.refused('REPLICA_STOPPED')
        replica.failed(asError(error))
      },
    )
  }

  #reply(views: readonly ProgramView[], result: ProgramResult, now: number): void {
    if (views.some(({ lastExpiry }) => lastExpiry > this.#state.clock)) return this.#callbacks.tick(now)
    const keys: Uint8Array[] = []
    for (const view of views)
      for (const key of view.keys) {
        if (isCollectionKey(key)) continue
        keys.push(key)
        const entry = view.entries.get(keyName(key)) ?? null
        if (entry === null || isExpired(entry.expiresAt, this.#state.clock)) continue
        // No client may see an expiry before the log clock has reached it, or the next leader could show the entry again (rule 22).
        if (isExpired(entry.expiresAt, now)) return this.#callbacks.tick(now)
      }
    // Do not count the repeated runs of a blocked read, or idle workers would lower the hit rate.
    if (this.#request.blockedUntil === null) for (const { lookups } of views) this.#rows.count(lookups)
    this.#request.usedKeys = keys
    this.#answer(result)
  }

  /** `result` is null if the shard does not serve the slot. */
  #answer(result: ProgramResult | null): void {
    const { epoch } = this.#state.slotOwner(this.#request.slot)
    const position = { epoch, version: this.#state.lastVersion, t: this.#now }
    this.#callbacks.answers([
      result === null ? { type: 'refused', code: 'MOVED', position } : { type: 'applied', position, result },
    ])
  }
}
