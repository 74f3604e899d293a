// The layout of a command within a section: `op u8 | flags u8 | keyLen u16 | valueLen u32 | sequence u32 | notAfter f64 | [ifVersion f64] |
// [ttl f64] | [operands f64] | key | value`. From version 2 of a section on, `sequence u32` is `sequence u16 | predecessor u16`. This file writes
// commands, and `CommandCursor` reads them.
import assert from 'node:assert/strict'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import {
  type CommandBody,
  type CommandForm,
  commandForms,
  type CommandOption,
  isKeyCommand,
  type NumericCommandBody,
} from '../command/command.ts'
import { limits } from '../limits.ts'
import { valueLength, writeValue } from '../values/value.ts'
import {
  CLASS_MASK,
  CONDITION_MASK,
  FLOAT_BYTES,
  flagsOf,
  HAS_TTL,
  IF_LOADED,
  optionBytes,
  PINS,
  SETTLES,
  VISIBLE_ONLY,
  writeOptions,
} from './command-flags.ts'
import { changesBytes, writeChanges } from './transaction.ts'
import { U16_MAX } from '../bytes/numbers.ts'

/** A row of `commandForms`, prepared for the codec. */
export interface CommandLayout extends Pick<CommandForm, 'code' | 'level'> {
  readonly op: CommandBody['op']
  /** The mask of flags that are valid for the command. The other bits are reserved for later releases. */
  readonly flags: number
  readonly operands: readonly string[]
}

const optionFlags: Readonly<Record<CommandOption, number>> = {
  condition: CONDITION_MASK,
  ttl: HAS_TTL,
  evict: PINS,
  entryClass: CLASS_MASK,
  ifLoaded: IF_LOADED,
}

export const commandLayouts = Object.fromEntries(
  Object.entries<CommandForm>(commandForms).map(([op, { code, level, options = {}, operands = {} }]) => {
    const flags = (Object.keys(options) as CommandOption[]).reduce(
      (all, option) => all | optionFlags[option],
      SETTLES | VISIBLE_ONLY,
    )
    return [op, { op, code, level, flags, operands: Object.keys(operands) } as CommandLayout]
  }),
) as Readonly<Record<CommandBody['op'], CommandLayout>>

/** The size of the fields up to and including `notAfter`. */
export const FIXED_BYTES = 20

const expansions = Object.values(commandLayouts).map(({ op, level, operands }) => ({
  level,
  bytes: (commandForms[op].storedBytesMax ?? 0) - FIXED_BYTES - operands.length * FLOAT_BYTES,
}))

/**
 * Returns the maximum by which a stored key and value are longer than their command; negative if they are always shorter. Only commands up
 * to `level` count, so that a newer command does not change which plain writes a full shard admits.
 */
export function commandExpansionMax(level: number): number {
  let max = -FIXED_BYTES
  for (const expansion of expansions) if (expansion.level <= level) max = Math.max(max, expansion.bytes)
  return max
}

/** Returns the length on the wire of a command with a key of `keyBytes`. */
export function commandBytes(command: CommandBody, keyBytes: number): number {
  const length = FIXED_BYTES + keyBytes + valueBytesOf(command)
  if (isKeyCommand(command)) return length + optionBytes(command)
  return length + commandLayouts[command.op].operands.length * FLOAT_BYTES
}

function valueBytesOf(command: CommandBody): number {
  if (command.op === 'transact') return changesBytes(command.changes)
  return command.op === 'set' ? valueLength(command.value) : 0
}

/**
 * Returns the 32 bits that hold a command's distances from the section's `firstSequence` and from its predecessor, which is 0 if there is
 * none. Only distances are encoded, so that a long-lived session never overflows the field.
 */
export function sequenceField(sequence: number, firstSequence: number, predecessor: number): number {
  const distance = sequence - firstSequence
  if (predecessor === 0) return distance
  if (distance > U16_MAX || predecessor >= sequence || sequence - predecessor > U16_MAX)
    assert.fail(`the sequence ${sequence} cannot have the predecessor ${predecessor}`)
  return distance + (sequence - predecessor) * (U16_MAX + 1)
}

/** Writes a command. `sequence` is the result of `sequenceField`. */
export function writeCommand(
  writer: ByteWriter,
  key: Uint8Array,
  command: CommandBody,
  sequence: number,
  notAfter: number,
  settles = false,
): void {
  if (key.length === 0 || key.length > limits.storedKeyBytes)
    assert.fail(`key length out of range: ${key.length} bytes`)
  const { code, operands } = commandLayouts[command.op]
  const hasOptions = isKeyCommand(command)
  writer.u8(code, 'op')
  const flags = hasOptions
    ? flagsOf(command)
    : command.op !== 'transact' && command.evict === false
      ? PINS
      : 0
  writer.u8(flags | (settles ? SETTLES : 0) | (command.visibleOnly === true ? VISIBLE_ONLY : 0), 'flags')
  writer.u16(key.length, 'key length')
  writer.u32(valueBytesOf(command), 'value length')
  writer.u32(sequence, 'sequence')
  writer.natural(notAfter, 'notAfter')
  if (hasOptions) writeOptions(writer, command)
  else if (command.op !== 'transact') writeOperands(writer, command, operands)
  writer.raw(key)
  if (command.op === 'set') writeValue(writer, command.value)
  else if (command.op === 'transact') writeChanges(writer, command.changes)
}

function writeOperands(writer: ByteWriter, command: NumericCommandBody, names: readonly string[]): void {
  const fields: Readonly<Record<string, unknown>> = command
  for (const name of names) writer.integer(fields[name] as number, name)
}
