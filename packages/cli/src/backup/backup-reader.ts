// A streaming parser for backups, which validates each record against the preceding data.
import { crc32 } from 'node:zlib'
import { type CopiedEntry, limits, slotOf } from '@quorate/protocol'
import { decodeEntries } from './entry-codec.ts'
import {
  BackupFileError,
  type BackupHeader,
  type BackupItem,
  type BackupPart,
  type BackupTotals,
  CHECKSUM_BYTES,
  FIELD_EXPIRY_FORMAT_VERSION,
  MAGIC_LINE,
  FORMAT_VERSION,
  EMPTY_TOTALS,
  PAYLOAD_BYTES_MAX,
  RECORD_HEAD_BYTES,
  recordTypes,
  OPTIONAL_RECORD_TYPE_MIN,
  addToTotals,
} from './format.ts'
import { fromIntervals, countSlots, hasSlot, intersects, emptySlotBitmap, union } from './slot-bitmap.ts'

export class BackupReader {
  #buffered: Buffer[] = []
  #bufferedBytes = 0
  /** The minimum number of buffered bytes needed for the next parsing step. */
  #neededBytes = MAGIC_LINE.length
  #checksum: number | null = null
  readonly #content = new BackupValidator()

  /**
   * Consumes the next chunk and returns the records that it completes. The caller must not modify the chunk afterwards.
   * @throws BackupFileError
   */
  push(bytes: Buffer): BackupItem[] {
    this.#buffered.push(bytes)
    this.#bufferedBytes += bytes.length
    const items: BackupItem[] = []
    while (this.#bufferedBytes >= this.#neededBytes) {
      const item = this.#next(this.#joined())
      if (item !== null) items.push(item)
    }
    return items
  }

