// `quorate-harness report` regenerates a run's HTML report from its result files.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { formatPage } from '../report/trial-report.ts'
import { readHistory, readResult } from '../trial/write-result.ts'
import { HarnessUsageError } from '../../shared/os/errors.ts'

const PAGE = 'index.html'

/** Writes the page and returns its path. */
export function report(directory: string): string {
  const result = readResult(directory)
  if (result === null)
    throw new HarnessUsageError(`${directory} has no verdict.json: it does not contain a finished run`)
  const file = path.join(directory, PAGE)
  writeFileSync(file, formatPage(result, readHistory(directory)))
  return file
}
