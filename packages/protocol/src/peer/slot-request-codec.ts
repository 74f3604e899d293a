// Encodes and decodes the requests that the target shard of a slot move sends to the source, and their answers.
import type { SlotDigest, StagedEntry } from '../command.ts'
import { FieldReader } from '../bytes/field-reader.ts'
import { type PackableValue, packFrame, unpackFrame } from '../bytes/msgpack-frame.ts'
import { checkedFrame } from '../frame-length.ts'
import { peerFrameTypes } from '../frame-types.ts'
import { limits } from '../limits.ts'
import { decodeSlots, encodeSlots } from '../operator/slot-move.ts'
import type { PeerFrame } from '../peer-frame.ts'
import type { SlotAnswer, SlotCursor, SlotRequest, ReportedSlots } from '../slot-request.ts'
import { decodeValue, encodeValue } from '../value.ts'

type Frame<Type extends PeerFrame['type']> = Extract<PeerFrame, { type: Type }>

const requestTypes = [
  'sizes',
  'freeze',
  'thaw',
  'purge',
  'versions',
  'entries',
  'pick',
  'fence',
  'own',
  'changes',
] as const
const answerTypes = ['refused', 'sizes', 'holds', 'versions', 'entries', 'picked', 'told', 'changes'] as const
const codes = ['NOT_LEADER', 'NOT_HERE', 'OVERLOADED'] as const

export function encodeSlotRequest({ requestId, group, request }: Frame<'slotRequest'>): Uint8Array {
  return packFrame(peerFrameTypes.slotRequest, [requestId, group, request.type, requestFields(request)])
}

export function decodeSlotRequest(bytes: Uint8Array): Frame<'slotRequest'> {
  const fields = new FieldReader(unpackFrame(bytes), 4)
  const requestId = fields.natural()
  const group = fields.u32()
  return {
    type: 'slotRequest',
    requestId,
    group,
    request: readRequest(fields.oneOf(requestTypes), fields.array()),
  }
}

export function encodeSlotAnswer({ requestId, answer }: Frame<'slotAnswer'>): Uint8Array {
  return checkedFrame(packFrame(peerFrameTypes.slotAnswer, [requestId, answer.type, answerFields(answer)]))
}

export function decodeSlotAnswer(bytes: Uint8Array): Frame<'slotAnswer'> {
  const fields = new FieldReader(unpackFrame(bytes), 3)
  const requestId = fields.natural()
  return { type: 'slotAnswer', requestId, answer: readAnswer(fields.oneOf(answerTypes), fields.array()) }
}

function requestFields(request: SlotRequest): PackableValue[] {
  const { move } = request
  switch (request.type) {
    case 'versions':
    case 'entries':
      return [move, request.isFrozen, encodeSlots(request.slots), request.after, request.limit]
    case 'pick':
      return [move, request.isFrozen, request.cursors.map(cursorFields)]
    case 'changes':
      return [move, request.isFrozen, request.slot, request.since === null, request.since ?? 0]
    case 'sizes':
    case 'freeze':
    case 'thaw':
    case 'purge':
      return [move, encodeSlots(request.slots)]
    case 'fence':
      return [move, request.recoveryId]
    case 'own':
      return [move, encodeSlots(request.slots), request.isAll]
  }
}

function readRequest(type: SlotRequest['type'], array: readonly unknown[]): SlotRequest {
  if (type === 'versions' || type === 'entries') {
    const fields = new FieldReader(array, 5)
    const move = fields.positive()
    const isFrozen = fields.flag()
    const slots = readSlots(fields)
    const after = readKey(fields, 0)
    return { type, move, isFrozen, slots, after, limit: fields.positive(limits.movedRows) }
  }
  if (type === 'pick') {
    const fields = new FieldReader(array, 3)
    const move = fields.positive()
    const isFrozen = fields.flag()
    const cursors = fields.array()
    if (cursors.length === 0 || cursors.length > limits.movedRows)
      fields.fail('number of cursors out of range')
    return { type, move, isFrozen, cursors: cursors.map(readCursor) }
  }
  if (type === 'changes') {
    const fields = new FieldReader(array, 5)
    const move = fields.positive()
    const isFrozen = fields.flag()
    const slot = fields.natural(limits.slots - 1)
    const begins = fields.flag()
    const since = fields.natural(begins ? 0 : Number.MAX_SAFE_INTEGER)
    return { type, move, isFrozen, slot, since: begins ? null : since }
  }
  if (type === 'own') {
    const fields = new FieldReader(array, 3)
    const move = fields.positive()
    const slots = decodeSlots(fields.view())
    return { type, move, slots, isAll: fields.flag() }
  }
  const fields = new FieldReader(array, 2)
  const move = fields.positive()
  return type === 'fence'
    ? { type, move, recoveryId: fields.natural() }
    : { type, move, slots: readSlots(fields) }
}

