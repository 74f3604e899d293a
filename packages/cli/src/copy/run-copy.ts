// Runs `quorate copy` with its flags, and prints the result.
import { readFileSync } from 'node:fs'
import process from 'node:process'
import { decodeText, messageOf } from '@quorate/runtime'
import { reportProgress } from '../backup/report-progress.ts'
import type { OutputOptions } from '../client-options.ts'
import type { CliContext } from '../context.ts'
import { escapeLine } from '../escape-controls.ts'
import { type ExitCode, exitCodes, UsageError } from '../exit-code.ts'
import { RefusalReporter } from '../files/refusal-reporter.ts'
import { formatCounts, humanBytes, humanDuration, pluralize } from '../operator/sizes.ts'
import { printOne } from '../output.ts'
import { type CheckFindings, DatabaseCopy, type Mapping, namedMappings } from './copy-databases.ts'
import { type CopyCounts, Passes } from './passes.ts'
import { parseRedisUrl, type RedisUrl } from './redis-url.ts'
import { binaryOf, bytesOf } from './resp.ts'

type End = 'from' | 'to'

export interface CopyFlags extends OutputOptions, Partial<Record<`${End}${'PasswordFile' | 'Ca'}`, string>> {
  readonly check?: true
  readonly replace?: true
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
  const selection = {
    prefixes: flags.prefix?.map(binaryOf) ?? [],
    excepted: flags.except?.map(binaryOf) ?? [],
  }
  const refusals = new RefusalReporter(context, flags.output)
  const passes = new Passes(selection, flags.replace === true, (key, reason) =>
    refusals.add(null, bytesOf(key), reason),
  )
  const { counts } = passes
  const run = new DatabaseCopy(ends, passes)
  const startedAt = performance.now()
  const progress = reportProgress(context, () => progressLine(run, counts))
  let findings: CheckFindings = { missingCommands: null, exceededLimits: [] }
  try {
    await run.prepare(named, selection)
    if (flags.check) findings = await run.check()
    else await run.copy()
  } finally {
    progress.end()
    refusals.end()
  }
  const ms = performance.now() - startedAt
  await printOne(context, flags, {
    record: {
      /** The numbers of the databases in the source and in the target. */
      databases: run.mappings,
      ...counts,
      ...findings,
      /** The first 100 of the keys that were skipped or differ. */
      refusals: refusals.first,
      warnings: run.warnings,
      seconds: ms / 1_000,
    },
    table: countsTable(counts, run.mappings, flags, ms) + findingsTable(findings),
    name: null,
  })
  if (flags.output === 'table') advise(context, flags, run.warnings, counts)
  const problems = counts.skipped + counts.different + findings.exceededLimits.length
  return problems + (findings.missingCommands?.length ?? 0) === 0 ? exitCodes.done : exitCodes.failed
}

/** Adds the password and the CA to a URL. A password in a file goes first, then one in the URL, then one in the environment. */
function resolveEnd(end: End, text: string, flags: CopyFlags): RedisUrl {
  const name = end === 'from' ? 'FROM' : 'TO'
  const url = parseRedisUrl(text, name)
  const [passwordFile, caFile] = [flags[`${end}PasswordFile`], flags[`${end}Ca`]]
  if (caFile !== undefined && !url.isTls) throw new UsageError(`--${end}-ca needs a rediss:// URL as ${name}`)
  const password = passwordFile === undefined ? url.password : readText(passwordFile).trim()
  return {
    ...url,
    password: password ?? process.env[`QUORATE_${name}_PASSWORD`] ?? null,
    ...(caFile !== undefined && { ca: readText(caFile) }),
  }
}

function readText(file: string): string {
  try {
    return decodeText(readFileSync(file))
  } catch (error) {
    throw new UsageError(`cannot read ${file}: ${messageOf(error)}`)
  }
}

function progressLine({ phase }: DatabaseCopy, counts: CopyCounts): string {
  const keys = counts.copied + counts.existing
  if (phase === 'comparing')
    return `comparing: ${counts.identical + counts.different} of ${pluralize(keys, 'key')}`
  return `${phase}: ${pluralize(keys + counts.skipped, 'key')}, ${humanBytes(counts.bytes)}`
}

function countsTable(
  counts: CopyCounts,
  mappings: readonly Mapping[],
  { check }: CopyFlags,
  ms: number,
): string {
  const databases = mappings.map(({ from, to }) => (from === to ? `${from}` : `${from} to ${to}`)).join(', ')
  const where = mappings.length === 0 ? '' : ` (database ${databases})`
  return formatCounts([
    [
      counts.copied,
      `${check ? 'would be copied' : 'copied'}${where}: ${humanBytes(counts.bytes)}, ${humanDuration(ms)}`,
    ],
    [counts.existing, 'already in the target, and not overwritten'],
    [counts.skipped, check ? 'would be skipped' : 'skipped'],
    [counts.identical, 'compared and identical'],
    [counts.different, 'compared and different'],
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

function advise(
  { err }: CliContext,
  flags: CopyFlags,
  warnings: readonly string[],
  counts: CopyCounts,
): void {
  for (const warning of warnings) err(`warning: ${warning}\n`)
  if (counts.different > 0)
    err("hint: stop all writers, and run with --replace to overwrite the target's keys\n")
  if (counts.copied + counts.existing === 0 && flags.prefix?.some((text) => text.includes('*')) === true)
    err('hint: --prefix takes a literal prefix, not a pattern\n')
}
