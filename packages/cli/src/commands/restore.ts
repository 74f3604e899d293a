// `quorate restore FILE`
//
// After Ctrl-C, a restore waits up to 2 s for the writes in flight, except those of large collections. It exits 1 if the cluster refused
// entries, and says how many and why. It warns first if the file exceeds the cluster's limit. A key that `getOrSet` is still loading
// counts as missing. The cluster frees the unfinished collection of a killed restore after two minutes.
import { setTimeout as pause } from 'node:timers/promises'
import {
  type CallOptions,
  escapeLine,
  fetchKeyClockLeads,
  fetchSmallestClockLead,
  humanBytes,
  humanDuration,
  pluralize,
  selectedNumber,
} from '@quorate/inspection'
import { QuorateError, type RedisSettings } from '@quorate/protocol'
import { avoidFastApiCalls } from '@quorate/server'
import { Option } from 'commander'
import { WRITE_TIMEOUT_MS } from '../backup/bulk-writer.ts'
import { fetchSizeLimit } from '../backup/cluster-stats.ts'
import type { BackupHeader } from '../backup/format.ts'
import { parseRate } from '../usage/arguments.ts'
import { openRateLimiter, type RateFlags } from '../backup/default-rate.ts'
import {
  checkBackup,
  type CheckedBackup,
  emptyRestoreCounts,
  raiseVersions,
  type RestoreCounts,
  type RestoreDeps,
  restoreEntries,
} from '../backup/restore-entries.ts'
import { fetchRedisSettings, oldKeysNote, redisSettingsWarnings } from '../backup/redis-settings.ts'
import { restoreCollections } from '../backup/restore-collections.ts'
import { inspectTarget } from '../backup/restore-target.ts'
import { mayHaveKeys } from '../backup/scan-selected.ts'
import { restoredSelectionOf, type SelectionFlags, selectionOf } from '../backup/selection.ts'
import { openSource, type Source } from '../backup/source.ts'
import { addSelection } from '../backup/selection-options.ts'
import { reportProgress } from '../backup/report-progress.ts'
import { withClusterRpc } from '../backup/cluster-rpc.ts'
import {
  addClientOptions,
  type ClientOptions,
  reportFailure,
  withCache,
} from '../connection/client-options.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, PartlyDoneError } from '../exit-code.ts'
import { storedCodec } from '../files/stored-value.ts'
import { examples } from '../usage/help.ts'
import { formatCounts } from '../operator/sizes.ts'
import { printOne } from '../terminal/output.ts'

interface RestoreFlags extends ClientOptions, SelectionFlags, RateFlags {
  readonly replace?: true
  readonly check?: true
}

/** The default number of bytes per second. It is low because a majority of nodes must write and sync every byte. */
const RATE = '5MB'

export const addRestore: AddCommand = (program, context, finish) => {
  addSelection(addClientOptions(program.command('restore <file>')))
    .description(
      'write a backup, plain or gzip, into a cluster; - is standard input; exits 1 if an entry is refused',
    )
    .option('--replace', 'overwrite existing keys that the backup has; all other keys stay')
    .addOption(
      new Option('--rate <bytes>', 'bytes to write per second; 0: no limit')
        .argParser(parseRate)
        .implies({ isRateGiven: true })
        .default(parseRate(RATE), `${RATE} while other clients call`),
    )
    .option('--check', 'only verify the file and count its entries; needs no cluster')
    .addHelpText(
      'after',
      examples(
        [
          'quorate restore /backup/quorate.bak',
          'restore everything except sessions and locks, keeping existing keys',
        ],
        ["quorate restore /backup/quorate.bak --prefix ''", 'include sessions and locks'],
        [
          'quorate restore /backup/quorate.bak --prefix user: --replace',
          'overwrite these keys with their backed-up values',
        ],
        ['quorate restore --check /backup/quorate.bak', 'check that the file is complete'],
      ),
    )
    .action(async (file: string, options: RestoreFlags) => {
      avoidFastApiCalls()
      const work = (use: (source: Source) => Promise<ExitCode>): Promise<ExitCode> =>
        withSource(context, file, use)
      finish(
        options.check
          ? await reportFailure(context, options, () =>
              work((source) => check(context, options, file, source)),
            )
          : await withCache(
              context,
              options,
              (cache, call) => work((source) => restore(context, options, source, cache, call)),
              { codec: storedCodec },
            ),
      )
    })
}

