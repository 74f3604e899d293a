// Executes one slot move step by step on the leader of the target shard, until the move ends or this node loses that leadership.
import {
  type GroupId,
  limits,
  type MoveStep,
  type SlotAnswer,
  type SlotMove,
  slotOf,
  type SlotRequest,
  type StagedEntry,
  stagedEntryBytes,
} from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import { moveSection, type MovingShard, noKey } from '../../shard/moving-shard.ts'
import type { CancellableTimeouts } from '../../base/timeouts.ts'
import { copySlots } from './copy-slots.ts'
import { deleteRows } from './delete-rows.ts'
import { IncrementalCopy, type IncrementalCopyDeps } from './incremental-copy.ts'
import { decidedSlots, type MoveTask, type SlotMoveState, nextTask, SlotMoveProgress } from './next-task.ts'
import type { SlotRpcClient } from './slot-rpc-client.ts'

/** The pause before retrying a step or rechecking the move's record. */
const RETRY_MS = 25
/** The timeout for a response from the source, and for applying a log entry at the target. */
const TIMEOUT_MS = 500
/** The retry interval while the clocks of the two shards differ too much. */
const CLOCK_SKEW_RETRY_MS = 1_000
/** How often to check that the source still serves the slots, while the target has no space for them. */
const SERVED_POLL_MS = 500

export interface MoveRunDeps extends Pick<NodeContext, 'now' | 'event'> {
  /** This node's copy of the slot moves in progress. */
  readonly slotMoves: { readonly moves: readonly SlotMove[] }
}

interface MoveStart {
  readonly move: SlotMove
  readonly target: MovingShard
  readonly rpc: SlotRpcClient
  readonly waits: CancellableTimeouts
}

type HoldsAnswer = Extract<SlotAnswer, { type: 'holds' }>
type TaskResult = 'done' | 'again'

export class MoveRun {
  readonly #deps: MoveRunDeps
  readonly #id: number
  readonly #from: GroupId
  readonly #target: MovingShard
  /** The term in which this node leads the target. This `MoveRun` ends when the term does. */
  readonly #term: number
  readonly #rpc: SlotRpcClient
  readonly #waits: CancellableTimeouts
  readonly #progress = new SlotMoveProgress()
  /** The source's version counter and log clock, from its last freeze response. */
  #source = { lastVersion: 0, clock: 0 }
  /** All slots of the move, in ascending order. They can be cached because the move's record never gains slots. */
  #slots: readonly number[] | null = null
  #hasEnded = false
  #hasLoggedClockSkew = false
  /** The number of slots moved under this leader, and the longest time in ms for which any of them was frozen. */
  #moved = { slots: 0, pauseMs: 0 }
  /** True if the source refused the last row request because its slots were not in the expected state. */
  #isElsewhere = false
  /** Resolves with whether the last batch of rows staged during the freeze was applied. */
  #lastStaged: Promise<boolean> = Promise.resolve(true)
  /** The state of the last copy of a single slot. */
  #incremental: IncrementalCopy | null = null

  constructor(deps: MoveRunDeps, { move, target, rpc, waits }: MoveStart) {
    this.#deps = deps
    this.#id = move.id
    this.#from = move.from
    this.#target = target
    this.#term = target.term
    this.#rpc = rpc
    this.#waits = waits
  }

