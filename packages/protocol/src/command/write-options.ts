// What a write's condition and time to live mean. The fast path of `set`, the other commands and the program that writes a large value
// all use these rules.
import type { Condition } from './command.ts'
import { unreachable } from '../unreachable.ts'

/** The types of condition. The index of each type is its number on the wire. */
export const conditionTypes: readonly Condition['type'][] = ['always', 'ifVersion', 'ifAbsent', 'ifPresent']

/** `version` is that of the key's entry. It is 0 if the entry is missing or has expired, and no entry has version 0. */
export function conditionHolds(condition: Condition, version: number): boolean {
  switch (condition.type) {
    case 'always':
      return true
    case 'ifVersion':
      return version !== 0 && version === condition.version
    case 'ifAbsent':
      return version === 0
    case 'ifPresent':
      return version !== 0
    default:
      return unreachable(condition)
  }
}

/** Returns `clock + ttl`, capped so that the deadline is always a safe integer. */
export function deadlineAfter(clock: number, ttl: number): number {
  return Math.min(clock + ttl, Number.MAX_SAFE_INTEGER)
}
