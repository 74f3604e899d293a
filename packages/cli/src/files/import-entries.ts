// Imports a file in two passes. The first reads the whole file without changing anything, and the second writes the last line for each key
// (docs/operations/files.md, "What an import does").
//
// If the last line of a key is refused or has expired, the key is not written. An entry keeps its deadline by the cluster's clock, plus
// the time that its write takes. Expired entries do not count against the rate. A failed write is listed after 20 s of retries.
import type { CallOptions } from '@quorate/inspection'
import { isCollectionKey, limits, pinnedDatabaseOf, QuorateError } from '@quorate/protocol'
import { type BulkWriteDeps, FAILED_MAX, writeEntries } from '../backup/bulk-writer.ts'
import { originOfTags, SavedOrigins } from '../backup/foreign-tags.ts'
import { chargeOf } from '../backup/rate-limiter.ts'
import type { SavedGenerations } from '../backup/saved-generations.ts'
import { isSession, type KeySelection } from '../backup/selection.ts'
import type { CliCache } from '../context.ts'
import { HintedError } from '../exit-code.ts'
import type { Line } from './entry.ts'
import type { EntryFile } from './entry-file.ts'
import { LastLineIndex } from './last-lines.ts'
import type { RefusalReporter } from './refusal-reporter.ts'
import { ShardClocks } from './shard-clocks.ts'
import { isCollection, isLock, sizeOf } from './stored-value.ts'

/** `lines` is the total. Each processed line is also included in exactly one of the other counters. */
export interface ImportCounts {
  /** Lines in the file, excluding the header and empty lines. A CSV row is one line. */
  lines: number
  /** Entries that were written, or that would be attempted without `--check`. */
  written: number
  /** Existing keys that were kept. */
  present: number
  expired: number
  /** Skipped Keyv entries: their namespace was cleared before the export, or the file lacks the namespace's generation key. */
  cleared: number
  /** Lines whose key reappears in a later line. */
  superseded: number
  locks: number
  /** Entries of a session store, which would sign users in again. `--prefix` includes them. */
  sessions: number
  /** Tagged entries of another cluster, or of a file whose scopes are neither `--tag-scope` nor prefixes of their keys. Always 0 with `--check`. */
  tagged: number
  /** Lines that `--prefix` and `--except` exclude, and the state of tags. */
  leftOut: number
  refused: number
  /** Writes that may have happened. */
  unknown: number
}

export const emptyImportCounts = (): ImportCounts => ({
  lines: 0,
  written: 0,
  present: 0,
  expired: 0,
  cleared: 0,
  superseded: 0,
  locks: 0,
  sessions: 0,
  tagged: 0,
  leftOut: 0,
  refused: 0,
  unknown: 0,
})

export interface ImportDeps {
  readonly file: EntryFile
  readonly select: KeySelection
  readonly includesSessions: boolean
  /** Populated by `indexFile`. */
  readonly generations: SavedGenerations
  readonly counts: ImportCounts
  readonly refusals: Pick<RefusalReporter, 'add'>
}

type EntryLine = Extract<Line, { type: 'entry' }>

export interface ImportIndex {
  readonly last: LastLineIndex
  readonly origins: SavedOrigins
  /** An estimate of the bytes that the rate limiter will charge. It counts a repeated key by its first line. */
  readonly chargedBytes: number
}

/**
 * The first pass: reads the whole file and indexes its lines. With a `ttl`, expired entries will be written too.
 * @throws HintedError for an error that affects more than one line.
 */
export async function indexFile(
  { file, select, generations, counts }: ImportDeps,
  ttl: number | undefined,
): Promise<ImportIndex> {
  const last = new LastLineIndex(file.bytes)
  const expiredUntil = ttl === undefined ? Date.now() : -Infinity
  const origins = new SavedOrigins()
  let chargedBytes = 0
  for await (const lines of file.lines()) {
    counts.lines += lines.length
    for (const line of lines) {
      const { key } = line
      if (key !== null && select({ key }) !== null) continue
      if (line.type === 'invalid' && line.hint !== undefined)
        throw new HintedError(`line ${line.line}: ${line.reason}`, line.hint)
      if (key === null) continue
      const isFirst = last.add(key, line.line)
      if (line.type !== 'entry') continue
      generations.add(line)
      origins.add(line)
      if (isFirst && (line.expiresAt ?? Infinity) > expiredUntil)
        chargedBytes += chargeOf(sizeOf(key, line.stored))
    }
  }
  return { last, origins, chargedBytes }
}

