// Frames from node to client.
import assert from 'node:assert/strict'
import { answerBytesMax, positionZero, readAnswer, writeAnswer } from '../answer.ts'
import { BadFrameError } from '../bad-frame-error.ts'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { FieldReader } from '../bytes/field-reader.ts'
import { packFrame, unpackFrame } from '../bytes/msgpack-frame.ts'
import type { ClientReply, ServerFrame } from '../client-frame.ts'
import type { Answer } from '../command.ts'
import { errorCodes } from '../errors.ts'
import { checkedFrame, decodableFrame, frameTypeOf } from '../frame-length.ts'
import { serverFrameTypes } from '../frame-types.ts'
import { limits } from '../limits.ts'
import { decodeShardMap, encodeShardMap, type SlotEncoding } from '../map/shard-map-codec.ts'
import type { NearNotice } from '../near.ts'
import { decodeAdminAnswer, encodeAdminAnswer } from './admin-codec.ts'
import { decodeCopied, encodeCopied } from './copy-codec.ts'
import { decodeGrants, encodeGrants } from './grants-codec.ts'
import { decodeHints, encodeHints } from './hints-codec.ts'
import { decodeLockAnswers, encodeLockAnswers } from './lock-codec.ts'
import { noticeBytesMax, readNotice, INVALIDATION, RENEWED, writeNotice } from './near-codec.ts'
import { unreachable } from '../unreachable.ts'
import { decodeWatchNotice, encodeWatchNotice } from './watch-codec.ts'
import type { WatchNotice } from '../watch.ts'
import { CODE_BYTES, readCode, writeCode } from '../overload.ts'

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

/**
 * Encodes a frame into a new buffer. Asserts that the frame fits in `limits.frameBytes`; use `clientReplyBytesMax` to split replies across
 * frames beforehand. `form` selects the slot encoding if the frame contains a shard map.
 */
export function encodeServerFrame(frame: ServerFrame, form: SlotEncoding = 'runs'): Uint8Array {
  if (frame.type === 'locks') return encodeLockAnswers(frame)
  if (frame.type === 'replies') return encodeReplies(frame.mapEpoch, frame.replies)
  if (frame.type === 'copied') return encodeCopied(frame)
  if ('stream' in frame || frame.type === 'progress') return encodeWatchNotice(frame)
  return decodableFrame(packServerFrame(frame, form), decodeServerFrame)
}

function packServerFrame(
  frame: Exclude<ServerFrame, { type: 'locks' | 'replies' | 'copied' } | WatchNotice>,
  form: SlotEncoding,
): Uint8Array {
  switch (frame.type) {
    case 'hints':
      return encodeHints(frame.hints)
    case 'grants':
      return encodeGrants(serverFrameTypes.grants, frame.grants)
    case 'welcome': {
      const { protocol, clusterId, node, boot, features, map } = frame
      const fields = [protocol, clusterId, node, boot, features, encodeShardMap(map, form)]
      return packFrame(serverFrameTypes.welcome, fields)
    }
    case 'unwelcome':
      return packFrame(serverFrameTypes.unwelcome, [frame.code, frame.message])
    case 'map':
      return packFrame(serverFrameTypes.map, [encodeShardMap(frame.map, form)])
    case 'status':
      return packFrame(serverFrameTypes.status, [frame.requestId, frame.json])
    case 'admin':
      return encodeAdminAnswer(frame)
    case 'operated':
      return packFrame(serverFrameTypes.operated, [frame.requestId, frame.json])
    default:
      return unreachable(frame)
  }
}

/**
 * Decodes a node's frame. Values are copied, so the result is safe to retain.
 * @throws BadFrameError unless `bytes` is exactly one well-formed frame
 */
export function decodeServerFrame(bytes: Uint8Array): ServerFrame {
  switch (frameTypeOf(bytes)) {
    case serverFrameTypes.welcome:
      return decodeWelcome(bytes)
    case serverFrameTypes.unwelcome: {
      const fields = new FieldReader(unpackFrame(bytes), 2)
      const code = fields.oneOf(errorCodes)
      return { type: 'unwelcome', code, message: fields.text(0, limits.messageBytes) }
    }
    case serverFrameTypes.replies:
      return decodeReplies(bytes)
    case serverFrameTypes.locks:
      return decodeLockAnswers(bytes)
    case serverFrameTypes.hints:
      return decodeHints(bytes)
    case serverFrameTypes.grants:
      return { type: 'grants', grants: decodeGrants(bytes) }
    case serverFrameTypes.map: {
      const fields = new FieldReader(unpackFrame(bytes), 1)
      return { type: 'map', map: decodeShardMap(fields.view()) }
    }
    case serverFrameTypes.status: {
      const fields = new FieldReader(unpackFrame(bytes), 2)
      const requestId = fields.natural()
      return { type: 'status', requestId, json: fields.text(0, limits.frameBytes) }
    }
    case serverFrameTypes.admin:
      return decodeAdminAnswer(bytes)
    case serverFrameTypes.operated: {
      const fields = new FieldReader(unpackFrame(bytes), 2)
      return { type: 'operated', requestId: fields.natural(), json: fields.text(0, limits.frameBytes) }
    }
    case serverFrameTypes.copied:
      return decodeCopied(bytes)
    case serverFrameTypes.changes:
    case serverFrameTypes.stream:
    case serverFrameTypes.progress:
      return decodeWatchNotice(bytes)
    default:
      throw new BadFrameError('unknown type of server frame')
  }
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

function decodeWelcome(bytes: Uint8Array): ServerFrame {
  const fields = new FieldReader(unpackFrame(bytes), 6)
  const protocol = fields.positive()
  const clusterId = fields.identity()
  const node = fields.text(1, limits.nameBytes)
  const boot = fields.natural()
  const features = fields.u32()
  return { type: 'welcome', protocol, clusterId, node, boot, features, map: decodeShardMap(fields.view()) }
}

function encodeReplies(mapEpoch: number, replies: readonly (ClientReply | NearNotice)[]): Uint8Array {
  const capacity = replies.reduce((sum, reply) => sum + clientReplyBytesMax(reply), REPLIES_HEADER_BYTES)
  const writer = new ByteWriter(capacity)
  writer.u8(serverFrameTypes.replies, 'frame type')
  writer.natural(mapEpoch, 'mapEpoch')
  writer.u32(replies.length, 'replies')
  for (const reply of replies) writeReply(writer, reply)
  return checkedFrame(writer.finish())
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
