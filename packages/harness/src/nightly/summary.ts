// What `npm run test:nightly` prints at its end. No I/O.
import { quote } from '../command/flags.ts'
import type { Job } from './jobs.ts'

/** `unavailable`: this machine lacks something. `interrupted`: the time of the whole run ended first. `hung`: the job's own limit did. */
export type Outcome = 'passed' | 'failed' | 'hung' | 'unavailable' | 'interrupted'

export interface JobResult {
  readonly job: Job
  readonly outcome: Outcome
  readonly logFile: string
}

/** Returns the command that repeats a job, as a POSIX shell takes it. */
export function commandOf({ script, args, environment = {} }: Job): string {
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`)
  return [...variables, 'npm run', script, '--', ...args.map(quote)].join(' ')
}

/** `wanted` names the jobs that should have run once. A run in which no job has passed proves nothing, and fails. */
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
