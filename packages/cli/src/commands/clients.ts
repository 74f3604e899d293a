// `quorate clients`
import { busiestFirst, describeClient, escapeLine, humanBytes, humanDuration } from '@quorate/inspection'
import type { ClientReport } from '@quorate/node'
import { type ClientGroup, mergeGroups } from '@quorate/protocol'
import { useStdoutColor, reportFailure } from '../connection/client-options.ts'
import type { AddCommand } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { addReportOptions, fetchReports, type ReportOptions } from '../one-node/fetch-reports.ts'
import { printList } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'

interface ConnectedClients {
  readonly node: string
  /** All connections; `clients` lists at most 1,000 of them. */
  readonly connections: number
  readonly clients: readonly ConnectedClient[]
  readonly groups: readonly ClientGroup[]
}

interface ConnectedClient extends ClientReport {
  /** `quorate` or `redis`. A node's Redis server is itself a client, so that node is listed too. */
  readonly protocol: string
}

const HEADS = [
  'NODE',
  'ADDRESS',
  'PROTOCOL',
  'TOKEN',
  'FOR',
  'WAITING',
  'DONE',
  'OPERATIONS',
  'WORK',
  'HELD BACK',
  'NAME',
]
/** Any busy connection has a few unsent bytes now and then. */
const UNREAD_BYTES_MIN = 16_384

export const addClients: AddCommand = (program, context, finish) => {
  addReportOptions(program.command('clients'))
    .description('list the clients of each node with address, name, token and recent work')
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
          const all = reports
            .flatMap(({ node, clients }) => clients.map((client) => ({ node, ...client })))
            .toSorted(busiestFirst)
          await printList(context, options, {
            records: all,
            names: all.map(({ address }) => address),
            table: () =>
              formatTable([HEADS, ...all.map(rowOf)], useStdoutColor(context, options)) +
              truncationNote(reports) +
              summaryOf(reports),
          })
          return exitCodes.done
        }),
      )
    })
}

function rowOf(client: ConnectedClient & { readonly node: string }): string[] {
  const { workMsPerSecond, heldMs, link } = client
  return [
    client.node,
    client.address,
    client.protocol,
    client.token ?? '',
    humanDuration(client.connectedMsAgo),
    String(client.underWay),
    String(client.done),
    String(client.operations),
    `${Math.round(workMsPerSecond)} ms/s`,
    heldMs < 1_000 ? '' : humanDuration(heldMs),
    link === null ? (client.name ?? '') : `(link of ${link})`,
  ]
}

/** Names the clients that stand out. The rows do not show an application that spreads its load over many connections. */
function summaryOf(reports: readonly ConnectedClients[]): string {
  const all = mergeGroups(reports.flatMap((report) => report.groups))
  const groups = all.filter(({ link }) => link === null)
  const [busiest] = groups
  const [largest] = groups.toSorted((one, other) => other.connections - one.connections)
  const [slowest] = reports
    .flatMap(({ clients }) => clients)
    .filter(({ link, unreadBytes }) => link === null && unreadBytes >= UNREAD_BYTES_MIN)
    .toSorted((one, other) => other.unreadBytes - one.unreadBytes)
  const lines: string[] = []
  if (busiest !== undefined && busiest.workMsPerSecond >= 1)
    lines.push(`most work: ${describeClient(busiest)}, ${Math.round(busiest.workMsPerSecond)} ms per second`)
  const unexplained = all.find(
    (group) =>
      group.workMsPerSecond > Math.max(1, busiest?.workMsPerSecond ?? 0) && !isExplained(group, reports),
  )
  if (unexplained !== undefined)
    lines.push(
      `work of unlisted clients: ${describeClient(unexplained)}, ${Math.round(unexplained.workMsPerSecond)} ms per second`,
    )
  if (slowest !== undefined)
    lines.push(`most unread replies: ${describeClient(slowest)}, ${humanBytes(slowest.unreadBytes)}`)
  // One client has a connection to each node.
  if (largest !== undefined && largest.connections > reports.length)
    lines.push(`most connections: ${describeClient(largest)}`)
  return lines.map((line) => `${escapeLine(line)}\n`).join('')
}

/**
 * Returns true if the Redis clients behind a link account for half of its work. Its node may not have been asked, and any client can claim
 * to be a link.
 */
function isExplained(
  { link, token, workMsPerSecond }: ClientGroup,
  reports: readonly ConnectedClients[],
): boolean {
  const groups = reports.find(({ node }) => node === link)?.groups ?? []
  const behind = groups.filter((group) => group.protocol === 'redis' && group.token === token)
  return 2 * behind.reduce((sum, group) => sum + group.workMsPerSecond, 0) >= workMsPerSecond
}

/** Returns a note for each node whose client list is truncated. */
const truncationNote = (reports: readonly ConnectedClients[]): string =>
  reports
    .filter(({ connections, clients }) => connections > clients.length)
    .map(({ node, connections, clients }) => `${node}: ${connections - clients.length} more not shown\n`)
    .join('')
