// The cluster view: the picture, a table of shards, a table of nodes, and each node's charts.
import { useState } from 'preact/hooks'
import { humanBytes } from '@quorate/inspection/browser'
import { formatCount, formatInteger, milliseconds, percent } from '../format.ts'
import { html, type Markup } from '../html.ts'
import { chooseNodes, isSettled, NODES_MAX, stateOf, toneOf } from '../nodes.ts'
import type { NodeOverview, ShardOverview } from '../overview.ts'
import { linkTo } from '../route.ts'
import { nodeCharts } from './charts.ts'
import { diskPanel } from './disks.ts'
import {
  badge,
  bar,
  type Column,
  emptyState,
  filterField,
  literal,
  Panel,
  table,
  type ViewProps,
} from './parts.ts'
import { copyChip, nodeCard, TopologyPicture } from './topology.ts'

const SHARDS_SHOWN = 16

export function Cluster(props: ViewProps): Markup {
  const { nodes, placement } = props.picture
  const name = props.query['node'] ?? ''
  const chosen = chooseNodes(nodes, name)
  const names = new Set(chosen.map((node) => node.name))
  const shards =
    name === '' ? placement : placement.filter(({ copies }) => copies.some(({ node }) => names.has(node)))
  const title = name === '' ? 'Nodes in trouble, and the busiest' : 'Matching nodes'
  return html`<${TopologyPicture} ...${props} />
    ${
      (nodes.length > NODES_MAX || name !== '') &&
      html`<${Panel}
        title=${title}
        aside=${filterField('Find a node', name, (node) => linkTo('cluster', { node }))}
      >
        <ul class="nodes">
          ${chosen.map((node) => nodeCard(node, props))}
        </ul>
        ${chosen.length === 0 && emptyState('No such node', 'Type a part of its name.')}
      <//>`
    }
    ${placement.length > 0 && html`<${Shards} shards=${shards} />`}
    <${Panel} title="Nodes">
      ${table('Nodes', nodeColumns, chosen)}
      <footer class="note">${ABOUT_LEADERS}</footer>
    <//>
    ${diskPanel(chosen)} ${nodeCharts(props.picture.history)}`
}

/** Explains the zeros in the table, which new users mistake for a fault (decision 29). */
const ABOUT_LEADERS =
  'Leaders answer the reads and writes. By default they gather on one node until that node gets busy, as this takes less CPU.'

const nodeColumns: readonly Column<NodeOverview>[] = [
  { title: 'Node', cell: ({ name }) => html`<b>${literal(name)}</b>` },
  { title: 'State', cell: (node) => badge(stateOf(node), toneOf(node)) },
  { title: 'Leads', kind: 'number', cell: ({ leads }) => formatInteger(leads) },
  { title: 'Reads/s', kind: 'number', cell: ({ readsPerSecond }) => formatCount(readsPerSecond) },
  { title: 'Writes/s', kind: 'number', cell: ({ writesPerSecond }) => formatCount(writesPerSecond) },
  { title: 'Mean latency', kind: 'number', cell: ({ requestMs }) => milliseconds(requestMs) },
  { title: 'Event loop', kind: 'number', cell: ({ busy }) => percent(busy) },
  { title: 'Disk write', kind: 'number', cell: ({ diskMs }) => milliseconds(diskMs) },
  {
    title: 'Memory',
    kind: 'number',
    cell: ({ memoryBytes, memoryBytesMax }) =>
      humanBytes(memoryBytes) + (memoryBytesMax === null ? '' : ` of ${humanBytes(memoryBytesMax)}`),
  },
]

function Shards({ shards }: { readonly shards: readonly ShardOverview[] }): Markup {
  const [showsAll, setShowsAll] = useState(false)
  const isLong = shards.length > SHARDS_SHOWN
  const shown =
    isLong && !showsAll
      ? shards
          .toSorted((one, other) => Number(isSettled(one)) - Number(isSettled(other)))
          .slice(0, SHARDS_SHOWN)
      : shards
  const slotsMax = Math.max(1, ...shards.map(({ slots }) => slots))
  const columns: readonly Column<ShardOverview>[] = [
    { title: 'Shard', cell: ({ shard }) => html`<b>${shard}</b>` },
    { title: 'Leader', cell: ({ leader }) => (leader === null ? badge('none', 'bad') : literal(leader)) },
    {
      title: 'Copies',
      cell: ({ shard, copies }) =>
        html`<span class="copies">${copies.map((copy) => copyChip(shard, copy, copy.node))}</span>`,
    },
    { title: 'Slots', kind: 'wide', cell: (shard) => slotsCell(shard, slotsMax) },
    { title: 'Keys', kind: 'number', cell: ({ keys }) => formatInteger(keys) },
    { title: 'Size', kind: 'number', cell: (shard) => humanBytes(shard.bytes) },
    { title: 'Term', kind: 'number', cell: ({ term }) => term ?? '–' },
    {
      title: 'Lag (entries)',
      kind: 'number',
      cell: ({ copies }) => {
        const lags = copies.flatMap(({ lag }) => lag ?? [])
        return formatInteger(lags.length === 0 ? null : Math.max(...lags))
      },
    },
  ]
  const toggle = html`<button type="button" class="small" onClick=${() => setShowsAll(!showsAll)}>
    ${showsAll ? 'Show fewer' : `Show all ${shards.length}`}
  </button>`
  return html`<${Panel} title="Shards" aside=${isLong && toggle}>${table('Shards', columns, shown)}<//>`
}

const slotsCell = ({ slots, slotsPlanned }: ShardOverview, slotsMax: number): Markup =>
  html`<span class=${slots < slotsPlanned ? 'slots moving' : 'slots'}>
    ${bar(slots / slotsMax)}${formatInteger(slots)}${slots !== slotsPlanned && ` → ${formatInteger(slotsPlanned)}`}
  </span>`
