// The wire encoding that commands and transaction changes have in common: opcodes, flags, and the optional fields that flags enable.
import assert from 'node:assert/strict'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import {
  type TransactionChange,
  commandForms,
  type Condition,
  type KeyCommandBody,
} from '../command/command.ts'
import { limits } from '../limits.ts'
import { unreachable } from '../unreachable.ts'
import { conditionTypes } from '../command/write-options.ts'
import { CLASS_CODE_MAX, classCodeOf, classOfCode, type EntryClass } from '../values/entry-class.ts'

export const OP_SET: number = commandForms.set.code
export const OP_DEL: number = commandForms.del.code
export const OP_TOUCH: number = commandForms.touch.code
export const OP_PERSIST: number = commandForms.persist.code
/** This opcode is valid only inside a transaction. */
export const OP_CHECK = 7

export const CONDITION_MASK = 0b011
export const IF_VERSION: number = conditionTypes.indexOf('ifVersion')
const IF_ABSENT = conditionTypes.indexOf('ifAbsent')
const IF_PRESENT = conditionTypes.indexOf('ifPresent')
export const HAS_TTL = 0b100
/** Marks a command whose entry must never be evicted. */
export const PINS = 0b1000
/** Encodes `Command.settles`. Valid with every op. */
export const SETTLES = 0b1_0000
/** Encodes `visibleOnly`. Valid with every op, in a section of version 3. */
export const VISIBLE_ONLY = 0b10_0000

/** These bits hold the code of the entry's class. */
export const CLASS_MASK = 0b1100_0000
const CLASS_SHIFT = 6
/** Encodes `ifLoaded` of a `del`, as the code of that class. */
export const IF_LOADED = 0b0100_0000

/** Returns false if the flags have a class that this release, or the version of their section, lacks. */
export const hasValidClass = (flags: number, hasClasses: boolean): boolean =>
  flags >> CLASS_SHIFT <= (hasClasses ? CLASS_CODE_MAX : 0)

export const classFlags = (entryClass: EntryClass | undefined): number =>
  classCodeOf(entryClass) << CLASS_SHIFT

export const classOfFlags = (flags: number): EntryClass | undefined => classOfCode(flags >> CLASS_SHIFT)

export const FLOAT_BYTES = 8

export type KeyBody = KeyCommandBody | Omit<Extract<TransactionChange, { op: 'check' }>, 'key'>

export function hasTtl(command: KeyBody): command is Extract<KeyCommandBody, { op: 'set' | 'touch' }> {
  return command.op === 'touch' || (command.op === 'set' && command.ttl !== 0)
}

export function flagsOf(command: KeyBody): number {
  const pins = command.op === 'set' && command.evict === false ? PINS : 0
  const entryClass = command.op === 'set' || command.op === 'touch' ? command.entryClass : undefined
  const ifLoaded = command.op === 'del' && command.ifLoaded === true ? IF_LOADED : 0
  const options = pins | ifLoaded | classFlags(entryClass) | (hasTtl(command) ? HAS_TTL : 0)
  switch (command.condition.type) {
    case 'always':
      return options
    case 'ifVersion':
      return options | IF_VERSION
    case 'ifAbsent':
      return options | IF_ABSENT
    case 'ifPresent':
      return options | IF_PRESENT
    default:
      return unreachable(command.condition)
  }
}

/** Returns the encoded size of the command's optional fields. */
export const optionBytes = (command: KeyBody): number =>
  (command.condition.type === 'ifVersion' ? FLOAT_BYTES : 0) + (hasTtl(command) ? FLOAT_BYTES : 0)

export function writeOptions(writer: ByteWriter, command: KeyBody): void {
  if (command.condition.type === 'ifVersion') writer.natural(command.condition.version, 'ifVersion')
  if (!hasTtl(command)) return
  if (command.ttl > limits.ttlMs) assert.fail(`ttl too large: ${command.ttl} ms`)
  writer.positive(command.ttl, 'ttl')
}

/** Returns the condition encoded in `flags`. `version` is used only for `IF_VERSION`. */
export function conditionOf(flags: number, version: number): Condition {
  const type = conditionTypes[flags & CONDITION_MASK] ?? 'always'
  return type === 'ifVersion' ? { type, version } : { type }
}
