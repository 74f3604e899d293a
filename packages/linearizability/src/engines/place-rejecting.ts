// Inserts failed compare-and-sets into an order of all other operations. Each is placed at the earliest position within its interval where
// the register does not hold its expected value. That choice is optimal for the given order, but if it fails, a different order may still
// succeed.
import { stepValue, type ValueOperation } from './value-problem.ts'

/** Returns the combined order, or null if some operation has no valid position. `rejecting` must be sorted by call time. */
export function placeRejecting(
  order: readonly ValueOperation[],
  rejecting: readonly ValueOperation[],
): ValueOperation[] | null {
  const places = new InsertionPoints(order)
  const placed: { operation: ValueOperation; place: number }[] = []
  const byReturn = rejecting.toSorted((a, b) => a.return - b.return)
  const placeOf = new Map<ValueOperation, number>()
  let [ended, notBefore] = [0, 0]
  for (const operation of rejecting) {
    for (; ended < byReturn.length; ended += 1) {
      const earlier = byReturn[ended]
      if (earlier === undefined || earlier.return >= operation.call) break
      notBefore = Math.max(notBefore, placeOf.get(earlier) ?? 0)
    }
    const place = places.find(operation, notBefore)
    if (place === null) return null
    placeOf.set(operation, place)
    placed.push({ operation, place })
  }
  placed.sort((a, b) => a.place - b.place || a.operation.call - b.operation.call)
  const all: ValueOperation[] = []
  let next = 0
  for (let place = 0; place <= order.length; place += 1) {
    for (; placed[next]?.place === place; next += 1)
      all.push((placed[next] as { operation: ValueOperation }).operation)
    const operation = order[place]
    if (operation !== undefined) all.push(operation)
  }
  return all
}

/** The insertion points of an order. Position p lies after the first p operations. */
class InsertionPoints {
  readonly #states: Int32Array
  /** For each position p, the first later position with a different state. */
  readonly #nextChange: Int32Array
  /** For each position p, the earliest return among the operations from p on. */
  readonly #earliestEnd: Float64Array
  /** For each position p, the latest call among the operations before p. */
  readonly #latestCall: Float64Array

  constructor(order: readonly ValueOperation[]) {
    const places = order.length + 1
    this.#states = new Int32Array(places)
    this.#nextChange = new Int32Array(places).fill(places)
    this.#earliestEnd = new Float64Array(places).fill(Infinity)
    this.#latestCall = new Float64Array(places).fill(-1)
    for (const [at, operation] of order.entries()) {
      this.#states[at + 1] = stepValue(this.#states[at] ?? 0, operation)
      this.#latestCall[at + 1] = Math.max(this.#latestCall[at] ?? -1, operation.call)
    }
    for (let at = order.length - 1; at >= 0; at -= 1) {
      this.#earliestEnd[at] = Math.min(this.#earliestEnd[at + 1] ?? Infinity, order[at]?.return ?? Infinity)
      const same = this.#states[at] === this.#states[at + 1]
      this.#nextChange[at] = same ? (this.#nextChange[at + 1] ?? places) : at + 1
    }
  }

  find(operation: ValueOperation, notBefore: number): number | null {
    let place = Math.max(notBefore, this.#firstAfter(operation.call))
    if (this.#states[place] === operation.rejects) place = this.#nextChange[place] ?? place
    if (place >= this.#states.length) return null
    return (this.#latestCall[place] ?? 0) > operation.return ? null : place
  }

  /** Returns the first position after all operations that returned before `moment`. */
  #firstAfter(moment: number): number {
    let [low, high] = [0, this.#earliestEnd.length - 1]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#earliestEnd[middle] ?? Infinity) < moment) low = middle + 1
      else high = middle
    }
    return low
  }
}
