// `quorate hot`
import { type HotReport, labelOf } from '@quorate/page'
import { Option } from 'commander'
import { KeyMap } from '@quorate/protocol'
import { integerBetween } from '../arguments.ts'
import { useStdoutColor, reportFailure } from '../client-options.ts'
import type { AddCommand, CliContext } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../help.ts'
import { addReportOptions, fetchReports, type ReportOptions } from '../one-node/fetch-reports.ts'
import { pluralize, humanBytes } from '../operator/sizes.ts'
import { printList } from '../output.ts'
import { showProgress } from '../progress.ts'
import { secondsMax } from '../serve/hot-reports.ts'
import { formatTable } from '../table.ts'

interface HotOptions extends ReportOptions {
  readonly seconds: number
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
    .addHelpText(
      'after',
      examples(
        ['quorate hot', 'sample the dev cluster for ten seconds'],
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

async function sampleHotKeys(context: CliContext, options: HotOptions): Promise<HotReport[]> {
  const { seconds, timeout } = options
  const progress = showProgress(context, () => `sampling for ${seconds} s`)
  try {
    return (await fetchReports(
      context,
      options,
      `/hot?seconds=${seconds}`,
      timeout + seconds * 1000,
    )) as HotReport[]
  } finally {
    progress.end()
  }
}

/** The maximum number of rows per table. */
const rowsMax = 10

function tables(reports: readonly HotReport[], color: boolean): string {
  const sum = (name: 'operations' | 'entries' | 'entriesSeen'): number =>
    reports.reduce((all, report) => all + report[name], 0)
  const operations = sum('operations')
  const percentOf = (count: number): string => `${((100 * count) / Math.max(1, operations)).toFixed(1)} %`
  const isStandalone = reports.some(({ standalone }) => standalone === true)
  const labelled = (counts: Counts): Counts =>
    summed(counts).map(([key, count]) => [keyText(key, isStandalone), count])
  // Merge the nodes' reports. A key is counted by its leader, and by each Redis port that merges commands on it.
  const keys = labelled(
    reports.flatMap((one) => one.busiestKeys.map((of) => [of.key, of.operations] as const)),
  )
  const prefixes = labelled(
    reports.flatMap((one) => one.busiestPrefixes.map((of) => [of.prefix, of.operations] as const)),
  )
  const largest = labelled(reports.flatMap((one) => one.largestKeys.map((of) => [of.key, of.bytes] as const)))
  const largePrefixes = labelled(
    reports.flatMap((one) => one.largestPrefixes.map((of) => [of.prefix, of.bytes] as const)),
  )
  const seconds = Math.max(...reports.map((report) => report.seconds))
  return [
    `${reports.map(({ node }) => node).join(', ')}: ${pluralize(operations, 'key')} read or written in ${seconds} s\n`,
    table(['BUSIEST KEYS', 'OPERATIONS', 'SHARE'], keys, (count) => [String(count), percentOf(count)], color),
    table(
      ['BUSIEST PREFIXES', 'OPERATIONS', 'SHARE'],
      prefixes,
      (count) => [String(count), percentOf(count)],
      color,
    ),
    `${sum('entriesSeen')} of ${pluralize(sum('entries'), 'entry')} ${sum('entries') === 1 ? 'was' : 'were'} scanned to find the largest keys\n`,
    table(['LARGEST KEYS', 'BYTES'], largest, (bytes) => [humanBytes(bytes)], color),
    table(['LARGEST PREFIXES', 'ABOUT'], largePrefixes, (bytes) => [humanBytes(bytes)], color),
  ]
    .filter((text) => text !== '')
    .join('\n')
}

type Counts = readonly (readonly [name: string, count: number])[]

function keyText(key: string, isStandalone: boolean): string {
  const { kind, name } = labelOf(key, isStandalone)
  return kind === '' ? name : `[${kind}] ${name}`
}

function summed(counts: Counts): Counts {
  const sums = new KeyMap<string, number>()
  for (const [name, count] of counts) sums.set(name, (sums.get(name) ?? 0) + count)
  return [...sums].toSorted(([, one], [, other]) => other - one).slice(0, rowsMax)
}

const table = (
  heads: readonly string[],
  rows: Counts,
  cellsOf: (count: number) => readonly string[],
  color: boolean,
): string =>
  rows.length === 0
    ? ''
    : formatTable([heads, ...rows.map(([name, count]) => [name, ...cellsOf(count)])], color)