function answerFields(answer: SlotAnswer): PackableValue[] {
  switch (answer.type) {
    case 'refused':
      return [answer.code, answer.leader]
    case 'sizes':
      return [Math.floor(answer.clock), answer.bytes]
    case 'holds':
      return [
        encodeSlots(answer.slots),
        answer.digests.flatMap(({ count, low, high }) => [count, low, high]),
        answer.lastVersion,
        answer.clock,
      ]
    case 'versions':
      return [answer.entries.map(({ key, version }) => [key, version]), nextFields(answer.next)]
    case 'entries':
      return [answer.entries.map(entryFields), nextFields(answer.next)]
    case 'picked':
      return [answer.entries.map(entryFields), answer.cursors]
    case 'changes':
      return [
        answer.entries.map(entryFields),
        answer.absent,
        answer.version,
        answer.lastVersion,
        answer.bytesLeft,
      ]
    case 'told':
      return answer.reported.map(({ isServed, epoch, slots }) => [isServed, epoch, encodeSlots(slots)])
  }
}

function readAnswer(type: SlotAnswer['type'], array: readonly unknown[]): SlotAnswer {
  if (type === 'told') return { type, reported: array.map(readReportedSlots) }
  if (type === 'changes') return readChanges(array)
  const fields = new FieldReader(array, type === 'holds' ? 4 : 2)
  switch (type) {
    case 'refused':
      return { type, code: fields.oneOf(codes), leader: fields.identityOrNull() }
    case 'sizes': {
      const clock = fields.natural(limits.logTimeMsMax)
      return { type, clock, bytes: naturals(fields) }
    }
    case 'holds': {
      const slots = decodeSlots(fields.view())
      const digests = readDigests(fields, slots.length)
      const lastVersion = fields.natural()
      return { type, slots, digests, lastVersion, clock: fields.natural(limits.logTimeMsMax) }
    }
    case 'versions': {
      const entries = rows(fields).map((row) => {
        const each = new FieldReader(row, 2)
        return { key: readKey(each, 1), version: each.positive() }
      })
      return { type, entries, next: readNext(fields) }
    }
    case 'entries': {
      const entries = rows(fields).map(readEntry)
      return { type, entries, next: readNext(fields) }
    }
    case 'picked': {
      const entries = rows(fields).map(readEntry)
      return { type, entries, cursors: fields.natural(limits.movedRows) }
    }
  }
}

function readChanges(array: readonly unknown[]): SlotAnswer {
  const fields = new FieldReader(array, 5)
  const entries = rows(fields).map(readEntry)
  const keys = fields.array()
  if (entries.length + keys.length > limits.movedRows) fields.fail('too many rows')
  const each = new FieldReader(keys, keys.length)
  const absent = keys.map(() => readKey(each, 1))
  const version = fields.natural()
  const lastVersion = fields.natural()
  return { type: 'changes', entries, absent, version, lastVersion, bytesLeft: fields.natural() }
}

function readReportedSlots(array: unknown): ReportedSlots {
  const fields = new FieldReader(array, 3)
  const isServed = fields.flag()
  const epoch = fields.natural()
  return { isServed, epoch, slots: readSlots(fields) }
}

const cursorFields = ({ slot, after }: SlotCursor): PackableValue[] => [slot, after]

const nextFields = (next: SlotCursor | null): PackableValue => (next === null ? null : cursorFields(next))

const entryFields = ({ key, version, value, expiresAt, pinned }: StagedEntry): PackableValue[] => [
  key,
  version,
  encodeValue(value),
  expiresAt,
  pinned,
]

function readCursor(array: unknown): SlotCursor {
  const fields = new FieldReader(array, 2)
  return { slot: fields.natural(limits.slots - 1), after: readKey(fields, 0) }
}

/** Reads the cursor for the next page, which is nil on the last page. */
function readNext(fields: FieldReader): SlotCursor | null {
  const next = fields.arrayOrNull()
  return next === null ? null : readCursor(next)
}

function readEntry(array: unknown): StagedEntry {
  const fields = new FieldReader(array, 5)
  const key = readKey(fields, 1)
  const version = fields.positive()
  const value = decodeValue(fields.copy())
  const expiresAt = fields.natural()
  return { key, version, value, expiresAt, pinned: fields.flag() }
}

function readKey(fields: FieldReader, minLength: number): Uint8Array {
  const key = fields.copy()
  if (key.length < minLength || key.length > limits.storedKeyBytes) fields.fail('key length out of range')
  return key
}

function readSlots(fields: FieldReader): number[] {
  const slots = decodeSlots(fields.view())
  return slots.length === 0 ? fields.fail('empty slot list') : slots
}

function rows(fields: FieldReader): readonly unknown[] {
  const listed = fields.array()
  return listed.length > limits.movedRows ? fields.fail('too many rows') : listed
}

function naturals(fields: FieldReader): number[] {
  const listed = fields.array()
  const each = new FieldReader(listed, listed.length)
  return listed.map(() => each.natural())
}

function readDigests(fields: FieldReader, slots: number): SlotDigest[] {
  const listed = fields.array()
  if (listed.length !== 0 && listed.length !== 3 * slots) fields.fail('seal count does not match slot count')
  const each = new FieldReader(listed, listed.length)
  return Array.from({ length: listed.length / 3 }, () => ({
    count: each.natural(),
    low: each.u32(),
    high: each.u32(),
  }))
}
