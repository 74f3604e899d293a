// Adds the changes of a checkpoint or of a snapshot to a batch, over several turns of the event loop.
import assert from 'node:assert/strict'
import { RowEncoder } from '../rows/encoder.ts'
import type { RowBatch, RowEngine } from '../rows/engine.ts'
import { rowKey } from '../rows/key.ts'
import type { StateChange } from '../state-store.ts'
import { encodePointer } from '../value-files/pointer.ts'
import type { ValueWriter } from '../value-files/writer.ts'

export interface ChangeSet {
  readonly group: number
  readonly generation: number
  readonly changes: Iterable<StateChange>
}

/**
 * The number of bytes added to a write batch per event loop turn. That is about 240 small rows, and takes about half a millisecond. With
 * much less, a busy node would apply large values faster than it checkpoints them, and then refuse writes.
 */
const SLICE_BYTES = 512 * 1024
/** The fixed processing cost of a row, expressed as an equivalent number of bytes. */
const ROW_COST_BYTES = 2_048
/** Row kinds up to this value belong to the state machine. Higher kinds are reserved for the store. */
const KIND_MAX = 250
const SLOT_MAX = 16_383
/** The sums of recent bytes cover about eight batches, which is one checkpoint of all replicas. */
const DECAY = 7 / 8

export class BatchFiller {
  readonly #engine: RowEngine
  readonly #assertWritable: () => void
  readonly #encoder: RowEncoder = new RowEncoder()
  /** Decaying sums of the rows' sizes, and of the part that went to value files. */
  #recentBytes = 0
  #recentFileBytes = 0

  constructor(engine: RowEngine, assertWritable: () => void) {
    this.#engine = engine
    this.#assertWritable = assertWritable
  }

  /** The fraction of the recent rows' bytes that went to the engine, and not to value files. */
  get engineFraction(): number {
    return 1 - this.#recentFileBytes / Math.max(1, this.#recentBytes)
  }

  /** Large values go to `values`, unless it is null. */
  async fill(batch: RowBatch, changeSets: readonly ChangeSet[], values: ValueWriter | null): Promise<void> {
    let [bytes, sliceBytes] = [0, 0]
    for (const { group, generation, changes } of changeSets) {
      this.#encoder.setGeneration(group, generation)
      for (const change of changes) {
        const { kind, slot, value } = change
        // `assert` would build its message for every row.
        if (!(isWithin(kind, 1, KIND_MAX) && isWithin(slot, 0, SLOT_MAX)))
          assert.fail(`invalid state machine row: kind ${kind}, slot ${slot}`)
        let rowBytes: number
        if (value !== null && values?.isLarge(change) === true) {
          const pointer = values.add(rowKey(group, generation, change), value, change.tail)
          batch.put(pointer.key, encodePointer(pointer))
          rowBytes = pointer.key.length + pointer.length
        } else rowBytes = this.#encoder.add(batch, change)
        bytes += rowBytes
        sliceBytes += ROW_COST_BYTES + rowBytes
        if (sliceBytes < SLICE_BYTES) continue
        sliceBytes = 0
        await values?.drain()
        await this.#engine.endOfTurn()
        this.#assertWritable()
        this.#encoder.setGeneration(group, generation)
      }
    }
    this.#recentBytes = DECAY * this.#recentBytes + bytes
    this.#recentFileBytes = DECAY * this.#recentFileBytes + (values?.bytes ?? 0)
  }
}

function isWithin(value: number, min: number, max: number): boolean {
  return Number.isInteger(value) && value >= min && value <= max
}
