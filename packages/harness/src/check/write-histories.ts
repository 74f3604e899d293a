// Saves the client history of a failed run as input for `quorate-check`, along with an HTML report.
import { writeFileSync } from 'node:fs'
import { checkHistory, type Fault, formatHtml, type HistoryRecord } from '@quorate/linearizability'
import type { Operation } from '../history/history.ts'
import { withoutPageEpochs } from './epochs.ts'
import { placedByKey } from './judge.ts'
import { historyOf, recordsByModel } from './linearizable.ts'

/**
 * Writes `PREFIX-MODEL.jsonl` and an HTML report for each model, with the faults drawn as bands. Returns output lines that name the files.
 */
export function writeHistories(
  prefix: string,
  operations: readonly Operation[],
  faults: readonly Fault[] = [],
): string[] {
  const keys = new Map([...placedByKey(operations)].map(([key, all]) => [key, withoutPageEpochs(all)]))
  return [...recordsByModel(keys)].flatMap(([model, recorded]) => {
    if (recorded.length === 0) return []
    const file = `${prefix}-${model}.jsonl`
    const page = `${prefix}-${model}.html`
    writeFileSync(file, recorded.map(({ record }) => `${lineOf(record)}\n`).join(''))
    const history = historyOf(model, recorded)
    const verdict = checkHistory(history)
    writeFileSync(page, formatHtml(history, verdict, faults))
    return [`${verdict.verdict} as a ${model}: ${page}`, `  npx quorate-check ${file} --model ${model}`]
  })
}

/** Formats a record as JSON, which omits undefined fields. */
const lineOf = (record: HistoryRecord): string => JSON.stringify(record)