  /**
   * Must be called after the last chunk.
   * @throws BackupFileError if the file is incomplete.
   */
  end(): void {
    if (this.#checksum === null && this.#bufferedBytes === 0) throw new BackupFileError('the backup is empty')
    if (!this.#content.isComplete || this.#bufferedBytes > 0)
      throw new BackupFileError('the backup is truncated', DAMAGED_HINT)
  }

  #joined(): Buffer {
    if (this.#buffered.length > 1) this.#buffered = [Buffer.concat(this.#buffered)]
    return this.#buffered[0] ?? Buffer.alloc(0)
  }

  #drop(bytes: Buffer, length: number): void {
    this.#buffered = [bytes.subarray(length)]
    this.#bufferedBytes = bytes.length - length
    this.#neededBytes = RECORD_HEAD_BYTES
  }

  /** Consumes the magic line or one record from the buffer. Returns null if there is no item to emit or the record is incomplete. */
  #next(bytes: Buffer): BackupItem | null {
    if (this.#content.isComplete) throw damaged('unexpected data after the end record')
    if (this.#checksum === null) {
      if (!bytes.subarray(0, MAGIC_LINE.length).equals(MAGIC_LINE))
        throw new BackupFileError('not a Quorate backup file')
      this.#checksum = crc32(MAGIC_LINE)
      this.#drop(bytes, MAGIC_LINE.length)
      return null
    }
    const type = bytes[0] ?? 0
    const length = bytes.readUInt32LE(1)
    if (length > PAYLOAD_BYTES_MAX) throw damaged('a record is too long')
    const payloadEnd = RECORD_HEAD_BYTES + length
    this.#neededBytes = payloadEnd + CHECKSUM_BYTES
    if (bytes.length < this.#neededBytes) return null
    const checksum = crc32(bytes.subarray(0, payloadEnd), this.#checksum)
    if (checksum !== bytes.readUInt32LE(payloadEnd)) throw damaged('checksum mismatch')
    this.#checksum = checksum
    const payload = bytes.subarray(RECORD_HEAD_BYTES, payloadEnd)
    this.#drop(bytes, this.#neededBytes)
    return this.#content.accept(type, payload)
  }
}

const DAMAGED_HINT = 'use another backup, or copy the file again'

/**
 * Validates the order and content of records. Their checksums have already matched, so an error points to a bug in the program that wrote
 * the file.
 */
class BackupValidator {
  isComplete = false
  #hasHeader = false
  #part: BackupPart | null = null
  /** The slots covered by the completed shard copies. */
  #slots = emptySlotBitmap()
  #partTotals: BackupTotals = EMPTY_TOTALS
  #fileTotals: BackupTotals = EMPTY_TOTALS
  #last: { readonly slot: number; readonly key: Uint8Array } | null = null

  accept(type: number, payload: Buffer): BackupItem | null {
    if (type === recordTypes.header && !this.#hasHeader) return this.#header(parseJsonRecord(payload))
    if (!this.#hasHeader) throw damaged('it does not begin with a header')
    if (type >= OPTIONAL_RECORD_TYPE_MIN) return null
    if (type === recordTypes.part && this.#part === null) return this.#begin(parseJsonRecord(payload))
    if (type === recordTypes.end && this.#part === null) return this.#end(parseJsonRecord(payload))
    if (type === recordTypes.format) return checkFormat(parseJsonRecord(payload))
    if (type > recordTypes.format) throw tooNew()
    return this.#acceptInPart(type, payload)
  }

  #acceptInPart(type: number, payload: Buffer): BackupItem {
    if (this.#part === null) throw damaged('a record is out of order')
    if (type === recordTypes.entries) return this.#entries(decodeEntries(payload), this.#part)
    if (type === recordTypes.partEnd) return this.#endPart(parseJsonRecord(payload), this.#part)
    if (type !== recordTypes.abandoned) throw damaged('a record is out of order')
    this.#part = null
    return { type: 'abandoned' }
  }

  #header(header: Record<string, unknown>): BackupItem {
    const { format, cluster, createdAt, quorate } = header
    if (typeof format === 'number' && format > FORMAT_VERSION) throw tooNew()
    if (format !== FORMAT_VERSION || [cluster, createdAt, quorate].some((text) => typeof text !== 'string'))
      throw damaged('its header is incomplete')
    this.#hasHeader = true
    return { type: 'header', header: header as unknown as BackupHeader }
  }

  #begin({ shard, index, clock, lastVersion, slots: runs }: Record<string, unknown>): BackupItem {
    const slots = fromIntervals(runs)
    if (slots === null || ![shard, index, clock, lastVersion].every(isNatural))
      throw damaged('a shard header is invalid')
    if (intersects(slots, this.#slots)) throw damaged('a slot appears twice')
    this.#part = { shard, index, clock, lastVersion, slots } as BackupPart
    this.#partTotals = EMPTY_TOTALS
    this.#last = null
    return { type: 'part', part: this.#part }
  }

  #entries(entries: readonly CopiedEntry[], { slots }: BackupPart): BackupItem {
    for (const { key } of entries) {
      const slot = slotOf(key)
      const last = this.#last
      const follows =
        last === null || slot > last.slot || (slot === last.slot && Buffer.compare(key, last.key) > 0)
      if (!hasSlot(slots, slot) || !follows) throw damaged('an entry is out of order or in the wrong shard')
      this.#last = { slot, key }
    }
    this.#partTotals = addToTotals(this.#partTotals, entries)
    return { type: 'entries', entries }
  }

  #endPart(recorded: Record<string, unknown>, { slots }: BackupPart): BackupItem {
    const totals = this.#partTotals
    checkTotals(recorded, totals)
    this.#slots = union(this.#slots, slots)
    this.#fileTotals = {
      entries: this.#fileTotals.entries + totals.entries,
      bytes: this.#fileTotals.bytes + totals.bytes,
    }
    this.#part = null
    return { type: 'partEnd', totals }
  }

  #end(recorded: Record<string, unknown>): BackupItem {
    checkTotals(recorded, this.#fileTotals)
    if (countSlots(this.#slots) !== limits.slots) throw damaged('some slots are missing')
    this.isComplete = true
    return { type: 'end', totals: this.#fileTotals }
  }
}

function checkFormat({ format }: Record<string, unknown>): null {
  if (!isNatural(format) || Number(format) <= FORMAT_VERSION || Number(format) > FIELD_EXPIRY_FORMAT_VERSION)
    throw tooNew()
  return null
}

function checkTotals(recorded: Record<string, unknown>, { entries, bytes }: BackupTotals): void {
  if (recorded['entries'] !== entries || recorded['bytes'] !== bytes) throw damaged('entries are missing')
}

const isNatural = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0

/**
 * Bounds the memory that `JSON.parse` uses, which per element is far more than the element's text. A length limit would not work, because a
 * valid header lists the user's prefixes and can be long.
 */
const JSON_ELEMENTS_MAX = 1_000_000
const [COMMA, OPEN_ARRAY, OPEN_OBJECT] = [0x2c, 0x5b, 0x7b]

function parseJsonRecord(payload: Buffer): Record<string, unknown> {
  let elements = 0
  for (const byte of payload) {
    if (byte === COMMA || byte === OPEN_ARRAY || byte === OPEN_OBJECT) elements += 1
    if (elements > JSON_ELEMENTS_MAX) throw damaged('a JSON record has more than a million elements')
  }
  try {
    const value: unknown = JSON.parse(payload.toString())
    if (typeof value === 'object' && value !== null) return value as Record<string, unknown>
  } catch {
    // Invalid JSON gets the same error below as JSON that is not an object.
  }
  throw damaged('a record is not a JSON object')
}

const damaged = (what: string): BackupFileError =>
  new BackupFileError(`the backup is damaged: ${what}`, DAMAGED_HINT)

const tooNew = (): BackupFileError =>
  new BackupFileError(
    'the backup was created by a newer version',
    'restore it with the version of quorate that made it, or a later one',
  )
