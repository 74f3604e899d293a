// The clients view: the open connections, those with the most requests first.
import { useEffect, useState } from 'preact/hooks'
import { type ClientsReport, pluralize } from '@quorate/inspection/browser'
import { fetchClients } from '../api.ts'
import { formatDuration, formatInteger } from '../format.ts'
import { html, type Markup } from '../html.ts'
import { describeMissingReports, reportersOf } from '../nodes.ts'
import { linkTo } from '../route.ts'
import {
  badge,
  type Column,
  emptyState,
  errorBanner,
  filterField,
  literal,
  missingNote,
  Panel,
  table,
  type ViewProps,
} from './parts.ts'
import { useRequest } from './use-request.ts'

const REFRESH_MS = 5000
const CLIENTS_SHOWN = 100

type Client = ClientsReport['clients'][number] & { readonly node: string }

const columns: readonly Column<Client>[] = [
  { title: 'Address', cell: ({ address }) => html`<code>${literal(address)}</code>` },
  { title: 'Node', cell: ({ node }) => html`<b>${literal(node)}</b>` },
  { title: 'Requests', kind: 'number', cell: ({ done }) => formatInteger(done) },
  { title: 'Protocol', cell: ({ protocol }) => badge(protocol, protocol === 'redis' ? 'violet' : 'info') },
  { title: 'Token', cell: ({ token }) => literal(token ?? '–') },
  { title: 'In flight', kind: 'number', cell: ({ underWay }) => formatInteger(underWay) },
  {
    title: 'Throttled',
    kind: 'number',
    cell: ({ heldMs }) => (heldMs < 1000 ? '–' : badge(formatDuration(heldMs), 'warn')),
  },
  { title: 'Age', kind: 'number', cell: ({ connectedMsAgo }) => formatDuration(connectedMsAgo) },
]

export function Clients({ now, query: { filter = '' }, picture }: ViewProps): Markup {
  // The page's polls trigger the requests, so polling stops while the tab is hidden.
  const due = Math.floor(now / REFRESH_MS)
  const [round, setRound] = useState(due)
  const { data, error, isLoading } = useRequest(fetchClients, [round])
  // A new request would discard the answer of the running one, so a slow node would keep the view blank.
  useEffect(() => {
    if (!isLoading) setRound(due)
  }, [due, isLoading])
  if (data === undefined)
    return errorBanner(error) ?? html`<p class="note" aria-busy="true">Asking the nodes…</p>`
  const total = data.reduce((sum, { connections }) => sum + connections, 0)
  const shown = data
    .flatMap(({ node, clients }) => clients.map((client) => ({ node, ...client })))
    .filter(({ address, node, protocol, token }) =>
      [address, node, protocol, token].join(' ').includes(filter.trim()),
    )
    .toSorted((one, other) => other.done - one.done)
    .slice(0, CLIENTS_SHOWN)
  const field = filterField('Filter clients', filter, (text) => linkTo('clients', { filter: text }))
  return html`<${Panel}
    title=${`${pluralize(total, 'connection')} to ${reportersOf(picture, data)}`}
    aside=${field}
  >
    ${missingNote(describeMissingReports(picture, data))}
    ${shown.length === 0 ? emptyState('No matching clients', 'Filter by address, node, protocol or token.') : table('Clients', columns, shown)}
    <footer class="note">
      ${`Showing ${shown.length}, the busiest first. This page and the Redis ports are clients too.`}
    </footer>
  <//>`
}