  /** Resolves when this node has no more work for the move. Rejects only on a broken invariant. */
  async run(): Promise<void> {
    await this.#takeOver()
    for (let view = this.#view(); view !== null; view = this.#view()) {
      this.#forgetDecided(view)
      if ((await this.#execute(nextTask(view, this.#progress), view)) === 'again')
        await this.#waits.pause(RETRY_MS)
    }
  }

  /**
   * Resumes the slots that an earlier leader left in the `arriving` state. They are assumed to be frozen, because that leader may have
   * frozen them at any time.
   *
   * A batch with a single slot can be very large, so in that case the source is queried. If it still serves the slot, most rows are copied
   * before the freeze.
   */
  async #takeOver(): Promise<void> {
    const view = this.#view()
    if (view === null) return
    const { id: move } = view.move
    const arriving = view.slots.filter((slot) => this.#isArriving(slot, move))
    const [only] = arriving
    if (only === undefined) return
    this.#progress.frozenAt = view.now
    if (arriving.length > 1) return
    const size = await this.#querySource({ type: 'sizes', move, slots: arriving })
    if (size?.type !== 'sizes' || (await this.#isServed(move, only)) !== true) return
    this.#progress.frozenAt = null
    this.#progress.bytes.set(only, size.bytes[0] ?? 0)
  }

  /** Queries whether the source still serves the slot. Resolves with null if there is no conclusive response. */
  async #isServed(move: number, slot: number): Promise<boolean | null> {
    const request = {
      type: 'versions',
      move,
      isFrozen: false,
      slots: [slot],
      after: noKey,
      limit: 1,
    } as const
    const answer = await this.#querySource(request)
    if (answer?.type === 'refused' && answer.code === 'NOT_HERE') return false
    return answer?.type === 'versions' ? true : null
  }

  /**
   * Clears the freeze deadline if the batch's `accept` was applied after this leader's wait for it timed out. No slot is frozen any more,
   * so the deadline must not limit later steps.
   */
  #forgetDecided({ move, slots }: SlotMoveState): void {
    if (this.#progress.frozenAt !== null && !slots.some((slot) => this.#isArriving(slot, move.id)))
      this.#endBatch()
  }

  /**
   * Returns the progress to report to the meta group, or null if there is none. `isAll` means that the report covers all remaining slots of
   * the move.
   */
  pendingReport():
    | {
        readonly type: 'decided'
        readonly accepted: readonly number[]
        readonly returned: readonly number[]
        readonly isAll: boolean
      }
    | { readonly type: 'ended' }
    | null {
    const view = this.#view()
    if (view === null) return null
    if (this.#hasEnded && view.move.slots.length === 0) return { type: 'ended' }
    const decided = decidedSlots(view, this.#progress)
    if (decided === null) return null
    const isAll = decided.accepted.length + decided.returned.length === view.move.slots.length
    return { type: 'decided', ...decided, isAll }
  }

  /** Returns the latest record of the move, or null once the move has ended or the node is stopping. */
  #record(): SlotMove | null {
    if (this.#waits.isClosed) return null
    return this.#deps.slotMoves.moves.find(({ id }) => id === this.#id) ?? null
  }

  #view(): SlotMoveState | null {
    const target = this.#target
    const move = this.#record()
    if (move === null || !target.leads || target.term !== this.#term) return null
    this.#slots ??= this.#slotsOf(move)
    const { state } = target
    const [ownerOf, sealOf] = [state.slotOwner.bind(state), state.slotContent.bind(state)]
    return { move, slots: this.#slots, ownerOf, sealOf, now: this.#deps.now() }
  }

  /** Returns the move's undecided slots, plus the slots decided under earlier leaders, which may still have rows to delete. */
  #slotsOf({ id, slots }: SlotMove): number[] {
    const { state } = this.#target
    const open = new Set(slots)
    const all: number[] = []
    for (let slot = 0; slot < limits.slots; slot += 1) {
      const { epoch, move } = state.slotOwner(slot)
      if (epoch === id || move === id || open.has(slot)) all.push(slot)
    }
    return all
  }

  #isArriving(slot: number, id: number): boolean {
    const { state, move } = this.#target.state.slotOwner(slot)
    return state === 'arriving' && move === id
  }

  async #execute(task: MoveTask, view: SlotMoveState): Promise<TaskResult> {
    const { move } = view
    switch (task.do) {
      case 'look':
        return this.#fetchSizes(move, task.slots)
      case 'expect':
        return this.#expect(move, task.slots)
      case 'copy':
        return this.#copy(move, task.slots, task.isFrozen)
      case 'freeze':
        return this.#freeze(move, task.slots)
      case 'accept':
        return this.#accept(move, task.slots)
      case 'drop':
        return this.#drop(view, task.slots)
      case 'thaw':
      case 'purge':
        return this.#requestStep(task.do, move, task.slots)
      case 'clean': {
        const left = await this.#withTimeout(deleteRows(this.#target, task.move, task.slots))
        return left === null ? 'again' : 'done'
      }
      case 'end':
        if (!this.#hasEnded && (await this.#isAllGone())) this.#end(move)
        return 'again'
      case 'wait':
        return 'again'
    }
  }

  /**
   * Returns true if the move has left no rows to delete on either shard. It first commits a log entry to confirm its leadership, because a
   * deposed leader's state may predate the move and wrongly show nothing to delete.
   */
  async #isAllGone(): Promise<boolean> {
    const target = this.#target
    const answer = await this.#withTimeout(target.propose({ kind: 'tick', group: target.group }))
    if (answer?.type !== 'applied') return false
    this.#slots = null
    const view = this.#view()
    return view !== null && nextTask(view, this.#progress).do === 'end'
  }

  async #fetchSizes({ id: move }: SlotMove, slots: readonly number[]): Promise<TaskResult> {
    const requestedAt = this.#target.leaderTime()
    const answer = await this.#querySource({ type: 'sizes', move, slots })
    if (answer?.type !== 'sizes' || answer.bytes.length !== slots.length) return 'again'
    if (!this.#clocksAgree(answer.clock, requestedAt)) {
      this.#logClockSkew(answer.clock)
      await this.#waits.pause(CLOCK_SKEW_RETRY_MS)
      return 'again'
    }
    for (const [at, slot] of slots.entries()) this.#progress.bytes.set(slot, answer.bytes[at] ?? 0)
    return 'done'
  }

  async #expect(move: SlotMove, slots: readonly number[]): Promise<TaskResult> {
    if (!this.#target.mayStage) return 'again'
    return (await this.#propose('expect', move.id, slots)) === null ? 'again' : 'done'
  }

  async #freeze({ id: move }: SlotMove, slots: readonly number[]): Promise<TaskResult> {
    const { now } = this.#deps
    const target = this.#target
    this.#progress.frozenAt ??= now()
    const requestedAt = target.leaderTime()
    const answer = await this.#querySource({ type: 'freeze', move, slots })
    // The source still serves the batch, and frees the entries of a flush. The target copies those deletions before it asks again.
    if (answer?.type === 'refused' && answer.code === 'OVERLOADED' && this.#progress.seals.size === 0) {
      this.#progress.frozenAt = null
      this.#progress.preCopied.clear()
    }
    if (answer?.type !== 'holds' || answer.digests.length !== answer.slots.length) return 'again'
    if (!this.#clocksAgree(answer.clock, requestedAt)) {
      this.#logClockSkew(answer.clock)
      this.#progress.rollbackReason = 'clocks differ'
    }
    this.#sealed(answer)
    return answer.slots.length > 0 ? 'done' : 'again'
  }

  /**
   * Returns true if the source's log clock is close enough to the target's. Otherwise moved entries would expire early, or the target's
   * clock would be pushed ahead. The source read its clock between `requestedAt` and now.
   */
  #clocksAgree(clock: number, requestedAt: number): boolean {
    const now = this.#target.leaderTime()
    return clock >= requestedAt - limits.clockSkewMs && clock <= now + limits.clockSkewMs
  }

  /** Logs, only once, that clock skew is delaying the move. */
  #logClockSkew(clock: number): void {
    if (this.#hasLoggedClockSkew) return
    this.#hasLoggedClockSkew = true
    const { group } = this.#target
    const differMs = Math.round(clock - this.#target.leaderTime())
    this.#deps.event({ code: 'slot_move_waits', move: this.#id, group, reason: 'clocks differ', differMs })
  }

  #sealed({ slots, digests, lastVersion, clock }: HoldsAnswer): void {
    for (const [at, slot] of slots.entries()) {
      const seal = digests[at]
      if (seal !== undefined) this.#progress.seals.set(slot, seal)
    }
    const { lastVersion: version, clock: time } = this.#source
    this.#source = { lastVersion: Math.max(version, lastVersion), clock: Math.max(time, clock) }
  }

  async #copy({ id: move }: SlotMove, slots: readonly number[], isFrozen: boolean): Promise<TaskResult> {
    const { copied, preCopied } = this.#progress
    await this.#lastStaged
    this.#lastStaged = Promise.resolve(true)
    const isComplete = await this.#copyRows(this.#copyDeps(move, isFrozen), slots, isFrozen)
    // Also end the pre-copy if the source no longer serves the slots. A delayed command from an earlier leader may have frozen them, which
    // the next step will reveal.
    if (isComplete || (!isFrozen && this.#isElsewhere))
      for (const slot of slots) (isFrozen ? copied : preCopied).add(slot)
    this.#isElsewhere = false
    return isComplete ? 'done' : 'again'
  }

  #copyRows(deps: IncrementalCopyDeps, slots: readonly number[], isFrozen: boolean): Promise<boolean> {
    const [only] = slots
    if (only === undefined || slots.length > 1) return copySlots(deps, slots)
    if (this.#incremental?.slot !== only) this.#incremental = new IncrementalCopy(only)
    return isFrozen ? this.#incremental.afterFreeze(deps) : this.#incremental.beforeFreeze(deps)
  }

  #copyDeps(move: number, isFrozen: boolean): IncrementalCopyDeps {
    const target = this.#target
    const querySource = async <Type extends SlotAnswer['type']>(
      request: SlotRequest,
      type: Type,
    ): Promise<Extract<SlotAnswer, { type: Type }> | null> => {
      const answer = await this.#querySource(request)
      this.#isElsewhere = answer?.type === 'refused' && answer.code === 'NOT_HERE'
      return answer?.type === type ? (answer as Extract<SlotAnswer, { type: Type }>) : null
    }
    return {
      target,
      versions: (range) => querySource({ type: 'versions', move, isFrozen, ...range }, 'versions'),
      entries: (range) => querySource({ type: 'entries', move, isFrozen, ...range }, 'entries'),
      picked: (cursors) => querySource({ type: 'pick', move, isFrozen, cursors }, 'picked'),
      changes: (slot, since) => this.#querySource({ type: 'changes', move, isFrozen, slot, since }),
      mayRetry: () => this.#shouldContinue && !this.#isElsewhere,
      stage: async (entries, absent) => {
        const isServed = async (): Promise<boolean> => {
          const key = entries[0]?.key ?? absent[0]
          this.#isElsewhere = key !== undefined && (await this.#isServed(move, slotOf(key))) === false
          return !this.#isElsewhere
        }
        const hasSpace = isFrozen ? this.#waitForSpace() : this.#waitForSpaceWhileServed(entries, isServed)
        if (!(await hasSpace)) return false
        const section = { kind: 'stage', group: target.group, move, entries, absent } as const
        if (isFrozen && !(await this.#lastStaged)) return false
        const staged = this.#withTimeout(target.propose(section)).then((answer) => answer?.type === 'applied')
        if (!isFrozen) return staged
        // Do not wait for the rows. `accept` may follow immediately in the log, because it succeeds only for slots that match the source.
        this.#lastStaged = staged
        // Avoid an unhandled rejection. The error surfaces later, when `#lastStaged` is awaited.
        staged.catch(() => undefined)
        return true
      },
    }
  }

  get #shouldContinue(): boolean {
    return this.#remainingMs() > 0 && this.#target.leads && this.#record()?.back === false
  }

  /** Resolves with true once the target can take more rows, or with false on timeout or if the copy is aborted first. */
  async #waitForSpace(timeoutMs: number = Infinity): Promise<boolean> {
    const { now } = this.#deps
    const until = now() + timeoutMs
    while (this.#shouldContinue && !this.#target.mayStage && now() < until) await this.#waits.pause(RETRY_MS)
    return this.#shouldContinue && this.#target.mayStage
  }

  /**
   * Throttles the copy, then waits until the target has space for these entries. Gives up and resolves with false if a delayed command from
   * an earlier leader has frozen the slots, because further waiting would block clients.
   */
  async #waitForSpaceWhileServed(
    entries: readonly StagedEntry[],
    isServed: () => Promise<boolean>,
  ): Promise<boolean> {
    const bytes = entries.reduce((sum, entry) => sum + stagedEntryBytes(entry), 0)
    const delayMs = entries.length === 0 ? 0 : this.#target.throttle(bytes)
    if (delayMs > 0) await this.#waits.pause(delayMs)
    while (!(await this.#waitForSpace(SERVED_POLL_MS)))
      if (!this.#shouldContinue || !(await isServed())) return false
    return true
  }

  async #accept({ id: move }: SlotMove, slots: readonly number[]): Promise<TaskResult> {
    const { now } = this.#deps
    const target = this.#target
    const { seals, copied } = this.#progress
    const known = slots.flatMap((slot) => seals.get(slot) ?? [])
    if (known.length !== slots.length) return 'again'
    const section = { ...moveSection(target, 'accept', move, slots), digests: known, ...this.#source }
    const answer = await this.#withTimeout(target.propose(section))
    if (answer?.type !== 'applied') return 'again'
    const mismatched = slots.filter((slot) => this.#isArriving(slot, move))
    const { slots: before, pauseMs } = this.#moved
    const frozenMs = now() - (this.#progress.frozenAt ?? now())
    this.#moved = { slots: before + slots.length - mismatched.length, pauseMs: Math.max(pauseMs, frozenMs) }
    if (mismatched.length === 0) this.#endBatch()
    else this.#progress.mismatches += 1
    for (const slot of mismatched) {
      seals.delete(slot)
      copied.delete(slot)
    }
    return 'done'
  }

  async #drop({ move, now }: SlotMoveState, slots: readonly number[]): Promise<TaskResult> {
    const { frozenAt, mismatches } = this.#progress
    const isFrozenTooLong = frozenAt !== null && now - frozenAt >= move.maxPauseMs
    const cause = move.back
      ? 'undone'
      : isFrozenTooLong
        ? 'slots were frozen for too long'
        : `the copy differed from the source ${mismatches} times`
    if (this.#progress.rollbackReason === null) {
      // Roll back the rest of the move too. The planner decides when to retry.
      this.#progress.rollbackReason = cause
    }
    const held = await this.#propose('drop', move.id, slots)
    if (held === null) return 'again'
    const { event } = this.#deps
    const { rollbackReason: reason } = this.#progress
    event({
      code: 'slots_given_back',
      move: move.id,
      from: move.from,
      to: this.#target.group,
      slots: held,
      reason,
    })
    this.#endBatch()
    return 'done'
  }

  #end({ id: move, from }: SlotMove): void {
    this.#hasEnded = true
    const { event } = this.#deps
    const { slots, pauseMs } = this.#moved
    if (slots > 0)
      event({ code: 'slots_moved', move, from, to: this.#target.group, slots, pauseMs: Math.ceil(pauseMs) })
  }

  #endBatch(): void {
    const { bytes, copied, preCopied, seals } = this.#progress
    for (const one of [bytes, copied, preCopied, seals]) one.clear()
    this.#progress.frozenAt = null
    this.#progress.mismatches = 0
  }

  async #requestStep(
    type: 'thaw' | 'purge',
    { id: move }: SlotMove,
    slots: readonly number[],
  ): Promise<TaskResult> {
    const answer = await this.#querySource({ type, move, slots })
    if (answer?.type !== 'holds') return 'again'
    const { thawed, purged } = this.#progress
    for (const slot of answer.slots) (type === 'thaw' ? thawed : purged).add(slot)
    return type === 'purge' || answer.slots.length > 0 ? 'done' : 'again'
  }

  /**
   * Proposes a step for the slots in the target's log. Resolves with the number of slots for which it succeeded, or null if there are none
   * or the outcome is unknown.
   */
  async #propose(step: MoveStep, move: number, slots: readonly number[]): Promise<number | null> {
    const target = this.#target
    const answer = await this.#withTimeout(target.propose(moveSection(target, step, move, slots)))
    if (answer?.type !== 'applied' || answer.result.type !== 'slots') return null
    return answer.result.holds.length === 0 ? null : answer.result.holds.length
  }

  /** Queries the source, and resolves with null on timeout. After a digest mismatch, rows are fetched from a different replica. */
  async #querySource(request: SlotRequest): Promise<SlotAnswer | null> {
    return this.#rpc.request(this.#from, request, Math.max(1, this.#remainingMs()), this.#progress.mismatches)
  }

  /**
   * Returns the timeout for a step. It never extends beyond the maximum freeze time, after which the slots must be returned to the source.
   */
  #remainingMs(): number {
    const { frozenAt, rollbackReason } = this.#progress
    const move = this.#record()
    if (frozenAt === null || rollbackReason !== null || move === null) return TIMEOUT_MS
    return Math.min(TIMEOUT_MS, frozenAt + move.maxPauseMs - this.#deps.now())
  }

  /** Resolves with null if the log entry is not applied in time. If it is applied later, the next check of the slot states detects that. */
  #withTimeout<Result>(result: Promise<Result | null>): Promise<Result | null> {
    return this.#waits.withTimeout(Math.max(1, this.#remainingMs()), result)
  }
}
