// The tables of `quorate rebalance status`.
import type { ClusterView } from '@quorate/client'
import type { LeaderRule } from '@quorate/protocol'
import { paint } from '../color.ts'
import { type Cell, formatTable } from '../table.ts'
import { visibleLine } from '../visible.ts'
import { byName, labelText, type OperatorOverview, moveTable } from './overview.ts'
import { counted, readableBytes, readableTime } from './sizes.ts'
import { slotTable } from './slots.ts'

export function statusTable(overview: OperatorOverview, color: boolean): string {
  const { view, sizes } = overview
  const rows = view.nodes
    .toSorted((one, other) => byName(one.name, other.name))
    .map((node): Cell[] => [
      node.name,
      { text: node.state, style: node.state === 'up' ? 'green' : 'red' },
      String(node.replicas),
      readableBytes(sizes.onNode(node.name)),
      node.drained ? { text: 'drained', style: 'yellow' } : '',
      labelText(node.labels),
    ])
  const moves = [moveTable(overview, color), slotTable(view, color)]
    .filter((table) => table !== '')
    .join('\n')
  return [
    formatTable([['NODE', 'STATE', 'REPLICAS', 'BYTES', 'DRAINED', 'LABELS'], ...rows], color),
    moves === '' ? '' : `\n${moves}`,
    `\n${settingsOf(view)}\n`,
    view.paused
      ? `${paint('paused: no moves will start until you run "quorate rebalance resume"', 'yellow', color)}\n`
      : '',
    view.waits === null || view.paused
      ? ''
      : `${paint(`blocked: ${visibleLine(view.waits)}`, 'yellow', color)}\n`,
    view.slots?.waits == null || view.paused
      ? ''
      : `${paint(`slot moves are blocked: ${visibleLine(view.slots.waits)}`, 'yellow', color)}\n`,
    moves === '' ? 'no moves in progress\n' : '',
  ].join('')
}

const leadersAre: Readonly<Record<LeaderRule, string>> = {
  auto: 'leaders stay on one node until it is busy',
  even: 'leaders are spread evenly',
  together: 'leaders always stay on one node',
}

function settingsOf(view: ClusterView): string {
  const { copies, movesAtOnce, bytesPerSecond, maxBytes, leaders, replaceAfterMs } = view
  const keeps = maxBytes === undefined || maxBytes === 0 ? '' : `; size limit ${readableBytes(maxBytes)}`
  const rate = bytesPerSecond === 0 ? 'no rate limit' : `${readableBytes(bytesPerSecond)} per second`
  const replaced =
    replaceAfterMs === 0
      ? 'lost nodes are not replaced'
      : `lost nodes are replaced after ${readableTime(replaceAfterMs)}`
  return `${counted(copies, 'copy')} of each shard; ${counted(movesAtOnce, 'move')} at once, ${rate}; ${replaced}${leaders === undefined ? '' : `; ${leadersAre[leaders]}`}${keeps}`
}
