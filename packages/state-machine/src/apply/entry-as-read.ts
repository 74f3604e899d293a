// Shows a command with `visibleOnly` an entry as `get` sees it (docs/internals/tags.md, "Conditions").
import { decodeLargeValueHead, isTaggedValue, TAG_BYTES } from '@quorate/protocol'
import { contentOf } from '../entries/entry-content.ts'
import type { MaybeEntry } from '../entries/entry.ts'
import { entryWithoutWindow } from './stale-windows.ts'

/** Returns the entry without its stale window. Returns null for a placeholder, and after the time to live. */
export const entryAsRead = (key: Uint8Array, live: MaybeEntry, clock: number): MaybeEntry =>
  live === null || contentOf(live.value) === 'placeholder' ? null : entryWithoutWindow(key, live, clock)

/** Whether only a client can tell if `get` finds the entry. The header of a large value lies in its pages, and a plain string has none. */
export function mayBeHidden(entry: MaybeEntry): boolean {
  if (entry === null || !isMarkedAt(entry.value, 0)) return false
  const bytes = entry.value.subarray(1)
  return isTaggedValue(bytes) || decodeLargeValueHead(bytes)?.textAt === 0
}

/** Whether the encoded value at this offset begins as placeholders, headers and heads do. */
export const isMarkedAt = (bytes: Uint8Array, at: number): boolean =>
  bytes[at] === TAG_BYTES && bytes[at + 1] === 0xc1
