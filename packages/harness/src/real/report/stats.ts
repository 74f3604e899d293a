// The statistics of a run: operation counts and latencies, by kind and over time, and a breakdown of the errors.
import type { Block } from '@quorate/linearizability'
import { percentile } from '../trial/percentile.ts'
import { recoveriesOf, type TrialResult } from '../trial/result.ts'
import type { FaultRecord } from '../../shared/history/run-events.ts'
import type { Operation } from '../../shared/history/history.ts'
import { formatCount, formatDuration, formatTimestamp } from '../../shared/report/numbers.ts'

/** The number of rows in the table of operations over time. */
const SPANS = 20
const HEADERS = ['answered', 'failed', 'unknown', 'median', 'p99', 'slowest']

export function statsBlocks(
  { counts, rates, lengthMs }: TrialResult,
  history: readonly Operation[],
): Block[] {
  const facts = {
    Answered: formatCount(counts.ok),
    Failed: formatCount(counts.fail),
    Unknown: formatCount(counts.info),
    'Operations/s before the faults': formatCount(rates.before),
    'during them': formatCount(rates.during),
    'after them': formatCount(rates.after),
  }
  const kinds = [...groupBy(history, ({ f }) => f)].map(([f, operations]) => [f, ...statsOf(operations)])
  // Operations called after the end of the run, such as the final reads, fall outside all spans.
  const bySpan = groupBy(history, ({ callMs }) => Math.floor((callMs / lengthMs) * SPANS))
  const spans = Array.from({ length: SPANS }, (_, span) => [
    formatTimestamp((span * lengthMs) / SPANS),
    ...statsOf(bySpan.get(span) ?? []),
  ])
  return [
    { kind: 'heading', text: 'Operations' },
    { kind: 'facts', facts },
    { kind: 'table', caption: 'By kind', heads: ['kind', ...HEADERS], rows: kinds },
    {
      kind: 'table',
      caption: 'Errors',
      heads: ['code', 'outcome', 'times', 'first', 'last'],
      rows: errorRows(history),
    },
    { kind: 'table', caption: 'By start time', heads: ['from', ...HEADERS], rows: spans },
  ]
}

/** Returns the cells for the columns in `HEADERS`. Latencies only cover successful operations. */
function statsOf(operations: readonly Operation[]): string[] {
  const byType = groupBy(operations, ({ type }) => type)
  const counts = (['ok', 'fail', 'info'] as const).map((type) => formatCount(byType.get(type)?.length ?? 0))
  const latencies = (byType.get('ok') ?? []).map(({ callMs, returnMs }) => (returnMs ?? callMs) - callMs)
  return [...counts, ...formatQuantiles(latencies, [0.5, 0.99, 1])]
}

function errorRows(history: readonly Operation[]): string[][] {
  const unanswered = history
    .filter(({ error }) => error !== null)
    .toSorted((left, right) => left.callMs - right.callMs)
  return [...groupBy(unanswered, ({ type, error }) => `${type} ${error}`).values()].map((alike) => {
    const [first] = alike
    const outcome = first.type === 'fail' ? 'failed: it did not happen' : 'unknown: it may have happened'
    const last = alike.at(-1) ?? first
    return [
      first.error ?? '',
      outcome,
      formatCount(alike.length),
      formatTimestamp(first.callMs),
      formatTimestamp(last.callMs),
    ]
  })
}

/** Returns the median and the longest time until all keys were served again. */
export function formatRecoveries(faults: readonly FaultRecord[]): string[] {
  return formatQuantiles(recoveriesOf(faults), [0.5, 1])
}

function formatQuantiles(durationsMs: readonly number[], quantiles: readonly number[]): string[] {
  return quantiles.map((quantile) =>
    durationsMs.length === 0 ? '-' : formatDuration(percentile(durationsMs, quantile)),
  )
}

function groupBy<Key>(
  operations: readonly Operation[],
  keyOf: (operation: Operation) => Key,
): Map<Key, [Operation, ...Operation[]]> {
  const groups = new Map<Key, [Operation, ...Operation[]]>()
  for (const operation of operations) {
    const key = keyOf(operation)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [operation])
    else group.push(operation)
  }
  return groups
}
