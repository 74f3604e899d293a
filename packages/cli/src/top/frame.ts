// Renders one frame of `quorate top`.
import type { Rates } from '@quorate/inspection'
import { shardName } from '../operator/cluster-tables.ts'
import { movingSlotsTable } from '../operator/moving-slots.ts'
import { type Cell, formatTable } from '../terminal/table.ts'

/** Screen lines reserved for the headings, the blank line between the tables and the prompt. */
const reservedLines = 5

/** Renders all nodes, and as many of the busiest shards as fit in `rows` lines. If `rows` is null, all shards are shown. */
export function renderFrame({ nodes, shards, slots }: Rates, rows: number | null, color: boolean): string {
  const moving = movingSlotsTable(slots ?? null, color)
  const taken = nodes.length + reservedLines + moving.split('\n').length - 1
  const availableRows = rows === null ? shards.length : Math.max(1, rows - taken)
  const shown = shards.slice(0, availableRows)
  const left = shards.length - shown.length
  const nodeRows = nodes.map((node): Cell[] => [
    node.id,
    { text: node.state, style: node.state === 'serving' ? 'green' : 'red' },
    String(node.leads),
    node.connections === null ? '-' : String(node.connections),
    rate(node.readsPerSecond),
    rate(node.writesPerSecond),
    rate(node.syncsPerSecond),
    rate(node.bytesPerSecond),
  ])
  const shardRows = shown.map((shard): Cell[] => [
    shardName(shard.group),
    shard.leader === null ? { text: 'NONE', style: 'red' } : shard.leader,
    rate(shard.commitsPerSecond),
    String(shard.keys),
    String(shard.lagMax),
  ])
  return [
    formatTable(
      [['NODE', 'STATE', 'LEADS', 'CLIENTS', 'READS/S', 'WRITES/S', 'SYNCS/S', 'LOG B/S'], ...nodeRows],
      color,
    ),
    '\n',
    formatTable([['SHARD', 'LEADER', 'COMMITS/S', 'KEYS', 'LAG'], ...shardRows], color),
    left === 0 ? '' : `${left} more shards\n`,
    moving,
  ].join('')
}

/** Formats a rate: `950`, `12.3k`, `4.5M`. */
export function rate(perSecond: number | null): string {
  if (perSecond === null) return '-'
  if (perSecond < 10) return perSecond.toFixed(perSecond === 0 ? 0 : 1)
  if (perSecond < 10_000) return perSecond.toFixed(0)
  return perSecond < 10_000_000
    ? `${(perSecond / 1000).toFixed(1)}k`
    : `${(perSecond / 1_000_000).toFixed(1)}M`
}
