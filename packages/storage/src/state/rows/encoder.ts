// Encodes the rows of a checkpoint in reused memory, so that a small row allocates nothing and a large value is copied once.
import { ROW_CHECKSUM_BYTES, checksumOfJoined } from './checksum.ts'
import type { RowBatch } from './engine.ts'
import { KEY_PREFIX_BYTES, KIND_AT, generationRange, SLOT_AT } from './key.ts'
import type { StateChange } from '../state-store.ts'

/** Views below this length are kept, because making a view takes longer than copying such a row. */
const KEPT_VIEW_BYTES = 512

/** The memory belongs to the encoder, and is overwritten by the next row. `RowBatch` copies what it keeps. */
export class RowEncoder {
  /** Holds `key | value | checksum`, so that one call computes the checksum. It grows to fit the longest row. */
  #bytes: Uint8Array = new Uint8Array(KEPT_VIEW_BYTES)
  #fields: DataView = new DataView(this.#bytes.buffer)
  /** By their length: views of the start of `#bytes`, and the views that were last used for a value. */
  readonly #starts: (Uint8Array | undefined)[] = Array.from({ length: KEPT_VIEW_BYTES })
  readonly #values: (Uint8Array | undefined)[] = Array.from({ length: KEPT_VIEW_BYTES })

  /** Sets the generation of the following rows. Batches that are filled at the same time share the encoder, so call it after each wait. */
  setGeneration(group: number, generation: number): void {
    this.#bytes.set(generationRange(group, generation).from)
  }

  /** Adds a change to the batch, and returns the size of its row. The caller has checked its kind and slot. */
  add(batch: RowBatch, { kind, slot, key, value, tail }: StateChange): number {
    const valueAt = KEY_PREFIX_BYTES + key.length
    const checksumAt = valueAt + (value?.length ?? 0) + (tail?.length ?? 0)
    const end = checksumAt + ROW_CHECKSUM_BYTES
    if (end > this.#bytes.length) this.#grow(end)
    const bytes = this.#bytes
    this.#fields.setUint8(KIND_AT, kind)
    this.#fields.setUint16(SLOT_AT, slot)
    bytes.set(key, KEY_PREFIX_BYTES)
    if (value === null) {
      batch.del(this.#view(this.#starts, 0, valueAt))
      return valueAt
    }
    bytes.set(value, valueAt)
    if (tail !== undefined) bytes.set(tail, valueAt + value.length)
    this.#fields.setUint32(checksumAt, checksumOfJoined(this.#view(this.#starts, 0, checksumAt)))
    batch.put(this.#view(this.#starts, 0, valueAt), this.#view(this.#values, valueAt, end - valueAt))
    return end
  }

  #view(kept: (Uint8Array | undefined)[], at: number, length: number): Uint8Array {
    if (length >= KEPT_VIEW_BYTES) return this.#bytes.subarray(at, at + length)
    const view = kept[length]
    return view?.byteOffset === at ? view : (kept[length] = this.#bytes.subarray(at, at + length))
  }

  #grow(length: number): void {
    const prefix = this.#bytes.subarray(0, KEY_PREFIX_BYTES)
    this.#bytes = new Uint8Array(Math.max(length, 2 * this.#bytes.length))
    this.#bytes.set(prefix)
    this.#fields = new DataView(this.#bytes.buffer)
    this.#starts.fill(undefined)
    this.#values.fill(undefined)
  }
}
