// Encodes and decodes lock requests and their answers.
import assert from 'node:assert/strict'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { checkedFrame } from '../frame/length.ts'
import { clientFrameTypes, serverFrameTypes } from '../frame/types.ts'
import { limits } from '../limits.ts'
import type {
  LockAnswer,
  LockAnswersFrame,
  LockOutcome,
  LockRequest,
  LockRequestsFrame,
  LockRequestBody,
} from '../command/lock.ts'
import { isLockTtl } from '../values/lock-value.ts'
import { readKey, writeKey } from '../section/key-codec.ts'
import { readCode, writeCode } from '../errors/overload.ts'

// A type is encoded as its 1-based position in these lists, so the order must not change.
const requestTypes = ['acquire', 'renew', 'release'] as const
const answerTypes = ['held', 'queued', 'turn', 'ended', 'refused', 'failed'] as const
const MESSAGE_BYTES = 1_024
/** The estimated size of one request or answer. The writer grows if the estimate is too low. */
const ESTIMATED_ITEM_BYTES = 96

export function encodeLockRequests({ requests }: LockRequestsFrame): Uint8Array {
  const writer = begin(clientFrameTypes.locks, requests.length)
  for (const request of requests) {
    writer.u8(requestTypes.indexOf(request.type) + 1, 'request type')
    writer.positive(request.number, 'number')
    writer.u32(request.group, 'group')
    writeKey(writer, request.key)
    if (request.type === 'renew') writer.positive(request.token, 'token')
    else writer.identity(request.id, 'claim')
    if (request.type !== 'acquire') continue
    assert.ok(isLockTtl(request.ttl), `lock ttl out of range: ${request.ttl} ms`)
    writer.u32(request.ttl, 'ttl')
    writer.text(request.holder, limits.lockHolderBytes, 'holder')
    writer.natural(request.place, 'place')
    writer.flag(request.waits)
  }
  return checkedFrame(writer.finish())
}

/** The decoded keys are copies, not views of `bytes`. */
export function decodeLockRequests(bytes: Uint8Array): LockRequestsFrame {
  const requests = readList(bytes, (reader): LockRequest => {
    const type = requestTypes[reader.u8() - 1] ?? reader.fail('unknown lock request type')
    const number = reader.positive()
    const group = reader.u32()
    const key = new Uint8Array(readKey(reader))
    return { number, group, key, ...readRequestBody(reader, type) }
  })
  return { type: 'locks', requests }
}

function readRequestBody(reader: ByteReader, type: LockRequestBody['type']): LockRequestBody {
  if (type === 'renew') return { type, token: reader.positive() }
  const id = reader.identity()
  if (type === 'release') return { type, id }
  const ttl = reader.u32()
  if (!isLockTtl(ttl)) reader.fail('lock ttl out of range')
  return {
    type,
    id,
    ttl,
    holder: reader.text(limits.lockHolderBytes),
    place: reader.natural(),
    waits: reader.flag(),
  }
}

export function encodeLockAnswers({ answers }: LockAnswersFrame): Uint8Array {
  const writer = begin(serverFrameTypes.locks, answers.length)
  for (const answer of answers) {
    writer.u8(answerTypes.indexOf(answer.type) + 1, 'answer type')
    writer.positive(answer.number, 'number')
    if (answer.type === 'held') writer.positive(answer.token, 'token')
    if (answer.type === 'queued') writer.positive(answer.place, 'place')
    if ('code' in answer) writeCode(writer, answer)
    if (answer.type === 'refused') writer.text(answer.leader ?? '', limits.addressBytes, 'leader')
    if (answer.type === 'failed') writer.text(answer.message, MESSAGE_BYTES, 'message')
  }
  return checkedFrame(writer.finish())
}

export function decodeLockAnswers(bytes: Uint8Array): LockAnswersFrame {
  const answers = readList(bytes, (reader): LockAnswer => {
    const type = answerTypes[reader.u8() - 1] ?? reader.fail('unknown lock answer type')
    return { number: reader.positive(), ...readOutcome(reader, type) }
  })
  return { type: 'locks', answers }
}

function readOutcome(reader: ByteReader, type: LockOutcome['type']): LockOutcome {
  switch (type) {
    case 'held':
      return { type, token: reader.positive() }
    case 'queued':
      return { type, place: reader.positive() }
    case 'turn':
    case 'ended':
      return { type }
    case 'refused':
      return { type, ...readCode(reader), leader: reader.text(limits.addressBytes) || null }
    case 'failed':
      return { type, ...readCode(reader), message: reader.text(MESSAGE_BYTES) }
  }
}

function begin(frameType: number, count: number): ByteWriter {
  assert.ok(count <= limits.lockRequests, `too many locks in one frame: ${count}`)
  const writer = new ByteWriter(ESTIMATED_ITEM_BYTES * (count + 1))
  writer.u8(frameType, 'frame type')
  writer.u16(count, 'count')
  return writer
}

function readList<Item>(bytes: Uint8Array, read: (reader: ByteReader) => Item): Item[] {
  const reader = new ByteReader(bytes, 1)
  const length = reader.u16()
  if (length > limits.lockRequests) reader.fail('number of locks out of range')
  const items = Array.from({ length }, () => read(reader))
  reader.end()
  return items
}
