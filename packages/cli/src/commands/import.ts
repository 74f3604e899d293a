// `quorate import FILE`
import { InvalidArgumentError } from 'commander'
import {
  type CallOptions,
  escapeLine,
  fetchKeyClockLeads,
  humanDuration,
  pluralize,
} from '@quorate/inspection'
import { choiceOption, integerBetween, parseTtl } from '../usage/arguments.ts'
import { WRITE_TIMEOUT_MS } from '../backup/bulk-writer.ts'
import { openRateLimiter } from '../backup/default-rate.ts'
import { SavedGenerations } from '../backup/saved-generations.ts'
import { includesSessions, selectionOf } from '../backup/selection.ts'
import { openRereadable } from '../backup/source.ts'
import { reportProgress } from '../backup/report-progress.ts'
import { reportFailure, tagScopeOption, withCache } from '../connection/client-options.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, PartlyDoneError, UsageError } from '../exit-code.ts'
import { storedCodec } from '../files/stored-value.ts'
import { countEvictions } from '../backup/cluster-stats.ts'
import { type CellType, cellTypes } from '../files/csv-cells.ts'
import { encodingNamed } from '../files/encodings.ts'
import { openEntryFile, withKeyPrefix } from '../files/entry-file.ts'
import { addFileOptions, type FileFlags, formatOf } from '../files/format-options.ts'
import {
  type ImportIndex,
  type ImportCounts,
  type ImportDeps,
  emptyImportCounts,
  importEntries,
  indexFile,
  selectedEntries,
} from '../files/import-entries.ts'
import { RefusalReporter } from '../files/refusal-reporter.ts'
import { type FileCodec, codecNames } from '../files/stored-value.ts'
import { type TimeZone, timeZoneNamed } from '../files/time-zone.ts'
import { Warnings } from '../files/warnings.ts'
import { databaseNamed, keyNamesOf } from '../keys/database-option.ts'
import { examples } from '../usage/help.ts'
import { formatCounts, perSecond } from '../operator/sizes.ts'
import { printOne } from '../terminal/output.ts'

interface ImportFlags extends FileFlags {
  readonly replace?: true
  readonly check?: true
  /** The TTL in ms. */
  readonly ttl?: number
  /** False if `--no-evict` was given. */
  readonly evict: boolean
  readonly codec: FileCodec
  readonly encoding?: string
  readonly columns?: readonly string[]
  readonly skipLines?: number
  readonly type?: CellType
  readonly quotes?: boolean
  readonly backslashEscapes?: true
  readonly ignoreType?: true
  readonly timeZone?: TimeZone
}

/** The default rate in entries per second, which matches the default rate of a restore. */
const RATE = 5_000

export const addImport: AddCommand = (program, context, finish) => {
  addFileOptions(program.command('import <file>'), RATE)
    .description('write JSON lines or CSV into a cluster; - is standard input; exits 1 if a line is refused')
    .option(
      '--columns <names>',
      'CSV: column names in order, such as key,-,value; - skips a column',
      parseNames,
    )
    .option('--skip-lines <count>', 'CSV: number of leading lines to skip', integerBetween(0, 100))
    .addOption(choiceOption('--type <type>', 'CSV: value type for rows that do not specify one', cellTypes))
    .option('--quotes', 'CSV: always treat quotes as enclosing cells (default: auto-detect)')
    .option('--no-quotes', 'CSV: treat quotes as ordinary characters')
    .option('--backslash-escapes', "CSV: read \\n, \\t and \\N as PostgreSQL's COPY and MySQL write them")
    .option(
      '--ignore-type',
      'JSON lines: also import lines whose "type" makes them look like a dump of Redis',
    )
    .option(
      '--time-zone <zone>',
      'time zone for timestamps that have no offset, for example UTC or Europe/Berlin',
      parseTimeZone,
    )
    .option(
      '--encoding <name>',
      'encoding of a file that is not Unicode, for example windows-1252',
      parseEncoding,
    )
    .addOption(
      choiceOption('--codec <name>', 'codec for lines that do not specify one', codecNames).default(
        'msgpack',
      ),
    )
    .option('--replace', 'overwrite existing keys, which are otherwise kept')
    .option('--ttl <duration>', 'give every entry this time to live, even if it has expired', parseTtl)
    .option('--no-evict', 'never evict the entries')
    .addOption(tagScopeOption())
    .option('--check', 'only read the file and list invalid lines; needs no cluster')
    .addHelpText(
      'after',
      examples(
        ['quorate import keys.jsonl', 'import the output of export or scan -o jsonl, keeping existing keys'],
        ['quorate import prices.csv --replace --ttl 1d', 'import a CSV file with key and value columns'],
        ['quorate import prices.csv --check', 'list the lines that would be refused'],
        [
          'quorate import items.csv --columns key,-,value --skip-lines 1',
          'import a CSV file with other column names',
        ],
      ),
    )
    .action(async (file: string, options: ImportFlags) => {
      finish(await reportFailure(context, options, () => importFrom(context, options, file)))
    })
}

