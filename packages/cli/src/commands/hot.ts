// `quorate hot`
import { Option } from 'commander'
import {
  type HotResponse,
  humanBytes,
  labelledKey,
  pluralize,
  prefixAccesses,
  prefixSizes,
  unsampledBytes,
} from '@quorate/inspection'
import { KeyMap } from '@quorate/protocol'
import { secondsMax } from '@quorate/server'
import { integerBetween } from '../usage/arguments.ts'
import { useStdoutColor, reportFailure } from '../connection/client-options.ts'
import type { AddCommand, CliContext } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { addReportOptions, fetchReports, type ReportOptions } from '../one-node/fetch-reports.ts'
import { printList } from '../terminal/output.ts'
import { showProgress } from '../terminal/progress.ts'
import { formatTable } from '../terminal/table.ts'

interface HotOptions extends ReportOptions {
  readonly seconds: number
  readonly prefix?: string
}

export const addHot: AddCommand = (program, context, finish) => {
  addReportOptions(program.command('hot'))
    .description(
      'find the busiest and the largest keys and prefixes; nodes sample only while the command runs',
    )
    .addOption(
      new Option('--seconds <count>', 'how long to sample')
        .default(10)
        .argParser(integerBetween(1, secondsMax)),
    )
    .option(
      '--prefix <text>',
      'count only the keys with this prefix, in any Redis database, and group them below it',
    )
    .addHelpText(
      'after',
      examples(
        ['quorate hot', 'sample the dev cluster for ten seconds'],
        ['quorate hot --prefix keyv:keyv:', 'see which groups of keys below a prefix are large, or miss'],
        ['quorate hot --endpoints 10.0.0.1:7400', 'sample all nodes of another cluster'],
      ),
    )
    .action(async (options: HotOptions) => {
      finish(
        await reportFailure(context, options, async () => {
          const reports = await sampleHotKeys(context, options)
          /** @json hot, GET /hot */
          await printList(context, options, {
            records: reports,
            names: reports.flatMap(({ busiestKeys }) => busiestKeys.map(({ key }) => key)),
            table: () => tables(reports, useStdoutColor(context, options)),
          })
          return exitCodes.done
        }),
      )
    })
}

async function sampleHotKeys(context: CliContext, options: HotOptions): Promise<HotResponse[]> {
  const { seconds, timeout, prefix = '' } = options
  const progress = showProgress(context, () => `sampling for ${seconds} s`)
  try {
    return (await fetchReports(
      context,
      options,
      `/hot?${new URLSearchParams({ seconds: String(seconds), prefix }).toString()}`,
      timeout + seconds * 1000,
    )) as HotResponse[]
  } finally {
    progress.end()
  }
}

/** The maximum number of rows per table. */
const rowsMax = 10

function tables(reports: readonly HotResponse[], color: boolean): string {
  const sum = (name: 'operations' | 'entries' | 'entriesSeen'): number =>
    reports.reduce((all, report) => all + report[name], 0)
  const operations = sum('operations')
  const percentOf = (count: number): string => `${((100 * count) / Math.max(1, operations)).toFixed(1)} %`
  const table = (heads: readonly string[], rows: readonly (readonly string[])[]): string =>
    rows.length === 0
      ? ''
      : formatTable(
          [heads, ...rows.slice(0, rowsMax).map(([key = '', ...cells]) => [labelledKey(key), ...cells])],
          color,
        )
  // Merge the nodes' reports. A key is counted by its leader, and by each Redis port that merges commands on it.
  const keys = summed(reports.flatMap((one) => one.busiestKeys.map((of) => [of.key, of.operations] as const)))
  const prefixes = summed(
    reports.flatMap((one) => one.busiestPrefixes.map((of) => [of.prefix, of.operations] as const)),
  )
  const largest = summed(reports.flatMap((one) => one.largestKeys.map((of) => [of.key, of.bytes] as const)))
  const accesses = prefixAccesses(reports)
  const accessHeads = ['READS', 'MISSES', 'WRITES']
  const accessCells = (prefix: string): string[] => {
    const { reads = 0, misses = 0, writes = 0 } = accesses.get(prefix) ?? {}
    return [reads, misses, writes].map(String)
  }
  const unsampled = unsampledBytes(reports)
  const seconds = Math.max(...reports.map((report) => report.seconds))
  return [
    `${reports.map(({ node }) => node).join(', ')}: ${pluralize(operations, 'key')} read or written in ${seconds} s\n`,
    table(
      ['BUSIEST KEYS', 'OPERATIONS', 'SHARE'],
      keys.map(([key, count]) => [key, String(count), percentOf(count)]),
    ),
    table(
      ['BUSIEST PREFIXES', 'OPERATIONS', 'SHARE', ...accessHeads],
      prefixes.map(([prefix, count]) => [prefix, String(count), percentOf(count), ...accessCells(prefix)]),
    ),
    table(
      ['MOST MISSED PREFIXES', ...accessHeads],
      [...accesses]
        .filter(([, { misses }]) => misses > 0)
        .map(([prefix]) => [prefix, ...accessCells(prefix)]),
    ),
    `${sum('entriesSeen')} of ${pluralize(sum('entries'), 'entry')} ${sum('entries') === 1 ? 'was' : 'were'} scanned to find the largest keys\n`,
    unsampled === 0
      ? ''
      : `The sample did not reach ${humanBytes(unsampled)}, so any prefix may be larger. More --seconds reach further.\n`,
    table(
      ['LARGEST KEYS', 'BYTES'],
      largest.map(([key, bytes]) => [key, humanBytes(bytes)]),
    ),
    table(
      ['LARGEST PREFIXES', unsampled === 0 ? 'ABOUT' : 'AT LEAST'],
      prefixSizes(reports).map(({ name, bytes }) => [
        name,
        bytes === null ? 'too few samples' : humanBytes(bytes),
      ]),
    ),
  ]
    .filter((text) => text !== '')
    .join('\n')
}

type Counts = readonly (readonly [name: string, count: number])[]

function summed(counts: Counts): Counts {
  const sums = new KeyMap<string, number>()
  for (const [name, count] of counts) sums.set(name, (sums.get(name) ?? 0) + count)
  return [...sums].toSorted(([, one], [, other]) => other - one)
}
