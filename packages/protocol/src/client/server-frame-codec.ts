// The table of the frames from node to client, and the codec of `replies`.
import assert from 'node:assert/strict'
import { answerBytesMax, positionZero, readAnswer, writeAnswer } from './answer-codec.ts'
import { BadFrameError } from '../bytes/bad-frame-error.ts'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { converted, identity, natural, oneOf, positive, record, rest, u32 } from '../bytes/msgpack-layout.ts'
import type { ClientReply, ServerFrame } from './client-frame.ts'
import type { Answer } from '../command/command.ts'
import { errorCodes } from '../errors/errors.ts'
import { answerJson, message, name, shardMap } from '../frame/fields.ts'
import type { FrameParts } from '../frame/parts.ts'
import { checkedFrame, decodableFrame, frameTypeOf } from '../frame/length.ts'
import { frameCodecs, type FrameCodecs, type FrameTable } from '../frame/table.ts'
import { serverFrameTypes } from '../frame/types.ts'
import { limits } from '../limits.ts'
import type { SlotEncoding } from '../map/shard-map-codec.ts'
import type { NearNotice } from './near.ts'
import { copyAnswer } from './copy-codec.ts'
import { decodeGrants, encodeGrants } from './grants-codec.ts'
import { decodeHints, encodeHints } from './hints-codec.ts'
import { decodeLockAnswers, encodeLockAnswers } from './lock-codec.ts'
import { noticeBytesMax, readNotice, INVALIDATION, RENEWED, writeNotice } from './near-codec.ts'
import { decodeWatchNotice, encodeWatchNotice } from './watch-codec.ts'
import { CODE_BYTES, readCode, writeCode } from '../errors/overload.ts'

/** `type u8 | mapEpoch f64 | count u32`. */
export const REPLIES_HEADER_BYTES = 13

const ANSWERS = 1
const REFUSED = 2
const OPEN = 3
const AGED_ANSWERS = 4
const GRANTED_ANSWERS = 5
/** `type u8 | requestId f64 | leaderTime f64 | count u16`. */
const ANSWERS_BYTES = 19
/**
 * Space for a reply's optional fields: a stale read's `hasAge u8 | age f64`, or a near cache grant's `holder f64`. A grant also adds one
 * byte per answer, but `answerBytesMax` already counts that byte.
 */
const AGE_BYTES_MAX = 9

/** The id of an accepted change. A refusal travels as 0. */
const change = converted<number | null, number>(
  natural,
  (id) => id ?? 0,
  (id) => (id === 0 ? null : id),
)

const table = (form: SlotEncoding): FrameTable<ServerFrame> => ({
  replies: { encode: encodeReplies, decode: decodeReplies },
  locks: { encode: encodeLockAnswers, decode: decodeLockAnswers },
  hints: { encode: ({ hints }) => decodableFrame(encodeHints(hints), decodeHints), decode: decodeHints },
  grants: {
    encode: ({ grants }) => decodableFrame(encodeGrants(serverFrameTypes.grants, grants), decodeGrants),
    decode: (bytes) => ({ type: 'grants', grants: decodeGrants(bytes) }),
  },
  changes: { encode: encodeWatchNotice, decode: decodeWatchNotice },
  begun: { encode: encodeWatchNotice, decode: decodeWatchNotice },
  ended: { encode: encodeWatchNotice, decode: decodeWatchNotice },
  progress: { encode: encodeWatchNotice, decode: decodeWatchNotice },

  welcome: record({
    protocol: positive,
    clusterId: identity,
    node: name,
    boot: natural,
    features: u32,
    map: shardMap(form),
  }),
  unwelcome: record({ code: oneOf(errorCodes), message }),
  map: record({ map: shardMap(form) }),
  status: record({ requestId: natural, json: answerJson }),
  admin: record({ requestId: natural, change, reason: message }),
  operated: record({ requestId: natural, json: answerJson }),
  copied: record({ requestId: natural, answer: rest(copyAnswer) }),
})

/** `begun` and `ended` are the two forms of the frame `stream`. */
const typeBytes = { ...serverFrameTypes, begun: serverFrameTypes.stream, ended: serverFrameTypes.stream }
const codecsFor = (form: SlotEncoding): FrameCodecs<ServerFrame> =>
  frameCodecs<ServerFrame>(table(form), typeBytes, ['copied'])
const codecs: Readonly<Record<SlotEncoding, FrameCodecs<ServerFrame>>> = {
  runs: codecsFor('runs'),
  packed: codecsFor('packed'),
}

/**
 * Encodes a frame into a new buffer. Asserts that the frame fits in `limits.frameBytes`; use `clientReplyBytesMax` to split replies across
 * frames beforehand. `form` selects the slot encoding if the frame contains a shard map.
 */
export function encodeServerFrame(frame: ServerFrame, form: SlotEncoding = 'runs'): Uint8Array {
  return codecs[form].encoders[frame.type](frame)
}

/**
 * Decodes a node's frame. Values are copied, so the result is safe to retain.
 * @throws BadFrameError unless `bytes` is exactly one well-formed frame
 */
export function decodeServerFrame(bytes: Uint8Array): ServerFrame {
  const decode = codecs.runs.decoders.get(frameTypeOf(bytes))
  if (decode === undefined) throw new BadFrameError('unknown type of server frame')
  return decode(bytes)
}

