// Decides the next shard or slot command while this node leads the meta group. Everything except delays is derived from committed state, so
// any leader can continue where another stopped.
import {
  type Reconciliation,
  emptiedShards,
  lastGroupOf,
  type MetaCommand,
  type MetaReport,
  type MetaState,
  type PlacementViews,
  placeShard,
  blockingSlotMove,
  slotMovesToStart,
  slotMoveToUndo,
  withoutDoneSlots,
} from '@quorate/cluster'
import { type GroupId, LEVEL_MIN, limits, serializePlan } from '@quorate/protocol'

/** After a slot move is rolled back, further moves between the same two shards wait this long. The delay doubles with each rollback. */
const BACKOFF_MS = 10_000
const BACKOFF_MS_MAX = 600_000
/** The number of ticks between checks while the state is unchanged. */
const CHECK_INTERVAL_TICKS = 1_000 / limits.heartbeatMs

/** The fields of a state that decisions are made from. */
type SlotState = Pick<MetaState, 'map' | 'plan' | 'slots'>

interface Backoff {
  ms: number
  /** The end of the backoff, in this leader's ticks. */
  until: number
}

export class SlotPlacement {
  readonly #retireMs: number
  #ticks = 0
  /** The applied index and the tick of the last check that found nothing to do. */
  #idle = { index: -1, ticks: 0 }
  /** For each shard that is to be retired, the tick at which it was first seen without slots. */
  readonly #emptySince = new Map<GroupId, number>()
  /** The backoff of each pair of shards whose slot move was rolled back, keyed by `pairOf`. */
  readonly #backoffs = new Map<string, Backoff>()

  /** `retireMs` is how long a shard must have been without slots before it is retired. */
  constructor(retireMs: number) {
    this.#retireMs = retireMs
  }

  tick(): void {
    this.#ticks += 1
  }

  /** Called when this node stops leading. The next leader restarts all delays. */
  clear(): void {
    this.#idle = { index: -1, ticks: 0 }
    this.#emptySince.clear()
    this.#backoffs.clear()
  }

  /**
   * Updates the backoff after a report is applied. If slots were returned although the move was not cancelled, they had been frozen for too
   * long.
   */
  reported(report: MetaReport, { slots }: SlotState): void {
    if (report.type !== 'slotsMoved') return
    const move = slots.moves.find(({ id }) => id === report.move)
    if (move === undefined || move.back) return
    const pair = pairOf(move.from, move.to)
    const before = this.#backoffs.get(pair)
    if (report.returned.length === 0) {
      if (before !== undefined && before.until <= this.#ticks) this.#backoffs.delete(pair)
      return
    }
    // Several reports of the same move increase the backoff only once.
    if (before !== undefined && before.until > this.#ticks) return
    const ms = Math.min(BACKOFF_MS_MAX, before === undefined ? BACKOFF_MS : before.ms * 2)
    this.#backoffs.set(pair, { ms, until: this.#ticks + ms / limits.heartbeatMs })
  }

  /** Returns the next command for the meta group; null if there is nothing to do now. */
  next(state: MetaState, views: PlacementViews): MetaCommand | null {
    const { plan, isReadable } = state.plan
    if (plan.level < LEVEL_MIN || !isReadable) return null
    const { index, ticks } = this.#idle
    if (index === state.appliedIndex && this.#ticks - ticks < CHECK_INTERVAL_TICKS) return null
    const command = this.#next(state, views)
    if (command === null) this.#idle = { index: state.appliedIndex, ticks: this.#ticks }
    return command
  }

  /** Returns the reason why pending slot moves are blocked, or null if they are not. */
  waitReason(state: SlotState, views: PlacementViews): string | null {
    const { plan } = state.plan
    if (state.slots.reconciliation !== null) return describeReconciliation(state.slots.reconciliation)
    if (plan.paused) return 'paused: no more slots move until rebalancing is resumed'
    if (lastGroupOf(state) < plan.slots.lastShard && placeShard(state.map, plan, views) === null)
      return `shard ${lastGroupOf(state) + 1} cannot be opened: not enough nodes are available for its replicas`
    for (const [pair, { until }] of this.#backoffs)
      if (until > this.#ticks) {
        const seconds = Math.ceil(((until - this.#ticks) * limits.heartbeatMs) / 1_000)
        return `moving slots ${pair} blocked them for too long and was rolled back: retrying in ${seconds} s`
      }
    const first = blockingSlotMove(state.map, state.slots.moves, plan)
    return first === null
      ? null
      : `slots cannot leave shard ${first.to} until it has received those from shard ${first.from}`
  }

  #next(state: SlotState, views: PlacementViews): MetaCommand | null {
    const { map, slots } = state
    const { plan } = state.plan
    if (slots.reconciliation !== null) return null
    const undone = slotMoveToUndo(map, slots.moves, plan)
    if (undone !== null) return { type: 'undoMove', move: undone }
    if (plan.paused) return null
    if (lastGroupOf(state) < plan.slots.lastShard) {
      const nodes = placeShard(map, plan, views)
      if (nodes !== null) return { type: 'openShard', nodes }
    }
    const [move] = slotMovesToStart(map, slots.moves, plan, (from, to) => this.#isPaused(from, to))
    if (move !== undefined) return move
    const retired = this.#emptied(state)
    if (retired !== null) return { type: 'retireShard', group: retired }
    const tidied = withoutDoneSlots(state, plan)
    return tidied === plan ? null : { type: 'plan', text: serializePlan(tidied) }
  }

  #isPaused(from: GroupId, to: GroupId): boolean {
    return (this.#backoffs.get(pairOf(from, to))?.until ?? 0) > this.#ticks
  }

  /** Returns a shard that has been empty for long enough. */
  #emptied({ map, slots, plan }: SlotState): GroupId | null {
    const empty = emptiedShards(map, slots.moves, plan.plan)
    for (const shard of this.#emptySince.keys()) if (!empty.includes(shard)) this.#emptySince.delete(shard)
    for (const shard of empty) {
      const since = this.#emptySince.get(shard) ?? this.#ticks
      this.#emptySince.set(shard, since)
      if ((this.#ticks - since) * limits.heartbeatMs >= this.#retireMs) return shard
    }
    return null
  }
}

function describeReconciliation({ shards, slots }: Reconciliation): string {
  const names = shards.map(({ group }) => group).join(', ')
  return slots.length === 0
    ? `recovery: reassigning slots to shards ${names}`
    : `recovery: querying shards ${names} to find the owner of ${slots.length} slots`
}

const pairOf = (from: GroupId, to: GroupId): string => `from shard ${from} to shard ${to}`
