// The rows that describe value files: one index for each file, and the number of files (docs/internals/storage-formats.md, "Value files").
//
// An index is in LevelDB and not in its file, so that it is written atomically with the pointers, and damage to a file cannot hide a live
// value from the garbage collector. The collector also finds the live values without reading the dead ones.
import { appendChecksum, verifyChecksum } from '../rows/checksum.ts'
import type { RowBatch } from '../rows/engine.ts'
import {
  asBuffer,
  KEY_PREFIX_BYTES,
  readUint32,
  readUint64,
  SYSTEM_KIND,
  systemKey,
  writeUint53,
} from '../rows/key.ts'
import type { ValueLocation } from './pointer.ts'

const NUMBER_BYTES = 8
const COUNT_BYTES = 4
/** For each value, the index has the end of the value in the file, and the end of its key among the keys. */
const ENDS_BYTES = 8

export const FILE_COUNT_KEY: Buffer = systemKey(SYSTEM_KIND.valueFile, 0)
export const INDEX_RANGE: { readonly from: Buffer; readonly to: Buffer } = {
  from: systemKey(SYSTEM_KIND.valueFile, 1),
  to: systemKey(SYSTEM_KIND.valueFile, 2),
}

export function indexKey(file: number): Buffer {
  return systemKey(SYSTEM_KIND.valueFile, 1, encodeNumber(file))
}

/** `values` must fill the file in this order, without gaps. */
export function putIndex(batch: RowBatch, file: number, values: readonly ValueLocation[]): void {
  const table = Buffer.allocUnsafe(COUNT_BYTES + values.length * ENDS_BYTES)
  let at = table.writeUInt32BE(values.length)
  let keyEnd = 0
  for (const { key, offset, length } of values) {
    keyEnd += key.length
    at = table.writeUInt32BE(offset + length, at)
    at = table.writeUInt32BE(keyEnd, at)
  }
  const key = indexKey(file)
  batch.put(key, appendChecksum(key, Buffer.concat([table, ...values.map((value) => value.key)])))
}

export function putFileCount(batch: RowBatch, count: number): void {
  batch.put(FILE_COUNT_KEY, appendChecksum(FILE_COUNT_KEY, encodeNumber(count)))
}

/** Returns null if the row is damaged. A store that never had a value file has no such row. */
export function decodeFileCount(sealed: Uint8Array | undefined): number | null {
  if (sealed === undefined) return 0
  const value = verifyChecksum(FILE_COUNT_KEY, sealed)
  return value?.length === NUMBER_BYTES ? readUint64(asBuffer(value), 0) : null
}

/** Returns null if the row is missing or damaged. */
export function decodeIndex(key: Uint8Array, sealed: Uint8Array | undefined): FileIndex | null {
  const value = sealed === undefined ? null : verifyChecksum(key, sealed)
  if (value === null || key.length !== KEY_PREFIX_BYTES + NUMBER_BYTES) return null
  return new FileIndex(readUint64(asBuffer(key), KEY_PREFIX_BYTES), value)
}

/** The keys and places of all values in one file, live or dead. It decodes only the entries that are asked for. */
export class FileIndex {
  readonly file: number
  readonly #bytes: Uint8Array
  readonly #count: number

  constructor(file: number, bytes: Uint8Array) {
    this.file = file
    this.#bytes = bytes
    this.#count = readUint32(bytes, 0)
  }

  get fileBytes(): number {
    return this.#valueStart(this.#count)
  }

  all(): ValueLocation[] {
    return Array.from({ length: this.#count }, (_, at) => this.#location(at))
  }

  /** Returns the value that contains the byte at `offset`, which must be in the file. */
  valueAt(offset: number): ValueLocation {
    let [low, high] = [0, this.#count - 1]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#valueStart(middle + 1) <= offset) low = middle + 1
      else high = middle
    }
    return this.#location(low)
  }

  #location(at: number): ValueLocation {
    const offset = this.#valueStart(at)
    const key = this.#bytes.subarray(this.#keyStart(at), this.#keyStart(at + 1))
    return { key, file: this.file, offset, length: this.#valueStart(at + 1) - offset }
  }

  #valueStart(at: number): number {
    return at === 0 ? 0 : readUint32(this.#bytes, COUNT_BYTES + (at - 1) * ENDS_BYTES)
  }

  #keyStart(at: number): number {
    const keysAt = COUNT_BYTES + this.#count * ENDS_BYTES
    return keysAt + (at === 0 ? 0 : readUint32(this.#bytes, COUNT_BYTES + at * ENDS_BYTES - ENDS_BYTES / 2))
  }
}

function encodeNumber(number: number): Buffer {
  const bytes = Buffer.allocUnsafe(NUMBER_BYTES)
  writeUint53(bytes, number, 0)
  return bytes
}
