// The HTML report of a test matrix, with one row per run that links to the run's own report.
import { type Cell, renderPage } from '@quorate/linearizability'
import type { TrialResult } from '../trial/result.ts'
import { formatRecoveries } from './stats.ts'
import { formatCount } from '../../shared/report/numbers.ts'

export interface MatrixRow {
  readonly workload: string
  readonly nemesis: string
  /** Relative to the page. */
  readonly directory: string
  /** Null if the run did not finish. */
  readonly result: TrialResult | null
}

export function formatMatrix(rows: readonly MatrixRow[], planned: number): string {
  const bad = rows.filter(({ result }) => result?.verdict !== 'ok').length
  const title = bad > 0 ? `${bad} of ${rows.length} runs failed` : `${rows.length} of ${planned} runs ok`
  const heads = [
    'workload',
    'nemesis',
    'verdict',
    'operations',
    'unknown',
    'faults',
    'recovery, median',
    'longest',
    'shown to be linearizable',
  ]
  return renderPage(bad > 0 ? 'failed' : 'ok', title, [
    { kind: 'table', caption: 'Runs', heads, rows: rows.map(cellsOf) },
  ])
}

function cellsOf({ workload, nemesis, directory, result }: MatrixRow): Cell[] {
  if (result === null) return [workload, nemesis, { text: 'did not finish', mark: 'illegal' }]
  const { verdict, counts, faults, linearizable = [] } = result
  return [
    workload,
    nemesis,
    { text: verdict, mark: verdict, href: `${encodeURI(directory)}/index.html` },
    ...[counts.ok + counts.fail + counts.info, counts.info, faults.length].map(formatCount),
    ...formatRecoveries(faults),
    linearizable.join(', ') || '-',
  ]
}
