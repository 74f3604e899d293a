// Executes one slot move at the target shard's leader, until the move ends or leadership is lost.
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
import { type CopyDeps, copySlots } from './copy-slots.ts'
import { deleteRows } from './delete-rows.ts'
import { decidedSlots, type MoveTask, type MoveView, nextTask, SlotMoveProgress } from './next-task.ts'
import type { SlotRpcClient } from './slot-rpc-client.ts'

/** Pause before a step is tried again, or the record is examined again. */
const RETRY_MS = 25
/** Longest time for an answer of the source, and for an entry of the target. */
const TIMEOUT_MS = 500
/** Pause while the clocks of both shards differ too much. */
const CLOCK_SKEW_RETRY_MS = 1_000
/** How often to check that the source still serves the slots while the target lacks space for them. */
const SERVED_POLL_MS = 500

export interface MoveRunDeps extends Pick<NodeContext, 'now' | 'event'> {
  /** The open moves, as this node knows them. */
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
  /** The term in which this node leads the target. The run ends with it. */
  readonly #term: number
  readonly #rpc: SlotRpcClient
  readonly #waits: CancellableTimeouts
  readonly #progress = new SlotMoveProgress()
  /** The version counter and log clock of the source, as its last freeze answered. */
  #source = { lastVersion: 0, clock: 0 }
  /** All slots of the move, ascending. The move's record only shrinks, so this stays complete. */
  #slots: readonly number[] | null = null
  #hasEnded = false
  #hasLoggedClockSkew = false
  /** The number of slots moved under this leader, and their longest freeze in ms. */
  #moved = { slots: 0, pauseMs: 0 }
  /** True if the last fetch found the source's slots in an unexpected state. */
  #isElsewhere = false
  /** Resolves with whether the last rows staged during the freeze were committed. */
  #lastStaged: Promise<boolean> = Promise.resolve(true)

  constructor(deps: MoveRunDeps, { move, target, rpc, waits }: MoveStart) {
    this.#deps = deps
    this.#id = move.id
    this.#from = move.from
    this.#target = target
    this.#term = target.term
    this.#rpc = rpc
    this.#waits = waits
  }

  /** Resolves when this node's work on the move is done. Rejects only on a broken invariant. */
  async run(): Promise<void> {
    await this.#takeOver()
    for (let view = this.#view(); view !== null; view = this.#view()) {
      this.#forgetDecided(view)
      if ((await this.#execute(nextTask(view, this.#progress), view)) === 'again')
        await this.#waits.pause(RETRY_MS)
    }
  }

  /**
   * Takes over slots that an earlier leader was receiving and may have frozen at an unknown time. Only a single slot can be large enough to
   * justify querying the source: if it is still served, most of it is copied before the freeze.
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

  /** Queries whether the source still serves the slot. Resolves with null without an answer. */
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
   * An `accept` may be applied after this leader has stopped waiting for it. The slots are then no longer frozen, so the freeze deadline is
   * cleared.
   */
  #forgetDecided({ move, slots }: MoveView): void {
    if (this.#progress.frozenAt !== null && !slots.some((slot) => this.#isArriving(slot, move.id)))
      this.#endBatch()
  }

  /** Returns the progress to report to the meta group; null if there is none. `isAll` means that no other slot of the move is open. */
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

  /** Returns the newest record of the move; null once it is gone, or the node stops. */
  #record(): SlotMove | null {
    if (this.#waits.isClosed) return null
    return this.#deps.slotMoves.moves.find(({ id }) => id === this.#id) ?? null
  }

  #view(): MoveView | null {
    const target = this.#target
    const move = this.#record()
    if (move === null || !target.leads || target.term !== this.#term) return null
    this.#slots ??= this.#slotsOf(move)
    const { state } = target
    const [ownerOf, sealOf] = [state.slotOwner.bind(state), state.slotContent.bind(state)]
    return { move, slots: this.#slots, ownerOf, sealOf, now: this.#deps.now() }
  }

  /** Returns the open slots, and those decided under earlier leaders, which may still have rows to delete. */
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

  async #execute(task: MoveTask, view: MoveView): Promise<TaskResult> {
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
   * Returns true if neither shard has leftovers of the move. It commits one more entry first, because a deposed leader's state from before
   * the move would also show nothing to delete.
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
    if (answer?.type !== 'holds' || answer.digests.length !== answer.slots.length) return 'again'
    if (!this.#clocksAgree(answer.clock, requestedAt)) {
      this.#logClockSkew(answer.clock)
      this.#progress.rollbackReason = 'clocks differ'
    }
    this.#sealed(answer)
    return answer.slots.length > 0 ? 'done' : 'again'
  }

  /**
   * Returns true if the two shards' log clocks are close enough. Otherwise entries would expire early here, or this clock would jump
   * forward. The source read its clock between `requestedAt` and now.
   */
  #clocksAgree(clock: number, requestedAt: number): boolean {
    const now = this.#target.leaderTime()
    return clock >= requestedAt - limits.clockSkewMs && clock <= now + limits.clockSkewMs
  }

  /** Reports once that the move waits because the clocks differ. */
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
    const isComplete = await copySlots(this.#copyDeps(move, isFrozen), slots)
    // This leader has not frozen the slots, but a delayed command of an earlier leader may have. The next step checks that.
    if (isComplete || (!isFrozen && this.#isElsewhere))
      for (const slot of slots) (isFrozen ? copied : preCopied).add(slot)
    this.#isElsewhere = false
    return isComplete ? 'done' : 'again'
  }

  #copyDeps(move: number, isFrozen: boolean): CopyDeps {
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
        // `accept` can be proposed without waiting, because it takes effect only for slots whose rows match the source's.
        this.#lastStaged = staged
        // Avoid an unhandled rejection. The error surfaces later, where the promise is awaited.
        staged.catch(() => undefined)
        return true
      },
    }
  }

