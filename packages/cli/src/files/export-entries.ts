// Writes scanned entries to a file, such that an incomplete export cannot be mistaken for a complete one (docs/operations/files.md, "What
// an export holds").
//
// The file gets its name only when it is complete, and only its owner can read it.
//
// A scan shows no single moment, as a backup does. In return, an export reads only one prefix, and works with a token for that prefix.
import { setTimeout as sleep } from 'node:timers/promises'
import type { CallOptions } from '@quorate/inspection'
import { QuorateError, READ_AHEAD, SKIPS_INVALIDATED } from '@quorate/protocol'
import type { BackupSink } from '../backup/destination.ts'
import type { EntryRateLimiter } from '../backup/rate-limiter.ts'
import { type ScannedCache, scanSelected } from '../backup/scan-selected.ts'
import { type SelectionFlags, selectionOf } from '../backup/selection.ts'
import { ClearedKeyvEntries } from './cleared-keyv-entries.ts'
import { type ExportedEntry, type Format, type StoredValue, InvalidEntryError } from './entry.ts'
import { interrupted } from '../exit-code.ts'
import type { KeyNames } from '../keys/database-option.ts'
import type { RefusalReporter } from './refusal-reporter.ts'
import { isCollection, isLock, sizeOf } from './stored-value.ts'

export interface ExportCounts {
  entries: number
  /** Size of the file. */
  bytes: number
  /** Locks, which are never exported. */
  locks: number
  /** Redis hashes, sets, sorted sets, lists and streams, which only a backup can hold. */
  collections: number
  /** Entries that `--except` excludes, and the state of tags. */
  leftOut: number
  /** Entries that CSV cannot hold. */
  refused: number
}

export interface ExportSource {
  /** Must use `storedCodec`. */
  readonly cache: ScannedCache
  readonly call: CallOptions
  readonly selection: SelectionFlags
  readonly names: KeyNames
  readonly rateLimiter: EntryRateLimiter
}

export interface ExportDeps extends ExportSource {
  readonly format: Format
  readonly destination: BackupSink
  readonly counts: ExportCounts
  readonly refusals: Pick<RefusalReporter, 'add'>
  /** Returns how far the log clock of the key's shard is ahead of the wall clock, in ms. */
  readonly clockLeadOf: (key: Uint8Array) => number
}

/** The number of characters to buffer before each write. */
const WRITE_CHARACTERS = 65_536

/** Updates `counts` as it progresses. */
export async function exportEntries(deps: ExportDeps): Promise<void> {
  const { destination, counts, format } = deps
  const write = async (text: string): Promise<void> => {
    const bytes = Buffer.from(text)
    counts.bytes += bytes.length
    await destination.write(bytes)
  }
  try {
    let text = format.head
    for await (const line of linesOf(deps)) {
      if (text.length < WRITE_CHARACTERS) text += line
      else {
        // Output sent to a pipe cannot be retracted. So every write except the last ends mid-line, which lets an import detect a truncated
        // export.
        await write(text + line.slice(0, 1))
        text = line.slice(1)
      }
    }
    await write(text)
    await destination.finish()
  } catch (error) {
    await destination.discard()
    throw error
  }
}

/** Scans until it finds an entry with `evict: false` that an export would write. */
export async function hasPinnedEntry(source: ExportSource): Promise<boolean> {
  const select = selectionOf(source.selection)
  for await (const { key, stored, evict } of entriesOf(source))
    if (evict === false && select({ key }) === null && !isLock(stored) && !isCollection(stored)) return true
  return false
}

async function* linesOf(deps: ExportDeps): AsyncGenerator<string> {
  const { selection, format, counts, refusals, clockLeadOf, names } = deps
  const select = selectionOf(selection)
  for await (const entry of entriesOf(deps)) {
    if (select(entry) !== null) counts.leftOut += 1
    else if (isLock(entry.stored)) counts.locks += 1
    else if (isCollection(entry.stored)) counts.collections += 1
    else {
      const key = names.nameOf(entry.key)
      try {
        const expiresAt = entry.expiresAt === undefined ? undefined : entry.expiresAt - clockLeadOf(entry.key)
        yield format.lineOf({ ...entry, key, expiresAt })
        counts.entries += 1
      } catch (error) {
        if (!(error instanceof InvalidEntryError)) throw error
        counts.refused += 1
        refusals.add(null, key, error.message)
      }
    }
  }
}

/** Yields the entries of the selected prefixes that readers still find, no faster than `rateLimiter` allows. */
async function* entriesOf({
  cache,
  call,
  selection,
  names,
  rateLimiter,
}: ExportSource): AsyncGenerator<ExportedEntry> {
  try {
    const options = { ...call, [READ_AHEAD]: true, [SKIPS_INVALIDATED]: true }
    const cleared = new ClearedKeyvEntries(cache, call)
    const scanned = scanSelected(cache, (selection.prefix ?? ['']).map(names.storedKey), options)
    for await (const { key, value, version, expiresAt, evict } of scanned) {
      const stored = value as StoredValue
      const waitMs = rateLimiter.consumeOne(sizeOf(key, stored))
      if (waitMs > 0) await sleep(waitMs, undefined, { signal: call.signal }).catch(() => undefined)
      if (call.signal.aborted) throw interrupted()
      if (!(await cleared.has({ key, stored }))) yield { key, stored, version, expiresAt, evict }
    }
  } catch (error) {
    if (!(error instanceof QuorateError) || error.code !== 'NOT_ALLOWED') throw error
    const hint = 'use a token with the read right; if it is limited to some keys, select them with --prefix'
    throw new QuorateError(error.code, error.outcome, error.message, { hint })
  }
}
