// The options that `export` and `import` share.
import path from 'node:path'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { choiceOption, parseRate } from '../usage/arguments.ts'
import type { RateFlags } from '../backup/default-rate.ts'
import { ENTRY_BYTES_MIN } from '../backup/rate-limiter.ts'
import type { SelectionFlags } from '../backup/selection.ts'
import { addSelection } from '../backup/selection-options.ts'
import { addClientOptions } from '../connection/client-options.ts'
import { type DatabaseFlags, databaseOption } from '../keys/database-option.ts'
import { type DecimalMark, decimalMarks } from './csv-cells.ts'

const formatNames = ['jsonl', 'csv'] as const
export type FormatName = (typeof formatNames)[number]

export interface FileFlags extends DatabaseFlags, SelectionFlags, RateFlags {
  readonly format?: FormatName
  readonly delimiter?: string
  readonly decimal?: DecimalMark
}

/** `rate` is the default for `--rate`, in entries per second. */
export const addFileOptions = (command: Command, rate: number): Command =>
  addSelection(addClientOptions(command))
    .addOption(databaseOption())
    .addOption(
      new Option('--rate <entries>', 'entries per second; a large entry counts once per kB; 0: no limit')
        .argParser(parseEntryRate)
        .implies({ isRateGiven: true })
        .default(rate * ENTRY_BYTES_MIN, `${rate} while other clients call`),
    )
    .addOption(
      choiceOption('--format <name>', 'file format, if the extension does not indicate it', formatNames),
    )
    .option('--delimiter <character>', 'CSV: the character between cells, or tab', parseDelimiter)
    .addOption(choiceOption('--decimal <mark>', 'CSV: the decimal mark of numbers', decimalMarks))

const byExtension: Readonly<Record<string, FormatName>> = {
  '.csv': 'csv',
  '.tsv': 'csv',
  '.jsonl': 'jsonl',
  '.ndjson': 'jsonl',
  '.json': 'jsonl',
}

export const extensionOf = (file: string): string => path.extname(file).toLowerCase()

/** Returns the format implied by the flags or the file extension. */
export const formatOf = (file: string, { format, delimiter, decimal }: FileFlags): FormatName | undefined =>
  format ?? byExtension[extensionOf(file)] ?? ((delimiter ?? decimal) === undefined ? undefined : 'csv')

/** Parses a number of entries per second, or a byte rate with a unit as in `backup` and `restore`. */
function parseEntryRate(text: string): number {
  const [, entries] = /^(\d{1,9})(?:\/s)?$/.exec(text) ?? []
  if (entries !== undefined) return Number(entries) * ENTRY_BYTES_MIN
  if (/^[\d.]+\s*[km]i?b(?:\/s)?$/i.test(text)) return parseRate(text)
  throw new InvalidArgumentError(
    'Expected a number of entries such as 5000, a size such as 5MB, or 0 for no limit.',
  )
}

function parseDelimiter(text: string): string {
  if (/^(?:tab|\\t|\t)$/i.test(text)) return '\t'
  if (/^[,;|]$/.test(text)) return text
  throw new InvalidArgumentError(`Expected ',', ';', '|' or tab.`)
}
