// Encodes the records of a backup. The caller is responsible for writing the returned bytes.
import assert from 'node:assert/strict'
import { crc32 } from 'node:zlib'
import type { CopiedEntry } from '@quorate/protocol'
import { encodeEntries } from './entry-codec.ts'
import {
  type BackupHeader,
  type BackupPart,
  type BackupTotals,
  CHECKSUM_BYTES,
  CLASSES_FORMAT_VERSION,
  COLLECTIONS_FORMAT_VERSION,
  FIELD_EXPIRY_FORMAT_VERSION,
  FORMAT_VERSION,
  LONG_KEYS_FORMAT_VERSION,
  MAGIC_LINE,
  EMPTY_TOTALS,
  PAYLOAD_BYTES_MAX,
  RECORD_HEAD_BYTES,
  recordTypes,
  addToTotals,
} from './format.ts'
import { hasFieldDeadlines, hasLongKey, needsPrograms } from './saved-collections.ts'
import { toIntervals } from './slot-bitmap.ts'

/** Returns the lowest format that can hold the entry. */
function formatOf(entry: CopiedEntry): number {
  if (hasFieldDeadlines(entry)) return FIELD_EXPIRY_FORMAT_VERSION
  if (entry.entryClass !== undefined) return CLASSES_FORMAT_VERSION
  if (hasLongKey(entry)) return LONG_KEYS_FORMAT_VERSION
  return needsPrograms(entry) ? COLLECTIONS_FORMAT_VERSION : FORMAT_VERSION
}

export class BackupWriter {
  /** Each record's checksum is chained to the previous one, so that a missing or duplicated record is detected. */
  #checksum = crc32(MAGIC_LINE)
  #partTotals: BackupTotals = EMPTY_TOTALS
  #fileTotals: BackupTotals = EMPTY_TOTALS
  #format: number = FORMAT_VERSION

  get totals(): BackupTotals {
    return this.#fileTotals
  }

  begin(header: BackupHeader): Buffer {
    return Buffer.concat([MAGIC_LINE, this.#json(recordTypes.header, header)])
  }

  part({ slots, ...part }: BackupPart): Buffer {
    this.#partTotals = EMPTY_TOTALS
    return this.#json(recordTypes.part, { ...part, slots: toIntervals(slots) })
  }

  entries(entries: readonly CopiedEntry[]): Buffer {
    this.#partTotals = addToTotals(this.#partTotals, entries)
    const format = entries.reduce((highest, entry) => Math.max(highest, formatOf(entry)), this.#format)
    if (format === this.#format) return this.record(recordTypes.entries, encodeEntries(entries))
    this.#format = format
    const announcement = this.#json(recordTypes.format, { format })
    return Buffer.concat([announcement, this.record(recordTypes.entries, encodeEntries(entries))])
  }

  endPart(): Buffer {
    const { entries, bytes } = this.#fileTotals
    this.#fileTotals = { entries: entries + this.#partTotals.entries, bytes: bytes + this.#partTotals.bytes }
    return this.#json(recordTypes.partEnd, this.#partTotals)
  }

  abandonPart(why: string): Buffer {
    return this.#json(recordTypes.abandoned, { why })
  }

  end(): Buffer {
    return this.#json(recordTypes.end, this.#fileTotals)
  }

  #json(type: number, value: object): Buffer {
    return this.record(type, Buffer.from(JSON.stringify(value)))
  }

  /** Encodes a record of any type, including types that later versions may add. */
  record(type: number, payload: Buffer): Buffer {
    if (payload.length > PAYLOAD_BYTES_MAX)
      assert.fail(`a backup record of ${payload.length} bytes is too large`)
    const head = Buffer.allocUnsafe(RECORD_HEAD_BYTES)
    head[0] = type
    head.writeUInt32LE(payload.length, 1)
    this.#checksum = crc32(payload, crc32(head, this.#checksum))
    const checksum = Buffer.allocUnsafe(CHECKSUM_BYTES)
    checksum.writeUInt32LE(this.#checksum)
    return Buffer.concat([head, payload, checksum])
  }
}
