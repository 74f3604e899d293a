// Shortens a put to the bytes that it changes, so that a small edit of a page or of a long string makes a small log entry.
import type { Effect, LoggedEffect, ProgramEntry } from '@quorate/protocol'

/** A splice must save at least this much, because it is slower to apply. */
const SAVED_BYTES_MIN = 64
/** Equal stretches are first skipped in blocks, which native code compares. */
const BLOCK_BYTES = 256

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
  if (head + tail < SAVED_BYTES_MIN) return effect
  const { key, expiresAt, pinned } = effect
  const inserted = next.subarray(head, next.length - tail)
  return { op: 'splice', key, expiresAt, pinned, offset: head, removed: length - head - tail, inserted }
}
