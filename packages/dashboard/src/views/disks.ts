// The table of the nodes' disks, with the columns of `quorate status`.
import { type DiskOverview, diskUsageCategories, humanBytes, usedBytesOf } from '@quorate/inspection/browser'
import { html, type Markup } from '../html.ts'
import type { NodeOverview } from '../overview.ts'
import { badge, bar, type Column, literal, Panel, table } from './parts.ts'

type Row = NodeOverview & { readonly disk: DiskOverview }

const ABOUT_PARTS =
  'A node takes no writes with less than its reserve free. Tables hold keys and small values. Garbage is an estimate of the overwritten and deleted large values.'

/** Returns null if no node reports its disk. */
export function diskPanel(nodes: readonly NodeOverview[]): Markup | null {
  const rows = nodes.filter((node): node is Row => node.disk !== undefined)
  if (rows.length === 0) return null
  return html`<${Panel} title="Disks">
    ${table('Disks', columns, rows)}
    <footer class="note">${ABOUT_PARTS}</footer>
  <//>`
}

const sizeColumn = (title: string, bytesOf: (disk: DiskOverview) => number | null): Column<Row> => ({
  title,
  kind: 'number',
  cell: ({ disk }) => humanBytes(bytesOf(disk)),
})

const columns: readonly Column<Row>[] = [
  { title: 'Node', cell: ({ name }) => html`<b>${literal(name)}</b>` },
  { title: 'Room for writes', kind: 'wide', cell: roomCell },
  sizeColumn('Free', ({ freeBytes }) => freeBytes),
  sizeColumn('Reserve', ({ reserveBytes }) => reserveBytes),
  sizeColumn('Used', usedBytesOf),
  ...diskUsageCategories.map((part) =>
    sizeColumn(part.charAt(0).toUpperCase() + part.slice(1), ({ used }) => used?.[part] ?? null),
  ),
]

/** The bar is the unused share of the space that the node may fill, so it is empty when the node reaches its reserve. */
function roomCell({ disk, isDiskFull, isDiskShort = false }: Row): Markup {
  if (isDiskFull) return badge('disk full', 'bad')
  const roomBytes = Math.max(0, disk.freeBytes - disk.reserveBytes)
  const usedBytes = usedBytesOf(disk)
  return html`<span class=${isDiskShort ? 'slots warn' : 'slots'}>
    ${usedBytes === null ? html`<span></span>` : bar(roomBytes / (usedBytes + roomBytes))}${`${humanBytes(roomBytes)} left`}
  </span>`
}
