// Saves the client history of a failed run as input for `quorate-check`, along with an HTML report.
import { writeFileSync } from 'node:fs'
import { checkHistory, type Fault, formatHtml, type HistoryRecord, models } from '@quorate/linearizability'
import type { Operation } from '../history/history.ts'
import { comparableByKey } from './judge.ts'
import { historyOf, recordsByModel } from './linearizable.ts'

/**
 * Writes `PREFIX-MODEL.jsonl` and an HTML report for each model, with the faults drawn as bands. Returns output lines that name the files.
 */
export function writeHistories(
  prefix: string,
  operations: readonly Operation[],
  faults: readonly Fault[] = [],
): string[] {
  return [...recordsByModel(comparableByKey(operations))].flatMap(([model, recorded]) => {
    if (recorded.length === 0 || !models.includes(model)) return []
    const file = `${prefix}-${model.name}.jsonl`
    const page = `${prefix}-${model.name}.html`
    writeFileSync(file, recorded.map(({ record }) => `${lineOf(record)}\n`).join(''))
    const history = historyOf(model, recorded)
    const verdict = checkHistory(history)
    writeFileSync(page, formatHtml(history, verdict, faults))
    return [
      `${verdict.verdict} as a ${model.name}: ${page}`,
      `  npx --no-install quorate-check ${file} --model ${model.name}`,
    ]
  })
}

/** Formats a record as JSON, which omits undefined fields. */
const lineOf = (record: HistoryRecord): string => JSON.stringify(record)
