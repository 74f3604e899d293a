// The value of a rate limit's entry. It is the MessagePack of `{ quorateLimit: [[expiresAt, cost], ...] }` in one fixed layout, so that
// clients of every release can read it, and replicas agree on its bytes whatever library they run.
import { transientCopy } from '../bytes/allocate.ts'
import { utf8 } from '../bytes/text.ts'
import { hasAt } from '../bytes/starts-with.ts'

/** The total cost of some allowed calls, which counts against the limit until `expiresAt`, in ms on the log clock. */
export type LimitBucket = readonly [expiresAt: number, cost: number]

/** The maximum number of buckets in a value. It is part of the stored format, so a change needs a new level. */
export const LIMIT_BUCKETS_MAX = 33

const PAIR = 0x92
const FLOAT = 0xcb
/** Ends with the high byte of the array's length. */
const PREFIX = Uint8Array.of(0x81, 0xac, ...utf8('quorateLimit'), 0xdc, 0)
const HEAD_BYTES = PREFIX.length + 1
const BUCKET_BYTES = 19

/** Returns the length of a value with this many buckets. */
export const limitValueBytes = (buckets: number): number => HEAD_BYTES + buckets * BUCKET_BYTES

/** Returns true if the value in `bytes[at..at + length)` begins like that of a rate limit. */
export const isLimitValue = (bytes: Uint8Array, at: number, length: number): boolean =>
  length > HEAD_BYTES && bytes[at + 1] === PREFIX[1] && hasAt(bytes, at, PREFIX)

/** Shared by all calls, so that a command allocates no `DataView`. */
const scratch = new Uint8Array(limitValueBytes(LIMIT_BUCKETS_MAX))
const view = new DataView(scratch.buffer)

/** Encodes buckets that are sorted by expiry. Copy the result before keeping it, because it may be part of a pool. */
export function encodeLimitValue(buckets: readonly LimitBucket[]): Uint8Array {
  scratch.set(PREFIX)
  scratch[PREFIX.length] = buckets.length
  let at = HEAD_BYTES
  for (const [expiresAt, cost] of buckets) {
    scratch[at] = PAIR
    scratch[at + 1] = FLOAT
    view.setFloat64(at + 2, expiresAt)
    scratch[at + 10] = FLOAT
    view.setFloat64(at + 11, cost)
    at += BUCKET_BYTES
  }
  return transientCopy(scratch.subarray(0, at))
}

/**
 * Returns the buckets, or null if the value is not a rate limit's. A client can `set` any bytes, so this checks all that apply relies on:
 * the numbers are positive safe integers, the expiries ascend, and the total cost is safe too.
 */
export function decodeLimitValue(bytes: Uint8Array): LimitBucket[] | null {
  const count = bytes[PREFIX.length] ?? 0
  if (count > LIMIT_BUCKETS_MAX || bytes.length !== limitValueBytes(count)) return null
  if (!PREFIX.every((byte, at) => bytes[at] === byte)) return null
  scratch.set(bytes)
  const buckets: LimitBucket[] = []
  let previous = 0
  let total = 0
  for (let at = HEAD_BYTES; at < bytes.length; at += BUCKET_BYTES) {
    if (bytes[at] !== PAIR || bytes[at + 1] !== FLOAT || bytes[at + 10] !== FLOAT) return null
    const expiresAt = view.getFloat64(at + 2)
    const cost = view.getFloat64(at + 11)
    if (!isIntegerAbove(expiresAt, previous) || !isIntegerAbove(cost, 0)) return null
    buckets.push([expiresAt, cost])
    previous = expiresAt
    total += cost
  }
  return Number.isSafeInteger(total) ? buckets : null
}

const isIntegerAbove = (value: number, bound: number): boolean => Number.isSafeInteger(value) && value > bound
