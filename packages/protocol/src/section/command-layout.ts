// One command in its section: `op u8 | flags u8 | keyLen u16 | valueLen u32 | sequence u32 | notAfter f64 | [ifVersion f64] | [ttl f64] | [by f64] | key | value`.
// This file writes commands, and `CommandCursor` reads them.
import assert from 'node:assert/strict'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import type { CommandBody } from '../command.ts'
import { limits } from '../limits.ts'
import { valueLength, writeValue } from '../value.ts'
import {
  CONDITION_MASK,
  FLOAT_BYTES,
  flagsOf,
  HAS_TTL,
  OP_DEL,
  OP_INCR,
  OP_PERSIST,
  OP_SET,
  OP_TOUCH,
  OP_TRANSACT,
  optionBytes,
  PINS,
  SETTLES,
  writeOptions,
} from './command-flags.ts'
import { changesBytes, writeChanges } from './transaction.ts'

export interface CommandForm<Op = CommandBody['op']> {
  readonly op: Op
  /** The op's number on the wire. */
  readonly code: number
  /** The flags that the command may have. Others have no meaning yet, and a later version may give them one. */
  readonly flags: number
}

export const commandForms: { readonly [Op in CommandBody['op']]: CommandForm<Op> } = {
  set: { op: 'set', code: OP_SET, flags: SETTLES | CONDITION_MASK | HAS_TTL | PINS },
  del: { op: 'del', code: OP_DEL, flags: SETTLES | CONDITION_MASK },
  incr: { op: 'incr', code: OP_INCR, flags: SETTLES },
  touch: { op: 'touch', code: OP_TOUCH, flags: SETTLES | CONDITION_MASK | HAS_TTL },
  persist: { op: 'persist', code: OP_PERSIST, flags: SETTLES | CONDITION_MASK },
  transact: { op: 'transact', code: OP_TRANSACT, flags: SETTLES },
}

/** Length of the fields up to and with `notAfter`. */
export const FIXED_BYTES = 20

/** Returns the length on the wire of a command with a key of `keyBytes`. */
export function commandBytes(command: CommandBody, keyBytes: number): number {
  const length = FIXED_BYTES + keyBytes + valueBytesOf(command)
  if (command.op === 'transact') return length
  return length + (command.op === 'incr' ? FLOAT_BYTES : optionBytes(command))
}

function valueBytesOf(command: CommandBody): number {
  if (command.op === 'transact') return changesBytes(command.changes)
  return command.op === 'set' ? valueLength(command.value) : 0
}

/**
 * Writes a command. `distance` is that of its sequence from the section's `firstSequence`: only the distance travels, so that a
 * long-lived session never runs out of numbers.
 */
export function writeCommand(
  writer: ByteWriter,
  key: Uint8Array,
  command: CommandBody,
  distance: number,
  notAfter: number,
  settles = false,
): void {
  if (key.length === 0 || key.length > limits.keyBytes)
    assert.fail(`key length out of range: ${key.length} bytes`)
  writer.u8(commandForms[command.op].code, 'op')
  const flags = command.op === 'incr' || command.op === 'transact' ? 0 : flagsOf(command)
  writer.u8(flags | (settles ? SETTLES : 0), 'flags')
  writer.u16(key.length, 'key length')
  writer.u32(valueBytesOf(command), 'value length')
  writer.u32(distance, 'sequence')
  writer.natural(notAfter, 'notAfter')
  if (command.op === 'incr') writer.integer(command.by, 'by')
  else if (command.op !== 'transact') writeOptions(writer, command)
  writer.raw(key)
  if (command.op === 'set') writeValue(writer, command.value)
  else if (command.op === 'transact') writeChanges(writer, command.changes)
}
