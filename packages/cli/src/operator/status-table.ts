// The tables of `quorate rebalance status`.
import type { ClusterView } from '@quorate/client'
import {
  byName,
  escapeLine,
  explainAwaited,
  explainSkips,
  humanBytes,
  humanDuration,
  labelText,
  pluralize,
} from '@quorate/inspection'
import type { LeaderPolicy } from '@quorate/protocol'
import { colorize } from '../terminal/color.ts'
import { type Cell, formatTable } from '../terminal/table.ts'
import { type OperatorOverview, moveTable } from './overview.ts'
import { slotTable } from './slots.ts'

export function statusTable(overview: OperatorOverview, color: boolean): string {
  const { view, sizes } = overview
  const rows = view.nodes
    .toSorted((one, other) => byName(one.name, other.name))
    .map((node): Cell[] => [
      node.name,
      { text: node.state, style: node.state === 'up' ? 'green' : 'red' },
      String(node.replicas),
      humanBytes(sizes.onNode(node.name)),
      node.drained ? { text: node.replicas > 0 ? 'draining' : 'drained', style: 'yellow' } : '',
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
      ? `${colorize('paused: no moves will start until you run "quorate rebalance resume"', 'yellow', color)}\n`
      : '',
    view.waits === null || view.paused
      ? ''
      : `${colorize(`blocked: ${escapeLine(view.waits)}`, 'yellow', color)}\n`,
    view.slots?.waits == null || view.paused
      ? ''
      : `${colorize(`slot moves are blocked: ${escapeLine(view.slots.waits)}`, 'yellow', color)}\n`,
    ...[...(view.waits === null ? explainAwaited(view) : []), ...explainSkips(view)].map(
      (sentence) => `${colorize(escapeLine(sentence), 'yellow', color)}\n`,
    ),
    moves === '' ? 'no moves in progress\n' : '',
  ].join('')
}

const leaderRuleLabels: Readonly<Record<LeaderPolicy, string>> = {
  auto: 'leaders stay on one node until it is busy',
  even: 'leaders are spread evenly',
  together: 'leaders always stay on one node',
}

function settingsOf(view: ClusterView): string {
  const { copies, movesAtOnce, bytesPerSecond, maxBytes, leaders, preferLeaders, replaceAfterMs } = view
  const preferred =
    preferLeaders === undefined ? '' : `; leaders prefer ${escapeLine(labelText(preferLeaders))}`
  const sizeLimit = maxBytes === undefined || maxBytes === 0 ? '' : `; size limit ${humanBytes(maxBytes)}`
  const rate = bytesPerSecond === 0 ? 'no rate limit' : `${humanBytes(bytesPerSecond)} per second`
  const replaced =
    replaceAfterMs === 0
      ? 'lost nodes are not replaced'
      : `lost nodes are replaced after ${humanDuration(replaceAfterMs)}`
  return `${pluralize(copies, 'copy')} of each shard; ${pluralize(movesAtOnce, 'move')} at once, ${rate}; ${replaced}${leaders === undefined ? '' : `; ${leaderRuleLabels[leaders]}`}${preferred}${sizeLimit}`
}