  get #shouldContinue(): boolean {
    return this.#remainingMs() > 0 && this.#target.leads && this.#record()?.back === false
  }

  /** Resolves with true once the target can take more rows; with false if it cannot in time, or the copy is over before that. */
  async #waitForSpace(timeoutMs: number = Infinity): Promise<boolean> {
    const { now } = this.#deps
    const until = now() + timeoutMs
    while (this.#shouldContinue && !this.#target.mayStage && now() < until) await this.#waits.pause(RETRY_MS)
    return this.#shouldContinue && this.#target.mayStage
  }

  /**
   * Like `#waitForSpace`, but resolves with false once the source stops serving the entries. A delayed command of an earlier leader may
   * have frozen them, which blocks clients.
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

  async #drop({ move, now }: MoveView, slots: readonly number[]): Promise<TaskResult> {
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

  /** Proposes a move step for the slots in the target's log. Resolves with the number of slots affected; null if none or unknown. */
  async #propose(step: MoveStep, move: number, slots: readonly number[]): Promise<number | null> {
    const target = this.#target
    const answer = await this.#withTimeout(target.propose(moveSection(target, step, move, slots)))
    if (answer?.type !== 'applied' || answer.result.type !== 'slots') return null
    return answer.result.holds.length === 0 ? null : answer.result.holds.length
  }

  /** Queries the source, and resolves with null on a timeout. After a digest mismatch, rows are fetched from another replica. */
  async #querySource(request: SlotRequest): Promise<SlotAnswer | null> {
    return this.#rpc.request(this.#from, request, Math.max(1, this.#remainingMs()), this.#progress.mismatches)
  }

  /** Returns the timeout for a step. It never extends past the maximum freeze time, after which the slots must be rolled back. */
  #remainingMs(): number {
    const { frozenAt, rollbackReason } = this.#progress
    const move = this.#record()
    if (frozenAt === null || rollbackReason !== null || move === null) return TIMEOUT_MS
    return Math.min(TIMEOUT_MS, frozenAt + move.maxPauseMs - this.#deps.now())
  }

  /** Resolves with null if the entry is not applied in time. It may still be, and then the next examine the slots shows it. */
  #withTimeout<Result>(result: Promise<Result | null>): Promise<Result | null> {
    return this.#waits.withTimeout(Math.max(1, this.#remainingMs()), result)
  }
}
