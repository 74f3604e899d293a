// The table of the frames from client to node, and the codec of `requests`.
import assert from 'node:assert/strict'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { identity, natural, nullable, positive, record, rest, u32 } from '../bytes/msgpack-layout.ts'
import { BadFrameError } from '../bytes/bad-frame-error.ts'
import type { ClientFrame, ClientRequest, RelaxedRead } from './client-frame.ts'
import type { ReadSection } from '../command/command.ts'
import { hello, name, requestJson } from '../frame/fields.ts'
import { checkedFrame, frameTypeOf } from '../frame/length.ts'
import { frameCodecs, type FrameTable } from '../frame/table.ts'
import { clientFrameTypes } from '../frame/types.ts'
import { limits } from '../limits.ts'
import { readScanSection, scanSectionBytes, writeScanSection } from '../scan/scan-codec.ts'
import { adminRequest } from './admin-codec.ts'
import { copyRequest } from './copy-codec.ts'
import { decodeGrants, encodeGrants } from './grants-codec.ts'
import { decodeLockRequests, encodeLockRequests } from './lock-codec.ts'
import { decodeNearFrame, encodeNearFrame } from './near-codec.ts'
import { programSectionBytes, readProgramSection, writeProgramSection } from './program-codec.ts'
import type { ScanSection } from '../scan/scan.ts'
import { decodeWatchRequest, encodeWatchRequest } from './watch-codec.ts'

/** `type u8 | mapEpoch f64 | count u32`. */
export const REQUESTS_HEADER_BYTES = 13

export const WRITE = 1
export const READ = 2
export const RELAXED_READ = 3
const SCAN = 4
export const NEAR_READ = 5
export const PROGRAM = 6
const KEY_SCAN = 7
const KEY_COUNT = 8
export const HEADER_READ = 9
/** Added to the type of a request if `remainingMs u32` follows its id. */
const TIMED = 0x80
export const REMAINING_MS_BYTES = 4
/** The size of one version in a near cache's read request, which ends with the client's cached version of each key. */
export const KNOWN_VERSION_BYTES = 8
/** `type u8 | requestId f64 | group u32`, then `length u32` (write) or `count u16` (read). */
export const WRITE_BYTES = 17
const READ_BYTES = 15
/** `type u8 | requestId f64`. */
export const TYPE_AND_ID_BYTES = 9
const LINEARIZABLE = 0
const LEASE = 1
const STALE = 2

const table: FrameTable<ClientFrame> = {
  requests: { encode: encodeRequests, decode: decodeRequests },
  claims: {
    encode: ({ grants }) => encodeGrants(clientFrameTypes.claims, grants),
    decode: (bytes) => ({ type: 'claims', grants: decodeGrants(bytes) }),
  },
  locks: { encode: encodeLockRequests, decode: decodeLockRequests },
  renew: { encode: encodeNearFrame, decode: decodeNearFrame },
  invalidationAck: { encode: encodeNearFrame, decode: decodeNearFrame },
  release: { encode: encodeNearFrame, decode: decodeNearFrame },
  watch: { encode: encodeWatchRequest, decode: decodeWatchRequest },
  unwatch: { encode: encodeWatchRequest, decode: decodeWatchRequest },

  hello: hello(
    record({ protocolMin: positive, protocolMax: positive, clusterId: nullable(identity), features: u32 }),
  ),
  status: record({ requestId: natural }),
  history: record({ requestId: natural, first: natural }),
  admin: record({ requestId: natural, request: rest(adminRequest) }),
  operate: record({ requestId: natural, json: requestJson }),
  copy: record({ requestId: natural, request: rest(copyRequest) }),
  nodeLink: record({ node: name }),
  readCorrection: record({ falseHits: natural, falseMisses: natural, unseenMisses: natural }),
}

const { encoders, decoders } = frameCodecs<ClientFrame>(table, clientFrameTypes)

/**
 * Encodes a frame into a new buffer. Asserts that the frame fits in `limits.frameBytes`; use `clientRequestBytes` to split requests across
 * frames beforehand.
 */
export function encodeClientFrame(frame: ClientFrame): Uint8Array {
  return encoders[frame.type](frame)
}

/**
 * Decodes a client's frame. The sections of writes and scans are *views* of `bytes`, so copy them if you need to retain them. The section
 * of a write is validated separately, by `validateSection`.
 * @throws BadFrameError unless `bytes` is exactly one well-formed frame
 */
export function decodeClientFrame(bytes: Uint8Array): ClientFrame {
  const decode = decoders.get(frameTypeOf(bytes))
  if (decode === undefined) throw new BadFrameError('unknown client frame type')
  return decode(bytes)
}

