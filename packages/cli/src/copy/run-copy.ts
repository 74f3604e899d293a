// Runs `quorate copy` with its flags, and prints the result.
//
// The copy scans, and writes by type, so the same code serves both directions. It neither reads an RDB file nor acts as a replica, because
// managed Redis often blocks SYNC, and neither gives a way back. It has its own client, because ioredis would add several dependencies, and
// the copy would have to replace its retries and still route transactions itself.
//
// It does not use plain SETs, because a client may write a key meanwhile. `SET NX` would make a short value a lock, so a string goes by
// `MSETNX`, or with a deadline through a temporary key.
import assert from 'node:assert/strict'
import { addAbortListener } from 'node:events'
import { escapeLine, humanBytes, humanDuration, pluralize } from '@quorate/inspection'
import { reportProgress } from '../backup/report-progress.ts'
import type { OutputOptions } from '../connection/client-options.ts'
import type { CliContext } from '../context.ts'
import {
  type ExitCode,
  exitCodes,
  HintedError,
  interrupted,
  PartlyDoneError,
  UsageError,
} from '../exit-code.ts'
import { RefusalReporter } from '../files/refusal-reporter.ts'
import { formatCounts } from '../operator/sizes.ts'
import { printOne } from '../terminal/output.ts'
import type { ProgressDisplay } from '../terminal/progress.ts'
import { type CheckFindings, DatabaseCopy, type Ends, type Mapping, namedMappings } from './copy-databases.ts'
import { ScanError } from './database.ts'
import { type EndFlags, resolveEnd } from './end-flags.ts'
import { Follower } from './follow/follower.ts'
import { type CopyCounts, type CopyOptions, type KeyFailure, Passes, shortName } from './passes.ts'
import { progressLine } from './progress-line.ts'
import { binaryOf, bytesOf } from './resp.ts'
import type { Sweep } from './sweep.ts'

export interface CopyFlags extends OutputOptions, EndFlags {
  readonly check?: true
  readonly replace?: true
  readonly mirror?: true
  readonly follow?: true
  readonly db?: readonly Mapping[]
  readonly prefix?: readonly string[]
  readonly except?: readonly string[]
  readonly timeout: number
}

/** What a copy has done, whether it has followed or not. */
interface CopyReport {
  readonly run: DatabaseCopy
  readonly mappings: readonly Mapping[]
  readonly counts: CopyCounts
  readonly findings: CheckFindings
  readonly hasSeenWriter: boolean
}

interface CopyJob {
  readonly ends: Ends
  readonly named: readonly Mapping[] | null
  readonly options: CopyOptions
  readonly failed: (failure: KeyFailure) => void
}

const NO_FINDINGS: CheckFindings = { missingCommands: null, exceededLimits: [] }

async function copyOnce(context: CliContext, { ends, named, options, failed }: CopyJob): Promise<CopyReport> {
  const passes = new Passes(options, { failed })
  const run = new DatabaseCopy(ends, options, passes)
  const progress = reportProgress(context, () => progressLine(run.step, passes, performance.now()))
  let findings = NO_FINDINGS
  try {
    await run.prepare(named)
    if (options.isCheck) findings = await run.check()
    else await run.copy()
  } catch (error) {
    throw failureOf(error, options, passes.counts)
  } finally {
    progress.end()
  }
  return { run, mappings: run.mappings, counts: passes.counts, findings, hasSeenWriter: passes.hasSeenWriter }
}

