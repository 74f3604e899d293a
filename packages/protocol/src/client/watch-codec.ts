// Encodes and decodes watch frames. Each record is encoded once, and each batch of records is encoded once for all streams that receive it.
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { allocTransient } from '../bytes/allocate.ts'
import { errorCodes } from '../errors/errors.ts'
import { checkedFrame } from '../frame/length.ts'
import { clientFrameTypes, serverFrameTypes } from '../frame/types.ts'
import { limits } from '../limits.ts'
import { SLOT_BITS_BYTES } from '../section/section-kind.ts'
import { readValue, valueLength, writeValue } from '../values/value.ts'
import type {
  RemovalReason,
  StreamEnd,
  WatchNotice,
  WatchOrigin,
  WatchPosition,
  WatchProgress,
  WatchRecord,
  WatchRequest,
} from './watch.ts'

/** A value is encoded on the wire as its index in the list. */
const origins = ['now', 'after', 'birth', 'arrival'] as const
const recordKinds = ['set', 'deleted', 'expired', 'evicted', 'arrived', 'left'] as const
const streamEnds: readonly StreamEnd[] = ['more', 'gap', 'full', ...errorCodes]
const IS_PREFIX = 1
const RENEWALS = 2
const KEYS_ONLY = 4
/** An upper bound on the size of the fixed fields of any frame or record in this file. */
const FIELDS_BYTES = 64
/** `type u8 | stream f64`. */
const STREAM_HEAD_BYTES = 9
/** `kind u8 | version f64 | index f64`. */
export const RECORD_HEAD_BYTES = 17

/** The maximum total size of the records in one `changes` frame. */
export const WATCH_RECORDS_BYTES_MAX: number = limits.frameBytes - FIELDS_BYTES

export function encodeWatchRequest(request: WatchRequest): Uint8Array {
  const writer = new ByteWriter(FIELDS_BYTES + (request.type === 'watch' ? request.filter.key.length : 0))
  writer.u8(clientFrameTypes[request.type], 'frame type')
  writer.natural(request.stream, 'stream')
  if (request.type === 'unwatch') return writer.finish()
  const { group, filter, origin, credit } = request
  writer.u32(group, 'group')
  writer.positive(credit, 'credit')
  writer.u8(
    (filter.isPrefix ? IS_PREFIX : 0) |
      (filter.renewals ? RENEWALS : 0) |
      (filter.keysOnly === true ? KEYS_ONLY : 0),
    'flags',
  )
  writeKey(writer, filter.key)
  writer.u8(origins.indexOf(origin.type), 'origin')
  if (origin.type === 'arrival') writer.positive(origin.move, 'move')
  if (origin.type === 'after') {
    writer.natural(origin.version, 'version')
    writer.natural(origin.index, 'index')
  }
  return writer.finish()
}

export function decodeWatchRequest(bytes: Uint8Array): WatchRequest {
  const reader = new ByteReader(bytes, 1)
  const stream = reader.natural()
  const request: WatchRequest =
    bytes[0] === clientFrameTypes.unwatch ? { type: 'unwatch', stream } : readWatch(reader, stream)
  reader.end()
  return request
}

function readWatch(reader: ByteReader, stream: number): WatchRequest {
  const group = reader.u32()
  const credit = reader.positive()
  const flags = reader.flags(IS_PREFIX | RENEWALS | KEYS_ONLY)
  const isPrefix = (flags & IS_PREFIX) !== 0
  const filter = {
    key: readKey(reader, isPrefix ? 0 : 1),
    isPrefix,
    renewals: (flags & RENEWALS) !== 0,
    ...((flags & KEYS_ONLY) !== 0 && { keysOnly: true }),
  }
  return { type: 'watch', stream, group, filter, origin: readOrigin(reader), credit }
}

function readOrigin(reader: ByteReader): WatchOrigin {
  const type = origins[reader.u8()] ?? reader.fail('unknown watch origin')
  if (type === 'after') return { type, version: reader.natural(), index: reader.natural() }
  return type === 'arrival' ? { type, move: reader.positive() } : { type }
}

export function encodeWatchRecord(record: WatchRecord): Uint8Array {
  const writer = new ByteWriter(FIELDS_BYTES)
  writeRecordHead(writer, record)
  if ('slots' in record) {
    writer.positive(record.move, 'move')
    writer.u32(record.other, 'other shard')
    writer.natural(record.sourceVersion, 'sourceVersion')
    writer.u16(record.slots.length, 'slots')
    for (const slot of record.slots) writer.u16(slot, 'slot')
    return writer.finish()
  }
  writeKey(writer, record.key)
  if (record.type === 'set') {
    writer.natural(record.expiresAt, 'expiresAt')
    writer.u32(valueLength(record.value), 'value length')
    writeValue(writer, record.value)
  }
  return writer.finish()
}

type RecordHead = WatchPosition &
  ({ readonly type: 'set' | 'arrived' | 'left' } | { readonly type: 'gone'; readonly why: RemovalReason })

export function writeRecordHead(writer: ByteWriter, record: RecordHead): void {
  writer.u8(recordKinds.indexOf(record.type === 'gone' ? record.why : record.type), 'kind of record')
  writer.natural(record.version, 'version')
  writer.natural(record.index, 'index')
}

