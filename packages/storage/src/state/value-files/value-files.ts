// Knows which value files the store has, and removes a file once neither a row nor a reader needs it (docs/internals/storage.md, "Value
// files").
import assert from 'node:assert/strict'
import type { Timers } from '@quorate/runtime'
import type { RowBatch } from '../rows/engine.ts'
import { BadSectors } from './bad-sectors.ts'
import { indexKey, putFileCount } from './file-index.ts'
import type { ValueDirectory } from './directory.ts'
import { ValueReader } from './reader.ts'

export interface ValueFileSizes {
  /** Shorter values stay in LevelDB. At least 1. */
  readonly valueBytesMin: number
  /** The largest file, unless a single value is larger. */
  readonly fileBytes: number
}

export interface ValueFile {
  readonly number: number
  readonly bytes: number
}

/** The files that one batch adds, and those whose last use it ends. */
export interface FileChanges {
  readonly added: readonly ValueFile[]
  readonly obsolete: readonly number[]
}

/** Keeps files on disk for a reader that may have seen pointers into them. */
export interface FilePin {
  /** The reader sees no file with this number or a higher one. */
  readonly numberLimit: number
  readonly obsolete: ObsoleteFile[]
}

interface ObsoleteFile extends ValueFile {
  pins: number
}

/** One buffer is filled while another one is written. */
const SPARE_BUFFERS = 2
const PINNED_FILES_MAX = 2

export class ValueFiles {
  readonly directory: ValueDirectory
  readonly reader: ValueReader
  readonly sizes: ValueFileSizes
  /** The size of each file, by number. Invariant: exactly these files have an index in LevelDB. */
  readonly current: Map<number, number>
  /** The size of the obsolete files that readers keep on disk. */
  #pinnedBytes = 0
  /** Files are removed one at a time, because the log's syncs share the thread pool. */
  #removals: Promise<void> = Promise.resolve()
  #nextNumber: number
  readonly #pins = new Set<FilePin>()
  readonly #spare: Uint8Array[] = []

  constructor(
    directory: ValueDirectory,
    sizes: ValueFileSizes,
    current: Map<number, number>,
    nextNumber: number,
    timers: Timers,
  ) {
    assert(sizes.valueBytesMin >= 1, 'an empty value has no place in a file')
    this.directory = directory
    this.reader = new ValueReader(directory, new BadSectors(this, timers))
    this.sizes = sizes
    this.current = current
    this.#nextNumber = nextNumber
  }

  nextNumber(): number {
    return this.#nextNumber++
  }

  /** Returns memory for a file whose first value has `valueBytes`. */
  takeMemory(valueBytes: number): Uint8Array {
    const { fileBytes } = this.sizes
    return (
      (valueBytes <= fileBytes ? this.#spare.pop() : undefined) ??
      Buffer.allocUnsafeSlow(Math.max(fileBytes, valueBytes))
    )
  }

  returnMemory(memory: Uint8Array): void {
    if (memory.length === this.sizes.fileBytes && this.#spare.length < SPARE_BUFFERS) this.#spare.push(memory)
  }

  /** Pins the files for a view, which shows the rows of this moment. */
  pinForView(): FilePin {
    return this.#pin(this.#nextNumber)
  }

  /** Pins the files for a look-up, which may also see later batches. */
  pinForLookup(): FilePin {
    return this.#pin(Infinity)
  }

  unpin(pin: FilePin): void {
    if (!this.#pins.delete(pin)) return
    for (const file of pin.obsolete) {
      file.pins -= 1
      if (file.pins > 0) continue
      this.#pinnedBytes -= file.bytes
      this.#remove(file.number)
    }
  }

  /** Adds the store's own rows to a batch. All earlier batches must have been applied. */
  record(batch: RowBatch, { added, obsolete }: FileChanges): void {
    for (const number of obsolete) batch.del(indexKey(number))
    if (added.length + obsolete.length > 0)
      putFileCount(batch, this.current.size + added.length - obsolete.length)
  }

  get pinnedBytes(): number {
    return this.#pinnedBytes
  }

  /** True if readers keep more than a few obsolete files, which only a long view does. */
  get hasManyPinned(): boolean {
    return this.#pinnedBytes > PINNED_FILES_MAX * this.sizes.fileBytes
  }

  /** Returns true if a copy of this file's values would only take more space, because a long view would keep the file. */
  wouldStayPinned(number: number): boolean {
    return (
      this.hasManyPinned && [...this.#pins].some((pin) => pin.obsolete.length > 0 && number < pin.numberLimit)
    )
  }

  /** Called when the batch is durable. */
  apply({ added, obsolete }: FileChanges): void {
    for (const { number, bytes } of added) this.current.set(number, bytes)
    for (const number of obsolete) {
      const bytes = this.current.get(number) ?? assert.fail(`value file ${number} is obsolete already`)
      this.current.delete(number)
      const pins = [...this.#pins].filter(({ numberLimit }) => number < numberLimit)
      const file = { number, bytes, pins: pins.length }
      for (const pin of pins) pin.obsolete.push(file)
      if (pins.length === 0) this.#remove(number)
      else this.#pinnedBytes += bytes
    }
  }

  /** Resolves when the obsolete files that are not pinned now are gone. Once a removal has failed, it always rejects. */
  removed(): Promise<void> {
    return this.#removals
  }

  #pin(numberLimit: number): FilePin {
    const pin = { numberLimit, obsolete: [] }
    this.#pins.add(pin)
    return pin
  }

  #remove(number: number): void {
    this.#removals = this.#removals.then(() => this.directory.remove(number))
    // `removed` reports a failure.
    this.#removals.catch(() => {})
  }
}
