// A point-in-time view of one generation's rows, read page by page. Every row is verified.
import assert from 'node:assert/strict'
import { type RawRow, type RowView, UnreadableRowError } from '../rows/engine.ts'
import { rowKey, parseKeyPrefix, userKey } from '../rows/key.ts'
import { verifyChecksum } from '../rows/checksum.ts'
import { DamagedRowError, type StateRow, type StateSnapshot } from '../state-store.ts'
import type { FilePin, ValueFiles } from '../value-files/value-files.ts'
import { decodePointer, isPointer, type ValuePointer } from '../value-files/pointer.ts'
import { offHeap } from '../../off-heap.ts'

/** A row as LevelDB holds it. Only the rows that a caller gets are worth reading from value files. */
export interface StoredRow extends Omit<StateRow, 'value'> {
  readonly value: Uint8Array | ValuePointer
}

/** The number of rows requested per read. The engine may return fewer because of its own byte limit. */
const READ_ROWS = 256
/** The first read after a seek requests as few as this many rows, because another seek may follow soon. */
const FIRST_ROWS = 16
/**
 * Each seek since the last read adds this many rows to the next read. Reads therefore grow while the sought rows are closer together than
 * this, which is when reading the rows between them costs less than seeking in LevelDB.
 */
const ROWS_PER_SEEK = 8

export class RowSnapshot implements StateSnapshot {
  readonly #view: RowView
  readonly #files: ValueFiles
  readonly #pin: FilePin
  readonly #group: number
  readonly #generation: number
  readonly #failed: (error: unknown) => Error
  /** Rows that were read from the view and not yet returned. */
  #buffered: StoredRow[] = []
  #rowsToRead = READ_ROWS
  #seeksSinceRead = 0
  #previous: Uint8Array | null = null
  #ended = false
  #closed = false
  /** Invariant: the files stay pinned while this is above 0. */
  #valueReads = 0

  constructor(
    view: RowView,
    files: ValueFiles,
    group: number,
    generation: number,
    failed: (error: unknown) => Error,
  ) {
    this.#view = view
    this.#files = files
    this.#pin = files.pinForView()
    this.#group = group
    this.#generation = generation
    this.#failed = failed
  }

  async next(maxBytes: number): Promise<readonly StateRow[]> {
    const page: StoredRow[] = []
    let bytes = 0
    for (;;) {
      if (this.#buffered.length === 0) await this.#read()
      const row = this.#buffered[0]
      if (row === undefined) return this.withValues(page)
      bytes += row.key.length + row.value.length
      if (page.length > 0 && bytes > maxBytes) return this.withValues(page)
      page.push(row)
      this.#buffered.shift()
    }
  }

  /**
   * Returns the next `count` rows, or fewer at the end. It asks the engine for all of them at once. Rows that wait for further reads would
   * outlive the young generation, and keep their buffers until the next full garbage collection.
   */
  async take(count: number): Promise<readonly StateRow[]> {
    const rows: StoredRow[] = []
    while (rows.length < count) {
      this.#rowsToRead = count - rows.length
      const ready = await this.peek()
      if (ready.length === 0) break
      const taken = ready.slice(0, count - rows.length)
      rows.push(...taken)
      this.drop(taken.length)
    }
    return this.withValues(rows)
  }

  /** Replaces the pointers of this view's rows with their values. A closed view has ended, so it returns no rows that need a read. */
  withValues(rows: readonly StoredRow[]): readonly StateRow[] | Promise<readonly StateRow[]> {
    if (rows.every((row): row is StateRow => !isPointer(row.value))) return rows
    return this.#closed ? [] : this.#readValues(rows)
  }

  async #readValues(rows: readonly StoredRow[]): Promise<readonly StateRow[]> {
    this.#valueReads += 1
    try {
      const values = await this.#files.reader.resolve(rows.map(({ value }) => value))
      return rows.map(({ kind, slot, key }, at) => ({
        kind,
        slot,
        key,
        value: values[at] ?? assert.fail('a value was not read'),
      }))
    } catch (error) {
      if (this.#closed) return []
      throw this.#errorOf(error)
    } finally {
      this.#valueReads -= 1
      this.#unpinIfDone()
    }
  }

  #unpinIfDone(): void {
    if (this.#closed && this.#valueReads === 0) this.#files.unpin(this.#pin)
  }

  #errorOf(error: unknown): Error {
    return error instanceof UnreadableRowError
      ? new DamagedRowError(this.#group, error.message)
      : this.#failed(error)
  }

  /** Returns the next rows without consuming them, or an empty array at the end. Call `drop` to consume them. */
  async peek(): Promise<readonly StoredRow[]> {
    if (this.#buffered.length === 0) await this.#read()
    return this.#buffered
  }

  drop(count: number): void {
    this.#buffered = this.#buffered.slice(count)
  }

  /** Moves forward to the first row at or after the given key. Seeking backwards is not supported. */
  seek(place: Pick<StateRow, 'kind' | 'slot' | 'key'>): void {
    this.#seeksSinceRead += 1
    const near = this.#buffered.findIndex((row) => compareRowKeys(row, place) >= 0)
    this.#buffered = near < 0 ? [] : this.#buffered.slice(near)
    if (near >= 0 || this.#ended) return
    this.#view.seek(rowKey(this.#group, this.#generation, place))
    this.#rowsToRead = Math.min(Math.max(FIRST_ROWS, ROWS_PER_SEEK * this.#seeksSinceRead), READ_ROWS)
  }

  close(): Promise<void> {
    this.#ended = true
    this.#closed = true
    this.#unpinIfDone()
    return this.#view.close()
  }

  async #read(): Promise<void> {
    if (this.#ended) return
    let rows: readonly RawRow[]
    try {
      rows = await this.#view.next(this.#rowsToRead)
    } catch (error) {
      // An error caused by closing the view during the read is not a store failure.
      if (this.#closed) return
      throw this.#errorOf(error)
    }
    this.#ended = rows.length === 0
    this.#rowsToRead = READ_ROWS
    this.#seeksSinceRead = 0
    this.#buffered = rows.map((row) => this.#check(row))
  }

  #check([key, sealed]: RawRow): StoredRow {
    const place = parseKeyPrefix(key)
    const value = verifyChecksum(key, sealed) ?? decodePointer(key, sealed)
    const ordered = this.#previous === null || Buffer.compare(offHeap(this.#previous), offHeap(key)) < 0
    this.#previous = key
    if (
      place === null ||
      value === null ||
      place.group !== this.#group ||
      place.generation !== this.#generation ||
      !ordered
    ) {
      throw new DamagedRowError(
        this.#group,
        `a row of group ${this.#group}, generation ${this.#generation} fails its checksum`,
      )
    }
    return { kind: place.kind, slot: place.slot, key: userKey(key), value }
  }
}

function compareRowKeys(
  left: Pick<StateRow, 'kind' | 'slot' | 'key'>,
  right: Pick<StateRow, 'kind' | 'slot' | 'key'>,
): number {
  return (
    left.kind - right.kind || left.slot - right.slot || Buffer.compare(offHeap(left.key), offHeap(right.key))
  )
}
