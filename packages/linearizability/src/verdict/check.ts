// Checks a history one key at a time, because a history is linearizable if and only if each key's history is (Herlihy and Wing 1990,
// theorem 1).
import { CheckBudget, type BudgetOptions } from '../engines/budget.ts'
import { type Decision, decide } from '../engines/decide.ts'
import { followWitness } from '../engines/witness.ts'
import type { History } from '../history/history.ts'
import { keyHistoryOf } from '../history/key-history.ts'
import { gatherEvidence } from './evidence.ts'
import type { HistoryVerdict, KeyVerdict } from './verdict.ts'
import { verifyOrder } from './verify-order.ts'

/** The limits of a check, which apply to each key. */
export interface CheckOptions extends BudgetOptions {
  /** Set to false to ignore the positions in the history. Default true. */
  readonly witness?: boolean
}

/** Checks every key, each with the whole budget. Every verdict is checked a second time, without the engines. */
export function checkHistory(history: History, options: CheckOptions = {}): HistoryVerdict {
  const keys = history.rowsByKey().map((rows) => checkKey(history, rows, options))
  const has = (verdict: KeyVerdict['verdict']) => keys.some((key) => key.verdict === verdict)
  return { verdict: has('illegal') ? 'illegal' : has('unknown') ? 'unknown' : 'ok', keys }
}

function checkKey(history: History, rows: Int32Array, options: CheckOptions): KeyVerdict {
  const keyHistory = keyHistoryOf(history, rows)
  const about = { key: history.row(rows[0] ?? 0).key, operations: rows.length }
  const reason = keyHistory.machine.whyUndecidable
  if (reason !== undefined)
    return { ...about, engine: 'search', refutedWitness: null, verdict: 'unknown', reason }
  const witness = options.witness === false ? null : followWitness(history, keyHistory)
  const decision: Decision =
    witness?.kind === 'order'
      ? { ...witness, engine: 'witness' }
      : decide(keyHistory, new CheckBudget(options))
  const rowOf = (index: number): number => keyHistory.operations[index]?.row ?? -1
  const key = {
    ...about,
    engine: decision.engine,
    refutedWitness:
      witness?.kind === 'refuted' ? { row: rowOf(witness.index), reason: witness.reason } : null,
  }
  if (decision.kind === 'unknown') return { ...key, verdict: 'unknown', reason: decision.reason }
  if (decision.kind === 'illegal') {
    const now = options.now ?? (() => performance.now())
    return { ...key, verdict: 'illegal', evidence: gatherEvidence(keyHistory, decision, now) }
  }
  const order = decision.order.map(rowOf)
  const problem = verifyOrder(history, rows, order)
  if (problem !== null)
    throw new Error(`bug in the checker: ${decision.engine} found an order in which ${problem}`)
  return { ...key, verdict: 'ok', order }
}
