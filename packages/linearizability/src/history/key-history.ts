// The operations on one key, sorted by call time, with timestamps replaced by ranks. This is the input of the engines.
import type { Coded, Machine } from './model.ts'
import { type History, OPEN_RETURN } from './history.ts'

/** The return rank of an operation with an unknown outcome. It sorts after every other rank. */
export const OPEN: number = 2 ** 31 - 1

/**
 * The ranks of an operation's call and return among all events of its key. At equal timestamps calls rank first, so operations whose
 * intervals only touch are concurrent. `a` ended before `b` began if and only if `a.return < b.call`.
 */
export interface Interval {
  readonly call: number
  readonly return: number
}

export interface Operation extends Interval, Coded {
  /** The operation's row in the `History`. */
  readonly row: number
}

export interface KeyHistory {
  readonly machine: Machine
  /** Sorted by call time. */
  readonly operations: readonly Operation[]
}

export function keyHistoryOf(history: History, rows: Int32Array): KeyHistory {
  const callAt = (position: number) => history.callOf(rows[position] ?? 0)
  const returnAt = (position: number) => history.returnOf(rows[position] ?? 0)
  const positions = Int32Array.from(rows.keys())
  const calls = positions.toSorted((a, b) => callAt(a) - callAt(b) || a - b)
  const returns = positions.filter((position) => returnAt(position) !== OPEN_RETURN)
  returns.sort((a, b) => returnAt(a) - returnAt(b) || a - b)
  const returnRanks = new Int32Array(rows.length).fill(OPEN)
  const callRanks = new Int32Array(rows.length)
  let ended = 0
  calls.forEach((position, called) => {
    for (; returnAt(returns[ended] ?? position) < callAt(position); ended += 1)
      returnRanks[returns[ended] ?? 0] = called + ended
    callRanks[position] = called + ended
  })
  for (; ended < returns.length; ended += 1) returnRanks[returns[ended] ?? 0] = calls.length + ended
  const operations = Array.from(calls, (position): Operation => {
    const row = rows[position] ?? 0
    const { kind, argument, extra, result, clock, changes } = history.codedOf(row)
    const [call, end] = [callRanks[position] ?? 0, returnRanks[position] ?? OPEN]
    return { row, call, return: end, kind, argument, extra, result, clock, changes }
  })
  return { machine: history.machineOf(rows[0] ?? 0), operations }
}