/** The first Ctrl-C or SIGTERM begins the last step, and only the second aborts. */
async function follow(context: CliContext, { ends, named, options, failed }: CopyJob): Promise<CopyReport> {
  if (named !== null && new Set(named.map(({ from }) => from)).size < named.length)
    throw new UsageError('--follow takes each database of the source only once')
  const call = { ...ends.call, signal: await context.secondSignal() }
  const show = (): ProgressDisplay => reportProgress(context, () => follower.progressLine(performance.now()))
  const say = (text: string): void => {
    progress.end()
    context.err(`${escapeLine(text)}\n`)
    progress = show()
  }
  const follower = new Follower({ ends: { ...ends, call }, named, options, ending: context.signal, say })
  let progress = show()
  using _ = addAbortListener(context.signal, () =>
    say('copying what is left; a second Ctrl-C or SIGTERM aborts'),
  )
  try {
    await follower.run()
  } catch (error) {
    throw failureOf(call.signal.aborted ? interrupted() : error, options, follower.counts)
  } finally {
    progress.end()
  }
  const { run } = follower.mirror ?? assert.fail('a follower begins with a mirror')
  for (const failure of follower.failures) failed(failure)
  if (follower.writer !== null)
    run.sweep.failures.push(
      `the writers have not stopped within ${humanDuration(call.timeout)}: ${follower.writer}`,
    )
  return {
    run,
    mappings: follower.mappings,
    counts: follower.counts,
    findings: NO_FINDINGS,
    hasSeenWriter: follower.writer !== null,
  }
}

function failureOf(error: unknown, { mirrors, isCheck }: CopyOptions, counts: CopyCounts): unknown {
  const failure = mirrors && error instanceof ScanError ? withMirrorHint(error) : error
  return !isCheck && counts.copied + counts.deleted > 0 ? new PartlyDoneError(failure) : failure
}

/** @json copy */
export async function runCopy(
  context: CliContext,
  from: string,
  to: string,
  given: CopyFlags,
): Promise<ExitCode> {
  const flags: CopyFlags = given.follow ? { ...given, mirror: true } : given
  const call = { timeout: flags.timeout, signal: context.signal }
  const ends = { from: resolveEnd('from', from, flags), to: resolveEnd('to', to, flags), call }
  const refusals = new RefusalReporter(context, flags.output)
  const job: CopyJob = {
    ends,
    named: namedMappings(ends, flags.db ?? []),
    options: optionsOf(flags),
    failed: ({ key, reason }) => refusals.add(null, bytesOf(shortName(key)), reason),
  }
  const startedAt = performance.now()
  const report = await (flags.follow ? follow : copyOnce)(context, job).finally(() => refusals.end())
  const { run, mappings, counts, findings } = report
  const ms = performance.now() - startedAt
  if (flags.mirror && run.sweep.failures.length + counts.copied + counts.existing + counts.skipped === 0)
    run.sweep.failures.push(
      '--mirror found no key in the source, and a wrong URL looks the same; to empty the target, run FLUSHDB there',
    )
  const warnings = [...run.warnings, ...countWarnings(counts, flags)]
  await printOne(context, flags, {
    record: {
      /** The numbers of the databases in the source and in the target. */
      databases: mappings,
      ...counts,
      ...findings,
      /** The first 100 of the keys that were skipped or differ. */
      refusals: refusals.first,
      /** The first 100 of the keys that only the target had, whether they stay or go. */
      onlyInTargetKeys: run.sweep.examples,
      /** The reasons for which `--mirror` leaves keys in the target, or `--follow` has not ended well. Each makes the exit code 1. */
      mirrorFailures: run.sweep.failures,
      warnings,
      seconds: ms / 1_000,
    },
    table:
      countsTable(counts, mappings, flags, ms) +
      findingsTable(findings) +
      sweepTable(run.sweep, counts, flags),
    name: null,
  })
  if (flags.output === 'table') advise(context, flags, warnings, report)
  const problems =
    counts.skipped + counts.different + findings.exceededLimits.length + run.sweep.failures.length
  return problems + (findings.missingCommands?.length ?? 0) === 0 ? exitCodes.done : exitCodes.failed
}

const optionsOf = ({ prefix = [], except = [], check, replace, mirror }: CopyFlags): CopyOptions => ({
  selection: { prefixes: prefix.map(binaryOf), excepted: except.map(binaryOf) },
  isCheck: check === true,
  replaces: mirror === true || replace === true,
  mirrors: mirror === true,
})

