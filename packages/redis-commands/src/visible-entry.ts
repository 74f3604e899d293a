// What Redis commands see of stored entries. Of those of `getOrSet`, they see no placeholder, and no stale window (docs/internals/loads.md, "Stale windows"). A
// command that writes an entry with a window therefore stores it without one.
import {
  deadlineSummaryAt,
  decodeLargeValueHead,
  endOfTtl,
  isPastSummary,
  isPlaceholder,
  pageKey,
  type ProgramEntry,
  windowOf,
  withoutWindow,
} from '@quorate/protocol'
import { type DraftEntry, draftEntry, isLazy } from './draft-entry.ts'
import type { Row } from './draft-rows.ts'
import { HeadValue } from './formats/head.ts'
import type { ProgramHost } from './host.ts'

/** In a draft, a hash whose fields expire has the key's own deadline. `effectsOf` gives it that of its last field again. */
export function storedEntryOf(entry: ProgramEntry, host: ProgramHost): DraftEntry | null {
  const { value, expiresAt, pinned } = entry
  const summary = value.type === 'bytes' ? deadlineSummaryAt(value.bytes) : null
  // A large program may read hundreds of thousands of heads, whose objects would take much of its memory.
  if (summary === null) return host.large ? entry : draftEntry(HeadValue.wrap(value), expiresAt, pinned)
  if (!isPastSummary(summary, host.now))
    return draftEntry(HeadValue.wrap(value), summary.own === Infinity ? 0 : summary.own, pinned)
  host.sawExpiry?.(Math.min(summary.own, summary.last))
  return null
}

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
