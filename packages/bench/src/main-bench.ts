// `npm run bench` compares Quorate with other systems, with another build (`--against`) or across sizes (`--scale`). `--sizing` measures
// the resources that a node needs. The command prints result tables and the performance targets, and `--json FILE` writes one JSON line per
// measurement. The targets are only enforced with `--check`.
import { mkdirSync } from 'node:fs'
import { arch, availableParallelism, platform } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import {
  hasDelays,
  makeWorkDirectory,
  printLine,
  progress,
  removeWorkDirectory,
  runMain,
} from '@quorate/harness'
import { type BenchOptions, parseBenchOptions } from './arguments.ts'
import { compare } from './compare.ts'
import { diskBackedDirectory } from './host.ts'
import { summariseProfiles } from './profile/summarise.ts'
import { cachedBuildOf } from './quorate/build.ts'
import { backgroundLoadLine, targetTable } from './report/report.ts'
import { Results } from './report/results.ts'
import { checkGoal, targets } from './report/targets.ts'
import { runCommand } from './runs/command.ts'
import { scale } from './scale/scale.ts'
import { sizing } from './sizing/sizing.ts'

const PROFILE_LINES = 25
const USAGE = `Usage: npm run bench -- [options]

compare Quorate with other systems or builds; see docs/contributing/performance.md for the options

Loads for --lines:
  write-256, read-256, lease-1  one client with so many operations in flight, on evenly drawn keys
  mix-256                       90 % reads and 10 % writes, on skewed keys
  write-16x64                   16 clients of one process, with 64 in flight each
  mix-20@2000                   20 clients that start 2,000 operations a second together
  redis-pipeline-1024           SET through ioredis with automatic pipelining
  redis-set-50, redis-get-50    redis-benchmark -c 50 -d 128 -r 10000; 50x16 adds -P 16
  redis-incr-50                 redis-benchmark -c 50 on one key
  redis-mixed-50                GET, SET, HSET and a limiter's script at once
  redis-multi-50                50 transactions of INCR and EXPIRE in flight on one ioredis connection
  redis                         the Redis lines except the pipeline
`

async function main(options: BenchOptions): Promise<number> {
  const host = { cpus: availableParallelism(), node: process.version, platform: `${platform()} ${arch()}` }
  const { runs, measuredMs, warmMs, settleMs, valueBytes, keys, shards, seed } = options
  const baselineShards = options.against === undefined ? '' : ` (baseline: ${options.against.shards})`
  for (const wanted of [options.profile, options.directory])
    if (wanted !== undefined) mkdirSync(wanted, { recursive: true })
  const directory = makeWorkDirectory('bench', path.resolve(diskBackedDirectory(options.directory)))
  process.on('exit', () => removeWorkDirectory(directory))
  printLine(
    `${host.cpus} CPUs for all servers and the client, Node ${host.node}, ${host.platform}; data in ${directory}`,
  )
  const settings = { seed, runs, seconds: measuredMs / 1_000, ...host }
  if (options.sizing) {
    await sizing(options, directory, new Results(options.json, settings))
    return 0
  }
  printLine(
    `medians of ${runs} runs of ${measuredMs / 1_000} s, ${warmMs / 1_000} s of warm-up per run and ${settleMs / 1_000} s per system, ` +
      `${keys} keys, ${valueBytes}-byte values, ${shards} shards${baselineShards}, seed ${seed}, ${describeBackgroundLoad(options)}\n`,
  )
  const results = new Results(options.json, { ...settings, valueBytes })
  await (options.scale ? scale : compare)(options, directory, results)
  const backgroundLoad = backgroundLoadLine(results)
  if (backgroundLoad !== '') printLine(`\n${backgroundLoad}`)
  if (options.profile !== undefined) printLine(`\n${summariseProfiles(options.profile, PROFILE_LINES)}`)
  // The targets are figures for loopback.
  if (hasDelays(options.delays)) return 0
  if (options.against === undefined) printLine(`\n${targetTable(results)}`)
  return options.check && targets.some((target) => checkGoal(target, target.first, results) === 'not met')
    ? 1
    : 0
}

function describeBackgroundLoad({ lightClient, aloneToo }: BenchOptions): string {
  if (!lightClient) return 'alone'
  return `beside a client that reads ten times a second${aloneToo ? ', and alone' : ''}`
}

function withBaselineBuilt(options: BenchOptions): BenchOptions {
  const { against } = options
  if (against?.commit === undefined) return options
  return { ...options, against: { ...against, build: cachedBuildOf(against.commit) } }
}

/** If a flag is invalid, prints the reason without a stack trace and exits. */
function readFlags(): BenchOptions {
  try {
    return parseBenchOptions(process.argv.slice(2))
  } catch (error) {
    progress(`FAILED ${error instanceof Error ? error.message : String(error)}`)
    return process.exit(1)
  }
}

await runMain(async () => {
  const args = process.argv.slice(2)
  if (args[0] === 'run') {
    await runCommand().parseAsync(args.slice(1), { from: 'user' })
    return Number(process.exitCode ?? 0)
  }
  if (args.includes('--help') || args.includes('-h')) runCommand().addHelpText('before', USAGE).help()
  return main(withBaselineBuilt(readFlags()))
})