function withMirrorHint({ message, hint }: ScanError): HintedError {
  const advice =
    '--mirror deletes nothing in a database that it cannot list whole; to start afresh, run FLUSHDB in the target, and copy again'
  return new HintedError(message, hint === undefined ? advice : `${hint}; ${advice}`)
}

function countsTable(
  counts: CopyCounts,
  mappings: readonly Mapping[],
  { check, mirror }: CopyFlags,
  ms: number,
): string {
  const databases = mappings.map(({ from, to }) => (from === to ? `${from}` : `${from} to ${to}`)).join(', ')
  const where = mappings.length === 0 ? '' : ` (database ${databases})`
  const skipped = check ? 'would be skipped' : 'skipped'
  return formatCounts([
    [
      counts.copied,
      `${check ? 'would be copied' : 'copied'}${where}: ${humanBytes(counts.bytes)}, ${humanDuration(ms)}`,
    ],
    [counts.existing, `already in the target, and ${mirror ? 'equal' : 'not overwritten'}`],
    [counts.unsupported, `${skipped}, and can never be copied as they are`],
    [
      counts.skipped - counts.unsupported,
      `${skipped} after a failure; correct its cause, and run the command again`,
    ],
    [counts.identical, 'compared and identical'],
    [counts.different, 'compared and different'],
    [counts.deleted, `only in the target, and ${check ? 'would be deleted' : 'deleted'}`],
    [counts.onlyInTarget, 'only in the target, and left there'],
  ])
}

function findingsTable({ missingCommands, exceededLimits }: CheckFindings): string {
  const lacks = (missingCommands ?? []).map(
    ({ name, calls }) =>
      `the target lacks ${name.replace('|', ' ').toUpperCase()}: ${pluralize(calls, 'call')} at the source`,
  )
  return [...exceededLimits, ...lacks].map((line) => `${escapeLine(line)}\n`).join('')
}

function sweepTable({ examples, failures }: Sweep, counts: CopyCounts, { check, mirror }: CopyFlags): string {
  const listed = check && mirror ? examples : []
  const more = listed.length === 0 ? 0 : counts.deleted + counts.onlyInTarget - listed.length
  return [
    ...listed.map(({ database, key }) => `only in the target: key ${key} (database ${database})`),
    ...(more > 0 ? [`and ${more} more`] : []),
    ...failures,
  ]
    .map((line) => `${escapeLine(line)}\n`)
    .join('')
}

const MIRROR_CAUTION =
  "--mirror also deletes the entries that Quorate's client has in these databases, and after the switch it destroys new data; --check --mirror shows what would go"

function countWarnings(
  { copied, existing, skipped, onlyInTarget }: CopyCounts,
  { mirror }: CopyFlags,
): string[] {
  const warnings: string[] = []
  if (copied + existing + skipped === 0)
    warnings.push('no key was found in the source; check its URL, and any --db, --prefix and --except')
  if (onlyInTarget > 0 && !mirror)
    warnings.push(
      `the target has ${pluralize(onlyInTarget, 'key')} that the source lacks; keys from an earlier copy can make finished jobs run again, and bring back ended sessions; to delete them, stop all writers, and run with --mirror; ${MIRROR_CAUTION}`,
    )
  return warnings
}

function advise(
  { err }: CliContext,
  flags: CopyFlags,
  warnings: readonly string[],
  { counts, hasSeenWriter }: CopyReport,
): void {
  for (const warning of warnings) err(`warning: ${escapeLine(warning)}\n`)
  if (counts.different > 0 || hasSeenWriter)
    err(
      flags.mirror
        ? 'hint: stop all writers, and run the command again\n'
        : `hint: stop all writers, and run with --mirror to overwrite the target's keys and delete those that the source lacks; ${MIRROR_CAUTION}\n`,
    )
  if (counts.copied + counts.existing === 0 && flags.prefix?.some((text) => text.includes('*')) === true)
    err('hint: --prefix takes a literal prefix, not a pattern\n')
}
