// Describes a key's verdict, for the text, JSON and HTML reports.
import type { History } from '../history/history.ts'
import type { EvidencePart, KeyVerdict } from '../verdict/verdict.ts'

export interface ReportedOperation {
  readonly line: number
  readonly process: string
  readonly operation: string
  readonly call: number
  /** Null if the outcome is unknown. */
  readonly return: number | null
  /** Which aspect of the operation the minimised history ignores, if any. */
  readonly note: string | null
  readonly suspect: boolean
}

export function reportOperation(
  history: History,
  row: number,
  { note = null, suspect = false }: { readonly note?: string | null; readonly suspect?: boolean } = {},
): ReportedOperation {
  const { line, process, call, return: end, coded } = history.row(row)
  return {
    line,
    process,
    operation: history.machineOf(row).showOperation(coded),
    call,
    return: Number.isFinite(end) ? end : null,
    note,
    suspect,
  }
}

/** Returns the minimised history of an illegal key; empty for other keys. */
export function reportEvidence(history: History, verdict: KeyVerdict): ReportedOperation[] {
  if (verdict.verdict !== 'illegal') return []
  const suspects = new Set(verdict.evidence.suspects)
  return verdict.evidence.parts.map((part) =>
    reportOperation(history, part.row, { note: noteOf(part), suspect: suspects.has(part.row) }),
  )
}

function noteOf({ loose, cut }: EvidencePart): string | null {
  if (loose) return 'precondition ignored'
  return cut ? 'still in flight' : null
}

/** Returns a sentence for each thing that the verdict leaves open. */
export function limitsOf({ staleReads }: History): string[] {
  return staleReads === 0
    ? []
    : [`the verdict does not cover the reads that allowed a stale value: ${staleReads}`]
}

/** Sums up the verdict in one sentence. */
export function summarise(history: History, verdict: KeyVerdict): string {
  switch (verdict.verdict) {
    case 'ok':
      return `an order explains all ${verdict.operations} operations (${verdict.engine})`
    case 'unknown':
      return `not decided: ${verdict.reason}`
    case 'illegal': {
      const { parts, confirmed, suspects, firstIllegal } = verdict.evidence
      const proof = `no order explains these ${parts.length} operations${confirmed ? '' : ' (not confirmed by brute force)'}`
      const lines = (rows: readonly number[]) => rows.map((row) => history.row(row).line).join(' or ')
      if (suspects.length > 0)
        return `${proof}; without the answer in line ${lines(suspects)} the history is linearizable`
      return firstIllegal === null
        ? proof
        : `${proof}; the violation first appears when line ${lines([firstIllegal])} returns`
    }
  }
}
