// Positions in the log: segment number and offset in one float64. Segments are never renumbered, because peers take a smaller position for
// an old copy.
//
// A position has 64 bits, but lies on a block boundary. Its lowest 12 bits are therefore 0, and a float64 holds the other 52 exactly.
// Compare positions, but never add to one. A record may start anywhere in a block, so it has a `RecordLocation` instead.
import assert from 'node:assert/strict'
import { BLOCK_BYTES } from './limits.ts'
import type { LogPosition } from './log.ts'

const OFFSETS = 2 ** 32
/** The highest segment number that a batch header can hold. With 64 MiB segments, it is reached after writing 256 PiB. */
export const SEGMENT_MAX: number = 2 ** 32 - 1

export function positionOf(segment: number, offset: number): LogPosition {
  if (segment > SEGMENT_MAX || offset >= OFFSETS || offset % BLOCK_BYTES !== 0)
    assert.fail(`offset ${offset} of segment ${segment} has no exact position`)
  return segment * OFFSETS + offset
}

/** True for a non-negative safe integer, and for a block boundary from segment 2^21 on. */
export function isLogPosition(value: unknown): value is LogPosition {
  if (typeof value !== 'number' || value < 0) return false
  return Number.isSafeInteger(value) || (value % BLOCK_BYTES === 0 && segmentOf(value) <= SEGMENT_MAX)
}

export function segmentOf(position: LogPosition): number {
  return Math.floor(position / OFFSETS)
}

export function offsetOf(position: LogPosition): number {
  return position % OFFSETS
}
