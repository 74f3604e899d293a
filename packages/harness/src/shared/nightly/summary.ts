// Formats the final summary of `npm run test:nightly`. This module does no I/O.
import { quote } from '../command-line/flags.ts'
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

/** Returns a line for each workload of the `wanted` jobs, with the seeds of its jobs that passed or failed. */
export function describeSeeds(results: readonly JobResult[], wanted: readonly Job[]): string[] {
  const judged = results.filter(({ outcome }) => outcome === 'passed' || outcome === 'failed')
  const ranges = judged.flatMap(({ job }) => job.seeds ?? [])
  return [...new Set(wanted.flatMap(({ seeds }) => seeds?.workload ?? []))].map((workload) => {
    const own = ranges.filter((range) => range.workload === workload)
    const count = own.reduce((sum, { first, last }) => sum + last - first + 1, 0)
    const span = count === 0 ? '' : ` (${own[0]?.first}..${own.at(-1)?.last})`
    return `seeds of ${workload}: ${count}${span}`
  })
}

/**
 * `wanted` lists the jobs that should have run at least once, and `foreign` the runs that need foreign source code. The last line is the
 * verdict. A run fails if it had no time for a wanted job, or if no job passed. Jobs that this machine cannot run only make it `partial`.
 */
export function summarize(
  results: readonly JobResult[],
  wanted: readonly string[],
  foreign: readonly string[] = [],
): { readonly lines: string[]; readonly isOk: boolean } {
  const having = (...outcomes: Outcome[]): JobResult[] =>
    results.filter(({ outcome }) => outcomes.includes(outcome))
  const [passed, failed] = [having('passed'), having('failed', 'hung')]
  const ended = new Set(having('passed', 'failed', 'hung', 'unavailable').map(({ job }) => job.name))
  const skipped = wanted.filter((name) => !ended.has(name))
  const untested = new Set([...foreign, ...having('unavailable').map(({ job }) => job.name)])
  const isOk = passed.length > 0 && failed.length === 0 && skipped.length === 0
  const [good, bad] = [untested.size === 0 ? 'ok' : 'partial', failed.length === 0 ? 'incomplete' : 'failed']
  const counts = [
    `${passed.length} passed, ${failed.length} failed`,
    ...(skipped.length === 0 ? [] : [`${skipped.length} left out for lack of time`]),
    ...(untested.size === 0 ? [] : [`${untested.size} not tested here (${[...untested].join(', ')})`]),
  ]
  const lines = [
    ...foreign.map((name) => `NOT TESTED HERE: ${name}; it needs foreign source code`),
    ...having('unavailable').map(({ job, logFile }) => `NOT TESTED HERE: ${job.name}; ${logFile} says why`),
    ...(skipped.length === 0 ? [] : [`LEFT OUT for lack of time: --only ${skipped.join(',')}`]),
    ...failed.flatMap(({ job, outcome, logFile }) => [
      `${outcome.toUpperCase()}: ${job.name}; its output is in ${logFile}. To repeat it:`,
      `  ${commandOf(job)}`,
    ]),
    ...(passed.length + failed.length === 0 ? ['No job finished, so nothing was tested.'] : []),
    `verdict: ${isOk ? good : bad}; ${counts.join(', ')}`,
  ]
  return { lines, isOk }
}