/** Reads the file again, yields the entries to write, and tallies all other lines in `counts`. */
export async function* selectedEntries(
  deps: ImportDeps,
  last: LastLineIndex,
  isForeign = false,
): AsyncGenerator<EntryLine> {
  const { file, select, includesSessions, counts, refusals } = deps
  for await (const lines of file.lines()) {
    for (const line of lines) {
      const { key } = line
      if (key !== null && select({ key }) !== null) counts.leftOut += 1
      else if (line.type === 'invalid') {
        counts.refused += 1
        refusals.add(line.line, key, line.reason)
      } else if (!last.isLast(line.key, line.line)) counts.superseded += 1
      else if (line.type === 'lock' || isLock(line.stored)) counts.locks += 1
      else if (
        !includesSessions &&
        isSession(line.key, line.stored, (line.expiresAt ?? line.ttl) !== undefined)
      )
        counts.sessions += 1
      else if (isForeign && originOfTags(line) !== undefined) counts.tagged += 1
      else if (isCollection(line.stored) || isCollectionKey(line.key)) {
        counts.refused += 1
        refusals.add(
          line.line,
          key,
          'this is a part of a Redis collection, which only backup and restore can copy',
        )
      } else yield line
    }
  }
}

export interface ImportTarget extends Pick<BulkWriteDeps<EntryLine>, 'call' | 'rateLimiter' | 'replace'> {
  /** Must use the `raw` codec. */
  readonly cache: Pick<CliCache, 'set' | 'shardMap'>
  readonly evict: boolean
  readonly tagScope: string | undefined
  /** A TTL in ms that overrides each entry's own expiry. */
  readonly ttl: number | undefined
  /** Returns how far the log clock of the key's shard is ahead of the wall clock, in ms. */
  readonly clockLeadOf: (key: Uint8Array) => number
}

/** The second pass: writes the selected entries. On failure, the entries already written are kept. */
export function importEntries(deps: ImportDeps & ImportIndex, target: ImportTarget): Promise<void> {
  const { last, origins } = deps
  const { cache, evict, ttl, clockLeadOf } = target
  const clocks = new ShardClocks(cache)
  const ttlOf = async (entry: EntryLine, call: CallOptions): Promise<number | undefined> => {
    if (entry.expiresAt === undefined) return entry.ttl
    const now = await clocks.now(entry.key, call).catch((error: unknown) => {
      // The outcome is `not-done`, because only the clock request failed and the entry itself was never sent.
      throw error instanceof QuorateError ? new QuorateError(error.code, 'not-done', error.message) : error
    })
    return Math.min(entry.expiresAt + clockLeadOf(entry.key) - now, limits.ttlMs)
  }
  return writeEntries(
    {
      ...deps,
      ...target,
      // A second attempt would hide an unknown outcome, which an import reports.
      attemptsMax: 1,
      sizeOf: ({ key, stored }) => sizeOf(key, stored),
      optionsOf: async (entry, call) => ({
        ttl: ttl ?? (await ttlOf(entry, call)),
        evict: pinnedDatabaseOf(entry.key) === undefined && (entry.evict ?? evict),
      }),
      onFailure: failureRecorder(deps),
    },
    selectedEntries(deps, last, origins.areForeign(cache.shardMap().clusterId, target.tagScope)),
  )
}

/** Returns a function that lists a failed write, and throws once `FAILED_MAX` writes have failed for reasons other than their value. */
function failureRecorder({ counts, refusals }: ImportDeps): BulkWriteDeps<EntryLine>['onFailure'] {
  let failed = 0
  return ({ line, key }, { code, outcome, message }) => {
    counts[outcome === 'unknown' ? 'unknown' : 'refused'] += 1
    refusals.add(line, key, `${code} (${outcome}): ${message}`, outcome)
    if (code === 'VALUE_INVALID' || code === 'VALUE_TOO_LARGE') return
    failed += 1
    if (failed < FAILED_MAX) return
    const hint =
      code === 'NOT_ALLOWED'
        ? 'use a token with the write right; if it is limited to some keys, select them with --prefix'
        : 'run "quorate doctor" to diagnose the cluster, then run the same command again'
    throw new QuorateError(code, outcome, `stopped after ${FAILED_MAX} failed writes: ${message}`, { hint })
  }
}
