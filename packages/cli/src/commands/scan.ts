// `quorate scan [PREFIX]`
import { isUtf8 } from 'node:buffer'
import {
  displayKey,
  escapeLine,
  formatValue,
  humanDuration,
  type InspectedEntry,
  toJson,
} from '@quorate/inspection'
import { integerBetween } from '../usage/arguments.ts'
import {
  addClientOptions,
  type ClientOptions,
  tagScopeOption,
  useStdoutColor,
  withCache,
} from '../connection/client-options.ts'
import { shellCommand } from '../bin-path.ts'
import type { AddCommand, CliContext } from '../context.ts'
import {
  type DatabaseFlags,
  databaseOption,
  databaseWords,
  keyNamesOf,
  hintAtDatabases,
  type KeyNames,
} from '../keys/database-option.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { jsonToYaml, nameLine, type OutputFormat } from '../terminal/output.ts'
import { truncateLastColumn, formatTable } from '../terminal/table.ts'

interface ScanFlags extends DatabaseFlags {
  readonly limit?: number
}

/** The number of rows printed per batch. Column widths are computed separately for each batch. */
const ROWS_MAX = 1_000
/** A batch is also flushed at this many characters, because a thousand large values could take gigabytes. */
const CHARACTERS_MAX = 1_048_576

export const addScan: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('scan [prefix]'))
    .description('list the entries with a key prefix; --timeout applies to each page of up to 1,000')
    .option('--limit <n>', 'stop after this many entries', integerBetween(1, Number.MAX_SAFE_INTEGER))
    .addOption(databaseOption())
    .addOption(tagScopeOption())
    .addHelpText(
      'after',
      examples(
        ['quorate scan user:', 'list keys, versions and values; a terminal also shows each time to live'],
        ['quorate scan session: --db 0', 'list keys of the --redis port'],
        ['quorate scan user: -o jsonl', 'stream one JSON object per entry'],
        ['quorate scan -o name --limit 10', 'list ten arbitrary keys'],
      ),
    )
    .action(async (prefix: string | undefined, options: ScanFlags) => {
      finish(
        await withCache(context, options, async (cache, call) => {
          const names = keyNamesOf(options)
          const stored = names.storedKey(prefix ?? '')
          const found = cache.scan(new TextEncoder().encode(stored), { ...call, limit: options.limit })
          const count = await printEntries(context, options, named(found, names))
          if (count > 0) return exitCodes.done
          if (prefix?.includes('*')) context.err(hintForPattern(prefix, options))
          await hintAtDatabases(context, cache, options, call)
          return exitCodes.done
        }),
      )
    })
}

/** Yields the entries under their names. */
async function* named(
  found: AsyncIterable<InspectedEntry>,
  { nameOf }: KeyNames,
): AsyncGenerator<InspectedEntry> {
  for await (const entry of found) yield { ...entry, key: nameOf(entry.key) }
}

/** Suggests a prefix scan to a user who typed `*` as a wildcard. The scan treats `*` literally, because keys may contain it. */
function hintForPattern(pattern: string, options: ScanFlags): string {
  const start = pattern.slice(0, pattern.indexOf('*'))
  const command = shellCommand([
    'quorate',
    'scan',
    ...(start === '' ? [] : [start]),
    ...databaseWords(options),
  ])
  return `hint: scan takes a literal prefix, not a pattern: ${escapeLine(command)}\n`
}

/** Streams entries to the output as they arrive, because their number is not known in advance. Resolves with the number printed. */
async function printEntries(
  context: CliContext,
  options: ClientOptions,
  found: AsyncIterable<InspectedEntry>,
): Promise<number> {
  const printed = { rows: 0 }
  const print = async (rows: readonly Row[]): Promise<boolean> => {
    context.out(await textOf(context, options, rows, printed.rows === 0))
    printed.rows += rows.length
    return context.drainOutput()
  }
  if (options.output === 'json') context.out('[')
  let rows: Row[] = []
  let characters = 0
  try {
    for await (const entry of found) {
      const row = rowOf(entry, options.output)
      rows.push(row)
      characters += row.key.length + row.text.length
      if (rows.length < ROWS_MAX && characters < CHARACTERS_MAX) continue
      if (!(await print(rows))) return printed.rows
      rows = []
      characters = 0
    }
  } catch (error) {
    // Print the entries received before the failure. The error message, and the missing `]` in JSON, show that the output is incomplete.
    if (rows.length > 0) await print(rows)
    throw error
  }
  if (rows.length > 0 || printed.rows === 0) await print(rows)
  if (options.output === 'json') context.out(']\n')
  return printed.rows
}

/** An entry buffered for printing. The value is held as text, because the size of a decoded value cannot be measured. */
interface Row {
  readonly key: Uint8Array
  readonly version: number
  /** The time to live in ms, or undefined if the entry never expires. */
  readonly ttl: number | undefined
  /** The formatted value for table output, an empty string for `-o name`, or else the whole entry as JSON. */
  readonly text: string
}

function rowOf({ key, value, version, expiresAt, ttl, evict }: InspectedEntry, output: OutputFormat): Row {
  if (output === 'name') return { key, version, ttl, text: '' }
  if (output === 'table') return { key, version, ttl, text: formatValue(value) }
  const record = { key: isUtf8(key) ? Buffer.from(key).toString() : key, value, version, expiresAt, evict }
  return { key, version, ttl, text: toJson(record) }
}

const ttlText = (ttl: number | undefined): string => (ttl === undefined ? 'none' : humanDuration(ttl))

async function textOf(
  context: CliContext,
  options: ClientOptions,
  rows: readonly Row[],
  isFirst: boolean,
): Promise<string> {
  const strings = rows.map(({ text }) => text)
  switch (options.output) {
    case 'table': {
      // Scripts take everything after the second column as the value, so a pipe gets no further column.
      const onTerminal = (cell: string): string[] => (context.screen.outIsTerminal ? [cell] : [])
      const cells = rows.map(({ key, version, ttl, text }) => [
        displayKey(key),
        String(version),
        ...onTerminal(ttlText(ttl)),
        text,
      ])
      const table = isFirst ? [['KEY', 'VERSION', ...onTerminal('TTL'), 'VALUE'], ...cells] : cells
      return formatTable(truncateLastColumn(table, context.screen), useStdoutColor(context, options))
    }
    case 'name':
      return rows.map(({ key }) => nameLine(context, displayKey(key))).join('')
    case 'json':
      return `${isFirst ? '' : ','}${strings.join(',')}`
    case 'jsonl':
      return strings.map((text) => `${text}\n`).join('')
    case 'yaml':
      return jsonToYaml(`[${strings.join(',')}]`)
  }
}