function readRecord(reader: ByteReader): WatchRecord {
  const kind = recordKinds[reader.u8()] ?? reader.fail('unknown watch record kind')
  const version = reader.natural()
  const index = reader.natural()
  if (kind === 'arrived' || kind === 'left') {
    const [move, other, sourceVersion] = [reader.positive(), reader.u32(), reader.natural()]
    const slots = Array.from({ length: reader.u16() }, () => reader.u16())
    if (slots.some((slot) => slot >= limits.slots)) reader.fail('slot out of range')
    return { type: kind, version, index, move, other, sourceVersion, slots }
  }
  const key = readKey(reader, 1)
  if (kind !== 'set') return { type: 'gone', version, index, key, why: kind }
  const expiresAt = reader.natural()
  return { type: kind, version, index, key, expiresAt, value: readValue(reader, reader.u32(), 'copy') }
}

/** Encodes the fields of a `changes` frame that follow the stream id. `records` come from `encodeWatchRecord`. */
export function encodeWatchBatch(upTo: WatchProgress, t: number, records: readonly Uint8Array[]): Uint8Array {
  const writer = new ByteWriter(records.reduce((sum, { length }) => sum + length, FIELDS_BYTES))
  writeProgress(writer, upTo)
  writer.natural(t, 't')
  writer.u32(records.length, 'records')
  for (const record of records) writer.raw(record)
  return writer.finish()
}

/** Returns the `changes` frame that delivers an encoded batch to one stream. */
export function watchBatchFrame(stream: number, batch: Uint8Array): Uint8Array {
  const frame = allocTransient(STREAM_HEAD_BYTES + batch.length)
  frame[0] = serverFrameTypes.changes
  new DataView(frame.buffer, frame.byteOffset).setFloat64(1, stream, true)
  frame.set(batch, STREAM_HEAD_BYTES)
  return checkedFrame(frame)
}

export function encodeWatchNotice(notice: WatchNotice): Uint8Array {
  if (notice.type === 'changes') {
    const records = notice.records.map(encodeWatchRecord)
    return watchBatchFrame(notice.stream, encodeWatchBatch(notice.upTo, notice.t, records))
  }
  const writer = new ByteWriter(FIELDS_BYTES)
  if (notice.type === 'progress') {
    writer.u8(serverFrameTypes.progress, 'frame type')
    writer.u16(notice.shards.length, 'shards')
    for (const shard of notice.shards) {
      writer.u32(shard.group, 'group')
      writeProgress(writer, shard)
    }
    return writer.finish()
  }
  writer.u8(serverFrameTypes.stream, 'frame type')
  writer.natural(notice.stream, 'stream')
  writer.flag(notice.type === 'begun')
  if (notice.type === 'begun') {
    writeProgress(writer, notice.head)
    writer.flag(notice.served !== null)
    if (notice.served !== null) writer.raw(notice.served)
  } else {
    writer.text(notice.why, FIELDS_BYTES, 'why')
    writer.flag(notice.leader !== null)
    if (notice.leader !== null) writer.text(notice.leader, limits.addressBytes, 'leader')
  }
  return writer.finish()
}

export function decodeWatchNotice(bytes: Uint8Array): WatchNotice {
  const reader = new ByteReader(bytes)
  const notice = readNotice(reader)
  reader.end()
  return notice
}

function readNotice(reader: ByteReader): WatchNotice {
  const type = reader.u8()
  if (type === serverFrameTypes.progress) {
    const shard = (): WatchProgress & { group: number } => ({ group: reader.u32(), ...readProgress(reader) })
    return { type: 'progress', shards: Array.from({ length: reader.u16() }, shard) }
  }
  const stream = reader.natural()
  if (type === serverFrameTypes.changes) {
    const [upTo, t] = [readProgress(reader), reader.natural()]
    const records: WatchRecord[] = []
    for (let left = reader.u32(); left > 0; left -= 1) records.push(readRecord(reader))
    return { type: 'changes', stream, upTo, t, records }
  }
  if (reader.flag()) {
    const head = readProgress(reader)
    return { type: 'begun', stream, head, served: reader.flag() ? reader.copy(SLOT_BITS_BYTES) : null }
  }
  const word = reader.text(FIELDS_BYTES)
  const why =
    streamEnds.find((end) => end === word) ?? reader.fail('unknown reason for ending a watch stream')
  return { type: 'ended', stream, why, leader: reader.flag() ? reader.text(limits.addressBytes) : null }
}

function writeProgress(writer: ByteWriter, { version, index, move }: WatchProgress): void {
  writer.natural(version, 'version')
  writer.natural(index, 'index')
  writer.natural(move, 'move')
}

const readProgress = (reader: ByteReader): WatchProgress => ({
  version: reader.natural(),
  index: reader.natural(),
  move: reader.natural(),
})

export function writeKey(writer: ByteWriter, key: Uint8Array): void {
  writer.u16(key.length, 'key length')
  writer.raw(key)
}

function readKey(reader: ByteReader, lengthMin: number): Uint8Array {
  const length = reader.u16()
  if (length < lengthMin || length > limits.storedKeyBytes) reader.fail('key length out of range')
  // A change waits in the client until the program reads it, so its key must not keep a slab of Node's pool alive.
  return new Uint8Array(reader.view(length))
}
