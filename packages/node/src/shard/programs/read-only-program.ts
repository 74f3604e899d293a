// Evaluates a read-only program in place of a read's keys. Each run sees one applied state, so the program starts over after a fetch.
import type { ProgramOutcome } from '@quorate/commands'
import { isCollectionKey, programLimits, type ProgramResult } from '@quorate/protocol'
import { asError } from '@quorate/runtime'
import { isExpired, isServed, keyName, type ProgramRows, type ShardState } from '@quorate/state-machine'
import type { ProgramRequest } from '../../base/requests.ts'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { Replica } from '../../replication/group/replica.ts'
import type { ReadCallbacks } from '../execute-read.ts'
import type { BlockedReads } from './blocked-reads.ts'
import { fetchRows } from './fetch-rows.ts'
import { FETCHED_BYTES_MAX } from './miss-policy.ts'
import { type ProgramExecutor, SLICE_WORK } from './program-executor.ts'
import { type ProgramSettings, ProgramView, tooLarge } from './program-view.ts'

/**
 * A program that keeps finding new keys is given up after this many runs, or this much work. Each run fetches at least one key, and a
 * script cannot use as many keys within its slice, so only a script whose keys change with the time gets this far.
 */
const RUNS_MAX = 4_096
const WORK_MAX = RUNS_MAX * (SLICE_WORK / 2)
/** A blocked program is answered after this long, which is before its client would send another attempt. */
const BLOCKED_MS = 1_000

export interface ReadOnlyProgramDeps {
  readonly host: Pick<ReplicaHost, 'store' | 'now'>
  readonly replica: Replica<ShardState>
  readonly executor: ProgramExecutor
  readonly blocked: BlockedReads
  readonly settings: () => ProgramSettings
}

export class ReadOnlyProgram {
  readonly #deps: ReadOnlyProgramDeps
  readonly #request: ProgramRequest
  readonly #t: number
  readonly #callbacks: ReadCallbacks
  readonly #state: ShardState
  readonly #draws: number[] = []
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
    this.#deps.executor.schedule(() => {
      const { replica } = this.#deps
      if (replica.condition !== 'live') this.#callbacks.refused('REPLICA_STOPPED')
      else if (replica.state !== this.#state || !replica.isLeader) this.#callbacks.refused('NOT_LEADER')
      else if (this.#state.isPartlyApplied) void replica.apply.entryApplied().then(() => this.start())
      else if (isServed(this.#state.slotOwner(this.#request.slot).state)) return this.#run()
      else this.#answer(null)
      return 0
    })
  }

  get #now(): number {
    return Math.max(this.#t, this.#state.clock)
  }

  #run(): number {
    this.#runs += 1
    if (!this.#rows.isCurrent) this.#rows = this.#state.programRows()
    const source = { rows: this.#rows, now: this.#now, pending: null, settings: this.#deps.settings() }
    const view = new ProgramView(source, this.#request.slot, this.#request.caller, this.#draws)
    const run: Iterator<void, ProgramOutcome> = this.#deps.executor.runner.run(this.#request.body, view)
    const step = run.next()
    // The state could change during a yield, so a long program is left to the port's fallback.
    if (step.done !== true) run.return?.()
    const work = step.done === true ? step.value.work : SLICE_WORK
    this.#work += work
    const mayFetch =
      this.#runs < RUNS_MAX && this.#work < WORK_MAX && this.#rows.fetchedBytes <= FETCHED_BYTES_MAX
    if (view.guessed.length > 0 && mayFetch) this.#fetch(view.guessed)
    else if (view.guessed.length > 0) this.#answer(tooLarge('fetches', this.#runs))
    else if (view.exceeded !== null) this.#answer(tooLarge(view.exceeded))
    else if (step.done !== true) this.#answer(tooLarge('read_only_work', SLICE_WORK / 1_000))
    else if (step.value.blocks !== true || !this.#block(view)) this.#reply(view, step.value.reply)
    return work
  }

  /** Returns false if the program has waited long enough. */
  #block({ entries }: ProgramView): boolean {
    const { host, blocked } = this.#deps
    this.#request.blockedUntil ??= host.now() + BLOCKED_MS
    const leftMs = Math.floor(this.#request.blockedUntil - host.now())
    if (leftMs <= 0 || entries.size === 0) return false
    this.#runs = this.#work = 0
    blocked.add([...entries.keys()], leftMs, () => this.start())
    return true
  }

  #fetch(keys: readonly Uint8Array[]): void {
    const { host, replica } = this.#deps
    fetchRows(host, replica, this.#rows, keys).then(
      () => this.start(),
      (error: unknown) => {
        this.#callbacks.refused('REPLICA_STOPPED')
        replica.failed(asError(error))
      },
    )
  }

  #reply({ keys: all, entries, now }: ProgramView, reply: Uint8Array): void {
    if (reply.length > programLimits.replyBytes) return this.#answer(tooLarge('reply_bytes', reply.length))
    const keys = all.filter((key) => !isCollectionKey(key))
    let hits = 0
    for (const key of keys) {
      const entry = entries.get(keyName(key)) ?? null
      if (entry === null || isExpired(entry.expiresAt, this.#state.clock)) continue
      // No client may see an expiry before the log clock has reached it, or the next leader could show the entry again (rule 22).
      if (isExpired(entry.expiresAt, now)) return this.#callbacks.tick(now)
      hits += 1
    }
    // Do not count the repeated runs of a blocked read, or idle workers would lower the hit rate.
    if (this.#request.blockedUntil === null) this.#rows.count(hits, keys.length - hits)
    this.#request.usedKeys = keys
    this.#answer({ type: 'program', status: 'replied', reply })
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
