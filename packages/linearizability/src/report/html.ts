// Renders the verdict as an HTML page, with the evidence for each key.
import type { Fault } from '../history/fault.ts'
import type { History } from '../history/history.ts'
import { DRAWN_KEYS_MAX, DRAWN_OPERATIONS_MAX } from '../limits.ts'
import type { Evidence, HistoryVerdict, KeyVerdict, Verdict } from '../verdict/verdict.ts'
import { limitsOf, reportEvidence, reportOperation, summarise } from './key-report.ts'
import type { DrawnOperation } from './lanes.ts'
import { type Block, renderPage } from './page.ts'

const WORST_FIRST: readonly Verdict[] = ['illegal', 'unknown', 'ok']

/** Returns a page that explains the verdict, as `--report` writes it. `faults` are drawn as bands, and may be empty. */
export function formatHtml(
  history: History,
  { verdict, keys }: HistoryVerdict,
  faults: readonly Fault[],
): string {
  const rows = history.rowsByKey()
  const shown = [...keys.entries()]
    .toSorted(([, a], [, b]) => WORST_FIRST.indexOf(a.verdict) - WORST_FIRST.indexOf(b.verdict))
    .slice(0, DRAWN_KEYS_MAX)
  const { ok, fail, info } = history.counts
  const byVerdict = WORST_FIRST.map((one) => `${keys.filter((key) => key.verdict === one).length} ${one}`)
  const hidden = keys.length > shown.length ? `; ${keys.length - shown.length} are not shown` : ''
  return renderPage(verdict, `as a ${history.model.name}`, [
    {
      kind: 'facts',
      facts: { Operations: `${ok} ok, ${fail} fail, ${info} info`, Keys: `${byVerdict.join(', ')}${hidden}` },
    },
    ...limitsOf(history).map((limit): Block => ({ kind: 'paragraph', text: `Note: ${limit}.` })),
    ...shown.flatMap(([index, key]) => keyBlocks(history, key, rows[index] ?? new Int32Array(), faults)),
  ])
}

function keyBlocks(history: History, key: KeyVerdict, rows: Int32Array, faults: readonly Fault[]): Block[] {
  const evidence = reportEvidence(history, key).map((operation) => ({ ...operation, evidence: true }))
  const nearby = nearbyOperations(history, rows, key.verdict === 'illegal' ? key.evidence : null)
  const sentences = [summarise(history, key)]
  if (key.refutedWitness !== null) {
    const { row, reason } = key.refutedWitness
    sentences.push(
      `The positions that the system reported do not form a valid order: line ${history.row(row).line}, ${reason}.`,
    )
  }
  if (nearby.length < rows.length)
    sentences.push(`${nearby.length} of its ${rows.length} operations are drawn.`)
  return [
    { kind: 'heading', text: `key ${JSON.stringify(key.key)}`, verdict: key.verdict },
    ...sentences.map((text): Block => ({ kind: 'paragraph', text })),
    { kind: 'operations', evidence, nearby, faults },
  ]
}

/**
 * Selects which of a key's operations to draw, since there may be millions. Takes those closest in time to the suspect or the minimised
 * history, or the earliest if there is no evidence. Returns them sorted by call time.
 */
function nearbyOperations(history: History, rows: Int32Array, evidence: Evidence | null): DrawnOperation[] {
  const parts = evidence?.parts.map(({ row }) => row) ?? []
  const suspects = [...(evidence?.suspects ?? []), evidence?.firstIllegal ?? null]
  const focus = suspects[0] ?? parts.at(-1)
  const distance = (row: number): number =>
    focus === undefined ? 0 : Math.abs(history.callOf(row) - history.callOf(focus))
  const byCall = (a: number, b: number): number => history.callOf(a) - history.callOf(b)
  return [...rows]
    .toSorted((a, b) => distance(a) - distance(b) || byCall(a, b))
    .slice(0, DRAWN_OPERATIONS_MAX)
    .toSorted(byCall)
    .map((row) => ({
      ...reportOperation(history, row, { suspect: suspects.includes(row) }),
      evidence: parts.includes(row),
    }))
}
