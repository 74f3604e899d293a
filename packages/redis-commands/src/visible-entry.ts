// What Redis commands see of the entries of `getOrSet`: no placeholder, and no stale window (docs/internals/loads.md, "Stale windows"). A
// command that writes an entry with a window therefore stores it without one.
import {
  decodeLargeValueHead,
  endOfTtl,
  isPlaceholder,
  pageKey,
  windowOf,
  withoutWindow,
} from '@quorate/protocol'
import { type DraftEntry, isLazy } from './draft-entry.ts'
import type { Row } from './draft-rows.ts'
import type { ProgramHost } from './host.ts'

/** Returns null for a placeholder, and after the time to live. A large value keeps its head, and `stringOrNull` skips the header in its pages. */
export function visible(entry: DraftEntry | null, row: Row, host: ProgramHost): DraftEntry | null {
  if (entry === null || isLazy(entry.value) || entry.value.type === 'integer') return entry
  if (isPlaceholder(entry.value.bytes)) return null
  const head = decodeLargeValueHead(entry.value.bytes)
  if (head === null) return withoutWindow(entry, host.now)
  // Reading a page is costly, so only a value that a loader has stored, and that is no plain string, is examined.
  if (head.textAt > 0 || entry !== row.stored || host.read(row.key, row.name, false)?.entryClass !== 'loaded')
    return entry
  const page = host.read(pageKey(host.slot, head.id, 0), undefined, false)?.value
  // The first byte of a page is its mark.
  const window = page?.type === 'bytes' ? windowOf({ type: 'bytes', bytes: page.bytes.subarray(1) }) : null
  if (window === null) return entry
  const expiresAt = endOfTtl(window, entry.expiresAt)
  return expiresAt <= host.now ? null : { ...entry, expiresAt }
}
