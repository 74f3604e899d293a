// The stored answer to an executed command, or to a refused command that has the `settles` flag. The session keeps the answer until the
// client acknowledges it (docs/internals/sessions.md, "Sessions").
import type { Answer, Result, Value } from '@quorate/protocol'
import { decodeValue, encodeValue, limits, programStatuses, unpooled } from '@quorate/protocol'
import { assert, unreachable } from '../assert.ts'
import { BadStateError } from '../rows/bad-state-error.ts'
import { type HashValue, hashOf } from '../hash.ts'
import type { RowReader } from '../rows/row-reader.ts'
import { type RowWriter, rowWriter } from '../rows/row-writer.ts'

/** The result types of executed commands. Results of reads and of session operations are never stored. */
export type StoredResult = Extract<Result, { type: keyof typeof tag }>

/** The answer to an executed command. */
export interface ExecutedAnswer extends Extract<Answer, { type: 'applied' }> {
  readonly result: StoredResult
}

/**
 * The refusal of a command that has the `settles` flag. It is stored so that no other attempt with the same sequence number can ever
 * execute.
 */
export interface MovedAnswer extends Extract<Answer, { type: 'refused' }> {
  readonly code: 'MOVED'
}

export interface StoredAnswer {
  readonly answer: ExecutedAnswer | MovedAnswer
  /** The encoded size of the answer, including its sequence number. */
  readonly bytes: number
  /** Computed lazily, because most answers are acknowledged before their hash is needed. */
  hash: HashValue | null
}

/** The tag of each result type in the disk format. */
const tag = {
  written: 1,
  lost: 2,
  deleted: 3,
  counted: 4,
  notANumber: 5,
  overflow: 6,
  touched: 7,
  limited: 9,
  wrongType: 10,
  program: 11,
  undecided: 12,
} as const
type ResultTag = (typeof tag)[keyof typeof tag]
/** The tag of a `MovedAnswer`. It occurs only in shards whose slots have moved. */
const MOVED_TAG = 8
const valueMarker = { nothing: 0, value: 1, omitted: 2 } as const

/** The combined size of the sequence number, result tag and position. */
const HEAD_BYTES = 33
/** Length of an encoded `written` answer. */
export const WRITTEN_BYTES: number = HEAD_BYTES + 8

/** Prepares an answer for storage. An answer larger than 1 KiB is stored without its value, but a program's reply stays whole. */
export function storedAnswer(answer: ExecutedAnswer | MovedAnswer): StoredAnswer {
  if (answer.type === 'refused') return { answer, bytes: HEAD_BYTES, hash: null }
  const bytes = answerBytes(answer.result)
  if (bytes <= limits.storedAnswerBytes || answer.result.type === 'program')
    return { answer, bytes, hash: null }
  const { result } = answer
  assert(result.type === 'lost', `result of type ${result.type} is too large to store: ${bytes} bytes`)
  const short: ExecutedAnswer = { ...answer, result: { ...result, value: null, valueOmitted: true } }
  return { answer: short, bytes: answerBytes(short.result), hash: null }
}

/** An idle session keeps its last answers until it expires, so their bytes must not keep a slab or a row alive (rule 55). */
export function withOwnBytes(stored: StoredAnswer): StoredAnswer {
  const { answer, bytes, hash } = stored
  if (answer.type === 'refused') return stored
  const result = resultWithOwnBytes(answer.result)
  return result === answer.result
    ? stored
    : { answer: { type: 'applied', position: answer.position, result }, bytes, hash }
}

function resultWithOwnBytes(result: StoredResult): StoredResult {
  if (result.type === 'program')
    return { type: 'program', status: result.status, reply: unpooled(result.reply) }
  if (result.type !== 'lost' || result.value?.type !== 'bytes') return result
  return { ...result, value: { type: 'bytes', bytes: unpooled(result.value.bytes) } }
}

export function storedAnswerHash(sequence: number, stored: StoredAnswer): HashValue {
  stored.hash ??= hashOf([], [encodeAlone(sequence, stored)])
  return stored.hash
}

const written = new Uint8Array(WRITTEN_BYTES)
const writtenView = new DataView(written.buffer)

/**
 * Computes `storedAnswerHash` for a `written` answer without creating the answer object. `version` is used for both the result and the
 * position.
 */
export function writtenHash(sequence: number, epoch: number, version: number, t: number): HashValue {
  writtenView.setFloat64(0, sequence, true)
  written[8] = tag.written
  writtenView.setFloat64(9, epoch, true)
  writtenView.setFloat64(17, version, true)
  writtenView.setFloat64(25, t, true)
  writtenView.setFloat64(33, version, true)
  return hashOf([], [written])
}

function encodeAlone(sequence: number, stored: StoredAnswer): Uint8Array {
  const row = rowWriter(stored.bytes)
  encodeStoredAnswer(row, sequence, stored.answer)
  return row.finish()
}

