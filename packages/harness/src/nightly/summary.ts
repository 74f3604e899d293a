// Formats the final summary of `npm run test:nightly`. This module does no I/O.
import { quote } from '../command/flags.ts'
import type { Job } from './jobs.ts'

/**
 * A job is `unavailable` if this machine lacks a prerequisite, `interrupted` if the nightly run ran out of time, and `hung` if it exceeded
 * its own time limit.
 */
export type Outcome = 'passed' | 'failed' | 'hung' | 'unavailable' | 'interrupted'

export interface JobResult {
  readonly job: Job
  readonly outcome: Outcome
  readonly logFile: string
}

/** Returns the POSIX shell command that reruns a job. */
export function commandOf({ script, args, environment = {} }: Job): string {
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`)
  return [...variables, 'npm run', script, '--', ...args.map(quote)].join(' ')
}

/** `wanted` lists the jobs that should have run at least once. A run in which no job passed proves nothing, so it fails. */
export function summarize(
  results: readonly JobResult[],
  wanted: readonly string[],
): { readonly lines: string[]; readonly isOk: boolean } {
  const having = (...outcomes: Outcome[]): JobResult[] =>
    results.filter(({ outcome }) => outcomes.includes(outcome))
  const [passed, failed] = [having('passed'), having('failed', 'hung')]
  const ended = new Set(having('passed', 'failed', 'hung', 'unavailable').map(({ job }) => job.name))
  const skipped = wanted.filter((name) => !ended.has(name))
  const lines = [
    ...having('unavailable').map(({ job, logFile }) => `NOT TESTED HERE: ${job.name}; ${logFile} says why`),
    ...(skipped.length === 0 ? [] : [`LEFT OUT for lack of time: --only ${skipped.join(',')}`]),
    ...failed.flatMap(({ job, outcome, logFile }) => [
      `${outcome.toUpperCase()}: ${job.name}; its output is in ${logFile}. To repeat it:`,
      `  ${commandOf(job)}`,
    ]),
    ...(passed.length + failed.length === 0 ? ['No job finished, so nothing was tested.'] : []),
    `${passed.length} passed, ${failed.length} failed`,
  ]
  return { lines, isOk: passed.length > 0 && failed.length === 0 }
}
