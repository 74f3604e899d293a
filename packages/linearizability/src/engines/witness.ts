// The first engine to run. The system under test reports each operation's position (epoch, version). The resulting order is the witness,
// which is verified against the model and real time. A failed witness does not prove the history illegal, so the other engines then decide.
import type { History } from '../history/history.ts'
import { OPEN, type Operation, type KeyHistory } from '../history/key-history.ts'
import { REFUSED } from '../history/model.ts'
import { isOpen } from './problem.ts'

/**
 * Limits the attempts to explain a missing write with operations of unknown outcome. A fixed budget per operation keeps the engine at O(n
 * log n).
 */
const TRIES_PER_OPERATION = 32

export type WitnessFinding =
  | { readonly kind: 'order'; readonly order: Int32Array }
  /** A completed operation has no reported position, so there is no witness. */
  | { readonly kind: 'absent' }
  /** The operation at `index` is not legal in the reported order. */
  | { readonly kind: 'refuted'; readonly index: number; readonly reason: string }

export function followWitness(history: History, keyHistory: KeyHistory): WitnessFinding {
  const { machine, operations } = keyHistory
  const proposed: number[] = []
  const open: number[] = []
  for (const [index, operation] of operations.entries()) {
    // An operation of unknown outcome can also have a position, if its effect was observed.
    if (!Number.isNaN(history.versionOf(operation.row))) proposed.push(index)
    else if (isOpen(operation)) open.push(index)
    else return { kind: 'absent' }
  }
  proposed.sort((a, b) => compare(history, operations, a, b))
  const earliestReturn = earliestReturns(operations, proposed)
  const gaps = new GapFiller(keyHistory, open)
  const order: number[] = []
  let state = machine.initial
  let latestCall = -1
  for (const [at, index] of proposed.entries()) {
    const operation = operationAt(operations, index)
    let next = machine.step(state, operation)
    if (next === REFUSED) {
      const filled = gaps.fill(state, operation, earliestReturn[at] ?? OPEN)
      if (filled === null) return { kind: 'refuted', index, reason: refusal(keyHistory, state, operation) }
      for (const filler of filled.indexes)
        latestCall = Math.max(latestCall, operationAt(operations, filler).call)
      order.push(...filled.indexes)
      next = filled.state
    }
    if (operation.return < latestCall)
      return {
        kind: 'refuted',
        index,
        reason: 'it is ordered after an operation that was called after it returned',
      }
    latestCall = Math.max(latestCall, operation.call)
    order.push(index)
    state = next
  }
  return { kind: 'order', order: Int32Array.from(order) }
}

/**
 * The operations of unknown outcome that were inserted to make a completed operation legal, in order, and the state after that completed
 * operation.
 */
interface Filled {
  readonly indexes: readonly number[]
  readonly state: number
}

/** Inserts operations of unknown outcome where a response shows that the order is missing a write. */
class GapFiller {
  readonly #keyHistory: KeyHistory
  readonly #open: readonly number[]
  readonly #used: Uint8Array
  #tries: number

  constructor(keyHistory: KeyHistory, open: readonly number[]) {
    this.#keyHistory = keyHistory
    this.#open = open
    this.#used = new Uint8Array(open.length)
    this.#tries = TRIES_PER_OPERATION * keyHistory.operations.length
  }

  /**
   * Finds operations of unknown outcome, called earlier than `before`, that make `operation` legal. Prefers the latest one that suffices
   * alone.
   */
  fill(state: number, operation: Operation, before: number): Filled | null {
    const end = this.#calledBefore(before)
    return this.#fill(state, operation, end, false) ?? this.#fill(state, operation, end, true)
  }

  /** If `cumulative`, applies several operations in sequence, as is needed when increments of a counter add up. */
  #fill(state: number, operation: Operation, end: number, cumulative: boolean): Filled | null {
    const { machine, operations } = this.#keyHistory
    const taken: number[] = []
    let reached = state
    for (let at = end - 1; at >= 0 && this.#tries > 0; at -= 1) {
      this.#tries -= 1
      if (this.#used[at] === 1) continue
      const between = machine.step(reached, operationAt(operations, this.#open[at] ?? 0))
      if (between === REFUSED) continue
      if (cumulative) {
        taken.push(at)
        reached = between
      }
      const next = machine.step(between, operation)
      if (next === REFUSED) continue
      const used = cumulative ? taken : [at]
      for (const each of used) this.#used[each] = 1
      return { indexes: used.map((each) => this.#open[each] ?? 0), state: next }
    }
    return null
  }

  #calledBefore(moment: number): number {
    let [low, high] = [0, this.#open.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (operationAt(this.#keyHistory.operations, this.#open[middle] ?? 0).call < moment) low = middle + 1
      else high = middle
    }
    return low
  }
}

function compare(history: History, operations: readonly Operation[], a: number, b: number): number {
  const [first, second] = [operationAt(operations, a), operationAt(operations, b)]
  return (
    history.epochOf(first.row) - history.epochOf(second.row) ||
    history.versionOf(first.row) - history.versionOf(second.row) ||
    Number(second.changes) - Number(first.changes) ||
    // A missing clock gives NaN, which `||` skips.
    history.clockOf(first.row) - history.clockOf(second.row) ||
    first.call - second.call
  )
}

/** Returns, for each position in the order, the earliest return among the operations from that position on. */
function earliestReturns(operations: readonly Operation[], order: readonly number[]): Int32Array {
  const earliest = new Int32Array(order.length)
  let min: number = OPEN
  for (let at = order.length - 1; at >= 0; at -= 1) {
    min = Math.min(min, operationAt(operations, order[at] ?? 0).return)
    earliest[at] = min
  }
  return earliest
}

function refusal({ machine }: KeyHistory, state: number, operation: Operation): string {
  return `${machine.showOperation(operation)} is not possible in state ${machine.showState(state)}`
}

function operationAt(operations: readonly Operation[], index: number): Operation {
  const operation = operations[index]
  if (operation === undefined) throw new RangeError(`there is no operation ${index}`)
  return operation
}
