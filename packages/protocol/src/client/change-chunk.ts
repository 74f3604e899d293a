// A buffer that stores the watch records of changed entries back to back. Every replica of a watched shard keeps a record of each write for
// minutes, so records are encoded in place instead of each having its own buffer or view.
import assert from 'node:assert/strict'
import { ByteWriter } from '../bytes/byte-writer.ts'
import type { RemovalReason, WatchPosition } from './watch.ts'
import { RECORD_HEAD_BYTES, writeKey, writeRecordHead } from './watch-codec.ts'

/** A `WatchedChange` whose value is still in its tagged form, as the state machine holds it. */
export type TaggedChange = WatchPosition & { readonly key: Uint8Array } & (
    | { readonly type: 'set'; readonly value: Uint8Array; readonly expiresAt: number }
    | { readonly type: 'gone'; readonly why: RemovalReason }
  )

const KEY_LENGTH_BYTES = 2
/** `expiresAt f64 | value length u32`. */
const SET_FIELDS_BYTES = 12

/** Returns the length of the change's record. */
export const changeBytes = (change: TaggedChange): number =>
  RECORD_HEAD_BYTES +
  KEY_LENGTH_BYTES +
  change.key.length +
  (change.type === 'set' ? SET_FIELDS_BYTES + change.value.length : 0)

export class ChangeChunk {
  /** Invariant: the writer never reallocates, so `#bytes` always refers to the writer's buffer. */
  readonly #writer: ByteWriter
  readonly #bytes: Buffer

  constructor(capacityBytes: number) {
    this.#writer = new ByteWriter(capacityBytes, 'own')
    this.#bytes = Buffer.from(this.#writer.written(0, 0).buffer)
  }

  get freeBytes(): number {
    return this.#bytes.length - this.#writer.length
  }

  /** Appends the same bytes that `encodeWatchRecord` would produce, and returns their offset. The record must fit in the chunk. */
  add(change: TaggedChange): number {
    if (changeBytes(change) > this.freeBytes)
      assert.fail(`a record of ${changeBytes(change)} bytes does not fit in the chunk`)
    const writer = this.#writer
    const start = writer.length
    writeRecordHead(writer, change)
    writeKey(writer, change.key)
    if (change.type === 'set') {
      writer.natural(change.expiresAt, 'expiresAt')
      writer.u32(change.value.length, 'value length')
      writer.raw(change.value)
    }
    return start
  }

  /** Returns a view of a record. */
  record(start: number, length: number): Uint8Array {
    return this.#writer.written(start, start + length)
  }

  /** Returns the record's key as a string with one character per byte. */
  keyName(start: number): string {
    const keyAt = start + RECORD_HEAD_BYTES + KEY_LENGTH_BYTES
    return this.#bytes.toString('latin1', keyAt, keyAt + this.#bytes.readUInt16LE(keyAt - KEY_LENGTH_BYTES))
  }
}