async function withSource(
  context: CliContext,
  file: string,
  use: (source: Source) => Promise<ExitCode>,
): Promise<ExitCode> {
  const source = await openSource(context, file)
  try {
    return await use(source)
  } finally {
    await source.close()
  }
}

/** @json restore --check */
async function check(
  context: CliContext,
  options: RestoreFlags,
  file: string,
  source: Source,
): Promise<ExitCode> {
  const { header, totals, wanted } = await checkBackup(source, restoredSelectionOf(options))
  const { cluster, createdAt, quorate } = header
  await printOne(context, options, {
    record: {
      // The backup is complete.
      whole: true,
      cluster,
      createdAt,
      quorate,
      ...totals,
      /** Entries selected by a restore with the same flags. */
      wanted: wanted.entries,
    },
    // Backup scripts match this line, so its wording stays as released.
    table: `whole: ${pluralize(totals.entries, 'entry')}, ${describeOrigin(header)}; a restore like this takes ${wanted.entries}\n`,
    name: file,
  })
  return exitCodes.done
}

async function restore(
  context: CliContext,
  options: RestoreFlags,
  source: Source,
  cache: CliCache,
  { signal, timeout }: CallOptions,
): Promise<ExitCode> {
  const select = restoredSelectionOf(options)
  const startedAt = performance.now()
  // Verifying the file takes a while, in which the user can still press Ctrl-C.
  if (options.replace && (await mayHaveKeys(cache, options.prefix ?? [''], { signal, timeout })))
    context.err(
      `warning: --replace merges the backup into this cluster: keys that are not in the backup stay\nhint: to go back to the state of the backup, first delete the keys: quorate del --prefix PREFIX\n`,
    )
  const checking = reportProgress(context, () => 'verifying the backup before restoring')
  const checked = await checkBackup(source, select).finally(() => checking.end())
  const [bytesMax, redis] = await Promise.all([
    fetchSizeLimit(cache, { signal, timeout }),
    fetchRedisSettings(cache, { signal, timeout }),
  ])
  const evicts = redis?.cachePolicy !== 'noeviction'
  const target = await inspectTarget(
    {
      cache,
      call: { signal, timeout },
      select: selectionOf(options),
      bytesMax,
      evicts,
      sleep: (ms) => pause(ms, undefined, { signal }),
    },
    checked.content,
  )
  for (const { number } of target.occupied)
    context.err(`warning: database ${selectedNumber(number)} is not empty, so nothing is restored into it\n`)
  warnIfOverLimit(context, checked, bytesMax, evicts)
  const call = { signal, timeout: Math.max(WRITE_TIMEOUT_MS, timeout) }
  const chargedBytes = (): number => checked.chargedBytes
  const rateLimiter = await openRateLimiter(context, options, { cache, call, chargedBytes })
  warnOfRedisSettings(context, checked, redis)
  const counts = emptyRestoreCounts()
  const progress = reportProgress(context, () => progressOf(counts, checked))
  try {
    await withClusterRpc(context, options, cache, async (cluster, timeoutMs) => {
      const clockLeadMs = await fetchSmallestClockLead(cache, { signal, timeout })
      const clockLeadOf = checked.content.hasFieldDeadlines
        ? await fetchKeyClockLeads(cache, { signal, timeout })
        : () => 0
      const clocks = { clock: await raiseVersions(cluster, checked, timeoutMs), clockLeadMs, clockLeadOf }
      const { sleep } = cluster
      const modes = {
        replaces: options.replace === true,
        isForeign: checked.header.cluster !== cluster.map().clusterId,
      }
      const work = { cache, call, source, checked, select, target, rateLimiter, sleep, ...modes, ...clocks }
      await restoreEntries(work, counts)
      await restoreCollections(work, counts)
    })
  } catch (error) {
    progress.end()
    adviseAfterFailure(context, error, { checked, target }, counts)
    throw counts.written > 0 ? new PartlyDoneError(error) : error
  } finally {
    progress.end()
  }
  return printSummary(context, options, checked, counts, (performance.now() - startedAt) / 1_000)
}

