// Encodes and decodes the answers to commands and reads, both for the wire and for a session's stored answers.
import assert from 'node:assert/strict'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import type { Answer, Position, RefusalCode, Result } from '../command/command.ts'
import {
  countPageBytesMax,
  keyPageBytesMax,
  readCountPage,
  readKeyPage,
  writeCountPage,
  writeKeyPage,
} from '../scan/key-scan.ts'
import { pageBytesMax, readPage, writePage } from '../scan/scan-codec.ts'
import { readProgramResult, writeProgramResult } from '../section/effects-section.ts'
import {
  readDigest,
  readSlots,
  digestsBytes,
  slotsBytes,
  writeDigest,
  writeSlots,
} from '../section/slot-sections.ts'
import { readValue, type Value, valueLength, writeValue } from '../values/value.ts'
import { unreachable } from '../unreachable.ts'

const WRITTEN = 1
const LOST = 2
const NOT_DELETED = 3
const DELETED = 4
const COUNTED = 5
const NOT_A_NUMBER = 6
const OVERFLOW = 7
const SESSION_OPENED = 8
const DONE = 9
const ENTRY = 10
const ABSENT = 11
const TOUCHED = 12
const PAGE = 13
const SLOTS = 14
const UNCHANGED = 15
const WITHIN_LIMIT = 32
const OVER_LIMIT = 33
const WRONG_TYPE = 34
const PROGRAM = 35
const PLACEHOLDER_DELETED = 36
const PLACEHOLDER_TOUCHED = 37
const KEYS = 38
const COUNTS = 39
const PROGRAM_WITH_VERSIONS = 40
/** Precedes the result of a program or a key scan. */
const WITH_WORK = 41
const UNDECIDED = 42
const TAGGED_DELETED = 43
const WORK_US_MAX = 0xff_ff_ff_ff
/** Tags 16 to 31 are refusals, encoded as 16 plus an index into `refusalCodes`. Tags 32 to 63 are for further results. */
const REFUSED = 16
/** Refusal codes by number. Only append to this list, because the numbers are persisted. */
const refusalCodes: readonly RefusalCode[] = [
  'MOVED',
  'SESSION_EXPIRED',
  'SESSION_WINDOW',
  'STALE',
  'LATE',
  'UNKNOWN_COMMAND',
  'SESSIONS_FULL',
  'OUT_OF_ORDER',
]

const TYPE_MASK = 0b0011_1111
/** Set if the slot epoch equals the previous answer's, which is the usual case within one reply. */
const SAME_EPOCH = 0b0100_0000
const SAME_T = 0b1000_0000

const LOST_VALUE = 1
const LOST_VALUE_OMITTED = 2

/**
 * Serves as the previous position when the first answer is encoded or decoded.
 *
 * Its fields start as null, so that V8's hidden class for all positions accepts any value. Otherwise V8 replaces that class when it first
 * sees a double in a field. Optimized code keeps creating positions of the old class, and `writeAnswer` has to convert each of them.
 */
export const positionZero: Position = Object.assign<object, Position>(
  { epoch: null, version: null, t: null },
  { epoch: 0, version: 0, t: 0 },
)

/** Encodes one answer, for a session's stored answers. */
export function encodeAnswer(answer: Answer): Uint8Array {
  const writer = new ByteWriter(answerBytesMax(answer))
  writeAnswer(writer, answer, positionZero)
  return writer.finish()
}

/**
 * Decodes an answer that occupies all of `bytes`. Any value in the answer is a copy, so it is safe to retain.
 * @throws BadFrameError
 */
export function decodeAnswer(bytes: Uint8Array): Answer {
  const reader = new ByteReader(bytes)
  const answer = readAnswer(reader, positionZero)
  reader.end()
  return answer
}

