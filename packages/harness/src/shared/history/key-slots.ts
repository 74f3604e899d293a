// The slots of a workload's keys.
import { encodeKey, slotOf } from '@quorate/protocol'

export const slotsOf = (keys: readonly string[]): number[] =>
  [...new Set(keys.map((key) => slotOf(encodeKey(key))))].toSorted((left, right) => left - right)
