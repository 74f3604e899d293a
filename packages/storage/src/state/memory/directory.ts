// A simulated directory for the in-memory state store. It holds the rows across crashes, and the faults scheduled for them.
import { OrderedRows, rowIdOf } from './ordered-rows.ts'
import type { RawRow } from '../rows/engine.ts'

/** One operation of a batch; a null value deletes. */
export type RowOperation = readonly [key: Uint8Array, value: Uint8Array | null]

/** A batch whose write has started but has not been acknowledged yet. */
interface InFlightBatch {
  readonly operations: readonly RowOperation[]
  /** The operations that undo the batch. Null until the batch becomes visible to reads. */
  undo: readonly RowOperation[] | null
}

export class MemoryDirectory {
  readonly rows: OrderedRows = new OrderedRows()
  /** Incremented on every crash or close. A store that was opened under an older number stops responding. */
  incarnation = 0
  locked = false
  /** The process that has locked the data directory. */
  holder: object | null = null
  /** A countdown to an injected write failure: 1 fails the next write, and 0 disables the fault. */
  failWriteIn = 0
  skipNextBatch = false
  #inFlight: InFlightBatch | null = null
  /** The previous values of the rows in skipped batches. The next restart restores these values to simulate the loss of those batches. */
  readonly #holes = new Map<string, RowOperation>()

  begin(operations: readonly RowOperation[]): void {
    this.#inFlight = { operations, undo: null }
  }

  /** Makes the in-flight batch visible to reads, as if it had reached LevelDB's log. */
  becomeVisible(): void {
    const inFlight = this.#inFlight
    if (inFlight === null) return
    inFlight.undo = this.#before(inFlight.operations)
    for (const operation of inFlight.operations) this.#holes.delete(idOf(operation[0]))
    if (this.skipNextBatch) {
      this.skipNextBatch = false
      for (const before of inFlight.undo) this.#holes.set(idOf(before[0]), before)
    }
    this.#apply(inFlight.operations)
  }

  /** Makes the in-flight batch durable, so that the write can be acknowledged. */
  complete(): void {
    this.#inFlight = null
  }

  /**
   * Simulates a process crash. An in-flight batch is kept or lost atomically, as decided by one call to `survives`. A batch that was
   * already visible is in the page cache, so only a power loss can discard it.
   */
  crash(powerLoss: boolean, survives: () => boolean): void {
    const inFlight = this.#inFlight
    this.#inFlight = null
    this.incarnation += 1
    this.locked = false
    this.holder = null
    if (inFlight === null) return
    if (inFlight.undo === null) {
      if (survives()) this.#apply(inFlight.operations)
    } else if (powerLoss && !survives()) this.#apply(inFlight.undo)
  }

  /** Rolls back the skipped batches, simulating how LevelDB drops a damaged log record when it opens. */
  restart(): void {
    this.#apply([...this.#holes.values()])
    this.#holes.clear()
  }

  /** Flips one bit of a stored value. False if there is no such row. */
  flipBit(key: Uint8Array, bit: number): boolean {
    const value = this.rows.get(key)
    if (value === undefined || value.length === 0) return false
    const flipped = new Uint8Array(value)
    const at = (bit >>> 3) % flipped.length
    flipped[at] = (flipped[at] ?? 0) ^ (1 << (bit & 7))
    this.rows.set(key, flipped)
    return true
  }

  all(): RawRow[] {
    return this.rows.range(new Uint8Array(0), new Uint8Array(16).fill(0xff))
  }

  #before(operations: readonly RowOperation[]): RowOperation[] {
    return operations.map(([key]): RowOperation => [key, this.rows.get(key) ?? null])
  }

  #apply(operations: readonly RowOperation[]): void {
    for (const [key, value] of operations) {
      if (value === null) this.rows.delete(key)
      else this.rows.set(key, value)
    }
  }
}

function idOf(key: Uint8Array): string {
  return rowIdOf(Buffer.from(key).toString('latin1'))
}