/** Returns an upper bound of an answer's length on the wire. */
export function answerBytesMax(answer: Answer): number {
  // The type and position use at most 25 of these bytes, so two numeric result fields also fit.
  const fixed = 48
  if (answer.type === 'refused') return fixed
  const { result } = answer
  switch (result.type) {
    case 'written':
      return fixed
    case 'entry':
    case 'lost':
      return result.value === null ? fixed : fixed + valueLength(result.value)
    case 'deleted':
      return result.header === undefined ? fixed : fixed + valueLength(result.header)
    case 'absent':
    case 'limited':
    case 'wrongType':
    case 'undecided':
    case 'counted':
    case 'touched':
    case 'unchanged':
    case 'notANumber':
    case 'overflow':
    case 'sessionOpened':
    case 'done':
      return fixed
    case 'program':
      return fixed + result.reply.length + workBytes(result)
    case 'page':
      return fixed + pageBytesMax(result)
    case 'keys':
      return fixed + keyPageBytesMax(result) + workBytes(result)
    case 'counts':
      return fixed + countPageBytesMax(result)
    case 'slots':
      return fixed + slotsBytes(result.holds) + digestsBytes(result.digests)
    default:
      return unreachable(result)
  }
}

type TimedResult = Extract<Result, { type: 'program' | 'keys' }>

const workBytes = ({ workUs }: TimedResult): number => (workUs === undefined ? 0 : 3 + 4 * workUs.length)

export function writeAnswer(writer: ByteWriter, answer: Answer, previous: Position): void {
  const { position } = answer
  const sameEpoch = position.epoch === previous.epoch
  const sameT = position.t === previous.t
  const type = typeOf(answer)
  // The test of the number keeps the answers of native operations off this path.
  const workUs = type >= PROGRAM ? workOf(answer) : undefined
  writer.u8(
    (workUs === undefined ? type : WITH_WORK) | (sameEpoch ? SAME_EPOCH : 0) | (sameT ? SAME_T : 0),
    'answer type',
  )
  if (!sameEpoch) writer.natural(position.epoch, 'epoch')
  writer.natural(position.version, 'position version')
  if (!sameT) writer.natural(position.t, 't')
  if (answer.type !== 'applied') return
  const { result } = answer
  if (workUs !== undefined) {
    writer.u16(workUs.length, 'work count')
    for (const us of workUs) writer.u32(Math.min(us, WORK_US_MAX), 'work')
    writer.u8(type, 'result type')
  }
  writeResult(writer, result)
  if (result.type !== 'program' || result.versions === undefined) return
  writer.natural(result.versions.after, 'versions after')
  writer.natural(result.versions.upTo, 'versions up to')
}

export function readAnswer(reader: ByteReader, previous: Position): Answer {
  const first = reader.u8()
  const epoch = (first & SAME_EPOCH) === 0 ? reader.natural() : previous.epoch
  const version = reader.natural()
  const t = (first & SAME_T) === 0 ? reader.natural() : previous.t
  const type = first & TYPE_MASK
  const position: Position = { epoch, version, t }
  const code = type < REFUSED ? undefined : refusalCodes[type - REFUSED]
  if (code !== undefined) return { type: 'refused', code, position }
  const result = type === WITH_WORK ? readWithWork(reader) : readResult(reader, type as ResultCode)
  return { type: 'applied', position, result }
}

const workOf = (answer: Answer): TimedResult['workUs'] =>
  answer.type === 'applied' && 'workUs' in answer.result ? answer.result.workUs : undefined

function readWithWork(reader: ByteReader): TimedResult {
  const workUs: number[] = []
  for (let left = reader.u16(); left > 0; left -= 1) workUs.push(reader.u32())
  const result = readResult(reader, reader.u8() as ResultCode)
  if (result.type !== 'program' && result.type !== 'keys') return reader.fail('this result has no work')
  return Object.assign(result, { workUs })
}

function typeOf(answer: Answer): number {
  if (answer.type === 'refused') {
    const index = refusalCodes.indexOf(answer.code)
    assert.notEqual(index, -1, `${answer.code} is not a refusal code of the state machine`)
    return REFUSED + index
  }
  return resultCodeOf(answer.result)
}

/** The result codes that the encoder can write. `readResult` does not compile unless it handles all of them. */
type ResultCode = ReturnType<typeof resultCodeOf>