/** Returns an upper bound of the length that a reply adds to a `replies` frame. */
export function clientReplyBytesMax(reply: ClientReply | NearNotice): number {
  if (reply.type === 'invalidation' || reply.type === 'renewed') return noticeBytesMax(reply)
  if (reply.type !== 'answers') return 1 + 8 + 2 + CODE_BYTES + 1 + 2 + limits.addressBytes + 1 + 8
  return reply.answers.reduce(
    (length, answer) => length + answerBytesMax(answer),
    ANSWERS_BYTES + AGE_BYTES_MAX,
  )
}

/** Encodes a `replies` frame for `sendFrame`. Large values are not copied, so they must never change. */
export function encodeRepliesInParts(
  mapEpoch: number,
  replies: readonly (ClientReply | NearNotice)[],
): FrameParts {
  return writeReplies(mapEpoch, replies).finishInParts()
}

function encodeReplies({ mapEpoch, replies }: Extract<ServerFrame, { type: 'replies' }>): Uint8Array {
  return checkedFrame(writeReplies(mapEpoch, replies).finish())
}

function writeReplies(mapEpoch: number, replies: readonly (ClientReply | NearNotice)[]): ByteWriter {
  const writer = new ByteWriter(REPLIES_HEADER_BYTES)
  writer.u8(serverFrameTypes.replies, 'frame type')
  writer.natural(mapEpoch, 'mapEpoch')
  writer.u32(replies.length, 'replies')
  for (const reply of replies) writeReply(writer, reply)
  return writer
}

function writeReply(writer: ByteWriter, reply: ClientReply | NearNotice): void {
  if (reply.type === 'answers') return writeAnswersReply(writer, reply)
  if (reply.type === 'invalidation' || reply.type === 'renewed') return writeNotice(writer, reply)
  writer.u8(reply.type === 'refused' ? REFUSED : OPEN, 'reply type')
  writer.natural(reply.requestId, 'requestId')
  writeCode(writer, reply)
  writer.flag(reply.leader !== null)
  if (reply.leader !== null) writer.text(reply.leader, limits.addressBytes, 'leader')
  if (reply.type === 'open') return
  writer.flag(reply.leaderTime !== undefined)
  if (reply.leaderTime !== undefined) writer.natural(reply.leaderTime, 'leaderTime')
}

function writeAnswersReply(writer: ByteWriter, reply: Extract<ClientReply, { type: 'answers' }>): void {
  const { age, grant, answers } = reply
  writer.u8(
    grant === undefined ? (age === undefined ? ANSWERS : AGED_ANSWERS) : GRANTED_ANSWERS,
    'reply type',
  )
  writer.natural(reply.requestId, 'requestId')
  if (age !== undefined) writeAge(writer, age)
  writeAnswers(writer, reply.leaderTime, answers)
  if (grant === undefined) return
  assert.ok(
    age === undefined && grant.keys.length === answers.length,
    'a reply with a grant must have one flag per answer and no age',
  )
  writer.positive(grant.holder, 'holder')
  for (const isGranted of grant.keys) writer.flag(isGranted)
}

function writeAge(writer: ByteWriter, age: number | null): void {
  writer.flag(age !== null)
  if (age !== null) writer.milliseconds(age, 'age')
}

function writeAnswers(writer: ByteWriter, leaderTime: number, answers: readonly Answer[]): void {
  if (answers.length > limits.sectionCommands) assert.fail(`too many answers in one reply: ${answers.length}`)
  writer.natural(leaderTime, 'leaderTime')
  writer.u16(answers.length, 'answers')
  let previous = positionZero
  for (const answer of answers) {
    writeAnswer(writer, answer, previous)
    previous = answer.position
  }
}

function decodeReplies(bytes: Uint8Array): ServerFrame {
  const reader = new ByteReader(bytes, 1)
  const mapEpoch = reader.natural()
  const replies: (ClientReply | NearNotice)[] = []
  for (let left = reader.u32(); left > 0; left -= 1) replies.push(readReply(reader))
  reader.end()
  return { type: 'replies', mapEpoch, replies }
}

function readReply(reader: ByteReader): ClientReply | NearNotice {
  const type = reader.u8()
  if (type === INVALIDATION || type === RENEWED) return readNotice(reader, type)
  const requestId = reader.natural()
  switch (type) {
    case ANSWERS: {
      const leaderTime = reader.natural()
      return { type: 'answers', requestId, leaderTime, answers: readAnswers(reader) }
    }
    case AGED_ANSWERS: {
      const age = reader.flag() ? reader.milliseconds() : null
      const leaderTime = reader.natural()
      return { type: 'answers', requestId, leaderTime, answers: readAnswers(reader), age }
    }
    case GRANTED_ANSWERS: {
      const leaderTime = reader.natural()
      const answers = readAnswers(reader)
      const grant = { holder: reader.positive(), keys: answers.map(() => reader.flag()) }
      return { type: 'answers', requestId, leaderTime, answers, grant }
    }
    case REFUSED:
    case OPEN: {
      const why = readCode(reader)
      const leader = reader.flag() ? reader.text(limits.addressBytes) : null
      if (type === OPEN) return { type: 'open', requestId, code: why.code, leader }
      if (!reader.flag()) return { type: 'refused', requestId, ...why, leader }
      return { type: 'refused', requestId, ...why, leader, leaderTime: reader.natural() }
    }
    default:
      return reader.fail('unknown reply type')
  }
}

function readAnswers(reader: ByteReader): Answer[] {
  const count = reader.u16()
  if (count > limits.sectionCommands) reader.fail('number of answers out of range')
  const answers: Answer[] = []
  let previous = positionZero
  for (let left = count; left > 0; left -= 1) {
    const answer = readAnswer(reader, previous)
    answers.push(answer)
    previous = answer.position
  }
  return answers
}
