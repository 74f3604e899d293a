// Runs `quorate copy` with its flags, and prints the result.
//
// The copy scans, and writes by type, so the same code serves both directions. It neither reads an RDB file nor acts as a replica, because
// managed Redis often blocks SYNC, and neither gives a way back. It has its own client, because ioredis would add several dependencies, and
// the copy would have to turn off its retries and still route transactions itself.
//
// It does not use plain SETs, because a client may write a key meanwhile. `SET NX` would make a short value a lock, so a string goes by
// `MSETNX`, or with a deadline through a temporary key.
import { escapeLine, humanBytes, humanDuration, pluralize } from '@quorate/inspection'
import { reportProgress } from '../backup/report-progress.ts'
import type { OutputOptions } from '../connection/client-options.ts'
import type { CliContext } from '../context.ts'
import { type ExitCode, exitCodes, HintedError, PartlyDoneError } from '../exit-code.ts'
import { RefusalReporter } from '../files/refusal-reporter.ts'
import { formatCounts } from '../operator/sizes.ts'
import { printOne } from '../terminal/output.ts'
import { type CheckFindings, DatabaseCopy, type Mapping, namedMappings } from './copy-databases.ts'
import { ScanError } from './database.ts'
import { type EndFlags, resolveEnd } from './end-flags.ts'
import { type CopyCounts, type CopyOptions, Passes } from './passes.ts'
import { progressLine } from './progress-line.ts'
import { binaryOf, bytesOf } from './resp.ts'
import type { Sweep } from './sweep.ts'

export interface CopyFlags extends OutputOptions, EndFlags {
  readonly check?: true
  readonly replace?: true
  readonly mirror?: true
  readonly db?: readonly Mapping[]
  readonly prefix?: readonly string[]
  readonly except?: readonly string[]
  readonly timeout: number
}

/** @json copy */
export async function runCopy(
  context: CliContext,
  from: string,
  to: string,
  flags: CopyFlags,
): Promise<ExitCode> {
  const call = { timeout: flags.timeout, signal: context.signal }
  const ends = { from: resolveEnd('from', from, flags), to: resolveEnd('to', to, flags), call }
  const named = namedMappings(ends, flags.db ?? [])
  const refusals = new RefusalReporter(context, flags.output)
  const options = optionsOf(flags)
  const { mirrors } = options
  const passes = new Passes(options, (key, reason) => refusals.add(null, bytesOf(key), reason))
  const { counts } = passes
  const run = new DatabaseCopy(ends, options, passes)
  const startedAt = performance.now()
  const progress = reportProgress(context, () =>
    progressLine(run.step, passes.finishedKeys, counts.bytes, performance.now()),
  )
  let findings: CheckFindings = { missingCommands: null, exceededLimits: [] }
  try {
    await run.prepare(named)
    if (flags.check) findings = await run.check()
    else await run.copy()
  } catch (error) {
    const failure = mirrors && error instanceof ScanError ? withMirrorHint(error) : error
    throw !flags.check && counts.copied + counts.deleted > 0 ? new PartlyDoneError(failure) : failure
  } finally {
    progress.end()
    refusals.end()
  }
  const ms = performance.now() - startedAt
  if (mirrors && run.sweep.failures.length + counts.copied + counts.existing + counts.skipped === 0)
    run.sweep.failures.push(
      '--mirror found no key in the source, and a wrong URL looks the same; to empty the target, run FLUSHDB there',
    )
  const warnings = [...run.warnings, ...countWarnings(counts, flags)]
  await printOne(context, flags, {
    record: {
      /** The numbers of the databases in the source and in the target. */
      databases: run.mappings,
      ...counts,
      ...findings,
      /** The first 100 of the keys that were skipped or differ. */
      refusals: refusals.first,
      /** The first 100 of the keys that only the target had, whether they stay or go. */
      onlyInTargetKeys: run.sweep.examples,
      /** The reasons for which `--mirror` leaves keys in the target. Each makes the exit code 1. */
      mirrorFailures: run.sweep.failures,
      warnings,
      seconds: ms / 1_000,
    },
    table:
      countsTable(counts, run.mappings, flags, ms) +
      findingsTable(findings) +
      sweepTable(run.sweep, counts, flags),
    name: null,
  })
  if (flags.output === 'table') advise(context, flags, warnings, passes)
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
  return formatCounts([
    [
      counts.copied,
      `${check ? 'would be copied' : 'copied'}${where}: ${humanBytes(counts.bytes)}, ${humanDuration(ms)}`,
    ],
    [counts.existing, `already in the target, and ${mirror ? 'equal' : 'not overwritten'}`],
    [counts.skipped, check ? 'would be skipped' : 'skipped'],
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
  { counts, hasSeenWriter }: Passes,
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
