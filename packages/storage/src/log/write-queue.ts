// A FIFO queue of the records waiting to be written to disk.
import { BATCH_BYTES_MAX } from './limits.ts'
import { recordBytes, type StoredRecord } from './record-codec.ts'
import type { EntryRun } from './entry-run.ts'

export interface QueuedRecord {
  readonly ticket: number
  readonly record: StoredRecord
  /** The entry run whose `location` is set when the record is written. */
  readonly run: EntryRun | null
  readonly bytes: number
}

export class WriteQueue {
  #records: QueuedRecord[] = []
  #oldest = 0
  #lastTicket = 0

  get isEmpty(): boolean {
    return this.#oldest === this.#records.length
  }

  push(record: StoredRecord, run: EntryRun | null): number {
    this.#lastTicket += 1
    this.#records.push({ ticket: this.#lastTicket, record, run, bytes: recordBytes(record) })
    return this.#lastTicket
  }

  /** Returns the records of the next batch: as many as the limit allows, at least one. They stay queued until `remove`. */
  peekBatch(): readonly QueuedRecord[] {
    let end = this.#oldest
    let bytes = 0
    for (; end < this.#records.length; end += 1) {
      bytes += this.#records[end]?.bytes ?? 0
      if (bytes > BATCH_BYTES_MAX && end > this.#oldest) break
    }
    return this.#records.slice(this.#oldest, end)
  }

  remove(count: number): void {
    this.#oldest += count
    if (this.#oldest < this.#records.length) return
    this.#records = []
    this.#oldest = 0
  }
}
