// Judges what the visitors of the service saw against the promises of its page (docs/guide/production.md).
import { formatTable } from '../../../shared/command-line/table.ts'
import { percentile } from '../../trial/percentile.ts'
import { type Exchange, HUNG_ROW, rowExists } from './traffic.ts'

/** The time that a client may need to notice a load, beyond the `timeout` for which it then waits. */
const NOTICE_MS = 1_000

export interface Phase {
  readonly name: string
  readonly startedAt: number
  readonly endedAt: number
  /** The reads that reached the database's port. */
  readonly queries: number
  /** The longest stall of this process, which relays the queries. A long one means that the machine was too busy for the run. */
  readonly stallMs: number
  /** Whether the cache must answer most reads. Without this, a service that never uses its cache would pass. */
  readonly isCached: boolean
}

export interface Observations {
  readonly phases: readonly Phase[]
  readonly exchanges: readonly Exchange[]
  /** The `timeout` of the service's client. */
  readonly timeoutMs: number
  /** When the one query began to hang, or null if none did. */
  readonly hungAt: number | null
  readonly databaseDownAt: number
}

const hasFailed = ({ status, row }: Exchange): boolean => status !== (rowExists(row) ? 200 : 404)

/** Sorts the reads that began in a phase. A read is `broken` if it failed although the promise covers it. */
function readsOf(
  phase: Phase,
  observations: Observations,
): Record<'all' | 'failed' | 'hung' | 'broken' | 'old', Exchange[]> {
  const { exchanges, timeoutMs, hungAt, databaseDownAt } = observations
  const all = exchanges.filter(
    ({ kind, startedAt }) => kind === 'read' && startedAt >= phase.startedAt && startedAt < phase.endedAt,
  )
  const failed = all.filter(hasFailed)
  const needless = failed.filter(({ endedAt }) => endedAt < databaseDownAt)
  const hung = needless.filter(
    ({ row, startedAt }) => row === HUNG_ROW && hungAt !== null && startedAt < hungAt + timeoutMs + NOTICE_MS,
  )
  const broken = needless.filter((read) => !hung.includes(read))
  const updates = exchanges.filter(({ kind }) => kind === 'update')
  return {
    all,
    failed,
    hung,
    broken,
    old: all.filter((read) => updates.some((update) => isMissedBy(update, read))),
  }
}

/** A 204 binds every process. After a 202, only the process that retries the invalidation knows of it (docs/correctness.md, rule 34). */
function isMissedBy(update: Exchange, read: Exchange): boolean {
  if (update.row !== read.row || update.endedAt > read.startedAt) return false
  const isBinding = update.status === 204 || (update.status === 202 && update.port === read.port)
  return isBinding && read.price !== null && update.price !== null && read.price < update.price
}

export function violationsOf(observations: Observations): string[] {
  const { phases, exchanges, hungAt, databaseDownAt } = observations
  const violations: string[] = []
  const note = (phase: Phase, reads: readonly Exchange[], what: string): void => {
    if (reads.length > 0)
      violations.push(`${phase.name}: ${reads.length} reads ${what}, such as ${JSON.stringify(reads[0])}`)
  }
  for (const phase of phases) {
    const { all, broken, old } = readsOf(phase, observations)
    note(phase, broken, 'failed that would succeed without a cache')
    note(phase, old, 'missed an acknowledged update')
    if (phase.isCached && phase.queries >= all.length / 2)
      violations.push(`${phase.name}: ${all.length} reads made ${phase.queries} queries`)
  }
  const answers = exchanges
    .filter(({ kind, endedAt }) => kind === 'update' && endedAt < databaseDownAt)
    .map(({ status }) => status)
  const failures = answers.filter((status) => status !== 202 && status !== 204)
  if (failures.length > 0)
    violations.push(`${failures.length} updates failed, the first with the status ${failures[0]}`)
  for (const status of [202, 204])
    if (!answers.includes(status)) violations.push(`no update was answered with ${status}`)
  if (hungAt === null) violations.push('no query hung')
  return violations
}

export function tableOf(observations: Observations): string {
  const rows = observations.phases.map((phase) => {
    const { all, failed, hung, broken, old } = readsOf(phase, observations)
    const p99Ms = percentile(
      all.map(({ startedAt, endedAt }) => endedAt - startedAt),
      0.99,
    )
    const rate = (1_000 * phase.queries) / (phase.endedAt - phase.startedAt)
    const figures = [
      all.length,
      failed.length,
      hung.length,
      broken.length,
      old.length,
      p99Ms,
      rate,
      phase.stallMs,
    ]
    return [phase.name, ...figures.map((figure) => figure.toFixed(0))]
  })
  const header = [
    'phase',
    'reads',
    'failed',
    'by the hung load',
    'by the cache',
    'old rows',
    'p99 ms',
    'queries/s',
    'own stall ms',
  ]
  return formatTable(header, rows)
}