/** Returns the number of bytes that a request adds to a `requests` frame. */
export function clientRequestBytes(request: ClientRequest): number {
  if (request.type === 'write') return WRITE_BYTES + request.section.length
  const timeBytes = request.remainingMs === undefined ? 0 : REMAINING_MS_BYTES
  if (request.type === 'scan') return TYPE_AND_ID_BYTES + timeBytes + scanSectionBytes(request.section)
  if (request.type === 'program') return TYPE_AND_ID_BYTES + timeBytes + programSectionBytes(request.section)
  const { how, near } = request
  const nearBytes =
    near === undefined ? 0 : (how === undefined ? 2 : 1) + near.versions.length * KNOWN_VERSION_BYTES
  const headerReadBytes = request.isHeaderRead === true && how === undefined ? 1 : 0
  const fixed = READ_BYTES + timeBytes + consistencyBytes(how) + nearBytes + headerReadBytes
  return request.section.keys.reduce((length, key) => length + 2 + key.length, fixed)
}

function encodeRequests({
  mapEpoch,
  requests,
  nearReads,
}: Extract<ClientFrame, { type: 'requests' }>): Uint8Array {
  const length = requests.reduce((sum, request) => sum + clientRequestBytes(request), REQUESTS_HEADER_BYTES)
  const writer = new ByteWriter(length)
  writer.u8(clientFrameTypes.requests, 'frame type')
  writer.natural(mapEpoch, 'mapEpoch')
  writer.u32(requests.length, 'requests')
  for (const request of requests) writeRequest(writer, request)
  if (nearReads !== undefined) writer.positive(nearReads, 'nearReads')
  return checkedFrame(writer.finish())
}

export function writeRequestHead(
  writer: ByteWriter,
  type: number,
  requestId: number,
  remainingMs: number | undefined,
): void {
  writer.u8(remainingMs === undefined ? type : type | TIMED, 'request type')
  writer.natural(requestId, 'requestId')
  if (remainingMs !== undefined) writer.u32(remainingMs, 'remainingMs')
}

function writeRequest(writer: ByteWriter, request: ClientRequest): void {
  const remainingMs = request.type === 'write' ? undefined : request.remainingMs
  writeRequestHead(writer, typeOf(request), request.requestId, remainingMs)
  if (request.type === 'write') {
    writer.u32(request.group, 'group')
    writer.u32(request.section.length, 'section length')
    writer.raw(request.section)
    return
  }
  if (request.type === 'scan') return writeScanSection(writer, request.section)
  if (request.type === 'program') return writeProgramSection(writer, request.section)
  const { how = null, near } = request
  if (near !== undefined) writeNearHeader(writer, how, near.wantsTracking)
  else if (how !== null || request.isHeaderRead === true) writeConsistency(writer, how)
  const { group, keys } = request.section
  if (keys.length === 0 || keys.length > limits.sectionCommands)
    assert.fail(`key count of a read out of range: ${keys.length}`)
  writer.u32(group, 'group')
  writer.u16(keys.length, 'keys')
  for (const key of keys) {
    if (key.length === 0 || key.length > limits.storedKeyBytes)
      assert.fail(`key length out of range: ${key.length} bytes`)
    writer.u16(key.length, 'key length')
    writer.raw(key)
  }
  if (near === undefined) return
  assert.equal(near.versions.length, keys.length, 'expected one version per key')
  for (const version of near.versions) writer.natural(version, 'known version')
}

function typeOf(request: ClientRequest): number {
  if (request.type === 'write') return WRITE
  if (request.type === 'scan') return scanTypeOf(request.section)
  if (request.type === 'program') return PROGRAM
  assert.ok(request.near === undefined || request.isHeaderRead !== true, 'a near read needs whole values')
  if (request.near !== undefined) return NEAR_READ
  if (request.isHeaderRead === true) return HEADER_READ
  return request.how === undefined ? READ : RELAXED_READ
}

export function scanTypeOf({ returns }: ScanSection): number {
  if (returns === undefined) return SCAN
  return returns === 'keys' ? KEY_SCAN : KEY_COUNT
}

/** Returns the length of `consistency u8` and, for a stale read, of `hasMaxAge u8`, `maxAge f64`. */
function consistencyBytes(how: RelaxedRead | undefined): number {
  if (how === undefined) return 0
  if (how.consistency === 'lease') return 1
  return how.maxAge === null ? 2 : 10
}

export function writeConsistency(writer: ByteWriter, how: RelaxedRead | null): void {
  if (how === null) return writer.u8(LINEARIZABLE, 'consistency')
  writer.u8(how.consistency === 'lease' ? LEASE : STALE, 'consistency')
  if (how.consistency === 'lease') return
  writer.flag(how.maxAge !== null)
  if (how.maxAge !== null) writer.milliseconds(how.maxAge, 'maxAge')
}

