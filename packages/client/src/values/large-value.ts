// Recognizes the values that exceed a row, and their heads (docs/internals/collections.md, "Large values").
import { isLargeValueHead, limits, type Value } from '@quorate/protocol'

export const isLarge = (value: Value): boolean =>
  value.type === 'bytes' && value.bytes.byteLength > limits.valueBytes

/** Whether the value is only the head of a large one. No codec may get it, because some would return it as the user's value. */
export const isLargeHead = (value: Value | null): boolean =>
  value?.type === 'bytes' && isLargeValueHead(value.bytes)

/** The key of an internal option of `set`, which matters only if the value is large. */
export const IF_LARGE: unique symbol = Symbol('ifLarge')

export interface IfLargeOption {
  /** `refuse` is for a `getOrSet` without `allowLarge`. With `keep`, the entry keeps its `evict` flag, and without `ttl` its time to live. */
  readonly [IF_LARGE]?: 'refuse' | 'keep'
}
