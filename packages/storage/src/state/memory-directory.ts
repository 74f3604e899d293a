// A directory of the store in memory: its rows during and after crashes, and the faults planned for them.
import { OrderedRows } from './ordered-rows.ts'
import type { RawRow } from './row-engine.ts'

/** One operation of a batch; a null value deletes. */
export type RowOperation = readonly [key: Uint8Array, value: Uint8Array | null]

/** A batch between its write and the answer. */
interface InFlightBatch {
  readonly operations: readonly RowOperation[]
  /** The operations that undo the batch; null until the batch can be read. */
  undo: readonly RowOperation[] | null
}

export class MemoryDirectory {
  readonly rows: OrderedRows = new OrderedRows()
  /** The number of the store that has the directory open; stores with older numbers are dead. */
  incarnation = 0
  locked = false
  /** The process that has locked the data directory. */
  holder: object | null = null
  /** The number of writes until one fails: 1 is the next, 0 is none. */
  failWriteIn = 0
  skipNextBatch = false
  #inFlight: InFlightBatch | null = null
  /** Rows as they were before the batches that the next start will not find. */
  readonly #holes = new Map<string, RowOperation>()

  begin(operations: readonly RowOperation[]): void {
    this.#inFlight = { operations, undo: null }
  }

  /** Lets the batch under way reach LevelDB's log, from where it can be read. */
  becomeVisible(): void {
    const inFlight = this.#inFlight
    if (inFlight === null) return
    inFlight.undo = this.#before(inFlight.operations)
    for (const operation of inFlight.operations) this.#holes.delete(text(operation[0]))
    if (this.skipNextBatch) {
      this.skipNextBatch = false
      for (const before of inFlight.undo) this.#holes.set(text(before[0]), before)
    }
    this.#apply(inFlight.operations)
  }

  /** Makes the batch under way durable: its caller may be told. */
  complete(): void {
    this.#inFlight = null
  }

  /**
   * Ends the process. A batch under way is there afterwards or not, as a whole; `survives` is drawn once. If the batch could be read
   * already, it is in the page cache and outlives the process, though not a power loss.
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

  /** Loses the skipped batches, as LevelDB drops a damaged record of its log when it opens. */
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

function text(key: Uint8Array): string {
  return Buffer.from(key).toString('latin1')
}
