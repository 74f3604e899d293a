// Verifies an engine's order, independently of the engines. Every completed operation must appear exactly once and every other at most
// once, the order must respect real time, and the model must accept each step.
import type { History } from '../history/history.ts'

/**
 * Returns a description of the problem, or null if the order is valid. `rows` must hold all rows of the key in ascending order, and `order`
 * a subset of them.
 */
export function verifyOrder(history: History, rows: Int32Array, order: Int32Array): string | null {
  const listed = order.toSorted()
  let at = 0
  for (const row of rows) {
    if (listed[at] === row) at += 1
    else if (Number.isFinite(history.returnOf(row))) return `row ${row} is missing`
  }
  if (at < listed.length) return `row ${listed[at]} appears twice or belongs to another key`
  const machine = history.machineOf(rows[0] ?? 0)
  let state = machine.initial
  let latestCall = -Infinity
  for (const row of order) {
    if (history.returnOf(row) < latestCall)
      return `row ${row} is ordered after a row that was called after it returned`
    latestCall = Math.max(latestCall, history.callOf(row))
    state = machine.step(state, history.codedOf(row))
    if (state < 0) return `the model refuses row ${row}`
  }
  return null
}
