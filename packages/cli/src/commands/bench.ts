// `quorate bench`: measures the performance of a running cluster from this machine.
//
// With `--rate`, operations are due at random times. If every client already has `--concurrency` operations in flight, the next one waits,
// and that wait counts as latency. A lower rate than you asked for means that the cluster or this machine cannot keep up.
import { pluralize } from '@quorate/inspection'
import { limits } from '@quorate/protocol'
import { InvalidArgumentError, Option } from 'commander'
import { letHeapGrow } from '@quorate/server'
import { integerBetween } from '../usage/arguments.ts'
import { BenchLoadGenerator, type LoadOptions, type BenchReport } from '../bench/load.ts'
import type { Percentiles } from '../bench/latencies.ts'
import {
  addClientOptions,
  type ClientOptions,
  openCache,
  useStdoutColor,
  reportFailure,
} from '../connection/client-options.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { printOne } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'
import { type ProgressDisplay, showProgress } from '../terminal/progress.ts'

interface BenchOptions extends ClientOptions, Omit<LoadOptions, 'readRatio'> {
  readonly connections: number
  /** The fraction of operations that are reads, from 0 to 1. */
  readonly mix: number
}

const secondsMax = 3600
const operationsMax = 1_000_000_000
const rateMax = 1_000_000
const keysMax = 1_000_000

export const addBench: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('bench'))
    .description('put load on a cluster and print throughput and latencies; exits 1 if an operation fails')
    .addOption(integerOption('--seconds <count>', 'how long to run', 10, secondsMax))
    .addOption(
      integerOption('--operations <count>', 'stop after this many operations', operationsMax, operationsMax),
    )
    .addOption(integerOption('--connections <count>', 'number of clients', 4, 256))
    .addOption(integerOption('--concurrency <count>', 'operations in flight per client', 16, 1024))
    .addOption(
      new Option(
        '--rate <count>',
        'operations per second of all clients together (default: as many as possible)',
      ).argParser(integerBetween(1, rateMax)),
    )
    .addOption(
      new Option('--mix <reads:writes>', 'ratio of reads to writes')
        .default(0.9, '90:10')
        .argParser(parseMix),
    )
    .addOption(integerOption('--value-bytes <count>', 'size of each value', 128, limits.valueBytes, 0))
    .addOption(integerOption('--keys <count>', 'number of keys', 1000, keysMax))
    .addOption(
      new Option(
        '--prefix <text>',
        'prefix of the keys, which are overwritten and expire within ten minutes',
      ).default('quorate:bench:'),
    )
    .addHelpText(
      'after',
      examples(
        ['quorate bench', 'run for ten seconds with 90% reads'],
        ['quorate bench --connections 20 --rate 2000', 'measure the latency of 20 clients at a fixed rate'],
        ['quorate bench --connections 50 --concurrency 1', 'measure 50 clients with one request each'],
        [
          'quorate bench --mix 0:100 --connections 1 --concurrency 1',
          'measure the latency of a single write',
        ],
        [
          'quorate bench --seconds 60 --value-bytes 4096 -o json',
          'run for a minute with 4 KiB values and print JSON',
        ],
      ),
    )
    .action(async (options: BenchOptions) => {
      finish(await reportFailure(context, options, () => bench(context, options)))
    })
}

function integerOption(
  flags: string,
  description: string,
  defaultValue: number,
  max: number,
  min: number = 1,
): Option {
  return new Option(flags, description).default(defaultValue).argParser(integerBetween(min, max))
}

async function bench(context: CliContext, options: BenchOptions): Promise<ExitCode> {
  const { timeout, connections, mix, seconds } = options
  const call = { timeout, signal: context.signal }
  letHeapGrow()
  const load = new BenchLoadGenerator({ ...options, readRatio: mix })
  const caches: CliCache[] = []
  let progress: ProgressDisplay | null = null
  let result: BenchReport
  try {
    // Connect sequentially, so that the first failure is the one reported.
    while (caches.length < connections) caches.push(await openCache(context, options, call))
    let phase = 'writing each key once'
    progress = showProgress(context, () => `${phase}, ${pluralize(load.done, 'operation')}`)
    if (caches[0] !== undefined) await load.fill(caches[0], call)
    phase = `measuring for ${seconds} s`
    result = await load.run(caches, call)
  } finally {
    progress?.end()
    await Promise.all(caches.map((cache) => cache.close({ timeout: 0 })))
  }
  await printOne(context, options, {
    record: { ...result },
    table: table(result, useStdoutColor(context, options)),
    name: null,
  })
  if (context.signal.aborted) return exitCodes.interrupted
  return Object.keys(result.failures).length === 0 ? exitCodes.done : exitCodes.failed
}

/** Parses a ratio such as `90:10` into the fraction of reads. */
function parseMix(text: string): number {
  const match = /^(\d{1,6}):(\d{1,6})$/.exec(text)
  const [reads, writes] = [Number(match?.[1]), Number(match?.[2])]
  if (match === null || reads + writes === 0)
    throw new InvalidArgumentError('Expected reads:writes, such as 90:10.')
  return reads / (reads + writes)
}

function table(result: BenchReport, color: boolean): string {
  const { operations, seconds, operationsPerSecond, reads, writes, failures } = result
  const rows = [
    ['READS', ...cells(reads)],
    ['WRITES', ...cells(writes)],
  ]
  const failed = Object.entries(failures).map(([code, count]) => `${count} failed with ${code}\n`)
  return [
    `${pluralize(operations, 'operation')} in ${seconds.toFixed(1)} s: ${operationsPerSecond.toFixed(0)} per second\n`,
    formatTable([['MS', 'COUNT', 'MEAN', 'P50', 'P90', 'P99', 'P99.9', 'MAX'], ...rows], color),
    ...failed,
  ].join('')
}

const cells = ({ count, mean, p50, p90, p99, p999, max }: Percentiles): string[] => [
  String(count),
  ...[mean, p50, p90, p99, p999, max].map((milliseconds) => milliseconds.toFixed(2)),
]
