/**
 * Checks that the client history is linearizable, using the system-independent checker in packages/linearizability. Applications use the
 * positions of answers as ETags and fencing tokens, so it is not enough that some valid order exists: the positions themselves must form a
 * valid order. A key on which the checker reaches no verdict fails.
 */
import {
  checkHistory,
  History,
  type KeyVerdict,
  type Model,
  modelKey,
  type RecordedOperation,
} from '@quorate/linearizability'
import type { Operation } from '../history/history.ts'
import type { Violation } from './violation.ts'

type Recorded = RecordedOperation<Operation>

export interface LinearizableOptions {
  /**
   * Also requires that the positions which the store reported form a valid order. This can raise a false alarm if writes of unknown outcome
   * repeat their values, or add different amounts.
   */
  readonly checksPositions: boolean
}

/** The maximum number of operations listed in a violation. */
const SHOWN_MAX = 12

/**
 * The clock for the search timeout. It is captured at load time because workloads also run checks inside a simulation, which blocks
 * `performance.now`. Using the real clock is safe, because a verdict does not affect the run.
 */
const now = performance.now.bind(performance)

/** Checks the operations of each key in the map. */
export function checkLinearizable(
  keys: ReadonlyMap<string, readonly Operation[]>,
  { checksPositions }: LinearizableOptions = { checksPositions: true },
): Violation[] {
  return [...recordsByModel(keys)].flatMap(([model, recorded]) => {
    const history = historyOf(model, recorded)
    // Positions of TTL keys are checked in expiry.ts instead, because a no-op touch or persist has the same position as another operation.
    const needsOrder = checksPositions && model.name !== 'ttl-key'
    return checkHistory(history, { now }).keys.flatMap((verdict) =>
      describe(verdict, needsOrder, (row) => recorded[history.row(row).line - 1]),
    )
  })
}

/** Groups the records by model. A record's index determines its line number in the checker's history. */
export function recordsByModel(
  keys: ReadonlyMap<string, readonly Operation[]>,
): Map<Model, readonly Recorded[]> {
  const histories = new Map<Model, Recorded[]>()
  for (const operations of keys.values()) {
    const { model, recorded } = modelKey(operations)
    const others = histories.get(model)
    if (others === undefined) histories.set(model, recorded)
    else for (const one of recorded) others.push(one)
  }
  return histories
}

export function historyOf(model: Model, recorded: readonly Recorded[]): History {
  const history = new History(model)
  for (const [at, { record }] of recorded.entries()) history.append(record, at + 1)
  return history
}

function describe(
  verdict: KeyVerdict,
  needsOrder: boolean,
  recordAt: (row: number) => Recorded | undefined,
): Violation[] {
  const operationsAt = (rows: readonly number[]): Operation[] =>
    rows.slice(0, SHOWN_MAX).flatMap((row) => recordAt(row)?.operation ?? [])
  const violation = (message: string, rows: readonly number[]): Violation => ({
    checker: 'linearizability',
    message: `${verdict.key} ${message}`,
    operations: operationsAt(rows),
  })
  if (verdict.verdict === 'illegal') {
    const { parts, suspects } = verdict.evidence
    const rows = parts.map(({ row }) => row)
    return [
      {
        ...violation('is not linearizable', rows),
        suspects: operationsAt(suspects),
        refutesLinearizability: true,
      },
    ]
  }
  if (verdict.verdict === 'unknown')
    return [{ ...violation(`could not be checked: ${verdict.reason}`, []), isUndecided: true }]
  const { refutedWitness: refuted } = verdict
  return refuted === null || !needsOrder
    ? []
    : [violation(`has positions that do not form a valid order: ${refuted.reason}`, [refuted.row])]
}
