// Inserts failed compare-and-sets into an order of all other operations, each at the earliest position in its interval where the value
// differs from the expected one. This is optimal for the given order, but another order may succeed where this one fails.
import { stepValue, type ValueOperation } from './value-problem.ts'

/** Returns null if an operation finds no place. `rejecting` is sorted by call. */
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

/** Place p is behind the first p operations. */
class InsertionPoints {
  readonly #states: Int32Array
  /** For each place p, the first place behind it with another state. */
  readonly #nextChange: Int32Array
  /** For each place p, the earliest end of the operations from p on. */
  readonly #earliestEnd: Float64Array
  /** For each place p, the latest call of the operations before p. */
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

  /** Returns the first place behind everything that ended before the moment. */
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