/** Writes the header of a near cache's read request: the fields before the group id. */
export function writeNearHeader(writer: ByteWriter, how: RelaxedRead | null, wantsTracking: boolean): void {
  assert.ok(!wantsTracking || how?.consistency === 'lease', 'only a lease read may request key tracking')
  writeConsistency(writer, how)
  writer.flag(wantsTracking)
}

function decodeRequests(bytes: Uint8Array): ClientFrame {
  const reader = new ByteReader(bytes, 1)
  const mapEpoch = reader.natural()
  const requests: ClientRequest[] = []
  for (let left = reader.u32(); left > 0; left -= 1) requests.push(readRequest(reader))
  if (reader.remaining === 0) return { type: 'requests', mapEpoch, requests }
  const nearReads = reader.positive()
  reader.end()
  return { type: 'requests', mapEpoch, requests, nearReads }
}

function readRequest(reader: ByteReader): ClientRequest {
  const type = reader.u8()
  const requestId = reader.natural()
  const remainingMs = (type & TIMED) === 0 ? undefined : reader.u32()
  switch (type & ~TIMED) {
    case WRITE: {
      if (remainingMs !== undefined) reader.fail('a write has a remaining time')
      const group = reader.u32()
      const length = reader.u32()
      if (length > limits.sectionBytes) reader.fail('section too large')
      return { type: 'write', requestId, group, section: reader.view(length) }
    }
    case READ:
      return { type: 'read', requestId, remainingMs, section: readReadSection(reader) }
    case RELAXED_READ: {
      const how = readConsistency(reader, reader.u8())
      return { type: 'read', requestId, remainingMs, how, section: readReadSection(reader) }
    }
    case NEAR_READ:
      return readNearRead(reader, requestId, remainingMs)
    case HEADER_READ:
      return readHeaderRead(reader, requestId, remainingMs)
    case PROGRAM: {
      const section = readProgramSection(reader)
      if (remainingMs !== undefined && section.attempt !== null) reader.fail('a write has a remaining time')
      return { type: 'program', requestId, remainingMs, section }
    }
    case SCAN:
      return { type: 'scan', requestId, remainingMs, section: readScanSection(reader) }
    case KEY_SCAN:
      return {
        type: 'scan',
        requestId,
        remainingMs,
        section: { ...readScanSection(reader), returns: 'keys' },
      }
    case KEY_COUNT:
      return {
        type: 'scan',
        requestId,
        remainingMs,
        section: { ...readScanSection(reader), returns: 'counts' },
      }
    default:
      return reader.fail('unknown request type')
  }
}

function readHeaderRead(
  reader: ByteReader,
  requestId: number,
  remainingMs: number | undefined,
): ClientRequest {
  const consistency = reader.u8()
  const relaxed = consistency === LINEARIZABLE ? {} : { how: readConsistency(reader, consistency) }
  return {
    type: 'read',
    requestId,
    remainingMs,
    ...relaxed,
    section: readReadSection(reader),
    isHeaderRead: true,
  }
}

function readNearRead(reader: ByteReader, requestId: number, remainingMs: number | undefined): ClientRequest {
  const consistency = reader.u8()
  const how = consistency === LINEARIZABLE ? null : readConsistency(reader, consistency)
  const wantsTracking = reader.flag()
  if (wantsTracking && consistency !== LEASE) reader.fail('only a lease read may request key tracking')
  const section = readReadSection(reader)
  const near = { versions: section.keys.map(() => reader.natural()), wantsTracking }
  return how === null
    ? { type: 'read', requestId, remainingMs, section, near }
    : { type: 'read', requestId, remainingMs, how, section, near }
}

function readConsistency(reader: ByteReader, consistency: number): RelaxedRead {
  switch (consistency) {
    case LEASE:
      return { consistency: 'lease' }
    case STALE:
      return { consistency: 'stale', maxAge: reader.flag() ? reader.milliseconds() : null }
    default:
      return reader.fail('unknown consistency level')
  }
}

function readReadSection(reader: ByteReader): ReadSection {
  const group = reader.u32()
  const count = reader.u16()
  if (count === 0 || count > limits.sectionCommands) reader.fail('number of keys out of range')
  const keys: Uint8Array[] = []
  for (let left = count; left > 0; left -= 1) {
    const length = reader.u16()
    if (length === 0 || length > limits.storedKeyBytes) reader.fail('key length out of range')
    keys.push(reader.slice(length))
  }
  return { group, keys }
}
