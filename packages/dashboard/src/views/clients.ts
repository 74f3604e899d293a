// The clients view: the open connections, those with the most requests first.
import { type ClientsReport, pluralize } from '@quorate/inspection/browser'
import { fetchClients } from '../api.ts'
import { formatDuration, formatInteger } from '../format.ts'
import { html, type Markup } from '../html.ts'
import { linkTo } from '../route.ts'
import {
  badge,
  type Column,
  emptyState,
  errorBanner,
  filterField,
  literal,
  Panel,
  table,
  type ViewProps,
} from './parts.ts'
import { useRequest } from './use-request.ts'

const REFRESH_SECONDS = 5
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
    cell: ({ heldMs = 0 }) => (heldMs < 1000 ? '–' : badge(formatDuration(heldMs), 'warn')),
  },
  { title: 'Age', kind: 'number', cell: ({ connectedMsAgo }) => formatDuration(connectedMsAgo) },
]

export function Clients({
  samples,
  query: { filter = '' },
  picture: { servedBy },
}: ViewProps): Markup | null {
  // New samples trigger the requests, so polling stops while the tab is hidden.
  const { data, error } = useRequest(fetchClients, [Math.floor((samples.at(-1)?.at ?? 0) / REFRESH_SECONDS)])
  if (data === undefined) return errorBanner(error)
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
    title=${`${pluralize(total, 'connection')} to ${servedBy ?? 'all nodes'}`}
    aside=${field}
  >
    ${shown.length === 0 ? emptyState('No matching clients', 'Filter by address, node, protocol or token.') : table('Clients', columns, shown)}
    <footer class="note">
      ${`Showing ${shown.length}, the busiest first. This page and the Redis ports are clients too.`}
    </footer>
  <//>`
}
