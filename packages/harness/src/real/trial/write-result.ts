// Writes and reads the files of a run.
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { readLines } from '@quorate/linearizability'
import type { Operation } from '../../shared/history/history.ts'
import type { TrialResult } from './result.ts'
import type { TrialOutput } from './trial.ts'

const VERDICT = 'verdict.json'
const HISTORY = 'history.jsonl'
const LINES_AT_ONCE = 10_000

export function writeResult(directory: string, { result, history }: TrialOutput): void {
  mkdirSync(directory, { recursive: true })
  const file = path.join(directory, HISTORY)
  writeFileSync(file, '')
  for (let from = 0; from < history.length; from += LINES_AT_ONCE) {
    const lines = history.slice(from, from + LINES_AT_ONCE).map((operation) => JSON.stringify(operation))
    appendFileSync(file, `${lines.join('\n')}\n`)
  }
  // Write the verdict last, so that its presence marks the run's output as complete.
  writeFileSync(path.join(directory, VERDICT), `${JSON.stringify(result, null, 2)}\n`)
}

/** Returns the result of a run, or null if the run did not finish. */
export function readResult(directory: string): TrialResult | null {
  try {
    return JSON.parse(readFileSync(path.join(directory, VERDICT), 'utf8')) as TrialResult
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return null
    throw error
  }
}

export function readHistory(directory: string): Operation[] {
  const history: Operation[] = []
  // Read line by line, because two million operations exceed the maximum string length.
  readLines(path.join(directory, HISTORY), (line) => void history.push(JSON.parse(line) as Operation))
  return history
}
