// Compares the rows of one step of `run more-machines` with each other, and with the targets.
import { percentile } from '@quorate/harness'
import { median } from '../../measurement.ts'
import { advisory, atLeast, atMost, reportOnly, type Stat } from '../stat.ts'
import { rateOf, ratiosOf, type Row, titleOf } from './results.ts'

const AUTO_RATIO_MIN = 0.9
const SHARDS_RATIO_MIN = 0.85
const CONTROL_RATIO_MIN = 0.85
const SETTLED_SECONDS_MAX = 30

export function summarise(rows: readonly Row[]): Stat[] {
  return rows.flatMap((row) => [...comparisonsOf(row, rows), ...settlingStats(row)]).map(advisory)
}

function comparisonsOf(row: Row, rows: readonly Row[]): Stat[] {
  const [base] = rows
    .filter((other) => other !== row && other.build === row.build && other.load === row.load)
    .toSorted((one, other) => rateOf(other) - rateOf(one))
  if (base === undefined) return []
  const compare = (name: string, min: number): Stat[] => {
    const ratios = ratiosOf(row, base).map((ratio) => ratio / row.clusters)
    const stat = atLeast(`${titleOf(row)}: against ${name}`, median(ratios), min, '')
    const quartiles = [0.25, 0.75].map((quantile) => percentile(ratios, quantile).toFixed(2))
    return [{ ...stat, seen: `${stat.seen} (${quartiles.join(' to ')})` }]
  }
  if (row.policy === 'auto') return compare(base.policy, AUTO_RATIO_MIN)
  if (row.shards > base.shards) return compare('one shard', SHARDS_RATIO_MIN)
  return row.clusters > 1 ? compare(`${row.clusters} times one cluster`, CONTROL_RATIO_MIN) : []
}

function settlingStats(row: Row): Stat[] {
  if (row.settling === undefined) return []
  const { settledSeconds, watchedSeconds, transfers, later, repeated } = row.settling
  return [
    atMost(`${titleOf(row)}: settled after`, settledSeconds ?? Infinity, SETTLED_SECONDS_MAX, 's'),
    atMost(`  later transfers, until ${watchedSeconds.toFixed(0)} s`, later, 0, ''),
    reportOnly('  transfers of a shard that had moved before', repeated, `of ${transfers}`),
  ]
}
