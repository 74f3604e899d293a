// Human-readable tables of nodes and shards, with faults in red.
import {
  type CacheTotals,
  drainStates,
  humanBytes,
  type ListedNode,
  type ShardSummary,
  listUsages,
  totalSize,
  usageText,
} from '@quorate/inspection'
import { META_GROUP } from '@quorate/protocol'
import type { Screen } from '../context.ts'
import { type Cell, fitColumns, formatTable } from '../terminal/table.ts'

export function shardName(group: number): string {
  return group === 0 ? 'meta' : String(group)
}

export function nodeTable(nodes: readonly ListedNode[], color: boolean): string {
  // Show the VERSION column only if versions differ, so that users can follow an upgrade. Otherwise every row would be the same.
  const versions = nodes.map((node) => (node.state === 'unreachable' ? null : node.version))
  const isMixed = new Set(versions.filter((version) => version !== null)).size > 1
  const drains = drainStates(nodes)
  const rows = nodes.map((node, index): Cell[] => [
    node.id,
    { text: node.state, style: node.state === 'serving' ? 'green' : 'red' },
    node.clientAddress,
    node.pid === null ? '-' : String(node.pid),
    String(node.shards.filter(({ role }) => role === 'leader').length),
    ...(isMixed ? [versions[index] ?? '-'] : []),
    ...(drains.size > 0 ? [{ text: drains.get(node.id) ?? '-', style: 'yellow' } as const] : []),
    { text: node.state === 'unreachable' ? node.error : node.lowOnSpace ? 'low on space' : '', style: 'red' },
  ])
  const optional = [...(isMixed ? ['VERSION'] : []), ...(drains.size > 0 ? ['DRAIN'] : [])]
  const head = ['NODE', 'STATE', 'ADDRESS', 'PID', 'LEADS', ...optional, '']
  return formatTable([head, ...rows], color)
}

/** Without one, a shard's figures are unknown, because a stopped or quarantined replica reports none. */
const hasLiveReplica = ({ replicas, failing }: ShardSummary): boolean => replicas > failing.length

export function shardTable(shards: readonly ShardSummary[], color: boolean, screen: Screen): string {
  const rows = shards.map((shard): Cell[] => [
    shardName(shard.group),
    shard.leader === null ? { text: 'NONE', style: 'red' } : shard.leader,
    ...[
      shard.term,
      shard.commitIndex,
      shard.lagMax,
      shard.keys,
      // A unit is a further word, which would shift the columns for a script.
      screen.outIsTerminal ? humanBytes(shard.bytes) : shard.bytes,
      shard.hits,
      shard.misses,
      shard.evictions,
      shard.expiries,
    ].map((figure) => (hasLiveReplica(shard) ? String(figure) : '-')),
    String(shard.replicas),
    { text: shard.failing.join('; '), style: 'red' },
  ])
  const isHealthy = shards.every(({ failing }) => failing.length === 0)
  const spare = [...(isHealthy ? ['FAILING'] : []), ...optionalColumns]
  return formatTable(fitColumns([shardHead, ...rows], spare, screen), color)
}

/** The totals are lower bounds if some of `shards` have no live replica. */
export function totalsTable(
  totals: CacheTotals,
  color: boolean,
  shards: readonly ShardSummary[] = [],
): string {
  const withKeys = shards.filter(({ group }) => group !== META_GROUP)
  const total = (figure: string | number): string =>
    withKeys.every(hasLiveReplica) ? String(figure) : withKeys.some(hasLiveReplica) ? `≥${figure}` : '-'
  const { keys, hits, misses, evictions, databases } = totals
  const { bytes, maxBytes } = totalSize(totals)
  const hitRate = hits + misses === 0 ? '-' : `${((100 * hits) / (hits + misses)).toFixed(1)} %`
  const row = [
    total(keys),
    total(maxBytes === null ? humanBytes(bytes) : usageText(bytes, maxBytes)),
    hitRate,
    total(evictions),
  ]
  const lines =
    databases.length === 0 ? [] : listUsages(totals).map(([name, usage]) => `${name}: ${total(usage)}\n`)
  return formatTable([['KEYS', 'SIZE', 'HIT RATE', 'EVICTED'], row], color) + lines.join('')
}

const shardHead =
  'SHARD LEADER TERM COMMIT LAG KEYS BYTES HITS MISSES EVICTED EXPIRED REPLICAS FAILING'.split(' ')
/** Columns to drop on a narrow terminal, in the order in which they are dropped. */
const optionalColumns = 'EXPIRED EVICTED MISSES HITS BYTES COMMIT TERM'.split(' ')