function resultCodeOf(result: Result) {
  switch (result.type) {
    case 'written':
      return WRITTEN
    case 'lost':
      return LOST
    case 'deleted':
      if (result.isPlaceholder) return PLACEHOLDER_DELETED
      if (result.header !== undefined) return TAGGED_DELETED
      return result.existed ? DELETED : NOT_DELETED
    case 'counted':
      return COUNTED
    case 'limited':
      return result.allowed ? WITHIN_LIMIT : OVER_LIMIT
    case 'wrongType':
      return WRONG_TYPE
    case 'undecided':
      return UNDECIDED
    case 'notANumber':
      return NOT_A_NUMBER
    case 'overflow':
      return OVERFLOW
    case 'sessionOpened':
      return SESSION_OPENED
    case 'done':
      return DONE
    case 'entry':
      return ENTRY
    case 'absent':
      return ABSENT
    case 'touched':
      return result.isPlaceholder ? PLACEHOLDER_TOUCHED : TOUCHED
    case 'program':
      return result.versions === undefined ? PROGRAM : PROGRAM_WITH_VERSIONS
    case 'page':
      return PAGE
    case 'keys':
      return KEYS
    case 'counts':
      return COUNTS
    case 'slots':
      return SLOTS
    case 'unchanged':
      return UNCHANGED
    default:
      return unreachable(result)
  }
}

function writeResult(writer: ByteWriter, result: Result): void {
  switch (result.type) {
    case 'written':
    case 'touched':
    case 'unchanged':
      writer.natural(result.version, 'version')
      return
    case 'lost':
      writeConditionFailed(writer, result)
      return
    case 'counted':
      writer.natural(result.version, 'version')
      writer.integer(result.integer, 'integer')
      return
    case 'limited':
      writer.natural(result.remaining, 'remaining')
      writer.natural(result.resetMs, 'resetMs')
      return
    case 'sessionOpened':
      writer.u32(result.session.group, 'session group')
      writer.natural(result.session.version, 'session version')
      return
    case 'entry':
      writer.natural(result.version, 'version')
      writer.natural(result.expiresAt, 'expiresAt')
      writeLengthAndValue(writer, result.value)
      return
    case 'program':
      writeProgramResult(writer, result)
      return
    case 'page':
      writePage(writer, result)
      return
    case 'keys':
      writeKeyPage(writer, result)
      return
    case 'counts':
      writeCountPage(writer, result)
      return
    case 'slots':
      writeSlots(writer, result.holds, 0)
      assert.ok(
        result.digests.length === 0 || result.digests.length === result.holds.length,
        'expected one seal per slot',
      )
      writer.u16(result.digests.length, 'seals')
      for (const digest of result.digests) writeDigest(writer, digest)
      return
    case 'deleted':
      if (result.header !== undefined) writeLengthAndValue(writer, result.header)
      return
    case 'undecided':
    case 'notANumber':
    case 'overflow':
    case 'wrongType':
    case 'done':
    case 'absent':
      return
    default:
      unreachable(result)
  }
}

