/**
 * Checks that the client history is linearizable, using the system-independent checker in packages/linearizability. Applications use the
 * positions of answers as ETags and fencing tokens, so it is not enough that some valid order exists: the positions themselves must form a
 * valid order. A key on which the checker reaches no verdict fails.
 */
import { checkHistory, History, type KeyVerdict, modelNamed } from '@quorate/linearizability'
import type { Operation } from '../history/history.ts'
import { isTtlKey } from '../history/plan.ts'
import { counterRecords, expiringRecords, registerRecords, type RecordedOperation } from './records.ts'
import type { Violation } from './violation.ts'

type ModelName = 'cas-register' | 'counter' | 'ttl-key'

/** The maximum number of operations listed in a violation. */
const SHOWN_MAX = 12

/**
 * The clock for the search timeout. It is captured at load time because workloads also run checks inside a simulation, which blocks
 * `performance.now`. Using the real clock is safe, because a verdict does not affect the run.
 */
const now = performance.now.bind(performance)

/** Checks the operations of each key in the map. */
export function checkLinearizable(keys: ReadonlyMap<string, readonly Operation[]>): Violation[] {
  return [...recordsByModel(keys)].flatMap(([name, recorded]) => {
    const history = historyOf(name, recorded)
    return checkHistory(history, { now }).keys.flatMap((verdict) =>
      describe(verdict, name, (row) => recorded[history.row(row).line - 1]),
    )
  })
}

/** Groups the records by model. A record's index determines its line number in the checker's history. */
export function recordsByModel(
  keys: ReadonlyMap<string, readonly Operation[]>,
): Map<ModelName, readonly RecordedOperation[]> {
  const histories = new Map<ModelName, RecordedOperation[]>()
  for (const [key, operations] of keys) {
    const [model, recorded] = isTtlKey(key)
      ? (['ttl-key', expiringRecords(operations)] as const)
      : operations.some(isCounted)
        ? (['counter', counterRecords(operations)] as const)
        : (['cas-register', registerRecords(operations)] as const)
    const others = histories.get(model)
    if (others === undefined) histories.set(model, recorded)
    else for (const one of recorded) others.push(one)
  }
  return histories
}

export function historyOf(name: ModelName, recorded: readonly RecordedOperation[]): History {
  const model = modelNamed(name)
  if (model === undefined) throw new Error(`unknown model ${name}`)
  const history = new History(model)
  for (const [at, { record }] of recorded.entries()) history.append(record, at + 1)
  return history
}

const isCounted = ({ f, seen }: Operation): boolean => f === 'incr' || typeof seen?.value === 'number'

function describe(
  verdict: KeyVerdict,
  model: ModelName,
  recordAt: (row: number) => RecordedOperation | undefined,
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
  // Positions of TTL keys are checked in expiry.ts instead, because a no-op touch or persist has the same position as another operation.
  return refuted === null || model === 'ttl-key'
    ? []
    : [violation(`has positions that do not form a valid order: ${refuted.reason}`, [refuted.row])]
}
