// Shortens a put to the bytes that it changes, so that a small edit of a page or of a long string makes a small log entry.
import type { Effect, LoggedEffect, ProgramEntry, SpliceRange } from '@quorate/protocol'

/** A splice must save at least this much, because it is slower to apply. */
const SAVED_BYTES_MIN = 64
/** Equal stretches are first skipped in blocks, which native code compares. */
const BLOCK_BYTES = 256
/** A change that spans less is logged as one range. */
const SPLIT_BYTES_MIN = 1_024

export function spliced(effect: Effect, before: ProgramEntry | null): LoggedEffect {
  if (effect.op !== 'put' || effect.value.type !== 'bytes' || before?.value.type !== 'bytes') return effect
  const next = effect.value.bytes
  const { buffer, byteOffset, length } = before.value.bytes
  const common = Math.min(length, next.length)
  if (common < SAVED_BYTES_MIN) return effect
  const old = Buffer.from(buffer, byteOffset, length)
  const hasEqualBlock = (oldAt: number, nextAt: number): boolean =>
    old.compare(next, nextAt, nextAt + BLOCK_BYTES, oldAt, oldAt + BLOCK_BYTES) === 0
  let head = 0
  while (head + BLOCK_BYTES <= common && hasEqualBlock(head, head)) head += BLOCK_BYTES
  while (head < common && old[head] === next[head]) head += 1
  let tail = 0
  while (
    head + tail + BLOCK_BYTES <= common &&
    hasEqualBlock(length - tail - BLOCK_BYTES, next.length - tail - BLOCK_BYTES)
  )
    tail += BLOCK_BYTES
  while (head + tail < common && old[length - 1 - tail] === next[next.length - 1 - tail]) tail += 1
  const { key, expiresAt, pinned, entryClass } = effect
  const span = {
    offset: head,
    removed: length - head - tail,
    inserted: next.subarray(head, next.length - tail),
  }
  const maySplit = common - head - tail >= SPLIT_BYTES_MIN
  const ranges = maySplit ? splitAtEqualBytes(span, old) : [span]
  // A split saves at least one block.
  if (ranges.length === 1 && head + tail < SAVED_BYTES_MIN) return effect
  return { op: 'splice', key, expiresAt, pinned, entryClass, ranges }
}

/**
 * Leaves out the stretches of a range in which old and new bytes are equal at the same offsets. This finds the bits of a Bloom filter, and
 * the length and the end of a string after an `APPEND`. The last range has the whole change of length.
 */
function splitAtEqualBytes({ offset, removed, inserted }: SpliceRange, value: Buffer): SpliceRange[] {
  const old = value.subarray(offset, offset + removed)
  const common = Math.min(removed, inserted.length)
  const hasEqualBlock = (at: number): boolean =>
    at + BLOCK_BYTES <= common && old.compare(inserted, at, at + BLOCK_BYTES, at, at + BLOCK_BYTES) === 0
  const ranges: SpliceRange[] = []
  let start = 0
  for (let at = 0; at < common; at += BLOCK_BYTES) {
    if (!hasEqualBlock(at)) continue
    let end = at
    while (end > start && old[end - 1] === inserted[end - 1]) end -= 1
    ranges.push({ offset: offset + start, removed: end - start, inserted: inserted.subarray(start, end) })
    while (hasEqualBlock(at)) at += BLOCK_BYTES
    while (at < common && old[at] === inserted[at]) at += 1
    start = at
  }
  ranges.push({ offset: offset + start, removed: removed - start, inserted: inserted.subarray(start) })
  return ranges
}