export function encodeStoredAnswer(
  row: RowWriter,
  sequence: number,
  answer: ExecutedAnswer | MovedAnswer,
): void {
  const { position } = answer
  row.number(sequence)
  row.u8(answer.type === 'refused' ? MOVED_TAG : tag[answer.result.type])
  row.number(position.epoch)
  row.number(position.version)
  row.number(position.t)
  if (answer.type === 'applied') encodeResult(row, answer.result)
}

function encodeResult(row: RowWriter, result: StoredResult): void {
  switch (result.type) {
    case 'written':
    case 'touched':
      row.number(result.version)
      break
    case 'lost':
      row.number(result.version)
      encodeCurrentValue(row, result)
      break
    case 'deleted':
      row.u8(result.existed ? 1 : 0)
      break
    case 'counted':
      row.number(result.version)
      row.number(result.integer)
      break
    case 'program':
      row.u8(programStatuses.indexOf(result.status))
      row.u32(result.reply.length)
      row.bytes(result.reply)
      break
    case 'limited':
      row.u8(result.allowed ? 1 : 0)
      row.number(result.remaining)
      row.number(result.resetMs)
      break
    case 'undecided':
    case 'wrongType':
    case 'notANumber':
    case 'overflow':
      break
    default:
      unreachable(result)
  }
}

export function decodeStoredAnswer(row: RowReader): readonly [sequence: number, stored: StoredAnswer] {
  const sequence = row.number(1)
  const resultTag = row.u8()
  const position = { epoch: row.number(), version: row.number(), t: row.number() }
  if (resultTag === MOVED_TAG) return [sequence, storedAnswer({ type: 'refused', code: 'MOVED', position })]
  const result = decodeResult(row, resultTag as ResultTag)
  return [sequence, { answer: { type: 'applied', position, result }, bytes: answerBytes(result), hash: null }]
}

function decodeResult(row: RowReader, resultTag: ResultTag): StoredResult {
  switch (resultTag) {
    case tag.written:
      return { type: 'written', version: row.number(1) }
    case tag.lost:
      return decodeConditionFailed(row)
    case tag.deleted:
      return { type: 'deleted', existed: row.u8() === 1 }
    case tag.counted:
      return { type: 'counted', version: row.number(1), integer: row.number(Number.MIN_SAFE_INTEGER) }
    case tag.notANumber:
      return { type: 'notANumber' }
    case tag.overflow:
      return { type: 'overflow' }
    case tag.limited:
      return { type: 'limited', allowed: row.u8() === 1, remaining: row.number(), resetMs: row.number() }
    case tag.program: {
      const status = programStatuses[row.u8()]
      if (status === undefined) throw new BadStateError('stored answer: unknown program status')
      return { type: 'program', status, reply: row.bytes(row.u32()) }
    }
    case tag.wrongType:
      return { type: 'wrongType' }
    case tag.undecided:
      return { type: 'undecided' }
    case tag.touched:
      return { type: 'touched', version: row.number() }
    default:
      throw new BadStateError(`stored answer: unknown result tag ${String(resultTag satisfies never)}`)
  }
}

function encodeCurrentValue(row: RowWriter, result: Extract<StoredResult, { type: 'lost' }>): void {
  if (result.value === null) {
    row.u8(result.valueOmitted ? valueMarker.omitted : valueMarker.nothing)
    return
  }
  const value = encodeValue(result.value)
  row.u8(valueMarker.value)
  row.u32(value.length)
  row.bytes(value)
}

function decodeConditionFailed(row: RowReader): StoredResult {
  const version = row.number()
  const what = row.u8()
  if (what === valueMarker.nothing || what === valueMarker.omitted) {
    return { type: 'lost', version, value: null, valueOmitted: what === valueMarker.omitted }
  }
  if (what !== valueMarker.value) throw new BadStateError(`stored answer: unknown value marker ${what}`)
  const bytes = row.bytes(row.u32())
  try {
    return { type: 'lost', version, value: decodeValue(bytes), valueOmitted: false }
  } catch (error) {
    throw new BadStateError('stored answer: malformed value', { cause: error })
  }
}

function answerBytes(result: StoredResult): number {
  switch (result.type) {
    case 'written':
    case 'touched':
      return HEAD_BYTES + 8
    case 'lost':
      return HEAD_BYTES + 9 + (result.value === null ? 0 : 4 + valueBytes(result.value))
    case 'deleted':
      return HEAD_BYTES + 1
    case 'counted':
      return HEAD_BYTES + 16
    case 'program':
      return HEAD_BYTES + 5 + result.reply.length
    case 'limited':
      return HEAD_BYTES + 17
    case 'undecided':
    case 'wrongType':
    case 'notANumber':
    case 'overflow':
      return HEAD_BYTES
    default:
      return unreachable(result)
  }
}

/** Returns the length of `encodeValue(value)`. */
function valueBytes(value: Value): number {
  return value.type === 'integer' ? 9 : 1 + value.bytes.length
}

/** Whether the answer is that of a command that has left its decision to the client. */
export const isUndecided = (answer: Answer | undefined): boolean =>
  answer?.type === 'applied' && answer.result.type === 'undecided'
