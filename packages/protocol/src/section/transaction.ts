// Encodes and decodes a transaction's changes, which occupy the command's value field: `count u16`, then for each change
// `op u8 | flags u8 | keyLen u16 | valueLen u32 | [ifVersion f64] | [ttl f64] | key | value`.
import assert from 'node:assert/strict'
import type { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import type { TransactionChange } from '../command/command.ts'
import { limits } from '../limits.ts'
import { slotOf } from '../keys/slot.ts'
import { readValue, valueLength, writeValue } from '../values/value.ts'
import {
  CLASS_MASK,
  classOfFlags,
  CONDITION_MASK,
  conditionOf,
  flagsOf,
  HAS_TTL,
  hasValidClass,
  IF_LOADED,
  IF_VERSION,
  OP_CHECK,
  OP_DEL,
  OP_PERSIST,
  OP_SET,
  OP_TOUCH,
  optionBytes,
  PINS,
  writeOptions,
} from './command-flags.ts'
import { compareBytes } from '../bytes/off-heap.ts'

/** The changes follow their count. */
export const FIRST_CHANGE_AT = 2
/** The size of a change's fixed fields, which precede the optional fields. */
const FIXED_BYTES = 8

const ops = { set: OP_SET, del: OP_DEL, touch: OP_TOUCH, persist: OP_PERSIST, check: OP_CHECK } as const

const valueBytesOf = (change: TransactionChange): number =>
  change.op === 'set' ? valueLength(change.value) : 0

/** This bit of a change's op encodes `asRead`. */
const AS_READ = 0b1000_0000
/** These bits of the flags hold the index of `keeps` in `keepsByCode`. */
const KEEPS_MASK = 0b11_0000
const KEEPS_SHIFT = 4
const keepsByCode = [undefined, 'deadline', true, 'pin'] as const
/** The only one of these bits that a section without classes may have. */
const KEEPS = keepsByCode.indexOf(true) << KEEPS_SHIFT

const keepsFlags = (change: TransactionChange): number =>
  change.op === 'set' ? keepsByCode.indexOf(change.keeps) << KEEPS_SHIFT : 0

export const changeBytes = (change: TransactionChange): number =>
  FIXED_BYTES + optionBytes(change) + change.key.length + valueBytesOf(change)

export const changesBytes = (changes: readonly TransactionChange[]): number =>
  changes.reduce((sum, change) => sum + changeBytes(change), FIRST_CHANGE_AT)

export function writeChanges(writer: ByteWriter, changes: readonly TransactionChange[]): void {
  if (changes.length === 0 || changes.length > limits.sectionCommands)
    assert.fail(`number of changes in a transaction out of range: ${changes.length}`)
  writer.u16(changes.length, 'changes')
  for (const change of changes) {
    const { key } = change
    if (key.length === 0 || key.length > limits.storedKeyBytes)
      assert.fail(`key length out of range: ${key.length} bytes`)
    writer.u8(ops[change.op] | (change.asRead === true ? AS_READ : 0), 'op')
    writer.u8(flagsOf(change) | keepsFlags(change), 'flags')
    writer.u16(key.length, 'key length')
    writer.u32(valueBytesOf(change), 'value length')
    writeOptions(writer, change)
    writer.raw(key)
    if (change.op === 'set') writeValue(writer, change.value)
  }
}

/**
 * Reads the changes in the next `length` bytes. Keys and values are views. `key` is the key of the enclosing command, and must equal the
 * first change's key.
 */
export function readChanges(
  reader: ByteReader,
  length: number,
  key: Uint8Array,
  hasClasses: boolean,
): TransactionChange[] {
  const end = reader.offset + length
  const count = reader.u16()
  if (count === 0 || count > limits.sectionCommands) reader.fail('number of changes out of range')
  const changes: TransactionChange[] = []
  const slot = slotOf(key)
  for (let left = count; left > 0; left -= 1) {
    const change = readChange(reader, hasClasses)
    const before = changes.at(-1)?.key
    const isInOrder = before === undefined ? isSame(change.key, key) : compareBytes(before, change.key) < 0
    if (!isInOrder) reader.fail('transaction keys are not in ascending order')
    if (slotOf(change.key) !== slot) reader.fail('transaction keys are not all in one slot')
    changes.push(change)
  }
  if (reader.offset !== end) reader.fail('transaction length does not match its header')
  return changes
}

const isSame = (one: Uint8Array, other: Uint8Array): boolean => compareBytes(one, other) === 0

function readChange(reader: ByteReader, hasClasses: boolean): TransactionChange {
  const code = reader.u8()
  const op = hasClasses ? code & ~AS_READ : code
  const flags = readFlags(reader, op, hasClasses)
  if (!hasValidClass(flags, hasClasses)) reader.fail('unknown flag')
  const entryClass = classOfFlags(flags)
  const keyBytes = reader.u16()
  if (keyBytes === 0 || keyBytes > limits.storedKeyBytes) reader.fail('key length out of range')
  const valueBytes = reader.u32()
  if (op !== OP_SET && valueBytes !== 0) reader.fail('this op does not take a value')
  const condition = conditionOf(flags, (flags & CONDITION_MASK) === IF_VERSION ? reader.natural() : 0)
  const ttl = (flags & HAS_TTL) === 0 ? 0 : reader.positive()
  if (ttl > limits.ttlMs) reader.fail('ttl too large')
  const common = { key: reader.view(keyBytes), condition, asRead: code !== op || undefined }
  switch (op) {
    case OP_DEL:
      return { op: 'del', ...common, ifLoaded: (flags & IF_LOADED) !== 0 || undefined }
    case OP_TOUCH:
      return { op: 'touch', ...common, ttl, entryClass }
    case OP_PERSIST:
      return { op: 'persist', ...common }
    case OP_CHECK:
      return { op: 'check', ...common }
    default: {
      const value = readValue(reader, valueBytes, 'view')
      const evict = (flags & PINS) === 0 ? undefined : false
      return {
        op: 'set',
        ...common,
        value,
        ttl,
        evict,
        entryClass,
        keeps: keepsByCode[(flags & KEEPS_MASK) >> KEEPS_SHIFT],
      }
    }
  }
}

function readFlags(reader: ByteReader, op: number, hasClasses: boolean): number {
  switch (op) {
    case OP_SET: {
      const flags = reader.flags(
        CONDITION_MASK | HAS_TTL | PINS | (hasClasses ? KEEPS_MASK : KEEPS) | CLASS_MASK,
      )
      const isContradictory = !hasClasses && (flags & KEEPS) !== 0 && (flags & (HAS_TTL | PINS)) !== 0
      return isContradictory ? reader.fail('a set with keeps cannot also have a ttl or evict: false') : flags
    }
    case OP_TOUCH: {
      const flags = reader.flags(CONDITION_MASK | HAS_TTL | CLASS_MASK)
      return (flags & HAS_TTL) === 0 ? reader.fail('touch requires a ttl') : flags
    }
    case OP_DEL:
      return reader.flags(CONDITION_MASK | IF_LOADED)
    case OP_PERSIST:
    case OP_CHECK:
      return reader.flags(CONDITION_MASK)
    default:
      return reader.fail('unknown op')
  }
}
