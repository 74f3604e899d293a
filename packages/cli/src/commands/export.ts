// `quorate export FILE`
import path from 'node:path'
import {
  type CallOptions,
  escapeLine,
  escapeText,
  fetchKeyClockLeads,
  humanBytes,
  humanDuration,
  pluralize,
} from '@quorate/inspection'
import { warnOfCompressedName } from '../backup/compression.ts'
import { type BackupSink, openFileDestination, outputDestination } from '../backup/destination.ts'
import { chargeOfAllShards, openRateLimiter } from '../backup/default-rate.ts'
import { reportProgress } from '../backup/report-progress.ts'
import { tagScopeOption, withCache } from '../connection/client-options.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { storedCodec } from '../files/stored-value.ts'
import { mayHavePinnedEntries } from '../backup/cluster-stats.ts'
import { csvFormat } from '../files/csv-writer.ts'
import { type ExportCounts, exportEntries, hasPinnedEntry } from '../files/export-entries.ts'
import { addFileOptions, extensionOf, type FileFlags, formatOf } from '../files/format-options.ts'
import { jsonLines } from '../files/json-lines.ts'
import { RefusalReporter } from '../files/refusal-reporter.ts'
import { keyNamesOf } from '../keys/database-option.ts'
import { examples } from '../usage/help.ts'
import { formatCounts, perSecond } from '../operator/sizes.ts'
import { printOne } from '../terminal/output.ts'

interface ExportFlags extends FileFlags {
  readonly force?: true
}

/** The default rate in entries per second, which matches the default rate of a backup. */
const RATE = 10_000

export const addExport: AddCommand = (program, context, finish) => {
  addFileOptions(program.command('export <file>'), RATE)
    .description(
      'write entries as JSON lines or CSV; - is standard output; unlike backup, does not read from a snapshot',
    )
    .option('--force', 'replace an existing file once the new one is complete')
    .addOption(tagScopeOption())
    .addHelpText(
      'after',
      examples(
        ['quorate export keys.jsonl', 'export all entries with their expiry times'],
        ['quorate export keys.jsonl --db 0', 'export the strings of the --redis port under their own keys'],
        ['quorate export prices.csv --prefix price:', 'export strings and numbers for a spreadsheet'],
        [
          `quorate export prices.csv --delimiter ';' --decimal comma`,
          'export with decimal commas, as in 1,5',
        ],
        ['quorate export - | quorate import - --endpoints new:7400', 'copy all entries to another cluster'],
      ),
    )
    .action(async (file: string, options: ExportFlags) => {
      const work = (cache: CliCache, call: CallOptions) => exportTo(context, options, file, cache, call)
      finish(await withCache(context, options, work, { codec: storedCodec }))
    })
}

async function exportTo(
  context: CliContext,
  options: ExportFlags,
  file: string,
  cache: CliCache,
  call: CallOptions,
): Promise<ExitCode> {
  const { delimiter = extensionOf(file) === '.tsv' ? '\t' : ',', decimal } = options
  const names = keyNamesOf(options)
  const chargedBytes = options.prefix === undefined ? chargeOfAllShards : () => 0
  const [mayHavePinned, clockLeadOf, rateLimiter] = await Promise.all([
    mayHavePinnedEntries(cache, call),
    fetchKeyClockLeads(cache, call),
    openRateLimiter(context, options, { cache, call, chargedBytes }),
  ])
  const source = { cache, call, selection: options, names, rateLimiter }
  const format =
    formatOf(file, options) === 'csv'
      ? csvFormat({ delimiter, decimal }, mayHavePinned && (await hasPinnedEntry(source)))
      : jsonLines
  const destination =
    file === '-' ? standardOutput(context) : await openFileDestination(file, options.force === true)
  const innerFormat = formatOf(path.parse(file).name, options) ?? 'jsonl'
  warnOfCompressedName(context, file, `quorate export - --format ${innerFormat}`)
  const counts: ExportCounts = { entries: 0, bytes: 0, locks: 0, collections: 0, leftOut: 0, refused: 0 }
  const refusals = new RefusalReporter(context, options.output)
  const startedAt = performance.now()
  const rate = (): string => perSecond(counts.entries, performance.now() - startedAt)
  const line = (): string => `${pluralize(counts.entries, 'entry')}, ${humanBytes(counts.bytes)}, ${rate()}`
  // Hide the progress line if the entries are printed to a terminal, because it would overwrite them.
  const progress = file === '-' && context.screen.outIsTerminal ? null : reportProgress(context, line)
  try {
    await exportEntries({ ...source, format, destination, counts, refusals, clockLeadOf })
  } finally {
    progress?.end()
    refusals.end()
  }
  const ms = performance.now() - startedAt
  const { entries, bytes, locks, collections, leftOut, refused } = counts
  const where = file === '-' ? 'standard output' : escapeLine(file)
  const table = formatCounts([
    [entries, `written to ${where}: ${humanBytes(bytes)} in ${humanDuration(ms)}, ${rate()}`],
    [locks, `left out: ${locks === 1 ? 'a lock' : 'locks'}`],
    [collections, `left out: ${collections === 1 ? 'a Redis collection' : 'Redis collections'}`],
    [leftOut, 'left out by --except, or as the state of tags'],
    [refused, 'refused; use --format jsonl to export every entry'],
  ])
  if (entries === 0 && options.prefix?.some((text) => text.includes('*')) === true)
    context.err('hint: --prefix takes a literal prefix, not a pattern\n')
  if (collections > 0) context.err(collectionsMessage(collections))
  // If the export goes to standard output, print the summary to standard error.
  await printOne(file === '-' ? { ...context, out: context.err } : context, options, {
    record: {
      file,
      ...counts,
      /** The first 100 of the refused entries. */
      refusals: refusals.first,
      seconds: ms / 1_000,
    },
    table,
    name: file,
  })
  return refused + collections === 0 ? exitCodes.done : exitCodes.failed
}

const collectionsMessage = (count: number): string =>
  `error: the export lacks ${pluralize(count, 'Redis collection')}\n` +
  'hint: "quorate backup" saves collections too; to export only the other entries, name the collections with --except\n'

/** Escapes the output on a terminal, which would otherwise interpret escape sequences in CSV cells. */
function standardOutput(context: CliContext): BackupSink {
  const shown = (bytes: Uint8Array): void =>
    context.out(escapeText(Buffer.from(bytes).toString().replaceAll('\r\n', '\n')))
  return outputDestination(context.screen.outIsTerminal ? { ...context, outBytes: shown } : context, 'export')
}
