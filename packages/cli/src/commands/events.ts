// `quorate events`
//
// `events`, `clients` and `hot` learn the operator ports from the nodes at `--endpoints` or `QUORATE_ENDPOINTS`, and name each node that
// they cannot ask. Where `QUORATE_HTTP` is set, as in a node's container, the commands ask only that node unless `--endpoints` is given.
import { Option } from 'commander'
import type { EventsReport, LoggedEvent } from '@quorate/inspection'
import { type LogLevel, logLevels } from '@quorate/server'
import { choiceOption, parseTtl } from '../usage/arguments.ts'
import { useStdoutColor, reportFailure } from '../connection/client-options.ts'
import type { Style } from '../terminal/color.ts'
import type { AddCommand } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { addReportOptions, fetchReports, type ReportOptions } from '../one-node/fetch-reports.ts'
import { printList } from '../terminal/output.ts'
import { type Cell, truncateLastColumn, formatTable } from '../terminal/table.ts'

interface EventsOptions extends ReportOptions {
  /** The maximum age of an event, in ms. */
  readonly since?: number
  readonly level: LogLevel
}

export const addEvents: AddCommand = (program, context, finish) => {
  addReportOptions(program.command('events'))
    .description('list recent events, such as new leaders and moves, oldest first')
    .addOption(
      new Option('--since <duration>', 'only events newer than this, for example 15m').argParser(parseTtl),
    )
    .addOption(choiceOption('--level <level>', 'lowest level to show', logLevels).default('debug'))
    .addHelpText(
      'after',
      examples(
        ['quorate events --since 15m', "show the dev cluster's events from the last 15 minutes"],
        [
          'quorate events --node 10.0.0.1:7600,10.0.0.2:7600 --level warn',
          'show warnings and errors from two nodes',
        ],
      ),
    )
    .action(async (options: EventsOptions) => {
      finish(
        await reportFailure(context, options, async () => {
          const { since, level } = options
          const after = since === undefined ? '' : `&since=${new Date(Date.now() - since).toISOString()}`
          const reports = await fetchReports(context, options, `/events?level=${level}${after}`)
          const events = (reports as EventsReport[])
            .flatMap((report) => report.events)
            .toSorted((one, other) => (one.time < other.time ? -1 : one.time > other.time ? 1 : 0))
          await printList(context, options, {
            records: events,
            names: events.map(({ code }) => code),
            table: () => {
              const rows = [['TIME', 'NODE', 'LEVEL', 'EVENT', ''], ...events.map(rowOf)]
              return formatTable(truncateLastColumn(rows, context.screen), useStdoutColor(context, options))
            },
          })
          return exitCodes.done
        }),
      )
    })
}

const styles: Readonly<Record<string, Style>> = { warn: 'yellow', error: 'red' }

function rowOf({ time, node, level, code, ...fields }: LoggedEvent): Cell[] {
  const pairs = Object.entries(fields).map(
    ([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`,
  )
  return [time, node, { text: level, style: styles[level] ?? null }, code, pairs.join(' ')]
}
