// What commands, and the changes of a transaction, have in common on the wire: ops, flags, and the fields that flags announce.
import assert from 'node:assert/strict'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import { type Change, commandForms, type Condition, type KeyCommandBody } from '../command.ts'
import { limits } from '../limits.ts'
import { unreachable } from '../unreachable.ts'

export const OP_SET: number = commandForms.set.code
export const OP_DEL: number = commandForms.del.code
export const OP_TOUCH: number = commandForms.touch.code
export const OP_PERSIST: number = commandForms.persist.code
/** Only in a transaction. */
export const OP_CHECK = 7

export const CONDITION_MASK = 0b011
export const IF_VERSION = 1
export const IF_ABSENT = 2
export const IF_PRESENT = 3
export const HAS_TTL = 0b100
/** Flag of a set whose entry is never evicted. */
export const PINS = 0b1000
/** Flag of a marked command, whatever its op (`Command.settles`). */
export const SETTLES = 0b1_0000

/** Flag of a set in a transaction which replaces nothing but the value. */
export const KEEPS = 0b10_0000

export const FLOAT_BYTES = 8

export type KeyBody = KeyCommandBody | Omit<Extract<Change, { op: 'check' }>, 'key'>

export function hasTtl(command: KeyBody): command is Extract<KeyCommandBody, { op: 'set' | 'touch' }> {
  return command.op === 'touch' || (command.op === 'set' && command.ttl !== 0)
}

export function flagsOf(command: KeyBody): number {
  const pins = command.op === 'set' && command.evict === false ? PINS : 0
  const options = pins | (hasTtl(command) ? HAS_TTL : 0)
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

/** Returns the length of the fields that the flags announce. */
export const optionBytes = (command: KeyBody): number =>
  (command.condition.type === 'ifVersion' ? FLOAT_BYTES : 0) + (hasTtl(command) ? FLOAT_BYTES : 0)

export function writeOptions(writer: ByteWriter, command: KeyBody): void {
  if (command.condition.type === 'ifVersion') writer.natural(command.condition.version, 'ifVersion')
  if (!hasTtl(command)) return
  if (command.ttl > limits.ttlMs) assert.fail(`ttl too large: ${command.ttl} ms`)
  writer.positive(command.ttl, 'ttl')
}

/** Returns the condition that the flags name. `version` counts only for `IF_VERSION`. */
export function conditionOf(flags: number, version: number): Condition {
  switch (flags & CONDITION_MASK) {
    case IF_VERSION:
      return { type: 'ifVersion', version }
    case IF_ABSENT:
      return { type: 'ifAbsent' }
    case IF_PRESENT:
      return { type: 'ifPresent' }
    default:
      return { type: 'always' }
  }
}