async function printSummary(
  context: CliContext,
  options: RestoreFlags,
  checked: CheckedBackup,
  counts: RestoreCounts,
  seconds: number,
): Promise<ExitCode> {
  const isComplete = Object.values({ ...counts.refused, ...counts.unrestorable }).every(
    (count) => count === 0,
  )
  await printOne(context, options, {
    record: { ...counts, seconds },
    table: summaryOf(counts, seconds),
    name: null,
  })
  const note = counts.written + counts.present > 0 ? oldKeysNote(checked.header) : null
  if (note !== null) context.err(`${note}\n`)
  return isComplete ? exitCodes.done : exitCodes.failed
}

const describeOrigin = ({ createdAt, cluster }: BackupHeader): string =>
  `made at ${escapeLine(createdAt)} of cluster ${escapeLine(cluster)}`

/** Restoring more than the size limit causes evictions or refusals, which would be hard to explain without this warning. */
function warnIfOverLimit(
  context: CliContext,
  { wanted, content }: CheckedBackup,
  bytesMax: number,
  evicts: boolean,
): void {
  const bytes = [...content.databaseBytes.values()].reduce((rest, pinned) => rest - pinned, wanted.bytes)
  if (bytesMax === 0 || bytes <= bytesMax) return
  const [has, keeps] = [humanBytes(bytes), humanBytes(bytesMax)]
  context.err(
    `warning: the backup has ${has} to restore, but the cluster's size limit is ${keeps}: the excess will be ${evicts ? 'evicted' : 'refused'}\n`,
  )
}

const progressOf = ({ entries, written }: RestoreCounts, { totals }: CheckedBackup): string =>
  `processed ${entries} of ${pluralize(totals.entries, 'entry')}, ${written} written`

export function summaryOf(counts: RestoreCounts, seconds: number): string {
  const { written, present, expired, cleared, leftOut, unrestorable, refused } = counts
  const { sessions, locks, keys, loads, tagged } = leftOut
  const lines: readonly [number, string][] = [
    [written, `written, in ${humanDuration(seconds * 1_000)}`],
    [
      present,
      present === 1
        ? 'skipped because the key exists; use --replace to overwrite it'
        : 'skipped because the keys exist; use --replace to overwrite them',
    ],
    [expired, 'expired since the backup'],
    [cleared, 'left out: cleared by Keyv, or saved without the generation of their namespace'],
    [
      sessions + locks,
      sessions + locks === 1
        ? `session or lock, left out; use --prefix '' to include it`
        : `sessions and locks, left out; use --prefix '' to include them`,
    ],
    [tagged, 'left out: tagged in another cluster'],
    [keys, 'left out by --prefix and --except'],
    [loads, loads === 1 ? 'getOrSet placeholder, left out' : 'getOrSet placeholders, left out'],
    [
      unrestorable.occupied,
      'refused: the database is not empty; stop its clients, run FLUSHDB there, and restore again',
    ],
    [
      unrestorable.tooLarge,
      "refused: a collection may take only half of its shard's size limit; raise --max-bytes",
    ],
    [unrestorable.incomplete, 'refused: the file lacks the pages of the collection'],
    ...Object.entries(refused).map(([code, count]): [number, string] => [count, `refused: ${code}`]),
  ]
  return formatCounts(lines)
}

function warnOfRedisSettings(context: CliContext, checked: CheckedBackup, redis: RedisSettings | null): void {
  for (const warning of redis === null ? [] : redisSettingsWarnings(checked.header, redis))
    context.err(`warning: ${escapeLine(warning)}\n`)
}

function adviseAfterFailure(
  context: CliContext,
  error: unknown,
  { checked, target }: Pick<RestoreDeps, 'checked' | 'target'>,
  counts: RestoreCounts,
): void {
  const mayHaveWritten = counts.written > 0 || (error instanceof QuorateError && error.outcome === 'unknown')
  for (const database of mayHaveWritten ? checked.content.databaseBytes.keys() : [])
    if (!target.occupied.has(database))
      context.err(
        `database ${selectedNumber(database.number)} may be incomplete: run FLUSHDB there before you restore again\n`,
      )
  if (counts.written > 0)
    context.err(
      `${pluralize(counts.written, 'entry')} ${counts.written === 1 ? 'was' : 'were'} written before this failed; run the same command again to resume:\n`,
    )
}