function readResult(reader: ByteReader, type: ResultCode): Result {
  switch (type) {
    case WRITTEN:
      return { type: 'written', version: reader.natural() }
    case LOST:
      return readConditionFailed(reader)
    case NOT_DELETED:
    case DELETED:
      return { type: 'deleted', existed: type === DELETED }
    case COUNTED: {
      const version = reader.natural()
      return { type: 'counted', version, integer: reader.integer() }
    }
    case NOT_A_NUMBER:
      return { type: 'notANumber' }
    case OVERFLOW:
      return { type: 'overflow' }
    case SESSION_OPENED: {
      const group = reader.u32()
      return { type: 'sessionOpened', session: { group, version: reader.natural() } }
    }
    case WITHIN_LIMIT:
    case OVER_LIMIT: {
      const remaining = reader.natural()
      return { type: 'limited', allowed: type === WITHIN_LIMIT, remaining, resetMs: reader.natural() }
    }
    case WRONG_TYPE:
      return { type: 'wrongType' }
    case UNDECIDED:
      return { type: 'undecided' }
    case TAGGED_DELETED:
      return { type: 'deleted', existed: true, header: readLengthAndValue(reader) }
    case DONE:
      return { type: 'done' }
    case ENTRY: {
      const version = reader.natural()
      const expiresAt = reader.natural()
      return { type: 'entry', version, value: readLengthAndValue(reader), expiresAt }
    }
    case ABSENT:
      return { type: 'absent' }
    case TOUCHED:
      return { type: 'touched', version: reader.natural() }
    case PLACEHOLDER_DELETED:
      return { type: 'deleted', existed: true, isPlaceholder: true }
    case PLACEHOLDER_TOUCHED:
      return { type: 'touched', version: reader.natural(), isPlaceholder: true }
    case UNCHANGED:
      return { type: 'unchanged', version: reader.natural() }
    case PROGRAM:
      return readProgramResult(reader)
    case PROGRAM_WITH_VERSIONS:
      return { ...readProgramResult(reader), versions: { after: reader.natural(), upTo: reader.natural() } }
    case PAGE:
      return { type: 'page', ...readPage(reader) }
    case KEYS:
      return { type: 'keys', ...readKeyPage(reader) }
    case COUNTS:
      return { type: 'counts', ...readCountPage(reader) }
    case SLOTS:
      return readHeldSlots(reader)
    default:
      return reader.fail((type satisfies never) < REFUSED ? 'unknown result type' : 'unknown refusal code')
  }
}

function readHeldSlots(reader: ByteReader): Result {
  const holds = readSlots(reader, 0)
  const count = reader.u16()
  if (count !== 0 && count !== holds.length) reader.fail('seal count does not match slot count')
  return { type: 'slots', holds, digests: holds.slice(0, count).map(() => readDigest(reader)) }
}

function writeConditionFailed(writer: ByteWriter, result: Extract<Result, { type: 'lost' }>): void {
  assert.ok(!(result.valueOmitted && result.value !== null), 'value must be null when valueOmitted is set')
  writer.natural(result.version, 'version')
  writer.u8(
    (result.value === null ? 0 : LOST_VALUE) | (result.valueOmitted ? LOST_VALUE_OMITTED : 0),
    'flags',
  )
  if (result.value !== null) writeLengthAndValue(writer, result.value)
}

function readConditionFailed(reader: ByteReader): Result {
  const version = reader.natural()
  const flags = reader.u8()
  if (flags > LOST_VALUE_OMITTED) reader.fail('unknown flags in a failed-condition result')
  const value = flags === LOST_VALUE ? readLengthAndValue(reader) : null
  return { type: 'lost', version, value, valueOmitted: flags === LOST_VALUE_OMITTED }
}

function writeLengthAndValue(writer: ByteWriter, value: Value): void {
  writer.u32(valueLength(value), 'value length')
  writeValue(writer, value, 'share')
}

/** The value is a copy, because it goes to the application, which may keep or change it. */
function readLengthAndValue(reader: ByteReader): Value {
  return readValue(reader, reader.u32(), 'copy')
}

/** Returns the answer as sessions store it, and as clients below `PROTOCOL_VISIBILITY` read it. */
export function withoutDeletedHeader<Given extends Answer>(answer: Given): Given {
  if (answer.type !== 'applied' || answer.result.type !== 'deleted' || answer.result.header === undefined)
    return answer
  return { ...answer, result: { type: 'deleted', existed: true } }
}

/** Returns the answer as sessions store it, and as clients without `FEATURE_PLACEHOLDER_ANSWERS` read it. */
export function withoutPlaceholderFlag<Given extends Answer>(answer: Given): Given {
  if (answer.type !== 'applied') return answer
  const { result } = answer
  if ((result.type !== 'deleted' && result.type !== 'touched') || result.isPlaceholder !== true) return answer
  const { isPlaceholder: _, ...plain } = result
  return { ...answer, result: plain }
}
