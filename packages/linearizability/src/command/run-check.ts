// Runs `quorate-check` with the given arguments and returns its exit code.
import { writeFileSync } from 'node:fs'
import { readFaults } from '../history/fault.ts'
import { HistoryError } from '../history/history-error.ts'
import { harnessModel, readHistory } from '../read-history.ts'
import { formatHtml } from '../report/html.ts'
import { formatJson } from '../report/json.ts'
import { formatText } from '../report/text.ts'
import { checkHistory } from '../verdict/check.ts'
import type { Verdict } from '../verdict/verdict.ts'
import { type CheckArguments, parseCheckArguments, usage, CheckUsageError } from './arguments.ts'

export const EXIT_USAGE = 2
/** An unknown verdict fails the command, as an illegal history does. */
export const exitCodes: Readonly<Record<Verdict, number>> = { ok: 0, illegal: 1, unknown: 3 }

const RECORDED_WRITES =
  'note: this verdict blames the store only if the workload records all its writes; locks and transfers, for example, do not'

export interface Output {
  out(text: string): void
  error(text: string): void
}

export function runCheck(args: readonly string[], output: Output): number {
  try {
    const parsed = parseCheckArguments(args)
    if (parsed !== null) return check(parsed, output)
    output.out(usage())
    return 0
  } catch (error) {
    if (error instanceof CheckUsageError) output.error(`${error.message}\n\n${usage()}`)
    else if (error instanceof HistoryError || isSystemError(error)) output.error(error.message)
    else throw error
    return EXIT_USAGE
  }
}

function check(parsed: CheckArguments, output: Output): number {
  const faults = parsed.faults === null ? [] : read(parsed.faults, readFaults)
  const history = read(parsed.history, (path) => readHistory(path, parsed.model))
  if (history.counts.ok === 0) {
    // Reject a history without successful operations, because any system would pass it. The client may never have connected, or the file
    // was never written.
    output.error(`${parsed.history}: the history has no ok operations, so there is nothing to check`)
    return EXIT_USAGE
  }
  const { seconds, steps, witness } = parsed
  const verdict = checkHistory(history, { seconds, steps, witness })
  if (parsed.report !== null) writeFileSync(parsed.report, formatHtml(history, verdict, faults))
  output.out((parsed.json ? formatJson : formatText)(history, verdict))
  if (verdict.verdict === 'illegal' && history.model === harnessModel) output.error(RECORDED_WRITES)
  return exitCodes[verdict.verdict]
}

/** Calls `readFile`, and prefixes the message of any `HistoryError` with the file's path. */
function read<T>(path: string, readFile: (path: string) => T): T {
  try {
    return readFile(path)
  } catch (error) {
    if (error instanceof HistoryError) error.message = `${path}: ${error.message}`
    throw error
  }
}

function isSystemError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && 'syscall' in error
}
