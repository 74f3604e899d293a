// `quorate backup FILE`
import {
  type CallOptions,
  escapeLine,
  fetchClockLeads,
  humanBytes,
  humanDuration,
  pluralize,
} from '@quorate/inspection'
import { isDefaultRedisSettings } from '@quorate/protocol'
import { buildVersion } from '@quorate/runtime'
import { avoidFastApiCalls } from '@quorate/server'
import { InvalidArgumentError, Option } from 'commander'
import { parseRate } from '../usage/arguments.ts'
import { warnOfCompressedName } from '../backup/compression.ts'
import { openDestination } from '../backup/destination.ts'
import { FORMAT_VERSION } from '../backup/format.ts'
import { chargeOfAllShards, openRateLimiter, type RateFlags } from '../backup/default-rate.ts'
import { fetchRedisSettings } from '../backup/redis-settings.ts'
import { type SelectionFlags, selectionOf } from '../backup/selection.ts'
import { addSelection } from '../backup/selection-options.ts'
import { reportProgress } from '../backup/report-progress.ts'
import { withClusterRpc } from '../backup/cluster-rpc.ts'
import { type BackupCounts, emptyBackupCounts, writeBackup } from '../backup/write-backup.ts'
import { addClientOptions, type ClientOptions, withCache } from '../connection/client-options.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { printOne } from '../terminal/output.ts'

interface BackupFlags extends ClientOptions, SelectionFlags, RateFlags {
  readonly force?: true
}

/** The default number of bytes per second, low enough that clients barely notice a backup (docs/operations/backup.md, "How fast"). */
const RATE = '10MB'
/** At a lower rate, the pause between pages would be so long that the node would consider the backup dead. */
const RATE_MIN = 200_000

function parseBackupRate(text: string): number {
  const rate = parseRate(text)
  if (rate > 0 && rate < RATE_MIN)
    throw new InvalidArgumentError('Expected at least 200kB, or 0 for no limit.')
  return rate
}

export const addBackup: AddCommand = (program, context, finish) => {
  addSelection(addClientOptions(program.command('backup <file>')))
    .description('copy the entries of a running cluster to a file; - is standard output')
    .addOption(
      new Option('--rate <bytes>', 'bytes to read per second; 0: no limit')
        .argParser(parseBackupRate)
        .implies({ isRateGiven: true })
        .default(parseRate(RATE), `${RATE} while other clients call`),
    )
    .option('--force', 'replace an existing file once the new backup is complete')
    .addHelpText(
      'after',
      examples(
        ['quorate backup /backup/quorate.bak', 'back up all keys to a file that only you can read'],
        ['quorate backup - | gzip | ssh store "cat > quorate.bak.gz"', 'stream a backup to another machine'],
        ['quorate backup users.bak --prefix user: --except user:tmp:', 'back up selected keys'],
        ['quorate restore --check /backup/quorate.bak', 'check that the file is complete'],
      ),
    )
    .action(async (file: string, options: BackupFlags) => {
      avoidFastApiCalls()
      finish(await withCache(context, options, (cache, call) => backup(context, options, file, cache, call)))
    })
}

async function backup(
  context: CliContext,
  options: BackupFlags,
  file: string,
  cache: CliCache,
  { signal, timeout }: CallOptions,
): Promise<ExitCode> {
  const { prefix, except, force = false } = options
  const call = { signal, timeout }
  const [redis, clockLeads] = await Promise.all([
    fetchRedisSettings(cache, call),
    fetchClockLeads(cache, call),
  ])
  const destination = await openDestination(context, file, force)
  warnOfCompressedName(context, file, 'quorate backup -')
  const rateLimiter = await openRateLimiter(context, options, {
    cache,
    call,
    chargedBytes: chargeOfAllShards,
  })
  const counts = emptyBackupCounts()
  const startedAt = performance.now()
  const shards = cache.shardMap().groups.length - 1
  const progress = reportProgress(context, () => progressOf(counts, shards))
  try {
    await withClusterRpc(context, options, cache, (cluster, timeoutMs) =>
      writeBackup(
        {
          cluster,
          timeoutMs,
          destination,
          clockLeads,
          header: {
            format: FORMAT_VERSION,
            cluster: cluster.map().clusterId,
            createdAt: new Date().toISOString(),
            quorate: buildVersion,
            ...(prefix === undefined ? {} : { prefixes: prefix }),
            ...(except === undefined ? {} : { except }),
            ...(redis === null || isDefaultRedisSettings(redis) ? {} : { redis }),
          },
          select: selectionOf(options),
          rateLimiter,
        },
        counts,
      ),
    )
    signal.throwIfAborted()
  } finally {
    progress.end()
  }
  const seconds = (performance.now() - startedAt) / 1_000
  const { entries, leftOut, bytes, abandoned } = counts
  const where = file === '-' ? 'standard output' : escapeLine(file)
  // If the backup goes to standard output, print the summary to standard error.
  await printOne(file === '-' ? { ...context, out: context.err } : context, options, {
    record: {
      file,
      entries,
      leftOut,
      bytes,
      /** Copies of a shard that had to start over. */
      abandoned,
      seconds,
    },
    table: `${pluralize(entries, 'entry')} in ${where}, ${humanBytes(bytes)} in ${humanDuration(seconds * 1_000)}\n`,
    name: file,
  })
  return exitCodes.done
}

const progressOf = ({ entries, bytes, parts }: BackupCounts, shards: number): string =>
  `${pluralize(entries, 'entry')}, ${humanBytes(bytes)}, ${Math.min(parts, shards)} of ${pluralize(shards, 'shard')}`
