// `quorate clients`
import type { ClientReport } from '@quorate/node'
import { useStdoutColor, reportFailure } from '../client-options.ts'
import type { AddCommand } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../help.ts'
import { addReportOptions, fetchReports, type ReportOptions } from '../one-node/fetch-reports.ts'
import { humanDuration } from '../operator/sizes.ts'
import { printList } from '../output.ts'
import { formatTable } from '../table.ts'

interface ConnectedClients {
  readonly node: string
  /** All connections; `clients` lists at most 1,000 of them. */
  readonly connections: number
  readonly clients: readonly ConnectedClient[]
}

interface ConnectedClient extends ClientReport {
  /** `quorate` or `redis`. A node's Redis server is itself a client, so that node is listed too. */
  readonly protocol: string
}

export const addClients: AddCommand = (program, context, finish) => {
  addReportOptions(program.command('clients'))
    .description('list the clients of each node with address, token and request counts')
    .addHelpText(
      'after',
      examples(
        ['quorate clients', 'list the clients of the dev cluster, busiest first'],
        ['quorate clients --node 10.0.0.1:7600 -o json', 'list the clients of one node as JSON'],
      ),
    )
    .action(async (options: ReportOptions) => {
      finish(
        await reportFailure(context, options, async () => {
          const reports = (await fetchReports(context, options, '/clients')) as ConnectedClients[]
          const all = reports.flatMap(({ node, clients }) => clients.map((client) => ({ node, ...client })))
          await printList(context, options, {
            records: all,
            names: all.map(({ address }) => address),
            table: () => {
              const rows = all.map(
                ({ node, address, protocol, token, connectedMsAgo, underWay, done, heldMs = 0 }) => [
                  node,
                  address,
                  protocol,
                  token ?? '',
                  humanDuration(connectedMsAgo),
                  String(underWay),
                  String(done),
                  heldMs < 1_000 ? '' : humanDuration(heldMs),
                ],
              )
              const heads = ['NODE', 'ADDRESS', 'PROTOCOL', 'TOKEN', 'FOR', 'WAITING', 'DONE', 'HELD BACK']
              return `${formatTable([heads, ...rows], useStdoutColor(context, options))}${truncationNote(reports)}`
            },
          })
          return exitCodes.done
        }),
      )
    })
}

/** Returns a note for each node whose client list is truncated. */
const truncationNote = (reports: readonly ConnectedClients[]): string =>
  reports
    .filter(({ connections, clients }) => connections > clients.length)
    .map(({ node, connections, clients }) => `${node}: ${connections - clients.length} more not shown\n`)
    .join('')