const parseNames = (text: string): string[] => text.split(',').map((name) => name.trim())

function parseEncoding(text: string): string {
  try {
    return encodingNamed(text)
  } catch {
    throw new InvalidArgumentError(
      'Expected an encoding such as windows-1252, windows-1251, shift_jis, macintosh or utf-16le.',
    )
  }
}

function parseTimeZone(text: string): TimeZone {
  try {
    return timeZoneNamed(text)
  } catch {
    throw new InvalidArgumentError('Expected a time zone such as UTC, Europe/Berlin or +05:30.')
  }
}

interface IndexedImport extends ImportDeps, ImportIndex {
  readonly refusals: RefusalReporter
  readonly startedAt: number
}

async function importFrom(context: CliContext, options: ImportFlags, name: string): Promise<ExitCode> {
  const startedAt = performance.now()
  const handle = await openRereadable(context, name, 'import')
  try {
    const warnings = new Warnings()
    const file = await openEntryFile(
      handle,
      { ...options, format: formatOf(name, options), note: warnings.add },
      context.signal,
    )
    // A failed export can leave an empty pipe or an empty redirected file, and importing that must not appear to succeed.
    if (file.bytes === 0)
      throw new UsageError(`${name === '-' ? 'standard input' : name} is empty: nothing was done`)
    const refusals = new RefusalReporter(context, options.output, keyNamesOf(options).nameOf)
    const deps = {
      file: options.db === undefined ? file : withKeyPrefix(file, databaseNamed(options.db).prefix),
      select: selectionOf(options),
      includesSessions: includesSessions(options),
      generations: new SavedGenerations(),
      counts: emptyImportCounts(),
      refusals,
    }
    const progress = reportProgress(context, () => `checked ${pluralize(deps.counts.lines, 'line')}`)
    const index = await indexFile(deps, options.ttl).finally(() => progress.end())
    for (const text of warnings.all) context.err(`warning: ${escapeLine(text)}\n`)
    const indexed = { ...deps, ...index, startedAt }
    if (options.check) return await check(context, options, indexed)
    const work = (cache: CliCache, call: CallOptions) => write(context, options, indexed, cache, call)
    return await withCache(context, options, work, { codec: storedCodec })
  } finally {
    await handle.close()
  }
}

async function check(context: CliContext, options: ImportFlags, indexed: IndexedImport): Promise<ExitCode> {
  const { counts, last } = indexed
  for await (const { expiresAt = Infinity } of selectedEntries(indexed, last))
    counts[options.ttl === undefined && expiresAt <= Date.now() ? 'expired' : 'written'] += 1
  return printSummary(context, options, indexed, 0)
}

async function write(
  context: CliContext,
  options: ImportFlags,
  indexed: IndexedImport,
  cache: CliCache,
  { signal, timeout }: CallOptions,
): Promise<ExitCode> {
  const { counts } = indexed
  const { replace = false, evict, ttl, tagScope } = options
  const call = { signal, timeout: Math.max(WRITE_TIMEOUT_MS, timeout) }
  const [evictions, clockLeadOf, rateLimiter] = await Promise.all([
    countEvictions(cache, call),
    fetchKeyClockLeads(cache, call),
    openRateLimiter(context, options, { cache, call, chargedBytes: () => indexed.chargedBytes }),
  ])
  const startedAt = performance.now()
  const progress = reportProgress(context, () => progressOf(counts, performance.now() - startedAt))
  const target = { cache, call, rateLimiter, replace, evict, ttl, tagScope, clockLeadOf }
  const [end] = await Promise.allSettled([importEntries(indexed, target)])
  progress.end()
  // A failed import may already have changed the cluster, so print the summary before the error.
  const code = await printSummary(context, options, indexed, await evictions())
  if (end.status === 'fulfilled') return code
  const error: unknown = counts.written + counts.unknown > 0 ? new PartlyDoneError(end.reason) : end.reason
  const failure = await reportFailure(context, options, () => Promise.reject(error))
  return code === exitCodes.unknown && failure !== exitCodes.interrupted ? code : failure
}

function doneOf(counts: ImportCounts): number {
  return Object.values({ ...counts, lines: 0 }).reduce((sum, count) => sum + count, 0)
}

function progressOf(counts: ImportCounts, ms: number): string {
  const done = doneOf(counts)
  const left = done === 0 ? '' : `, about ${humanDuration((ms * (counts.lines - done)) / done)} left`
  return `${done} of ${pluralize(counts.lines, 'line')}, ${counts.refused} refused, ${perSecond(done, ms)}${left}`
}

async function printSummary(
  context: CliContext,
  options: ImportFlags,
  { counts, refusals, startedAt }: IndexedImport,
  evicted: number,
): Promise<ExitCode> {
  refusals.end()
  const ms = performance.now() - startedAt
  const notTried = counts.lines - doneOf(counts)
  if (evicted > 0)
    context.err(
      `warning: the cluster is full and evicted ${pluralize(evicted, 'entry')} during the import, possibly including imported ones; raise the limit with "quorate rebalance set --max-bytes SIZE"\n`,
    )
  const table = formatCounts([
    [
      counts.written,
      options.check
        ? 'to write; nothing was changed'
        : `written in ${humanDuration(ms)}, ${perSecond(counts.written, ms)}`,
    ],
    [counts.present, 'skipped because the key exists; use --replace to overwrite'],
    [counts.expired, 'expired; use --ttl to set a new time to live'],
    [counts.cleared, 'left out: cleared by Keyv, or saved without the generation of their namespace'],
    [counts.superseded, 'superseded by a later line with the same key'],
    [counts.locks, `left out: ${counts.locks === 1 ? 'a lock' : 'locks'}`],
    [
      counts.sessions,
      `left out: ${counts.sessions === 1 ? 'a session' : 'sessions'}; use --prefix '' to include sessions`,
    ],
    [counts.tagged, 'left out: tagged in another cluster, or in a scope that --tag-scope must name'],
    [counts.leftOut, 'left out by --prefix and --except'],
    [counts.refused, 'refused'],
    [counts.unknown, 'possibly written; run the same command again'],
    [notTried, 'not tried; run the same command again'],
  ])
  await printOne(context, options, {
    record: {
      ...counts,
      /** Lines not processed because the import stopped early. */
      notTried,
      /** All entries evicted during the import, not only imported ones. */
      evicted,
      /** The first 100 of the refused lines and unknown outcomes. */
      refusals: refusals.first,
      seconds: ms / 1_000,
    },
    table,
    name: null,
  })
  if (counts.unknown > 0) return exitCodes.unknown
  return counts.refused === 0 ? exitCodes.done : exitCodes.failed
}
